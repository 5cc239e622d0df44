#include "journal/reader.hpp"

#include <algorithm>
#include <utility>

#include "journal/patch.hpp"
#include "journal/paths.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {

Outcome<std::unique_ptr<Reader>> Reader::open(Disk& disk, const std::string& path) {
    auto view = LogView::open(disk, path);
    BOWLINE_TRY(view);
    return std::make_unique<Reader>(std::move(*view));
}

Reader::Reader(LogView view)
    : view_(std::move(view)), number_(view_.head().first), epoch_serial_(view_.head().epochs.back().serial) {}

void Reader::seek(std::uint64_t number) {
    number_ = number;
    has_read_ = false;
    stretch_.reset();
}

Outcome<std::uint64_t> Reader::number_at(std::uint64_t time_ns) {
    BOWLINE_TRY(refresh());
    return head().has_send_times && !protocol::mutated("r22_time_of_copy") ? number_by_send_time(time_ns)
                                                                           : view_.number_at(time_ns);
}

Outcome<Item> Reader::next(std::span<std::byte> buffer) {
    is_fresh_ = false;
    for (;;) {
        auto item = step(buffer);
        BOWLINE_TRY(item);
        if (*item && (*item)->kind == Item::Kind::gap && (*item)->cause != GapCause::retired &&
            name().publisher == kReplicaPublisher) [[unlikely]] {
            return patch(std::move(**item), buffer);
        }
        if (*item) {
            return std::move(**item);
        }
    }
}

[[gnu::cold]] Outcome<Item> Reader::patch(Item gap, std::span<std::byte> buffer) {
    const auto go_on_at = [this](std::uint64_t number) {
        if (std::exchange(number_, number) != number) {
            stretch_.reset();
        }
    };
    const Outcome<Patched> found = find_patch(view_.disk(), view_.path(), head(), gap.first, gap.first + gap.count);
    if (!found) {
        go_on_at(gap.first);
        return found.fault();
    }
    if (!found->patch) {
        gap.count = found->gap_end - gap.first;
        go_on_at(found->gap_end);
        return gap;
    }
    const Patch& patch = *found->patch;
    if (patch.records.size() > buffer.size()) {
        go_on_at(gap.first);
        return Item{
            .kind = Item::Kind::needs_room, .first = gap.first, .epoch = gap.epoch, .bytes = patch.records.size()};
    }
    std::copy_n(patch.records.data(), patch.records.size(), buffer.begin());
    go_on_at(patch.first + patch.count);
    return Item{.kind = Item::Kind::batch,
                .first = patch.first,
                .count = patch.count,
                .epoch = patch.epoch,
                .time_ns = patch.time_ns,
                .records = buffer.first(patch.records.size())};
}

Outcome<Item> Reader::next_growing(std::vector<std::byte>& buffer) {
    for (;;) {
        auto item = next(buffer);
        if (!item || item->kind != Item::Kind::needs_room) {
            return item;
        }
        buffer.resize(item->bytes);
    }
}

void Reader::close_file() {
    if (stretch_ && stretch_->segment) {
        stretch_->segment->close();
        is_stretch_stale_ = true;
    }
}

Outcome<void> Reader::refresh() {
    // Also if it fails: the view may have moved before that.
    const bool was_stale = std::exchange(is_stretch_stale_, true);
    const auto change = view_.refresh();
    BOWLINE_TRY(change);
    is_stretch_stale_ = was_stale || *change == LogView::Change::head;
    is_fresh_ = true;
    if (stretch_ && stretch_->segment) {
        // What is called harm must have been read after the view that vouches for it.
        stretch_->segment->forget();
        if (stretch_->is_growing && !is_stretch_stale_) {
            stretch_->gap_from = stretch_->end = view_.end();
        }
    }
    return {};
}

Item Reader::item_here(Item::Kind kind) const {
    return {.kind = kind, .first = number_, .epoch = epoch_of(view_.head().epochs, number_).id};
}

Outcome<Reader::Step> Reader::gap_to(std::uint64_t end, GapCause cause, std::uint64_t segment) {
    Item item = item_here(Item::Kind::gap);
    item.count = end - number_;
    item.cause = cause;
    if (is_harm(cause)) {
        item.file = segment_path(view_.path(), segment);
    }
    number_ = end;
    has_read_ = true;
    if (cause == GapCause::retired ? protocol::mutated("store_retired_untold")
                                   : is_harm(cause) && protocol::mutated("store_gap_untold")) {
        return Step(std::nullopt);
    }
    return Step(std::move(item));
}

Outcome<Reader::Step> Reader::locate() {
    BOWLINE_TRY(refresh());
    const Head& head = view_.head();
    std::uint64_t kept = number_;
    for (auto epoch = head.epochs.rbegin(); epoch != head.epochs.rend() && epoch->serial > epoch_serial_; ++epoch) {
        kept = std::min(kept, epoch->first);
    }
    epoch_serial_ = head.epochs.back().serial;
    if (has_read_ && kept < number_) {
        seek(kept);
        has_read_ = true;
        return Step(item_here(Item::Kind::rewound));
    }
    if (number_ < head.first) {
        stretch_.reset();
        return gap_to(head.first, GapCause::retired, 0);
    }
    auto stretch = view_.stretch_of(number_);
    BOWLINE_TRY(stretch);
    if (stops_at_synced() && view_.is_crashed() && stretch->segment && stretch->end > view_.synced().number) {
        // A power cut may have taken the mark of synced messages, so the reader cannot stop at the mark. Like recovery,
        // it syncs the rest and reads that from the disk. A read-only file system may refuse the sync.
        static_cast<void>(stretch->segment->file().sync());
        stretch->segment->file().drop_cache();
    }
    if (stretch->segment &&
        !(stretch_ && stretch_->segment && stretch_->segment->header().segment == stretch->segment->header().segment)) {
        const auto offset = view_.approach(*stretch->segment, number_);
        BOWLINE_TRY(offset);
        offset_ = *offset;
    }
    stretch_ = std::move(*stretch);
    is_stretch_stale_ = false;
    located_at_ = number_;
    return Step(std::nullopt);
}

Outcome<Reader::Step> Reader::step(std::span<std::byte> buffer) {
    if (!stretch_ || is_stretch_stale_) {
        return locate();
    }
    const bool is_unbounded = (stretch_->is_growing && !stops_at_synced()) || protocol::mutated("store_stale_revived");
    if (!stretch_->segment || (number_ >= stretch_->gap_from && !is_unbounded)) {
        return pass_rest(Shape::unwritten);
    }
    const auto batch = stretch_->segment->probe(offset_);
    BOWLINE_TRY(batch);
    if (batch->shape != Shape::whole) {
        return pass_rest(batch->shape);
    }
    const BatchHeader& header = batch->header;
    const std::uint64_t limit = is_unbounded ? UINT64_MAX : stretch_->gap_from;
    if (header.first > number_) {
        return gap_to(std::min(header.first, limit), GapCause::damaged, stretch_->segment->header().segment);
    }
    if (header.end() <= number_) {
        offset_ += batch_bytes(header.length);
        return Step(std::nullopt);
    }
    if (header.length == 0) {
        return gap_to(std::min(header.end(), limit), GapCause::recorded, 0);
    }
    if (header.length > buffer.size()) {
        Item item = item_here(Item::Kind::needs_room);
        item.bytes = header.length;
        return Step(std::move(item));
    }
    return read_batch(*batch, std::min(header.end(), limit), buffer.first(header.length));
}

Outcome<Reader::Step> Reader::read_batch(const Probe& batch, std::uint64_t end, std::span<std::byte> buffer) {
    const auto shape = stretch_->segment->read_records(batch, buffer);
    BOWLINE_TRY(shape);
    if (*shape != Shape::whole) {
        if (number_ >= stretch_->gap_from) {
            return await_more();
        }
        return gap_to(end, *shape == Shape::cut_short ? GapCause::truncated : GapCause::damaged,
                      stretch_->segment->header().segment);
    }
    Item item = {.kind = Item::Kind::batch,
                 .first = number_,
                 .count = end - number_,
                 .epoch = batch.header.epoch,
                 .time_ns = batch.header.time_ns,
                 .records = buffer};
    if (item.count < batch.header.count) {
        item.records = item.records.subspan(*bytes_of_records(item.records, number_ - batch.header.first));
        item.records = item.records.first(*bytes_of_records(item.records, item.count));
    }
    number_ = end;
    offset_ += batch_bytes(batch.header.length);
    has_read_ = true;
    return Step(std::move(item));
}

Outcome<Reader::Step> Reader::await_more() {
    // The bytes may have been read ahead in an earlier call, and written since.
    if (!is_fresh_) {
        BOWLINE_TRY(refresh());
        return Step(std::nullopt);
    }
    if (!stretch_->is_growing && (number_ != located_at_ || number_ < view_.end())) {
        return locate();
    }
    return Step(item_here(Item::Kind::end));
}

Outcome<Reader::Step> Reader::pass_rest(Shape shape) {
    if (number_ >= stretch_->end) {
        return await_more();
    }
    if (number_ >= stretch_->gap_from) {
        return gap_to(stretch_->end, GapCause::recorded, 0);
    }
    // The numbers up to here were synced before the bytes at the offset were read.
    const std::uint64_t end = stretch_->gap_from;
    if (stretch_->segment) {
        const auto next =
            stretch_->segment->find(offset_ + 4, stretch_->is_growing ? view_.synced().offset : kSegmentBytesMax);
        BOWLINE_TRY(next);
        if (*next) {
            offset_ = (*next)->offset;
            return Step(std::nullopt);
        }
    }
    if (stretch_->harm) {
        // Retention removes a file only after the head has said so.
        BOWLINE_TRY(refresh());
        if (number_ < view_.head().first) {
            return Step(std::nullopt);
        }
        return gap_to(end, *stretch_->harm, stretch_->harmed_segment);
    }
    return gap_to(end, shape == Shape::cut_short ? GapCause::truncated : GapCause::damaged,
                  stretch_->segment ? stretch_->segment->header().segment : stretch_->harmed_segment);
}

}  // namespace bowline::journal
