#include "tests/mixed/oracle/reader_ledger.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "tests/mixed/oracle/missing_tail.hpp"

namespace bowline::mixed {
namespace {

Path path_of(const TopicLedger& topics, const std::string& reader) {
    const auto holds_publisher_back = [&topics](const Fault& fault) {
        // `hold_limit` ends the wait only for a holder that has stopped reading, and not for a slow one.
        const bool may_hold =
            topics.options.hold_for_all || std::ranges::count(topics.options.hold_for, fault.node) != 0;
        return (may_hold && fault.kind == Fault::Kind::slow_program) ||
               (topics.is_journaled && fault.node == topics.publisher &&
                fault.is_any_of({Fault::Kind::full_disk, Fault::Kind::slow_disk}));
    };
    return {.name = topics.family,
            .from = topics.publisher,
            .to = reader,
            .disk_works = topics.options.deliver == Deliver::synced ? 2 : 0,
            .waits_for_others = topics.options.hold_for_all || !topics.options.hold_for.empty(),
            .is_excused_by = holds_publisher_back};
}

}  // namespace

ReaderLedger::ReaderLedger(TopicLedger& its_topics, std::string node, SubscribeOptions its_options)
    : topics(its_topics),
      reader(std::move(node)),
      options(std::move(its_options)),
      flow(topics.feature.add_flow(path_of(topics, reader))),
      delivered_(topics.feature.counter("topic messages")),
      gaps_(topics.feature.run.counter("rule 1: gaps in topics")),
      rewinds_(topics.feature.run.counter("rule 1: rewinds of topics")),
      incomplete_(topics.feature.run.counter("rule 1: incomplete topics")) {
    topics.readers.push_back(this);
}

void ReaderLedger::on_subscribed(Readings stored) {
    subscribed_ = topics.feature.run.now();
    resumed_ = readings_ = std::move(stored);
    is_denied_ = false;
    for (auto& [topic, reading] : readings_) {
        reading.started.reset();
    }
}

void ReaderLedger::on_process_ended() {
    subscribed_ = kNever;
    flow.forget_all();
}

void ReaderLedger::on_published(const Published& message) {
    const Opening& opening = topics.openings().back();
    if (subscribed_ != kNever && is_permitted_ && !may_skip(opening, opening.last())) {
        flow.on_sent(message.id);
    }
    flow.forget_refusal();
}

void ReaderLedger::on_message(const Message& message) {
    const std::string topic(message.topic());
    const std::uint64_t number = message.number();
    topics.on_read(message.epoch(), number);
    const Opening* const opening = topics.find(topic, message.epoch());
    if (opening == nullptr || number > opening->last() || message.peer().name() != topics.publisher ||
        opening->at(number).id != payload_id(topics.family, message.text()) ||
        opening->at(number).key != message.key() || opening->at(number).retires_key != message.retires_key()) {
        return fail("a message is not the one that was published", text(topic, " ", number));
    }
    if (!readings_.contains(topic) || !readings_[topic].started || readings_[topic].epoch != message.epoch()) {
        return fail("a message comes before topic_started", text(topic, " ", number));
    }
    ++delivered_;
    is_denied_ = false;
    flow.on_delivered(opening->at(number).id);
    if (!message.is_initial_value()) {
        Reading& reading = readings_[topic];
        skip_to(reading, *opening, number);
        reading.next = number + 1;
        reading.has_had_message = true;
        reading.deferred.reset();
        reading.has_ended = false;
    }
}

void ReaderLedger::on_event(const Event& event) {
    using Kind = Event::Kind;
    const std::string topic(event.topic());
    is_denied_ = is_denied_ || event.kind == Kind::subscription_denied;
    if (event.kind == Kind::topic_started) {
        const Opening* const known = topics.find(topic, event.last);
        const Opening* const opening = known != nullptr ? known : topics.on_unknown_epoch(topic, event.last);
        return opening != nullptr ? on_started(*opening, event) : fail("an epoch is unknown", topic);
    }
    if (event.kind == Kind::topic_incomplete) {
        return on_incomplete(event);
    }
    if (event.kind != Kind::topic_gap && event.kind != Kind::topic_rewound && event.kind != Kind::topic_deferred &&
        event.kind != Kind::topic_ended) {
        return;
    }
    if (!readings_.contains(topic)) {
        return fail("an event comes before topic_started", text(event.name(), " of ", topic));
    }
    Reading& reading = readings_[topic];
    const Opening& opening = *topics.find(topic, reading.epoch);
    if (event.last > opening.last()) {
        fail("an event names messages that were not published", text(event.name(), " of ", topic));
    } else if (event.kind == Kind::topic_gap) {
        on_gap(reading, opening, event);
    } else if (event.kind == Kind::topic_rewound) {
        on_rewound(reading, opening, event);
    } else if (event.kind == Kind::topic_deferred) {
        reading.deferred = topics.feature.run.now();
    } else {
        reading.has_ended = true;
        if (!reading.deferred) {
            skip_to(reading, opening, event.last + 1);
        }
    }
}

void ReaderLedger::set_permitted(bool is_permitted) {
    is_permitted_ = is_permitted;
    if (!is_permitted) {
        flow.forget_all();
    }
}

const Published& ReaderLedger::published(const Message& message) const {
    const Opening* const opening = topics.find(message.topic(), message.epoch());
    return opening != nullptr ? opening->at(message.number())
                              : throw std::out_of_range("a message has an unknown epoch");
}

Time ReaderLedger::joined(const Opening& opening) const {
    const Reading* const reading = reading_of(opening);
    return reading != nullptr ? reading->joined : kNever;
}

void ReaderLedger::on_started(const Opening& opening, const Event& event) {
    const std::uint64_t first = event.first;
    const Time first_joined = std::min(joined(opening), topics.feature.run.now());
    const auto known = readings_.find(opening.topic);
    const Opening* const before = known == readings_.end() ? nullptr : topics.find(opening.topic, known->second.epoch);
    if (before != nullptr && (topics.is_journaled || before == &opening)) {
        const std::uint64_t had = known->second.next - 1;
        if (had > opening.last() || (had > 0 && before->at(had).id != opening.at(had).id)) {
            fail("a rollback is not reported", text(opening.topic, " ", had));
        }
        skip_to(known->second, opening, first);
    } else {
        if (before != nullptr) {
            check_tail(*before);
        }
        Reading fresh{.next = std::min(first, latest_start(opening))};
        skip_to(fresh, opening, first);
        for (std::uint64_t number = 1; number < first; ++number) {
            flow.on_lost(opening.at(number).id);
        }
    }
    readings_[opening.topic] = {
        .epoch = event.last, .next = first, .started = topics.feature.run.now(), .joined = first_joined};
}

void ReaderLedger::on_gap(Reading& reading, const Opening& opening, const Event& event) {
    const bool is_served = opening.close_called == kNever && opening.end == kNever && !topics.is_stopping();
    const bool is_in_memory = is_served && event.first >= topics.kept_from(opening);
    if (replays() || (is_in_memory && options.when_behind != Behind::latest)) {
        fail("a gap has messages that the publisher still has",
             text(opening.topic, " ", event.first, " to ", event.last));
    }
    const Run& run = topics.feature.run;
    // A skip overruns every reader, but takes no message from one that applies back-pressure.
    const auto gap = opening.messages.begin() + static_cast<std::ptrdiff_t>(event.first - 1);
    const auto count = static_cast<std::ptrdiff_t>(event.last - event.first + 1);
    const std::ptrdiff_t skipped = std::count_if(gap, gap + count, std::mem_fn(&Published::is_skipped));
    const bool holds = topics.options.hold_for == std::vector{reader} && reading.has_had_message;
    if (options.when_behind != Behind::latest && (holds ? skipped != count : skipped == 0) &&
        !run.faults().any_during(opening.at(event.first).time - kRecovery, run.now(),
                                 [this](const Fault& fault) { return flow.is_excused_by(fault); })) {
        fail("a healthy reader has a gap", text(opening.topic, " ", event.first, " to ", event.last));
    }
    skip_to(reading, opening, event.first);
    for (; reading.next <= event.last; ++reading.next) {
        flow.on_lost(opening.at(reading.next).id);
    }
    ++gaps_;
}

/// The event has no epoch. It is about the reader's position, or else about a whole topic of that length.
void ReaderLedger::on_incomplete(const Event& event) {
    const std::string details = text(event.topic(), " ", event.first, " to ", event.last);
    const auto loses_files = [this](const Fault& fault) {
        return fault.node == topics.publisher && fault.kind == Fault::Kind::full_disk;
    };
    ++incomplete_;
    if (event.first == 0 || (event.last == 0) != (event.certainty == Certainty::uncertain) ||
        (topics.is_journaled && !topics.feature.run.faults().any_during({}, kNever, loses_files))) {
        return fail("a topic is called incomplete without a reason", details);
    }
    if (const auto known = readings_.find(std::string(event.topic())); known != readings_.end()) {
        Reading& reading = known->second;
        const Opening& opening = *topics.find(event.topic(), reading.epoch);
        if (event.last == 0 || (event.last == opening.last() && event.first >= reading.next)) {
            if (opening.state == Opening::State::open && opening.close_called == kNever && event.first != 1) {
                fail("an open topic is called incomplete", details);
            }
            if (event.first > reading.next && event.first <= opening.last() + 1 && !reading.is_incomplete) {
                skip_to(reading, opening, event.first);
            }
            reading.is_incomplete = true;
            return;
        }
    }
    bool is_explained = event.last == 0;
    for (const Opening& opening : topics.openings()) {
        if (opening.topic == event.topic() && opening.close_called != kNever &&
            (event.last == 0 || event.last == opening.last())) {
            told_missed_.insert(&opening);
            is_explained = true;
        }
    }
    if (!is_explained) {
        fail("topic_incomplete has numbers that no closed topic has", details);
    }
}

void ReaderLedger::on_rewound(Reading& reading, const Opening& opening, const Event& event) {
    const Opening& latest = *topics.find(opening.topic);
    // Until the topic is published again, only its readers show how much a recovery has kept.
    const std::uint64_t kept =
        latest.state == Opening::State::open || latest.state == Opening::State::closed ? latest.last() : latest.synced;
    const bool is_kept = event.first <= kept && latest.at(event.first).id == opening.at(event.first).id;
    if (is_kept || topics.options.deliver == Deliver::synced) {
        fail("a message is rewound that was kept or synced", text(opening.topic, " ", event.first));
    }
    skip_to(reading, opening, event.last + 1);
    reading.next = event.first;
    ++rewinds_;
}

void ReaderLedger::skip_to(Reading& reading, const Opening& opening, std::uint64_t number) {
    for (; reading.next < number && may_skip(opening, reading.next); ++reading.next) {
        flow.forget(opening.at(reading.next).id, opening.at(reading.next).id);
    }
    if (reading.next != number) {
        fail(number < reading.next ? "messages are repeated" : "messages are left out without an event",
             text(opening.topic, " goes on at ", number, " instead of ", reading.next));
        reading.next = number;
    }
}

bool ReaderLedger::replays() const {
    return topics.is_journaled && options.when_behind == Behind::replay && options.conflate_after == Duration();
}

/// The highest number at which the reader may start without a position.
std::uint64_t ReaderLedger::latest_start(const Opening& opening) const {
    if (options.from == From::first && replays()) {
        return 1;
    }
    if (opening.begin > subscribed_) {
        return opening.first;
    }
    return options.from == From::first ? topics.kept_from(opening) : opening.last() + 1;
}

const Reading* ReaderLedger::reading_of(const Opening& opening) const {
    const auto known = readings_.find(opening.topic);
    return known != readings_.end() && (topics.is_journaled || known->second.epoch == opening.epoch) ? &known->second
                                                                                                     : nullptr;
}

std::uint64_t ReaderLedger::first_owed(const Opening& opening) const {
    const Reading* const reading = reading_of(opening);
    std::uint64_t next = reading != nullptr ? reading->next : latest_start(opening);
    while (next <= opening.last() && may_skip(opening, next)) {
        ++next;
    }
    return next;
}

bool ReaderLedger::is_done() const {
    return subscribed_ == kNever ||
           std::all_of(topics.openings().begin(), topics.openings().end(), [this](const Opening& opening) {
               return &opening != topics.find(opening.topic) || fault_of_tail(opening).empty();
           });
}

void ReaderLedger::check_end() {
    for (const Opening& opening : topics.openings()) {
        if (subscribed_ != kNever && &opening == topics.find(opening.topic)) {
            check_tail(opening);
        }
    }
}

std::string ReaderLedger::fault_of_tail(const Opening& opening) const {
    const Reading* const reading = reading_of(opening);
    const bool is_over = opening.state != Opening::State::open;
    const bool is_told = is_denied_ || (reading != nullptr ? reading->is_incomplete : told_missed_.contains(&opening));
    const std::uint64_t last = topics.is_journaled && is_over ? opening.synced : opening.last();
    return (is_over && is_told) || first_owed(opening) > last ? "" : judge_missing_tail(*this, opening);
}

void ReaderLedger::check_tail(const Opening& opening) {
    const Reading* const reading = reading_of(opening);
    if (const std::string cause = fault_of_tail(opening); !cause.empty()) {
        fail(cause, text(opening.topic, " from ", first_owed(opening), " on"));
    } else if (opening.state == Opening::State::closed && reading != nullptr && reading->started >= opening.begin &&
               !is_denied_ && !reading->is_incomplete && reading->epoch == opening.epoch && !reading->has_ended &&
               topics.feature.run.node(topics.publisher).started <= opening.begin) {
        fail("a closed topic has no topic_ended", opening.topic);
    }
}

void ReaderLedger::fail(const std::string& cause, const std::string& details) {
    topics.feature.fail(Rule::delivery, cause, text(reader, " reads from ", topics.publisher, ": ", details));
}

}  // namespace bowline::mixed
