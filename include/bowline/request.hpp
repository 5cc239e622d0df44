#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/clock.hpp"
#include "bowline/engine.hpp"

/// @file
/// Request and reply, built on top of Peer::send(). The wire protocol has no special support for them.
///
/// Requests and replies are ordinary messages with a 12-byte header: the bytes FF 'B' 'L', then 'Q' for a request or
/// 'R' for a reply, then the request's id as 8 bytes, little-endian. Other messages can share the stream if they start
/// with different bytes. Do not use Peer::deliver_fragments() on a peer with which you exchange requests. A topic
/// message is never treated as a request or a reply, whatever its first bytes are.

namespace bowline {

namespace detail {

inline constexpr std::size_t kCallHeaderBytes = 12;
inline constexpr std::string_view kRequestMark = "\377BLQ";
inline constexpr std::string_view kReplyMark = "\377BLR";

inline std::array<std::byte, 8> digits_of(std::uint64_t id) {
    std::array<std::byte, 8> digits{};
    for (std::size_t i = 0; i < digits.size(); ++i) {
        digits[i] = static_cast<std::byte>(id >> (8 * i));
    }
    return digits;
}

inline SendResult send_call(Peer peer, std::string_view mark, std::uint64_t id, Piece body) {
    return peer.send_pieces({mark, digits_of(id), body});
}

inline std::optional<std::uint64_t> call_id(const Message& message, std::string_view mark) {
    if (message.bytes().size() < kCallHeaderBytes || !message.text().starts_with(mark) || !message.is_first() ||
        message.remaining() != 0 || !message.topic().empty()) {
        return std::nullopt;
    }
    std::uint64_t id = 0;
    for (std::size_t i = kCallHeaderBytes; i-- > mark.size();) {
        id = id << 8U | static_cast<std::uint64_t>(message.bytes()[i]);
    }
    return id;
}

}  // namespace detail

/// A request as the server sees it. To reply later, keep a copy of this struct. Only `bytes` becomes invalid when the
/// handler returns.
struct Request {
    Peer peer = {};                         ///< the client
    std::uint64_t id = 0;                   ///< the request's id, chosen by the client
    std::span<const std::byte> bytes = {};  ///< the body, valid until the handler returns

    /// Parses a message as a request. Returns `std::nullopt` if the message is not a request.
    static std::optional<Request> from(const Message& message) {
        const std::optional<std::uint64_t> found = detail::call_id(message, detail::kRequestMark);
        if (!found) {
            return std::nullopt;
        }
        return Request{message.peer(), *found, message.bytes().subspan(detail::kCallHeaderBytes)};
    }
    /// Sends the reply. If there is no room to send it now, the engine queues a copy and sends it during a later poll
    /// or Engine::stop(). The result is then `accepted` with the number 0. The result is `back_pressured` only if the
    /// queued replies for one peer would exceed 64 MiB.
    ///
    /// Queued replies stay in order, but other messages may overtake them. A queued reply is dropped when it reaches
    /// the age `expire_after`, when the `linger` time of a shutdown runs out, or when the client has restarted or has
    /// been down for `retain_time`. The engine then writes a line to the diagnostic log.
    SendResult answer(Piece body) const {
        const std::array<std::byte, 8> digits = detail::digits_of(id);
        return detail::send_or_keep(peer, std::array<Piece, 3>{detail::kReplyMark, digits, body});
    }
    /// Like answer(), but never queues a copy, so the reply may be rejected like any other send.
    SendResult reply(Piece body) const { return detail::send_call(peer, detail::kReplyMark, id, body); }
};

/// The result of a request, as it is passed to the client's callback.
struct Reply {
    /// The ways in which a request ends.
    enum class Outcome : std::uint8_t {
        answered,     ///< the reply has arrived
        timed_out,    ///< the request's deadline has passed
        cancelled,    ///< Requests::cancel() was called
        peer_down,    ///< the peer has stopped, restarted or left, or the request's delivery is uncertain
        undelivered,  ///< the request was reported as undelivered
    };
    Outcome outcome = Outcome::answered;    ///< how the request ended
    std::uint64_t id = 0;                   ///< the id that Requests::send() returned
    std::span<const std::byte> bytes = {};  ///< the reply's body, if any; valid until the callback returns
    /// Applies only if the request was not answered. `undelivered` means that the peer has not acted on the request and
    /// never will, so it is safe to send the request again.
    Certainty certainty = Certainty::uncertain;

    /// Whether the request was answered.
    explicit operator bool() const { return outcome == Outcome::answered; }
};

/// Tracks a client's open requests to any number of peers. Pass this object to poll() as the handler, or call its
/// on_message() and on_event() from your own handler. Call expire() after each poll.
///
/// Every accepted request gets exactly one callback, unless this object is destroyed first. Callbacks may send and
/// cancel requests. If a callback throws, the next expire() calls the other callbacks that were due. A request that
/// ends before it was transmitted is withdrawn with Peer::withdraw().
///
/// Thread: the thread that owns the peers. Use one object for each polling thread.
class Requests {
public:
    /// The clock of the deadlines.
    using Clock = std::chrono::steady_clock;
    /// Called once for each accepted request.
    using Callback = std::function<void(const Reply&)>;

    /// Allows up to `open_max` open requests. At that limit, send() returns `back_pressured`.
    explicit Requests(std::size_t open_max = 65'536) : open_max_(open_max) {}
    /// Takes over the open requests.
    Requests(Requests&&) = default;
    /// Drops this object's open requests without a callback, and takes over the other's.
    Requests& operator=(Requests&&) = default;

    /// Sends a request like Peer::send(), but the result's `number` is the request's id. A negative timeout never
    /// expires.
    SendResult send(Peer peer, Piece body, std::chrono::nanoseconds timeout, Callback on_reply) {
        if (open_.size() >= open_max_) {
            return {.status = SendStatus::back_pressured};
        }
        const SendResult sent = detail::send_call(peer, detail::kRequestMark, next_id_, body);
        if (!sent) {
            return sent;
        }
        const Clock::time_point now = steady_now();
        const bool expires = timeout.count() >= 0 && timeout < Clock::time_point::max() - now;
        const Clock::time_point deadline = expires ? now + timeout : Clock::time_point::max();
        open_.emplace(next_id_, Open{peer, detail::lifetime_of(peer), sent.number, deadline, std::move(on_reply)});
        if (expires) {
            deadlines_.emplace(deadline, next_id_);
        }
        return {.status = SendStatus::accepted, .number = next_id_++};
    }
    /// Ends the request with the outcome `cancelled`. Returns false if the request has already ended. The peer is not
    /// notified, and its reply is dropped.
    bool cancel(std::uint64_t id) { return finish({Reply::Outcome::cancelled, id}); }

    /// Completes the request that the message replies to, if any. Returns whether the message is a reply, even if its
    /// request has already ended.
    bool on_message(const Message& message) {
        const std::optional<std::uint64_t> id = detail::call_id(message, detail::kReplyMark);
        if (const auto found = id ? open_.find(*id) : open_.end();
            found != open_.end() && found->second.peer == message.peer()) {
            finish({Reply::Outcome::answered, found->first, message.bytes().subspan(detail::kCallHeaderBytes)});
        }
        return id.has_value();
    }
    /// Ends the requests that will get no reply because of this event.
    void on_event(const Event& event) {
        const bool is_down = event.kind == Event::Kind::peer_down;
        if (!is_down && event.kind != Event::Kind::undelivered) {
            return;
        }
        const bool is_certain = !is_down && event.certainty == Certainty::undelivered;
        // Collected first, because callbacks change the table.
        for (const auto& [id, request] : open_) {
            // A peer may be back before its `peer_down` is read. Requests that were sent since then stay open.
            const bool is_affected = is_down ? event.first == 0 || request.number < event.first
                                             : event.first <= request.number && request.number <= event.last;
            if (request.peer == event.peer && is_affected) {
                due_.push_back({is_certain ? Reply::Outcome::undelivered : Reply::Outcome::peer_down, id});
            }
        }
        finish_due();
    }
    /// Ends the requests whose deadline has passed.
    void expire() {
        finish_due();
        const Clock::time_point now = steady_now();
        while (!deadlines_.empty() && deadlines_.begin()->first < now) {
            finish({Reply::Outcome::timed_out, deadlines_.begin()->second});
        }
    }

    /// Returns the time until the next deadline, to pass to Engine::wait(). It is negative if there is no deadline.
    [[nodiscard]] std::chrono::nanoseconds time_left() const {
        if (!due_.empty()) {
            return {};
        }
        return deadlines_.empty() ? Clock::duration(-1)
                                  : std::max(deadlines_.begin()->first - steady_now(), Clock::duration(0));
    }
    /// The number of open requests.
    [[nodiscard]] std::size_t open() const { return open_.size(); }

private:
    struct Open {
        Peer peer;
        std::weak_ptr<const void> engine;  ///< a request may outlive its engine
        std::uint64_t number;              ///< the sequence number of the request's message
        Clock::time_point deadline;
        Callback on_reply;
    };

    void finish_due() {
        while (!due_.empty()) {
            const Reply reply = due_.front();
            due_.pop_front();
            finish(reply);
        }
    }
    bool finish(Reply reply) {
        const auto entry = open_.extract(reply.id);
        if (entry.empty()) {
            return false;
        }
        deadlines_.erase({entry.mapped().deadline, reply.id});
        if (Open& request = entry.mapped();
            reply.outcome == Reply::Outcome::undelivered ||
            (!reply && !request.engine.expired() && request.peer.withdraw(request.number))) {
            reply.certainty = Certainty::undelivered;
        }
        if (entry.mapped().on_reply) {
            entry.mapped().on_reply(reply);
        }
        return true;
    }

    std::size_t open_max_;
    /// Starts at the time of day, so that a late reply to an earlier process matches nothing.
    std::uint64_t next_id_ =
        static_cast<std::uint64_t>(std::chrono::nanoseconds(system_now().time_since_epoch()).count());
    std::map<std::uint64_t, Open> open_;
    std::set<std::pair<Clock::time_point, std::uint64_t>> deadlines_;
    std::deque<Reply> due_;  ///< requests that an event has ended and whose callbacks have not run yet
};

}  // namespace bowline
