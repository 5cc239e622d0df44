#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "dataplane/count.hpp"
#include "dataplane/doorbells.hpp"
#include "dataplane/multicast/channel.hpp"
#include "dataplane/multicast/peer.hpp"
#include "dataplane/multicast/setup.hpp"
#include "dataplane/multicast/sources.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane::multicast {

/// A repair that the MulticastSender is to send to the group.
struct SharedRepair {
    MulticastChannel* channel = nullptr;
    PacketNumber packet = 0;
    RepairSerial serial = 0;
};

/// The multicast state that a node's application thread shares with its workers. That thread creates the peers' states
/// and the channels before it tells a worker about them. They live as long as this object.
class MulticastContext {
public:
    /// `packet_bytes`: the device's largest UDP payload.
    MulticastContext(Setup wanted, Spread shares, std::size_t packet_bytes);

    // — the application's thread. Both return false if address space has run out —

    bool open_peer(PeerIndex peer);
    /// Does nothing if the channel is already open.
    bool open_channel(TopicId topic, std::string_view name, const topics::LogView& log);

    // — any thread. Both return nullptr for what has not been opened —

    [[nodiscard]] MulticastPeer* peer_state(PeerIndex peer) const {
        return peers_[peer].load(std::memory_order_acquire);
    }
    [[nodiscard]] MulticastChannel* channel(TopicId topic) const {
        return channels_[topic].load(std::memory_order_acquire);
    }

    // — the workers —

    /// From that worker to the first.
    [[nodiscard]] SpscRing<SharedRepair>& shared_repairs(std::size_t worker) const { return *shared_repairs_[worker]; }
    [[nodiscard]] RepairSerial next_repair_serial();
    /// `tx_bytes` is the first worker's counter.
    void count_live_bytes_by(const Count& tx_bytes) { tx_bytes_.store(&tx_bytes, std::memory_order_release); }
    /// The bytes of all first transmissions and heartbeats on one line.
    [[nodiscard]] std::uint64_t live_bytes() const;

    const Setup setup;
    const Spread spread;
    Sources sources;
    Doorbells changed_channels{protocol::topics::kTopicsMax};  ///< tells the sender that a demand has changed
    /// The first six bytes are the node's Ethernet address. Any worker may update it.
    std::atomic<std::uint64_t> own_mac{0};
    std::atomic<std::uint64_t> repair_bytes{0};  ///< of all workers, on one line

private:
    std::size_t packet_bytes_;
    std::vector<std::atomic<MulticastPeer*>> peers_;
    std::array<std::atomic<MulticastChannel*>, protocol::topics::kTopicsMax> channels_{};
    std::vector<std::unique_ptr<MulticastPeer>> owned_peers_;
    std::vector<std::unique_ptr<MulticastChannel>> owned_channels_;
    std::vector<std::unique_ptr<SpscRing<SharedRepair>>> shared_repairs_;
    std::atomic<const Count*> tx_bytes_{nullptr};
    std::atomic<std::uint64_t> repair_serials_{0};
};

}  // namespace bowline::dataplane::multicast
