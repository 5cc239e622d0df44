// Part of Subscribing: telling the application that its initial values are complete, and if some may be missing (R30).
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

void Subscribing::report_values(std::uint64_t id) {
    if (const auto found = subscriptions_.find(id); found != subscriptions_.end()) {
        found->second.first.reports_values = true;
    }
}

bool Subscribing::reports_values(const Feed& feed) const {
    const auto found = subscriptions_.find(feed.subscription);
    return !has_left_ && found != subscriptions_.end() && found->second.first.reports_values;
}

void Subscribing::start_values(Feed& feed, const protocol::topics::Frame& start) {
    feed.snapshot_end = (start.flags & protocol::topics::kStartSnapshot) != 0 ? word_in(start.bytes, 0) : 0;
    feed.values_token = 0;
    for (ValuesDue& due : feed.values_due) {  // their numbers are of the log before this one
        due = {.version = due.version, .is_uncertain = true};
    }
    feed.lacks_values_end = feed.lacks_values_end && reports_values(feed);
    if (feed.lacks_values_end && std::ranges::count(completing_, &feed) == 0) {
        completing_.push_back(&feed);
        look_soon();
    }
    const bool wants_values =
        feed.wants_latest || (feed.selection != nullptr && feed.selection->shared.wants_initial_values);
    if ((start.flags & protocol::topics::kStartSlotless) != 0 && wants_values && guard_.hooks.log) {
        guard_.hooks.log(protocol::LogLevel::warning,
                         fmt::format("topic '{}' has more message keys than '{}' keeps the newest message for, so "
                                     "initial values may be missing; raise 'replica_keys_max' on the replicas",
                                     std::string_view(feed.name), name_of_(feed.peer)));
    }
}

void Subscribing::add_values_due(Feed& feed, const ValuesDue& due) {
    if (reports_values(feed)) {
        feed.values_due.push_back(due);
        if (std::ranges::count(completing_, &feed) == 0) {
            completing_.push_back(&feed);
            look_soon();
        }
    }
}

void Subscribing::take_values_end(const Feed& feed, const protocol::topics::Frame& frame, std::uint64_t before,
                                  ValuesDue& due) {
    const bool waits = frame.b > before && !protocol::mutated(protocol::Mutant::r30_complete_too_early);
    due.end = std::max(due.end, waits ? frame.b : 0);
    // A node of 0.4.0 sends 0, and does not say what it lacks. Without a journal it lacks nothing.
    due.is_uncertain = due.is_uncertain || (frame.flags & protocol::topics::kValuesUncertain) != 0 ||
                       (frame.b == 0 && feed.is_journaled);
}

void Subscribing::tell_values(Feed& feed, bool is_last) {
    if (is_last && std::exchange(feed.lacks_values_end, false)) {
        feed.values_due.push_back({.is_uncertain = true});
    }
    auto due = feed.values_due.begin();
    for (; due != feed.values_due.end() && feed.has_started() && (is_last || feed.next >= due->end); ++due) {
        // With `latest`, doubt_values() decides, since the first snapshot's gaps lose no value (R18).
        const bool has_missed = due->end != 0 && !feed.wants_latest && feed.missed != due->missed;
        if (reports_values(feed)) {
            items_.push_back({.number = feed.next,
                              .second = due->version,
                              .size = due->is_uncertain || has_missed || feed.next < due->end ? 1U : 0U,
                              .label = feed.label,
                              .peer = feed.publisher,
                              .kind = Item::Kind::values_complete});
        }
    }
    feed.values_due.erase(feed.values_due.begin(), due);
}

/// A snapshot leaves out a key whose slot changes meanwhile. So only the publisher knows where the latest of all end.
void Subscribing::follow_values() {
    std::erase_if(completing_, [this](Feed* feed) {
        if (!reports_values(*feed)) {
            feed->lacks_values_end = false;
            feed->values_due.clear();
        }
        const bool may_ask = feed->lacks_values_end && feed->values_token == 0 && feed->state == Feed::State::open &&
                             feed->next >= feed->snapshot_end;
        if (may_ask && outbox_.knows_symbols(feed->peer)) {
            feed->values_token = ++last_id_;
            outbox_.send(feed->peer, {.kind = protocol::topics::FrameKind::value_request,
                                      .flags = protocol::topics::kKeysLast,
                                      .topic = feed->topic,
                                      .a = feed->values_token});
        } else if (may_ask) {
            feed->lacks_values_end = false;
            feed->values_due.push_back({.is_uncertain = true});
        }
        tell_values(*feed, false);
        return !feed->lacks_values_end && feed->values_due.empty();
    });
}

}  // namespace bowline::topics
