#include "topics/subscribe/value_reports.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

void ValueReports::list(Feed& feed) {
    if (std::ranges::count(completing_, &feed) == 0) {
        completing_.push_back(&feed);
        feeds_.look_soon();
    }
}

void ValueReports::on_started(Feed& feed, const StartFrame& start) {
    feed.values.on_started(start.snapshot_end);
    if (feed.values.lacks_end() && !subscriptions_.reports_values(feed.subscription())) {
        feed.values.on_settled();
    } else if (feed.values.lacks_end()) {
        list(feed);
    }
    const bool wants_values =
        feed.position.wants_latest() || (feed.selection() != nullptr && feed.selection()->shared.wants_initial_values);
    if (start.has_slotless_keys && wants_values && node_.guard.hooks.log) {
        node_.guard.hooks.log(
            protocol::LogLevel::warning,
            fmt::format("topic '{}' has message keys for which '{}' does not keep the newest message, so "
                        "initial values may be missing; raise {}",
                        std::string_view(feed.name), node_.name_of(feed.peer()),
                        feed.is_replicated ? "'replica_keys_max' or 'replica_keyed_message_max' on the replicas"
                                           : "its keys_max or keyed_message_max"));
    }
}

void ValueReports::add_due(Feed& feed, const ValuesDue& due) {
    if (subscriptions_.reports_values(feed.subscription())) {
        feed.values.add_due(due);
        list(feed);
    }
}

bool ValueReports::on_values_end(Feed& feed, const ValuesEndFrame& frame) {
    if (!feed.values.has_asked_with(frame.token)) {
        return false;
    }
    ValuesDue due;
    take_end(feed, frame, 0, due);
    feed.values.on_settled();
    add_due(feed, due);
    return true;
}

void ValueReports::take_end(const Feed& feed, const ValuesEndFrame& frame, std::uint64_t before, ValuesDue& due) {
    const bool waits = frame.end > before && !protocol::mutated("r30_complete_too_early");
    due.end = std::max(due.end, waits ? frame.end : 0);
    // A node of 0.4.0 sends 0, and does not say what it lacks. Without a journal it lacks nothing.
    due.is_uncertain = due.is_uncertain || frame.is_uncertain || (frame.end == 0 && feed.is_journaled());
}

void ValueReports::tell(Feed& feed, bool is_last) {
    if (is_last) {
        feed.values.give_up();
    }
    const std::span<const ValuesDue> all = feed.values.due();
    auto due = all.begin();
    for (; due != all.end() && feed.has_started() && (is_last || feed.next() >= due->end); ++due) {
        // With `latest`, Feed::doubt_values() decides, since the first snapshot's gaps lose no value (R18).
        const bool has_missed = due->end != 0 && !feed.position.wants_latest() && feed.counts().missed != due->missed;
        if (subscriptions_.reports_values(feed.subscription())) {
            node_.items.push_back({.number = feed.next(),
                                   .second = due->version,
                                   .size = due->is_uncertain || has_missed || feed.next() < due->end ? 1U : 0U,
                                   .label = feed.label,
                                   .peer = feed.publisher,
                                   .kind = Item::Kind::values_complete});
        }
    }
    feed.values.on_told(due - all.begin());
}

/// A snapshot leaves out a key whose slot changes meanwhile. So only the publisher knows where the latest of all end.
void ValueReports::serve() {
    std::erase_if(completing_, [this](Feed* feed) {
        if (!subscriptions_.reports_values(feed->subscription())) {
            feed->values.on_unwanted();
        }
        const bool may_ask = feed->values.state() == FeedValues::State::unasked && feed->state() == Feed::State::open &&
                             feed->next() >= feed->values.snapshot_end();
        if (may_ask && node_.outbox.knows_symbols(feed->peer())) {
            const std::uint64_t token = subscriptions_.next_serial();
            feed->values.on_asked(token);
            node_.outbox.send(feed->peer(), ValueRequestFrame{.topic = feed->topic(), .token = token, .is_last = true});
        } else if (may_ask) {
            feed->values.give_up();
        }
        tell(*feed, false);
        return feed->values.is_complete();
    });
}

void ValueReports::check_invariants() const {
    for (const Feed& feed : feeds_.all()) {
        const auto times = std::ranges::count(completing_, &feed);
        BOWLINE_CHECK(times == 1 || (times == 0 && feed.values.due().empty()));
    }
}

}  // namespace bowline::topics
