#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <span>
#include <vector>

#include "topics/subscribe/feed.hpp"

namespace bowline::topics::replicas {

/// Turns what a cursor packs into single records, each once and in order. The cursor is a peer's, or its own.
class RecordReader {
public:
    RecordReader() = default;
    RecordReader(const RecordReader&) = delete;
    RecordReader& operator=(const RecordReader&) = delete;
    ~RecordReader() = default;

    /// Forgets what it has. A peer's cursor begins at `first`.
    void expect(std::uint64_t first) {
        if (cursor_) {
            cursor_->end_replay();
        }
        cursor_.reset();
        feed_.next = first;
        feed_.parts.bytes.clear();
        clear();
    }
    /// The same for a log of this node.
    void read(const dataplane::topics::LogView& log, const dataplane::topics::Reading& reading) {
        expect(reading.first);
        cursor_.emplace(log, 0, reading);
        copies_.resize(kCopiesBytes);
    }
    /// A `records` or `part` frame, whose bytes must last until its records have been popped. False if it is malformed.
    bool take(const protocol::topics::Frame& frame) {
        return frame.kind == protocol::topics::FrameKind::records ? feed_.take_records(frame.a, frame.bytes, items_)
                                                                  : feed_.take_part(frame, items_, assembled_);
    }

    /// Whether there is a record or a gap.
    [[nodiscard]] bool has_next() { return first_ != items_.size() || refill(); }
    [[nodiscard]] std::uint64_t number() const { return items_[first_].number; }
    /// nullptr at a gap.
    [[nodiscard]] const std::byte* record() const { return items_[first_].bytes; }
    [[nodiscard]] std::uint64_t gap_end() const { return items_[first_].second + 1; }
    /// `bytes`: the record's size.
    void pop(std::size_t bytes) {
        topics::Item& run = items_[first_];
        run.bytes += bytes;
        ++run.number;
        first_ += --run.count == 0 ? 1U : 0U;
    }

private:
    static constexpr std::size_t kCopiesBytes = 32'768;

    void clear() {
        items_.clear();
        assembled_.clear();
        first_ = 0;
    }
    bool refill() {
        clear();
        while (cursor_ && items_.empty() && cursor_->has_more()) {
            std::span<const std::byte> frames = std::span(copies_).first(cursor_->pack(copies_, copies_.size()));
            if (frames.empty() && !cursor_->has_more()) {
                break;
            }
            while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
                take(*frame);
            }
        }
        return !items_.empty();
    }

    topics::Feed feed_{0, 0, {}, std::pmr::new_delete_resource()};
    std::vector<topics::Item> items_;
    std::size_t first_ = 0;
    std::pmr::vector<topics::Feed::Bytes> assembled_;
    std::optional<dataplane::topics::TopicCursor> cursor_;
    std::vector<std::byte> copies_;
};

}  // namespace bowline::topics::replicas
