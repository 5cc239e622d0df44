#pragma once

/// @file
/// Sending messages to a peer. engine.hpp includes this header.

#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "bowline/result.hpp"

namespace bowline {

class Engine;
class PeerGroup;
class HeldMessage;
class Message;

namespace detail {
struct EngineState;
struct PeerState;
struct Group;
class Batch;
struct Item;
struct PeerHash;
struct Access;  // gives the C API access to handle internals
struct Opaque;  // a packet buffer
inline constexpr std::uint32_t kLaterFragment = 1U << 31U;
}  // namespace detail

/// The result of a send. Only `accepted` has any effect: a rejected message is not sent and gets no sequence number.
enum class SendStatus : std::uint8_t {
    accepted,        ///< the message has a sequence number; the peer will handle it, or an event will report it
    back_pressured,  ///< the queue, window or packet pool is full: poll, then try again
    excluded,        ///< the peer is not in the view
    closed,          ///< the engine is stopping or has stopped, or the topic is closed
    too_large,       ///< the message exceeds `message_max`, or a claim exceeds claim_max() once the peer is up
    wrong_thread,    ///< called from a thread that does not own this engine
    wrong_process,   ///< called in a forked child, on the engine of its parent
    too_many_keys,   ///< the message key is new, and the topic already has `keys_max` message keys
    journal_failed,  ///< the topic's journal has failed, and the topic may not continue without it
    no_cause,        ///< a service has not called Publisher::set_cause(), or the cause has 999,999 results
};
/// Returns the status as text, such as "back-pressured". For an error message, use Peer::explain().
const char* to_string(SendStatus status);

/// The value that a send returns. It converts to true if the message was accepted.
struct SendResult {
    SendStatus status = SendStatus::closed;  ///< `accepted`, or the reason for the rejection
    std::uint64_t number = 0;                ///< the accepted message's sequence number: 1, 2, 3 and so on

    /// Whether the status is `accepted`.
    [[nodiscard]] bool accepted() const { return status == SendStatus::accepted; }
    /// The same as accepted().
    explicit operator bool() const { return accepted(); }
};

/// Part of a message for Peer::send_pieces(): a view of bytes or text.
struct Piece {
    /// Creates a piece from any value that converts to a span of bytes.
    template <std::convertible_to<std::span<const std::byte>> Bytes>
    Piece(const Bytes& from) : bytes(from) {}  // NOLINT(google-explicit-constructor): reads as the bytes
    /// Creates a piece from any value that converts to a string view.
    template <std::convertible_to<std::string_view> Text>
    Piece(const Text& from)  // NOLINT(google-explicit-constructor): reads as the text
        : bytes(std::as_bytes(std::span<const char>(std::string_view(from)))) {}
    /// Creates a piece from `size` bytes at `data`.
    Piece(const void* data, std::size_t size) : bytes(static_cast<const std::byte*>(data), size) {}

    std::span<const std::byte> bytes;  ///< not owned: the bytes must stay valid until the send returns
};

/// Space that is reserved for one message in an outgoing packet or shared-memory log. Write the message there to avoid
/// a copy, then call commit(). A claim that is not committed is discarded.
///
/// Thread: the engine's owner. Each peer can have one open claim at a time. Commit or discard the claim before the next
/// send to that peer, and before the next poll.
class Claim {
public:
    /// Takes over the claim.
    Claim(Claim&& other) noexcept : peer_(std::exchange(other.peer_, nullptr)), bytes_(other.bytes_) {}
    /// Discards this claim and takes over `other`.
    Claim& operator=(Claim&& other) noexcept {
        peer_ = std::exchange(other.peer_, nullptr);
        bytes_ = other.bytes_;
        return *this;
    }
    /// Discards the claim unless it was committed.
    ~Claim();

    /// The buffer to write the message into.
    [[nodiscard]] std::span<std::byte> bytes() const { return bytes_; }
    /// Sends the message. Returns `closed` once the engine is stopping.
    SendResult commit();

private:
    friend class Peer;
    Claim(detail::PeerState* peer, std::span<std::byte> bytes) : peer_(peer), bytes_(bytes) {}
    detail::PeerState* peer_;
    std::span<std::byte> bytes_;
};

/// A peer's status as of the last poll. `sent`, `acknowledged`, `delivered` and `handled` are sequence numbers of
/// messages, where 0 means that there has been no such message yet.
///
/// The watermarks `acknowledged` and `handled` also advance past messages that were reported as undelivered or
/// uncertain, but only after a poll has delivered that report. Only `handled` is final. An acknowledged message can
/// still be reported, if the peer's process ends before its application has received the message.
struct [[gnu::abi_tag("v2")]] PeerStatus {
    bool up = false;                   ///< the handshake is complete and the peer is responding
    std::uint64_t sent = 0;            ///< the last message that a send accepted
    std::uint64_t acknowledged = 0;    ///< all messages up to this one reached the peer's receive ring or were reported
    std::uint64_t delivered = 0;       ///< the last message from the peer that this application received
    std::uint64_t queued_packets = 0;  ///< packets that are waiting to be sent
    std::uint64_t in_flight_packets = 0;  ///< packets that were sent and are not yet acknowledged
    std::uint64_t packets_sent = 0;       ///< data packets, including retransmissions
    std::uint64_t retransmits = 0;        ///< data packets that were retransmitted
    std::uint64_t acks_received = 0;      ///< acknowledgements from the peer
    std::int64_t srtt_ns = 0;             ///< smoothed round-trip time (RFC 6298); 0: not measured yet
    /// All messages up to this one were handed to the peer's application or were reported. A peer of version 0.2.0 or
    /// older does not say what it has handled, so for such a peer this field equals `acknowledged`.
    std::uint64_t handled = 0;
};

/// A handle through which you send messages to a peer. It is cheap to copy and valid for the engine's lifetime. A
/// default-constructed handle behaves as if its engine had stopped.
///
/// Thread: the engine's owner (the thread that polls), or the group's thread if the peer is in a PeerGroup. On any
/// other thread, send() returns `wrong_thread`.
class Peer {
public:
    /// Creates a handle that refers to no peer.
    Peer() = default;

    /// Sends a message for exactly-once, in-order delivery. The result says whether the message was accepted or
    /// rejected. The call never blocks, and it copies `bytes` once.
    SendResult send(std::span<const std::byte> bytes);
    /// An overload for text.
    SendResult send(std::string_view text) { return send(std::as_bytes(std::span(text.data(), text.size()))); }
    /// Sends the pieces as one message. If their total size exceeds claim_max(), they are first concatenated on the
    /// heap.
    SendResult send_pieces(std::span<const Piece> pieces);
    /// An overload for a list of pieces in braces.
    SendResult send_pieces(std::initializer_list<Piece> pieces) {
        return send_pieces(std::span(pieces.begin(), pieces.size()));
    }
    /// Sends a message without waiting for the next poll. This is send() followed by transmit().
    SendResult send_now(std::span<const std::byte> bytes);
    /// An overload for text.
    SendResult send_now(std::string_view text) { return send_now(std::as_bytes(std::span(text.data(), text.size()))); }
    /// Immediately passes to the device the messages that this thread has sent or committed to the peer. Without this
    /// call, they are transmitted by the next poll, or at the end of the current poll. Commit or discard an open claim
    /// first.
    ///
    /// You still have to poll. Messages wait for a poll if the peer's window, congestion control or the device has no
    /// room for them, or if they were queued through a Sender. Only a poll retransmits lost packets.
    ///
    /// The call does nothing in dedicated mode, where the worker transmits by itself. It also does nothing on the wrong
    /// thread, or once the engine is stopping.
    void transmit();

    /// Warms the CPU cache for the next message, with a dry run of sending `bytes` and receiving a reply. Nothing is
    /// sent, no sequence number is used, no counter changes, and an open claim stays open. Call it from the place where
    /// your program would call send(), so that your own code stays in the cache too. See also the setting `warm_every`.
    ///
    /// In dedicated mode, the call only prefetches the data that this thread uses. It does nothing on the wrong thread,
    /// or once the engine is stopping.
    void warm(std::span<const std::byte> bytes = {});
    /// An overload for text.
    void warm(std::string_view text) { warm(std::as_bytes(std::span(text.data(), text.size()))); }

    /// Reserves space for a message of `size` bytes, so that you can write the message in place. Returns `std::nullopt`
    /// if send() would reject the message. `why`, unless it is null, then receives the reason.
    ///
    /// In inline mode, a claim must fit in one packet, and the packet size is negotiated in the handshake. Until the
    /// peer is up, a claim that exceeds claim_max() but fits this node's `mtu` fails with `back_pressured`. In that
    /// case, poll and try again, or use send(). In dedicated mode, any size up to `message_max` can be claimed from the
    /// start.
    std::optional<Claim> try_claim(std::size_t size, SendStatus* why = nullptr);
    /// Returns the largest size, in bytes, that try_claim() currently accepts. Returns 0 on the wrong thread and once
    /// the engine stops.
    [[nodiscard]] std::size_t claim_max() const;
    /// Explains why a send or claim of `size` bytes has just returned `status`: what was refused, which limit applies,
    /// and what to do. A request or reply has 12 bytes more than its body. Call it on the thread that has sent.
    [[nodiscard]] std::string explain(SendStatus status, std::size_t size) const;

    /// Withdraws a message that has not been transmitted yet. The message is reported to you as `undelivered`, and the
    /// peer gets a `gap` event together with the next message. The setting `expire_after` withdraws messages
    /// automatically by age.
    ///
    /// Returns true if a poll is still going to report the message as `undelivered`, whether because of this call or
    /// for another reason. Otherwise returns false: the message was already transmitted, it is addressed to this node
    /// itself, the caller is the wrong thread, or the engine has stopped. In dedicated mode, the call waits for one
    /// iteration of the worker's loop.
    bool withdraw(std::uint64_t number);

    /// Turns off reassembly for this peer. The handler then gets one Message for each fragment of a long message, and
    /// reads it in the packet in which it arrived. See Message::remaining(). The change applies from the next message
    /// that poll() has not started to read.
    ///
    /// Fails on the wrong thread, or if the engine is stopping.
    Result<void> deliver_fragments(bool on = true);

    // The next three calls queue a request for the control thread and return. Any results arrive as events. The calls
    // fail on the wrong thread, if the engine is stopping, or if too many requests are pending.

    /// Closes the connections to and from the peer, as if they had been idle for conn_expiry. The peer stays in the
    /// view, nothing is lost, and the next message opens a new connection without delay.
    Result<void> close();
    /// Gives the connection to the peer a new id and retransmits all unacknowledged data under it.
    Result<void> rotate();
    /// Drops the association with the peer and all state of its stream. If the peer reconnects, it may have to report
    /// its sent but unacknowledged messages as uncertain.
    Result<void> forget();

    /// The peer's name, valid for the engine's lifetime. Any thread.
    [[nodiscard]] std::string_view name() const;
    /// Returns the status of the streams to and from the peer. All fields are zero on the wrong thread and after the
    /// engine has stopped.
    [[nodiscard]] PeerStatus status() const;

    /// False for a default-constructed handle. It does not say whether the peer is up: see status().
    explicit operator bool() const { return state_ != nullptr; }
    /// Handles are equal if they refer to the same peer of the same engine.
    bool operator==(const Peer&) const = default;
    /// Defines a fixed order, for sorted containers. Unordered containers use `std::hash<Peer>`.
    std::strong_ordering operator<=>(const Peer& other) const { return std::compare_three_way()(state_, other.state_); }

private:
    friend struct detail::PeerHash;
    friend class Engine;
    friend class PeerGroup;
    friend class Message;
    friend class HeldMessage;
    friend struct detail::Item;
    friend class detail::Batch;
    friend struct detail::Access;
    explicit Peer(detail::PeerState* state) : state_(state) {}
    detail::PeerState* state_ = nullptr;
};

namespace detail {
struct PeerHash {
    std::size_t operator()(const Peer& peer) const noexcept { return std::hash<const void*>()(peer.state_); }
};
}  // namespace detail

}  // namespace bowline

/// @cond
// This specialization is partial, so that a program that defines its own full specialization still compiles.
template <std::same_as<bowline::Peer> Peer>
struct std::hash<Peer> : bowline::detail::PeerHash {};
/// @endcond
