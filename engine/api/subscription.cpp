// The calls of subscriptions: what they check, and what they do on the owner's thread.
#include <algorithm>
#include <chrono>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "os/memory_limit.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline {

namespace {

using detail::in_quotes;
using detail::wake_for_topics;

std::string fault_of(const SubscribeOptions& options) {
    if (options.from > From::time || options.when_behind > Behind::latest) {
        return "from or when_behind is none of its enumerators";
    }
    if (options.initial_values && !options.keys) {
        return "initial_values needs keys: give some, or replace it with when_behind = latest to begin with the values "
               "of all keys";
    }
    if (options.conflate_after.count() < 0) {
        return "conflate_after is negative: give a time, or 0 for no conflation";
    }
    for (const TopicPosition& position : options.positions) {
        if (const char* const fault = protocol::topics::fault_of_name(position.topic)) {
            return "the topic " + in_quotes(position.topic) + " of a position " + fault;
        }
        if (!protocol::wire::NodeName::make(position.publisher)) {
            return "the publisher " + in_quotes(position.publisher) + " of a position is no node's name";
        }
        if (position.next == 0 || position.next >= protocol::topics::kNumberLimit) {
            return fmt::format("a position has the number {}: messages are numbered from 1 to 2^63 - 1", position.next);
        }
    }
    return "";
}

/// Empty if the node has room for these keys. `own`: the set to which they are added, if it exists.
std::string fault_of_keys(topics::SubscriberCalls subscriptions, const dataplane::topics::KeySet* own,
                          std::span<const std::uint64_t> keys) {
    const std::size_t room = protocol::topics::kKeysMax - subscriptions.key_count();
    if (keys.size() <= room) {
        return "";
    }
    dataplane::topics::KeySet added(std::pmr::new_delete_resource());
    for (const std::uint64_t key : keys) {
        added.reserve(1);
        if ((own == nullptr || !own->contains(key)) && added.insert(key) && added.size() > room) {
            return fmt::format(
                "the subscriptions of a node have at most {} message keys together; remove some, or "
                "subscribe to the whole topic",
                protocol::topics::kKeysMax);
        }
    }
    return "";
}

Error no_subscription_error() {
    return {Error::Kind::misuse, "this handle names no subscription: get one from Engine::subscribe()"};
}

/// The subscription's keys, for a call that changes them.
Result<const dataplane::topics::KeySet*> keys_to_change(detail::EngineState* engine, std::uint64_t id) {
    BOWLINE_TRY(engine != nullptr ? engine->check_running() : no_subscription_error());
    const topics::SubscriberCalls subscriptions = engine->topics.get()->subscriber_calls();
    if (engine->topics.get()->manager.is_cancelled(id)) {
        return Error{Error::Kind::misuse,
                     "cannot change the keys of a subscription that has been cancelled: subscribe again"};
    }
    const topics::Selection* const selection = subscriptions.selection_of(id);
    if (selection == nullptr || !selection->keys) {
        return Error{
            Error::Kind::misuse,
            fmt::format("cannot change the keys of {}: the subscription gets all keys; give it a list of keys, "
                        "which may be empty, when you subscribe",
                        in_quotes(subscriptions.all().at(id).pattern))};
    }
    return &*selection->keys;
}

}  // namespace

Result<Subscription> Engine::subscribe(std::string_view pattern) { return subscribe(pattern, {}); }

Result<Subscription> Engine::subscribe(std::string_view pattern, const SubscribeOptions& options) try {
    BOWLINE_TRY(detail::check_running_handle(state_.get()));
    const auto failure = [&](Error::Kind kind, const std::string& why) {
        return Error{kind, "cannot subscribe to " + in_quotes(pattern) + ": " + why};
    };
    if (const char* const fault = protocol::topics::fault_of_pattern(pattern)) {
        return failure(Error::Kind::misuse, std::string("the pattern ") + fault);
    }
    if (const std::string fault = fault_of(options); !fault.empty()) {
        return failure(Error::Kind::misuse, fault);
    }
    const Result<engine::Topics*> topics = detail::topics_of(*state_);
    if (!topics) {
        return failure(topics.error().kind, topics.error().message);
    }
    topics::TopicManager& manager = (*topics)->manager;
    const topics::SubscriberCalls subscriptions(manager);
    if (subscriptions.all().size() == topics::kSubscriptionsMax) {
        return failure(Error::Kind::misuse, "a node has at most 1024 subscriptions; cancel one, or use a wildcard");
    }
    if (const std::string fault = options.keys ? fault_of_keys(subscriptions, nullptr, *options.keys) : "";
        !fault.empty()) {
        return failure(Error::Kind::misuse, fault);
    }
    const bool conflates = options.conflate_after.count() != 0;
    topics::Interest interest{.pattern = std::string(pattern),
                              .from_first = options.from != From::now,
                              .wants_latest = conflates || options.when_behind == Behind::latest,
                              .positions = {},
                              .wants_replay = !conflates && options.when_behind == Behind::replay,
                              .keys = options.keys,
                              .wants_initial_values = options.initial_values,
                              .conflate_after = protocol::Duration::ns(options.conflate_after.count()),
                              .remembers_epochs = true};
    if (const std::string* const rival = subscriptions.find_rival(interest)) {
        const auto takes_the_keys = [&](const auto& entry) {
            const topics::Selection* const selection = subscriptions.selection_of(entry.first);
            return &entry.second.pattern == rival && *rival == pattern && selection != nullptr && selection->keys;
        };
        const bool can_add = options.keys && std::ranges::any_of(subscriptions.all(), takes_the_keys);
        return failure(Error::Kind::misuse, "a topic could also match the subscription " + in_quotes(*rival) +
                                                ", and one with keys or conflation cannot share a topic; " +
                                                (can_add ? "add the keys to that subscription, or cancel it"
                                                         : "cancel that subscription first"));
    }
    if (options.from == From::time) {
        interest.since = std::chrono::nanoseconds(options.since.time_since_epoch()).count();
    }
    for (const TopicPosition& it : options.positions) {
        interest.positions.push_back({it.publisher, it.topic, it.epoch, it.next});
    }
    const std::uint64_t id = manager.subscribe(state_->clock.now(), std::move(interest));
    wake_for_topics(*state_);
    return Subscription(state_.get(), id);
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Subscription::cancel() try {
    BOWLINE_TRY(engine_ != nullptr ? engine_->check_running() : no_subscription_error());
    engine_->topics.get()->manager.cancel(id_);
    wake_for_topics(*engine_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

std::vector<TopicPosition> Subscription::positions() const try {
    std::vector<TopicPosition> all;
    if (engine_ != nullptr && engine_->owner.is_caller()) {
        for (topics::Position& it : engine_->topics.get()->subscriber_calls().positions(id_)) {
            all.push_back({std::move(it.publisher), std::move(it.topic), it.epoch, it.next});
        }
    }
    return all;
} catch (const std::bad_alloc&) {
    return {};
}

Result<void> Subscription::hold_until_stored() try {
    BOWLINE_TRY(engine_ != nullptr ? engine_->check_running() : no_subscription_error());
    engine_->topics.get()->subscriber_calls().hold_until_stored(id_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Subscription::mark_stored(const std::vector<TopicPosition>& positions) try {
    BOWLINE_TRY(engine_ != nullptr ? detail::check_owned_handle(engine_) : no_subscription_error());
    const topics::SubscriberCalls subscriptions = engine_->topics.get()->subscriber_calls();
    const topics::Interest* const found = subscriptions.find(id_);
    if (found == nullptr || engine_->stop.has_begun()) {
        return {};
    }
    if (const topics::Interest& interest = *found; !interest.holds_until_stored) {
        return Error{Error::Kind::misuse,
                     fmt::format("cannot mark positions of {} as stored: the subscription reports each message as soon "
                                 "as it is handled; use hold_until_stored when you subscribe",
                                 in_quotes(interest.pattern))};
    }
    engine::crash_point(engine_->machine(), "mark_stored");
    bool has_progress = false;
    for (const TopicPosition& it : positions) {
        has_progress = subscriptions.mark_stored(id_, {it.publisher, it.topic, it.epoch, it.next}) || has_progress;
    }
    if (has_progress) {
        wake_for_topics(*engine_);
    }
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<std::uint64_t> Subscription::add_keys(std::span<const std::uint64_t> keys) try {
    const Result<const dataplane::topics::KeySet*> own = keys_to_change(engine_, id_);
    BOWLINE_TRY(own);
    const topics::SubscriberCalls subscriptions = engine_->topics.get()->subscriber_calls();
    if (const std::string fault = fault_of_keys(subscriptions, *own, keys); !fault.empty()) {
        return Error{Error::Kind::misuse, fmt::format("cannot add {} keys: {}", keys.size(), fault)};
    }
    const std::uint64_t version = subscriptions.add_keys(id_, keys);
    wake_for_topics(*engine_);
    return version;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Subscription::remove_keys(std::span<const std::uint64_t> keys) try {
    BOWLINE_TRY(keys_to_change(engine_, id_));
    engine_->topics.get()->subscriber_calls().remove_keys(id_, keys);
    wake_for_topics(*engine_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Subscription::report_initial_values() try {
    BOWLINE_TRY(engine_ != nullptr ? engine_->check_running() : no_subscription_error());
    const topics::SubscriberCalls subscriptions = engine_->topics.get()->subscriber_calls();
    if (const topics::Interest* const found = subscriptions.find(id_);
        found != nullptr && !found->wants_latest && !found->wants_initial_values) {
        return Error{Error::Kind::misuse,
                     fmt::format("cannot report the initial values of {}: the subscription gets none; subscribe with "
                                 "initial_values, conflate_after or when_behind = latest",
                                 in_quotes(found->pattern))};
    }
    subscriptions.report_values(id_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> Subscription::include_closed_topics() try {
    BOWLINE_TRY(engine_ != nullptr ? engine_->check_running() : no_subscription_error());
    const topics::SubscriberCalls subscriptions = engine_->topics.get()->subscriber_calls();
    if (const topics::Interest* const found = subscriptions.find(id_); found != nullptr && !found->from_first) {
        return Error{Error::Kind::misuse,
                     fmt::format("cannot include the closed topics of {}: the subscription starts now; start it at the "
                                 "first message or at a time",
                                 in_quotes(found->pattern))};
    }
    subscriptions.include_closed(id_);
    wake_for_topics(*engine_);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

bool Subscription::awaits_closed_topics() const {
    return engine_ != nullptr && engine_->owner.is_caller() &&
           engine_->topics.get()->subscriber_calls().awaits_closed(id_);
}

SubscriptionStatus Subscription::status() const {
    const topics::Selection* const selection = engine_ != nullptr && engine_->owner.is_caller()
                                                   ? engine_->topics.get()->subscriber_calls().selection_of(id_)
                                                   : nullptr;
    if (selection == nullptr) {
        return {};
    }
    return {.keys = selection->keys ? selection->keys->size() : 0,
            .filtered = selection->filtered,
            .conflated = selection->conflated};
}

}  // namespace bowline
