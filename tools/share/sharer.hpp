#pragma once

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <sys/epoll.h>

#include "bowline/engine.hpp"
#include "dataplane/device/kernel_listeners.hpp"
#include "dataplane/host/forwarder.hpp"
#include "dataplane/host/link_manager.hpp"
#include "dataplane/host/mesh.hpp"
#include "dataplane/transport.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/futex_alarm.hpp"
#include "os/descriptor.hpp"
#include "os/threads.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/ethernet.hpp"
#include "tools/cli/errors.hpp"
#include "tools/process/cpu.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/share/options.hpp"

namespace bowline::tools {

/// The two threads of `bowline share`: one forwards frames, the other follows the uplink and the group's members.
///
/// An `Uplink` is the way to the network. It has:
///
///   Port, ports()             what the forwarder polls
///   mtu(), link()             as in Transport, like the next
///   enter_thread(), make_alarm(epoll)
///   add(route), remove(link)  an address and port of a member, before its first frame and after its last
///   listen(listeners)         the multicast groups of all members, and the lines of their ingests
///   on_line(port)             a line, at once and on the forwarder's thread, because its feed may already be arriving
///   tend()                    completes those changes, and returns warnings; called at least every 50 ms
///   unsent()                  frames that it has taken and dropped
///   missed()                  frames that the device, or the socket of a line, had no room for
template <typename Uplink>
class Sharer {
public:
    /// How many frames can wait for members that do not poll. The uplink's pool needs them.
    static std::uint32_t backlog_packets(const Config& config) {
        return std::max(Forwarder::kBacklogPackets, config.rx_descriptors);
    }

    /// Runs until stop_requested().
    static Result<void> run(Uplink& uplink, const ShareOptions& options, const Config& config) {
        Result<dataplane::host::SharedBells> bells = dataplane::host::SharedBells::make();
        if (!bells) {
            return bells.error();
        }
        const std::unique_ptr<Sharer> sharer(new Sharer(uplink, *std::move(bells), options, config));
        if (Result<void> joined = sharer->join_group(); !joined) {
            return joined;
        }
        std::thread control = os::start_thread([&] { sharer->control(); });
        const Result<void> pinned = options.cpu ? pin_this_thread(*options.cpu) : Result<void>();
        pinned ? sharer->forward() : request_stop();
        control.join();
        print_share_event(options, "stopped", "frames", sharer->counters());
        return pinned;
    }

private:
    using Forwarder = dataplane::host::Forwarder<typename Uplink::Port>;
    using Connection = dataplane::host::Connection;

    Sharer(Uplink& uplink, dataplane::host::SharedBells bells, const ShareOptions& options, const Config& config)
        : uplink_(uplink),
          options_(options),
          folder_(options.group),
          bells_(std::move(bells)),
          wake_ups_(epoll_create1(EPOLL_CLOEXEC)),
          sleep_(epoll_create1(EPOLL_CLOEXEC)),
          link_(uplink.link()),
          link_poller_(Forwarder::kLinksMax, bells_.mapping.as<dataplane::host::BellWord>()),
          forwarder_(uplink.ports(), link_poller_, backlog_packets(config)) {
        forwarder_.on_line([&uplink](std::uint16_t port) { uplink.on_line(port); });
        if (const auto spec = dataplane::parse_device_spec(options.device);
            spec && dataplane::kernel_has_address_on(*spec)) {
            forwarder_.withhold_leaves();
        }
    }

    static bool listen_to(const os::Descriptor& epoll, int fd, std::uint32_t events, std::uint32_t id = 0) {
        epoll_event event{.events = events, .data = {.u32 = id}};
        return epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event) == 0;
    }

    Result<void> join_group() {
        if (!alarm_.open() || !listen_to(sleep_, alarm_.fd(), EPOLLIN) ||
            !listen_to(sleep_, wake_ups_.get(), EPOLLIN)) {
            return system_error(os::explain_errno(errno));
        }
        dataplane::host::Mesh::Options meshing;
        meshing.own.mac = {link_.mac};
        meshing.own.packet_bytes_max =
            uplink_.mtu() + std::uint32_t{protocol::wire::kEthernetBytes + protocol::wire::kVlanBytes};
        meshing.open_places = Forwarder::kLinksMax;
        meshing.open_bells = &bells_;
        meshing.on_change = [this] { control_alarm_.ring(); };
        Result<std::unique_ptr<dataplane::host::Mesh>> mesh = dataplane::host::Mesh::open(folder_, meshing);
        if (!mesh) {
            return mesh.error();
        }
        mesh_ = *std::move(mesh);
        mesh_->start();
        print_share_event(options_, "started",
                          options_.device + " is shared with the processes in " + folder_.path() +
                              (folder_.is_private() ? ", which only this user can join" : ""));
        return {};
    }

    void forward() {
        const std::unique_ptr<dataplane::PortThread> registration = uplink_.enter_thread();
        while (options_.sleep_after.ns() == 0 && !stop_requested()) {
            forwarder_.turn();
        }
        const engine::Clock clock;
        const std::unique_ptr<dataplane::DeviceAlarm> uplink_alarm = uplink_.make_alarm(sleep_.get());
        for (protocol::Time busy_at = clock.now(); !stop_requested();) {
            bool moved = forwarder_.turn();
            if (!moved && clock.now() - busy_at > options_.sleep_after) {
                alarm_.arm();
                link_poller_.take_wake_ups(wake_ups_.get());
                const bool links_wake = link_poller_.prepare_to_sleep();
                const bool uplink_wakes = uplink_.ports().size() == 1 && uplink_alarm->arm();
                if (moved = forwarder_.turn(); !moved) {
                    const bool all_wake = links_wake && uplink_wakes && !forwarder_.has_backlog();
                    epoll_event event{};
                    epoll_wait(sleep_.get(), &event, 1, all_wake ? 100 : 1);
                }
                uplink_alarm->disarm();
            }
            busy_at = moved ? clock.now() : busy_at;
        }
    }

    void control() {
        while (!stop_requested()) {
            follow_members();
            follow_uplink();
            tell_drops();
            control_alarm_.arm();
            control_alarm_.sleep(protocol::Duration::ms(mesh_->has_changes()         ? 0
                                                        : link_manager_.is_waiting() ? 1
                                                                                     : 50));
        }
        alarm_.ring();
    }

    void follow_uplink() {
        if (auto listeners = forwarder_.take_listeners()) {
            has_lines_ = std::ranges::any_of(*listeners, [](const auto& listener) { return listener.port != 0; });
            uplink_.listen(dataplane::host::without_reports_of_lines(*listeners));
        }
        for (const std::string& line : uplink_.tend()) {
            print_share_event(options_, "warning", line);
        }
        // Members announce their addresses whenever they link, which the network needs after an outage.
        if (const dataplane::LinkStatus link = uplink_.link(); link.epoch != link_.epoch) {
            link_ = link;
            mesh_->start_over({link.mac});
        }
    }

    /// A peer sends again what is dropped here, but an exchange does not.
    void tell_drops() {
        const auto now = std::chrono::steady_clock::now();
        if (!has_lines_ || now < look_for_drops_at_) {
            return;
        }
        const std::uint64_t missed = uplink_.missed();
        const std::uint64_t unread = link_poller_.counters.tx_dropped.get();
        const bool has_grown = std::exchange(told_drops_, missed + unread) < missed + unread;
        look_for_drops_at_ = now + std::chrono::milliseconds(has_grown ? 10'000 : 250);
        if (has_grown) {
            print_share_event(
                options_, "warning",
                std::to_string(missed) + " frames were dropped by the device, and " + std::to_string(unread) +
                    " because a member did not take them, so ingests may have gaps: raise -o rx_descriptors");
        }
    }

    void follow_members() {
        const dataplane::host::Mesh::Changes changes = mesh_->take_changes();
        for (const std::string& line : changes.news) {
            print_share_event(options_, "warning", line);
        }
        link_manager_.want(changes.places);
        if (link_manager_.step(std::bind_front(&Sharer::on_link_up, this),
                               std::bind_front(&Sharer::on_link_down, this))) {
            alarm_.ring();
        }
    }

    dataplane::host::LinkPoller& on_link_up(std::uint32_t place, const Connection& connection) {
        const dataplane::host::Greeting& member = connection.theirs;
        listen_to(wake_ups_, connection.socket.get(), EPOLLIN | EPOLLET, place);
        for (const protocol::wire::IpAddress& address : member.addresses()) {
            const dataplane::host::Routes::Route route{address, member.port, member.lane, place};
            if (member.lane == 0) {
                uplink_.add(route);
                print_share_event(options_, "joined", dataplane::host::socket_name(address, member.port));
            }
            forwarder_.add_route(route);
        }
        return link_poller_;
    }

    bool on_link_down(std::uint32_t place, const Connection& connection) {
        forwarder_.remove_routes(place);
        if (connection.theirs.lane == 0) {
            uplink_.remove(place);
            for (const std::string& name : connection.theirs.names()) {
                print_share_event(options_, "left", name);
            }
        }
        return true;
    }

    [[nodiscard]] std::vector<Counter> counters() const {
        const dataplane::host::HostCounters& links = link_poller_.counters;
        return {{"from_members", links.rx_packets.get()},
                {"to_members", links.tx_packets.get()},
                {"for_nobody", forwarder_.for_nobody.get()},
                {"refused", links.rx_forged.get()},
                {"dropped_for_members", links.tx_dropped.get()},
                {"dropped_by_device", forwarder_.unsent.get() + uplink_.unsent()},
                {"missed_by_device", uplink_.missed()}};
    }

    Uplink& uplink_;
    const ShareOptions& options_;
    dataplane::host::GroupFolder folder_;
    dataplane::host::SharedBells bells_;
    os::Descriptor wake_ups_;  ///< an epoll instance with the links' sockets
    os::Descriptor sleep_;     ///< one with all that ends the forwarder's sleep
    engine::Alarm alarm_;
    engine::FutexAlarm control_alarm_;
    dataplane::LinkStatus link_;
    dataplane::host::LinkManager<Connection> link_manager_;
    dataplane::host::LinkPoller link_poller_;
    Forwarder forwarder_;
    std::unique_ptr<dataplane::host::Mesh> mesh_;
    bool has_lines_ = false;  ///< a member has a live ingest
    std::uint64_t told_drops_ = 0;
    std::chrono::steady_clock::time_point look_for_drops_at_;
};

}  // namespace bowline::tools
