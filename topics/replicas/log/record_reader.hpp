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
        rest_ = {};
        feed_.continue_at(first);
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
        const auto records = RecordsFrame::decode(frame);
        if (frame.kind != protocol::topics::FrameKind::records || !feed_.expects(records.number) || rest_.count != 0 ||
            !items_.empty()) [[unlikely]] {
            return queue(frame);
        }
        record_ = frame.bytes.data();
        number_ = records.number;
        rest_ = protocol::topics::measure_run(frame.bytes);
        feed_.pass(rest_.count);
        return rest_.bytes == frame.bytes.size();
    }
    /// The number after the last record that it has taken.
    [[nodiscard]] std::uint64_t taken_end() const { return feed_.next(); }
    /// Whether there is a record or a gap. Those that follow need that, and that its log has not been written since.
    [[nodiscard]] bool has_next() {
        if (rest_.count != 0 || (!items_.empty() && take_item())) {
            return true;
        }
        if (!cursor_) {
            return false;
        }
        record_ = cursor_->peek();
        number_ = cursor_->number();
        return record_ != nullptr || refill();
    }
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// nullptr at a gap.
    [[nodiscard]] const std::byte* record() const { return record_; }
    [[nodiscard]] std::uint64_t gap_end() const { return items_[taken_items_ - 1].second + 1; }
    /// The records of a frame that lie side by side from record() on. No bytes at a gap, and while it reads in place.
    [[nodiscard]] protocol::topics::RunSize rest() const { return rest_; }
    /// At most rest(), unless it reads in place.
    void pop(protocol::topics::RunSize run) {
        if (rest_.count == 0) {
            cursor_->skip(run);
            feed_.pass(run.count);
            return;
        }
        record_ += run.bytes;
        number_ += run.count;
        rest_ = {rest_.bytes - run.bytes, rest_.count - run.count};
    }
    /// `bytes`: the record's size.
    void pop(std::size_t bytes) { pop({.bytes = bytes, .count = 1}); }
    /// Pops the records that lie side by side, as long as they stay within `most` and `takes(record, word)` says so.
    template <typename Takes>
    protocol::topics::RunSize pop_while(protocol::topics::RunSize most, const Takes& takes) {
        const std::byte* const first = record();
        const std::uint64_t count = rest_.count == 0 ? most.count : std::min(most.count, rest_.count);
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

    [[gnu::noinline]] bool queue(const protocol::topics::Frame& frame) {
        return frame.kind == protocol::topics::FrameKind::records
                   ? feed_.take_records(RecordsFrame::decode(frame).number, frame.bytes, items_)
                   : feed_.take_part(PartFrame::decode(frame), items_, assembled_);
    }
    /// False if none is left.
    [[gnu::noinline]] bool take_item() {
        if (taken_items_ == items_.size()) {
            clear();
            return false;
        }
        const topics::Item& item = items_[taken_items_++];
        record_ = item.bytes;
        number_ = item.number;
        rest_ = {item.size, item.count};
        return true;
    }
    void clear() {
        items_.clear();
        assembled_.clear();
        taken_items_ = 0;
    }
    [[gnu::noinline]] bool refill() {
        clear();
        while (items_.empty() && cursor_->has_more()) {
            std::span<const std::byte> frames = std::span(copies_).first(cursor_->pack(copies_, copies_.size()));
            if (frames.empty() && !cursor_->has_more()) {
                break;
            }
            while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
                queue(*frame);
            }
        }
        return take_item();
    }

    const std::byte* record_ = nullptr;
    std::uint64_t number_ = 0;
    protocol::topics::RunSize rest_;
    topics::Feed feed_;
    std::vector<topics::Item> items_;  ///< what follows `rest_`
    std::size_t taken_items_ = 0;
    std::pmr::vector<topics::Feed::Bytes> assembled_;
    std::optional<dataplane::topics::TopicCursor> cursor_;
    std::vector<std::byte> copies_;
};

}  // namespace bowline::topics::replicas
