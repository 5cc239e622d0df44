#include "dataplane/udp/udp_transport.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <sys/epoll.h>
#include <sys/socket.h>

#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/socket_buffer.hpp"
#include "dataplane/udp/udp_port.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/kernel_mac.hpp"

namespace bowline::dataplane::udp {
namespace {

/// How many peers may fill their windows at once. A buffer costs memory only while packets wait in it.
constexpr std::uint64_t kWindowsInBuffer = 8;
/// Even with small windows, the send buffer must hold more than the kernel lets wait for one silent neighbour.
constexpr std::uint64_t kBufferBytesMin = 1U << 20U;
constexpr std::chrono::milliseconds kAddressesStaleAfter{100};
constexpr std::chrono::seconds kGroupRoutesStaleAfter{1};

class SocketAlarm final : public DeviceAlarm {
public:
    SocketAlarm(const Queue& queue, int epoll) : queue_(queue), epoll_(epoll) {
        for (const Socket& socket : queue_.sockets()) {
            epoll_event event{.events = EPOLLIN, .data = {}};
            wakes_ = epoll_ctl(epoll_, EPOLL_CTL_ADD, socket.fd.get(), &event) == 0 && wakes_;
        }
    }
    ~SocketAlarm() override {
        for (const Socket& socket : queue_.sockets()) {
            epoll_ctl(epoll_, EPOLL_CTL_DEL, socket.fd.get(), nullptr);
        }
    }
    SocketAlarm(const SocketAlarm&) = delete;
    SocketAlarm& operator=(const SocketAlarm&) = delete;

    bool arm() override { return wakes_ && !queue_.receiver().has_parked(); }
    void disarm() override {}
    [[nodiscard]] bool may_take_packets() const override { return true; }

private:
    const Queue& queue_;
    int epoll_;
    bool wakes_ = true;
};

bool is_wanted(const DeviceSpec& spec, std::string_view option) {
    const std::string* const value = spec.option(option);
    return value == nullptr || *value != "off";
}

std::string absence_of(protocol::wire::IpAddress address) {
    return "no interface of this machine has the address " + address.to_string() +
           ": nothing is sent or received on it until one does (ip address shows them)";
}

}  // namespace

SocketOptions socket_options(const DeviceSpec& spec, const Options& options) {
    return {
        .addresses = options.addresses,
        .port = options.port,
        .queues = options.queues,
        .buffer_bytes = std::max(rmem_bytes_for(kWindowsInBuffer * options.window_pkts, options.mtu), kBufferBytesMin),
        .offloads = {.gso = is_wanted(spec, "gso"), .gro = is_wanted(spec, "gro")},
        .timestamps = options.arrival_times,
        .line_buffer_bytes = line_rmem_bytes(options.line_pkts, options.mtu)};
}

Result<std::unique_ptr<UdpTransport>> UdpTransport::open(const DeviceSpec& spec, const Options& options) {
    const std::vector<protocol::wire::IpAddress>& addresses = options.addresses;
    BOWLINE_CHECK(addresses.size() == 1 || (addresses.size() == 2 && addresses[0].is_v6() != addresses[1].is_v6()));
    BOWLINE_CHECK(options.queues != 0 && options.mtu <= 0xFFFF);
    auto sockets = open_sockets(socket_options(spec, options));
    BOWLINE_TRY(sockets);
    if (options.arrival_times && !sockets->front().front().has_timestamps) {
        return Error{Error::Kind::system,
                     "key 'arrival_times': this kernel gives sockets no timestamps (SO_TIMESTAMPNS): set it to 'off'"};
    }
    auto pool =
        PacketPool::make(options.pool_packets, static_cast<std::uint32_t>(kTxHeadroom) + options.mtu, options.queues);
    BOWLINE_TRY(pool);
    std::unique_ptr<UdpTransport> transport(new UdpTransport(options));
    transport->pool_ = std::move(*pool);
    if (options.group_port != 0) {
        transport->add_group_sockets(sockets->front(), socket_options(spec, options), options.group_port);
    }
    BOWLINE_TRY(open_line_sockets(options.lines, socket_options(spec, options), addresses, sockets->front(),
                                  transport->line_memberships_));
    transport->group_news_ = transport->line_memberships_.join();
    for (std::vector<Socket>& of_queue : *sockets) {
        for (Socket& socket : of_queue) {
            socket.takes_padding = !socket.is_for_groups;
        }
        Result<std::unique_ptr<Queue>> queue = Queue::make(std::move(of_queue), &transport->group_routes_);
        BOWLINE_TRY(queue);
        transport->queues_.push_back(*std::move(queue));
    }
    for (const Socket& socket : transport->queues_.front()->sockets()) {
        if (socket.is_for_groups && !socket.line_segment) {
            transport->memberships_.emplace_back(socket);
        } else if (!socket.is_spare && !socket.is_for_groups) {
            transport->known_.addresses.push_back({.address = socket.address});
        }
    }
    transport->describe(spec, options);
    return transport;
}

void UdpTransport::add_group_sockets(std::vector<Socket>& sockets, SocketOptions options, std::uint16_t port) {
    options.port = port;
    std::set<protocol::wire::IpAddress> wildcards;
    for (const GroupRange& range : group_routes_.ranges()) {
        wildcards.insert(range.first.unspecified());
    }
    for (const protocol::wire::IpAddress any : wildcards) {
        Result<Socket> socket = open_group_socket(any, options);
        socket ? sockets.push_back(*std::move(socket)) : info_.warnings.push_back(socket.error().message);
    }
}

void UdpTransport::set_groups(std::span<const protocol::wire::Group> groups) {
    const std::lock_guard lock(mutex_);
    groups_.assign(groups.begin(), groups.end());
    join_groups(groups_);
}

void UdpTransport::join_groups(std::span<const protocol::wire::Group> groups) {
    std::set<Membership> wanted;
    for (const protocol::wire::Group& group : groups) {
        wanted.insert({group.ip, group_routes_.interface_of(group.ip)});
    }
    for (Memberships& memberships : memberships_) {
        if (std::optional<std::string> line = memberships.set(wanted)) {
            group_news_.push_back(*std::move(line));
        }
    }
}

void UdpTransport::follow_group_routes() {
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(group_epoch_, known_.epoch) != known_.epoch) {
        join_groups({});  // the address may be back on a new interface that has the old one's index
    } else if (now - group_routes_at_ < kGroupRoutesStaleAfter) {
        return;
    }
    group_routes_at_ = now;
    group_routes_.refresh();
    join_groups(groups_);
    std::ranges::move(line_memberships_.join(), std::back_inserter(group_news_));
}

void UdpTransport::describe(const DeviceSpec& spec, const Options& options) {
    info_.routing = TransportInfo::Routing::kernel;
    info_.mac = protocol::wire::kOwnMac;
    info_.mtu = options.mtu;
    info_.uses_padding = true;
    const Socket& socket = queues_.front()->sockets().front();
    info_.description = "kernel sockets, port " + std::to_string(socket.port) + ", MTU " + std::to_string(options.mtu) +
                        (socket.offloads.gso ? ", GSO" : "") + (socket.offloads.gro ? ", GRO" : "");
    if (const std::uint64_t fit = packets_that_fit(socket.rmem_bytes, options.mtu); fit < options.window_pkts) {
        info_.window_pkts_max = std::max(static_cast<std::uint32_t>(fit), 1U);
        info_.description += ", room for " + std::to_string(info_.window_pkts_max) + " of a window's " +
                             std::to_string(options.window_pkts) + " packets (sysctl net.core.rmem_max=" +
                             std::to_string(rmem_bytes_for(options.window_pkts, options.mtu)) + " makes room for all)";
    }
    const auto warn_unless = [this](bool is_fine, const std::string& what) {
        if (!is_fine) {
            info_.warnings.push_back("this kernel refuses " + what + ", so streams are slower");
        }
    };
    warn_unless(socket.offloads.batches, "sendmmsg or recvmmsg");
    warn_unless(socket.offloads.gso || !is_wanted(spec, "gso"), "UDP_SEGMENT (udp,gso=off does not ask for it)");
    warn_unless(socket.offloads.gro || !is_wanted(spec, "gro"), "UDP_GRO (udp,gro=off does not ask for it)");
}

void UdpTransport::look_for_addresses() const {
    const auto now = std::chrono::steady_clock::now();
    if (now - known_.addresses_at < kAddressesStaleAfter) {
        return;
    }
    known_.addresses_at = now;
    for (OwnAddress& own : known_.addresses) {
        const bool is_there = own.address.is_unspecified() || machine_has(own.address).value_or(own.is_there);
        known_.epoch += is_there && !own.is_there ? 1 : 0;
        own.is_there = is_there;
    }
}

LinkStatus UdpTransport::link() const {
    const std::lock_guard lock(mutex_);
    look_for_addresses();
    LinkStatus status;
    status.mac = protocol::wire::kOwnMac.bytes;
    status.epoch = known_.epoch;
    for (const OwnAddress& own : known_.addresses) {
        status.up = status.up || own.is_there;
        if (!own.is_there && status.trouble.empty()) {
            status.trouble = absence_of(own.address);
        }
    }
    return status;
}

std::vector<std::string> UdpTransport::take_news() {
    const std::lock_guard lock(mutex_);
    look_for_addresses();
    follow_group_routes();
    std::vector<std::string> news = std::exchange(group_news_, {});
    for (OwnAddress& own : known_.addresses) {
        if (std::exchange(own.told_is_there, own.is_there) != own.is_there) {
            news.push_back(own.is_there ? "this machine has the address " + own.address.to_string() + " now"
                                        : absence_of(own.address));
        }
    }
    for (const std::unique_ptr<Queue>& queue : queues_) {
        SpscRing<SendFailure>& failures = queue->sender().failures();
        for (std::size_t left = failures.capacity(); left != 0 && failures.front() != nullptr; --left) {
            const SendFailure& failure = *failures.front();
            const bool is_explained = std::ranges::any_of(known_.addresses, [&](const OwnAddress& own) {
                return !own.is_there && own.address.is_v6() == failure.destination.is_v6();
            });
            if (auto line = is_explained ? std::nullopt : send_news_.tell(std::chrono::steady_clock::now(), failure)) {
                news.push_back(std::move(*line));
            }
            failures.pop();
        }
    }
    return news;
}

DeviceStats UdpTransport::stats() const {
    const std::lock_guard lock(mutex_);
    DeviceStats stats;
    std::uint32_t drops = 0;
    for (const std::unique_ptr<Queue>& queue : queues_) {
        const Receiver::Counters& received = queue->receiver().counters();
        const Sender::Counters& sent = queue->sender().counters();
        stats.rx_packets += received.packets.get();
        stats.rx_bytes += received.bytes.get();
        stats.rx_errors += received.errors.get();
        stats.tx_packets += sent.packets.get();
        stats.tx_bytes += sent.bytes.get();
        stats.tx_errors += sent.errors.get();
        for (const Socket& socket : queue->sockets()) {
            drops += drops_of(socket);
        }
    }
    known_.drops += drops - static_cast<std::uint32_t>(known_.drops);
    stats.rx_missed = known_.drops;
    return stats;
}

std::map<std::string, std::uint64_t> UdpTransport::missed_by_line() const {
    std::map<std::string, std::uint64_t> missed;
    for (const Socket& socket : queues_.front()->sockets()) {
        if (socket.line_segment) {
            missed[socket.line] += drops_of(socket);
        }
    }
    return missed;
}

std::unique_ptr<AnyPort> UdpTransport::make_port(std::uint16_t queue) {
    return std::make_unique<AnyPortOf<UdpPort>>(*pool_, queues_[queue].get());
}

std::unique_ptr<DeviceAlarm> UdpTransport::make_alarm(int epoll) {
    return std::make_unique<SocketAlarm>(*queues_.front(), epoll);
}

Result<void> UdpTransport::set_tap(FrameTap* tap) {
    for (const std::unique_ptr<Queue>& queue : queues_) {
        queue->set_tap(tap);
    }
    return {};
}

}  // namespace bowline::dataplane::udp
