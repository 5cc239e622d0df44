#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/topics/layout.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::dataplane::topics {

/// A place in one of this node's logs, for a reader that the writer never overruns. So it reads in place. It begins
/// before the first message. Thread: any one.
class HeldCursor {
public:
    struct Run {
        std::uint64_t first = 0;
        std::uint64_t count = 0;
        std::span<const std::byte> records;
    };

    explicit HeldCursor(const LogView& log) : log_(log), number_(log.first_number(0)) {}
    /// It begins before the oldest message that the log still has. For the thread that writes the log.
    [[nodiscard]] static HeldCursor at_oldest(const LogView& log) {
        HeldCursor cursor(log);
        cursor.segment_ = log.header().tail.load(std::memory_order_acquire) / log.shape().segment_bytes();
        cursor.number_ = log.first_number(cursor.segment_);
        return cursor;
    }

    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// The next records below `end`, which is at most the log's next number. Only a single one takes over `bytes_max`.
    Run take(std::uint64_t end, std::size_t bytes_max) {
        if (number_ >= end) {
            return {.first = number_, .count = 0, .records = {}};
        }
        // By numbers, since the word that ends a segment is not held once all its records have been read.
        if (number_ == end_of_segment()) {
            ++segment_;
            offset_ = 0;
        }
        const std::uint64_t most = std::min(end, end_of_segment()) - number_;
        const std::byte* const begin = log_.ring(segment_ * log_.shape().segment_bytes() + offset_);
        const std::size_t room = std::clamp(bytes_max, load_word(begin).size(), log_.shape().segment_bytes() - offset_);
        const auto [bytes, count] = protocol::topics::measure_run({begin, room}, most);
        offset_ += bytes;
        number_ += count;
        return {.first = number_ - count, .count = count, .records = {begin, bytes}};
    }

private:
    [[nodiscard]] std::uint64_t end_of_segment() const {
        const bool has_ended = log_.header().segment.load(std::memory_order_acquire) > segment_;
        return has_ended ? log_.first_number(segment_ + 1) : UINT64_MAX;
    }

    LogView log_;
    std::uint64_t number_;
    std::uint64_t segment_ = 0;
    std::size_t offset_ = 0;
};

}  // namespace bowline::dataplane::topics
