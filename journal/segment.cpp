#include "journal/segment.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>
#include <utility>

#include "journal/paths.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {
namespace {

/// Short batches share a read, at the price of a copy. Longer ones go straight into the caller's buffer.
constexpr std::size_t kShortBatchBytes = 4096;
constexpr std::size_t kAheadBytes = 16384;
/// The header of any version lies within.
constexpr std::size_t kSegmentSheetBytesMax = 512;

}  // namespace

Outcome<Segment> Segment::open(Disk& disk, const std::string& log, const Head& head, std::uint64_t segment) {
    Segment opened;
    opened.disk_ = &disk;
    opened.place_ = {.id = head.id, .salt = head.salt, .segment = segment};
    const std::string path = segment_path(log, segment);
    auto file = disk.open(path, Disk::Mode::read);
    if (file.is(Fault::Kind::absent)) {
        opened.harm_ = GapCause::missing;
        return opened;
    }
    if (file.is(Fault::Kind::unreadable)) {
        opened.note_read_error();
        opened.harm_ = GapCause::damaged;
        return opened;
    }
    BOWLINE_TRY(file);
    opened.file_ = std::move(*file);
    std::array<std::byte, kSegmentSheetBytesMax> bytes;
    const auto got = opened.read(0, bytes, {});
    if (got.is(Fault::Kind::foreign)) {
        opened.harm_ = GapCause::foreign;
        return opened;
    }
    BOWLINE_TRY(got);
    const auto header = decode_segment_header(Bytes(bytes).first(*got));
    if (header) {
        opened.header_ = *header;
        if (header->id != head.id || header->segment != segment) {
            opened.harm_ = GapCause::foreign;
        }
        return opened;
    }
    if (header.is(Fault::Kind::later_version)) {
        return fault_at(Fault::Kind::later_version, path, header.fault().message);
    }
    const auto batch = opened.find(kSegmentHeaderBytes, kSegmentBytesMax);
    BOWLINE_TRY(batch);
    if (*batch) {
        const BatchHeader& first = (*batch)->header;
        opened.is_mended_ = true;
        opened.header_ = {.id = head.id,
                          .segment = segment,
                          .epoch = first.epoch,
                          .first = first.first,
                          .gap_from = first.first,
                          .time_before_ns = first.time_ns};
    } else if (header.is(Fault::Kind::foreign) && !opened.has_read_error_) {
        opened.harm_ = GapCause::foreign;
    } else {
        opened.harm_ = *got < kSegmentHeaderBytes ? GapCause::truncated : GapCause::damaged;
    }
    return opened;
}

void Segment::close() {
    forget();
    ahead_ = std::vector<std::byte>();
    file_.reset();
}

void Segment::note_read_error() {
    has_read_error_ = true;
    ++disk_->read_errors;
}

Outcome<std::size_t> Segment::read(std::uint64_t offset, std::span<std::byte> into, std::span<std::byte> rest) {
    if (auto got = file_->read(offset, into, rest);
        !got.is(Fault::Kind::unreadable) || protocol::mutated("r21_bad_block_ends")) {
        return got;
    }
    const auto size = file_->size();
    BOWLINE_TRY(size);
    std::uint64_t at = offset;
    for (std::span<std::byte> piece : {into, rest}) {
        while (!piece.empty() && at < *size) {
            const auto block = piece.first(std::min({piece.size(), kBlockBytes - at % kBlockBytes, *size - at}));
            const auto got = file_->read(at, block, {});
            if (got.is(Fault::Kind::unreadable)) {
                // Zeros would look like a write that never happened, and recovery would reuse its numbers.
                std::ranges::fill(block, std::byte{0xBD});
                note_read_error();
            } else if (!got) {
                return got.fault();
            } else if (*got < block.size()) {
                return at + *got - offset;
            }
            at += block.size();
            piece = piece.subspan(block.size());
        }
    }
    return at - offset;
}

Outcome<std::uint64_t> Segment::end_of_writing(std::uint64_t from) {
    if (!file_) {
        return kSegmentBytesMax;
    }
    const auto zeros = file_->zeros_from();
    BOWLINE_TRY(zeros);
    std::vector<std::byte> chunk(kAheadBytes);
    for (std::uint64_t end = std::min(*zeros, kSegmentBytesMax); end > from;) {
        const std::uint64_t start = end - std::min<std::uint64_t>(chunk.size(), end - from);
        auto got = read(start, std::span(chunk).first(end - start), {});
        BOWLINE_TRY(got);
        if (!is_blank(Bytes(chunk).first(*got))) {
            while (chunk[*got - 1] == std::byte{0}) {
                --*got;
            }
            return (start + *got + 3) / 4 * 4;
        }
        end = start;
    }
    return from;
}

Outcome<void> Segment::read_ahead(std::uint64_t offset, std::size_t bytes) {
    forget();
    ahead_.resize(std::max(ahead_.size(), bytes));
    const auto got = read(offset, std::span(ahead_).first(bytes), {});
    BOWLINE_TRY(got);
    ahead_offset_ = offset;
    ahead_bytes_ = *got;
    return {};
}

bool Segment::is_ahead(std::uint64_t offset, std::size_t bytes) const {
    return offset >= ahead_offset_ && offset + bytes <= ahead_offset_ + ahead_bytes_;
}

Probe Segment::probe_ahead(std::uint64_t offset) const {
    if (!is_ahead(offset, kBatchHeaderBytes)) {
        return {Shape::cut_short, offset};
    }
    const auto bytes = Bytes(ahead_).subspan(offset - ahead_offset_).first<kBatchHeaderBytes>();
    Place place = place_;
    place.offset = offset;
    if (const auto header = decode_batch_header(bytes, place)) {
        return {Shape::whole, offset, *header};
    }
    // A header lies in at most two sectors, and neither its first word nor its last is zero.
    return {is_blank(bytes.first(4)) || is_blank(bytes.last(4)) ? Shape::unwritten : Shape::damaged, offset};
}

Outcome<Probe> Segment::probe(std::uint64_t offset) {
    if (!is_ahead(offset, kBatchHeaderBytes)) {
        BOWLINE_TRY(read_ahead(offset, kShortBatchBytes));
    }
    return probe_ahead(offset);
}

Outcome<Shape> Segment::read_records(const Probe& batch, std::span<std::byte> into) {
    if (into.empty()) {
        return Shape::whole;
    }
    const std::uint64_t offset = batch.offset + kBatchHeaderBytes;
    const std::uint64_t trailer = offset + into.size();
    if (into.size() < kShortBatchBytes) {
        if (!is_ahead(offset, into.size() + kBatchTrailer.size())) {
            BOWLINE_TRY(read_ahead(offset, kAheadBytes));
        }
        if (!is_ahead(offset, into.size())) {
            return Shape::cut_short;
        }
        std::memcpy(into.data(), ahead_.data() + (offset - ahead_offset_), into.size());
    } else {
        // The next header comes with the same call.
        constexpr std::size_t kBehind = kBatchTrailer.size() + kBatchHeaderBytes;
        forget();
        ahead_.resize(std::max(ahead_.size(), kBehind));
        const auto got = read(offset, into, std::span(ahead_).first(kBehind));
        BOWLINE_TRY(got);
        if (*got < into.size()) {
            return Shape::cut_short;
        }
        ahead_offset_ = trailer;
        ahead_bytes_ = *got - into.size();
    }
    if (crc32c(into) == batch.header.records_crc || protocol::mutated("store_crc_unchecked")) {
        return bytes_of_records(into, batch.header.count) == into.size() ? Shape::whole : Shape::damaged;
    }
    if (!is_ahead(trailer, kBatchTrailer.size())) {
        return Shape::cut_short;
    }
    const bool is_torn = is_blank(Bytes(ahead_).subspan(trailer - ahead_offset_, kBatchTrailer.size())) ||
                         count_blank_sectors(into, batch.offset) > batch.header.blank_sectors;
    return is_torn ? Shape::unwritten : Shape::damaged;
}

Outcome<std::optional<Probe>> Segment::find(std::uint64_t from, std::uint64_t to) {
    constexpr std::size_t kStride = kAheadBytes - kBatchHeaderBytes;
    for (std::uint64_t start = from; start < to; start += kStride) {
        BOWLINE_TRY(read_ahead(start, kAheadBytes));
        const std::string_view text(reinterpret_cast<const char*>(ahead_.data()), ahead_bytes_);
        for (std::size_t at = text.find(kBatchMagic); at != std::string_view::npos && start + at < to;
             at = text.find(kBatchMagic, at + 1)) {
            if (const Probe found = probe_ahead(start + at); found.shape == Shape::whole && found.offset % 4 == 0) {
                return std::optional(found);
            }
        }
        if (ahead_bytes_ < kAheadBytes) {
            break;
        }
    }
    return std::optional<Probe>();
}

Outcome<std::uint64_t> Segment::approach(std::uint64_t to, const std::function<bool(const BatchHeader&)>& is_early) {
    std::uint64_t best = kSegmentHeaderBytes;
    for (std::uint64_t from = best; to > from + kAheadBytes;) {
        const std::uint64_t middle = from + (to - from) / 2;
        const auto found = find(middle, to);
        BOWLINE_TRY(found);
        if (*found && is_early((*found)->header)) {
            best = (*found)->offset;
            from = best + batch_bytes((*found)->header.length);
        } else {
            to = middle;
        }
    }
    return best;
}

Outcome<std::optional<Segment>> first_readable(Disk& disk, const std::string& log, const Head& head, std::uint64_t from,
                                               std::uint64_t to) {
    if (from > to) {
        return std::optional<Segment>();
    }
    auto segment = Segment::open(disk, log, head, from);
    BOWLINE_TRY(segment);
    if (!segment->harm()) {
        return std::optional(std::move(*segment));
    }
    // Any number of them may be gone, so the folder is asked which there are.
    const auto names = disk.list(log);
    BOWLINE_TRY(names);
    for (const std::string& name : *names) {
        if (const auto listed = segment_in_name(name); listed && *listed > from && *listed <= to) {
            segment = Segment::open(disk, log, head, *listed);
            BOWLINE_TRY(segment);
            if (!segment->harm()) {
                return std::optional(std::move(*segment));
            }
        }
    }
    return std::optional<Segment>();
}

}  // namespace bowline::journal
