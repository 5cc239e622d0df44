#include "journal/tail.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "journal/head_file.hpp"
#include "journal/paths.hpp"
#include "journal/segment.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::journal {
namespace {

/// Goes past as many numbers as the bytes up to `offset` can have held, since nothing says how many they did.
void pass_unknown(Tail& tail, std::uint64_t offset, GapCause cause, const std::string& path) {
    if (offset >= tail.end.offset + kBatchHeaderBytes) {
        const std::uint64_t most = (offset - tail.end.offset) / protocol::topics::RecordWord::kBytes;
        const std::uint64_t end = std::min(tail.end.number + most, protocol::topics::kNumberLimit - 1);
        tail.gap = Gap{tail.end.number, end, cause, path};
        tail.end.number = end;
    }
}

bool is_torn(Shape shape) {
    return shape == Shape::unwritten ? !protocol::mutated("store_torn_is_damage")
                                     : shape == Shape::damaged && protocol::mutated("store_damage_is_torn");
}

/// One pass over the batches from `tail.end` on.
class TailWalk {
public:
    TailWalk(Segment& segment, std::string path, std::uint64_t written, std::uint64_t bytes)
        : segment_(segment), path_(std::move(path)), written_(written), bytes_(bytes) {}

    Outcome<Tail> run(Tail tail) {
        tail_ = std::move(tail);
        for (bool goes_on = true; goes_on;) {
            const auto probe = segment_.probe(tail_.end.offset);
            BOWLINE_TRY(probe);
            const auto passed = probe->shape == Shape::whole ? pass_batch(*probe) : pass_rubble(probe->shape);
            BOWLINE_TRY(passed);
            goes_on = *passed;
        }
        return cuts_.empty() ? tail_ : cuts_.front();
    }

private:
    Outcome<bool> pass_batch(const Probe& batch) {
        while (!cuts_.empty() && cuts_.front().end.offset < batch.header.synced &&
               !protocol::mutated("store_marks_ignored")) {
            cuts_.pop_front();
        }
        records_.resize(batch.header.length);
        const auto shape = segment_.read_records(batch, records_);
        BOWLINE_TRY(shape);
        if (is_torn(*shape)) {
            cuts_.push_back(tail_);
        }
        const std::uint64_t end = std::max(tail_.end.number, batch.header.end());
        if (*shape != Shape::whole) {
            tail_.gap =
                Gap{tail_.end.number, end, *shape == Shape::cut_short ? GapCause::truncated : GapCause::damaged, path_};
        }
        tail_.end = {batch.offset + batch_bytes(batch.header.length), end,
                     std::max(tail_.end.time_ns, batch.header.time_ns)};
        return true;
    }

    Outcome<bool> pass_rubble(Shape shape) {
        if (shape == Shape::cut_short) {
            pass_unknown(tail_, bytes_, GapCause::truncated, path_);
            return false;
        }
        if (is_torn(shape)) {
            cuts_.push_back(tail_);
        }
        const auto next = segment_.find(tail_.end.offset + 4, written_);
        BOWLINE_TRY(next);
        if (!*next) {
            const auto size = segment_.file().size();
            BOWLINE_TRY(size);
            pass_unknown(tail_, *size < bytes_ ? bytes_ : written_, GapCause::damaged, path_);
            return false;
        }
        const std::uint64_t end = std::max(tail_.end.number, (*next)->header.first);
        tail_.gap = Gap{tail_.end.number, end, GapCause::damaged, path_};
        tail_.end.offset = (*next)->offset;
        tail_.end.number = end;
        return true;
    }

    Segment& segment_;
    std::string path_;
    std::uint64_t written_;
    std::uint64_t bytes_;
    Tail tail_;
    std::deque<Tail> cuts_;  ///< the torn places that no later batch has vouched for yet
    std::vector<std::byte> records_;
};

}  // namespace

Outcome<void> adopt_segments(Disk& disk, const std::string& log, Head& head) {
    for (;;) {
        auto segment = Segment::open(disk, log, head, head.newest + 1);
        BOWLINE_TRY(segment);
        if (segment->harm() == GapCause::missing) {
            return {};
        }
        const SegmentHeader& header = segment->header();
        if (segment->harm() == GapCause::damaged) {
            const auto written = segment->end_of_writing(kSegmentHeaderBytes);
            BOWLINE_TRY(written);
            if (*written <= (segment->has_read_error() ? kBlockBytes : kSegmentHeaderBytes)) {
                return {};  // it holds nothing, and the next segment takes its place
            }
        }
        if (segment->harm() || segment->is_mended() || header.epoch != head.epochs.back().id ||
            header.first < head.next) {
            return fault_at(Fault::Kind::foreign, segment_path(log, head.newest + 1),
                            "does not continue the log that head.0 and head.1 describe: move it away, or restore the "
                            "heads that belong to it");
        }
        ++head.newest;
        head.is_open = true;
        head.is_sealed = false;
        head.newest_bytes = header.bytes;
        head.total_bytes = std::max(head.total_bytes, header.bytes_before) + header.bytes;
        head.end = {kSegmentHeaderBytes, header.first, std::max(head.end.time_ns, header.time_before_ns)};
        head.next = header.first;
    }
}

Outcome<Tail> find_tail(Disk& disk, const std::string& log, const Head& head) {
    const std::string path = segment_path(log, head.newest);
    const auto synced = read_synced_point(disk, log, head);
    BOWLINE_TRY(synced);
    Tail tail = {.end = *synced, .used_bytes = {}, .gap = {}};
    auto segment = Segment::open(disk, log, head, head.newest);
    BOWLINE_TRY(segment);
    if (segment->harm()) {
        pass_unknown(tail, head.newest_bytes, *segment->harm(), path);
        return tail;
    }
    const auto written = segment->end_of_writing(tail.end.offset);
    BOWLINE_TRY(written);
    auto found = TailWalk(*segment, path, *written, head.newest_bytes).run(tail);
    BOWLINE_TRY(found);
    found->used_bytes = std::max(*written, found->end.offset);
    return found;
}

}  // namespace bowline::journal
