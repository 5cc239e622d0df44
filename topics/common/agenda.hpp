#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/time.hpp"
#include "topics/common/journal_link.hpp"

namespace bowline::topics {

/// The work that a poll does besides delivering messages.
enum class Task : std::uint8_t {
    topics,           ///< of this node: their activity, their holds, and closing them
    replication,      ///< the replicas and submitters that are due
    lists,            ///< answering peers that ask for a list of topics
    feeds,            ///< a round over all feeds
    feeds_left_over,  ///< what such a round could not finish
    ingests,          ///< their waits, their events and their captures
    quiet_topics,     ///< see Activity. It is no reason to poll
    selecting,        ///< in every poll while it is due, but no reason to poll
};

/// What has happened that a poll has to take note of. The journal's threads have JournalBells for that.
enum class News : std::uint8_t {
    rules = 1,           ///< there are new permissions
    replication = 2,     ///< the record store has answered, or an operator has given a command
    room = 4,            ///< messages that wait for a topic may fit now
    searches = 8,        ///< opens that the journal may have answered are still waiting
    ingests = 16,        ///< a worker or the reader of a capture has datagrams
    closed_topics = 32,  ///< a DiskJob has taken a step
};

/// When each Task is due, and the news from other threads. An idle poll compares one time, and tests two flags.
///
/// Thread: the application's, except where noted. Pure.
class Agenda {
public:
    Agenda() { due_.fill(protocol::Time::never()); }

    /// The task is due by then at the latest.
    void advance(Task task, protocol::Time time) {
        protocol::Time& due = due_[static_cast<std::size_t>(task)];
        due = earlier(due, time);
        earliest_ = earlier(earliest_, time);
    }
    void set(Task task, protocol::Time time) {
        due_[static_cast<std::size_t>(task)] = time;
        earliest_ = std::ranges::min(due_);
    }
    [[nodiscard]] bool is_due(Task task, protocol::Time now) const {
        return due_[static_cast<std::size_t>(task)] <= now;
    }
    /// The same, after which it is not due until it is advanced again.
    [[nodiscard]] bool take_due(Task task, protocol::Time now) {
        const bool was_due = is_due(task, now);
        if (was_due) {
            set(task, protocol::Time::never());
        }
        return was_due;
    }
    [[nodiscard]] bool is_any_due(protocol::Time now) const { return earliest_ <= now; }
    /// When a poll is needed.
    [[nodiscard]] protocol::Time deadline() const { return *std::min_element(due_.begin(), due_.end() - 2); }

    /// Has those replicas served in this poll or the next.
    void call_replicas(ReplicaMask replicas) {
        if (replicas != 0) {
            called_ |= replicas;
            advance(Task::replication, protocol::Time());
        }
    }
    [[nodiscard]] ReplicaMask take_called_replicas() { return std::exchange(called_, 0); }
    /// Has them served at the next News::room.
    void call_at_room(ReplicaMask replicas) { awaiting_room_ |= replicas; }
    void on_room() { call_replicas(std::exchange(awaiting_room_, 0)); }

    /// For every JournalLink of this node. Any thread.
    [[nodiscard]] JournalBells& journal_bells() { return journal_; }
    /// Any thread. It wakes nobody.
    void raise(News news) { news_.fetch_or(static_cast<std::uint8_t>(news)); }
    /// For a lower layer that raises news by setting its bit. Any thread.
    [[nodiscard]] std::atomic<std::uint8_t>& news_bits() { return news_; }
    [[nodiscard]] bool is_raised(News news) const {
        return (news_.load(std::memory_order_relaxed) & static_cast<std::uint8_t>(news)) != 0;
    }
    /// The same, after which it is not raised.
    [[nodiscard]] bool take(News news) {
        return is_raised(news) && news_.fetch_and(static_cast<std::uint8_t>(~static_cast<unsigned>(news))) != 0;
    }
    /// Of any kind, or from the journal.
    [[nodiscard]] bool has_news() const {
        return news_.load(std::memory_order_relaxed) != 0 || journal_.has_news.load(std::memory_order_relaxed);
    }

    void check_invariants() const { BOWLINE_CHECK(earliest_ == std::ranges::min(due_)); }

    bool has_datagrams = false;  ///< an inline worker's News::ingests
    ReplicaMask advancing = 0;   ///< see Replication::advance()

private:
    protocol::Time earliest_ = protocol::Time::never();
    std::array<protocol::Time, static_cast<std::size_t>(Task::selecting) + 1> due_;
    ReplicaMask called_ = 0;
    ReplicaMask awaiting_room_ = 0;
    alignas(dataplane::kCacheLine) std::atomic<std::uint8_t> news_{0};
    JournalBells journal_;
};

}  // namespace bowline::topics
