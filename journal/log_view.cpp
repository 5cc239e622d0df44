#include "journal/log_view.hpp"

#include <algorithm>

#include "journal/clock_steps.hpp"
#include "journal/paths.hpp"
#include "journal/tail.hpp"

namespace bowline::journal {

std::uint64_t replaced_from(const Head& head, std::uint64_t segment) {
    std::uint64_t end = UINT64_MAX;
    for (auto epoch = head.epochs.rbegin(); epoch != head.epochs.rend() && epoch->segment > segment; ++epoch) {
        end = std::min(end, epoch->first);
    }
    return end;
}

Outcome<LogView> LogView::open(Disk& disk, const std::string& path) {
    LogView view(HeadFile(disk, path));
    auto head = view.file_.load();
    BOWLINE_TRY(head);
    view.head_ = std::move(*head);
    view.synced_ = view.head_.end;
    BOWLINE_TRY(view.refresh());
    return view;
}

Outcome<LogView::Change> LogView::refresh() {
    Change change = Change::none;
    if (!file_.is_still(head_.serial)) {
        auto head = file_.load();
        if (!head && head_.oldest > head_.newest && file_.disk().examine(path()).is(Fault::Kind::absent)) {
            return change;  // retention has removed the empty log
        }
        BOWLINE_TRY(head);
        if (head->id != head_.id) {
            return fault_at(Fault::Kind::foreign, path(), "has been replaced by another log: open it again");
        }
        if (head->serial > head_.serial) {
            head_ = std::move(*head);
            synced_ = head_.end;
            is_crashed_ = false;
            change = Change::head;
        }
    }
    if (!head_.is_open || is_crashed_) {
        return change;
    }
    const auto synced = read_synced_point(file_.disk(), path(), head_);
    BOWLINE_TRY(synced);
    if (synced->offset > synced_.offset) {
        synced_ = *synced;
        change = std::max(change, Change::synced);
    }
    const auto is_settled = settle();
    BOWLINE_TRY(is_settled);
    return *is_settled ? Change::head : change;
}

Outcome<bool> LogView::settle() {
    if (file_.disk().is_locked(lock_path(parent_of(path())))) {
        return false;
    }
    Head head = head_;
    // A file in the way stops a writer, but what lies before it can be read.
    if (const auto adopted = adopt_segments(file_.disk(), path(), head); !adopted.is(Fault::Kind::foreign)) {
        BOWLINE_TRY(adopted);
    }
    if (head.is_growing()) {
        const auto tail = find_tail(file_.disk(), path(), head);
        BOWLINE_TRY(tail);
        head.end = tail->end;
        head.next = tail->end.number;
        head.is_sealed = true;
    }
    // Another writer may have come meanwhile, and its unfinished write is no damage.
    const auto now = file_.load();
    BOWLINE_TRY(now);
    if (now->serial != head_.serial) {
        return false;
    }
    head_ = std::move(head);
    is_crashed_ = true;
    return true;
}

template <typename Predicate>
Outcome<std::optional<Segment>> LogView::last_segment(std::uint64_t from, std::uint64_t to, Predicate is_early) const {
    std::optional<Segment> best;
    while (from <= to) {
        const std::uint64_t middle = from + (to - from + 1) / 2;
        auto found = first_readable(file_.disk(), path(), head_, middle, to);
        BOWLINE_TRY(found);
        if (*found && is_early((*found)->header())) {
            from = (*found)->header().segment + 1;
            best = std::move(*found);
        } else {
            to = middle - 1;
        }
    }
    return best;
}

Outcome<void> LogView::find_end(Stretch& stretch, std::uint64_t next_segment) const {
    const auto next = first_readable(file_.disk(), path(), head_, next_segment, head_.newest);
    BOWLINE_TRY(next);
    if (*next) {
        stretch.gap_from = (*next)->header().gap_from;
        stretch.end = (*next)->header().first;
    } else {
        stretch.end = end();
        stretch.gap_from = head_.is_growing() ? stretch.end : head_.end.number;
        stretch.is_growing = head_.is_growing() && stretch.segment && next_segment > head_.newest;
    }
    stretch.harmed_segment = next_segment;
    if (*next && (*next)->header().segment == next_segment) {
        if ((*next)->is_mended()) {
            stretch.harm = GapCause::damaged;
        }
    } else if (next_segment <= head_.newest) {
        const auto harmed = Segment::open(file_.disk(), path(), head_, next_segment);
        BOWLINE_TRY(harmed);
        stretch.harm = harmed->harm();
    }
    return {};
}

Outcome<Stretch> LogView::stretch_of(std::uint64_t number) const {
    const Epoch& epoch = epoch_of(head_.epochs, number);
    const Epoch* const epochs_end = head_.epochs.data() + head_.epochs.size();
    std::uint64_t limit = UINT64_MAX;
    std::uint64_t segments_end = head_.newest + 1;
    for (const Epoch* later = &epoch + 1; later != epochs_end; ++later) {
        limit = std::min(limit, later->first);
        segments_end = std::min(segments_end, std::max<std::uint64_t>(later->segment, 1));
    }
    const std::uint64_t from = std::max(epoch.segment, head_.oldest);
    auto segment =
        last_segment(from, segments_end - 1, [&](const SegmentHeader& header) { return header.first <= number; });
    BOWLINE_TRY(segment);
    Stretch stretch;
    stretch.segment = std::move(*segment);
    BOWLINE_TRY(find_end(stretch, stretch.segment ? stretch.segment->header().segment + 1 : from));
    if (stretch.end <= number) {
        stretch.gap_from = stretch.end = end();  // the log's end, or headers that contradict each other
    }
    stretch.end = std::min({stretch.end, limit, end()});
    stretch.gap_from = std::min(stretch.gap_from, stretch.end);
    return stretch;
}

Outcome<std::uint64_t> LogView::end_of_batches(const Segment& segment) const {
    if (segment.header().segment == head_.newest) {
        return head_.is_growing() ? synced_.offset : head_.end.offset;
    }
    const auto size = segment.file().size();
    BOWLINE_TRY(size);
    return std::min(*size, kSegmentBytesMax);
}

Outcome<std::uint64_t> LogView::approach(Segment& segment, std::uint64_t number) const {
    if (number <= segment.header().first) {
        return kSegmentHeaderBytes;
    }
    if (head_.is_growing() && segment.header().segment == head_.newest && number >= synced_.number) {
        return synced_.offset;
    }
    const auto to = end_of_batches(segment);
    BOWLINE_TRY(to);
    return segment.approach(*to, [&](const BatchHeader& header) { return header.first <= number; });
}

std::uint64_t LogView::clock_for(std::uint64_t time_ns) const {
    // A caller that asks for a time in the future disagrees with the clock. Then the clock corrects no timestamp.
    const std::optional<ClockReading> clocks = file_.disk().read_clocks();
    return clocks && !is_in_future(time_ns, clocks->wall_ns) ? clocks->wall_ns : UINT64_MAX;
}

Outcome<std::uint64_t> LogView::number_at(std::uint64_t time_ns) const {
    const std::uint64_t now_ns = clock_for(time_ns);
    std::uint64_t oldest = head_.oldest;
    std::uint64_t first = head_.first;
    for (const ClockStep& step : head_.clock_steps) {
        const std::uint64_t end = std::min(step.number, replaced_from(head_, step.segment - 1));
        if (step.last_ns >= time_ns) {
            const auto found = search_time(oldest, step.segment - 1, time_ns);
            BOWLINE_TRY(found);
            const bool is_future_older = is_in_future(step.last_ns, now_ns) &&
                                         corrected_time(head_, step.segment, now_ns).value_or(time_ns) < time_ns;
            const auto limit =
                is_future_older ? search_time(oldest, step.segment - 1, now_ns + kClockToleranceNs) : end;
            BOWLINE_TRY(limit);
            if (std::max(first, *found) < std::min(end, *limit)) {
                return std::max(first, *found);
            }
        }
        oldest = step.segment;
        first = std::max(first, end);
    }
    const auto found = search_time(oldest, head_.newest, time_ns);
    BOWLINE_TRY(found);
    return std::max(first, *found);
}

Outcome<std::uint64_t> LogView::search_time(std::uint64_t oldest, std::uint64_t newest, std::uint64_t time_ns) const {
    auto found =
        last_segment(oldest, newest, [&](const SegmentHeader& header) { return header.time_before_ns < time_ns; });
    BOWLINE_TRY(found);
    if (!*found) {
        return std::uint64_t{0};
    }
    Stretch stretch;
    Segment& segment = stretch.segment.emplace(std::move(**found));
    BOWLINE_TRY(find_end(stretch, segment.header().segment + 1));
    const auto to = end_of_batches(segment);
    BOWLINE_TRY(to);
    auto offset = segment.approach(*to, [&](const BatchHeader& header) { return header.time_ns < time_ns; });
    BOWLINE_TRY(offset);
    // The number after the last older batch: what cannot be read from there on may be of that time, and is a gap.
    std::uint64_t number = segment.is_mended() ? segment.header().first : segment.header().gap_from;
    for (;;) {
        auto probe = segment.probe(*offset);
        BOWLINE_TRY(probe);
        if (probe->shape != Shape::whole) {
            const auto next = segment.find(*offset + 4, *to);
            BOWLINE_TRY(next);
            if (!*next) {
                break;
            }
            probe = **next;
        }
        if (probe->header.time_ns >= time_ns) {
            break;
        }
        number = probe->header.end();
        *offset = probe->offset + batch_bytes(probe->header.length);
    }
    if (!stretch.is_growing) {
        number = std::min({number, stretch.end, replaced_from(head_, segment.header().segment)});
    }
    return number;
}

}  // namespace bowline::journal
