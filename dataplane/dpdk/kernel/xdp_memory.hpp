#pragma once

#include <cstdint>
#include <functional>

#include <sys/types.h>

struct rte_mempool;

namespace bowline::dataplane::dpdk {

// AF_XDP shares the packet pool with the kernel, as its UMEM. What follows makes up for the packets that DPDK's
// driver loses there, so that one pool can serve one port after another. Thread: the device's.

/// The largest buffer that fits in a page with DPDK's headers, and what the kernel keeps free in front of a frame.
inline constexpr std::uint32_t kXdpBufferMost = 3712;
inline constexpr std::uint32_t kXdpHeadroom = 256;

/// The driver sizes the UMEM as if the pool had no gaps at page boundaries, and the kernel discards packets beyond its
/// end. Takes those out of a new pool for good.
void trim_pool_to_umem(rte_mempool* pool);

/// Returns what `set_up` returns. If that is not 0, frees the packets that it has taken from the pool.
int set_up_without_leak(rte_mempool* pool, const std::function<int()>& set_up);

/// What the driver leaves behind of a socket when it closes a port.
class XdpLeftovers {
public:
    /// Before the port is closed, while no worker uses it.
    explicit XdpLeftovers(int fd);
    /// Frees the packets in the socket's rings. Only after the interface is gone: until then the kernel uses them.
    void free_packets(rte_mempool* pool) const;
    /// After the port is closed: unmaps and closes the socket, which would keep the pool locked and the queue busy.
    void release() const;

private:
    int fd_;
    ino_t inode_;
};

}  // namespace bowline::dataplane::dpdk
