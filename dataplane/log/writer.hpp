#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "dataplane/log/layout.hpp"
#include "dataplane/log/reader.hpp"
#include "dataplane/touch.hpp"
#include "processor/processor.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane {

/// Appends to a log. It knows nothing of readers but the position of the slowest, which reclaim() is told.
///
/// Memory follows use. The log takes the lowest free segment, so without a backlog it goes back and forth between two.
/// Each further one comes out of a budget that the logs of a worker share, and trim() gives it back.
///
/// Thread: one, except for return_pages(). Makes no system call.
class LogWriter {
public:
    /// Outside the budget. With these two a log always gets on.
    static constexpr std::uint32_t kOwnSegments = 2;

    static constexpr std::size_t kDraftBytes = 2 * kRecordAlignment - kRecordWordBytes;

    LogWriter() = default;
    /// `log`: kLogBytes of zeros.
    void attach(std::byte* log) {
        log_ = at_ = log;
        end_ = log + kSegmentRoom;
    }
    [[nodiscard]] bool is_attached() const { return log_ != nullptr; }

    // — appending —

    /// Where the content of the next record goes. No reader sees it before publish().
    [[nodiscard]] std::byte* content() const { return at_ + kRecordWordBytes; }
    /// How long that content can be in this segment; negative if there is no room even for a word.
    [[nodiscard]] std::ptrdiff_t room() const { return end_ - content(); }
    [[nodiscard]] bool fits(std::size_t length) const { return static_cast<std::ptrdiff_t>(length) <= room(); }
    void publish(RecordKind kind, std::uint32_t length) {
        BOWLINE_DCHECK(fits(length));
        const std::uint32_t bytes = record_bytes(length);
        go_on(RecordWord::make(head_, kind, length), at_ + bytes, head_ + bytes);
    }
    /// Private memory for kDraftBytes of content. The reader polls the next record's cache line, and would take it back
    /// between content that is written in place and a word that follows much later.
    [[nodiscard]] std::byte* draft() { return draft_.data(); }
    /// Copies the draft to content(), in whole pairs of cache lines. The line that the reader polls comes last, next to
    /// its word.
    void copy_draft(std::uint32_t length) const {
        constexpr std::size_t kLine = 64;
        std::byte* const record = at_;
        const auto copy = [&](std::size_t at, std::size_t bytes) {  // in pieces: see copy_blocks()
            std::memcpy(record + at, &draft_[at - kRecordWordBytes], kLine / 2);
            std::memcpy(record + at + kLine / 2, &draft_[at - kRecordWordBytes + kLine / 2], bytes - kLine / 2);
        };
        if (length > 2 * kLine - kRecordWordBytes) [[unlikely]] {
            copy(3 * kLine, kLine);
            copy(2 * kLine, kLine);
        }
        copy(kLine, kLine);
        copy(kRecordWordBytes, kLine - kRecordWordBytes);
    }
    /// Where a short record will go, and the word behind it.
    void touch_next() const {
        touch(&at_, &draft_[kRecordAlignment - kRecordWordBytes]);
        touch(at_, at_ != end_ ? kRecordAlignment + kRecordWordBytes : 0);
    }
    /// Leaves the rest of this segment empty. False if no other is free, or `budget` allows none.
    [[nodiscard]] bool next_segment(std::uint32_t& budget);
    /// Where a reader starts who wants what comes next.
    [[nodiscard]] LogPlace head() const { return {static_cast<std::uint32_t>(at_ - log_), head_}; }

    // — taking back —

    /// Whether a reader can be there: from the tail to the head.
    [[nodiscard]] bool holds(LogPosition position) const {
        return position - tail_ <= head_ - tail_ && position % kRecordAlignment == 0;
    }
    /// Nobody needs what lies before `position`, which the log holds().
    void reclaim(LogPosition position);
    [[nodiscard]] LogPosition tail() const { return tail_; }
    [[nodiscard]] std::uint32_t backlog_bytes() const { return head_ - tail_; }
    /// Of the record with this content, which has not been reclaimed.
    [[nodiscard]] LogPosition position_of(const std::byte* content) const;
    /// False if a stray write has hit the word at the tail, where a reader would then wait for ever.
    [[nodiscard]] bool is_sound() const;

    // — memory —

    /// Segments whose pages the log keeps.
    [[nodiscard]] std::uint32_t kept_segments() const;
    /// Gives up the segments that have not been used since the last call. return_pages() does the rest.
    void trim(std::uint32_t& budget);
    /// The log ends, and keeps nothing of the budget.
    void leave(std::uint32_t& budget);
    /// Any one thread: calls `remove(start, bytes)` for the segments that have been given up, which may zero them. The
    /// writer keeps out of them meanwhile. Neighbours go together, since a page may be larger than a segment.
    template <typename Remove>
    void return_pages(Remove&& remove) {
        constexpr std::uint32_t kRunMax = 16;  // the writer must find other segments meanwhile
        static_assert(std::size_t{kRunMax} * kSegmentBytes % processor::kPageBytesMax == 0);
        for (std::uint32_t first = 0; first < kSegments;) {
            const std::uint32_t limit = (first / kRunMax + 1) * kRunMax;
            std::uint32_t end = first;
            for (Pages given_up = Pages::given_up;
                 end != limit && pages_[end].compare_exchange_strong(given_up, Pages::leaving);) {
                ++end;
            }
            if (end == first) {
                ++first;
                continue;
            }
            remove(start_of(first), std::size_t{end - first} * kSegmentBytes);
            for (; first != end; ++first) {
                pages_[first].store(Pages::ours);
            }
        }
    }

    void check_invariants() const;

private:
    using Segments = std::uint64_t;  ///< a bit for each
    static_assert(kSegments == 64);
    enum class Pages : std::uint8_t { ours, given_up, leaving };

    /// The bytes behind a record are an earlier lap's, and may by chance or design look like the next record's word.
    /// Looking first spares a store, which would have to take the line from the reader.
    void go_on(RecordWord word, std::byte* next, LogPosition position) {
        if (RecordWord::load(next).is_at(position) && !protocol::mutated("log_stale_word_stays")) [[unlikely]] {
            RecordWord{0}.store(next);
        }
        head_ = position;
        word.store(std::exchange(at_, next));
    }
    [[nodiscard]] std::byte* start_of(std::uint32_t segment) const {
        return log_ + std::size_t{segment} * kSegmentBytes;
    }
    [[nodiscard]] std::uint32_t oldest() const { return chain_[first_ % kSegments]; }
    [[nodiscard]] std::uint32_t take_free(std::uint32_t& budget);
    [[nodiscard]] std::uint32_t charged() const;

    std::byte* at_ = nullptr;
    std::byte* end_ = nullptr;  ///< of the room in this segment
    LogPosition head_ = kFirstLogPosition;
    LogPosition tail_ = kFirstLogPosition;
    std::byte* log_ = nullptr;
    Segments in_chain_ = 1;
    Segments kept_ = 1;
    Segments used_ = 1;  ///< since the last trim()
    std::uint32_t first_ = 0;
    std::uint32_t last_ = 0;
    std::array<std::byte, kDraftBytes> draft_{};
    std::array<std::uint8_t, kSegments> chain_{};                   ///< from `first_` to `last_`, modulo its size
    std::array<LogPosition, kSegments> starts_{kFirstLogPosition};  ///< of each segment in the chain
    std::array<std::atomic<Pages>, kSegments> pages_{};
};

}  // namespace bowline::dataplane
