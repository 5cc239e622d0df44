#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/port.hpp"
#include "dataplane/udp/queue.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::tools {

/// A Port that looks like an Ethernet to the members of a group, and is a kernel socket for each of their addresses. It
/// answers their ARP and neighbour solicitations in the kernel's name, and gives datagrams the checksums that they
/// expect.
///
/// Thread: the forwarder's, unless noted.
class MemberSockets : public dataplane::PoolCache {
public:
    static constexpr dataplane::PortTraits kTraits{};
    using Endpoint = std::pair<protocol::wire::IpAddress, std::uint16_t>;

    /// `epoll`: a new instance.
    MemberSockets(dataplane::PacketPool& pool, os::Descriptor epoll) : PoolCache(pool), epoll_(std::move(epoll)) {}

    std::uint16_t rx_burst(dataplane::Packet** packets, std::uint16_t count);
    std::uint16_t tx_burst(dataplane::Packet** packets, std::uint16_t count);
    /// Readable while a socket is.
    [[nodiscard]] int descriptor() const { return epoll_.get(); }
    /// Datagrams have been read from a socket and not handed out.
    [[nodiscard]] bool has_parked() const { return has_parked_; }
    /// Frames of members that had no socket.
    [[nodiscard]] std::uint64_t unsent() const { return unsent_; }

    /// The control thread. `queue` is nullptr while the member has no socket, and is used until the next call for this
    /// endpoint. False, with errno, if the kernel refuses to watch it.
    bool set(const Endpoint& endpoint, dataplane::udp::Queue* queue);
    void erase(const Endpoint& endpoint);

private:
    [[nodiscard]] std::unique_lock<std::mutex> lock_for_burst();
    [[nodiscard]] std::unique_lock<std::mutex> lock_for_change();
    std::uint16_t take_answers(std::span<dataplane::Packet*> packets);
    std::uint16_t read_sockets(std::span<dataplane::Packet*> packets);
    void answer(const protocol::wire::ParsedFrame& frame);
    void forget(dataplane::udp::Queue* queue);

    os::Descriptor epoll_;
    std::vector<protocol::wire::Arp> answers_;
    bool has_parked_ = false;
    std::uint64_t unsent_ = 0;

    std::atomic<bool> change_waits_{false};
    std::mutex mutex_;
    std::map<Endpoint, dataplane::udp::Queue*> queues_;
    std::vector<dataplane::udp::Queue*> ready_;
};

static_assert(dataplane::Port<MemberSockets>);

}  // namespace bowline::tools
