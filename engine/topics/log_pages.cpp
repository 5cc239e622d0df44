#include "engine/topics/log_pages.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "dataplane/topics/racing_reads.hpp"

namespace bowline::engine {

using dataplane::topics::LogShape;

bool LogPages::keep_ahead(std::size_t lead_bytes) {
    constexpr std::size_t kLeadBytesMax = 4U << 20U;
    const std::size_t ring_bytes = log_.shape().history_bytes;
    const bool has_new_keys = keep_keys_ahead();
    if (touched_bytes_ == ring_bytes) {
        return has_new_keys;
    }
    const std::size_t before = written_bytes_;
    const std::size_t written = find_written_bytes();
    const std::size_t wanted = std::min(ring_bytes, written + std::max(lead_bytes, std::min(written, kLeadBytesMax)));
    constexpr std::size_t kStepBytes = 4096;  // the smallest page; touch_pages() rounds to larger ones
    if (const std::size_t end = (wanted + kStepBytes - 1) / kStepBytes * kStepBytes; end > touched_bytes_) {
        touch(LogShape::kHeaderBytes + touched_bytes_, LogShape::kHeaderBytes + end);
        touched_bytes_ = end;
    }
    return has_new_keys || written / kStepBytes != before / kStepBytes;
}

bool LogPages::is_complete() const {
    return touched_bytes_ == log_.shape().history_bytes &&
           (access_ == os::PageAccess::read || touched_keys_ == log_.shape().keys_max);
}

/// The header names only the segment. Within it, this follows the words of the records.
std::size_t LogPages::find_written_bytes() {
    const std::uint64_t segment = log_.header().segment.load(std::memory_order_acquire);
    const std::size_t segment_bytes = log_.shape().segment_bytes();
    if (segment >= dataplane::topics::kSegments) {
        return written_bytes_ = log_.shape().history_bytes;
    }
    const dataplane::topics::RacingReads racing;
    const std::size_t end = (segment + 1) * segment_bytes;
    for (written_bytes_ = std::max(written_bytes_, end - segment_bytes); written_bytes_ < end;) {
        // The writer may lap this reader. A wrong word then only ends the search in another place.
        const protocol::topics::RecordWord word{
            *static_cast<const volatile std::uint32_t*>(static_cast<const void*>(log_.ring(written_bytes_)))};
        if (!word.is_record() || word.size() >= end - written_bytes_) {
            break;
        }
        written_bytes_ += word.size();
    }
    return written_bytes_;
}

/// Only the writer looks at the keys for each message. A topic without keys costs nothing here.
bool LogPages::keep_keys_ahead() {
    constexpr std::uint32_t kLeadKeys = 64;
    constexpr std::uint32_t kLeadKeysMax = 32'768;
    const LogShape& shape = log_.shape();
    const std::uint32_t keys = access_ == os::PageAccess::write ? log_.keys() : 0;
    const std::uint32_t wanted = std::min(shape.keys_max, keys + std::min(keys, kLeadKeysMax) + kLeadKeys);
    if (keys == 0 || wanted <= touched_keys_) {
        return false;
    }
    for (const auto& [start, bytes] :
         {std::pair(shape.numbers_at(), sizeof(std::uint64_t)), std::pair(shape.index_at(), 2 * sizeof(std::uint32_t)),
          std::pair(shape.slots_at(), shape.slot_bytes())}) {
        touch(start + touched_keys_ * bytes, start + wanted * bytes);
    }
    touched_keys_ = wanted;
    return true;
}

void LogPages::touch(std::size_t from, std::size_t to) const {
    const auto* const start = static_cast<const std::byte*>(static_cast<const void*>(&log_.header()));
    os::touch_pages({start + from, to - from}, access_);
}

}  // namespace bowline::engine
