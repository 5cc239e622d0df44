#include "topics/journal/latest_values.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "journal/format.hpp"
#include "journal/reader.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::topics::journaling {

bool restore_record(dataplane::topics::TopicWriter& writer, const std::byte* record, std::uint64_t number) {
    const std::optional<std::uint64_t> key = protocol::topics::key_of(record);
    if (!key || (protocol::mutated("r31_oldest_restored") && writer.find_slot(*key))) {
        return true;
    }
    const bool retires = protocol::topics::retires_key(record) && !protocol::mutated("r48_restored_anyway");
    // An earlier process may have had other options.
    if (retires || protocol::topics::word_of(record).size() > writer.view().shape().slot_bytes() ||
        !writer.has_room_for_key(*key)) {
        writer.free_key(*key);
        return retires;
    }
    writer.restore(record, number);
    return true;
}

journal::Outcome<Restored> restore_latest_values(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                                 std::span<dataplane::topics::TopicWriter> writers,
                                                 std::size_t bytes_max) {
    const auto free_keys = [writers] {
        std::ranges::for_each(writers, &dataplane::topics::TopicWriter::free_all_keys);
    };
    free_keys();  // of an attempt that has met a busy disk
    Restored restored;
    if (end == 1) {
        return restored;  // on a full disk, the files may not exist yet
    }
    const journal::Outcome<std::unique_ptr<journal::Reader>> reader = journal::Reader::open(disk, path);
    BOWLINE_TRY(reader);
    std::vector<std::byte> buffer;
    for (std::size_t bytes = 0; (*reader)->position() < end;) {
        if (bytes >= bytes_max) {
            free_keys();
            return Restored{.is_unfinished = true};
        }
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        BOWLINE_TRY(item);
        if (item->kind == journal::Item::Kind::end) {
            break;
        }
        if (item->kind == journal::Item::Kind::gap) {
            restored.lost_first = item->first;
            restored.lost_last = item->first + item->count - 1;
        }
        const std::byte* record = item->records.data();
        for (std::uint64_t index = 0; item->kind == journal::Item::Kind::batch && index != item->count; ++index) {
            const protocol::topics::RecordWord word = protocol::topics::word_of(record);
            for (dataplane::topics::TopicWriter& writer : writers) {
                if (!restore_record(writer, record, item->first + index)) {
                    restored.too_long = word.size() > writer.view().shape().slot_bytes() ? word.length() : 0;
                    restored.has_too_many_keys = restored.too_long == 0;
                    return restored;
                }
            }
            record += word.size();
        }
        bytes += journal::kBatchHeaderBytes + item->records.size();
    }
    return restored;
}

}  // namespace bowline::topics::journaling
