#pragma once

/// @file
/// The messages and events that a poll delivers. engine.hpp includes this header.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "bowline/peer.hpp"

namespace bowline {

/// A message that was retained with Message::hold(). Its bytes stay valid after the poll that delivered them, at most
/// until the engine stops, unless the stop has delivered them. The destructor releases the buffer. It must run on the
/// owner thread, before the engine is destroyed.
class HeldMessage {
public:
    /// Takes over the bytes.
    HeldMessage(HeldMessage&& other) noexcept;
    /// Exchanges the two messages.
    HeldMessage& operator=(HeldMessage&& other) noexcept;
    /// Releases the bytes.
    ~HeldMessage();

    /// The payload.
    [[nodiscard]] std::span<const std::byte> bytes() const { return bytes_; }
    /// The message's sequence number in the sender's stream.
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// The sender.
    [[nodiscard]] Peer peer() const { return peer_; }

private:
    friend class Message;
    HeldMessage(Peer peer, std::uint64_t number, std::span<const std::byte> bytes, detail::Opaque* buffer)
        : peer_(peer), number_(number), bytes_(bytes), buffer_(buffer) {}
    void release();
    Peer peer_;
    std::uint64_t number_;
    std::span<const std::byte> bytes_;
    detail::Opaque* buffer_;
};

/// A received message, as it is passed to the handler. It is valid until the handler returns.
class Message {
public:
    /// The sender.
    [[nodiscard]] Peer peer() const { return peer_; }
    /// The message's sequence number in the sender's stream, starting at 1.
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// The name of the message's topic, or an empty string for a unicast message. The name is valid for the engine's
    /// lifetime. For a topic message, peer() is the publisher, and number() is the sequence number in that publisher's
    /// topic log. A replicated topic has no single publisher, so its peer() is always this node.
    [[nodiscard]] std::string_view topic() const;
    /// The epoch of the publisher's topic log (see Publisher::epoch()), or 0 for a unicast message.
    [[nodiscard]] std::uint64_t epoch() const;
    /// The message key, if the message was published with one.
    [[nodiscard]] std::optional<std::uint64_t> key() const;
    /// Whether this is the *initial value* of a message key: its newest message from before this node began to read
    /// that key. number() may then be lower than that of the previous message. See SubscribeOptions::initial_values.
    [[nodiscard]] bool is_initial_value() const;
    /// Whether this is the last message of its message key. See Publisher::retire_key().
    [[nodiscard]] bool retires_key() const;
    /// When the message was sent, by the publisher's system clock. Only a topic with PublishOptions::timestamps has
    /// this time. In a replicated topic, it is the time at which the leader has put the message in order.
    [[nodiscard]] std::optional<std::chrono::system_clock::time_point> send_time() const;
    /// The name of the node that has submitted a message of a replicated topic; otherwise an empty string. For a
    /// service's result, it is `service`, a space and the service's name. It is valid until the handler returns.
    [[nodiscard]] std::string_view submitter() const;
    /// The number that Publisher::send() has returned to that node; 0 if the topic is not replicated. For a service's
    /// result, see Publisher::set_cause().
    [[nodiscard]] std::uint64_t submission_number() const;
    /// In a replicated topic, when the submitter has sent the message, by its own system clock. Only a submitter with
    /// PublishOptions::timestamps or PublishOptions::expire_after gives this time, and a service gives none.
    [[nodiscard]] std::optional<std::chrono::system_clock::time_point> submission_time() const;
    /// When the message arrived, by this machine's system clock. Returns `std::nullopt` unless the setting
    /// `arrival_times` is on. Call it on the thread that has polled.
    ///
    /// The time is the NIC's if it has a clock, and the kernel's on the device `udp`. Otherwise it is the time at which
    /// this node read the message from the device or from shared memory. A message that was reassembled has the time of
    /// its last fragment. A message that waited for a lost one keeps its own time, so times can go backwards.
    [[nodiscard]] std::optional<std::chrono::system_clock::time_point> arrival_time() const;
    /// The payload. It may be unaligned: copy a struct out instead of casting.
    [[nodiscard]] std::span<const std::byte> bytes() const { return {data_, size_}; }
    /// The payload as text.
    [[nodiscard]] std::string_view text() const {
        return {static_cast<const char*>(static_cast<const void*>(data_)), size_};
    }
    /// Whether this fragment is the first of its message. Always true unless Peer::deliver_fragments() is on.
    ///
    /// A message is complete only when remaining() is 0. If the sender dies or gives up before that, the rest never
    /// arrives, and the next fragment for which is_first() is true starts a new message.
    [[nodiscard]] bool is_first() const { return (fragment_ & detail::kLaterFragment) == 0; }
    /// How many bytes of the message follow this fragment. Always 0 unless Peer::deliver_fragments() is on.
    [[nodiscard]] std::size_t remaining() const { return fragment_ & ~detail::kLaterFragment; }
    /// Retains the message, so that its bytes stay valid after the handler returns. The bytes are copied only if the
    /// message was reassembled from fragments, belongs to a topic, or is read from a local peer's shared-memory log.
    /// They are also copied once the engine is stopping, and then stay valid after the stop.
    ///
    /// Returns `std::nullopt` if `held_max` messages are already retained. The limit exists because retained messages
    /// occupy buffers of the receive pool.
    [[nodiscard]] std::optional<HeldMessage> hold() const;

private:
    friend struct detail::Item;
    Message(Peer peer, std::uint64_t number, const std::byte* data, std::size_t size, detail::Opaque* buffer,
            std::uint32_t fragment)
        : peer_(peer), number_(number), data_(data), size_(size), buffer_(buffer), fragment_(fragment) {}
    Peer peer_;
    std::uint64_t number_;
    const std::byte* data_;
    std::size_t size_;
    detail::Opaque* buffer_;
    std::uint32_t fragment_;  ///< the library must not read this: programs built against 0.1.0 lack it
};

/// What the sender knows about a message that was reported to it as possibly lost.
enum class Certainty : std::uint8_t {
    undelivered,  ///< the peer's application has not received the message, and never will
    uncertain,    ///< the message was transmitted, but the peer has not confirmed that it was handled
};

/// A notification about a peer, a topic or the view. Events are delivered in order with the messages that they concern.
struct Event {
    /// The type of an event. It determines the meaning of `first` and `last`.
    enum class Kind : std::uint8_t {
        peer_up,  ///< the handshake is complete and messages can flow. `first` is the incarnation of the peer's process
        /// The peer is down. `down` gives the reason. Your messages from `first` on were sent after it went down.
        peer_down,
        /// Your messages `first` to `last` to this peer were given up or withdrawn. `certainty` says whether the peer
        /// may have received them.
        undelivered,
        gap,           ///< the peer gave up or withdrew its messages `first` to `last`
        view_changed,  ///< a new view has taken effect. `first` is its id, and `peer` is this node. See Engine::view()
        /// This node starts to read the peer's topic() at message `first`. `last` is the epoch of the topic log. A
        /// second such event for the same peer and topic, with a different epoch, means that the publisher has
        /// restarted. Its sequence numbers then start over, unless it has a journal.
        topic_started,
        /// This node has missed messages `first` to `last` of the peer's topic.
        topic_gap,
        /// There is no room to read the peer's topic. If `last` is 0, the topic has `subscribers_max` subscribers. If
        /// it is
        /// 1, this node reads as many topics as it can. `first` is that limit, or 0 if the publisher has not stated it.
        /// This node starts to read the topic when there is room.
        topic_refused,
        /// The peer has subscribed to this node's topic, starting at message `first`.
        subscriber_joined,
        /// A subscriber has cancelled, stopped or gone down. It had handled all messages up to `last`, and had missed
        /// `first` of them in gaps.
        subscriber_left,
        /// A subscriber has blocked this node's topic for `hold_limit`, and no longer applies back-pressure. It had
        /// handled all messages up to `last`. The event also comes at a topic's close, for each known peer in
        /// `hold_for` that has never joined.
        hold_expired,
        /// Messages `first` to `last`, which lie before this node's position, were rolled back. The publisher crashed
        /// before it had synced them, or its journal was restored or replaced. Their sequence numbers will come again.
        topic_rewound,
        /// The publisher stopped, or closed the topic, before messages `first` to `last` reached this node. They are in
        /// its journal, and will be delivered as soon as the publisher runs.
        topic_deferred,
        /// The disk has no room for message `first` of this node's topic. See the setting `journal_when_full`.
        /// A temporary error that has lasted for a second, such as a lack of file descriptors, also causes this event.
        journal_full,
        /// Messages `first` to `last` of this node's topic were left out of the journal because the disk was full.
        journal_gap,
        /// The journal of this node's topic has failed. Message `first` and all later ones will not be synced.
        /// Publisher::journal_error() gives the reason.
        journal_failed,
        /// This node is not permitted to read the peer's topic. If a whole subscription is refused, topic() is its
        /// pattern, and `peer` is this node if its own rules refuse it. `first` is the first message that is not
        /// delivered, or 0 if reading had not started. The subscription stays, and continues when a reload permits it.
        subscription_denied,
        /// The peer is not permitted to publish this topic, so this node does not read it from that peer. `first` is
        /// as for `subscription_denied`. No peer may publish an ordinary topic that has the name of a replicated one.
        publisher_denied,
        /// The peer wants to read this node's topic, and is not permitted to.
        subscriber_denied,
        /// The peer's rules do not permit this node to publish the topic, so the peer does not read it. If `peer` is
        /// this node, a reload of its own rules has taken the permission away, and no subscriber gets the topic.
        /// The event also comes if the peer knows a replicated topic of that name.
        publication_denied,
        /// The peer has closed its topic, whose last message was `last`. This node has had a message or an event for
        /// every number that it was owed. If the peer publishes that name again, or goes on with deferred messages, a
        /// `topic_started` event follows.
        topic_ended,
        /// This node's topic is closed, and its name and memory are free. Its last message was `last`. `peer` is this
        /// node. See Publisher::close().
        topic_closed,
        /// The message keys of one Subscription::add_keys() call are delivered from message `first` of the peer's topic
        /// on. `last` is the number that the call has returned.
        topic_keys_added,
        /// This node now leads the replicated topic(), in the epoch `last`. All messages before `first` are committed,
        /// but this node's subscription may not have delivered them yet.
        leadership_gained,
        /// This node has stopped leading the replicated topic(), which it led in the epoch `last`. Another node may
        /// have led for some time already.
        leadership_lost,
        /// This node can now submit to the replicated topic(). Its next message gets the number `first`, because
        /// earlier processes with its name got as far as the number before that. If `certainty` is `uncertain`, the
        /// topic may have forgotten the name: `first` is then 1, although earlier messages may be in the topic.
        submitter_ready,
        /// The messages `first` to `last` that this node has submitted to topic() may be missing from it, and are not
        /// submitted again. `certainty` is `uncertain`. The diagnostic log gives the reason.
        submissions_uncertain,
        /// This node reads the replicated topic() or submits to it, and has reached no leader for a second. It goes on
        /// waiting, and loses nothing. A node that does both gets the event twice. `peer` is this node.
        leader_down,
        /// After a `leader_down` event, topic() has a leader again, which is `peer`.
        leader_up,
        /// The initial values of the peer's topic have been delivered, and `first` is its next number. `last` is the
        /// number that Subscription::add_keys() has returned, or 0 for the keys with which reading has started. If
        /// `certainty` is `uncertain`, some values may be missing. Only after Subscription::report_initial_values().
        initial_values_complete,
        /// No line of the ingest for topic() has brought the exchange's numbers `first` to `last`. The event
        /// reaches every subscriber at its place among the messages. `peer` is the publisher.
        ingest_gap,
        /// The exchange has begun a new session, or its numbers have restarted, in the ingest for topic().
        /// `first` is the first of the new numbers, and `last` the last of the old ones. It comes like `ingest_gap`.
        ingest_restarted,
        /// The messages `first` to `last` that this node has submitted to topic() have expired or were withdrawn. They
        /// are not in the topic, and never will be. See PublishOptions::expire_after and Publisher::withdraw().
        submissions_dropped,
        /// topic() may lack results of this node's service for the causes `first` to `last`, and this instance will
        /// not send them. That can happen after a leader has been forced.
        results_missing,
        /// Two instances of this node's service have sent different results for the cause `first`. topic() keeps the
        /// result that came first.
        results_differ,
        /// The capture that the ingest for topic() has played is incomplete: it is cut off or damaged, has packets
        /// that were not captured in full, or has none of the lines. The event comes before `topic_ended`, and the
        /// diagnostic log of `peer` has the reason.
        ingest_failed,
        /// This node will not get the end of a topic that the peer has had. If `certainty` is `undelivered`, messages
        /// `first` to `last` are missing. If it is `uncertain`, any messages from `first` on are, and `last` is 0.
        /// The event needs no `topic_started`, and comes before that of a later topic with the same name. If `first` is
        /// 0 too, topic() is a subscription's pattern, and whole topics that match it may be missing.
        topic_incomplete,
        /// This node's replica of topic() has stored a snapshot that the program has saved. `first` and `last` are the
        /// `next` and the `epoch` of its position. `peer` is this node. See Engine::report_snapshots().
        snapshot_stored,
        /// Such a snapshot is not going to be stored. The diagnostic log says why, from the level `info` on. If
        /// `certainty` is `uncertain`, the engine is stopping while it writes the snapshot, which may yet succeed.
        snapshot_discarded,
        /// The ingest for topic() begins with the exchange's number `first`, and has no earlier ones in a journal. It
        /// reports no gap for those. This event and the next two come like `ingest_gap`.
        feed_started,
        /// The next message of topic() begins with the exchange's messages `first` to `last`, which are not new. Skip
        /// them. The event comes only if the ingest cannot remove them, as with the formats `opra` and `custom`.
        feed_overlap,
        /// Datagrams whose numbers are unknown may be missing from topic(). If an `ingest_restarted` follows, or the
        /// ingest has stopped, they are the numbers from `first` on. If `first` is 0, the ingest's node has lately
        /// dropped `last` datagrams, which may have had no number. `certainty` is `uncertain`.
        feed_incomplete,
        /// No line of the ingest for topic() has brought anything for a while, not even a heartbeat. `first` is the
        /// exchange's next number, or 0 if that is unknown. The event comes once, and the next message ends the
        /// silence. Journals do not store it.
        feed_silent,
    };
    /// Why a peer is down.
    enum class Down : std::uint8_t {
        none,       ///< the event is of another kind
        stopped,    ///< the peer shut down cleanly
        silent,     ///< nothing was received from the peer for `suspect_after`
        restarted,  ///< a new process has replaced the peer
        gave_up,    ///< the peer acknowledged nothing for `give_up`
        excluded,   ///< the peer is not in the installed view
    };

    Kind kind = Kind::peer_up;  ///< the type of the event
    Peer peer = {};             ///< the peer that the event is about
    std::uint64_t first = 0;    ///< see Kind
    std::uint64_t last = 0;     ///< the last message of a range, inclusive; if restarted(), the previous incarnation
    Certainty certainty = Certainty::undelivered;  ///< see Kind
    Down down = Down::none;                        ///< set in a `peer_down` event
    std::uint32_t topic_id = 0;                    ///< the engine's internal id for topic(); 0: no topic

    /// The name of the topic that the event is about, or an empty string if there is none. The name is valid for the
    /// engine's lifetime. Thread: the engine's owner.
    [[nodiscard]] std::string_view topic() const;

    /// Whether this is a `peer_up` event for a peer that now runs as a new process. It does not matter whether the
    /// previous process was killed, stopped or replaced. The new process has received none of your messages, and its
    /// own messages are numbered from 1. The result is also true when a process returns after another had replaced it,
    /// but that process keeps its earlier incarnation and continues its numbering.
    [[nodiscard]] bool restarted() const { return kind == Kind::peer_up && last != 0; }

    /// Returns the enumerator's name, such as "peer_up". Diagnostic logs, scenarios and the manual use this spelling.
    static const char* name_of(Kind value);
    /// Returns the name of a reason why a peer is down, such as "gave_up".
    static const char* name_of(Down value);
    /// The name of this event's kind.
    [[nodiscard]] const char* name() const { return name_of(kind); }
};
/// Returns the name as version 0.1.0 spelled it, such as "PeerUp". Prefer Event::name().
const char* to_string(Event::Kind kind);
/// Returns the name as version 0.1.0 spelled it, such as "gave up". Prefer Event::name_of().
const char* to_string(Event::Down down);
/// Returns "undelivered" or "uncertain".
const char* to_string(Certainty certainty);

}  // namespace bowline
