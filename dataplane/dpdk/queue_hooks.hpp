#pragma once

#include <cstdint>
#include <vector>

struct rte_eth_rxtx_callback;
struct rte_mbuf;

namespace bowline::dataplane::dpdk {

/// Owns callbacks on a port's queues. They run within the worker's bursts, so a device that needs none pays nothing.
/// DPDK would keep them for the next port with that number.
///
/// Thread: the device's, while the port is configured. No worker may be using the port during destruction.
class QueueHooks {
public:
    using Rx = std::uint16_t (*)(std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
                                 std::uint16_t room, void* context);
    using Tx = std::uint16_t (*)(std::uint16_t port, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
                                 void* context);

    QueueHooks(std::uint16_t port_id, std::uint16_t queues) : port_id_(port_id), queues_(queues) {}
    ~QueueHooks();
    QueueHooks(const QueueHooks&) = delete;
    QueueHooks& operator=(const QueueHooks&) = delete;

    /// Each on all queues.
    void after_receiving(Rx hook, void* context = nullptr);
    void before_sending(Tx hook, void* context = nullptr);
    /// False if DPDK had no memory for one of them.
    [[nodiscard]] bool complete() const;
    /// Bursts that begin from now on do not run the callbacks.
    void withdraw();

private:
    struct Added {
        const rte_eth_rxtx_callback* callback;
        std::uint16_t queue;
        bool receives;
        bool removed = false;
    };

    std::uint16_t port_id_;
    std::uint16_t queues_;
    std::vector<Added> added_;
};

}  // namespace bowline::dataplane::dpdk
