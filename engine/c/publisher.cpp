#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/topic.h"
#include "bowline/topic.hpp"
#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "protocol/topics/notices.hpp"

using bowline::c_abi::check_owner;
using bowline::c_abi::check_running;
using bowline::c_abi::fail;
using bowline::c_abi::fail_null;
using bowline::c_abi::guarded;
using bowline::c_abi::set_number;
using bowline::c_abi::status_of;

static_assert(BOWLINE_DELIVER_SYNCED == static_cast<int>(bowline::Deliver::synced));

namespace {

/// Released programs compare the `size` of the public struct with their own, so it cannot grow.
struct WholeSubscriberStatus {
    bowline_subscriber_status status;
    uint64_t missed;
};

bowline_status read_publish_options(const bowline_publish_options* passed, bowline::PublishOptions& options) {
    bowline_publish_options given = {};
    BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::copy_options(
        passed, {offsetof(bowline_publish_options, timestamps), offsetof(bowline_publish_options, expire_after_ns)},
        "bowline_publish_options", given));
    if (given.deliver > BOWLINE_DELIVER_SYNCED) {
        return fail(BOWLINE_INVALID_ARGUMENT, "deliver: must be BOWLINE_DELIVER_AT_ONCE or BOWLINE_DELIVER_SYNCED");
    }
    if (given.reserved != 0 || given.reserved_2 != 0) {
        return fail(BOWLINE_INVALID_ARGUMENT, "reserved: must be 0");
    }
    if (given.hold_for == nullptr && given.hold_for_count > 0) {
        return fail_null("hold_for");
    }
    const std::optional<std::vector<std::string_view>> names =
        bowline::c_abi::read_names(given.hold_for, given.hold_for_count);
    if (!names) {
        return fail_null("a name in hold_for");
    }
    const auto set_unless_zero = []<typename T>(T& option, T value) { option = value != T() ? value : option; };
    options.hold_for.assign(names->begin(), names->end());
    options.hold_for_all = given.hold_for_all != 0;
    options.timestamps = given.timestamps != 0;
    options.restore_latest = given.restore_latest != 0;
    options.submit = given.submit != 0;
    options.expire_after = std::chrono::nanoseconds(given.expire_after_ns);
    options.service = given.service != nullptr ? given.service : "";
    options.deliver = static_cast<bowline::Deliver>(given.deliver);
    set_unless_zero(options.history_bytes, given.history_bytes);
    set_unless_zero(options.hold_limit, std::chrono::nanoseconds(given.hold_limit_ns));
    set_unless_zero(options.keys_max, given.keys_max);
    set_unless_zero(options.keyed_message_max, given.keyed_message_max);
    set_unless_zero(options.subscribers_max, given.subscribers_max);
    return BOWLINE_OK;
}

bowline_status status_in_topic(const bowline_publisher& publisher, bowline::SendStatus status, std::size_t size = 0) {
    return status_of(publisher.publisher, status, size);
}

template <bool kRetiresKey = false>
bowline_status publish_message(bowline_publisher* publisher, std::optional<std::uint64_t> key, const void* data,
                               std::size_t length, std::uint64_t* number) {
    if (publisher == nullptr || (data == nullptr && length > 0)) {
        set_number(number, 0);
        return fail_null(publisher == nullptr ? "publisher" : "data");
    }
    return guarded([&] {
        const std::span bytes(static_cast<const std::byte*>(data), length);
        const bowline::SendResult sent = !key          ? publisher->publisher.send(bytes)
                                         : kRetiresKey ? publisher->publisher.retire_key(*key, bytes)
                                                       : publisher->publisher.send_keyed(*key, bytes);
        if (sent.status != bowline::SendStatus::wrong_thread) {  // otherwise the claim is another thread's
            publisher->claim.reset();
        }
        set_number(number, sent.number);
        return status_in_topic(*publisher, sent.status, length);
    });
}

bowline_status claim_in_log(bowline_publisher* publisher, std::optional<std::uint64_t> key, std::size_t length,
                            void** data) {
    BOWLINE_RETURN_IF_NULL(data);
    *data = nullptr;
    BOWLINE_RETURN_IF_NULL(publisher);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_owner(*publisher->engine));
        bowline::SendStatus why = bowline::SendStatus::closed;
        publisher->claim = key ? publisher->publisher.try_claim_keyed(*key, length, &why)
                               : publisher->publisher.try_claim(length, &why);
        if (!publisher->claim) {
            return status_in_topic(*publisher, why, length);
        }
        *data = publisher->claim->bytes().data();
        return BOWLINE_OK;
    });
}

/// Runs `body` if the caller may use the publisher.
template <typename Body>
bowline_status while_publishing(const bowline_publisher* publisher, Body&& body) {
    BOWLINE_RETURN_IF_NULL(publisher);
    BOWLINE_RETURN_UNLESS_OK(check_running(*publisher->engine));
    return guarded(body);
}

}  // namespace

extern "C" {

bowline_status bowline_engine_publish(bowline_engine* engine, const char* name, const bowline_publish_options* options,
                                      bowline_publisher** publisher) {
    BOWLINE_RETURN_IF_NULL(publisher);
    *publisher = nullptr;
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(name);
    return guarded([&] {
        bowline::PublishOptions wanted;
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        if (options != nullptr) {
            BOWLINE_RETURN_UNLESS_OK(read_publish_options(options, wanted));
        }
        std::list<bowline_publisher> made(1);  // first, so that a failure changes nothing
        const bowline::Result<bowline::Publisher> opened = engine->engine.publish(name, wanted);
        BOWLINE_RETURN_UNLESS_OK(status_of(opened));
        made.front().engine = engine;
        made.front().publisher = *opened;
        *publisher = &made.front();
        engine->publishers.splice(engine->publishers.end(), made);
        return BOWLINE_OK;
    });
}

bowline_status bowline_publisher_send(bowline_publisher* publisher, const void* data, size_t length, uint64_t* number) {
    return publish_message(publisher, std::nullopt, data, length, number);
}

bowline_status bowline_publisher_send_keyed(bowline_publisher* publisher, uint64_t key, const void* data, size_t length,
                                            uint64_t* number) {
    return publish_message(publisher, key, data, length, number);
}

bowline_status bowline_publisher_retire_key(bowline_publisher* publisher, uint64_t key, const void* data, size_t length,
                                            uint64_t* number) {
    return publish_message<true>(publisher, key, data, length, number);
}

bowline_status bowline_publisher_send_with_ingest_events(bowline_publisher* publisher, const void* data, size_t length,
                                                         const bowline_event* const* events, size_t count,
                                                         uint64_t* number) {
    set_number(number, 0);
    BOWLINE_RETURN_IF_NULL(publisher);
    if ((data == nullptr && length > 0) || (events == nullptr && count > 0)) {
        return fail_null(events == nullptr && count > 0 ? "events" : "data");
    }
    return guarded([&] {
        std::array<bowline::Event, 5> copies{};  // one too many, so that the call refuses more
        const std::span given = std::span(copies).first(std::min(count, copies.size()));
        for (std::size_t i = 0; i != given.size(); ++i) {
            if (events[i] == nullptr) {
                return fail_null("an event");
            }
            if (events[i]->kind <= BOWLINE_EVENT_FEED_INCOMPLETE) {  // otherwise it keeps a kind that is refused
                given[i].kind = static_cast<bowline::Event::Kind>(events[i]->kind);
            }
            given[i].first = events[i]->first;
            given[i].last = events[i]->last;
        }
        const bowline::Result<bowline::SendResult> sent =
            publisher->publisher.send_with_ingest_events({static_cast<const std::byte*>(data), length}, given);
        BOWLINE_RETURN_UNLESS_OK(status_of(sent));
        if (sent->status != bowline::SendStatus::wrong_thread) {  // otherwise the claim is another thread's
            publisher->claim.reset();
        }
        set_number(number, sent->number);
        return status_in_topic(*publisher, sent->status, length + bowline::protocol::topics::Notices::kBytes);
    });
}

bowline_status bowline_publisher_try_claim(bowline_publisher* publisher, size_t length, void** data) {
    return claim_in_log(publisher, std::nullopt, length, data);
}

bowline_status bowline_publisher_try_claim_keyed(bowline_publisher* publisher, uint64_t key, size_t length,
                                                 void** data) {
    return claim_in_log(publisher, key, length, data);
}

bowline_status bowline_publisher_commit(bowline_publisher* publisher, uint64_t* number) {
    set_number(number, 0);
    return while_publishing(publisher, [&] {
        if (!publisher->claim) {
            return fail(BOWLINE_WRONG_STATE,
                        "there is no claim: none was granted, or it has ended with a send or a claim on this topic; "
                        "claim again");
        }
        const bowline::SendResult sent = publisher->claim->commit();
        publisher->claim.reset();
        set_number(number, sent.number);
        return status_in_topic(*publisher, sent.status);
    });
}

bowline_status bowline_publisher_abandon(bowline_publisher* publisher) {
    BOWLINE_RETURN_IF_NULL(publisher);
    BOWLINE_RETURN_UNLESS_OK(check_owner(*publisher->engine));
    publisher->claim.reset();
    return BOWLINE_OK;
}

bowline_status bowline_publisher_transmit(bowline_publisher* publisher) {
    return while_publishing(publisher, [&] {
        publisher->publisher.transmit();
        return BOWLINE_OK;
    });
}

bowline_status bowline_publisher_request_sync(bowline_publisher* publisher) {
    BOWLINE_RETURN_IF_NULL(publisher);
    if (bowline::detail::is_inherited()) {
        return check_owner(*publisher->engine);
    }
    publisher->publisher.request_sync();
    return BOWLINE_OK;
}

bowline_status bowline_publisher_close(bowline_publisher* publisher) {
    return while_publishing(publisher, [&] {
        BOWLINE_RETURN_UNLESS_OK(status_of(publisher->publisher.close()));
        publisher->claim.reset();
        return BOWLINE_OK;
    });
}

bowline_status bowline_publisher_withdraw(bowline_publisher* publisher, uint64_t first, uint64_t last) {
    return while_publishing(publisher, [&] { return status_of(publisher->publisher.withdraw(first, last)); });
}

bowline_status bowline_publisher_set_cause(bowline_publisher* publisher, uint64_t cause) {
    return while_publishing(publisher, [&] { return status_of(publisher->publisher.set_cause(cause)); });
}

bowline_status bowline_publisher_set_input(bowline_publisher* publisher, const char* topic) {
    BOWLINE_RETURN_IF_NULL(topic);
    return while_publishing(publisher, [&] { return status_of(publisher->publisher.set_input(topic)); });
}

int bowline_publisher_is_committed(const bowline_publisher* publisher, uint64_t number) {
    return publisher != nullptr && publisher->publisher.is_committed(number) ? 1 : 0;
}

bowline_status bowline_publisher_open_sender(bowline_publisher* publisher, size_t queue_bytes,
                                             bowline_sender** sender) {
    BOWLINE_RETURN_IF_NULL(sender);
    *sender = nullptr;
    return while_publishing(publisher, [&] {
        bowline::Result<bowline::Sender> opened =
            queue_bytes == 0 ? publisher->publisher.open_sender() : publisher->publisher.open_sender(queue_bytes);
        BOWLINE_RETURN_UNLESS_OK(status_of(opened));
        *sender = new bowline_sender{*std::move(opened)};
        return BOWLINE_OK;
    });
}

const char* bowline_publisher_name(const bowline_publisher* publisher) {
    return publisher == nullptr ? nullptr : publisher->publisher.name().data();  // a whole std::string: NUL-terminated
}

uint64_t bowline_publisher_epoch(const bowline_publisher* publisher) {
    return publisher == nullptr ? 0 : publisher->publisher.epoch();
}

size_t bowline_publisher_message_max(const bowline_publisher* publisher) {
    return publisher == nullptr ? 0 : publisher->publisher.message_max();
}

bowline_status bowline_publisher_get_submitter_status(const bowline_publisher* publisher,
                                                      bowline_submitter_status* status) {
    BOWLINE_RETURN_IF_NULL(publisher);
    BOWLINE_RETURN_IF_NULL(status);
    if (bowline::detail::is_inherited()) {
        return check_owner(*publisher->engine);
    }
    if (status->size < sizeof *status) {  // see bowline_peer_get_status()
        status->size = std::min(status->size, offsetof(bowline_submitter_status, is_first_uncertain));
    }
    const bowline::SubmitterStatus known = publisher->publisher.submitter_status();
    return bowline::c_abi::fill(*status, {.size = 0,
                                          .first = known.first,
                                          .committed = known.committed,
                                          .leader = known.leader ? known.leader.name().data() : nullptr,
                                          .is_first_uncertain = known.is_first_uncertain ? 1U : 0U,
                                          .reserved = 0});
}

bowline_status bowline_publisher_get_status(const bowline_publisher* publisher, bowline_publisher_status* status) {
    BOWLINE_RETURN_IF_NULL(publisher);
    BOWLINE_RETURN_IF_NULL(status);
    if (bowline::detail::is_inherited()) {
        return check_owner(*publisher->engine);
    }
    const bowline::PublisherStatus known = publisher->publisher.status();
    return bowline::c_abi::fill(*status, {.size = 0,
                                          .oldest = known.oldest,
                                          .sent = known.sent,
                                          .written = known.written,
                                          .synced = known.synced,
                                          .is_journaled = known.is_journaled ? 1U : 0U,
                                          .has_journal_failed = known.has_journal_failed ? 1U : 0U});
}

bowline_status bowline_publisher_journal_error(const bowline_publisher* publisher, char* buffer, size_t capacity,
                                               size_t* length) {
    set_number(length, 0);
    if (publisher == nullptr || (buffer == nullptr && capacity > 0)) {
        return fail_null(publisher == nullptr ? "publisher" : "buffer");
    }
    if (bowline::detail::is_inherited()) {
        return check_owner(*publisher->engine);
    }
    return guarded([&] {
        return bowline::c_abi::store_text(publisher->publisher.journal_error(), "the journal's error",
                                          {buffer, capacity}, length);
    });
}

bowline_status bowline_publisher_subscribers(const bowline_publisher* publisher, bowline_on_subscriber on_subscriber,
                                             void* context) {
    BOWLINE_RETURN_IF_NULL(on_subscriber);
    return while_publishing(publisher, [&] {
        for (const bowline::SubscriberStatus& known : publisher->publisher.subscribers()) {
            const WholeSubscriberStatus out = {.status = {.size = sizeof(bowline_subscriber_status),
                                                          .peer = bowline::c_abi::handle_of(known.peer),
                                                          .handled = known.handled,
                                                          .up = known.up ? 1U : 0U,
                                                          .holds = known.holds ? 1U : 0U,
                                                          .shares_log = known.shares_log ? 1U : 0U,
                                                          .reserved = 0},
                                               .missed = known.missed};
            on_subscriber(context, &out.status);
        }
        return BOWLINE_OK;
    });
}

uint64_t bowline_subscriber_missed(const bowline_subscriber_status* subscriber) {
    return subscriber == nullptr
               ? 0
               : static_cast<const WholeSubscriberStatus*>(static_cast<const void*>(subscriber))->missed;
}

}  // extern "C"
