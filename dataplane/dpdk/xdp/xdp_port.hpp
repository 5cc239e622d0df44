#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/device/device_rings.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/kernel/kernel_copies.hpp"
#include "dataplane/dpdk/queue_hooks.hpp"
#include "dataplane/dpdk/xdp/xdp_filter.hpp"
#include "dataplane/dpdk/xdp/xdp_memory.hpp"
#include "dataplane/dpdk/xdp/xdp_socket.hpp"

namespace bowline::dataplane::dpdk {

/// `af_xdp`: shares an interface with the kernel (docs/adr/0033-af-xdp-shares-its-interface.md). It has a socket on
/// each receive queue, and a filter that takes only the node's endpoints and groups. It changes no setting of the
/// interface, so nothing is left to undo when the process is killed.
///
/// Thread: the device's, except where noted.
class XdpPort {
public:
    /// The pool has room for the queues that the interface has now. `spec` and `options` outlive this object.
    XdpPort(const DeviceSpec& spec, const DeviceOptions& options, rte_mempool* pool);

    /// Takes nothing from the kernel yet. Adds to `warnings`. After an error, close() undoes the rest.
    Result<void> open(std::vector<std::string>& warnings);
    /// After open(), on a started port of net_null.
    Result<void> start(std::uint16_t port_id, QueueHooks& hooks);
    /// No worker may be using the port, and the hooks are gone.
    void close();
    /// Frees the packets that closed sockets had, if no socket is going to follow.
    void reclaim_packets() { memory_.reclaim(); }

    /// Follows the endpoints and groups of the options. Returns what it will not receive all the same, as the rest of a
    /// sentence about the device.
    std::vector<std::string> follow_options();
    /// The periodic work.
    void tend();
    /// Whether follow_options() should be called again.
    [[nodiscard]] bool is_due() const { return copies_->is_due(); }
    /// Why the port has to be closed and opened again; empty: it works.
    [[nodiscard]] const std::string& defect() const { return defect_; }

    /// Whether the interface's driver has refused the program at the last open().
    [[nodiscard]] bool was_refused() const { return was_refused_; }
    /// For a person: "4 queues, native mode, zero-copy".
    [[nodiscard]] std::string description() const;
    /// Any thread, between open() and close().
    [[nodiscard]] DeviceStats stats() const;

private:
    Result<void> attach_filter(int index, std::vector<std::string>& warnings);
    /// What each socket is given.
    struct Rings {
        std::uint32_t rx_packets = 0;
        std::uint32_t buffers = 0;
        bool must_copy = true;
    };

    [[nodiscard]] Rings plan_rings(bool has_added_queues, std::vector<std::string>& warnings) const;
    [[nodiscard]] bool holds_frames_of(std::uint32_t mtu) const;
    Result<void> open_sockets(int index, const Rings& rings);
    void deal_sockets();
    Result<void> reserve_ports();
    [[nodiscard]] XdpFilter::Destinations destinations(const std::vector<protocol::wire::Group>& groups,
                                                       bool& is_vlan_ambiguous) const;

    const DeviceSpec& spec_;
    const DeviceOptions& options_;
    XdpMemory memory_;
    std::uint32_t rx_packets_max_;  ///< of all queues together
    XdpQueues queues_;
    bool is_generic_ = false;
    bool is_veth_ = false;
    bool was_refused_ = false;
    std::string defect_;
    std::chrono::steady_clock::time_point look_at_;
    std::vector<std::unique_ptr<XdpSocket>> sockets_;
    std::vector<XdpQueuePair> pairs_;
    std::vector<void*> pair_addresses_;
    std::vector<os::Descriptor> reserved_ports_;
    std::optional<KernelCopies> copies_;
    std::optional<XdpFilter> filter_;
};

}  // namespace bowline::dataplane::dpdk
