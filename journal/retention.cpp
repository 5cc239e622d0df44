#include "journal/retention.hpp"

#include <algorithm>
#include <vector>

#include "journal/clock_steps.hpp"
#include "journal/log_view.hpp"
#include "journal/patch.hpp"
#include "journal/paths.hpp"
#include "journal/segment.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {
namespace {

/// The header of the next readable segment after the oldest. Nothing without one.
Outcome<std::optional<SegmentHeader>> read_second(Disk& disk, const std::string& log, const Head& head) {
    const auto second = first_readable(disk, log, head, head.oldest + 1, head.newest);
    BOWLINE_TRY(second);
    if (!*second) {
        return std::optional<SegmentHeader>();
    }
    SegmentHeader header = (*second)->header();
    if ((*second)->is_mended()) {
        header.bytes_before = head.retired_bytes;
        if (const auto oldest = disk.open(segment_path(log, head.oldest), Disk::Mode::read)) {
            const auto size = (*oldest)->size();
            BOWLINE_TRY(size);
            header.bytes_before += *size;
        }
    }
    return std::optional(header);
}

/// Returns how many files it has removed.
Outcome<std::uint64_t> remove_if_own(Disk& disk, const std::string& log, const Head& head, std::uint64_t number) {
    const auto segment = Segment::open(disk, log, head, number);
    if (segment.may_pass()) {
        return segment.fault();
    }
    if (!segment || segment->harm()) {
        return std::uint64_t{0};
    }
    BOWLINE_TRY(disk.remove(segment_path(log, number)));
    return std::uint64_t{1};
}

}  // namespace

bool Retention::is_too_large(const Head& head) const {
    const std::uint64_t bytes = head.total_bytes - head.retired_bytes;
    return room_ ? bytes > *room_ : bytes_ != 0 && bytes > bytes_ && head.oldest < head.newest;
}

bool Retention::is_too_old(const Head& head, std::uint64_t segment, std::uint64_t stated_ns, RetentionTime now) const {
    const auto has_expired = [&](std::uint64_t time_ns, std::uint64_t now_ns) {
        return age_ns_ != 0 && now_ns > time_ns && now_ns - time_ns > age_ns_;
    };
    std::uint64_t last_ns = last_time_before(head, segment, stated_ns);
    if (is_in_future(last_ns, now.wall_ns)) {
        last_ns = corrected_time(head, segment, now.wall_ns).value_or(last_ns);
    }
    if (protocol::mutated("r21_clock_jump_believed")) {
        return has_expired(last_ns, now.wall_ns);
    }
    return has_expired(last_ns, now.trusted_ns) && has_expired(last_ns + skipped_since(head, segment), now.wall_ns);
}

bool Retention::is_newest_due(const Head& head, std::uint64_t last_ns, RetentionTime now) const {
    return (room_ && is_too_large(head)) || is_too_old(head, head.newest + 1, last_ns, now);
}

std::uint64_t Retention::young_until(const Head& head, std::uint64_t last_ns) const {
    const std::uint64_t oldest_ns = second_ ? second_->time_before_ns : head.is_sealed ? head.end.time_ns : last_ns;
    return age_ns_ == 0 ? UINT64_MAX : std::min(oldest_ns, last_ns) + age_ns_;
}

Outcome<bool> Retention::retire_one(Disk& disk, const std::string& log, Head& head, RetentionTime now,
                                    std::uint64_t keep_from) {
    const bool is_large = is_too_large(head);
    if (head.oldest > head.newest || (!is_large && age_ns_ == 0)) {
        return false;
    }
    if (!second_ && head.oldest < head.newest) {
        const auto second = read_second(disk, log, head);
        BOWLINE_TRY(second);
        second_ = *second;
    }
    if (!second_ && !head.is_sealed) {
        return false;
    }
    const SegmentHeader after = second_.value_or(SegmentHeader{.segment = head.newest + 1,
                                                               .gap_from = head.end.number,
                                                               .time_before_ns = head.end.time_ns,
                                                               .bytes_before = head.total_bytes});
    const bool is_old = is_too_old(head, after.segment, after.time_before_ns, now);
    const std::uint64_t first =
        std::max(head.first, std::min({after.gap_from, replaced_from(head, after.segment), head.end.number}));
    if ((!is_large && !is_old) || (first > keep_from && first > head.first)) {
        return false;
    }
    head.first = first;
    head.oldest = after.segment;
    head.retired_bytes = std::clamp(after.bytes_before, head.retired_bytes, head.total_bytes);
    std::erase_if(head.clock_steps, [&](const ClockStep& step) { return step.segment <= head.oldest; });
    second_.reset();
    return true;
}

Outcome<bool> Retention::retire(Disk& disk, const std::string& log, Head& head, RetentionTime now,
                                std::uint64_t keep_from, const TimeSlice& slice) {
    constexpr unsigned kWorthStoringHead = 16;
    for (unsigned count = 0; count < kWorthStoringHead || !slice.is_over(); ++count) {
        const Outcome<bool> has_retired = retire_one(disk, log, head, now, keep_from);
        BOWLINE_TRY(has_retired);
        if (!*has_retired) {
            return true;
        }
    }
    return false;
}

Outcome<std::uint64_t> remove_retired(Disk& disk, const std::string& log, const Head& head, std::uint64_t& next,
                                      const TimeSlice& slice) {
    std::uint64_t removed = 0;
    while (slice.may_end() && next + 1 < head.oldest) {  // by number, because a listing may take a whole slice
        const Outcome<std::uint64_t> one = remove_if_own(disk, log, head, next);
        BOWLINE_TRY(one);
        removed += *one;
        ++next;
        if (slice.is_over()) {
            return removed;
        }
    }
    const Outcome<std::uint64_t> rest = remove_retired(disk, log, head);
    BOWLINE_TRY(rest);
    next = head.oldest;
    return removed + *rest;
}

Outcome<std::uint64_t> remove_retired(Disk& disk, const std::string& log, const Head& head) {
    const auto names = disk.list(log);
    BOWLINE_TRY(names);
    std::uint64_t removed = 0;
    for (const std::string& name : *names) {
        if (const auto number = segment_in_name(name); number && *number < head.oldest) {
            const Outcome<std::uint64_t> one = remove_if_own(disk, log, head, *number);
            BOWLINE_TRY(one);
            removed += *one;
        } else if (const auto first = patch_in_name(name)) {
            BOWLINE_TRY(remove_patch_if_retired(disk, log, head, *first));
        }
    }
    return removed;
}

}  // namespace bowline::journal
