#pragma once

#include <cstdint>

#include "dataplane/packet_loop.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/port.hpp"
#include "dataplane/udp/queue.hpp"

namespace bowline::dataplane::udp {

/// The Port of a UdpTransport. Without a queue it is only a pool of packets, which is what device `host` needs: it
/// receives nothing, and frees what it is given.
///
/// Thread: the worker's. Pool and queue outlive it.
class UdpPort : public PoolCache {
public:
    static constexpr PortTraits kTraits{
        .cuts_short = true, .keeps_arrivals = true, .unrefs_unshared = true, .calls_kernel = true};

    UdpPort(PacketPool& pool, Queue* queue) : PoolCache(pool), queue_(queue) {}
    UdpPort(PacketPool& pool, SoftwareQueue& software) : PoolCache(pool), software_(&software) {}

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) {
        if (queue_ != nullptr) {
            return queue_->rx_burst(*this, packets, count);
        }
        return software_ != nullptr ? software_->rx_burst(packets, count) : 0;
    }
    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) {
        if (queue_ != nullptr) {
            return queue_->tx_burst(*this, packets, count);
        }
        if (software_ != nullptr) {
            return software_->tx_burst(packets, count);
        }
        free_bulk(packets, count);
        return count;
    }
    [[nodiscard]] bool was_cut_short() const { return queue_ != nullptr && queue_->receiver().was_cut_short(); }

private:
    Queue* queue_ = nullptr;
    SoftwareQueue* software_ = nullptr;
};

static_assert(Port<UdpPort>);

}  // namespace bowline::dataplane::udp
