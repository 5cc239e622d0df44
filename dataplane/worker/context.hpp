#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/control_messages.hpp"  // IWYU pragma: export
#include "dataplane/peer.hpp"              // IWYU pragma: export
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/worker/config.hpp"  // IWYU pragma: export
#include "dataplane/worker/recorder.hpp"
#include "protocol/mutant.hpp"  // IWYU pragma: export
#include "protocol/time.hpp"    // IWYU pragma: export

namespace bowline::dataplane {

namespace wire = protocol::wire;

inline constexpr std::size_t kBurst = 32;
inline constexpr std::size_t kTurnPackets = 64;  ///< per peer per turn, so that no peer starves the others
/// Bytes in a data packet besides its frames.
inline constexpr std::uint32_t kPacketOverhead = wire::kHeaderBytes + wire::kFirstExtensionBytes;
inline constexpr std::size_t kClaimOverhead = wire::kFrameHeaderBytes;

/// What every part of a worker needs: its settings, its mode, and the places to report to. Only Worker sets the mode
/// and the time.
struct WorkerContext {
    WorkerContext(const WorkerConfig& setup, SpscRing<Notice>& to_control) : notices(to_control), config(setup) {}
    WorkerContext(const WorkerContext&) = delete;
    WorkerContext& operator=(const WorkerContext&) = delete;

    [[nodiscard]] PeerIndex self() const { return config.peers; }

    /// nullptr unless the node has live ingests.
    [[nodiscard]] ingest::Inbox* ingest_inbox() const { return topics != nullptr ? topics->ingest_inbox : nullptr; }
    /// Network traffic may fill the ring, so it must leave room for the notices that control has to get.
    [[nodiscard]] bool has_spare_notices() { return notices.free() > std::size_t{kNoticesPerPeer} * config.peers; }

    /// `replaced`: our tag of an association that is no longer enough, or 0.
    [[gnu::noinline]] void ask_for_greeting(Peer& peer, std::uint32_t replaced = 0) {
        if (!peer.wanted_said) {
            peer.wanted_said = notices.try_push({.kind = Notice::Kind::wanted, .peer = peer.index, .number = replaced});
        }
    }

    [[gnu::noinline]] void notify_topics(const Peer& peer) {
        expected_topics = {};
        if (topics != nullptr) {
            topics->note_change(peer.index);
        }
    }

    SpscRing<Notice>& notices;
    const WorkerConfig config;
    const bool short_cuts = config.short_cuts && !protocol::mutates_general_path();
    bool has_application_thread = false;  ///< dedicated mode
    bool stopping = false;                ///< new messages are refused
    protocol::Time turn_at;               ///< the latest `now` that the worker was given
    WorkerRecorder recorder{turn_at};
    WorkerCounters counters;
    topics::TopicScheduler* topics = nullptr;
    /// The stream that took the last plain TOPIC_DATA, and that packet's type, slot and tag. See PeerTable::expected.
    struct {
        std::uint64_t first_word = 0;
        topics::TopicStream* stream = nullptr;
    } expected_topics;
};

}  // namespace bowline::dataplane
