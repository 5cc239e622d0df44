#include "dataplane/multicast/catch_up_turns.hpp"

#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::dataplane::multicast {

namespace {

constexpr int kTicksOfPeriod = 20;
/// After so many periods all replay again for one, which shows whether turns are still needed.
constexpr int kPeriodsOfTurn = 10;
constexpr int kBackoffPeriodsMin = 4;
constexpr int kBackoffPeriodsMax = 128;

/// The one that is furthest ahead returns soonest. But one that is slow by itself must not keep the turn from others.
bool comes_before(const Subscriber::CatchUp& one, const Subscriber::CatchUp& another) {
    return one.failed_turns != another.failed_turns ? one.failed_turns < another.failed_turns
                                                    : one.number > another.number;
}

}  // namespace

void CatchUpTurns::on_tick(const Subscribers& subscribers, std::uint64_t log_end) {
    if (++ticks_ < kTicksOfPeriod) {
        return;
    }
    ticks_ = 0;
    const Progress progress = end_period(subscribers, log_end);
    const bool has_turn = progress.with_turn != nullptr ? continue_turn(progress) : begin_turn(progress);
    subscribers.for_each([&](Subscriber& subscriber) {
        Subscriber::CatchUp& catch_up = subscriber.state.joining.catch_up;
        catch_up.has_turn = has_turn && catch_up.has_turn;
        catch_up.is_paused = has_turn && !catch_up.has_turn && catch_up.is_replaying;
    });
}

CatchUpTurns::Progress CatchUpTurns::end_period(const Subscribers& subscribers, std::uint64_t log_end) {
    Progress progress{.of_topic = log_end - std::exchange(log_end_, log_end)};
    subscribers.for_each([&](Subscriber& subscriber) {
        Subscriber::CatchUp& catch_up = subscriber.state.joining.catch_up;
        const std::uint64_t before = std::exchange(catch_up.number_before, catch_up.number);
        if (before == 0) {
            return;
        }
        catch_up.progress = std::max(catch_up.number, before) - before;
        progress.of_all += catch_up.progress;
        progress.of_fastest = std::max(progress.of_fastest, catch_up.progress);
        progress.replays += catch_up.is_replaying ? 1 : 0;
        progress.with_turn = catch_up.has_turn ? &catch_up : progress.with_turn;
        if (catch_up.progress != 0 &&
            (progress.next_in_line == nullptr || comes_before(catch_up, *progress.next_in_line))) {
            progress.next_in_line = &catch_up;
        }
    });
    return progress;
}

bool CatchUpTurns::begin_turn(const Progress& progress) {
    // Without a backoff, what is left belongs to a turn whose subscriber has gone to the channel.
    periods_left_ = std::clamp(periods_left_ - 1, 0, backoff_);
    Subscriber::CatchUp* const next = progress.next_in_line;
    const bool are_slow = 2 * progress.of_fastest < 3 * progress.of_topic;
    const bool has_room_for_one = progress.of_all > progress.of_topic;
    if (periods_left_ != 0 || next == nullptr || progress.replays <= (next->is_replaying ? 1 : 0) || !are_slow ||
        !has_room_for_one || protocol::mutated("catch_ups_take_no_turns")) {
        return false;
    }
    next->has_turn = true;
    without_turn_ = next->progress;
    periods_left_ = kPeriodsOfTurn;
    return true;
}

bool CatchUpTurns::continue_turn(const Progress& progress) {
    Subscriber::CatchUp& catch_up = *progress.with_turn;
    if (4 * catch_up.progress <= 5 * without_turn_) {  // the others were not what slowed it down
        ++catch_up.failed_turns;
        periods_left_ = backoff_ = std::clamp(2 * backoff_, kBackoffPeriodsMin, kBackoffPeriodsMax);
        return false;
    }
    if (8 * catch_up.progress < 7 * progress.of_topic) {
        without_turn_ = catch_up.progress;  // its window may still be growing, but a single good period is no proof
    } else {
        backoff_ = 0;
    }
    if (--periods_left_ != 0) {
        return true;
    }
    catch_up.failed_turns += catch_up.progress <= progress.of_topic ? 1 : 0;
    return false;
}

}  // namespace bowline::dataplane::multicast
