#include "tests/mixed/oracle/missing_tail.hpp"

namespace bowline::mixed {
namespace {

/// Whether the fault can have kept the reader from hearing the running publisher.
bool keeps_apart(const ReaderLedger& ledger, const Fault& fault) {
    const std::string& publisher = ledger.topics.publisher;
    return ledger.topics.feature.run.separates(fault, publisher, ledger.reader) &&
           !(fault.node == publisher && fault.ends_process());
}

/// Whether it has only kept the reader from polling, and not for so long that etcd has removed the reader.
bool only_keeps_busy(const ReaderLedger& ledger, const Fault& fault) {
    const bool removes = fault.kind == Fault::Kind::pause && fault.end - fault.begin > kEtcdLease &&
                         ledger.topics.feature.run.plan().has_etcd();
    return fault.node == ledger.reader && fault.hinders_program() && !fault.ends_process() && !removes;
}

}  // namespace

std::string judge_missing_tail(const ReaderLedger& ledger, const Opening& opening) {
    if (opening.state == Opening::State::open) {
        return "the last messages of an open topic never come";
    }
    Run& run = ledger.topics.feature.run;
    const bool is_journaled = ledger.topics.is_journaled;
    const Reading* const reading = ledger.reading_of(opening);
    const bool has_joined = reading != nullptr && reading->started >= opening.begin;
    const bool was_apart = run.faults().any_during(opening.end - kRecovery, opening.end,
                                                   [&](const Fault& fault) { return keeps_apart(ledger, fault); });
    if (reading != nullptr && reading->deferred >= opening.begin && is_journaled && !run.faults().all().empty()) {
        return "deferred messages never come, since their topic is not published again";
    }

    // Only the publisher's process tells of a topic's end, and only to a process that was running by then.
    const Node& publisher = run.node(ledger.topics.publisher);
    const bool has_publisher_ended = publisher.process == nullptr || publisher.started > opening.begin;
    if (opening.state == Opening::State::crashed || ledger.subscribed() > opening.end ||
        (was_apart && (has_publisher_ended || (reading != nullptr && !has_joined)))) {
        return is_journaled && reading != nullptr ? "a position gets no answer, since its topic is not published again"
                                                  : "";
    }

    if (was_apart && !has_joined) {
        const bool was_unreachable = run.faults().any_during(
            opening.begin - kRecovery, opening.end,
            [&](const Fault& fault) { return keeps_apart(ledger, fault) && !only_keeps_busy(ledger, fault); });
        if (was_unreachable) {
            return "";
        }
        if (is_journaled) {
            return "a reader that was busy hears nothing of a closed topic with a journal";
        }
    }
    return "the last messages of an ended topic are not reported";
}

}  // namespace bowline::mixed
