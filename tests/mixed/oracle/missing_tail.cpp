#include "tests/mixed/oracle/missing_tail.hpp"

#include <algorithm>

namespace bowline::mixed {
namespace {

/// A topic that ends this soon after a subscription may count as older.
constexpr Duration kSubscriptionKnownWithin = 20ms;

/// Whether a publisher can know that a reader without a position is owed a topic that is over.
class OwedTopic {
public:
    OwedTopic(const ReaderLedger& ledger, const Opening& opening)
        : ledger_(ledger), opening_(opening), run_(ledger.topics.feature.run) {}

    [[nodiscard]] bool is_owed() const {
        const auto sets_clock = [this](const Fault& fault) {
            return fault.kind == Fault::Kind::clock_skew && fault.node == ledger_.topics.publisher;
        };
        if (!is_remembered() && (!ledger_.topics.is_journaled || run_.faults().any_during({}, kNever, sets_clock))) {
            return false;
        }
        // A journal has only the times of its messages.
        const Time over = is_remembered() ? opening_.close_called : last_synced();
        const Time wanted = ledger_.options.from == From::now ? opening_.begin : over;
        return ledger_.subscribed() + kSubscriptionKnownWithin < wanted ||
               (follows_stored_position(over) && !run_.faults().any_during({}, kNever, sets_clock));
    }

private:
    /// Whether the process that has closed it is still running.
    [[nodiscard]] bool is_remembered() const {
        return opening_.state == Opening::State::closed &&
               ledger_.topics.feature.run.node(ledger_.topics.publisher).started <= opening_.begin;
    }
    [[nodiscard]] Time last_synced() const { return opening_.synced != 0 ? opening_.at(opening_.synced).time : Time(); }
    /// Whether the reader has resumed from a position in a topic that was over by then.
    [[nodiscard]] bool follows_stored_position(Time time) const {
        return std::any_of(ledger_.resumed().begin(), ledger_.resumed().end(), [&](const auto& stored) {
            const Opening& earlier = *ledger_.topics.find(stored.first);
            return ledger_.options.from == From::first && stored.second.next > 1 && earlier.end < time;
        });
    }

    const ReaderLedger& ledger_;
    const Opening& opening_;
    const Run& run_;
};

/// A job stops for good, and can tell only a reader that it reaches before that.
bool could_hear_farewell(const ReaderLedger& ledger, const Opening& opening) {
    const Run& run = ledger.topics.feature.run;
    const Reading* const reading = ledger.reading_of(opening);
    const auto keeps_apart = [&](const Fault& fault) {
        return run.separates(fault, ledger.topics.publisher, ledger.reader) &&
               !(fault.node == ledger.topics.publisher && fault.ends_process()) &&
               !(reading != nullptr && fault.is_any_of({Fault::Kind::slow_program, Fault::Kind::stuck_handler}));
    };
    return opening.state == Opening::State::stopped && ledger.subscribed() <= opening.end &&
           !run.faults().any_during(opening.end - kRecovery, opening.end + kHeartbeat, keeps_apart);
}

}  // namespace

std::string judge_missing_tail(const ReaderLedger& ledger, const Opening& opening) {
    if (opening.state == Opening::State::open) {
        return "the last messages of an open topic never come";
    }
    if (ledger.topics.feature.run.node(ledger.topics.publisher).process == nullptr) {
        return could_hear_farewell(ledger, opening) ? "the last messages of an ended topic are not reported" : "";
    }
    if (ledger.reading_of(opening) != nullptr) {
        return "a position gets no answer";
    }
    return OwedTopic(ledger, opening).is_owed() ? "a reader hears nothing of a closed topic that it is owed" : "";
}

}  // namespace bowline::mixed
