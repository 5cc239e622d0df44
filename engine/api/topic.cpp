// The calls of publishers and of messages: what they check, and what they do on the owner's thread.
#include "bowline/topic.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <functional>
#include <mutex>
#include <new>

#include <fmt/format.h>

#include "dataplane/copy_message.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "engine/warming/dry_run.hpp"
#include "os/memory_limit.hpp"
#include "os/wall_clock.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/notices.hpp"
#include "protocol/topics/records.hpp"
#include "protocol/wire/control_body.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline {

namespace {

using detail::in_quotes;
using detail::PublisherState;
using detail::wake_for_topics;

std::string fault_of_terms(const PublishOptions& options) {
    const bool expires = options.expire_after.count() != 0;
    if (!options.submit && (expires || !options.service.empty())) {
        return "expire_after and service are for replicated topics: set submit too, or leave them out";
    }
    if (options.expire_after.count() < 0) {
        return "expire_after is below 0: give a time, or 0 for no limit";
    }
    if (options.service.empty()) {
        return "";
    }
    if (!protocol::wire::NodeName::make(options.service) ||
        options.service.size() > topics::replicas::kServiceNameMax) {
        return "service is " + in_quotes(options.service) +
               ": its name has 1 to 55 printable ASCII characters without space";
    }
    return expires ? "service cannot be combined with expire_after, because no result may be left out" : "";
}

/// Empty if they are usable.
std::string fault_of(const PublishOptions& options) {
    if (!std::has_single_bit(options.history_bytes) || options.history_bytes < dataplane::topics::kHistoryBytesMin ||
        options.history_bytes > dataplane::topics::kHistoryBytesMax) {
        return fmt::format("history_bytes is {}: give a power of two from 64 KiB to 1 GiB", options.history_bytes);
    }
    if (options.keys_max > dataplane::topics::kKeysMax) {
        return fmt::format("keys_max is {}: give at most {}", options.keys_max, dataplane::topics::kKeysMax);
    }
    if (options.keyed_message_max > dataplane::topics::kKeyedMessageMax) {
        return fmt::format("keyed_message_max is {}: give at most {}", options.keyed_message_max,
                           dataplane::topics::kKeyedMessageMax);
    }
    if (options.subscribers_max == 0) {
        return "subscribers_max is 0: give at least 1";
    }
    if (options.hold_limit.count() <= 0) {
        return "hold_limit is not above 0: give a time, or leave it at its default";
    }
    if (options.deliver > Deliver::synced) {
        return "deliver is none of its enumerators";
    }
    if (options.submit && (!options.hold_for.empty() || options.hold_for_all || options.deliver != Deliver::at_once ||
                           options.restore_latest)) {
        return "submit cannot be combined with hold_for, hold_for_all, deliver or restore_latest: leave those out";
    }
    if (options.submit && options.keyed_message_max > topics::replicas::kKeyedMessageMax) {
        return fmt::format("keyed_message_max is {}: with submit, give at most {}", options.keyed_message_max,
                           topics::replicas::kKeyedMessageMax);
    }
    if (std::string fault = fault_of_terms(options); !fault.empty()) {
        return fault;
    }
    const auto bad = std::ranges::find_if_not(options.hold_for, [](const std::string& name) {
        return static_cast<bool>(protocol::wire::NodeName::make(name));
    });
    return bad == options.hold_for.end() ? ""
                                         : "hold_for has " + in_quotes(*bad) +
                                               ": a node's name has 1 to 63 printable ASCII characters without space";
}

[[gnu::noinline]] SendStatus status_of_refusal(PublisherState& state, topics::Refusal refusal) {
    if (refusal == topics::Refusal::journal_failed) {
        return SendStatus::journal_failed;
    }
    if (refusal == topics::Refusal::closed) {
        return SendStatus::closed;
    }
    if (refusal != topics::Refusal::held) {
        return refusal == topics::Refusal::too_large ? SendStatus::too_large : SendStatus::too_many_keys;
    }
    if (state.topic->replica.is_withheld && state.submitter != nullptr && state.submitter->terms().is_service()) {
        return SendStatus::no_cause;
    }
    if (state.topics.manager.deadline() == protocol::Time()) {
        wake_for_topics(state.engine);  // to time the hold
    }
    if (state.topic->journal != nullptr) {
        state.engine.journal->hurry();  // the program may not have polled since it began to send
    }
    return SendStatus::back_pressured;
}

/// Call last in a send of the owner, whether or not it was accepted.
[[gnu::always_inline]] inline void serve_if_unpolled(PublisherState& state) {
    if (!state.poll.is_polled()) [[unlikely]] {
        state.topics.unpolled.serve(*state.shown);
    }
}

[[gnu::noinline]] SendStatus refuse_owners_send(PublisherState& state, topics::Refusal refusal) {
    const SendStatus status = status_of_refusal(state, refusal);
    if (status == SendStatus::back_pressured) {
        serve_if_unpolled(state);
    }
    return status;
}

[[gnu::always_inline]] inline SendStatus admission_to(const PublisherState* state) {
    if (state != nullptr && !state->engine.owner.is_caller()) [[unlikely]] {
        return detail::not_owner_status();
    }
    return state == nullptr || state->engine.stop.has_begun() || state->topic->gate.refuses_owner()
               ? SendStatus::closed
               : SendStatus::accepted;
}

[[gnu::always_inline]] inline SendStatus make_topic_room(PublisherState* state, std::size_t size,
                                                         std::optional<std::uint64_t> key) {
    if (const SendStatus status = admission_to(state); status != SendStatus::accepted) [[unlikely]] {
        return status;
    }
    const topics::Refusal refusal = state->poll.publisher_calls().make_room(*state->topic, size, key);
    return refusal == topics::Refusal::none ? SendStatus::accepted : refuse_owners_send(*state, refusal);
}

[[gnu::noinline]] std::int64_t submission_stamp(topics::replicas::Submitter& submitter) {
    return submitter.terms().is_service() ? submitter.number_result() : os::unix_time_ns();
}

[[gnu::always_inline]] inline std::int64_t stamp_for(const PublisherState& state) {
    return !state.topic->is_stamped     ? 0
           : state.submitter == nullptr ? os::unix_time_ns()
                                        : submission_stamp(*state.submitter);
}

[[gnu::always_inline]] inline std::byte* in_draft(PublisherState& state, bool is_keyed) {
    return &state.topic->claim.draft[protocol::topics::RecordWord::of(0, is_keyed).message_offset()];
}

/// Whether a local subscriber may be polling the place of the next record, since no other has just been published.
[[gnu::always_inline]] inline bool wants_draft(const PublisherState& state) {
    return !state.poll.has_published() && state.topics.mesh != nullptr;
}

/// Where the next message is written, for which there is room.
[[gnu::always_inline]] inline std::byte* place_for(PublisherState& state, std::size_t size, bool is_keyed) {
    return wants_draft(state) && !state.topic->is_private() &&
                   size + topics::PublisherCalls::kDraftOverhead <= state.topic->claim.draft.size()
               ? in_draft(state, is_keyed)
               : state.topic->writer.message_of(protocol::topics::RecordWord::of(size, is_keyed));
}

[[gnu::flatten, gnu::noinline]] std::uint64_t commit_draft(PublisherState& state, std::size_t size,
                                                           std::optional<std::uint64_t> key, std::int64_t stamp) {
    return state.poll.publisher_calls().commit_draft(*state.topic, state.topic->claim.draft.data(), size, key, stamp);
}

/// For the first message since a poll, if the owner waits between its polls, as a simulated one always does.
[[gnu::noinline]] void wake_for_message(detail::EngineState& engine) {
    engine::crash_point(engine.machine(), "send");
    engine.owner.alarm->ring();
}

/// `message` is from place_for(). `is_in_poll`: a Sender has queued it.
[[gnu::always_inline]] inline SendResult commit_to(PublisherState& state, std::span<const std::byte> message,
                                                   std::optional<std::uint64_t> key, std::int64_t stamp,
                                                   bool is_in_poll = false) {
    const std::size_t size = message.size();
    const std::uint64_t number = message.data() == in_draft(state, key.has_value())
                                     ? commit_draft(state, size, key, stamp)
                                     : state.poll.publisher_calls().commit(*state.topic, size, key, stamp);
    state.topic->writer.prefetch_after(size);
    const bool is_plain = state.poll.sends_plainly();
    if (!state.poll.on_published(is_plain)) [[unlikely]] {
        if (state.engine.owner.batch.reasons.has(polling::Reason::waiting)) {
            wake_for_message(state.engine);
        }
    }
    if (!is_plain && !is_in_poll) [[unlikely]] {
        serve_if_unpolled(state);
    }
    return {.status = SendStatus::accepted, .number = number};
}

[[gnu::always_inline]] inline SendResult copy_to(PublisherState& state, std::span<const std::byte> bytes,
                                                 std::optional<std::uint64_t> key, std::int64_t stamp,
                                                 bool is_in_poll = false) {
    std::byte* const to = place_for(state, bytes.size(), key.has_value());
    dataplane::copy_message(to, bytes.data(), bytes.size());
    return commit_to(state, {to, bytes.size()}, key, stamp, is_in_poll);
}

[[gnu::always_inline]] inline SendResult send_to(PublisherState* state, std::span<const std::byte> bytes,
                                                 std::optional<std::uint64_t> key) {
    if (const SendStatus status = make_topic_room(state, bytes.size(), key); status != SendStatus::accepted)
        [[unlikely]] {
        return {.status = status, .number = 0};
    }
    return copy_to(*state, bytes, key, stamp_for(*state));
}

[[gnu::flatten, gnu::noinline]] SendResult send_any_to(PublisherState* state, std::span<const std::byte> bytes) {
    return send_to(state, bytes, std::nullopt);
}

[[gnu::flatten, gnu::noinline]] SendResult send_any_to(PublisherState* state, std::span<const std::byte> bytes,
                                                       std::uint64_t key) {
    return send_to(state, bytes, key);
}

/// Sends a short message without further tests, if that is all there is to do. `key`: one, or none.
template <typename... Key>
[[gnu::always_inline]] inline SendResult send_short_to(PublisherState* state, std::span<const std::byte> bytes,
                                                       Key... key) {
    constexpr bool kIsKeyed = sizeof...(key) != 0;
    const std::size_t size = bytes.size();
    if (size < 32 || size > 128 || state == nullptr || !state->engine.owner.is_caller() ||
        state->engine.stop.has_begun()) [[unlikely]] {
        return send_any_to(state, bytes, key...);
    }
    engine::TopicsPoller& poll = state->poll;
    topics::Topic& topic = *state->topic;
    const auto word = protocol::topics::RecordWord::of(size, kIsKeyed);
    if (!topic.gate.takes_plain_sends() || !topic.writer.has_room(word) ||
        !((size <= topic.keyed_message_max && !wants_draft(*state) && topic.writer.has_room_for_key(key)) && ...) ||
        !poll.try_note_published(topic.writer)) [[unlikely]] {
        return send_any_to(state, bytes, key...);
    }
    std::byte* const to = topic.writer.message_of(word);
    size <= 64 ? dataplane::copy_32_to_64(to, bytes.data(), size) : dataplane::copy_65_to_128(to, bytes.data(), size);
    std::uint64_t number = 0;
    if constexpr (kIsKeyed) {
        number = topic.writer.commit_keyed(word, key..., bytes);
    } else {
        number = topic.writer.commit(word);
    }
    poll.ready_topics().notify(topic.id, topic.gate.awaiting());
    return {.status = SendStatus::accepted, .number = number};
}

const topics::Item* item_behind(const detail::PeerState& peer, const detail::Opaque* buffer) {
    const engine::Topics* const topics = peer.engine->topics.get();
    return topics != nullptr ? topics->poll.item_of(buffer) : nullptr;
}

/// The record that a message is in; nullptr if it is not of a topic.
const std::byte* record_around(const detail::PeerState& peer, const detail::Opaque* buffer, const std::byte* message) {
    return item_behind(peer, buffer) != nullptr
               ? message - protocol::topics::RecordWord::of(0, peer.engine->topics.get()->poll.is_keyed(buffer))
                               .message_offset()
               : nullptr;
}

protocol::topics::Submission submission_in(const std::byte* record) {
    return (record != nullptr ? protocol::topics::submission_of(record) : std::nullopt)
        .value_or(protocol::topics::Submission());
}

}  // namespace

Result<engine::Topics*> detail::topics_of(detail::EngineState& engine) {
    if (engine::Topics* const topics = engine.topics.get()) {
        topics->publishers.apply_permissions();
        return topics;
    }
    Result<std::unique_ptr<engine::Topics>> opened = engine::Topics::open(engine);
    BOWLINE_TRY(opened);
    if (engine.owner.waiter != nullptr) {
        BOWLINE_TRY(engine.owner.waiter->watch((*opened)->waiter));
    }
    {
        const std::lock_guard lock(engine.reloading.mutex);  // a reload either finds the topics, or has finished
        (*opened)->publishers.set_permissions(engine.config.permissions);
        (*opened)->publishers.apply_permissions();
        for (const std::string& entry : engine.config.replicas) {
            (*opened)->manager.know_as_replicated(std::string_view(entry).substr(0, entry.find('=')));
        }
        engine.topics.fill(*std::move(opened));
    }
    engine.runtime->workers->attach_topics(engine.topics.get()->schedulers);
    engine.owner.topics = &engine.topics.get()->poll;
    engine.owner.batch.reasons.set(polling::Reason::topics);
    if (engine::DryRun* const dry_run = engine.runtime->workers->dry_run()) {
        dry_run->add_topics(*engine.topics.get());
    }
    return engine.topics.get();
}

std::string detail::in_quotes(std::string_view text) {
    constexpr std::size_t kShown = 140;
    return fmt::format("'{}{}'", protocol::printable(text.substr(0, kShown)), text.size() > kShown ? "..." : "");
}

Result<engine::Topics*> detail::use_topics(EngineState& engine) {
    Result<engine::Topics*> topics = topics_of(engine);
    wake_for_topics(engine);
    return topics;
}

SendResult detail::publish_queued(PublisherState& state, std::span<const std::byte> bytes,
                                  std::optional<std::uint64_t> key, std::int64_t stamp) {
    const topics::Refusal refusal = state.poll.publisher_calls().make_room(*state.topic, bytes.size(), key);
    if (refusal != topics::Refusal::none) {
        return {.status = status_of_refusal(state, refusal), .number = 0};
    }
    return copy_to(state, bytes, key, stamp, true);
}

detail::PublisherState::Reading::Reading(PublisherState& state) {
    if (state.engine.owner.shared_thread().load(std::memory_order_relaxed) != detail::thread_token()) {
        readers_ = &state.readers;
        ++*readers_;
    }
}

PublisherStatus detail::PublisherState::status() const {
    if (is_freed) {
        const std::uint64_t synced = is_journaled ? last_sent : 0;
        return shortfall != nullptr ? shortfall->status
                                    : PublisherStatus{.oldest = last_oldest,
                                                      .sent = last_sent,
                                                      .written = synced,
                                                      .synced = synced,
                                                      .is_journaled = is_journaled};
    }
    PublisherStatus known{.oldest = shown->writer.view().oldest_number(), .is_journaled = is_journaled};
    // In this order, so that none is seen to be ahead of the next.
    if (const topics::JournalLink* const link = topic->journal) {
        known.has_journal_failed = link->state == topics::JournalLink::State::failed;
        known.oldest = std::min(known.oldest, link->oldest.load());
        known.synced = link->synced;
        known.written = link->written;
    }
    known.sent = topic->writer.view().next_number() - 1;
    return known;
}

SendResult detail::publish_last(PublisherState& state, std::span<const std::byte> bytes, std::uint64_t key,
                                std::int64_t sent_ns) {
    const topics::PublisherCalls calls = state.poll.publisher_calls();
    if (const topics::Refusal refusal = calls.make_room_to_retire(*state.topic, bytes.size());
        refusal != topics::Refusal::none) {
        return {.status = status_of_refusal(state, refusal), .number = 0};
    }
    const bool is_result = state.submitter != nullptr && state.submitter->terms().is_service();
    const std::uint64_t number = calls.retire(*state.shown, key, bytes, is_result ? stamp_for(state) : sent_ns);
    if (!state.poll.on_published()) {
        wake_for_topics(state.engine);
    }
    return {.status = SendStatus::accepted, .number = number};
}

// — Engine —

Result<Publisher> Engine::publish(std::string_view name) { return publish(name, {}); }

Result<Publisher> Engine::publish(std::string_view name, const PublishOptions& options) try {
    BOWLINE_TRY(detail::check_running_handle(state_.get()));
    const auto failure = [&](Error::Kind kind, const std::string& why) {
        return Error{kind, "cannot publish " + in_quotes(name) + ": " + why};
    };
    if (const char* const fault = protocol::topics::fault_of_name(name)) {
        return failure(Error::Kind::misuse, std::string("the name ") + fault);
    }
    if (const std::string fault = fault_of(options); !fault.empty()) {
        return failure(Error::Kind::misuse, fault);
    }
    const Result<engine::Topics*> topics = detail::topics_of(*state_);
    if (!topics) {
        return failure(topics.error().kind, topics.error().message);
    }
    const topics::PublisherCalls publishing = (*topics)->publisher_calls();
    const protocol::topics::Permissions& rules = publishing.permissions();
    if (!(options.submit ? rules.may_submit(state_->config.name, name)
                         : rules.may_publish(state_->config.name, name))) {
        return failure(Error::Kind::configuration,
                       "permission denied; add '" + state_->config.name + "' to `" +
                           (options.submit ? "submit" : "publish") +
                           "` in the first [[permission]] that matches it, or add such a rule");
    }
    if (!options.service.empty() && !rules.may_serve(state_->config.name, name, options.service)) {
        return failure(Error::Kind::configuration, "permission denied; add '" + options.service + "@" +
                                                       state_->config.name +
                                                       "' to `services` in the first [[permission]] that matches it");
    }
    const topics::replicas::Replication* const replication = (*topics)->manager.replication();
    const auto lists_it = [name](std::string_view entry) { return entry.substr(0, entry.find('=')) == name; };
    if (!options.submit && std::ranges::any_of(state_->config.replicas, lists_it)) {
        PublishOptions advised = options;
        advised.submit = true;
        const std::string further = fault_of(advised);
        return failure(Error::Kind::misuse,
                       "it is a replicated topic; set the option submit" + (further.empty() ? "" : "; " + further));
    }
    const topics::replicas::Submitter* const submitter =
        replication != nullptr ? replication->submitter_of(name) : nullptr;
    if (const topics::Topic* const same = submitter != nullptr ? &submitter->log() : publishing.find(name)) {
        return failure(Error::Kind::misuse, same->front().gate.refuses_owner()
                                                ? "it is still being closed; poll until its topic_closed event"
                                                : "this node publishes it already; copy that Publisher");
    }
    if (!publishing.has_room_for_topic()) {
        return failure(Error::Kind::misuse,
                       "a node has at most 1024 topics; close one, or tell things apart by keys within one, to which "
                       "nodes can subscribe" +
                           std::string(state_->config.replicas.empty()
                                           ? ""
                                           : "; each topic of which this node is a replica counts as two"));
    }
    const topics::replicas::Terms terms{protocol::Duration::ns(options.expire_after.count()), options.service};
    const std::uint32_t stamp_bytes =
        options.timestamps || (options.submit && !terms.is_plain()) ? protocol::topics::RecordWord::kStampBytes : 0;
    const Result<PublisherState*> made = (*topics)->publishers.publish(
        {.name = std::string(name),
         .settings = {.shape = {.history_bytes = static_cast<std::uint32_t>(options.history_bytes),
                                .keys_max = options.submit ? 0 : options.keys_max,
                                .keyed_message_max = options.keyed_message_max + stamp_bytes},
                      .hold_for = options.hold_for,
                      .hold_for_all = options.hold_for_all,
                      .hold_limit = protocol::Duration::ns(options.hold_limit.count()),
                      .subscribers_max = options.subscribers_max,
                      .has_timestamps = stamp_bytes != 0,
                      .role = options.submit ? topics::Role::submissions : topics::Role::plain,
                      .message_max = options.submit ? topics::replicas::kMessageMax : SIZE_MAX},
         .delivers_synced = options.deliver == Deliver::synced,
         .restores_latest = options.restore_latest,
         .terms = terms});
    if (!made) {
        return failure(made.error().kind, made.error().message);
    }
    wake_for_topics(*state_);
    return Publisher(*made);
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

// — Publisher —

Result<SendResult> Publisher::send_with_ingest_events(std::span<const std::byte> bytes,
                                                      std::span<const Event> events) try {
    using protocol::topics::Notices;
    Notices notices;
    for (const Event& event : events) {
        const auto kind = static_cast<protocol::EventKind>(event.kind);
        if (const auto notice = protocol::topics::notice_of(kind, event.first, event.last)) {
            notices.add(*notice);
        }
    }
    if (notices.empty() || notices.size() != events.size()) {
        return Error{Error::Kind::misuse,
                     "give 1 to 4 events, each an ingest_restarted, a feed_started, a feed_incomplete, or an "
                     "ingest_gap or feed_overlap whose first is not above its last"};
    }
    if (state_ != nullptr && !state_->takes_notices) {
        return Error{
            Error::Kind::misuse,
            in_quotes(state_->name) + " cannot have ingest events: publish it with timestamps, and without submit"};
    }
    SendResult sent{.status = make_topic_room(state_, bytes.size() + Notices::kBytes, std::nullopt), .number = 0};
    if (sent.status == SendStatus::accepted) {
        sent.number =
            state_->poll.publisher_calls().commit_with_notices(*state_->topic, bytes, stamp_for(*state_), notices);
        if (!state_->poll.on_published()) {
            wake_for_topics(state_->engine);
        }
        serve_if_unpolled(*state_);
    }
    return sent;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<SendResult> Publisher::skip(std::uint64_t count) try {
    constexpr std::uint64_t kLastMax = 1'000'000'000'000'000'000;
    if (state_ != nullptr && (state_->is_journaled || state_->submitter != nullptr)) {
        return Error{Error::Kind::misuse,
                     in_quotes(state_->name) + " cannot skip numbers: publish it without a journal and without submit"};
    }
    if (const SendStatus status = admission_to(state_); status != SendStatus::accepted) {
        return SendResult{.status = status, .number = 0};
    }
    topics::Topic& topic = *state_->topic;
    if (count == 0 || count > kLastMax || topic.writer.next_number() - 1 + count > kLastMax) {
        return Error{Error::Kind::misuse, "skip at least one number, and none above " + std::to_string(kLastMax)};
    }
    if (const topics::Refusal refusal = state_->poll.publisher_calls().skip(topic, count);
        refusal != topics::Refusal::none) {
        return SendResult{.status = refuse_owners_send(*state_, refusal), .number = 0};
    }
    const SendResult skipped{.status = SendStatus::accepted, .number = topic.writer.next_number() - 1};
    if (!state_->poll.on_published()) {
        wake_for_topics(state_->engine);
    }
    serve_if_unpolled(*state_);
    return skipped;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

/// A short message makes no call but a tail call, and so saves no registers.
[[gnu::flatten, gnu::noinline]] SendResult Publisher::send(std::span<const std::byte> bytes) {
    return send_short_to(state_, bytes);
}

void detail::send_dry(PublisherState& topic, std::span<const std::byte> bytes) {
    Access::handle<Publisher>(topic).send(bytes);
}

[[gnu::flatten]] SendResult Publisher::send_keyed(std::uint64_t key, std::span<const std::byte> bytes) {
    return send_short_to(state_, bytes, key);
}

SendResult Publisher::retire_key(std::uint64_t key, std::span<const std::byte> last_message) {
    if (const SendStatus status = admission_to(state_); status != SendStatus::accepted) {
        return {.status = status, .number = 0};
    }
    const SendResult sent = detail::publish_last(*state_, last_message, key, os::unix_time_ns());
    serve_if_unpolled(*state_);
    return sent;
}

std::optional<TopicClaim> Publisher::try_claim(std::size_t size, SendStatus* why) {
    return claim(std::nullopt, size, why);
}

std::optional<TopicClaim> Publisher::try_claim_keyed(std::uint64_t key, std::size_t size, SendStatus* why) {
    return claim(key, size, why);
}

std::optional<TopicClaim> Publisher::claim(std::optional<std::uint64_t> key, std::size_t size, SendStatus* why) {
    if (const SendStatus status = make_topic_room(state_, size, key); status != SendStatus::accepted) {
        if (why != nullptr) {
            *why = status;
        }
        return std::nullopt;
    }
    state_->topic->claim.number = state_->topic->writer.next_number();
    state_->topic->claim.key = key;
    return TopicClaim(state_, {place_for(*state_, size, key.has_value()), size}, ++state_->topic->claim.ticket);
}

SendResult TopicClaim::commit() {
    if (const SendStatus status = admission_to(topic_); status != SendStatus::accepted) {
        return {.status = status, .number = 0};
    }
    PublisherState& state = *std::exchange(topic_, nullptr);
    if (state.topic->claim.ticket != ticket_ || state.topic->claim.number != state.topic->writer.next_number()) {
        return {.status = SendStatus::closed, .number = 0};
    }
    // Nothing but a failed journal takes back the room that was granted.
    if (!state.topic->writer.has_room(state.topic->word_for(bytes_.size(), state.topic->claim.key.has_value()))) {
        return {.status = SendStatus::journal_failed, .number = 0};
    }
    return commit_to(state, bytes_, state.topic->claim.key, stamp_for(state));
}

void Publisher::transmit() {
    if (state_ != nullptr && state_->engine.owner.is_caller() && !state_->engine.stop.has_begun()) {
        state_->poll.flush_if_published();
    }
}

Result<void> Publisher::close() try {
    BOWLINE_TRY(detail::check_running_topic(state_));
    if (state_->topic->gate.refuse_owner()) {
        state_->engine.owner.senders.close(*state_);
        wake_for_topics(state_->engine);
    }
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

std::string_view Publisher::name() const { return state_ != nullptr ? state_->name : std::string_view(); }

std::uint64_t Publisher::epoch() const { return state_ != nullptr ? state_->epoch : 0; }

std::size_t Publisher::message_max() const { return state_ != nullptr ? state_->message_max : 0; }

PublisherStatus Publisher::status() const {
    if (state_ == nullptr || detail::is_inherited()) {
        return {};
    }
    const PublisherState::Reading reading(*state_);
    const PublisherStatus status = state_->status();
    if (topics::JournalLink* const journal = state_->journal()) {
        journal->on_synced_read(status.sent);
    }
    return status;
}

void Publisher::request_sync() {
    if (state_ != nullptr && !detail::is_inherited()) {
        const PublisherState::Reading reading(*state_);
        if (topics::JournalLink* const journal = state_->journal()) {
            journal->request_sync(state_->status().sent);
        }
    }
}

SubmitterStatus Publisher::submitter_status() const {
    if (state_ == nullptr || state_->submitter == nullptr || detail::is_inherited()) {
        return {};
    }
    const std::optional<dataplane::PeerIndex> leader = state_->submitter->leader();
    return {.first = state_->submitter->first(),
            .committed = state_->submitter->committed(),
            .leader = leader ? detail::Access::handle(state_->engine.peers[*leader]) : Peer(),
            .is_first_uncertain = state_->submitter->is_first_uncertain()};
}

std::string Publisher::journal_error() const try {
    if (state_ == nullptr || detail::is_inherited()) {
        return {};
    }
    const PublisherState::Reading reading(*state_);
    if (const topics::JournalLink* const journal = state_->journal()) {
        return journal->error();
    }
    return state_->is_freed && state_->shortfall != nullptr ? state_->shortfall->error : std::string();
} catch (const std::bad_alloc&) {
    return "no memory";
}

std::vector<SubscriberStatus> Publisher::subscribers() const try {
    std::vector<SubscriberStatus> all;
    if (state_ == nullptr || !state_->engine.owner.is_caller()) {
        return all;
    }
    for (const auto& [peer, it] : state_->shown->subscribers) {
        if (it.is_listed) {
            all.push_back({detail::Access::handle(state_->engine.peers[peer]), it.handled, it.is_up, it.holds,
                           it.shares_log, it.missed});
        }
    }
    return all;
} catch (const std::bad_alloc&) {
    return {};
}

// — Message and Event —

std::string_view Message::topic() const {
    const topics::Item* const item = item_behind(*peer_.state_, buffer_);
    return item != nullptr ? peer_.state_->engine->topics.get()->manager.name_of(item->label) : std::string_view();
}

std::uint64_t Message::epoch() const {
    const topics::Item* const item = item_behind(*peer_.state_, buffer_);
    return item != nullptr ? peer_.state_->engine->topics.get()->subscriber_calls().epoch_of(item->label) : 0;
}

std::optional<std::uint64_t> Message::key() const {
    const engine::Topics* const topics = peer_.state_->engine->topics.get();
    if (topics == nullptr || !topics->poll.is_keyed(buffer_)) {
        return std::nullopt;
    }
    return protocol::wire::load_le64(data_ - protocol::topics::RecordWord::kKeyBytes);  // the message is in its record
}

bool Message::is_initial_value() const {
    const topics::Item* const item = item_behind(*peer_.state_, buffer_);
    return item != nullptr && item->kind == topics::Item::Kind::initial_value;
}

bool Message::retires_key() const {
    const std::byte* const record = record_around(*peer_.state_, buffer_, data_);
    return record != nullptr && protocol::topics::retires_key(record);
}

std::optional<std::chrono::system_clock::time_point> Message::send_time() const {
    const std::byte* const record = record_around(*peer_.state_, buffer_, data_);
    const std::optional<std::int64_t> stamp = record != nullptr ? protocol::topics::stamp_of(record) : std::nullopt;
    return stamp ? std::optional(std::chrono::system_clock::time_point(std::chrono::nanoseconds(*stamp)))
                 : std::nullopt;
}

std::optional<std::chrono::system_clock::time_point> Message::submission_time() const {
    const std::byte* const record = record_around(*peer_.state_, buffer_, data_);
    const std::optional<std::int64_t> stamp =
        record != nullptr ? protocol::topics::submission_stamp_of(record) : std::nullopt;
    return stamp ? std::optional(std::chrono::system_clock::time_point(std::chrono::nanoseconds(*stamp)))
                 : std::nullopt;
}

std::string_view Message::submitter() const {
    const std::string_view name = submission_in(record_around(*peer_.state_, buffer_, data_)).name;
    return protocol::is_printable(name) ? name : std::string_view();
}

std::uint64_t Message::submission_number() const {
    return submission_in(record_around(*peer_.state_, buffer_, data_)).number;
}

std::string_view Event::topic() const {
    const detail::PeerState* const state = topic_id != 0 ? detail::Access::pointer(peer) : nullptr;
    engine::Topics* const topics =
        state != nullptr && state->engine->owner.is_caller() ? state->engine->topics.get() : nullptr;
    return topics != nullptr ? topics->subscriber_calls().text_of(topic_id) : std::string_view();
}

}  // namespace bowline
