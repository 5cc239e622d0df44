#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/sender.hpp"

namespace bowline {

namespace detail {
struct PublisherState;
}

/// Checks that Engine::publish() would accept `name`. The error says what is wrong with it. Any thread.
Result<void> check_topic_name(std::string_view name);
/// Checks that Engine::subscribe() would accept `pattern`. The error says what is wrong with it. Any thread.
Result<void> check_topic_pattern(std::string_view pattern);
/// Whether a subscription to `pattern` includes the topic `name`. The result is meaningful only if both are valid. Any
/// thread.
[[nodiscard]] bool topic_matches(std::string_view pattern, std::string_view name);

/// Returns the message key for a symbol, as `bowline pub --keyed` and `bowline sub --key` compute it. A decimal number
/// without leading zeros is its own key. Any other text is hashed with the 64-bit FNV-1a. Any thread.
[[nodiscard]] std::uint64_t symbol_key(std::string_view symbol);

/// When subscribers get a message.
enum class Deliver : std::uint8_t {
    at_once,  ///< immediately, without waiting for the journal
    synced,   ///< after the journal has synced it, so that a crash cannot roll back a delivered message
};

/// The options of a topic. See Engine::publish().
struct [[gnu::abi_tag("v3")]] PublishOptions {
    /// The size of the topic log, which keeps the most recent messages in memory. It must be a power of two from 64 KiB
    /// to 1 GiB. Memory is used only as the topic log fills. The largest message is 1/64 of this size, minus 16 bytes.
    std::size_t history_bytes = std::size_t{16} << 20U;
    /// The names of the subscribers that apply back-pressure to the publisher instead of missing messages. A subscriber
    /// applies back-pressure only after it has caught up.
    std::vector<std::string> hold_for = {};
    bool hold_for_all = false;  ///< whether every subscriber applies back-pressure
    /// How long such a subscriber may block the publisher, or be down. After that, it applies no back-pressure until it
    /// has caught up again.
    std::chrono::nanoseconds hold_limit = std::chrono::seconds(10);
    /// The maximum number of distinct message keys, up to 2,097,152. The topic keeps the newest message for each. Each
    /// key that is in use takes `keyed_message_max` bytes of memory, plus about 30. See Publisher::retire_key().
    std::uint32_t keys_max = 4096;
    /// The maximum size in bytes of a message that has a message key, up to 65,536.
    std::uint32_t keyed_message_max = 1024;
    /// The maximum number of subscribers. Further subscribers get a `topic_refused` event.
    std::uint32_t subscribers_max = 1024;
    /// When subscribers get a message. `synced` requires the setting `journal`.
    Deliver deliver = Deliver::at_once;
    /// Whether each message carries the time at which it was sent. See Message::send_time(). The time takes 8 bytes of
    /// the largest message. With `submit`, see Message::submission_time().
    bool timestamps = false;
    /// Whether the topic reads its whole journal to find the newest message for each message key. Otherwise a restarted
    /// publisher knows only the messages that it has sent itself. Engine::publish() reads a journal of up to 32 MiB.
    /// Polls read a longer one while the topic is in use. Once retention has removed messages, initial values are
    /// reported as uncertain. Requires the setting `journal`.
    bool restore_latest = false;
    /// Whether to submit messages to the replicated topic of that name, instead of publishing a topic of this node's
    /// own. Each accepted message then appears there exactly once and in order, or is reported. See SubmitterStatus.
    ///
    /// Sends return `back_pressured` until the `submitter_ready` event, and while `history_bytes` of messages are not
    /// committed yet. A message has at most 262,016 bytes, and `keyed_message_max` can be up to 61,440. `keys_max` is
    /// ignored: the replicas' settings `replica_keys_max` and `replica_keyed_message_max` limit the newest messages
    /// that they keep. `hold_for`, `hold_for_all`, `deliver` and `restore_latest` cannot be used.
    bool submit = false;
    /// With `submit`: no leader puts a message in order later than this after it was sent. A `submissions_dropped`
    /// event reports it instead. This compares the system clocks of this node and of the leader. 0: no limit.
    std::chrono::nanoseconds expire_after = {};
    /// With `submit`: the messages are the *results* of the service with this name, which has up to 55 characters.
    /// Every instance of the service sends all results, and the topic takes each only once. See Publisher::set_cause().
    ///
    /// Sends need a cause, but not the `submitter_ready` event. The numbers that they return, and those in
    /// SubmitterStatus, count this process's results from 1. `expire_after` and Senders cannot be used.
    std::string service = {};
};

/// Where a subscriber starts in a topic that existed before the subscription. In a topic that is opened later, even
/// `now` starts with the first message that is sent.
enum class From : std::uint8_t {
    now,    ///< at the next message to be published
    first,  ///< at the oldest message that is still kept; with Behind::replay, this includes the journal
    /// At the first message whose time is at or after `since`, or at the next message if there is none. That is its
    /// send time if it has one, and otherwise the time at which it was journaled. Without a journal, this is like
    /// `first`.
    time,
};

/// What happens to a subscriber whose next message is no longer in the publisher's memory.
enum class Behind : std::uint8_t {
    /// The subscriber is served from the journal until it has caught up. Without a journal, this is the same as `gap`.
    replay,
    /// The subscriber gets a gap event for the missed messages, and continues with the next message to be published.
    gap,
    /// Conflation: like `gap`, but the subscriber also gets the newest missed message for each message key. It gets
    /// those messages when it joins, too.
    latest,
};

/// A position in one publisher's topic, from which a subscriber can resume after a restart.
struct TopicPosition {
    std::string publisher = {};  ///< the name of the publishing node
    std::string topic = {};      ///< the topic's name
    std::uint64_t epoch = 0;     ///< the epoch of `next`; a topic that never had this epoch is read from its beginning
    std::uint64_t next = 1;      ///< the sequence number of the first message to deliver
};

/// A program's state, and the position to which it belongs. See Engine::load_snapshot().
struct Snapshot {
    /// Subscribe with this in SubscribeOptions::positions. If there is no snapshot, its `next` is 1.
    TopicPosition position = {};
    std::vector<std::byte> state = {};  ///< as given to Engine::save_snapshot(); empty if there is no snapshot
};

/// The options of a subscription. See Engine::subscribe().
struct [[gnu::abi_tag("v2")]] SubscribeOptions {
    From from = From::now;                             ///< where to start in a topic that is not in `positions`
    Behind when_behind = Behind::replay;               ///< what happens if the subscriber is too slow
    std::vector<TopicPosition> positions = {};         ///< where to resume, as returned by Subscription::positions()
    std::chrono::system_clock::time_point since = {};  ///< the start time for From::time, by the publisher's clock
    /// The message keys to deliver. The subscriptions of a node have up to 2,097,152 together. Messages without a
    /// message key are always delivered. The numbers of the other messages are passed over, and are not a gap. Without
    /// a value, all messages are delivered. An empty list is valid: Subscription::add_keys() can extend it.
    std::optional<std::vector<std::uint64_t>> keys = {};
    /// Whether each of `keys`, and each key that is added later, begins with its newest earlier message. See
    /// Message::is_initial_value(). A publisher of version 0.3.0 sends no such messages.
    bool initial_values = false;
    /// Conflation by lag. Once a message has waited this long for the application, waiting messages are dropped if a
    /// newer one has the same message key. They are counted, and are not a gap. `when_behind` is then ignored, and
    /// works as Behind::latest. 0: no conflation by lag.
    std::chrono::nanoseconds conflate_after = {};
};

/// What a subscription has left out because it was asked to. The counts cover all its topics. They can be ahead of
/// positions(), because the engine looks at messages before a poll delivers them.
struct SubscriptionStatus {
    std::uint64_t keys = 0;       ///< how many message keys it has now; 0 also if it does not select by key
    std::uint64_t filtered = 0;   ///< messages that had another message key
    std::uint64_t conflated = 0;  ///< messages that a newer one with the same message key has replaced
};

/// A subscriber as its publisher sees it.
struct [[gnu::abi_tag("v2")]] SubscriberStatus {
    /// The subscribing node.
    Peer peer = {};
    /// The subscriber has received every message up to this one, or a gap event for it. Subscribers report their
    /// progress within 0.1 s. See also Subscription::hold_until_stored().
    std::uint64_t handled = 0;
    /// Whether the subscriber responds. One that does not respond is listed only while it applies back-pressure.
    bool up = false;
    /// Whether the subscriber applies back-pressure, so that no message is overwritten before it has received it.
    bool holds = false;
    /// Whether the subscriber reads the topic log directly from this process's memory.
    bool shares_log = false;
    /// How many messages the subscriber has missed in gaps since it began to read the topic. A subscriber of version
    /// 0.6.0 or earlier does not report this.
    std::uint64_t missed = 0;
};

/// The range of messages that a topic has, and how many of them are durable. `written` and `synced` also advance past
/// the messages that a `journal_gap` event reports.
struct PublisherStatus {
    std::uint64_t oldest = 1;  ///< the sequence number of the oldest message that is still kept
    std::uint64_t sent = 0;    ///< the sequence number of the last message; 0: none yet
    /// The journal has passed all messages up to this one to the kernel, so they survive a crash of the process.
    std::uint64_t written = 0;
    /// The disk has confirmed all messages up to this one, so they survive a power failure. Engine::wait() returns when
    /// this number advances.
    std::uint64_t synced = 0;
    /// Whether the topic has a journal. If not, `written` and `synced` stay 0.
    bool is_journaled = false;
    /// Whether the journal has failed. If so, `written` and `synced` never advance again. See
    /// Publisher::journal_error().
    bool has_journal_failed = false;
};

/// How far a node has got with submitting to a replicated topic. The numbers are its own, which go on from one of its
/// processes to the next.
struct [[gnu::abi_tag("v2")]] SubmitterStatus {
    /// The number of this process's first message. Earlier processes with this node's name got exactly as far as the
    /// number before it, unless `is_first_uncertain`. 0 until the `submitter_ready` event.
    std::uint64_t first = 0;
    /// All messages up to this one are committed, except those that a `submissions_uncertain` or `submissions_dropped`
    /// event reports. Engine::wait() returns when this number advances.
    std::uint64_t committed = 0;
    /// The leader that this node submits to. False in a condition if there is none, or if that is down.
    Peer leader = {};
    /// The topic may have forgotten this node's name, so `first` does not tell what earlier processes have submitted.
    /// The `submitter_ready` event is then `uncertain` too.
    bool is_first_uncertain = false;
};

/// Space that is reserved for one message in a topic log. Write the message there to avoid a copy, then call commit().
/// A claim that is not committed is discarded.
///
/// Thread: the engine's owner. Commit or discard the claim before the next send or claim on that topic.
class TopicClaim {
public:
    /// Takes over the claim.
    TopicClaim(TopicClaim&& other) noexcept
        : topic_(std::exchange(other.topic_, nullptr)), bytes_(other.bytes_), ticket_(other.ticket_) {}
    /// Discards this claim and takes over `other`.
    TopicClaim& operator=(TopicClaim&& other) noexcept {
        topic_ = std::exchange(other.topic_, nullptr);
        bytes_ = other.bytes_;
        ticket_ = other.ticket_;
        return *this;
    }
    /// Discards the claim unless it was committed.
    ~TopicClaim() = default;

    /// The buffer to write the message into.
    [[nodiscard]] std::span<std::byte> bytes() const { return bytes_; }
    /// Publishes the message. Returns `closed` if the engine is stopping or the claim has already ended. Returns
    /// `journal_failed` if a poll has reported a journal failure since the claim was made.
    SendResult commit();

private:
    friend class Publisher;
    TopicClaim(detail::PublisherState* topic, std::span<std::byte> bytes, std::uint64_t ticket)
        : topic_(topic), bytes_(bytes), ticket_(ticket) {}
    detail::PublisherState* topic_;
    std::span<std::byte> bytes_;
    std::uint64_t ticket_;
};

/// A handle to a topic that this node publishes. It is cheap to copy and valid for the engine's lifetime. A
/// default-constructed handle behaves as if its engine had stopped.
///
/// A publisher must keep polling its engine. Polls admit new subscribers, and track the progress of the subscribers
/// that apply back-pressure.
///
/// Thread: the engine's owner. On any other thread, send() returns `wrong_thread`.
class Publisher {
public:
    /// Creates a handle that refers to no topic.
    Publisher() = default;

    /// Publishes a message by appending it to the topic log. The result has the message's sequence number, or the
    /// reason why it was rejected. The call copies `bytes` once, and never waits for room. While the program does not
    /// poll, it also does the work of a poll without a handler, and may wait up to 50 ms for subscribers.
    ///
    /// A message is accepted even if there are no subscribers. Only the journal, or a subscriber that applies
    /// back-pressure, can cause `back_pressured`.
    SendResult send(std::span<const std::byte> bytes);
    /// An overload for text.
    SendResult send(std::string_view text) { return send(std::as_bytes(std::span(text.data(), text.size()))); }
    /// Like send(), but also keeps the message as the newest one for its message key, for subscribers that use
    /// Behind::latest. Returns `too_large` if the message exceeds `keyed_message_max`. Returns `too_many_keys` if `key`
    /// is new and the topic already has `keys_max` message keys.
    SendResult send_keyed(std::uint64_t key, std::span<const std::byte> bytes);
    /// An overload for text.
    SendResult send_keyed(std::uint64_t key, std::string_view text) {
        return send_keyed(key, std::as_bytes(std::span(text.data(), text.size())));
    }
    /// Sends the last message of a message key, and frees the key's place among `keys_max`. The key then has no initial
    /// value, also on replicas and after PublishOptions::restore_latest. A later send_keyed() may use it again.
    ///
    /// Subscribers get `last_message` like any other, so give one that they understand. It may be empty. It always has
    /// a send time, and Message::retires_key() identifies it. The results are those of send_keyed(), but never
    /// `too_many_keys`: the topic need not know the key. The message must be 112 bytes shorter than message_max().
    SendResult retire_key(std::uint64_t key, std::span<const std::byte> last_message);
    /// An overload for text.
    SendResult retire_key(std::uint64_t key, std::string_view last_message) {
        return retire_key(key, std::as_bytes(std::span(last_message.data(), last_message.size())));
    }
    /// Reserves space for a message of `size` bytes, so that you can write the message in place. Returns `std::nullopt`
    /// if send() would reject the message. `why`, unless it is null, then receives the reason.
    std::optional<TopicClaim> try_claim(std::size_t size, SendStatus* why = nullptr);
    /// Like try_claim(), for a message with a message key. See send_keyed().
    std::optional<TopicClaim> try_claim_keyed(std::uint64_t key, std::size_t size, SendStatus* why = nullptr);
    /// In inline mode, immediately passes the published messages to the device and wakes sleeping subscribers. Without
    /// this call, the next poll does that. A local subscriber that is polling sees the messages without either call.
    void transmit();
    /// Asks the journal to write and sync all messages sent so far, without waiting for the setting
    /// `journal_sync_delay`. The call does not wait: PublisherStatus::synced tells when that is done. It may make one
    /// system call, and does nothing without a journal. Any thread.
    void request_sync();
    /// With PublishOptions::submit, withdraws the messages `first` to `last`, unless a leader has already put them in
    /// order. The call does not wait. Each of them is later either committed, or reported by `submissions_dropped`.
    ///
    /// Fails if those messages have not been sent, with PublishOptions::service, if the leader runs version 0.4.0, on
    /// the wrong thread, or if the engine is stopping.
    Result<void> withdraw(std::uint64_t first, std::uint64_t last);
    /// With PublishOptions::service, says that the following messages are the results of `cause`, which is usually the
    /// number of the message that is being handled. Every instance of the service must send the same results for the
    /// same cause, in the same order. A cause can have 999,999 results. Subscribers see the submission number
    /// `cause` × 1,000,000 + 1 for the first.
    ///
    /// Fails if `cause` is lower than the previous one or above 4 × 10¹², without a service, on the wrong thread, or if
    /// the engine is stopping. Once the input has been rewound, it fails, and the publisher closes.
    Result<void> set_cause(std::uint64_t cause);
    /// With PublishOptions::service, names the replicated topic whose message numbers are the causes. Results can then
    /// be told apart when a forced leader uses those numbers again. Call it before the first set_cause().
    ///
    /// You need it only if this node reads several replicated topics besides that of the results, and has not loaded
    /// the snapshot of exactly one. Otherwise Bowline infers the topic.
    ///
    /// Fails if the name is invalid, after the first cause, without a service, on the wrong thread, or if the engine is
    /// stopping.
    Result<void> set_input(std::string_view topic);

    /// Opens a queue through which another thread can publish on this topic. `queue_bytes` must be a power of two from
    /// 4 KiB to 1 GiB. One message can take up to a quarter of the queue.
    ///
    /// Fails if the size is invalid, if the topic is closed, on the wrong thread, or if the engine is stopping.
    Result<Sender> open_sender(std::size_t queue_bytes = std::size_t{1} << 20U);
    /// Ends the topic. Sends return `closed` from now on, but the messages that Senders have queued are still
    /// published. Subscribers get the remaining messages, and then a `topic_ended` event. A subscriber that has not
    /// finished within `hold_limit` gets a gap for the rest.
    ///
    /// The call does not wait. Keep polling: a `topic_closed` event says that the journal is synced, and that the
    /// topic's name and memory are free. The handle stays valid. Closing a topic again does nothing. With
    /// PublishOptions::submit, the replicated topic goes on, and the event says that all messages are committed.
    ///
    /// Fails on the wrong thread, or if the engine is stopping.
    Result<void> close();

    /// The topic's name, valid for the engine's lifetime. Any thread.
    [[nodiscard]] std::string_view name() const;
    /// Returns the epoch, which distinguishes this topic log from those that other runs of the node published under the
    /// same name. With a journal, the epoch stays the same after a clean stop. Any thread.
    [[nodiscard]] std::uint64_t epoch() const;
    /// The maximum size in bytes of a message without a message key. Any thread.
    [[nodiscard]] std::size_t message_max() const;
    /// Returns the topic's sequence numbers and the state of its journal. You can also call this after the engine has
    /// stopped. Stopping syncs the journal. Any thread.
    ///
    /// A program that finds a message not synced, and then calls this again or waits, counts as calling request_sync().
    [[nodiscard]] PublisherStatus status() const;
    /// With PublishOptions::submit, returns what is committed. Otherwise all fields are zero. You can also call this
    /// after the engine has stopped. Any thread.
    [[nodiscard]] SubmitterStatus submitter_status() const;
    /// Whether this process has submitted that message, and knows it to be committed. Unlike
    /// SubmitterStatus::committed, this leaves out the messages that are reported, even before a poll has delivered
    /// their event. It remembers the latest 65,536 reports, and is false up to the end of an older one. You can also
    /// call this after the engine has stopped. False on the wrong thread.
    [[nodiscard]] bool is_committed(std::uint64_t number) const;
    /// Explains why the journal is not accepting messages: what is wrong, where, and what to do. Returns an empty
    /// string while the journal works. Any thread.
    [[nodiscard]] std::string journal_error() const;
    /// Explains a rejected send, like Peer::explain().
    [[nodiscard]] std::string explain(SendStatus status, std::size_t size) const;
    /// Returns the topic's subscribers as of the last poll. The call allocates memory. On the wrong thread, the list is
    /// empty.
    [[nodiscard]] std::vector<SubscriberStatus> subscribers() const;

    /// False for a default-constructed handle.
    explicit operator bool() const { return state_ != nullptr; }
    /// Handles are equal if they refer to the same topic of the same engine.
    bool operator==(const Publisher&) const = default;

    /// Like send(), for a program that relays or replays an exchange's feed. Every reader gets `events` right before
    /// this message, as it would from an ingest. Only their `kind`, `first` and `last` are used. They count as 96
    /// bytes of the message.
    ///
    /// Fails unless they are one to four events `ingest_gap`, `ingest_restarted`, `feed_started`, `feed_overlap` or
    /// `feed_incomplete`, and the topic has PublishOptions::timestamps and is not replicated.
    Result<SendResult> send_with_ingest_events(std::span<const std::byte> bytes, std::span<const Event> events);
    /// Leaves out the next `count` numbers, for a program that relays or replays messages of which some are missing.
    /// Subscribers get a `topic_gap`. The result's `number` is the last one that is left out.
    ///
    /// This empties the history, apart from the latest message of each key. So the result is `back_pressured` until the
    /// subscribers that apply back-pressure have handled all messages. The gap of any other subscriber also includes
    /// the messages that it has not read, and those that are sent before it notices.
    ///
    /// Fails if `count` is 0 or the numbers would pass 10¹⁸, or if the topic has a journal or is replicated.
    Result<SendResult> skip(std::uint64_t count);

private:
    friend class Engine;
    friend struct detail::Access;
    friend struct detail::Access;
    explicit Publisher(detail::PublisherState* state) : state_(state) {}
    std::optional<TopicClaim> claim(std::optional<std::uint64_t> key, std::size_t size, SendStatus* why);
    detail::PublisherState* state_ = nullptr;
};

/// A handle to a subscription. It is cheap to copy and valid for the engine's lifetime. The subscription lasts until
/// you call cancel() or the engine stops, even if you destroy the handle.
///
/// Thread: the engine's owner.
class Subscription {
public:
    /// Creates a handle that refers to no subscription.
    Subscription() = default;

    /// Ends the subscription. If you call this from a handler, the current poll may still deliver the rest of its
    /// batch. A topic that also matches another subscription continues without interruption.
    ///
    /// Fails on the wrong thread, or if the engine is stopping.
    Result<void> cancel();
    /// Returns the application's position in each topic log that this subscription reads or was given a position for.
    /// Resuming from these positions never skips a message or a `topic_rewound` event. They are those at the end of the
    /// last poll, so inside a handler they do not include the current poll's messages.
    ///
    /// The call allocates memory, and also works after the engine has stopped. The list is empty after cancel(), on the
    /// wrong thread and if memory runs out. Do not replace stored positions with an empty list.
    [[nodiscard]] std::vector<TopicPosition> positions() const;

    /// From now on, this node reports a message of the matching topics as handled only after mark_stored() has covered
    /// it. If this node applies back-pressure, the publisher therefore keeps every message that the node would need
    /// after a crash. Call this right after Engine::subscribe() if you store your results later than in the handler.
    ///
    /// The publisher also keeps the messages when this engine stops, for its `hold_limit`. Call cancel() before the
    /// stop if it should not wait for a restart.
    ///
    /// Fails on the wrong thread, or if the engine is stopping.
    Result<void> hold_until_stored();
    /// Declares that the application has stored `positions`, and will not ask for earlier messages after a restart. The
    /// following polls tell the publishers. A position is ignored if it does not match the pattern, belongs to another
    /// epoch, is behind one that was marked before, or is ahead of the messages that have arrived.
    ///
    /// You may call this from a handler. It has no effect after cancel() or after the engine has stopped. Fails on the
    /// wrong thread, or if hold_until_stored() has not been called.
    Result<void> mark_stored(const std::vector<TopicPosition>& positions);

    /// Adds message keys to a subscription that has SubscribeOptions::keys. Keys that it has already are ignored.
    /// Returns the number of this call, counted from 1. For each topic that is being read, a `topic_keys_added` event
    /// with that number then says from which message on the keys are delivered.
    ///
    /// Fails if the subscription does not select by key or is cancelled, if the node would have more than 2,097,152
    /// keys, on the wrong thread, or if the engine is stopping. A failed call changes nothing.
    Result<std::uint64_t> add_keys(std::span<const std::uint64_t> keys);
    /// An overload for a list in braces.
    Result<std::uint64_t> add_keys(std::initializer_list<std::uint64_t> keys) {
        return add_keys(std::span(keys.begin(), keys.size()));
    }
    /// Removes message keys. Keys that the subscription does not have are ignored. Messages that were already waiting
    /// for a poll are still delivered. Fails for the same reasons as add_keys().
    Result<void> remove_keys(std::span<const std::uint64_t> keys);
    /// An overload for a list in braces.
    Result<void> remove_keys(std::initializer_list<std::uint64_t> keys) {
        return remove_keys(std::span(keys.begin(), keys.size()));
    }
    /// Asks for `initial_values_complete` events. Each topic then has one after its first `topic_started`, and with
    /// SubscribeOptions::initial_values one for each later add_keys(). Keys that are added while a topic is closed get
    /// theirs when it starts again. Call this right after Engine::subscribe().
    ///
    /// Fails if the subscription has none of `initial_values`, `conflate_after` and Behind::latest, on the wrong
    /// thread, or if the engine is stopping.
    Result<void> report_initial_values();
    /// Asks for the matching topics that were closed before this subscription was made, and that are still in a
    /// publisher's journal. Each is read from its place in `positions`, or else as `from` says. Without this call, a
    /// subscription gets only the closed topics in which it has a position, or that it has missed since.
    ///
    /// Fails with From::now, on the wrong thread, or if the engine is stopping.
    Result<void> include_closed_topics();
    /// Returns whether more closed topics may come: a publisher that is up has yet to say which ones this subscription
    /// gets, or to serve them. A publisher counts only once its topics are known, so it does not at the very start.
    [[nodiscard]] bool awaits_closed_topics() const;
    /// Returns what the subscription has left out so far. All fields are zero after cancel() and on the wrong thread.
    [[nodiscard]] SubscriptionStatus status() const;

    /// False for a default-constructed handle.
    explicit operator bool() const { return engine_ != nullptr; }
    /// Handles are equal if they refer to the same subscription of the same engine.
    bool operator==(const Subscription&) const = default;

private:
    friend class Engine;
    friend class JournalRecorder;
    friend struct detail::Access;
    Subscription(detail::EngineState* engine, std::uint64_t id) : engine_(engine), id_(id) {}
    detail::EngineState* engine_ = nullptr;
    std::uint64_t id_ = 0;
};

}  // namespace bowline
