#include "tests/mixed/oracle/missing_tail.hpp"

#include <algorithm>

namespace bowline::mixed {
namespace {

/// What the faults did to a reader and a publisher around one topic.
class TailCircumstances {
public:
    TailCircumstances(const ReaderLedger& ledger, const Opening& opening)
        : ledger_(ledger), opening_(opening), run_(ledger.topics.feature.run) {}

    /// Whether a fault, or the recovery from it, can have kept the reader from hearing the running publisher then.
    [[nodiscard]] bool was_apart_at(Time time) const {
        return run_.faults().any_during(time - kRecovery, time + kHeartbeat,
                                        [this](const Fault& fault) { return keeps_apart(fault); });
    }
    /// Whether the reader was cut off, down or removed, and had no time without a fault in the topic's life.
    [[nodiscard]] bool was_unreachable_throughout() const {
        return was_apart_at(opening_.begin) && was_apart_at(opening_.end) &&
               run_.faults().any_during(opening_.begin - kRecovery, kNever, [this](const Fault& fault) {
                   return keeps_apart(fault) &&
                          ((fault.begin <= opening_.end && !only_delays(fault)) || removes(fault));
               });
    }
    /// Whether the publisher's process ended before it could tell the reader.
    [[nodiscard]] bool was_notice_lost() const {
        return run_.faults().any_during(opening_.end, kNever, [this](const Fault& fault) {
            return ends_publisher(fault) && was_apart_at(std::max(fault.begin, opening_.end));
        });
    }
    /// Whether the reader went on polling and had good links at the end, so that a farewell must have reached it.
    [[nodiscard]] bool was_only_slow() const {
        return !run_.faults().any_during(
            opening_.end - kRecovery, opening_.end + kHeartbeat, [this](const Fault& fault) {
                return keeps_apart(fault) && !fault.is_any_of({Fault::Kind::slow_program, Fault::Kind::stuck_handler});
            });
    }
    /// Whether the reader subscribed once the topic was gone. Its `topic_closed` may have waited for a full disk.
    [[nodiscard]] bool came_too_late() const {
        const Time subscribed = ledger_.subscribed();
        const auto delays_sync = [this](const Fault& fault) {
            return fault.node == ledger_.topics.publisher && fault.kind == Fault::Kind::full_disk;
        };
        return subscribed > opening_.end ||
               (subscribed > opening_.close_called && run_.faults().any_during(subscribed, subscribed, delays_sync));
    }
    /// Whether either process began while the two were apart, so that they may not have met.
    [[nodiscard]] bool were_strangers() const {
        return run_.faults().any_during({}, opening_.end, [this](const Fault& fault) {
            return fault.ends_process() && ledger_.flow.is_excused_by(fault) && fault.end <= opening_.end &&
                   was_apart_at(fault.end);
        });
    }

private:
    [[nodiscard]] bool ends_publisher(const Fault& fault) const {
        return fault.node == ledger_.topics.publisher && fault.ends_process();
    }
    [[nodiscard]] bool keeps_apart(const Fault& fault) const {
        return run_.separates(fault, ledger_.topics.publisher, ledger_.reader) && !ends_publisher(fault);
    }
    [[nodiscard]] static bool only_delays(const Fault& fault) {
        return (fault.hinders_program() && !fault.ends_process()) ||
               fault.is_any_of({Fault::Kind::loss, Fault::Kind::narrow_link});
    }
    [[nodiscard]] bool removes(const Fault& fault) const {
        return fault.is_any_of({Fault::Kind::pause, Fault::Kind::isolation}) && fault.end - fault.begin > kEtcdLease &&
               run_.plan().has_etcd();
    }

    const ReaderLedger& ledger_;
    const Opening& opening_;
    const Run& run_;
};

}  // namespace

std::string judge_missing_tail(const ReaderLedger& ledger, const Opening& opening) {
    if (opening.state == Opening::State::open) {
        return "the last messages of an open topic never come";
    }
    const TailCircumstances around(ledger, opening);
    const bool is_journaled = ledger.topics.is_journaled;
    const Reading* const reading = ledger.reading_of(opening);
    const bool has_joined = reading != nullptr && reading->started >= opening.begin;
    const bool was_apart = around.was_apart_at(opening.end);
    const bool was_delayed = ledger.topics.feature.run.faults().any_during(
        opening.end - kRecovery, opening.end, [&](const Fault& fault) { return ledger.flow.is_excused_by(fault); });
    if (reading != nullptr && reading->deferred >= opening.begin && is_journaled && was_delayed) {
        return "deferred messages never come, since their topic is not published again";
    }

    const bool has_farewell = opening.state == Opening::State::stopped && has_joined && around.was_only_slow();
    // Only the publisher's process tells of a topic's end, and only to a process that was running by then.
    if (opening.state == Opening::State::crashed || around.came_too_late() ||
        (was_apart && !has_farewell && (around.was_notice_lost() || (reading != nullptr && !has_joined)))) {
        return is_journaled && reading != nullptr ? "a position gets no answer, since its topic is not published again"
                                                  : "";
    }

    if (!has_joined && around.was_unreachable_throughout()) {
        return "";
    }
    if (!has_joined && was_apart && (is_journaled || around.were_strangers())) {
        return "a delayed reader hears nothing of a closed topic that has a journal or a new publisher";
    }
    return "the last messages of an ended topic are not reported";
}

}  // namespace bowline::mixed
