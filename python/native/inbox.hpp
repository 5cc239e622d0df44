#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "python/native/record.hpp"

namespace bowline::python {

/// Keeps what the library has handed over until the program has it. Each subscription that has a loop of its own has a
/// queue, and all other items are in the main queue. No bytecode runs in any of its functions.
class Inbox {
public:
    using QueueId = std::uint64_t;
    static constexpr QueueId kMain = 0;

    /// The last batch that had items. It is the only one that the library may not have confirmed.
    struct Newest {
        std::uint64_t first = 0;  ///< serial
        std::size_t count = 0;
        bool has_events = false;
        bool has_topic_items = false;
        bool has_only_notices = true;  ///< events for which it makes no difference when they count as handled
    };

    /// What undo() needs.
    struct Mark {
        std::uint64_t takes;
        std::uint64_t taken_end;
    };

    Inbox() { queues_[kMain]; }

    // — filling —

    Newest& begin_batch() { return newest_ = {.first = next_serial_}; }
    [[nodiscard]] const Newest& newest() const { return newest_; }
    [[nodiscard]] Newest& newest() { return newest_; }
    [[nodiscard]] std::uint64_t next_serial() const { return next_serial_; }
    /// The record has next_serial().
    void add(QueueId queue, Record&& record);
    /// For an item of the batch that is not for the program.
    void skip() { ++next_serial_; }

    // — reading —

    /// Empty if there is no such queue.
    [[nodiscard]] const std::deque<Record>& unread(QueueId queue) const;
    /// Of all queues, in the order in which they were collected.
    [[nodiscard]] std::vector<const Record*> all_unread() const;
    [[nodiscard]] bool is_unread(std::uint64_t serial) const;
    [[nodiscard]] bool is_empty() const { return weight_ == 0; }
    [[nodiscard]] bool has_unread_messages() const { return messages_ != 0; }
    [[nodiscard]] bool has_unread_reports() const { return reports_ != 0; }
    /// Roughly the bytes that the unread items take.
    [[nodiscard]] std::size_t weight() const { return weight_; }

    void take_one(QueueId queue);
    /// Makes the first `count` items of the main queue the last list.
    void take_list(std::size_t count);
    [[nodiscard]] Mark mark() const { return {takes_, taken_end_}; }
    /// Makes `list` unread again, unless more has been taken since. `before` is from just before its take_list().
    void undo(Mark before, std::span<const Record> list);

    // — lists, of which nobody knows how far the program has got —

    [[nodiscard]] std::span<const Record> last_list() const { return last_list_; }
    /// The lists that were confirmed before the program came back for more.
    [[nodiscard]] std::span<const Record> unfinished() const { return unfinished_; }
    void leave_list();
    void finish_lists() {
        last_list_.clear();
        unfinished_.clear();
    }
    void forget_unfinished() { unfinished_.clear(); }

    // — giving back —

    /// Where the unread end of the newest batch begins, as a serial. 0 if it has none.
    [[nodiscard]] std::uint64_t unread_end() const;
    /// Drops the items from that serial on, and returns their count.
    std::size_t drop_from(std::uint64_t serial);
    /// `is_chosen` has an element for each item of the queue. Returns how many are dropped.
    std::size_t drop_chosen(QueueId queue, const std::vector<bool>& is_chosen);
    void forget();

    // — queues —

    [[nodiscard]] bool is_split() const { return queues_.size() > 1; }
    [[nodiscard]] bool has_queue(QueueId queue) const { return queues_.contains(queue); }
    /// Opens a queue, and moves the items that `belongs` chooses there from the main queue.
    template <typename Test>
    QueueId split(std::string pattern, Test belongs) {
        Queue opened{std::move(pattern), {}};
        std::deque<Record> rest;
        for (const Record& record : queues_[kMain].records) {
            (belongs(record) ? opened.records : rest).push_back(record);
        }
        queues_.emplace(last_queue_ + 1, std::move(opened));
        queues_[kMain].records.swap(rest);
        return ++last_queue_;
    }
    /// Closes a queue. The items that `is_wanted` chooses go to the main queue, and the others are dropped.
    template <typename Test>
    void join(QueueId queue, Test is_wanted) {
        std::vector<Record> wanted;
        for (const Record& record : unread(queue)) {
            if (is_wanted(record)) {
                wanted.push_back(record);
            }
        }
        replace(queue, wanted);
    }
    void join_all();
    /// The first queue whose pattern passes the test, or else the main one.
    template <typename Test>
    [[nodiscard]] QueueId find_queue(Test matches) const {
        for (const auto& [id, queue] : queues_) {
            if (id != kMain && matches(queue.pattern.c_str())) {
                return id;
            }
        }
        return kMain;
    }
    /// Changes whenever a queue opens or closes.
    [[nodiscard]] std::uint64_t layout() const { return 2 * last_queue_ + 2 - queues_.size(); }

private:
    struct Queue {
        std::string pattern;
        std::deque<Record> records;
    };

    void count_in(const Record& record);
    void count_out(const Record& record);
    /// Closes the queue, and merges `records` into the main one.
    void replace(QueueId queue, std::span<const Record> records);
    void merge_into_main(std::span<const Record> records);

    std::map<QueueId, Queue> queues_;
    QueueId last_queue_ = kMain;
    Newest newest_;
    std::uint64_t next_serial_ = 1;
    std::uint64_t taken_end_ = 1;  ///< above the serial of all that the program has got
    std::uint64_t takes_ = 0;
    std::size_t messages_ = 0;
    std::size_t reports_ = 0;  ///< events of the kind `undelivered`
    std::size_t weight_ = 0;
    std::vector<Record> last_list_;
    std::vector<Record> unfinished_;
};

}  // namespace bowline::python
