#include "tools/share/sharer.hpp"

#include <cerrno>

#include <sys/epoll.h>

#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/queue_alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/transport/dpdk_options.hpp"
#include "tools/errors.hpp"
#include "tools/stop_flag.hpp"

namespace bowline::tools {

namespace dpdk = dataplane::dpdk;
namespace host = dataplane::host;

namespace {

std::vector<dpdk::DpdkPort> queues_of(dpdk::Device& device) {
    std::vector<dpdk::DpdkPort> queues;
    for (std::uint16_t queue = 0; queue < device.info().queue_pairs; ++queue) {
        queues.emplace_back(device, queue);
    }
    return queues;
}

bool listen_to(const os::Descriptor& epoll, int fd, std::uint32_t events, std::uint32_t id = 0) {
    epoll_event event{.events = events, .data = {.u32 = id}};
    return epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

Sharer::Sharer(dpdk::Device& device, host::SharedBells bells, Say say)
    : device_(device),
      say_(std::move(say)),
      bells_(std::move(bells)),
      wake_ups_(epoll_create1(EPOLL_CLOEXEC)),
      sleep_(epoll_create1(EPOLL_CLOEXEC)),
      link_(device.link()),
      board_(Forwarder::kLinksMax, bells_.mapping.as<host::BellWord>()),
      queues_(queues_of(device)),
      forwarder_(queues_, board_) {}

Result<std::unique_ptr<Sharer>> Sharer::open(dpdk::Device& device, const host::GroupFolder& folder, Say say) {
    Result<host::SharedBells> bells = host::SharedBells::make();
    if (!bells) {
        return bells.error();
    }
    std::unique_ptr<Sharer> sharer(new Sharer(device, *std::move(bells), std::move(say)));
    if (!sharer->alarm_.open() || !listen_to(sharer->sleep_, sharer->alarm_.fd(), EPOLLIN) ||
        !listen_to(sharer->sleep_, sharer->wake_ups_.get(), EPOLLIN)) {
        return system_error(os::explain_errno(errno));
    }
    host::Mesh::Options options;
    options.own.mac = {sharer->link_.mac};
    options.own.packet_bytes_max =
        device.info().mtu + std::uint32_t{protocol::wire::kEthernetBytes + protocol::wire::kVlanBytes};
    options.open_places = Forwarder::kLinksMax;
    options.open_bells = &sharer->bells_;
    options.on_change = [raw = sharer.get()] { raw->parker_.wake(); };
    Result<std::unique_ptr<host::Mesh>> mesh = host::Mesh::open(folder, options);
    if (!mesh) {
        return mesh.error();
    }
    sharer->mesh_ = *std::move(mesh);
    sharer->mesh_->start();
    return sharer;
}

void Sharer::forward(protocol::Duration sleep_after) {
    const dpdk::WorkerThread registration;
    while (sleep_after.ns() == 0 && !stop_requested()) {
        forwarder_.turn();
    }
    const engine::Clock clock;
    dpdk::QueueAlarm device_wake(device_, sleep_.get(), false);
    for (protocol::Time busy_at = clock.now(); !stop_requested();) {
        bool moved = forwarder_.turn();
        if (!moved && clock.now() - busy_at > sleep_after) {
            alarm_.arm();
            board_.take_wake_ups(wake_ups_.get());
            const bool links_wake = board_.prepare_to_sleep();
            const bool device_wakes = queues_.size() == 1 && device_wake.arm();
            if (moved = forwarder_.turn(); !moved) {
                epoll_event event{};
                epoll_wait(sleep_.get(), &event, 1, links_wake && device_wakes && !forwarder_.has_backlog() ? 100 : 1);
            }
            device_wake.disarm();
        }
        busy_at = moved ? clock.now() : busy_at;
    }
}

void Sharer::control() {
    while (!stop_requested()) {
        follow_device();
        follow_members();
        parker_.prepare();
        parker_.park(protocol::Duration::ms(mesh_->has_changes() ? 0 : panel_.is_waiting() ? 1 : 50));
    }
    alarm_.ring();
}

void Sharer::follow_device() {
    for (const std::string& line : device_.take_news()) {
        say_("warning", "device '" + device_.spec().text + "': " + line);
    }
    // Members announce their addresses whenever they link, which the network needs after an outage.
    if (const dataplane::LinkStatus link = device_.link(); link.epoch != link_.epoch) {
        link_ = link;
        mesh_->start_over({link.mac});
    }
}

void Sharer::follow_members() {
    const host::Mesh::Changes changes = mesh_->take_changes();
    for (const std::string& line : changes.news) {
        say_("warning", line);
    }
    panel_.want(changes.places);
    if (panel_.step(std::bind_front(&Sharer::plug, this),
                    [this](std::uint32_t place, const host::Connection& connection) {
                        unplug(place, connection);
                        return true;
                    })) {
        alarm_.ring();
    }
    if (std::exchange(endpoints_changed_, false)) {
        std::vector<dpdk::UdpEndpoint> all;
        for (const auto& [place, endpoint] : endpoints_) {
            all.push_back(endpoint);
        }
        if (const Result<void> taken = device_.take_from_kernel(all); !taken) {
            say_("warning", taken.error().message);
        }
    }
}

host::Switchboard& Sharer::plug(std::uint32_t place, const host::Connection& connection) {
    const host::Greeting& member = connection.theirs;
    listen_to(wake_ups_, connection.socket.get(), EPOLLIN | EPOLLET, place);
    for (const protocol::wire::IpAddress& address : member.addresses()) {
        forwarder_.add_route({address, member.port, member.lane, place});
        if (member.lane == 0) {
            dpdk::UdpEndpoint endpoint = engine::udp_endpoint(address, member.port);
            endpoint.queue = queues_.size() > 1 ? static_cast<std::uint16_t>(1 + place % (queues_.size() - 1)) : 0;
            endpoints_.emplace(place, endpoint);
            endpoints_changed_ = true;
            say_("joined", host::socket_name(address, member.port));
        }
    }
    return board_;
}

void Sharer::unplug(std::uint32_t place, const host::Connection& connection) {
    forwarder_.remove_routes(place);
    if (endpoints_.erase(place) != 0) {
        endpoints_changed_ = true;
        for (const std::string& name : connection.theirs.names()) {
            say_("left", name);
        }
    }
}

std::vector<Counter> Sharer::counters() const {
    const host::HostCounters& links = board_.counters;
    return {{"from_members", links.rx_packets.get()},        {"to_members", links.tx_packets.get()},
            {"for_nobody", forwarder_.for_nobody.get()},     {"refused", links.rx_forged.get()},
            {"dropped_for_members", links.tx_dropped.get()}, {"dropped_by_device", forwarder_.unsent.get()}};
}

}  // namespace bowline::tools
