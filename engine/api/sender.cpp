#include "engine/api/sender.hpp"

#include <algorithm>
#include <bit>

#include "bowline/topic.hpp"
#include "engine/api/peer_slots.hpp"
#include "engine/api/sender_queue.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "os/memory_limit.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline {

namespace detail {

namespace {

constexpr std::size_t kFedPerPoll = 256;  // per sender, so that a busy one cannot keep poll() from returning

SendStatus admission_of(const PeerState& peer) {
    if (peer.engine->stop.has_begun()) {
        return SendStatus::closed;
    }
    const bool in_view =
        !peer.is_detached &&
        peer.engine->owner.poller->stream_of(peer.index).shared.in_view.load(std::memory_order_relaxed);
    return in_view ? SendStatus::accepted : SendStatus::excluded;
}

}  // namespace

void Senders::add(PeerState& peer, std::shared_ptr<SenderQueue> queue) {
    if (peer.engine->owner.holds_after_report) {
        queue->hold_after_reports();
    }
    queue->set_status(admission_of(peer));
    senders_.push_back({.peer = &peer, .topic = nullptr, .queue = std::move(queue)});
}

void Senders::add(PublisherState& topic, std::shared_ptr<SenderQueue> queue) {
    senders_.push_back({.peer = nullptr, .topic = &topic, .queue = std::move(queue)});
}

void Senders::close(PublisherState& topic) {
    for (const OpenSender& sender : senders_) {
        if (sender.topic == &topic) {
            sender.queue->set_status(SendStatus::closed);
        }
    }
    close_if_fed(topic);
}

/// A message that races with the close is queued after this, and is reported.
void Senders::close_if_fed(PublisherState& topic) {
    if (std::ranges::none_of(senders_,
                             [&](const OpenSender& it) { return it.topic == &topic && !it.queue->empty(); })) {
        topic.topics.publisher_calls().close(*topic.shown);
    }
}

/// This and the next return whether a message has been accepted.
bool Senders::feed_peer(OpenSender& sender) {
    PeerState& peer = *sender.peer;
    if (sender.queue->report_if_held()) [[unlikely]] {
        return sender.blocked = false;
    }
    const std::uint64_t before = peer.accepted;
    sender.blocked =
        !sender.queue->feed(kFedPerPoll, [&](std::span<const std::byte> bytes, std::chrono::nanoseconds age) {
            if (peer.engine->owner.expires) {
                stamp(peer, peer.engine->clock.now() - protocol::Duration::ns(age.count()));
            }
            return offer_in_order(peer, bytes);
        });
    return peer.accepted != before;
}

bool Senders::feed_topic(OpenSender& sender) {
    const std::uint64_t before = sender.topic->topic->writer.next_number();
    sender.rooms = sender.topic->poll.rooms();
    sender.blocked =
        !sender.queue->feed(kFedPerPoll, [&](std::span<const std::byte> bytes, std::chrono::nanoseconds /*age*/) {
            const SenderQueue::TopicHeader header = SenderQueue::header_of(bytes);
            if (header.retires_key) [[unlikely]] {
                return publish_last(*sender.topic, bytes, header.key, header.stamp);
            }
            return publish_queued(*sender.topic, bytes, header.is_keyed ? std::optional(header.key) : std::nullopt,
                                  header.stamp);
        });
    return sender.topic->topic->writer.next_number() != before;
}

/// `is_final`: the journal has synced, or the replicas have committed, all that they ever will.
[[gnu::noinline]] void Senders::follow_topic(OpenSender& sender, bool is_final) {
    const topics::Topic& topic = *sender.topic->topic;
    const std::uint64_t sent = topic.writer.next_number() - 1;
    is_final = is_final || (topic.journal != nullptr && topic.journal->state == topics::JournalLink::State::failed);
    std::uint64_t safe = topic.journal != nullptr ? topic.journal->synced.load() : sent;
    if (topic.journal != nullptr && sender.queue->take_sync_request()) {
        topic.journal->request_sync(sent);
    }
    const topics::replicas::Submitter* const submitter = sender.topic->submitter;
    if (submitter != nullptr) {
        submitter->reports().visit_new(sender.reports_passed, [&](const auto& it) {
            sender.queue->on_undelivered(it.first, it.last,
                                         it.is_dropped ? Certainty::undelivered : Certainty::uncertain);
        });
        safe = submitter->committed();
    }
    if (const std::uint64_t first = std::max(safe, sender.reported) + 1; is_final && first <= sent) {
        sender.queue->on_undelivered(first, sender.reported = sent, Certainty::uncertain);
    }
    sender.queue->on_progress(sent, is_final ? sent : safe, submitter != nullptr);
    if (topic.gate.refuses_owner() || sender.topic->engine.stop.has_begun()) {
        sender.queue->set_status(SendStatus::closed);
    }
    sender.blocked = sender.blocked && sender.rooms == sender.topic->poll.rooms();
}

void Senders::feed() {
    const auto is_idle = [](const OpenSender& it) {
        return it.queue->is_idle() && (it.topic == nullptr || !it.topic->topic->gate.is_closed());
    };
    if (!std::ranges::all_of(senders_, is_idle)) {
        feed_all();
    }
}

[[gnu::noinline]] void Senders::feed_all() {
    std::erase_if(senders_, [](OpenSender& sender) {
        if (sender.topic != nullptr && sender.topic->is_freed) {
            follow_topic(sender, true);
            sender.queue->end();
            return true;
        }
        return sender.queue->is_finished();
    });
    bool any_fed = false;
    for (OpenSender& sender : senders_) {
        any_fed = (sender.peer != nullptr ? feed_peer(sender) : feed_topic(sender)) || any_fed;
        if (sender.topic != nullptr && sender.topic->topic->gate.refuses_owner()) {
            close_if_fed(*sender.topic);
        }
    }
    // Under back-pressure the first in line gets all the room, so they take turns.
    if (any_fed) {
        std::rotate(senders_.begin(), senders_.begin() + 1, senders_.end());
    }
}

[[gnu::noinline]] void Senders::follow_peer(OpenSender& sender, std::span<const Item> items) {
    for (const Item& item : items) {
        if (item.number == 0 && item.peer == sender.peer && item.event().kind == Event::Kind::undelivered) {
            const bool holds = sender.peer->engine->owner.poller->stream_of(sender.peer->index).shared.hold.is_on();
            sender.queue->on_undelivered(item.event().first, item.event().last, item.event().certainty, holds);
            sender.queue->report_if_held();
            sender.blocked = sender.blocked && !holds;
        }
    }
    if (sender.peer->on_its_thread()) {  // a sender that is finished does not keep its peer out of a peer group
        const dataplane::SendProgress progress = progress_of(*sender.peer);
        sender.queue->on_progress(progress.acknowledged, progress.handled);
    }
}

void Senders::follow(std::span<const Item> items) {
    for (OpenSender& sender : senders_) {
        sender.queue->set_owner((sender.topic != nullptr ? sender.topic->engine : *sender.peer->engine).owner.thread);
        if (sender.topic != nullptr) {
            if (!sender.queue->is_settled() || !sender.queue->empty() || sender.queue->awaits_sync() ||
                sender.topic->engine.stop.has_begun()) {
                follow_topic(sender, sender.topic->is_freed);
            }
            continue;
        }
        if (!sender.queue->is_settled()) {
            follow_peer(sender, items);
        }
        sender.queue->set_status(admission_of(*sender.peer));
    }
}

void Senders::end() {
    for (OpenSender& sender : senders_) {
        if (sender.topic != nullptr) {
            follow_topic(sender, true);
        }
        sender.queue->end();
    }
    senders_.clear();
}

bool Senders::can_feed() const {
    return std::ranges::any_of(senders_, [](const OpenSender& sender) {
        return !sender.blocked && (!sender.queue->empty() || sender.queue->awaits_sync());
    });
}

bool Senders::drained() const {
    return std::ranges::all_of(senders_, [](const OpenSender& sender) { return sender.queue->empty(); });
}

bool Senders::has_fed_topics() const {
    return std::ranges::all_of(
        senders_, [](const OpenSender& sender) { return sender.topic == nullptr || sender.queue->empty(); });
}

bool Senders::send_to(const PublisherState& topic) const {
    return std::ranges::count(senders_, &topic, &OpenSender::topic) != 0;
}

bool Senders::send_to(const PeerState& peer) const {
    return std::ranges::any_of(
        senders_, [&](const OpenSender& sender) { return sender.peer == &peer && !sender.queue->is_finished(); });
}

}  // namespace detail

namespace {

Result<std::shared_ptr<detail::SenderQueue>> make_queue(detail::EngineState& engine, std::size_t bytes,
                                                        std::size_t message_max,
                                                        std::optional<detail::SenderQueue::TopicLimits> topic) {
    if (!std::has_single_bit(bytes) || bytes < (1U << 12U) || bytes > (1U << 30U)) {
        return Error{Error::Kind::configuration,
                     "queue_bytes = " + std::to_string(bytes) + ": expected a power of two from 4 KiB to 1 GiB"};
    }
    auto queue =
        std::make_shared<detail::SenderQueue>(bytes, message_max, engine.owner.alarm,
                                              topic ? std::chrono::nanoseconds() : engine.config.expire_after(), topic);
    if (!queue->is_usable()) {
        return Error{
            Error::Kind::system,
            std::string("no address space for the sender's queue: lower queue_bytes or ") + os::kRaiseMemoryLimit};
    }
    return queue;
}

}  // namespace

Result<Sender> Publisher::open_sender(std::size_t queue_bytes) try {
    BOWLINE_TRY(detail::check_running_topic(state_));
    const topics::Topic& topic = *state_->topic;
    if (topic.gate.refuses_owner()) {
        return Error{Error::Kind::misuse, "cannot open a sender for " + detail::in_quotes(state_->name) +
                                              ": it is closed; publish it again first"};
    }
    if (state_->submitter != nullptr && state_->submitter->terms().is_service()) {
        return Error{Error::Kind::misuse,
                     "cannot open a sender for " + detail::in_quotes(state_->name) +
                         ": a service's results have a fixed order, so send them on the engine's thread"};
    }
    Result<std::shared_ptr<detail::SenderQueue>> queue = make_queue(
        state_->engine, queue_bytes, topic.message_max,
        detail::SenderQueue::TopicLimits{topic.keyed_message_max, topic.is_stamped, topic.journal != nullptr});
    BOWLINE_TRY(queue);
    (*queue)->set_target(name(), detail::send_limits_of(*this));
    state_->engine.owner.senders.add(*state_, *queue);
    state_->engine.owner.batch.reasons.set(polling::Reason::senders);
    return Sender(*std::move(queue));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<Sender> Engine::open_sender(Peer peer, std::size_t queue_bytes) try {
    BOWLINE_TRY(detail::check_running_handle(state_.get()));
    if (peer.state_ == nullptr || peer.state_->engine != state_.get() || peer.state_->poller != state_->owner.poller) {
        return Error{Error::Kind::misuse, "a sender needs a peer of this engine that is not in a group"};
    }
    BOWLINE_TRY(detail::ensure_slot(*peer.state_));
    Result<std::shared_ptr<detail::SenderQueue>> made =
        make_queue(*state_, queue_bytes, state_->config.message_max, std::nullopt);
    BOWLINE_TRY(made);
    std::shared_ptr<detail::SenderQueue> queue = *std::move(made);
    queue->set_target(peer.name(), {.message_max = state_->config.message_max});
    state_->owner.senders.add(*peer.state_, queue);
    state_->owner.batch.reasons.set(polling::Reason::senders);
    return Sender(std::move(queue));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Sender& Sender::operator=(Sender&& other) noexcept {
    Sender taken(std::move(other));
    queue_.swap(taken.queue_);
    return *this;
}

Sender::~Sender() {
    if (queue_ != nullptr) {
        queue_->abandon();
    }
}

SendResult Sender::send_within(Piece message, std::chrono::nanoseconds timeout) {
    return queue_ != nullptr && !detail::is_inherited() ? queue_->push_within(message.bytes, timeout) : send(message);
}

[[gnu::flatten]] SendResult Sender::send(Piece message) {
    if (detail::is_inherited()) {
        return {.status = SendStatus::wrong_process};
    }
    return queue_ != nullptr ? queue_->push(message.bytes) : SendResult{.status = SendStatus::closed};
}

SendResult Sender::send_keyed(std::uint64_t key, Piece message) { return send_keyed_within(key, message, {}); }

SendResult Sender::send_keyed_within(std::uint64_t key, Piece message, std::chrono::nanoseconds timeout) {
    return queue_ != nullptr && !detail::is_inherited() ? queue_->push_within(message.bytes, timeout, key)
                                                        : send(message);
}

SendResult Sender::retire_key(std::uint64_t key, Piece last_message, std::chrono::nanoseconds timeout) {
    return queue_ != nullptr && !detail::is_inherited() ? queue_->push_within<true>(last_message.bytes, timeout, key)
                                                        : send(last_message);
}

std::optional<Sender::Report> Sender::take_report() {
    return queue_ != nullptr && !detail::is_inherited() ? queue_->take_report() : std::nullopt;
}

std::uint64_t Sender::acknowledged() const {
    return queue_ != nullptr && !detail::is_inherited() ? queue_->acknowledged() : 0;
}

std::uint64_t Sender::handled() const { return queue_ != nullptr && !detail::is_inherited() ? queue_->handled() : 0; }

}  // namespace bowline
