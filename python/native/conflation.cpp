#include "python/native/conflation.hpp"

#include <deque>
#include <set>
#include <tuple>
#include <vector>

#include "python/native/object.hpp"
#include "python/native/record.hpp"

namespace bowline::python {

std::size_t conflate(const Library& library, Inbox& inbox, Inbox::QueueId queue, const char* pattern,
                     std::uint64_t overdue) {
    const std::deque<Record>& records = inbox.unread(queue);
    if (records.empty() || records.front().serial >= overdue) {
        return 0;
    }
    std::set<std::tuple<bowline_peer*, std::uint32_t, std::uint64_t, std::uint64_t>> newer;
    std::vector<bool> is_replaced(records.size());
    bool is_due = false;
    for (std::size_t index = records.size(); index-- != 0;) {
        const Record& record = records[index];
        const bowline_batch_entry& entry = record.entry;
        if (entry.kind == BOWLINE_EVENT_TOPIC_REWOUND) {
            newer.clear();  // the program must see what that takes back
        }
        if (record.is_message() && record.topic &&
            (queue != Inbox::kMain || library.topic_matches(pattern, text_of(record.topic.get()).data()) != 0)) {
            is_due = record.serial < overdue;
            is_replaced[index] = record.has(BOWLINE_BATCH_KEYED) &&
                                 !newer.emplace(entry.peer, entry.topic, entry.epoch, entry.key).second &&
                                 !record.has(BOWLINE_BATCH_RETIRES_KEY) && !record.has(BOWLINE_BATCH_INITIAL_VALUE);
        }
    }
    return is_due ? inbox.drop_chosen(queue, is_replaced) : 0;
}

}  // namespace bowline::python
