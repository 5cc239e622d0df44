#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bowline/engine.hpp"

namespace bowline {

namespace detail {
class SenderQueue;
}

/// Lets a thread that does not poll send messages to one peer, or publish them on one topic. Create it with
/// Engine::open_sender() or Publisher::open_sender(). Messages wait in a bounded, lock-free queue until the engine's
/// owner next polls, and they keep their order. A send wakes the owner if the owner is waiting.
///
/// For a topic, a message counts as acknowledged once it is in the topic log. It counts as handled at the same time, or
/// once PublisherStatus::synced has passed it if the topic has a journal. A message that the topic rejects is reported
/// as undelivered, for example if its message key exceeds `keys_max`. One that a failed journal has not synced is
/// reported as uncertain. Calling handled() asks the journal for a sync, like Publisher::request_sync().
///
/// With PublishOptions::submit, a message counts as handled once it is committed. What a `submissions_uncertain` event
/// covers is also reported as uncertain here. After a forced leader, that can include messages that were handled.
///
/// A Sender may outlive the engine. Messages that are queued when the Sender is destroyed are still sent.
///
/// Thread: any thread, but only one at a time. Give each thread its own Sender.
class Sender {
public:
    /// A range of this Sender's messages that the engine has given up.
    struct Report {
        std::uint64_t first = 0;                       ///< the first message, in this Sender's numbering
        std::uint64_t last = 0;                        ///< the last message, inclusive
        Certainty certainty = Certainty::undelivered;  ///< whether the peer's application may have received them
    };

    /// Takes over the queue. Use this to move the Sender to the thread that will send.
    Sender(Sender&& other) noexcept = default;
    /// Closes this sender first, as the destructor does.
    Sender& operator=(Sender&& other) noexcept;
    /// Closes the sender. Queued messages are still sent.
    ~Sender();

    /// Sends a message like Peer::send(). Each Sender has its own sequence numbers, which are consecutive from 1.
    SendResult send(Piece message);
    /// Like send(), but sleeps while the queue is full. Returns `back_pressured` after `timeout`. Returns `excluded` as
    /// soon as the peer leaves the view, and `closed` as soon as the engine is stopping. A negative timeout never
    /// expires, and signals do not end the wait. On the engine's owner thread the call does not sleep, because only
    /// that thread's polls make room in the queue. Nor does it sleep while `on_undelivered = hold` waits for
    /// take_report().
    SendResult send_within(Piece message, std::chrono::nanoseconds timeout);
    /// Like send(), for a message with a message key. See Publisher::send_keyed(). Peers have no message keys, so a
    /// Sender to a peer returns `too_many_keys`.
    SendResult send_keyed(std::uint64_t key, Piece message);
    /// Like send_within(), for a message with a message key.
    SendResult send_keyed_within(std::uint64_t key, Piece message, std::chrono::nanoseconds timeout);
    /// Like send_keyed_within(), for the last message of a message key. See Publisher::retire_key().
    SendResult retire_key(std::uint64_t key, Piece last_message, std::chrono::nanoseconds timeout = {});
    /// Removes and returns the next report, if there is one. The call takes a lock only if there is a report. Once
    /// 1,024 reports are unread, further reports are merged into the last one, which becomes a single `uncertain`
    /// range.
    std::optional<Report> take_report();
    /// Returns PeerStatus::acknowledged in this Sender's numbering, as of the owner's last poll. The watermark does not
    /// advance past a reported message until take_report() has returned its report.
    [[nodiscard]] std::uint64_t acknowledged() const;
    /// Returns PeerStatus::handled in this Sender's numbering, under the same rules as acknowledged().
    [[nodiscard]] std::uint64_t handled() const;
    /// Explains a rejected send, like Peer::explain().
    [[nodiscard]] std::string explain(SendStatus status, std::size_t size) const;

private:
    friend class Engine;
    friend class Publisher;
    friend struct detail::Access;
    explicit Sender(std::shared_ptr<detail::SenderQueue> queue) : queue_(std::move(queue)) {}
    std::shared_ptr<detail::SenderQueue> queue_;
};

}  // namespace bowline
