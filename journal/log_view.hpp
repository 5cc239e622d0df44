#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/log.hpp"
#include "journal/segment.hpp"

namespace bowline::journal {

/// The numbers from one segment's first to the next one's, as far as they belong to one epoch.
struct Stretch {
    std::optional<Segment> segment;
    std::uint64_t gap_from = 0;  ///< the numbers below were written; the rest up to `end` are a recorded gap
    std::uint64_t end = 0;
    bool is_growing = false;  ///< more may follow, and both numbers only say what is synced
    /// What explains numbers after the segment's last batch, and the segment that it has befallen.
    std::optional<GapCause> harm;
    std::uint64_t harmed_segment = 0;
};

/// What a reader knows of a log, and where its numbers and times lie. Nothing here depends on how long the log is, but
/// for a bisection of its segments.
class LogView {
public:
    static Outcome<LogView> open(Disk& disk, const std::string& path);

    enum class Change : std::uint8_t { none, synced, head };
    Outcome<Change> refresh();

    /// That of a crashed log is sealed, as recovery will leave it.
    [[nodiscard]] const Head& head() const { return head_; }
    [[nodiscard]] const std::string& path() const { return file_.path(); }
    [[nodiscard]] Disk& disk() const { return file_.disk(); }
    [[nodiscard]] bool is_crashed() const { return is_crashed_; }
    [[nodiscard]] const Point& synced() const { return synced_; }
    /// The numbers below this exist. While the log grows there may be more.
    [[nodiscard]] std::uint64_t end() const { return head_.is_growing() ? synced_.number : head_.next; }

    /// `number` is at least head().first. Only at the log's end does the result end at or before it.
    Outcome<Stretch> stretch_of(std::uint64_t number) const;
    /// The offset of a batch that is not after `number`, and not far from it.
    Outcome<std::uint64_t> approach(Segment& segment, std::uint64_t number) const;
    /// The first number whose batch is not older than `time_ns`. A timestamp that is still in the future counts as
    /// corrected_time().
    Outcome<std::uint64_t> number_at(std::uint64_t time_ns) const;
    /// The present time, as a search for `time_ns` uses it to recognize timestamps in the future.
    [[nodiscard]] std::uint64_t clock_for(std::uint64_t time_ns) const;

private:
    explicit LogView(HeadFile file) : file_(std::move(file)) {}

    Outcome<bool> settle();
    /// Searches the segments `oldest` to `newest`, which have no clock step between them. 0 if no batch is older.
    Outcome<std::uint64_t> search_time(std::uint64_t oldest, std::uint64_t newest, std::uint64_t time_ns) const;
    template <typename Predicate>
    Outcome<std::optional<Segment>> last_segment(std::uint64_t from, std::uint64_t to, Predicate is_early) const;
    Outcome<void> find_end(Stretch& stretch, std::uint64_t next_segment) const;
    Outcome<std::uint64_t> end_of_batches(const Segment& segment) const;

    HeadFile file_;
    Head head_;
    Point synced_;
    bool is_crashed_ = false;
};

/// The number from which on the messages of `segment` have been replaced by those of a later epoch.
[[nodiscard]] std::uint64_t replaced_from(const Head& head, std::uint64_t segment);

}  // namespace bowline::journal
