#pragma once

#include <cstdint>

#include "topics/replicas/frames.hpp"

/// The frames with which a replica fetches messages that it lacks. See topics/replicas/frames.hpp.
namespace bowline::topics::replicas {

/// Asks for the messages from `first` up to, but not including, `end`.
struct RepairRequestFrame {
    std::uint64_t key = 0;
    std::uint64_t epoch = 0;  ///< to which they belong
    std::uint64_t serial = 0;
    std::uint64_t first = 0;
    std::uint64_t end = 0;

    [[nodiscard]] static RepairRequestFrame decode(const Frame& frame) {
        return {.key = frame.a,
                .epoch = frame.b,
                .serial = word_in(frame, 0),
                .first = word_in(frame, 1),
                .end = word_in(frame, 2)};
    }
    [[nodiscard]] FrameHeader header() const { return {.kind = FrameKind::repair_request, .a = key, .b = epoch}; }
    void write_body(BodyWriter& out) const { out.add_words(serial, first, end); }
    [[nodiscard]] bool is_valid() const { return first != 0 && first < end && end <= protocol::topics::kNumberLimit; }
};

/// The pieces of a RepairAnswer.
using RepairFrame = PieceFrame<FrameKind::repair>;

}  // namespace bowline::topics::replicas
