#include "dataplane/dpdk/xdp/xdp_port.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <thread>

#include <netinet/in.h>
#include <sys/socket.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/ethtool.hpp"
#include "dataplane/device/link_facts.hpp"
#include "os/limits.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::uint32_t kXdpRingLeast = 64;
constexpr std::uint32_t kBusyBudget = 64;
constexpr std::uint64_t kKernelMbQuiet = 256;
/// The kernel frees the queues of closed sockets, such as those of a killed node, a moment later.
constexpr std::chrono::seconds kBusyQueuePatience{3};

Error xdp_error(const std::string& what) { return {Error::Kind::system, what}; }

std::string errno_text() { return " (" + os::explain_errno(errno) + ")"; }

/// A UDP socket of the kernel's on this address, or none: errno tells why.
os::Descriptor bind_kernel_socket(protocol::wire::IpAddress ip, std::uint16_t port) {
    sockaddr_in v4{};
    sockaddr_in6 v6{};
    v4.sin_family = AF_INET;
    v6.sin6_family = AF_INET6;
    v4.sin_port = v6.sin6_port = htons(port);
    ip.store(ip.is_v6() ? reinterpret_cast<std::byte*>(&v6.sin6_addr) : reinterpret_cast<std::byte*>(&v4.sin_addr));
    os::Descriptor udp(socket(ip.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const auto* const address = ip.is_v6() ? reinterpret_cast<sockaddr*>(&v6) : reinterpret_cast<sockaddr*>(&v4);
    return udp && bind(udp.get(), address, ip.is_v6() ? sizeof(v6) : sizeof(v4)) == 0 ? std::move(udp)
                                                                                      : os::Descriptor();
}

}  // namespace

XdpPort::XdpPort(const DeviceSpec& spec, const DeviceOptions& options, rte_mempool* pool)
    : spec_(spec),
      options_(options),
      memory_(pool),
      rx_packets_max_(XdpQueues::of(spec, options.queue_pairs).packets(options.rx_descriptors)) {}

Result<void> XdpPort::open(std::vector<std::string>& warnings) {
    was_refused_ = false;
    defect_.clear();
    queues_ = XdpQueues::of(spec_, options_.queue_pairs);
    const std::string& name = spec_.target;
    const ethtool::Queues present = ethtool::queues(name);
    if (const std::uint32_t end = queues_.first + queues_.count; end > present.rx) {
        return xdp_error("the interface has no queue " + std::to_string(end - 1) +
                         ": leave out start_queue and queue_count");
    }
    const std::uint32_t pairs = std::min(queues_.count, present.tx - std::min(present.tx, queues_.first));
    if (options_.queue_pairs > pairs) {
        return xdp_error(std::to_string(options_.queue_pairs) + " workers need a queue pair each, but there are only " +
                         std::to_string(pairs) + ": lower 'workers', or add queues with 'ethtool -L " + name + "'");
    }
    BOWLINE_TRY(options_.pool == nullptr ? reserve_ports() : Result<void>());  // or a bond's first member has them
    const int index = interface_state(name).index;
    BOWLINE_TRY(attach_filter(index, warnings));           // first, because only one node can do that
    queues_ = XdpQueues::of(spec_, options_.queue_pairs);  // virtio adds queues for a program
    if (memory_.has_lent()) {
        // Only a queue that can be bound again has certainly stopped writing to what the earlier sockets had.
        BOWLINE_TRY(open_sockets(index, {.rx_packets = kXdpRingLeast}));
        sockets_.clear();
        memory_.reclaim();
    }
    BOWLINE_TRY(open_sockets(index, plan_rings(queues_.count > present.rx, warnings)));
    deal_sockets();
    if (const std::uint64_t mb = xdp_kernel_bytes(queues_.count, memory_.pool()->size) >> 20U; mb > kKernelMbQuiet) {
        warnings.push_back("device '" + spec_.text + "': its " + std::to_string(queues_.count) + " queues take about " +
                           std::to_string(mb) + " MiB of the kernel's memory: use fewer, with 'ethtool -L " + name +
                           "'");
    }
    return {};
}

/// On an address that the kernel has too, a program that uses the port would lose its packets to us.
Result<void> XdpPort::reserve_ports() {
    for (const UdpEndpoint& endpoint : options_.endpoints) {
        if (os::Descriptor reserved = bind_kernel_socket(endpoint.address(), endpoint.port)) {
            reserved_ports_.push_back(std::move(reserved));
        } else if (errno == EADDRINUSE) {
            return xdp_error("another program uses UDP port " + std::to_string(endpoint.port) + " of " +
                             endpoint.address().to_string() + ": stop it, or choose another port or address");
        }
    }
    return {};
}

Result<void> XdpPort::attach_filter(int index, std::vector<std::string>& warnings) {
    const std::string& name = spec_.target;
    const LinkFacts facts = LinkFacts::of(name);
    const Error in_use = xdp_error(
        "the interface already has an XDP program, and can have only one. If that is another node's, stop the node, "
        "use af_packet:" +
        name + ", or put both nodes behind 'bowline share'. A program that nobody needs goes with 'ip link set dev " +
        name + " xdp off'");
    is_veth_ = facts.kind == "veth";
    is_generic_ = spec_.wants_generic_xdp();
    if (is_generic_ && !is_veth_) {
        return Error{Error::Kind::configuration,
                     "xdp_mode=generic is for a veth, which '" + name + "' is not: leave it out"};
    }
    if (facts.has_xdp_program) {
        return in_use;
    }
    const Result<void> loaded = filter_.emplace().load(queues_.first + std::max(queues_.count, XdpQueues::kQueuesMost));
    if (!loaded) {
        return xdp_error(loaded.error().message + "; af_packet:" + name + " needs no such program");
    }
    if (filter_->attach(index, is_generic_)) {
        return {};
    }
    if (errno == EBUSY || errno == EEXIST) {
        return in_use;
    }
    was_refused_ = true;
    if (errno != EOPNOTSUPP) {
        return xdp_error("the interface's driver refuses the XDP program" + errno_text() +
                         ": see the kernel's log (dmesg). Drivers do so if the MTU is large, if LRO is on, or if they "
                         "have no spare queues ('ethtool -L'); af_packet:" +
                         name + " works in any case");
    }
    // ice gives the same answer for jumbo frames as a driver without XDP. A member of a bond cannot change to
    // af_packet.
    if (facts.kind.empty() && !options_.is_bond_member && interface_state(name).mtu > kXdpSafeMtu) {
        return xdp_error("the interface's driver refuses the XDP program at this MTU");
    }
    const std::string no_native =
        (facts.kind.empty() ? "the interface's driver" : "a " + facts.kind) + " does not support native XDP here";
    is_generic_ = true;
    if (spec_.option("xdp_mode") != nullptr) {
        return xdp_error(no_native + ": leave out xdp_mode=native, or use af_packet:" + name);
    }
    if (!filter_->attach(index, true)) {
        return xdp_error(no_native + ", and the generic mode is refused" + errno_text() + ": use af_packet:" + name);
    }
    was_refused_ = false;
    warnings.push_back("device '" + spec_.text + "': " + no_native + ": running in the slower generic mode");
    return {};
}

bool XdpPort::holds_frames_of(std::uint32_t mtu) const {
    const std::uint32_t room = rte_pktmbuf_data_room_size(memory_.pool());
    const bool is_paged = room == kXdpBufferMost + RTE_PKTMBUF_HEADROOM;  // see make_paged_pool()
    return is_paged && kXdpHeadroom + zero_copy_frame_bytes(mtu) <= room;
}

XdpPort::Rings XdpPort::plan_rings(bool has_added_queues, std::vector<std::string>& warnings) const {
    const std::string& name = spec_.target;
    XdpQueues queues = queues_;
    // The interface may have more queues than when the pool was made, or longer rings.
    const auto fits = [&](std::uint32_t rx_packets) {
        return queues.count * (rx_packets + queues.kernel_packets()) <= rx_packets_max_;
    };
    std::string why_copy;
    if (const std::uint32_t mtu = interface_state(name).mtu; !holds_frames_of(mtu)) {
        why_copy = "its buffers are too small for the interface's MTU of " + std::to_string(mtu) +
                   ": start the node with that at " + std::to_string(kXdpSafeMtu) + " or less";
    } else if (has_added_queues) {
        // If the program goes before the sockets, as it may after kill -9, virtio_net keeps their freed buffers on
        // those queues. The next program then crashes the kernel (seen on Linux 7.3).
        why_copy =
            "that is unsafe on queues that the driver adds for XDP: put all of the NIC's queues to use ('ethtool -L " +
            name + "')";
    } else if (queues.must_copy || !fits(kXdpRingLeast)) {
        why_copy = "it has too few buffers for " + std::to_string(queues.count) + " rings of " +
                   std::to_string(queues.card_ring) + " descriptors: use fewer queues ('ethtool -L " + name +
                   "') or shorter rings ('ethtool -G " + name + "')";
    }
    if (!why_copy.empty() && !is_generic_ && queues.card_ring != 0) {
        warnings.push_back("device '" + spec_.text + "' does not try zero-copy mode, because " + why_copy);
    }
    queues.must_copy = is_generic_ || !why_copy.empty();
    std::uint32_t rx_packets = queues.ring_packets(options_.rx_descriptors);
    while (rx_packets > kXdpRingLeast && !fits(rx_packets)) {
        rx_packets /= 2;
    }
    return {.rx_packets = rx_packets, .buffers = rx_packets + queues.kernel_packets(), .must_copy = queues.must_copy};
}

Result<void> XdpPort::open_sockets(int index, const Rings& rings) {
    auto deadline = std::chrono::steady_clock::now() + kBusyQueuePatience;
    while (sockets_.size() < queues_.count) {
        const auto queue = static_cast<std::uint32_t>(queues_.first + sockets_.size());
        const XdpSocket* const first = sockets_.empty() ? nullptr : sockets_.front().get();
        const bool sends = sockets_.size() < options_.queue_pairs;
        auto socket = std::make_unique<XdpSocket>(memory_);
        if (!socket->open(first, rings.rx_packets, sends ? std::bit_floor(options_.tx_descriptors) : kXdpRingLeast,
                          rings.buffers)) {
            const std::string why = errno_text();
            const std::string shortage = os::locked_memory_shortage(2 * memory_.pages().size());
            return xdp_error("cannot open an AF_XDP socket" + why + ": " +
                             (shortage.empty() ? "use af_packet:" + spec_.target : shortage));
        }
        if (!socket->fill(rings.buffers)) {
            return xdp_error("the packet pool is too small for " + std::to_string(queues_.count) +
                             " queues: raise 'packet_pool', or start the node again");
        }
        if (socket->bind(index, queue, first, rings.must_copy) && filter_->set_socket(queue, socket->descriptor())) {
            sockets_.push_back(std::move(socket));
            deadline = std::chrono::steady_clock::now() + kBusyQueuePatience;  // a driver frees one queue at a time
        } else if (errno != EBUSY) {
            return xdp_error("the kernel refuses an AF_XDP socket on queue " + std::to_string(queue) + errno_text() +
                             ": that takes Linux 5.10; try the option force_copy=1, or af_packet:" + spec_.target);
        } else if (std::chrono::steady_clock::now() > deadline) {
            return xdp_error(
                "queue " + std::to_string(queue) +
                " is busy with another program's AF_XDP socket: stop that program, or use af_packet:" + spec_.target);
        } else {
            std::this_thread::sleep_for(std::chrono::milliseconds(20));
        }
    }
    return {};
}

void XdpPort::deal_sockets() {
    // On a veth the sender's CPU fills our ring. With many queues, a system call for each would slow every poll.
    const bool polls_driver = !is_veth_ && !is_generic_ && queues_.count == options_.queue_pairs;
    const std::uint32_t budget = spec_.number("busy_budget", polls_driver ? kBusyBudget : 0);
    pairs_.resize(options_.queue_pairs);
    for (std::size_t i = 0; i < sockets_.size(); ++i) {
        if (budget != 0) {
            sockets_[i]->poll_driver(static_cast<int>(budget));
        }
        pairs_[i % pairs_.size()].add(*sockets_[i]);
    }
}

Result<void> XdpPort::start(std::uint16_t port_id, QueueHooks& hooks) {
    for (XdpQueuePair& pair : pairs_) {
        pair_addresses_.push_back(&pair);
    }
    XdpQueuePair::serve(port_id, pair_addresses_.data());
    return copies_.emplace(spec_.target, memory_.pool()).start(options_, hooks);
}

void XdpPort::close() {
    filter_.reset();
    copies_.reset();
    reserved_ports_.clear();
    pair_addresses_.clear();
    pairs_.clear();
    sockets_.clear();
}

XdpFilter::Destinations XdpPort::destinations(const std::vector<protocol::wire::Group>& groups,
                                              bool& is_vlan_ambiguous) const {
    XdpFilter::Destinations all;
    for (const UdpEndpoint& endpoint : options_.endpoints) {
        all.emplace(XdpDestination::of(endpoint.address(), endpoint.port), options_.vlan);
        // Copies would come late, and spoil the times that ping and doctor measure. But the kernel needs its own.
        if (!bind_kernel_socket(endpoint.address(), 0)) {
            all.emplace(XdpDestination::of(endpoint.address(), 0), options_.vlan);
        }
    }
    for (const protocol::wire::Group& group : groups) {
        const std::uint16_t vlan = group.vlan == protocol::wire::kNoVlan ? 0 : group.vlan;
        std::uint16_t& known = all.emplace(XdpDestination::of(group.ip, group.port), vlan).first->second;
        is_vlan_ambiguous = is_vlan_ambiguous || known != vlan;
        known = std::min(known, vlan);
    }
    return all;
}

std::vector<std::string> XdpPort::follow_options() {
    std::vector<std::string> missing;
    bool is_vlan_ambiguous = false;
    const XdpFilter::Destinations wanted = destinations(copies_->admit(options_.groups, missing), is_vlan_ambiguous);
    if (!filter_->take(wanted)) {
        missing.push_back("does not receive all groups and ports: its filter holds " +
                          std::to_string(XdpFilter::kDestinationsMax) + errno_text());
    }
    if (is_vlan_ambiguous && ethtool::is_on(spec_.target, "rx-vlan-hw-parse")) {
        missing.push_back("cannot tell a group's VLANs apart while the tags are taken off: run 'ethtool -K " +
                          spec_.target + " rxvlan off'");
    }
    // A card passes only the VLANs that the kernel has interfaces for, except in promiscuous mode.
    DeviceOptions joined = options_;
    const bool has_vlan = std::ranges::any_of(wanted, [](const auto& one) { return one.second != 0; });
    joined.promiscuous = joined.promiscuous || (has_vlan && ethtool::is_on(spec_.target, "rx-vlan-filter"));
    if (!copies_->join(joined)) {
        missing.push_back("cannot join multicast groups" + errno_text() + ": their topics come by unicast");
    }
    return missing;
}

void XdpPort::tend() {
    copies_->pass();
    if (const auto now = std::chrono::steady_clock::now(); now >= look_at_) {
        look_at_ = now + std::chrono::milliseconds(200);
        const InterfaceState state = interface_state(spec_.target);
        if (!filter_->is_attached()) {
            defect_ = "its XDP program has been detached: attaching it again";
        } else if (state.exists && XdpQueues::of(spec_, options_.queue_pairs) != queues_) {
            defect_ = "the number or length of the interface's queues has changed: opening it again";
        } else if (!holds_frames_of(state.mtu) && sockets_.front()->is_zero_copy()) {
            defect_ = "the interface's MTU has outgrown its buffers: opening it again, without zero-copy";
        }
    }
}

std::string XdpPort::description() const {
    return std::to_string(queues_.count) + (queues_.count == 1 ? " queue, " : " queues, ") +
           (is_generic_ ? "generic" : "native") + " mode" + (sockets_.front()->is_zero_copy() ? ", zero-copy" : "");
}

DeviceStats XdpPort::stats() const {
    DeviceStats stats;
    for (const std::unique_ptr<XdpSocket>& socket : sockets_) {
        socket->add_to(stats);
    }
    return stats;
}

}  // namespace bowline::dataplane::dpdk
