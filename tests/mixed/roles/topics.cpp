#include "tests/mixed/roles/topics.hpp"

#include <algorithm>
#include <utility>

namespace bowline::mixed {

TopicWriter::TopicWriter(Process& process, TopicLedger& ledger, Timetable& timetable)
    : process_(process), ledger_(ledger), timetable_(timetable), random_(ledger.feature.random.split()) {}

void TopicWriter::on_event(const Event& event) {
    if (event.kind == Event::Kind::topic_closed && ledger_.has(event.topic())) {
        end(Opening::State::closed);
        opens_ = process_.run().now() + timetable_.night;
    }
}

void TopicWriter::step() {
    const Time now = process_.run().now();
    if (now >= opens_) {
        open();
    }
    if (topic_ && ledger_.openings().back().close_called == kNever) {
        timetable_.pace.attempt(process_, [this] {
            if (is_too_fast()) {
                return true;
            }
            if (const std::uint64_t count = random_skip(); count != 0 && must(topic_.skip(count))) {
                ledger_.on_skipped(count);
                return true;
            }
            Published message = compose();
            const std::string payload = ledger_.next_payload(message);
            return ledger_.on_send(send(message, payload));
        });
        if (ledger_.is_journaled && random_.percent(2)) {  // only now and then, because asking causes a sync
            ledger_.on_synced(topic_.status().synced);
        }
    }
    if (now >= closes_) {
        must(topic_.close());
        ledger_.on_close_called();
        closes_ = kNever;
    }
    process_.wake_at(std::min(opens_, closes_));
}

SendResult TopicWriter::send(const Published& message, const std::string& payload) {
    if (!message.key) {
        return topic_.send(payload);
    }
    return message.retires_key ? topic_.retire_key(*message.key, payload) : topic_.send_keyed(*message.key, payload);
}

/// Whether another message could overwrite one that is still on its way to a healthy reader. It is then left out.
bool TopicWriter::is_too_fast() const {
    const Opening& opening = ledger_.openings().back();
    const std::uint64_t oldest = ledger_.kept_from(opening);
    const Run& run = process_.run();
    if (oldest <= opening.first) {
        return false;
    }
    const Published& since = opening.at(oldest - 1).is_skipped ? opening.at(oldest - 1) : opening.at(oldest);
    return run.now() - since.time < longest_wait(run.plan().link_delay + kWakeUp);
}

void TopicWriter::open() {
    const Run& run = process_.run();
    const std::int64_t day = run.now() / timetable_.day;
    const std::string name = ledger_.family + "." + (timetable_.has_daily_names ? std::to_string(day) : "all");
    Result<Publisher> published = process_.engine().publish(name, ledger_.options);
    if (!published && ledger_.is_journaled && run.faults().lasts(Fault::Kind::full_disk, process_.name())) {
        opens_ = run.now() + 50ms;
        return;
    }
    topic_ = must(std::move(published));
    ledger_.on_opened(topic_);
    opens_ = kNever;
    const Time evening = (day + 1) * timetable_.day;
    closes_ = evening + timetable_.night + kHoldLimit < kTrafficEnds ? evening : kNever;
}

void TopicWriter::end(Opening::State how) {
    if (topic_) {
        ledger_.on_synced(std::exchange(topic_, {}).status().synced);
        ledger_.on_ended(how);
    }
}

TopicReader::TopicReader(Process& process, ReaderLedger& ledger, const Checkpoint& from)
    : process_(process), ledger_(ledger) {
    SubscribeOptions options = ledger.options;
    options.positions = from.positions;
    subscription_ = must(process.engine().subscribe(ledger.topics.family + ".*", options));
    ledger.on_subscribed(from.readings);
}

void TopicReader::on_message(const Message& message) {
    if (ledger_.topics.has(message.topic())) {
        ledger_.on_message(message);
        on_own_message(message);
    }
}

void TopicReader::on_event(const Event& event) {
    if (ledger_.topics.has(event.topic())) {
        ledger_.on_event(event);
        on_own_event(event);
    }
}

bool TopicFeature::is_done() const {
    return std::all_of(readers_.begin(), readers_.end(), [](const ReaderLedger& reader) { return reader.is_done(); });
}

void TopicFeature::check_end() {
    for (ReaderLedger& reader : readers_) {
        reader.check_end();
        const std::deque<Opening>& openings = reader.topics.openings();
        if (!openings.empty() && openings.back().close_called != kNever && openings.back().end == kNever) {
            fail(Rule::progress, "a close never ends", openings.back().topic);
        }
    }
}

}  // namespace bowline::mixed
