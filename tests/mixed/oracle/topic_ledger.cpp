#include "tests/mixed/oracle/topic_ledger.hpp"

#include <algorithm>
#include <utility>

#include "tests/mixed/oracle/reader_ledger.hpp"

namespace bowline::mixed {

TopicLedger::TopicLedger(Feature& its_feature, std::string its_family, std::string node, bool has_journal)
    : feature(its_feature), family(std::move(its_family)), publisher(std::move(node)), is_journaled(has_journal) {
    if (is_journaled) {
        feature.run.node(publisher).config.journal_topics.push_back(family + ".*");
    }
}

void TopicLedger::on_opened(const Publisher& topic) {
    being_sent_.reset();
    Opening opening{.topic = std::string(topic.name()), .epoch = topic.epoch(), .begin = feature.run.now()};
    const Opening* const before = find(opening.topic);
    if (before != nullptr && is_journaled) {
        opening.messages = before->messages;
        opening.synced = before->synced;
    }
    const std::uint64_t kept = topic.status().sent;
    const std::string details = text(opening.topic, " goes on after ", kept, " of ", opening.last(), " messages");
    if (kept < opening.synced || kept > opening.last()) {
        feature.fail(Rule::delivery, "a journal has lost synced messages, or invented some", details);
    }
    if (before != nullptr && kept < before->last() && opening.epoch == before->epoch) {
        feature.fail(Rule::delivery, "numbers are used again in one epoch", details);
    }
    opening.messages.resize(kept);
    opening.first = kept + 1;
    feature.run.trace(text(publisher, " opens a topic: ", details));
    openings_.push_back(std::move(opening));
}

std::string TopicLedger::next_payload(Published& message) {
    message.id = ++last_id_;
    message.time = feature.run.now();
    being_sent_ = message;
    return make_payload(family, message.id, message.size);
}

void TopicLedger::record_send() {
    const Published message = *std::exchange(being_sent_, {});
    openings_.back().messages.push_back(message);
    for (ReaderLedger* const reader : readers) {
        reader->on_published(message);
    }
}

void TopicLedger::on_read(std::uint64_t epoch, std::uint64_t number) {
    if (being_sent_ && openings_.back().epoch == epoch && openings_.back().last() + 1 == number) {
        record_send();
    }
}

bool TopicLedger::on_send(SendResult result) {
    const Opening& opening = openings_.back();
    if (result && being_sent_) {
        record_send();
    }
    if (!result && !std::exchange(being_sent_, {})) {
        feature.fail(Rule::delivery, "a refused message was delivered", text(opening.topic, " ", opening.last()));
    } else if (!result) {
        for (ReaderLedger* const reader : readers) {
            reader->flow.on_refused();
        }
    } else if (result.number != opening.last()) {
        feature.fail(Rule::delivery, "a send returns the wrong number", text(opening.topic, " ", result.number));
    }
    return result.accepted();
}

void TopicLedger::on_skipped(std::uint64_t count) {
    while (count-- != 0) {
        openings_.back().messages.push_back({.id = ++last_id_, .time = feature.run.now(), .is_skipped = true});
    }
    for (ReaderLedger* const reader : readers) {
        reader->flow.forget_all();  // the gap may include what a reader without back-pressure has not read
    }
}

void TopicLedger::on_synced(std::uint64_t last) {
    if (!feature.run.has_crashed()) {
        openings_.back().synced = last;
    }
}

void TopicLedger::on_close_called() {
    openings_.back().close_called = feature.run.now();
    feature.run.trace(text(publisher, " closes ", openings_.back().topic, " after ", openings_.back().last()));
    for (ReaderLedger* const reader : readers) {
        reader->flow.forget_refusal();
    }
}

void TopicLedger::on_ended(Opening::State how) {
    if (openings_.empty() || openings_.back().state != Opening::State::open) {
        return;
    }
    openings_.back().state = how;
    openings_.back().end = feature.run.now();
    for (ReaderLedger* const reader : readers) {
        reader->flow.forget_all();  // ReaderLedger::check_end() judges what has not arrived
    }
}

const Opening* TopicLedger::on_unknown_epoch(std::string_view topic, std::uint64_t epoch) {
    for (auto it = openings_.rbegin(); it != openings_.rend() && is_journaled; ++it) {
        if (it->topic == topic && (it->state == Opening::State::crashed || it->state == Opening::State::stopped)) {
            it->recovered.push_back(epoch);
            return &*it;
        }
    }
    return nullptr;
}

std::uint64_t TopicLedger::kept_from(const Opening& opening) const {
    constexpr std::size_t kOverheadMax = 128;
    std::uint64_t oldest = opening.last() + 1;
    for (std::size_t bytes = 0;
         oldest > opening.first && bytes < options.history_bytes / 2 && !opening.at(oldest - 1).is_skipped;) {
        bytes += opening.at(--oldest).size + kOverheadMax;
    }
    return oldest;
}

bool TopicLedger::is_stopping() const {
    const FaultHistory& faults = feature.run.faults();
    return faults.lasts(Fault::Kind::stop, publisher) || faults.lasts(Fault::Kind::absence, publisher);
}

const Opening* TopicLedger::find(std::string_view topic, std::optional<std::uint64_t> epoch) const {
    for (auto it = openings_.rbegin(); it != openings_.rend(); ++it) {
        if (it->topic == topic && (it->epoch == epoch.value_or(it->epoch) ||
                                   std::count(it->recovered.begin(), it->recovered.end(), *epoch) != 0)) {
            return &*it;
        }
    }
    return nullptr;
}

}  // namespace bowline::mixed
