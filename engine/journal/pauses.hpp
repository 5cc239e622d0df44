#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "engine/threads/task.hpp"
#include "protocol/time.hpp"
#include "topics/journal/journal.hpp"

namespace bowline::engine {

inline constexpr protocol::Duration kJournalFirstNap = protocol::Duration::us(4);
inline constexpr protocol::Duration kJournalLongestSleep = protocol::Duration::s(1);

/// How a thread of the journal waits.
class Sleeper {
public:
    explicit Sleeper(FutexAlarm& alarm) : alarm_(alarm) {}

    /// Call at the beginning of each step. Returns whether the alarm is armed, and has not rung since.
    bool is_still_armed() { return is_armed_ = is_armed_ && alarm_.armed(); }
    Task::Pause nap(protocol::Duration time) {
        is_armed_ = false;
        return {time, true};
    }
    /// If the alarm is not armed, this arms it instead, so that the next step looks for work once more.
    Task::Pause sleep(protocol::Duration most) {
        if (std::exchange(is_armed_, true)) {
            return {most};
        }
        alarm_.arm();
        return {};
    }
    void on_work() { is_armed_ = false; }

private:
    FutexAlarm& alarm_;
    bool is_armed_ = false;
};

/// How long the writing thread waits when it has nothing to do, and what may end that.
class WriterPauses {
public:
    struct Pause {
        enum class End : std::uint8_t { time, urgent_work, any_message };
        End end;
        protocol::Duration most;
    };

    WriterPauses(const topics::journaling::Journal& journal, bool is_never_woken)
        : journal_(journal), is_never_woken_(is_never_woken) {}

    void on_work(protocol::Time now) {
        on_messages(now);
        naps_until_ = must_watch() ? now + kNapsFor : naps_until_;
        nap_ = kJournalFirstNap;
    }
    /// It goes on with its rounds for a while, so that a pause in the traffic does not cost the owner a system call.
    void on_messages(protocol::Time now) { rounds_until_ = now + kJournalLongestSleep; }
    /// If nobody wakes this thread, it has to watch for the next request by itself.
    void on_hurry(protocol::Time now) { naps_until_ = is_never_woken_ ? now + kNapsFor : naps_until_; }

    Pause next(protocol::Time now) {
        if (now < naps_until_) {
            return {Pause::End::time, std::exchange(nap_, std::min(nap_ + kJournalFirstNap, kLongestNap))};
        }
        const protocol::Duration to_round = topics::journaling::Rounds::next_round(now, journal_.delays().write) - now;
        if (is_never_woken_) {
            return {Pause::End::time, must_watch() ? kWatchEvery : std::min(kLookEvery, to_round)};
        }
        if (now < rounds_until_ && !must_watch()) {
            return {Pause::End::urgent_work, to_round};
        }
        // Only a poll wakes this thread, and the program may be busy for long after a send. A replica gets its
        // messages only in polls.
        return {Pause::End::any_message,
                journal_.has_own_topics()
                    ? (journal_.delays().write < kIdleRound ? kIdleRound : std::min(to_round, kJournalLongestSleep))
                    : kJournalLongestSleep};
    }

private:
    static constexpr protocol::Duration kLongestNap = protocol::Duration::us(50);
    static constexpr protocol::Duration kNapsFor = protocol::Duration::ms(10);
    /// These delay the first awaited sync after a pause.
    static constexpr protocol::Duration kWatchEvery = protocol::Duration::us(100);
    static constexpr protocol::Duration kLookEvery = protocol::Duration::ms(1);
    static constexpr protocol::Duration kIdleRound = protocol::Duration::ms(10);

    /// The next message may be urgent, and nobody would say so.
    [[nodiscard]] bool must_watch() const {
        return journal_.must_watch_logs() || (is_never_woken_ && journal_.has_awaited_logs());
    }

    const topics::journaling::Journal& journal_;
    const bool is_never_woken_;
    protocol::Time naps_until_;
    protocol::Time rounds_until_;
    protocol::Duration nap_ = kJournalFirstNap;
};

}  // namespace bowline::engine
