#pragma once

#include <cstdint>

#include "topics/replicas/frames.hpp"

/// The frames with which a follower opens its leader's log. See topics/replicas/frames.hpp.
namespace bowline::topics::replicas {

/// In place of a number.
inline constexpr std::uint64_t kFollowNothing = 0;
inline constexpr std::uint64_t kFollowState = UINT64_MAX;

/// A follower's request, which replaces its earlier one.
struct FollowFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    std::uint64_t first = 0;  ///< the number from which it wants the log, kFollowState or kFollowNothing

    [[nodiscard]] static FollowFrame decode(const Frame& frame) {
        return {.key = frame.a, .epoch = frame.b, .serial = word_in(frame, 0), .first = word_in(frame, 1)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::follow, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(serial, first); }
};

/// The answer to kFollowState: the leader's epochs and its Summary.
using ReplicaStateFrame = PieceFrame<FrameKind::replica_state>;

/// The leader begins to send its log, or stops.
struct ReplicaStartFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    std::uint64_t first = 0;    ///< kFollowNothing: it stops
    TopicId log = 0;            ///< the leader's private topic, which the records will name
    bool is_cut_short = false;  ///< set only by decode()

    [[nodiscard]] static ReplicaStartFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .serial = word_in(frame, 0),
                .first = word_in(frame, 1),
                .log = frame.topic,
                .is_cut_short = frame.bytes.size() < 16};
    }
    [[nodiscard]] FrameHeader header() const {
        return {.kind = FrameKind::replica_start, .topic = log, .a = key, .b = epoch};
    }
    void write_body(BodyWriter& out) const { out.add_words(serial, first); }
    [[nodiscard]] bool is_valid() const { return !is_cut_short; }
};

}  // namespace bowline::topics::replicas
