#include "python/native/inbox.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace bowline::python {
namespace {

constexpr std::size_t kRecordWeight = 256;  // bytes that an item is taken to cost beside its payload

}  // namespace

void Inbox::add(QueueId queue, Record&& record) {
    count_in(queues_[queue].records.emplace_back(std::move(record)));
    ++next_serial_;
}

const std::deque<Record>& Inbox::unread(QueueId queue) const {
    if (const auto found = queues_.find(queue); found != queues_.end()) {
        return found->second.records;
    }
    static const std::deque<Record> nothing;
    return nothing;
}

std::vector<const Record*> Inbox::all_unread() const {
    std::vector<const Record*> records;
    for (const auto& [id, queue] : queues_) {
        for (const Record& record : queue.records) {
            records.push_back(&record);
        }
    }
    if (is_split()) {
        std::ranges::sort(records, {}, &Record::serial);
    }
    return records;
}

bool Inbox::is_unread(std::uint64_t serial) const {
    return std::ranges::any_of(queues_, [&](const auto& queue) {
        return std::ranges::binary_search(queue.second.records, serial, {}, &Record::serial);
    });
}

void Inbox::take_one(QueueId queue) {
    std::deque<Record>& records = queues_[queue].records;
    taken_end_ = std::max(taken_end_, records.front().serial + 1);
    ++takes_;
    count_out(records.front());
    records.pop_front();
}

void Inbox::take_list(std::size_t count) {
    if (count == 0) {
        return;
    }
    last_list_.reserve(count);
    last_list_.clear();
    std::deque<Record>& records = queues_[kMain].records;
    for (; count != 0; --count) {
        count_out(last_list_.emplace_back(std::move(records.front())));
        records.pop_front();
    }
    taken_end_ = std::max(taken_end_, last_list_.back().serial + 1);
    ++takes_;
}

void Inbox::undo(Mark before, std::span<const Record> list) {
    if (takes_ == before.takes + 1) {
        merge_into_main(list);
        taken_end_ = before.taken_end;
        ++takes_;
        last_list_.clear();
    }
}

void Inbox::leave_list() {
    unfinished_.insert(unfinished_.end(), last_list_.begin(), last_list_.end());
    last_list_.clear();
}

std::uint64_t Inbox::unread_end() const {
    std::uint64_t first = 0;
    for (const auto& [id, queue] : queues_) {
        const auto found =
            std::ranges::lower_bound(queue.records, std::max(taken_end_, newest_.first), {}, &Record::serial);
        if (found != queue.records.end() && (first == 0 || found->serial < first)) {
            first = found->serial;
        }
    }
    return first;
}

std::size_t Inbox::drop_from(std::uint64_t serial) {
    std::size_t count = 0;
    for (auto& [id, queue] : queues_) {
        for (; !queue.records.empty() && queue.records.back().serial >= serial; ++count) {
            count_out(queue.records.back());
            queue.records.pop_back();
        }
    }
    return count;
}

std::size_t Inbox::drop_chosen(QueueId queue, const std::vector<bool>& is_chosen) {
    std::deque<Record>& records = queues_[queue].records;
    std::size_t kept = 0;
    for (std::size_t index = 0; index < records.size(); ++index) {
        if (is_chosen[index]) {
            count_out(records[index]);
        } else {
            std::swap(records[kept++], records[index]);
        }
    }
    records.resize(kept);
    return is_chosen.size() - kept;
}

void Inbox::forget() {
    drop_from(0);
    finish_lists();
    takes_ += 2;  // so that nothing is undone
}

void Inbox::join_all() {
    while (is_split()) {
        join(queues_.rbegin()->first, [](const Record&) { return true; });
    }
}

void Inbox::count_in(const Record& record) {
    messages_ += record.is_message() ? 1U : 0U;
    reports_ += record.entry.kind == BOWLINE_EVENT_UNDELIVERED ? 1U : 0U;
    weight_ += record.entry.length + kRecordWeight;
}

void Inbox::count_out(const Record& record) {
    messages_ -= record.is_message() ? 1U : 0U;
    reports_ -= record.entry.kind == BOWLINE_EVENT_UNDELIVERED ? 1U : 0U;
    weight_ -= record.entry.length + kRecordWeight;
}

void Inbox::replace(QueueId queue, std::span<const Record> records) {
    if (queue != kMain && has_queue(queue)) {
        merge_into_main(records);
        for (const Record& record : unread(queue)) {
            count_out(record);
        }
        queues_.erase(queue);
    }
}

void Inbox::merge_into_main(std::span<const Record> records) {
    std::deque<Record>& main = queues_[kMain].records;
    std::deque<Record> merged;
    std::ranges::merge(main, records, std::back_inserter(merged), {}, &Record::serial, &Record::serial);
    main.swap(merged);
    for (const Record& record : records) {
        count_in(record);
    }
}

}  // namespace bowline::python
