#pragma once

#include <algorithm>
#include <cstdint>

#include "topics/replicas/frames.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

/// The frames with which replicas exchange snapshots. See topics/replicas/frames.hpp.
namespace bowline::topics::replicas {

/// The snapshots that the sender keeps. Their epochs come last, because version 0.5.0 does not send them.
struct SnapshotListFrame {
    static_assert(kSnapshotsKept == 2);

    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    SnapshotId newer = {};
    SnapshotId older = {};

    [[nodiscard]] static SnapshotListFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .newer = {word_in(frame, 0), word_in(frame, 1), word_in(frame, 4)},
                .older = {word_in(frame, 2), word_in(frame, 3), word_in(frame, 5)}};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::snapshot_list, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const {
        out.add_words(newer.number, newer.history, older.number, older.history, newer.epoch, older.epoch);
    }
    [[nodiscard]] bool is_valid() const {
        return std::max(newer.number, older.number) < protocol::topics::kNumberLimit - 1;
    }
};

/// Asks for the next piece of a snapshot's file.
struct SnapshotRequestFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;
    std::uint64_t serial = 0;
    SnapshotId id = {};  ///< its epoch is not sent
    std::uint64_t offset = 0;

    [[nodiscard]] static SnapshotRequestFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .serial = word_in(frame, 0),
                .id = {word_in(frame, 1), word_in(frame, 2)},
                .offset = word_in(frame, 3)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::snapshot_request, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(serial, id.number, id.history, offset); }
};

/// The answer: the size of the file, the length of the piece, its bytes, and after the last a SnapshotNote.
using SnapshotPieceFrame = PieceFrame<FrameKind::snapshot_piece>;

}  // namespace bowline::topics::replicas
