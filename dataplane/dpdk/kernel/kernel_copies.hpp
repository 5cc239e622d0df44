#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/kernel/kernel_socket.hpp"
#include "dataplane/dpdk/queue_hooks.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane::dpdk {

/// On an interface that the node shares with the kernel, both need ARP, neighbour discovery, IGMP and MLD, but a filter
/// can give a frame only to one of them. So the kernel keeps those frames, and a packet socket gets copies, which join
/// the first receive queue.
///
/// Thread: the device's.
class KernelCopies {
public:
    KernelCopies(const std::string& interface, rte_mempool* pool) : pool_(pool), socket_(interface) {}
    /// The hooks are gone by then.
    ~KernelCopies();
    KernelCopies(const KernelCopies&) = delete;
    KernelCopies& operator=(const KernelCopies&) = delete;

    Result<void> start(const DeviceOptions& options, QueueHooks& hooks);
    /// See KernelSocket::join().
    [[nodiscard]] bool join(const DeviceOptions& options) { return socket_.join(options); }
    /// Returns the groups that may be taken from the kernel now. If another program receives one, that is added to
    /// `warnings`, and the group is held back until the warning has had time to reach the log.
    [[nodiscard]] std::vector<protocol::wire::Group> admit(const std::vector<protocol::wire::Group>& groups,
                                                           std::vector<std::string>& warnings);
    /// Whether it is time to call admit() again: for what it has held back, and for programs that have started since.
    [[nodiscard]] bool is_due() const { return !take_at_.empty() && std::chrono::steady_clock::now() >= look_at_; }
    /// Passes on the copies that have come since the last call.
    void pass();

private:
    rte_mempool* pool_;
    KernelSocket socket_;
    SpscRing<rte_mbuf*> copies_{256};
    std::map<protocol::wire::Group, std::chrono::steady_clock::time_point> take_at_;
    std::chrono::steady_clock::time_point look_at_;
};

}  // namespace bowline::dataplane::dpdk
