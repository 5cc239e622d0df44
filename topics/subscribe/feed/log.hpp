#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/topics/cursor.hpp"
#include "protocol/check.hpp"
#include "topics/subscribe/feed/part.hpp"
#include "topics/subscribe/neighbours.hpp"

namespace bowline::topics {

class Feed;

/// A feed's log, if that is in this process's memory (R19).
class FeedLog : FeedPart {
public:
    enum class State : std::uint8_t {
        absent,     ///< the publisher sends
        mapped,     ///< the feed waits for the start, which says where to read
        reading,    ///< it has a cursor
        replaying,  ///< it is behind the log, so the publisher sends. The log shows when it has caught up
        shunned,    ///< the log has held rubbish, so the publisher sends for the rest of the epoch
    };

    explicit FeedLog(std::pmr::memory_resource* memory) : scratch_(memory) {}

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool is_replaying() const { return state_ == State::replaying; }
    /// Whether the publisher need not send.
    [[nodiscard]] bool is_direct() const { return state_ == State::mapped || state_ == State::reading; }
    [[nodiscard]] bool is_shared() const { return shared_.has_value(); }
    [[nodiscard]] const SharedLog& shared() const { return *shared_; }
    [[nodiscard]] bool has_cursor() const { return cursor_.has_value(); }
    [[nodiscard]] dataplane::topics::TopicCursor& cursor() { return *cursor_; }
    [[nodiscard]] const dataplane::topics::TopicCursor& cursor() const { return *cursor_; }
    /// See SharedLogs::read_in_place().
    [[nodiscard]] Feed** in_place() const { return in_place_; }
    /// It is in the list of SharedLogs.
    [[nodiscard]] bool is_watched() const { return is_watched_; }
    /// The cursor's next record, if only a new word there, an overrun or the end of polling can give it work. Otherwise
    /// nullptr.
    [[nodiscard]] const std::byte* awaited() const { return awaited_; }

    /// The Neighbours have given it the log.
    void on_mapped(SharedLog shared) {
        BOWLINE_CHECK(state_ == State::absent || state_ == State::mapped);
        shared_ = std::move(shared);
        state_ = State::mapped;
    }
    /// Makes the cursor, and gives it room for snapshots if it needs that.
    void on_started(TopicId topic, dataplane::topics::Reading reading, Feed** in_place) {
        BOWLINE_CHECK(state_ == State::mapped);
        const bool takes_snapshots = reading.wants_latest || reading.snapshot_end != 0;
        scratch_.resize(takes_snapshots ? dataplane::topics::scratch_words_for(shared_->log.shape()) : 0);
        reading.scratch = scratch_;
        cursor_.emplace(shared_->log, topic, reading);
        in_place_ = in_place;
        state_ = State::reading;
    }
    /// The publisher has taken back messages that the cursor has passed.
    void on_rewound() {
        if (state_ == State::reading) {
            cursor_.reset();
            state_ = State::mapped;
        }
    }
    /// Only the publisher's journal has the cursor's next message.
    void on_stranded() {
        cursor_.reset();
        move(State::reading, State::replaying);
    }
    void on_caught_up() { move(State::replaying, State::mapped); }
    void on_unmapped() {
        if (cursor_) {
            cursor_->end_replay();
        }
        cursor_.reset();
        shared_.reset();
        state_ = state_ == State::shunned ? State::shunned : State::absent;
    }
    /// The log that it has just unmapped was malformed.
    void on_broken() { move(State::absent, State::shunned); }
    /// The feed has another epoch, subscription or replica.
    void on_renewed() { state_ = state_ == State::shunned ? State::absent : state_; }

    /// The log may have news. Returns whether the feed was not watched until now.
    [[nodiscard]] bool on_news() {
        awaited_ = nullptr;
        return !std::exchange(is_watched_, true);
    }
    void on_turn_taken(bool stays_watched) { is_watched_ = stays_watched; }
    void await(const std::byte* record) { awaited_ = record; }

    void check_invariants() const {
        BOWLINE_CHECK(has_cursor() == (state_ == State::reading));
        BOWLINE_CHECK(is_shared() == (is_direct() || is_replaying()));
    }

private:
    void move(State from, State to) {
        BOWLINE_CHECK(state_ == from);
        state_ = to;
    }

    const std::byte* awaited_ = nullptr;
    std::optional<dataplane::topics::TopicCursor> cursor_;  ///< in `shared_`
    Feed** in_place_ = nullptr;
    std::optional<SharedLog> shared_;
    State state_ = State::absent;
    bool is_watched_ = false;
    std::pmr::vector<std::uint64_t> scratch_;
};

}  // namespace bowline::topics
