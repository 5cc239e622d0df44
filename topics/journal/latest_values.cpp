#include "topics/journal/latest_values.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "journal/reader.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::topics::journaling {

namespace {

/// Returns false if it does not fit. An earlier process may have had other options.
bool restore_record(const std::byte* record, std::uint64_t number, std::span<dataplane::topics::TopicWriter> writers,
                    Restored& restored) {
    const std::optional<std::uint64_t> key = protocol::topics::key_of(record);
    if (!key || (protocol::mutated(protocol::Mutant::r31_oldest_restored) && writers.front().find_slot(*key))) {
        return true;
    }
    const protocol::topics::RecordWord word = protocol::topics::word_of(record);
    restored.too_long = word.size() > writers.front().view().shape().slot_bytes() ? word.length() : 0;
    restored.has_too_many_keys = !writers.front().has_room_for_key(*key);
    if (restored.too_long != 0 || restored.has_too_many_keys) {
        return false;
    }
    for (dataplane::topics::TopicWriter& writer : writers) {
        writer.restore(record, number);
    }
    return true;
}

}  // namespace

journal::Outcome<Restored> restore_latest_values(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                                 std::span<dataplane::topics::TopicWriter> writers) {
    Restored restored;
    if (end == 1) {
        return restored;  // on a full disk, the files may not exist yet
    }
    const journal::Outcome<std::unique_ptr<journal::Reader>> reader = journal::Reader::open(disk, path);
    BOWLINE_TRY(reader);
    std::vector<std::byte> buffer;
    while ((*reader)->position() < end) {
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
            if (!restore_record(record, item->first + index, writers, restored)) {
                return restored;
            }
            record += protocol::topics::word_of(record).size();
        }
    }
    return restored;
}

}  // namespace bowline::topics::journaling
