#include "engine/api/rejection.hpp"

#include <charconv>
#include <new>
#include <string>

#include "bowline/sender.hpp"
#include "bowline/topic.hpp"
#include "engine/api/sender_queue.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline {

namespace detail {

namespace {

/// The peer or topic that has rejected a message.
struct Rejecter {
    std::string_view name;  ///< printable, like every name of a node or topic; empty for a handle without one
    SendLimits limits;
};

RejectionText& operator<<(RejectionText& text, const Rejecter& by) {
    return text << (by.limits.is_topic ? "topic '" : "peer '") << by.name << "'";
}

void explain_topics_size(RejectionText& text, const SendLimits& limits, std::size_t size) {
    if (size <= limits.message_max && size <= limits.keyed_message_max) {
        text << "the topic's limit, which is " << limits.message_max
             << ", since retiring a key takes 112 bytes more: shorten it, or raise the topic's option history_bytes";
        return;
    }
    if (size <= limits.message_max) {
        const std::size_t most =
            limits.is_submitted ? topics::replicas::kKeyedMessageMax : dataplane::topics::kKeyedMessageMax;
        text << "keyed_message_max, which is " << limits.keyed_message_max << ": shorten it, or send it without a key";
        if (size <= most) {
            text << ", or raise that option of the topic";
        }
        return;
    }
    text << "the topic's limit, which is " << limits.message_max << " without a key: split it";
    if (size <= (limits.is_submitted ? topics::replicas::kMessageMax : dataplane::topics::kHistoryBytesMax / 64 - 24)) {
        text << ", or raise the topic's option history_bytes, of which a message may take just under 1/64";
    }
}

void explain_size(RejectionText& text, const SendLimits& limits, std::size_t size) {
    if (size <= limits.message_max && size > limits.queued_max) {
        text << "the limit of its sender's queue, which is " << limits.queued_max
             << ": open the sender with more queue_bytes, of which a message may take just under a quarter";
    } else if (limits.is_topic) {
        explain_topics_size(text, limits, size);
    } else if (size > limits.message_max) {
        text << "message_max, which is " << limits.message_max << ": split it, or raise that setting on both nodes";
    } else if (size > limits.peers_message_max) {
        text << "that peer's message_max, which is " << limits.peers_message_max
             << ": split it, or raise that setting there";
    } else {
        text << "claim_max, which is " << limits.claim_max << ": send it as one buffer, without a claim";
    }
}

void explain_cause(RejectionText& text, const Rejecter& by, SendStatus status, std::size_t size) {
    switch (status) {
        case SendStatus::accepted:
            text << by << " has taken the message";
            break;
        case SendStatus::back_pressured:
            text << by << " cannot take the message now: let the engine poll, read any reports, and send it again";
            break;
        case SendStatus::excluded:
            text << by << " takes no messages, because it is down or not in the view: poll until its peer_up event, "
                 << "and send again";
            break;
        case SendStatus::closed:
            text << by << " takes no more messages, because "
                 << (by.limits.is_topic ? "it was closed or its engine was stopped: publish the topic again, after its "
                                          "topic_closed event or on a new engine"
                                        : "this engine is stopping or has stopped: send before the stop, or start a "
                                          "new engine");
            break;
        case SendStatus::too_large:
            explain_size(text << "a message of " << size << " bytes for " << by << " exceeds ", by.limits, size);
            break;
        case SendStatus::wrong_thread:
            text << by << " belongs to another thread: send on the thread that polls it, or through a sender";
            break;
        case SendStatus::wrong_process:
            text << kInheritedEngine;
            break;
        case SendStatus::too_many_keys:
            text << by << " has reached keys_max, which is " << by.limits.keys_max << ", and this message has a new "
                 << "key: call retire_key for the keys that are no longer in use, or raise that option of the topic";
            break;
        case SendStatus::journal_failed:
            text << by << " may not continue without its journal";
            break;
        case SendStatus::no_cause:
            text << "a service's result needs a cause: call set_cause on " << by
                 << " before the first, and with a new cause after 999,999 results";
            break;
    }
}

RejectionText explain_rejection_by(const Rejecter& by, SendStatus status, std::size_t size) {
    RejectionText text;
    if (by.name.empty()) {
        text << to_string(status) << ": this handle is empty or was moved from: get one from the engine";
    } else if (status == SendStatus::too_many_keys && !by.limits.is_topic) {
        // Released programs expect this status, but its name would mislead.
        text << "a message with a key cannot be sent to " << by
             << ", because only topics have keys: send it without the key, or open the sender from a publisher";
    } else {
        explain_cause(text << to_string(status) << ": ", by, status, size);
    }
    return text;
}

template <typename Handle>
std::string rejection_string(const Handle& handle, SendStatus status, std::size_t size) try {
    return std::string(explain_rejection(handle, status, size).view());
} catch (const std::bad_alloc&) {
    return "no memory";
}

}  // namespace

RejectionText& RejectionText::operator<<(std::string_view part) {
    size_ += part.copy(text_.data() + size_, text_.size() - size_);
    return *this;
}

RejectionText& RejectionText::operator<<(std::size_t number) {
    std::array<char, 20> digits{};
    return *this << std::string_view(digits.data(),
                                     std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
}

SendLimits send_limits_of(const Publisher& publisher) {
    const PublisherState& state = *Access::state_of(publisher);
    return {.message_max = state.topic->message_max,
            .keyed_message_max = state.topic->keyed_message_max,
            .keys_max = state.topic->settings.shape.keys_max,
            .is_topic = true,
            .is_submitted = state.submitter != nullptr};
}

RejectionText explain_rejection(const Peer& peer, SendStatus status, std::size_t size) {
    SendLimits limits;
    if (const PeerState* const state = Access::pointer(peer); state != nullptr && status == SendStatus::too_large) {
        limits = {.message_max = state->engine->config.message_max, .claim_max = peer.claim_max()};
        if (state->on_its_thread() && !state->engine->stop.has_begun()) {
            limits.peers_message_max = state->poller->stream_of(state->index).shared.message_max;
        }
    }
    return explain_rejection_by({peer.name(), limits}, status, size);
}

RejectionText explain_rejection(const Publisher& publisher, SendStatus status, std::size_t size) {
    const PublisherState* const state = Access::state_of(publisher);
    const bool is_own = state != nullptr && state->engine.owner.is_caller();
    const Rejecter by{publisher.name(), is_own ? send_limits_of(publisher) : SendLimits{.is_topic = true}};
    if (status == SendStatus::closed && is_own && !state->engine.stop.has_begun() &&
        !state->topic->gate.refuses_owner() && !state->topic->gate.is_sealed()) {
        return RejectionText() << "closed: the claim on " << by
                               << " has ended with a commit, or with another send or claim: claim again";
    }
    RejectionText text = explain_rejection_by(by, status, size);
    if (status == SendStatus::journal_failed) {
        text << ": " << publisher.journal_error();
    }
    return text;
}

RejectionText explain_rejection(const Sender& sender, SendStatus status, std::size_t size) {
    const SenderQueue* const queue = Access::queue_of(sender);
    return explain_rejection_by(queue != nullptr ? Rejecter{queue->target().name, queue->target().limits} : Rejecter{},
                                status, size);
}

}  // namespace detail

std::string Peer::explain(SendStatus status, std::size_t size) const {
    return detail::rejection_string(*this, status, size);
}

std::string Publisher::explain(SendStatus status, std::size_t size) const {
    return detail::rejection_string(*this, status, size);
}

std::string Sender::explain(SendStatus status, std::size_t size) const {
    return detail::rejection_string(*this, status, size);
}

}  // namespace bowline
