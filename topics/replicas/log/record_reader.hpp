#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <span>
#include <vector>

#include "topics/subscribe/feed.hpp"

namespace bowline::topics::replicas {

/// Gives records, each once and in order, from a peer's frames or from a log that this thread writes. It reads
/// such a log in place, and has its cursor pack only what comes from the files, and the first records after a search.
class RecordReader {
public:
    /// `memory` is for the records that come in parts.
    explicit RecordReader(std::pmr::memory_resource* memory = std::pmr::new_delete_resource())
        : feed_(0, 0, {}, memory), assembled_(memory) {
        items_.reserve(4);
    }
    RecordReader(const RecordReader&) = delete;
    RecordReader& operator=(const RecordReader&) = delete;
    ~RecordReader() = default;

    /// Forgets what it has. A peer's cursor begins at `first`.
    void expect(std::uint64_t first) {
        if (cursor_) {
            cursor_->end_replay();
        }
        cursor_.reset();
        in_place_ = nullptr;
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

    /// The number after the last record that it has taken.
    [[nodiscard]] std::uint64_t taken_end() const { return feed_.next; }
    /// Whether there is a record or a gap. The five that follow need that, and that its log has not been written since.
    [[nodiscard]] bool has_next() {
        return first_ != items_.size() || (cursor_ && (in_place_ = cursor_->peek()) != nullptr) || refill();
    }
    [[nodiscard]] std::uint64_t number() const {
        return in_place_ != nullptr ? cursor_->number() : items_[first_].number;
    }
    /// nullptr at a gap.
    [[nodiscard]] const std::byte* record() const { return in_place_ != nullptr ? in_place_ : items_[first_].bytes; }
    [[nodiscard]] std::uint64_t gap_end() const { return items_[first_].second + 1; }
    /// `bytes`: the record's size.
    void pop(std::size_t bytes) { pop({.bytes = bytes, .count = 1}); }
    /// Pops the records that lie side by side, as long as they stay within `most` and `takes(record, word)` says so.
    template <typename Takes>
    protocol::topics::RunSize pop_while(protocol::topics::RunSize most, const Takes& takes) {
        const std::byte* const first = record();
        const std::uint64_t count =
            in_place_ != nullptr ? most.count : std::min<std::uint64_t>(most.count, items_[first_].count);
        protocol::topics::RunSize run;
        for (; run.count != count; ++run.count) {
            const protocol::topics::RecordWord word = protocol::topics::word_of(first + run.bytes);
            if (!word.is_record() || run.bytes + word.size() > most.bytes || !takes(first + run.bytes, word)) {
                break;
            }
            run.bytes += word.size();
        }
        pop(run);
        return run;
    }

private:
    static constexpr std::size_t kCopiesBytes = 32'768;

    void pop(protocol::topics::RunSize run) {
        if (in_place_ != nullptr) {
            in_place_ = nullptr;
            cursor_->skip(run);
            feed_.next += run.count;
            return;
        }
        topics::Item& item = items_[first_];
        item.bytes += run.bytes;
        item.number += run.count;
        item.count -= static_cast<std::uint32_t>(run.count);
        first_ += item.count == 0 ? 1U : 0U;
    }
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

    topics::Feed feed_;
    std::vector<topics::Item> items_;
    std::size_t first_ = 0;
    std::pmr::vector<topics::Feed::Bytes> assembled_;
    std::optional<dataplane::topics::TopicCursor> cursor_;
    const std::byte* in_place_ = nullptr;  ///< the cursor's next record
    std::vector<std::byte> copies_;
};

}  // namespace bowline::topics::replicas
