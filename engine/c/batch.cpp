#include "bowline/batch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/api/peer_group.hpp"
#include "engine/c/batch_names.hpp"
#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"

using bowline::c_abi::check_may_poll;
using bowline::c_abi::check_outside_handler;
using bowline::c_abi::fail_null;
using bowline::c_abi::set_number;
using bowline::detail::Access;

struct bowline_batch {  // NOLINT(readability-identifier-naming): named by the C API
    /// Forgets what has been taken, and keeps the memory.
    static bowline_batch& ready(void* context) {
        bowline_batch& batch = *static_cast<bowline_batch*>(context);
        if (std::exchange(batch.is_taken, false)) {
            batch.items.clear();
            batch.entries.clear();
            batch.payloads.clear();
            batch.details.clear();
            batch.submission_times.clear();
        }
        return batch;
    }
    static void on_message(void* context, const bowline_message* message) {
        bowline_batch& batch = ready(context);
        const auto* const bytes = static_cast<const std::byte*>(message->data);
        batch.payloads.insert(batch.payloads.end(), bytes, bytes + message->length);
        const bowline::Message& part = *bowline::c_abi::poller_of(*message).current;
        if (const std::string_view topic = part.topic(); !topic.empty()) {
            return batch.add_published(*message, part, batch.names.number_of_topic(topic));
        }
        const int32_t kind = !part.is_first() ? -3 : part.remaining() != 0 ? -2 : -1;
        batch.items.push_back(
            {message->peer, message->number, part.remaining(), static_cast<uint32_t>(message->length), kind, 0, 0});
    }
    static void on_message_as_entry(void* context, const bowline_message* message) {
        bowline_batch& batch = ready(context);
        const bowline_poller& poller = bowline::c_abi::poller_of(*message);
        const bowline::Message& known = *poller.current;
        bowline_batch_entry entry = {};
        entry.peer = message->peer;
        entry.first = entry.last = message->number;
        entry.offset = batch.payloads.size();
        entry.length = static_cast<uint32_t>(message->length);
        entry.kind = BOWLINE_BATCH_MESSAGE;
        entry.arrival_time_ns = bowline::c_abi::unix_ns_of(known.arrival_time());
        if (const std::string_view topic = known.topic(); !topic.empty()) {
            batch.describe_published(known, topic, entry);
            entry.subscription = bowline::c_abi::current_subscription(poller);
        } else {
            entry.remaining = static_cast<uint32_t>(known.remaining());
            entry.flags = known.is_first() ? 0 : uint32_t{BOWLINE_BATCH_LATER_FRAGMENT};
        }
        const auto* const bytes = static_cast<const std::byte*>(message->data);
        batch.payloads.insert(batch.payloads.end(), bytes, bytes + message->length);
        batch.entries.push_back(entry);
    }
    static void on_event_as_entry(void* context, const bowline_event* event) {
        bowline_batch& batch = ready(context);
        const char* const topic = bowline_event_topic(event);
        bowline_batch_entry entry = {};
        entry.peer = event->peer;
        entry.first = event->first;
        entry.last = event->last;
        entry.kind = static_cast<int32_t>(event->kind);
        entry.topic = topic != nullptr ? batch.names.number_of_topic(topic) : 0;
        entry.certainty = event->certainty;
        entry.down = event->down;
        batch.entries.push_back(entry);
    }
    static void on_message_with_detail(void* context, const bowline_message* message) {
        const bowline::Message& known = *bowline::c_abi::poller_of(*message).current;
        const bowline_batch_detail detail = {
            .send_time_ns = bowline::c_abi::unix_ns_of(known.send_time()),
            .arrival_time_ns = bowline::c_abi::unix_ns_of(known.arrival_time()),
            .flags = known.is_initial_value() ? uint64_t{BOWLINE_BATCH_INITIAL_VALUE} : 0,
            .submission_number = known.submission_number(),
            .submitter = 0};
        if (detail.send_time_ns == 0 && detail.arrival_time_ns == 0 && detail.flags == 0) {
            return on_message(context, message);
        }
        bowline_batch& batch = ready(context);
        batch.details.resize(batch.items.size() + 1);  // first, so that no item is left without its detail
        on_message(context, message);
        batch.details.back() = detail;
        batch.details.back().flags |= known.retires_key() ? uint64_t{BOWLINE_BATCH_RETIRES_KEY} : 0;
        if (detail.submission_number != 0) {
            batch.details.back().submitter = batch.names.number_of(known.submitter());
        }
    }
    static void on_event(void* context, const bowline_event* event) {
        bowline_batch& batch = ready(context);
        const char* const topic = bowline_event_topic(event);
        bowline_batch_item item{event->peer,      event->first, event->last, 0, static_cast<int32_t>(event->kind),
                                event->certainty, event->down};
        // The Python package of 0.3.0 takes `down` for a bowline_down in every event that it does not know.
        if (topic != nullptr && event->kind >= BOWLINE_EVENT_TOPIC_ENDED) {
            item.down = event->certainty;
            item.certainty = batch.names.number_of_topic(topic);
        } else if (topic != nullptr && event->kind >= BOWLINE_EVENT_SUBSCRIPTION_DENIED) {
            item.last = batch.names.number_of_topic(topic);
        } else if (topic != nullptr) {
            item.down = batch.names.number_of_topic(topic);
        }
        batch.items.push_back(item);
    }
    void add_published(const bowline_message& message, const bowline::Message& known, uint32_t topic) {
        const std::optional<uint64_t> key = known.key();
        const uint64_t epoch = known.epoch();
        items.push_back({message.peer, message.number, key.value_or(0), static_cast<uint32_t>(message.length),
                         (key ? -5 : -4) - 256 * static_cast<int32_t>(topic), static_cast<uint32_t>(epoch),
                         static_cast<uint32_t>(epoch >> 32U)});
    }
    void describe_published(const bowline::Message& known, std::string_view topic, bowline_batch_entry& entry) {
        const std::optional<uint64_t> key = known.key();
        entry.key = key.value_or(0);
        entry.flags = (key ? uint32_t{BOWLINE_BATCH_KEYED} : 0) |
                      (known.is_initial_value() ? uint32_t{BOWLINE_BATCH_INITIAL_VALUE} : 0);
        entry.epoch = known.epoch();
        entry.send_time_ns = bowline::c_abi::unix_ns_of(known.send_time());
        entry.flags |= key && entry.send_time_ns != 0 && known.retires_key() ? uint32_t{BOWLINE_BATCH_RETIRES_KEY} : 0;
        entry.submission_number = known.submission_number();
        entry.submitter = entry.submission_number != 0 ? names.number_of(known.submitter()) : 0;
        if (const auto submitted = entry.submission_number != 0 ? known.submission_time() : std::nullopt) {
            submission_times.resize(entries.size());
            submission_times.push_back(bowline::c_abi::unix_ns_of(submitted));
        }
        entry.topic = names.number_of_topic(topic);
    }
    [[nodiscard]] bool has_entries() const { return handler.on_event == on_event_as_entry; }
    [[nodiscard]] std::size_t count() const { return has_entries() ? entries.size() : items.size(); }

    bowline_handler handler = {sizeof(bowline_handler), this, on_message, on_event};
    std::vector<bowline_batch_item> items;
    std::vector<bowline_batch_entry> entries;  ///< instead of `items` and `details`
    std::vector<std::byte> payloads;
    std::vector<bowline_batch_detail> details;  ///< until it is taken, only up to the last item that has one
    std::vector<int64_t> submission_times;      ///< up to the last entry that has one
    bool is_taken = false;
    bowline::c_abi::BatchNames names;
};

namespace {

bool is_unicast_item(const bowline::detail::Item& item) {
    return item.number != 0 ? item.message().topic().empty() : item.event().topic_id == 0;
}

/// The items of topics come last, so a second collection with a lower limit leaves them out.
const bowline::detail::Batch* collect_without_topics(bowline::detail::EngineState& engine, size_t limit) {
    const bowline::detail::Batch* const all = bowline::detail::collect(engine, limit);
    if (all == nullptr || all->items().empty() || is_unicast_item(all->items().back())) {
        return all;
    }
    const auto unicast = static_cast<size_t>(std::ranges::count_if(all->items(), is_unicast_item));
    bowline::detail::put_back_collected(engine, 0);
    return bowline::detail::collect(engine, unicast);
}

/// `collected` comes from `source`, the state of an engine or a group that the caller may poll.
template <typename Source>
bowline_status copy_into(bowline_batch& batch, const bowline::detail::Batch* collected, Source& source,
                         bowline_poller& poller, size_t* count) {
    if (collected == nullptr) {  // another thread has been the first to poll the group
        return bowline::c_abi::fail(BOWLINE_WRONG_THREAD, "wrong thread: collect on the thread that polls");
    }
    bowline::c_abi::Adapter adapter(poller, &batch.handler);
    const std::span<const bowline::detail::Item> items = collected->items();
    const std::size_t items_before = bowline_batch::ready(&batch).count();
    const std::size_t bytes_before = batch.payloads.size();
    for (const bowline::detail::Item& item : items) {
        poller.collected = &item;
        bowline::detail::hand_over(item, adapter);
    }
    if (batch.count() != items_before + items.size()) {  // no memory for the copy
        batch.has_entries() ? batch.entries.resize(items_before) : batch.items.resize(items_before);
        batch.payloads.resize(bytes_before);
        batch.details.resize(std::min(batch.details.size(), items_before));
        batch.submission_times.resize(std::min(batch.submission_times.size(), items_before));
        bowline::detail::put_back_collected(source);
        return bowline::c_abi::fail_no_memory();
    }
    set_number(count, items.size());
    return BOWLINE_OK;
}

/// `send` takes a message's bytes, their length and where to put its number.
template <typename Send>
bowline_status send_each(const void* data, const size_t* lengths, size_t count, size_t* accepted, uint64_t* last_number,
                         Send send) {
    if (accepted == nullptr || last_number == nullptr || (lengths == nullptr && count > 0)) {
        return fail_null(accepted == nullptr ? "accepted" : last_number == nullptr ? "last_number" : "lengths");
    }
    const auto* at = static_cast<const std::byte*>(data);
    *last_number = 0;
    for (*accepted = 0; *accepted < count; ++*accepted) {
        uint64_t number = 0;
        BOWLINE_RETURN_UNLESS_OK(send(at, lengths[*accepted], &number));
        *last_number = number;
        at += lengths[*accepted];
    }
    return BOWLINE_OK;
}

}  // namespace

bowline_status bowline_batch_create(bowline_batch** batch) {
    BOWLINE_RETURN_IF_NULL(batch);
    return bowline::c_abi::guarded([&] {
        *batch = new bowline_batch;
        return BOWLINE_OK;
    });
}

void bowline_batch_destroy(bowline_batch* batch) { delete batch; }

bowline_status bowline_batch_enable_details(bowline_batch* batch) {
    BOWLINE_RETURN_IF_NULL(batch);
    if (!batch->has_entries()) {
        batch->handler.on_message = bowline_batch::on_message_with_detail;
    }
    return BOWLINE_OK;
}

bowline_status bowline_batch_enable_entries(bowline_batch* batch) {
    BOWLINE_RETURN_IF_NULL(batch);
    if (!batch->is_taken && !batch->items.empty()) {
        return bowline::c_abi::fail(BOWLINE_WRONG_STATE, "the batch has items: take them first");
    }
    batch->handler.on_message = bowline_batch::on_message_as_entry;
    batch->handler.on_event = bowline_batch::on_event_as_entry;
    return BOWLINE_OK;
}

const bowline_handler* bowline_batch_handler(bowline_batch* batch) {
    return batch != nullptr ? &batch->handler : nullptr;
}

bowline_status bowline_batch_take(bowline_batch* batch, bowline_batch_content* content) {
    BOWLINE_RETURN_IF_NULL(batch);
    BOWLINE_RETURN_IF_NULL(content);
    bowline_batch::ready(batch);
    if (!batch->details.empty()) {
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::guarded([&] {
            batch->details.resize(batch->items.size());
            return BOWLINE_OK;
        }));
    }
    const bowline_status status = bowline::c_abi::fill(
        *content, {0, batch->has_entries() ? nullptr : batch->items.data(), batch->count(), batch->payloads.data(),
                   batch->payloads.size(), batch->details.data(), batch->details.size(), batch->entries.data(),
                   sizeof(bowline_batch_entry), batch->submission_times.data(), batch->submission_times.size()});
    batch->is_taken = status == BOWLINE_OK;
    return status;
}

const char* bowline_batch_topic(const bowline_batch* batch, uint32_t number) {
    return batch != nullptr ? batch->names.text_of(number) : nullptr;
}

bowline_status bowline_engine_collect(bowline_engine* engine, bowline_batch* batch, size_t limit, size_t* count) {
    set_number(count, 0);
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(batch);
    return bowline::c_abi::guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_may_poll(*engine));
        bowline::detail::EngineState& state = *Access::pointer(engine->engine);
        return copy_into(*batch, bowline::detail::collect(state, limit), state, engine->owner, count);
    });
}

bowline_status bowline_engine_collect_unicast(bowline_engine* engine, bowline_batch* batch, size_t limit,
                                              size_t* count) {
    set_number(count, 0);
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(batch);
    return bowline::c_abi::guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_may_poll(*engine));
        bowline::detail::EngineState& state = *Access::pointer(engine->engine);
        return copy_into(*batch, collect_without_topics(state, limit), state, engine->owner, count);
    });
}

bowline_status bowline_engine_confirm(bowline_engine* engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    return bowline::c_abi::guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_may_poll(*engine));
        bowline::detail::confirm(*Access::pointer(engine->engine));
        return BOWLINE_OK;
    });
}

size_t bowline_engine_put_back(bowline_engine* engine, size_t count) {
    return engine != nullptr && check_may_poll(*engine) == BOWLINE_OK
               ? bowline::detail::put_back_collected(*Access::pointer(engine->engine), count)
               : 0;
}

bowline_status bowline_group_collect(bowline_group* group, bowline_batch* batch, size_t limit, size_t* count) {
    set_number(count, 0);
    BOWLINE_RETURN_IF_NULL(group);
    BOWLINE_RETURN_IF_NULL(batch);
    return bowline::c_abi::guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(group->poller));
        auto& state = *Access::pointer(group->group);
        return copy_into(*batch, bowline::detail::collect(state, limit), state, group->poller, count);
    });
}

bowline_status bowline_group_confirm(bowline_group* group) {
    BOWLINE_RETURN_IF_NULL(group);
    BOWLINE_RETURN_UNLESS_OK(check_outside_handler(group->poller));
    bowline::detail::confirm(*Access::pointer(group->group));
    return BOWLINE_OK;
}

size_t bowline_group_put_back(bowline_group* group, size_t count) {
    return group != nullptr && check_outside_handler(group->poller) == BOWLINE_OK
               ? bowline::detail::put_back_collected(*Access::pointer(group->group), count)
               : 0;
}

bowline_status bowline_peer_send_batch(bowline_peer* peer, const void* data, const size_t* lengths, size_t count,
                                       size_t* accepted, uint64_t* last_number) {
    return send_each(data, lengths, count, accepted, last_number,
                     [&](auto... message) { return bowline_peer_send(peer, message...); });
}

bowline_status bowline_publisher_send_batch(bowline_publisher* publisher, const void* data, const size_t* lengths,
                                            size_t count, size_t* accepted, uint64_t* last_number) {
    return send_each(data, lengths, count, accepted, last_number,
                     [&](auto... message) { return bowline_publisher_send(publisher, message...); });
}

bowline_status bowline_publisher_send_keyed_batch(bowline_publisher* publisher, const uint64_t* keys, const void* data,
                                                  const size_t* lengths, size_t count, size_t* accepted,
                                                  uint64_t* last_number) {
    return send_each(data, lengths, count, accepted, last_number, [&](auto... message) {
        return keys != nullptr ? bowline_publisher_send_keyed(publisher, keys[*accepted], message...)
                               : fail_null("keys");
    });
}
