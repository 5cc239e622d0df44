#include "tests/mixed/oracle/replicated_log.hpp"

#include <iterator>
#include <utility>

namespace bowline::mixed {

ReplicatedLog::ReplicatedLog(Feature& its_feature, ReplicaSet& its_set, std::string its_topic)
    : feature(its_feature), set(its_set), topic(std::move(its_topic)) {
    set.add_topic(topic);
}

void ReplicatedLog::on_started(const TopicPosition& position, std::uint64_t new_epoch) {
    if (new_epoch != epoch() && epoch() != 0 && !set.was_forced(topic)) {
        fail("the epoch changes without a forced leader", position.publisher);
    }
    histories_.try_emplace(new_epoch);
    for (const auto& [number, message] : histories_[position.epoch]) {
        if (number < position.next) {
            on_read(new_epoch, number, message);
        }
    }
    // A snapshot's position can be in an epoch that nobody has read yet. What lies before it is an earlier epoch's.
    auto& history = histories_[new_epoch];
    for (auto earlier = std::reverse_iterator(histories_.find(new_epoch)); earlier != histories_.rend(); ++earlier) {
        history.insert(earlier->second.begin(), earlier->second.lower_bound(position.next));
    }
}

void ReplicatedLog::on_read(std::uint64_t its_epoch, std::uint64_t number, const Committed& message) {
    const Committed& known = histories_[its_epoch].try_emplace(number, message).first->second;
    if (known != message) {
        fail("readers get different messages under one number",
             text("message ", number, " has the orders ", known.order, " and ", message.order));
    }
}

std::multimap<std::uint64_t, Committed> ReplicatedLog::lost() const {
    std::multimap<std::uint64_t, Committed> found;
    for (const auto& [its_epoch, messages] : histories_) {
        for (const auto& entry : messages) {
            if (const auto kept = history().find(entry.first); kept == history().end() || *kept != entry) {
                found.insert(entry);
            }
        }
    }
    return found;
}

void ReplicatedLog::fail(const std::string& cause, const std::string& details) const {
    feature.fail(Rule::delivery, cause, text(topic, ": ", details));
}

ReplicatedReading::ReplicatedReading(ReplicatedLog& its_log, std::string node)
    : log(its_log),
      reader(std::move(node)),
      delivered_(log.feature.counter("replicated messages")),
      rewinds_(log.feature.run.counter("rule 1: rewinds of replicated topics")) {}

void ReplicatedReading::on_subscribed(const TopicPosition& from) {
    position_ = from;
    knows_leader_down_ = false;
}

std::uint64_t ReplicatedReading::on_message(const Message& message) {
    const std::uint64_t order = payload_id(log.topic, message.text()).value();
    expect_next(message.number());
    if (message.epoch() != position_.epoch) {
        log.fail("a message comes before topic_started", text(reader, " gets ", message.number()));
    }
    log.on_read(position_.epoch, message.number(),
                {order, std::string(message.submitter()), message.submission_number(), message.send_time()});
    position_.next = message.number() + 1;
    for (Flow* const flow : flows) {
        flow->on_delivered(order);
    }
    ++delivered_;
    return order;
}

void ReplicatedReading::on_event(const Event& event) {
    using Kind = Event::Kind;
    if (event.kind == Kind::topic_started) {
        expect_next(event.first);
        log.on_started(position_, event.last);
        position_.epoch = event.last;
        skip_to(event.first);  // a snapshot may have taken the place of earlier messages
    } else if (event.kind == Kind::topic_gap && log.has_retention && event.last < log.newest_snapshot) {
        expect_next(event.first);
        skip_to(event.last + 1);
    } else if (event.kind == Kind::topic_rewound && log.set.was_forced(log.topic)) {
        expect_next(event.last + 1);
        position_.next = event.first;
        ++rewinds_;
    } else if (event.kind == Kind::topic_rewound || event.kind == Kind::topic_gap) {
        log.fail("committed messages are lost",
                 text(reader, " gets ", event.name(), " for ", event.first, " to ", event.last));
    } else if (event.kind == Kind::leader_down || event.kind == Kind::leader_up) {
        knows_leader_down_ = event.kind == Kind::leader_down;
    }
}

void ReplicatedReading::check_end() const {
    if (!is_done()) {
        log.fail("a reader never reaches the end", text(reader, " has ", position_.next - 1, " of ", log.last()));
    }
}

void ReplicatedReading::skip_to(std::uint64_t next) {
    position_.next = next;
    for (auto it = log.history().begin(); it != log.history().end() && it->first < next; ++it) {
        for (Flow* const flow : flows) {
            flow->forget(it->second.order, it->second.order);
        }
    }
}

void ReplicatedReading::expect_next(std::uint64_t number) const {
    if (number != position_.next) {
        log.fail(number < position_.next ? "messages are repeated" : "messages are left out without an event",
                 text(reader, " goes on at ", number, " instead of ", position_.next));
    }
}

}  // namespace bowline::mixed
