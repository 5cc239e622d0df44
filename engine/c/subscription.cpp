#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/topic.h"
#include "bowline/topic.hpp"
#include "engine/c/handles.hpp"
#include "engine/state.hpp"
#include "engine/topics/long_copy.hpp"
#include "engine/topics/topics.hpp"

using bowline::c_abi::check_owner;
using bowline::c_abi::check_running;
using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::status_of;

static_assert(BOWLINE_FROM_TIME == static_cast<int>(bowline::From::time));
static_assert(BOWLINE_BEHIND_LATEST == static_cast<int>(bowline::Behind::latest));

namespace {

/// What a bowline_on_snapshot gets.
struct OfferedSnapshot : bowline_snapshot {
    bowline_engine* engine;
    mutable std::span<std::byte> unmoved;
};

bowline_status read_positions(const bowline_topic_position* given, std::size_t count,
                              std::vector<bowline::TopicPosition>& positions) {
    if (given == nullptr && count > 0) {
        return fail_null("positions");
    }
    for (const bowline_topic_position& position : std::span(given, count)) {
        if (position.publisher == nullptr || position.topic == nullptr) {
            return fail_null(position.topic == nullptr ? "a position's topic" : "a position's publisher");
        }
        positions.push_back({position.publisher, position.topic, position.epoch, position.next});
    }
    return BOWLINE_OK;
}

bowline_status read_subscribe_options(const bowline_subscribe_options* passed, bowline::SubscribeOptions& options) {
    bowline_subscribe_options given = {};
    BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::copy_options(passed, {offsetof(bowline_subscribe_options, keys)},
                                                          "bowline_subscribe_options", given));
    if (given.from > BOWLINE_FROM_TIME) {
        return fail(BOWLINE_INVALID_ARGUMENT,
                    "from: must be BOWLINE_FROM_NOW, BOWLINE_FROM_FIRST or BOWLINE_FROM_TIME");
    }
    if (given.when_behind > BOWLINE_BEHIND_LATEST) {
        return fail(BOWLINE_INVALID_ARGUMENT,
                    "when_behind: must be BOWLINE_BEHIND_REPLAY, BOWLINE_BEHIND_GAP or BOWLINE_BEHIND_LATEST");
    }
    if (given.keys == nullptr && given.key_count > 0) {
        return fail_null("keys");
    }
    if (given.keys != nullptr || given.select_by_key != 0) {
        options.keys.emplace(given.keys, given.keys + given.key_count);
    }
    options.initial_values = given.initial_values != 0;
    options.conflate_after = std::chrono::nanoseconds(given.conflate_after_ns);
    options.from = static_cast<bowline::From>(given.from);
    options.when_behind = static_cast<bowline::Behind>(given.when_behind);
    options.since = std::chrono::system_clock::time_point(std::chrono::nanoseconds(given.since_ns));
    return read_positions(given.positions, given.position_count, options.positions);
}

/// The C++ message behind `message`; nullptr, with the reason as the last error, unless its handler is running.
const bowline::Message* message_in_handler(const bowline_message* message) {
    const bowline_status status = guarded([&] {
        if (message == nullptr || message->internal == nullptr) {
            return fail_null("message");
        }
        const bowline_status owned = check_owner(bowline::c_abi::poller_of(*message));
        return owned == BOWLINE_OK ? bowline::c_abi::check_current(*message, "ask") : owned;
    });
    return status == BOWLINE_OK ? bowline::c_abi::poller_of(*message).current : nullptr;
}

/// A topic's name is a whole std::string, and so NUL-terminated.
const char* topic_or_null(std::string_view name) { return name.empty() ? nullptr : name.data(); }

void store_name(std::string_view text, char* name) {
    constexpr std::size_t kLettersMax = 63;
    if (name != nullptr) {
        name[text.copy(name, kLettersMax)] = '\0';
    }
}

int store_key(std::optional<std::uint64_t> key, std::uint64_t* out) {
    bowline::c_abi::set_number(out, key.value_or(0));
    return key ? 1 : 0;
}

int store_time(std::optional<std::chrono::system_clock::time_point> time, std::int64_t* out) {
    bowline::c_abi::set_number(out, bowline::c_abi::unix_ns_of(time));
    return time ? 1 : 0;
}

/// Runs `change` on the keys if the caller may use the subscription.
template <typename Change>
bowline_status change_keys(bowline_subscription* subscription, const std::uint64_t* keys, std::size_t count,
                           Change&& change) {
    if (subscription == nullptr || (keys == nullptr && count > 0)) {
        return fail_null(subscription == nullptr ? "subscription" : "keys");
    }
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*subscription->engine));
        return change(std::span(keys, count));
    });
}

std::uint64_t newest_subscription(const bowline_engine& engine) {
    return bowline::detail::Access::state(engine.engine).topics.get()->subscriber_calls().all().rbegin()->first;
}

bowline_status save_snapshot(bowline_engine* engine, const bowline_topic_position* position, const void* state,
                             size_t length, std::shared_ptr<const void> owner) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(position);
    BOWLINE_RETURN_IF_NULL(position->topic);
    if (state == nullptr && length > 0) {
        return fail_null("state");
    }
    BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_running(*engine));
    return status_of(engine->engine.save_snapshot_without_copy(
        {.topic = position->topic, .epoch = position->epoch, .next = position->next},
        {static_cast<const std::byte*>(state), length}, std::move(owner)));
}

}  // namespace

std::uint64_t bowline::c_abi::current_subscription(const bowline_poller& poller) {
    const detail::EngineState& engine = detail::Access::state(poller.engine->engine);
    engine::Topics* const topics = poller.group == nullptr ? engine.topics.get() : nullptr;
    if (topics == nullptr) {
        return 0;
    }
    const detail::Batch& batch = engine.owner.batch;
    const topics::Item* const run =
        topics->poll.item_of(batch.is_in_handler() ? batch.handed_out().back().buffer : poller.collected->buffer);
    return run != nullptr ? topics->subscriber_calls().subscription_of(run->label) : 0;
}

extern "C" {

bowline_status bowline_engine_subscribe(bowline_engine* engine, const char* pattern,
                                        const bowline_subscribe_options* options, bowline_subscription** subscription) {
    if (subscription != nullptr) {
        *subscription = nullptr;
    }
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(pattern);
    return guarded([&] {
        bowline::SubscribeOptions wanted;
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        if (options != nullptr) {
            BOWLINE_RETURN_UNLESS_OK(read_subscribe_options(options, wanted));
        }
        std::list<bowline_subscription> made(1);  // first, so that a failure changes nothing
        const bowline::Result<bowline::Subscription> opened = engine->engine.subscribe(pattern, wanted);
        BOWLINE_RETURN_UNLESS_OK(status_of(opened));
        if (subscription != nullptr) {
            *subscription =
                &(made.front() = {.engine = engine, .subscription = *opened, .id = newest_subscription(*engine)});
            engine->subscriptions.splice(engine->subscriptions.end(), made);
        }
        return BOWLINE_OK;
    });
}

uint64_t bowline_subscription_id(const bowline_subscription* subscription) {
    return subscription == nullptr ? 0 : subscription->id;
}

bowline_status bowline_subscription_cancel(bowline_subscription* subscription) {
    BOWLINE_RETURN_IF_NULL(subscription);
    return guarded([&] {
        bowline_engine& engine = *subscription->engine;
        BOWLINE_RETURN_UNLESS_OK(check_running(engine));
        BOWLINE_RETURN_UNLESS_OK(status_of(subscription->subscription.cancel()));
        engine.subscriptions.remove_if([&](const bowline_subscription& other) { return &other == subscription; });
        return BOWLINE_OK;
    });
}

bowline_status bowline_subscription_positions(const bowline_subscription* subscription, bowline_on_position on_position,
                                              void* context) {
    BOWLINE_RETURN_IF_NULL(subscription);
    BOWLINE_RETURN_IF_NULL(on_position);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_owner(*subscription->engine));
        for (const bowline::TopicPosition& known : subscription->subscription.positions()) {
            const bowline_topic_position out = {known.publisher.c_str(), known.topic.c_str(), known.epoch, known.next};
            on_position(context, &out);
        }
        return BOWLINE_OK;
    });
}

bowline_status bowline_subscription_hold_until_stored(bowline_subscription* subscription) {
    BOWLINE_RETURN_IF_NULL(subscription);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*subscription->engine));
        return status_of(subscription->subscription.hold_until_stored());
    });
}

bowline_status bowline_subscription_report_initial_values(bowline_subscription* subscription) {
    BOWLINE_RETURN_IF_NULL(subscription);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*subscription->engine));
        return status_of(subscription->subscription.report_initial_values());
    });
}

bowline_status bowline_subscription_include_closed_topics(bowline_subscription* subscription) {
    BOWLINE_RETURN_IF_NULL(subscription);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*subscription->engine));
        return status_of(subscription->subscription.include_closed_topics());
    });
}

int bowline_subscription_awaits_closed_topics(const bowline_subscription* subscription) {
    const bool may_ask =
        subscription != nullptr && guarded([&] { return check_owner(*subscription->engine); }) == BOWLINE_OK;
    return may_ask && subscription->subscription.awaits_closed_topics() ? 1 : 0;
}

bowline_status bowline_subscription_mark_stored(bowline_subscription* subscription,
                                                const bowline_topic_position* positions, size_t count) {
    BOWLINE_RETURN_IF_NULL(subscription);
    return guarded([&] {
        std::vector<bowline::TopicPosition> stored;
        BOWLINE_RETURN_UNLESS_OK(check_owner(*subscription->engine));
        BOWLINE_RETURN_UNLESS_OK(read_positions(positions, count, stored));
        return status_of(subscription->subscription.mark_stored(stored));
    });
}

bowline_status bowline_subscription_add_keys(bowline_subscription* subscription, const uint64_t* keys, size_t count,
                                             uint64_t* number) {
    bowline::c_abi::set_number(number, 0);
    return change_keys(subscription, keys, count, [&](std::span<const std::uint64_t> added) {
        const bowline::Result<std::uint64_t> call = subscription->subscription.add_keys(added);
        bowline::c_abi::set_number(number, call ? *call : 0);
        return status_of(call);
    });
}

bowline_status bowline_subscription_remove_keys(bowline_subscription* subscription, const uint64_t* keys,
                                                size_t count) {
    return change_keys(subscription, keys, count, [&](std::span<const std::uint64_t> removed) {
        return status_of(subscription->subscription.remove_keys(removed));
    });
}

bowline_status bowline_subscription_get_status(const bowline_subscription* subscription,
                                               bowline_subscription_status* status) {
    BOWLINE_RETURN_IF_NULL(subscription);
    BOWLINE_RETURN_IF_NULL(status);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_owner(*subscription->engine));
        const bowline::SubscriptionStatus known = subscription->subscription.status();
        return bowline::c_abi::fill(
            *status, {.size = 0, .keys = known.keys, .filtered = known.filtered, .conflated = known.conflated});
    });
}

bowline_status bowline_check_topic_name(const char* name) {
    const bowline::Result<void> valid = bowline::check_topic_name(name != nullptr ? name : "");
    return name == nullptr ? fail_null("name") : valid ? BOWLINE_OK : fail(valid.error());
}

bowline_status bowline_check_topic_pattern(const char* pattern) {
    const bowline::Result<void> valid = bowline::check_topic_pattern(pattern != nullptr ? pattern : "");
    return pattern == nullptr ? fail_null("pattern") : valid ? BOWLINE_OK : fail(valid.error());
}

int bowline_topic_matches(const char* pattern, const char* name) {
    return pattern != nullptr && name != nullptr && bowline::topic_matches(pattern, name) ? 1 : 0;
}

uint64_t bowline_symbol_key(const char* symbol, size_t length) {
    return bowline::symbol_key(symbol != nullptr ? std::string_view(symbol, length) : "");
}

const char* bowline_message_topic(const bowline_message* message) {
    const bowline::Message* const current = message_in_handler(message);
    return current == nullptr ? nullptr : topic_or_null(current->topic());
}

uint64_t bowline_message_subscription(const bowline_message* message) {
    return message_in_handler(message) == nullptr
               ? 0
               : bowline::c_abi::current_subscription(bowline::c_abi::poller_of(*message));
}

uint64_t bowline_message_epoch(const bowline_message* message) {
    const bowline::Message* const current = message_in_handler(message);
    return current == nullptr ? 0 : current->epoch();
}

int bowline_message_key(const bowline_message* message, uint64_t* key) {
    const bowline::Message* const current = message_in_handler(message);
    return store_key(current == nullptr ? std::nullopt : current->key(), key);
}

int bowline_message_is_initial_value(const bowline_message* message) {
    const bowline::Message* const current = message_in_handler(message);
    return current != nullptr && current->is_initial_value() ? 1 : 0;
}

int bowline_message_retires_key(const bowline_message* message) {
    const bowline::Message* const current = message_in_handler(message);
    return current != nullptr && current->retires_key() ? 1 : 0;
}

int bowline_message_send_time(const bowline_message* message, int64_t* time_ns) {
    const bowline::Message* const current = message_in_handler(message);
    return store_time(current == nullptr ? std::nullopt : current->send_time(), time_ns);
}

uint64_t bowline_message_submitter(const bowline_message* message, char* name) {
    const bowline::Message* const current = message_in_handler(message);
    store_name(current == nullptr ? "" : current->submitter(), name);
    return current == nullptr ? 0 : current->submission_number();
}

int bowline_message_submission_time(const bowline_message* message, int64_t* time_ns) {
    const bowline::Message* const current = message_in_handler(message);
    return store_time(current == nullptr ? std::nullopt : current->submission_time(), time_ns);
}

int bowline_message_arrival_time(const bowline_message* message, int64_t* time_ns) {
    const bowline::Message* const current = message_in_handler(message);
    return store_time(current == nullptr ? std::nullopt : current->arrival_time(), time_ns);
}

const char* bowline_event_topic(const bowline_event* event) {
    if (event == nullptr || event->peer == nullptr || event->reserved == 0 ||
        check_owner(*event->peer->engine) != BOWLINE_OK) {
        return nullptr;
    }
    return topic_or_null(bowline::Event{.peer = event->peer->peer, .topic_id = event->reserved}.topic());
}

const char* bowline_held_message_topic(const bowline_held_message* held) {
    return held == nullptr ? nullptr : topic_or_null(held->topic);
}

uint64_t bowline_held_message_subscription(const bowline_held_message* held) {
    return held == nullptr ? 0 : held->subscription;
}

uint64_t bowline_held_message_epoch(const bowline_held_message* held) { return held == nullptr ? 0 : held->epoch; }

int bowline_held_message_key(const bowline_held_message* held, uint64_t* key) {
    return store_key(held == nullptr ? std::nullopt : held->key, key);
}

int bowline_held_message_is_initial_value(const bowline_held_message* held) {
    return held != nullptr && held->is_initial_value ? 1 : 0;
}

int bowline_held_message_retires_key(const bowline_held_message* held) {
    return held != nullptr && held->retires_key ? 1 : 0;
}

int bowline_held_message_send_time(const bowline_held_message* held, int64_t* time_ns) {
    return store_time(held == nullptr ? std::nullopt : held->send_time, time_ns);
}

uint64_t bowline_held_message_submitter(const bowline_held_message* held, char* name) {
    store_name(held == nullptr ? "" : std::string_view(held->submitter), name);
    return held == nullptr ? 0 : held->submission_number;
}

int bowline_held_message_submission_time(const bowline_held_message* held, int64_t* time_ns) {
    return store_time(held == nullptr ? std::nullopt : held->submission_time, time_ns);
}

int bowline_held_message_arrival_time(const bowline_held_message* held, int64_t* time_ns) {
    return store_time(held == nullptr ? std::nullopt : held->arrival_time, time_ns);
}

bowline_status bowline_engine_save_snapshot(bowline_engine* engine, const bowline_topic_position* position,
                                            const void* state, size_t length) {
    return guarded([&] { return save_snapshot(engine, position, state, length, nullptr); });
}

bowline_status bowline_engine_save_snapshot_without_copy(bowline_engine* engine, const bowline_topic_position* position,
                                                         const void* state, size_t length,
                                                         bowline_on_release on_release, void* context) {
    BOWLINE_RETURN_IF_NULL(on_release);
    // If there is no memory for the owner, its constructor calls `on_release`.
    return guarded([&] { return save_snapshot(engine, position, state, length, {context, on_release}); });
}

bowline_status bowline_engine_report_snapshots(bowline_engine* engine, const char* topic) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(topic);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_running(*engine));
        return status_of(engine->engine.report_snapshots(topic));
    });
}

bowline_status bowline_engine_load_snapshot(bowline_engine* engine, const char* topic, bowline_on_snapshot on_snapshot,
                                            void* context) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(topic);
    BOWLINE_RETURN_IF_NULL(on_snapshot);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_running(*engine));
        bowline::Result<std::optional<bowline::Snapshot>> loaded = engine->engine.load_snapshot(topic);
        if (loaded && *loaded) {
            auto& [position, state] = **loaded;
            const OfferedSnapshot out = {
                {.size = sizeof(bowline_snapshot),
                 .position = {position.publisher.c_str(), position.topic.c_str(), position.epoch, position.next},
                 .state = state.data(),
                 .length = state.size()},
                engine,
                state};
            on_snapshot(context, &out);
        }
        return status_of(loaded);
    });
}

bowline_status bowline_snapshot_move_state(const bowline_snapshot* snapshot, void* to) {
    BOWLINE_RETURN_IF_NULL(snapshot);
    return guarded([&] {
        const auto& offered = static_cast<const OfferedSnapshot&>(*snapshot);
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::check_running(*offered.engine));
        const auto& state = *bowline::detail::Access::pointer(offered.engine->engine);
        bowline::engine::LongCopy copy(*state.runtime->workers, state.config);
        if (to == nullptr) {
            copy.keep_alive();
        } else if (offered.unmoved.size() == offered.length) {
            copy.move(std::exchange(offered.unmoved, {}), static_cast<std::byte*>(to));
        } else {
            return status_of(bowline::Result<void>(bowline::Error{
                bowline::Error::Kind::misuse, "the snapshot's state has been moved already: load the snapshot again"}));
        }
        return BOWLINE_OK;
    });
}

}  // extern "C"

void bowline_event_discard(const bowline_event* event) {
    if (event != nullptr && event->peer != nullptr) {
        bowline::detail::log_discarded({.kind = static_cast<bowline::Event::Kind>(event->kind),
                                        .peer = event->peer->peer,
                                        .first = event->first,
                                        .last = event->last,
                                        .certainty = static_cast<bowline::Certainty>(event->certainty),
                                        .topic_id = event->reserved});
    }
}
