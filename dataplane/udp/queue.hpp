#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/port.hpp"
#include "dataplane/udp/families.hpp"
#include "dataplane/udp/group_routes.hpp"
#include "dataplane/udp/receiver.hpp"
#include "dataplane/udp/sender.hpp"
#include "dataplane/udp/socket.hpp"

namespace bowline::dataplane::udp {

/// One worker's sockets: one for each address family, perhaps a Hotline, and perhaps one for multicast groups. It holds
/// no packet between bursts.
///
/// Thread: the worker's, unless noted.
class Queue {
public:
    /// `routes`, for what it sends to multicast groups, outlives the queue; nullptr: the kernel's own.
    [[nodiscard]] static Result<std::unique_ptr<Queue>> make(std::vector<Socket> sockets, const GroupRoutes* routes);
    /// `sidings`: see Receiver.
    Queue(std::vector<Socket> sockets, const GroupRoutes* routes, LargeBuffer sidings)
        : sockets_(std::move(sockets)),
          families_(sockets_, routes),
          receiver_(families_, std::move(sidings)),
          sender_(families_) {}
    Queue(const Queue&) = delete;
    Queue& operator=(const Queue&) = delete;

    /// As in Port.
    std::uint16_t rx_burst(PoolCache& pool, Packet** packets, std::uint16_t count);
    std::uint16_t tx_burst(PoolCache& pool, Packet** packets, std::uint16_t count);

    [[nodiscard]] const Receiver& receiver() const { return receiver_; }
    [[nodiscard]] Sender& sender() { return sender_; }
    /// Any thread.
    [[nodiscard]] std::span<const Socket> sockets() const { return sockets_; }
    /// Any thread.
    void set_tap(FrameTap* tap) { tap_.store(tap, std::memory_order_release); }

private:
    void show(std::span<Packet* const> packets, bool outgoing) const;

    std::vector<Socket> sockets_;
    std::atomic<FrameTap*> tap_{nullptr};
    Families families_;
    Receiver receiver_;
    Sender sender_;
};

}  // namespace bowline::dataplane::udp
