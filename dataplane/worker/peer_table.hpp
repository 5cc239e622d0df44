#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/counter_names.hpp"
#include "dataplane/log/channel.hpp"
#include "dataplane/peer_memory.hpp"
#include "dataplane/port.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/worker/context.hpp"
#include "dataplane/worker/tag_table.hpp"
#include "processor/processor.hpp"
#include "protocol/handshake.hpp"
#include "protocol/random.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane {

/// How many of the node's first `peers` peers are this worker's.
inline std::size_t count_own(const WorkerConfig& config, std::size_t peers) {
    return (peers + config.workers - 1U - config.number) / config.workers;
}

/// Window settings for a node's messages to itself.
inline protocol::Settings settings_to_itself(protocol::Settings settings) {
    settings.window_pkts = std::min(settings.window_pkts, kOwnWindow);
    settings.send_queue_pkts = std::min(settings.send_queue_pkts, kOwnWindow);
    return settings;
}

/// Prefetches [begin, end) for writing.
[[gnu::always_inline]] inline void prefetch_lines(const void* begin, const void* end) {
#pragma GCC unroll 32
    for (const auto* line = static_cast<const std::byte*>(begin); line < end; line += processor::kLineBytesMin) {
        __builtin_prefetch(line, 1);
    }
}

/// The peer's logs, or nullptr. Costs nothing on a port that has none.
template <Port P>
[[nodiscard]] LogChannel* log_of(const Peer& peer) {
    return P::kTraits.has_logs ? peer.log : nullptr;
}

template <Port P>
[[nodiscard]] LogChannel* log_of(const topics::TopicStream& /*stream*/) {
    return nullptr;
}

[[nodiscard]] inline bool has_something_to_send(const Peer& peer) {
    return !peer.send.drained() || peer.open.has_frames() || peer.large.active() ||
           (peer.inbox != nullptr && !peer.inbox->ring().empty());
}

[[nodiscard]] inline std::uint64_t last_accepted(const Peer& peer) {
    return peer.inbox != nullptr ? peer.next_offered.load(std::memory_order_acquire) - 1
                                 : peer.next_message - (peer.large.active() ? 0 : 1);
}

/// A worker's peers, by index and by the tag of a packet. With many active peers, each is out of cache when its turn
/// comes, so the table prefetches the lines that a message needs together.
class PeerTable {
public:
    PeerTable(WorkerContext& context, std::span<PeerActivity> activity, protocol::Random random)
        : tags(context.config.peers),
          own_count_(count_own(context.config, context.config.peers - context.config.spare_peers)),
          peer_memory_(count_own(context.config, context.config.peers) + std::size_t{1}),
          context_(context),
          random_(random) {
        const WorkerConfig& config = context.config;
        BOWLINE_CHECK(activity.size() == config.peers);
        const protocol::Settings own_settings = settings_to_itself(config.settings);
        const Spread spread(config.workers, config.peers);
        peers_.reserve(config.peers + std::size_t{1});
        own_peers_.reserve(count_own(config, config.peers) + std::size_t{1});
        for (std::uint16_t i = 0; i <= config.peers; ++i) {
            if (spread.owner(i) != config.number) {
                peers_.push_back(nullptr);
                continue;
            }
            const bool is_spare = i < config.peers && i >= config.peers - config.spare_peers;
            peers_.push_back(peer_memory_.make(i, i < config.peers ? config.settings : own_settings, draw_stream_id(),
                                               is_spare && config.spares.defer_buffers));
            Peer& peer = *peers_.back();
            own_peers_.push_back(&peer);
            peer.activity = i < config.peers ? &activity[i] : nullptr;
            await_handshake(peer, is_spare);
        }
    }

    /// Never 0, which means "none yet".
    [[nodiscard]] std::uint64_t draw_stream_id() { return random_.next() | 1U; }

    /// For SlotReuse: forgets all of a departed peer but its streams. Its counters stay in the node's sums.
    [[gnu::noinline, gnu::cold]] void reset(Peer& peer) {
        departed_.add({peer.send.counters(), std::exchange(peer.receive.counters(), {})});
        peer.forget_exchanges();
        await_handshake(peer, true);
    }
    [[nodiscard]] const StreamCounters& departed() const { return departed_; }

    /// See SendStream::discount().
    [[gnu::noinline]] void discount(protocol::Time now, protocol::Duration pause) {
        if (protocol::mutated("r9_own_pause_counts")) {
            return;
        }
        for (Peer* const peer : own_peers_) {
            peer->send.discount(now, pause);
        }
    }

    [[nodiscard]] Peer& operator[](std::size_t index) const { return *peers_[index]; }
    /// nullptr unless the peer is this worker's.
    [[nodiscard]] Peer* find(std::size_t index) const { return index < peers_.size() ? peers_[index].get() : nullptr; }
    [[nodiscard]] std::size_t size() const { return peers_.size(); }
    [[nodiscard]] const std::vector<Peer*>& own() const { return own_peers_; }
    [[nodiscard]] std::uint64_t own_count() const { return own_count_; }
    void set_own_count(std::uint64_t count) { own_count_ = count; }
    [[nodiscard]] bool exceeds_cache() const { return own_count_ > kPeersInCache; }
    void set_latest(const Peer* peer) { latest_peer_ = peer; }

    [[nodiscard]] PeerIndex latest_peer() const {
        return latest_peer_ != nullptr && latest_peer_->index != context_.self() ? latest_peer_->index : kNoPeer;
    }

    Peer& prefetched(Peer& peer) {
        if (&peer != latest_peer_) [[unlikely]] {
            latest_peer_ = &peer;
            if (exceeds_cache()) {
                prefetch(peer);
            }
        }
        return peer;
    }

    /// Reads the slot at its offset without IP options, in IPv4 if the node has it. For other packets the
    /// prefetch is useless but harmless. Returns the peer, if it has prefetched one.
    [[gnu::always_inline]] const Peer* prefetch_peer_of(const RxFrame& frame) {
        const std::size_t slot_at = wire::kEthernetBytes + usual_header_bytes_ + wire::offset::kSlot;
        if (frame.length < slot_at + 2) {
            return nullptr;
        }
        const std::uint16_t slot = wire::load_le16(frame.data + slot_at);
        const Peer* const peer = tags.has_slot(slot) ? peers_[peer_of_slot(slot)].get() : nullptr;
        if (peer == nullptr || peer == latest_peer_) {
            return nullptr;
        }
        prefetch(*peer);
        return peer;
    }

    /// The sender of the last plain DATA, who is likely to send the next. Forgotten on every command, and on every
    /// packet that takes the general way.
    struct Expected {
        std::uint64_t first_word = 0;
        Peer* peer = nullptr;
    };

    TagTable tags;
    Expected expected;

private:
    void await_handshake(Peer& peer, bool is_spare) const {
        const WorkerConfig& config = context_.config;
        peer.message_max = config.settings.message_max;
        peer.shared.message_max.store(peer.message_max, std::memory_order_relaxed);
        // Until the handshake, use the size that every peer accepts.
        peer.frames_bytes_max = protocol::Handshake::kPacketBytesMin - kPacketOverhead;
        const bool in_view =
            config.settings.views == protocol::ViewSource::fixed && (!is_spare || config.spares.are_awaited);
        peer.set_membership(in_view ? Membership::in : Membership::out);
    }

    [[gnu::always_inline]] void prefetch(const Peer& peer) {
        prefetch_lines(peer.send.busy_part(), peer.receive.busy_end());
        __builtin_prefetch(&peer.ring, 1);
        prefetch_lines(&peer.windows.slots, &peer.windows.resent);
        if (!context_.has_application_thread) {
            prefetch_lines(&peer.reader, &peer.events);  // otherwise the application's thread writes these
        }
        __builtin_prefetch(peer.activity, 1);
    }

    static constexpr std::uint16_t kPeersInCache = 64;  ///< this many stay in the cache without prefetching

    const Peer* latest_peer_ = nullptr;  ///< sent to or heard from, and so in the cache
    std::uint64_t own_count_;            ///< this worker's configured peers, excluding the node itself
    PeerMemory peer_memory_;
    std::vector<PeerMemory::Pointer> peers_;  ///< by peer index; null for other workers' peers
    std::vector<Peer*> own_peers_;            ///< this worker's peers
    WorkerContext& context_;
    /// Of a VLAN tag, IP and UDP.
    std::uint32_t usual_header_bytes_ = wire::ip_udp_bytes(!context_.config.ip4()) +
                                        (context_.config.vlan != wire::kNoVlan ? std::uint32_t{wire::kVlanBytes} : 0);
    protocol::Random random_;
    StreamCounters departed_;
};

}  // namespace bowline::dataplane
