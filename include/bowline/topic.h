#ifndef BOWLINE_TOPIC_H
#define BOWLINE_TOPIC_H

/**
 * @file
 * The C API for topics. A topic is a sequence of numbered messages with one publisher and many subscribers. This header
 * mirrors topic.hpp, and the rules of bowline.h apply.
 *
 * Topics belong to the engine's owner thread. The owner's polls deliver their messages and events, even if the peer is
 * in a peer group. A publisher must keep polling its engine. Polls admit new subscribers, and track the progress of the
 * subscribers that apply back-pressure.
 *
 * To initialize an options struct, set `size` and zero the other fields. 0 selects the default, and will also do so for
 * fields that later versions add.
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers): this is C */
#include <stddef.h>
#include <stdint.h>

#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct bowline_publisher bowline_publisher;       /**< a topic of this node; it belongs to its engine */
typedef struct bowline_subscription bowline_subscription; /**< valid until cancelled or its engine is destroyed */

/* ---- names and patterns ---- */

/** Returns BOWLINE_OK if `name` is a valid topic name. If not, bowline_last_error() says why. Any thread. */
bowline_status bowline_check_topic_name(const char* name);
/** Like bowline_check_topic_name(), for the pattern of a subscription. */
bowline_status bowline_check_topic_pattern(const char* pattern);
/**
 * Returns 1 if a subscription to `pattern` includes the topic `name`. Returns 0 if it does not, or if either is NULL.
 * The result is meaningful only if both are valid. Any thread.
 */
int bowline_topic_matches(const char* pattern, const char* name);
/**
 * Returns the message key for the `length` bytes of `symbol`, as `bowline pub --keyed` and `bowline sub --key` compute
 * it. See symbol_key in topic.hpp. NULL counts as an empty symbol. Any thread.
 */
uint64_t bowline_symbol_key(const char* symbol, size_t length);

/* ---- publishing ---- */

/** When subscribers get a message. */
typedef enum bowline_deliver {
    /** Immediately, without waiting for the journal. */
    BOWLINE_DELIVER_AT_ONCE = 0,
    /** After the journal has synced it, so that a crash cannot roll back a delivered message. */
    BOWLINE_DELIVER_SYNCED = 1
} bowline_deliver;

/** The options of a topic. See PublishOptions in topic.hpp. */
typedef struct bowline_publish_options {
    size_t size;                 /**< sizeof(bowline_publish_options) */
    size_t history_bytes;        /**< the size of the topic log, a power of two from 64 KiB to 1 GiB; 0: 16 MiB */
    const char* const* hold_for; /**< the subscribers that apply back-pressure instead of missing messages */
    size_t hold_for_count;       /**< the number of names in `hold_for` */
    int64_t hold_limit_ns;       /**< how long such a subscriber may block the publisher, or be down; 0: 10 s */
    uint32_t hold_for_all;       /**< 1: every subscriber applies back-pressure */
    uint32_t keys_max;           /**< the maximum number of distinct message keys, up to 2,097,152; 0: 4,096 */
    uint32_t keyed_message_max;  /**< the maximum bytes of a message with a message key, up to 65,536; 0: 1,024 */
    uint32_t subscribers_max;    /**< subscribers beyond this number get BOWLINE_EVENT_TOPIC_REFUSED; 0: 1,024 */
    uint32_t deliver;            /**< a bowline_deliver; BOWLINE_DELIVER_SYNCED requires the setting `journal` */
    uint32_t reserved;           /**< 0 */
    uint32_t timestamps;         /**< 1: each message carries the time at which it was sent, which takes 8 bytes */
    /** 1: read the whole journal to find the newest message for each message key. Requires the setting `journal`. */
    uint32_t restore_latest;
    uint32_t submit;     /**< 1: submit to the replicated topic of that name, instead of publishing one's own */
    uint32_t reserved_2; /**< 0 */
    /** With `submit`: no leader puts a message in order later than this after it was sent; 0: no limit. */
    int64_t expire_after_ns;
    /** With `submit`: the name of the service whose results the messages are, or NULL. */
    const char* service;
} bowline_publish_options;

/**
 * Opens a topic for publishing. The topic exists until you close it or the engine stops. `options` may be NULL. If a
 * journal is configured, the call reads the disk, and the topic continues from where it ended. See Engine::publish in
 * engine.hpp.
 *
 * Returns BOWLINE_MISUSE if the name or an option is invalid, or if this node already publishes that name or 1,024
 * topics.
 */
bowline_status bowline_engine_publish(bowline_engine* engine, const char* name, const bowline_publish_options* options,
                                      bowline_publisher** publisher);

/**
 * Publishes a message. It works like bowline_peer_send(), but appends the message to the topic log. A message is
 * accepted even if there are no subscribers. Only the journal, or a subscriber that applies back-pressure, can cause
 * BOWLINE_BACK_PRESSURED.
 */
bowline_status bowline_publisher_send(bowline_publisher* publisher, const void* data, size_t length, uint64_t* number);
/**
 * Like bowline_publisher_send(), but also keeps the message as the newest one for its message key, for subscribers that
 * use BOWLINE_BEHIND_LATEST. Returns BOWLINE_TOO_LARGE if the message exceeds `keyed_message_max`. Returns
 * BOWLINE_TOO_MANY_KEYS if `key` is new and the topic already has `keys_max` message keys.
 */
bowline_status bowline_publisher_send_keyed(bowline_publisher* publisher, uint64_t key, const void* data, size_t length,
                                            uint64_t* number);
/**
 * Like bowline_publisher_send_keyed(), for the last message of `key`. That frees the key's place among `keys_max`, and
 * leaves it without an initial value. Never returns BOWLINE_TOO_MANY_KEYS. See Publisher::retire_key.
 */
bowline_status bowline_publisher_retire_key(bowline_publisher* publisher, uint64_t key, const void* data, size_t length,
                                            uint64_t* number);
/**
 * Like bowline_publisher_send(), for a program that relays or replays an exchange's feed. Every reader gets the `count`
 * events right before this message. Only their `kind`, `first` and `last` are read. Returns BOWLINE_MISUSE for events
 * or a topic that Publisher::send_with_ingest_events does not take.
 */
bowline_status bowline_publisher_send_with_ingest_events(bowline_publisher* publisher, const void* data, size_t length,
                                                         const bowline_event* const* events, size_t count,
                                                         uint64_t* number);
/**
 * Reserves `length` bytes in the topic log. Write the message at `*data`, then call bowline_publisher_commit(). The
 * call fails like bowline_publisher_send(), and then sets `*data` to NULL.
 *
 * Each topic can have one open claim at a time. The claim ends when you commit or abandon it, at the next claim or send
 * on that topic, and when the engine stops.
 */
bowline_status bowline_publisher_try_claim(bowline_publisher* publisher, size_t length, void** data);
/** Like bowline_publisher_try_claim(), for a message with a message key. */
bowline_status bowline_publisher_try_claim_keyed(bowline_publisher* publisher, uint64_t key, size_t length,
                                                 void** data);
/**
 * Publishes the claimed message. `number`, unless NULL, receives its sequence number. Returns BOWLINE_WRONG_STATE if
 * there is no claim.
 */
bowline_status bowline_publisher_commit(bowline_publisher* publisher, uint64_t* number);
/** Abandons the claim, if any, without publishing. */
bowline_status bowline_publisher_abandon(bowline_publisher* publisher);
/**
 * In inline mode, immediately passes the published messages to the device and wakes sleeping subscribers. Without this
 * call, the next poll does that.
 */
bowline_status bowline_publisher_transmit(bowline_publisher* publisher);
/**
 * Asks the journal to write and sync all messages sent so far, without waiting for the setting `journal_sync_delay`.
 * The call does not wait: bowline_publisher_get_status() tells when that is done. It does nothing without a journal.
 * Any thread.
 */
bowline_status bowline_publisher_request_sync(bowline_publisher* publisher);
/**
 * Ends the topic, and abandons an open claim. Sends return BOWLINE_CLOSED from now on, but the messages that senders
 * have queued are still published. Subscribers get the remaining messages, and then BOWLINE_EVENT_TOPIC_ENDED.
 *
 * The call does not wait. Keep polling: BOWLINE_EVENT_TOPIC_CLOSED says that the journal is synced, and that the
 * topic's name and memory are free. The handle stays valid, and closing it again does nothing. See Publisher::close in
 * topic.hpp.
 */
bowline_status bowline_publisher_close(bowline_publisher* publisher);

/**
 * With the option `submit`, withdraws the messages `first` to `last`, unless a leader has already put them in order.
 * Each is later either committed, or reported by BOWLINE_EVENT_SUBMISSIONS_DROPPED. See Publisher::withdraw in
 * topic.hpp.
 */
bowline_status bowline_publisher_withdraw(bowline_publisher* publisher, uint64_t first, uint64_t last);
/**
 * With the option `service`, says that the following messages are the results of `cause`. See Publisher::set_cause in
 * topic.hpp.
 */
bowline_status bowline_publisher_set_cause(bowline_publisher* publisher, uint64_t cause);
/**
 * With the option `service`, names the replicated topic whose message numbers are the causes. Call it before the first
 * cause. Publisher::set_input in topic.hpp says when it is needed.
 */
bowline_status bowline_publisher_set_input(bowline_publisher* publisher, const char* topic);
/**
 * Returns 1 if this process has submitted that message, and knows it to be committed. Returns 0 for a message that is
 * reported, and on the wrong thread. Also after the stop.
 */
int bowline_publisher_is_committed(const bowline_publisher* publisher, uint64_t number);

/** How far this node has got with submitting to a replicated topic. See SubmitterStatus in topic.hpp. */
typedef struct bowline_submitter_status {
    size_t size;        /**< sizeof(bowline_submitter_status) */
    uint64_t first;     /**< the number of this process's first message; 0 until BOWLINE_EVENT_SUBMITTER_READY */
    uint64_t committed; /**< all messages up to this one are committed, or have been reported */
    const char* leader; /**< the leader's name, valid for the engine's lifetime; NULL if there is none that is up */
    /** 1 if the topic may have forgotten this node, so that `first` does not tell what earlier processes submitted. */
    uint64_t is_first_uncertain;
    uint64_t reserved; /**< 0 */
} bowline_submitter_status;

/** Fills `status`, whose `size` you must set. Without the option `submit`, all is zero. Also after the stop. Any
 * thread. */
bowline_status bowline_publisher_get_submitter_status(const bowline_publisher* publisher,
                                                      bowline_submitter_status* status);

/**
 * Opens a queue through which another thread can publish on this topic. It works like bowline_peer_open_sender(), and
 * all the functions of a bowline_sender apply. sender.hpp says when a topic's message counts as acknowledged and as
 * handled.
 */
bowline_status bowline_publisher_open_sender(bowline_publisher* publisher, size_t queue_bytes, bowline_sender** sender);
/**
 * Like bowline_sender_send(), for a message with a message key. Peers have no message keys, so a sender to a peer
 * returns BOWLINE_TOO_MANY_KEYS.
 */
bowline_status bowline_sender_send_keyed(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                         uint64_t* number);
/** Like bowline_sender_send_within(), for a message with a message key. */
bowline_status bowline_sender_send_keyed_within(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                                int64_t timeout_ns, uint64_t* number);
/** Like bowline_sender_send_keyed_within(), for the last message of `key`. See bowline_publisher_retire_key(). */
bowline_status bowline_sender_retire_key(bowline_sender* sender, uint64_t key, const void* data, size_t length,
                                         int64_t timeout_ns, uint64_t* number);

/** The topic's name, valid for the engine's lifetime. Any thread may call this function and the next four. */
const char* bowline_publisher_name(const bowline_publisher* publisher);
/**
 * Returns the epoch, which distinguishes this topic log from those that other runs of the node published under the same
 * name. See Publisher::epoch.
 */
uint64_t bowline_publisher_epoch(const bowline_publisher* publisher);
/** The maximum size in bytes of a message without a message key. */
size_t bowline_publisher_message_max(const bowline_publisher* publisher);

/**
 * The range of messages that a topic has, and how many of them are durable. `written` and `synced` also advance past
 * the messages that BOWLINE_EVENT_JOURNAL_GAP reports.
 */
typedef struct bowline_publisher_status {
    size_t size;     /**< sizeof(bowline_publisher_status) */
    uint64_t oldest; /**< the sequence number of the oldest message that is still kept */
    uint64_t sent;   /**< the sequence number of the last message; 0: none yet */
    /** The journal has passed all messages up to this one to the kernel, so they survive a crash of the process. */
    uint64_t written;
    /**
     * The disk has confirmed all messages up to this one, so they survive a power failure. bowline_engine_wait()
     * returns when this number advances.
     */
    uint64_t synced;
    uint32_t is_journaled;       /**< 1 if the topic has a journal; otherwise `written` and `synced` stay 0 */
    uint32_t has_journal_failed; /**< 1 if the journal has failed, so that `synced` will never advance again */
} bowline_publisher_status;
/**
 * Fills `status`, whose `size` the caller sets. You can also call this after the engine has stopped. Stopping syncs the
 * journal.
 */
bowline_status bowline_publisher_get_status(const bowline_publisher* publisher, bowline_publisher_status* status);
/**
 * Writes to `buffer` why the journal is not accepting messages, or an empty string while the journal works. `buffer`,
 * `capacity` and `length` are used as in bowline_config_get().
 */
bowline_status bowline_publisher_journal_error(const bowline_publisher* publisher, char* buffer, size_t capacity,
                                               size_t* length);

/** A subscriber as its publisher sees it. Valid until the callback returns. */
typedef struct bowline_subscriber_status {
    size_t size;        /**< the library's sizeof(bowline_subscriber_status) */
    bowline_peer* peer; /**< the subscribing node */
    /**
     * The subscriber has received every message up to this one, or a gap event for it. Subscribers report their
     * progress within 0.1 s.
     */
    uint64_t handled;
    uint32_t up;         /**< 1 if it responds; one that does not is listed only while it applies back-pressure */
    uint32_t holds;      /**< 1 if it applies back-pressure: no message is overwritten before it has received it */
    uint32_t shares_log; /**< 1 if it reads the topic log directly from this process's memory */
    uint32_t reserved;   /**< 0 */
} bowline_subscriber_status;
/**
 * Returns how many messages the subscriber has missed in gaps since it began to read the topic. Pass the callback's own
 * pointer, and not that of a copy.
 */
uint64_t bowline_subscriber_missed(const bowline_subscriber_status* subscriber);
/** Called by bowline_publisher_subscribers() for each subscriber. */
typedef void (*bowline_on_subscriber)(void* context, const bowline_subscriber_status* subscriber);
/** Calls `on_subscriber` for each subscriber of the topic, as of the last poll. The call allocates memory. */
bowline_status bowline_publisher_subscribers(const bowline_publisher* publisher, bowline_on_subscriber on_subscriber,
                                             void* context);

/* ---- subscribing ---- */

/**
 * Where a subscriber starts in a topic that existed before the subscription. In a topic that is opened later, even
 * BOWLINE_FROM_NOW starts with the first message that is sent.
 */
typedef enum bowline_from {
    /** At the next message to be published. */
    BOWLINE_FROM_NOW = 0,
    /** At the oldest message that is still kept. With BOWLINE_BEHIND_REPLAY, this includes the journal. */
    BOWLINE_FROM_FIRST = 1,
    /**
     * At the first message whose time is at or after `since_ns`. That is its send time if it has one, and otherwise the
     * time at which it was journaled. Without a journal, this is the same as BOWLINE_FROM_FIRST.
     */
    BOWLINE_FROM_TIME = 2
} bowline_from;

/** What happens to a subscriber whose next message is no longer in the publisher's memory. */
typedef enum bowline_behind {
    /**
     * The subscriber is served from the journal until it has caught up. Without a journal, this is the same as
     * BOWLINE_BEHIND_GAP.
     */
    BOWLINE_BEHIND_REPLAY = 0,
    /** The subscriber gets a gap event for the missed messages, and continues with the next message to be published. */
    BOWLINE_BEHIND_GAP = 1,
    /**
     * Conflation: like BOWLINE_BEHIND_GAP, but the subscriber also gets the newest missed message for each message key.
     * It gets those messages when it joins, too.
     */
    BOWLINE_BEHIND_LATEST = 2
} bowline_behind;

/**
 * A position in one publisher's topic, from which a subscriber can resume after a restart. This struct will never get
 * more fields, so it has no `size`.
 */
typedef struct bowline_topic_position {
    const char* publisher; /**< the name of the publishing node */
    const char* topic;     /**< the topic's name */
    uint64_t epoch;        /**< the epoch of `next`; a topic that never had this epoch is read from its beginning */
    uint64_t next;         /**< the sequence number of the first message to deliver */
} bowline_topic_position;

/**
 * Hands this node's replica a snapshot: the program's state after all messages before `position`. The call copies the
 * state, and a callback may make it. `position->publisher` is ignored. See Engine::save_snapshot in engine.hpp.
 */
bowline_status bowline_engine_save_snapshot(bowline_engine* engine, const bowline_topic_position* position,
                                            const void* state, size_t length);
/** Tells you that the library no longer reads your memory. It may be called on any thread, and must not call the
 * engine. */
typedef void (*bowline_on_release)(void* context);
/**
 * The same without the copy, during which the node's replicas commit nothing. `state` must stay valid and unchanged
 * until `on_release` is called. That happens exactly once: when the snapshot is stored or discarded, before the call
 * returns if it fails, and at the latest when the engine is destroyed.
 */
bowline_status bowline_engine_save_snapshot_without_copy(bowline_engine* engine, const bowline_topic_position* position,
                                                         const void* state, size_t length,
                                                         bowline_on_release on_release, void* context);

/** A program's state, and the position to which it belongs. Valid until the callback returns. */
typedef struct bowline_snapshot {
    size_t size;                     /**< the library's sizeof(bowline_snapshot) */
    bowline_topic_position position; /**< where to subscribe; its `next` is 1 if there is no snapshot */
    const void* state;               /**< as it was saved; do not read it if `length` is 0 */
    size_t length;                   /**< the state's size in bytes */
} bowline_snapshot;
/** Asks for BOWLINE_EVENT_SNAPSHOT_STORED and _DISCARDED. See Engine::report_snapshots in engine.hpp. */
bowline_status bowline_engine_report_snapshots(bowline_engine* engine, const char* topic);
/** Called by bowline_engine_load_snapshot(). */
typedef void (*bowline_on_snapshot)(void* context, const bowline_snapshot* snapshot);
/**
 * Calls `on_snapshot` with the newest undamaged snapshot of a replicated topic. Until the replica has that, the call
 * returns BOWLINE_OK without a callback: poll, and call it again. See Engine::load_snapshot in engine.hpp.
 */
bowline_status bowline_engine_load_snapshot(bowline_engine* engine, const char* topic, bowline_on_snapshot on_snapshot,
                                            void* context);
/**
 * In `on_snapshot`: moves the state to `to`, which has room for `length` bytes. Unlike your own copy, this needs no
 * memory for both, and tells the other replicas to wait for this node. With a NULL `to`, it only tells them that.
 * `snapshot` is the callback's own pointer. After the move, do not read its `state`; another move fails.
 */
bowline_status bowline_snapshot_move_state(const bowline_snapshot* snapshot, void* to);

/** The options of a subscription. See SubscribeOptions in topic.hpp. */
typedef struct bowline_subscribe_options {
    size_t size;          /**< sizeof(bowline_subscribe_options) */
    uint32_t from;        /**< a bowline_from, for a topic that is not in `positions` */
    uint32_t when_behind; /**< a bowline_behind */
    /** Where to resume, as reported by bowline_subscription_positions(). The library copies the positions. */
    const bowline_topic_position* positions;
    size_t position_count; /**< the number of elements in `positions` */
    int64_t since_ns;      /**< the start time for BOWLINE_FROM_TIME, as Unix time by the publisher's clock */
    /**
     * The message keys to deliver. The library copies them. The subscriptions of a node have up to 2,097,152 together.
     * Messages without a message key are always delivered. The numbers of the other messages are passed over, and are
     * not a gap. NULL: all messages are delivered, unless `select_by_key` is set.
     */
    const uint64_t* keys;
    size_t key_count; /**< the number of elements in `keys` */
    /** 1: select by key even if `keys` is NULL. The subscription then begins with no message keys. */
    uint32_t select_by_key;
    /** 1: each of `keys`, and each key that is added later, begins with its newest earlier message. */
    uint32_t initial_values;
    /**
     * Conflation by lag. Once a message has waited this long for the application, waiting messages are dropped if a
     * newer one has the same message key. They are counted, and are not a gap. `when_behind` then works as
     * BOWLINE_BEHIND_LATEST. 0: no conflation by lag.
     */
    int64_t conflate_after_ns;
} bowline_subscribe_options;

/**
 * Subscribes to every topic that matches `pattern`, from any publisher, including topics that are opened later. Polls
 * then deliver their messages. `options` and `subscription` may be NULL. See Engine::subscribe in engine.hpp.
 *
 * Returns BOWLINE_MISUSE if the pattern or a position is invalid, or if this node already has 1,024 subscriptions. It
 * also does so if two patterns would overlap, and one of those subscriptions selects by key or conflates by lag.
 */
bowline_status bowline_engine_subscribe(bowline_engine* engine, const char* pattern,
                                        const bowline_subscribe_options* options, bowline_subscription** subscription);
/** Returns a number that is not 0, and that no other subscription of the engine has had. Any thread. */
uint64_t bowline_subscription_id(const bowline_subscription* subscription);
/**
 * Ends the subscription and frees it. If the call fails, the subscription is not freed. If you call this from a
 * handler, the current poll may still deliver the rest of its batch. A topic that also matches another subscription
 * continues without interruption.
 */
bowline_status bowline_subscription_cancel(bowline_subscription* subscription);

/**
 * Called by bowline_subscription_positions() for each topic log. `position` and its strings are valid until the
 * callback returns.
 */
typedef void (*bowline_on_position)(void* context, const bowline_topic_position* position);
/**
 * Calls `on_position` with the application's position in each topic log, as of the end of the last poll. Messages from
 * bowline_engine_collect() count only once they are confirmed. The call allocates memory, and also works after the
 * engine has stopped.
 */
bowline_status bowline_subscription_positions(const bowline_subscription* subscription, bowline_on_position on_position,
                                              void* context);

/**
 * From now on, this node reports a message of the matching topics as handled only after
 * bowline_subscription_mark_stored() has covered it. Call this right after bowline_engine_subscribe() if you store your
 * results later than in the handler. See Subscription::hold_until_stored in topic.hpp.
 */
bowline_status bowline_subscription_hold_until_stored(bowline_subscription* subscription);
/**
 * Declares that the application has stored these `count` positions, and will not ask for earlier messages after a
 * restart. See Subscription::mark_stored in topic.hpp.
 *
 * Returns BOWLINE_MISUSE if bowline_subscription_hold_until_stored() has not been called.
 */
bowline_status bowline_subscription_mark_stored(bowline_subscription* subscription,
                                                const bowline_topic_position* positions, size_t count);

/**
 * Adds `count` message keys to a subscription that selects by key. Keys that it has already are ignored. `number`,
 * unless NULL, receives the number of this call, counted from 1. For each topic that is being read,
 * BOWLINE_EVENT_TOPIC_KEYS_ADDED with that number then says from which message on the keys are delivered.
 *
 * Returns BOWLINE_MISUSE if the subscription does not select by key, or the node would have more than 2,097,152 keys.
 */
bowline_status bowline_subscription_add_keys(bowline_subscription* subscription, const uint64_t* keys, size_t count,
                                             uint64_t* number);
/**
 * Removes `count` message keys. Keys that the subscription does not have are ignored. Messages that were already
 * waiting for a poll are still delivered. Fails like bowline_subscription_add_keys().
 */
bowline_status bowline_subscription_remove_keys(bowline_subscription* subscription, const uint64_t* keys, size_t count);
/**
 * Asks for BOWLINE_EVENT_INITIAL_VALUES_COMPLETE. Call this right after bowline_engine_subscribe(). See
 * Subscription::report_initial_values in topic.hpp.
 *
 * Returns BOWLINE_MISUSE if the subscription has none of `initial_values`, `conflate_after_ns` and
 * BOWLINE_BEHIND_LATEST.
 */
bowline_status bowline_subscription_report_initial_values(bowline_subscription* subscription);
/**
 * Asks for the matching topics that were closed before this subscription was made, and that are still in a publisher's
 * journal. See Subscription::include_closed_topics in topic.hpp.
 *
 * Returns BOWLINE_MISUSE if the subscription starts at BOWLINE_FROM_NOW.
 */
bowline_status bowline_subscription_include_closed_topics(bowline_subscription* subscription);
/** Returns 1 if more closed topics may come, and otherwise 0. See Subscription::awaits_closed_topics in topic.hpp. */
int bowline_subscription_awaits_closed_topics(const bowline_subscription* subscription);

/** What a subscription has left out because it was asked to. The counts cover all its topics. */
typedef struct bowline_subscription_status {
    size_t size;        /**< sizeof(bowline_subscription_status) */
    uint64_t keys;      /**< how many message keys it has now; 0 also if it does not select by key */
    uint64_t filtered;  /**< messages that had another message key */
    uint64_t conflated; /**< messages that a newer one with the same message key has replaced */
} bowline_subscription_status;
/** Fills `status`, whose `size` the caller sets. You can also call this after the engine has stopped. */
bowline_status bowline_subscription_get_status(const bowline_subscription* subscription,
                                               bowline_subscription_status* status);

/* ---- in a handler ---- */

/**
 * Returns the name of the message's topic, or NULL for a unicast message. The name is valid for the engine's lifetime.
 * For a topic message, `peer` is the publisher, and `number` is the sequence number in that publisher's topic log.
 *
 * This function and the next six work only inside the message's handler. Elsewhere they return NULL or 0, and
 * bowline_last_error() says why.
 */
const char* bowline_message_topic(const bowline_message* message);
/**
 * Returns the bowline_subscription_id() of the subscription that the message belongs to. If several match its topic,
 * that is the earliest one. A subscription that a handler has cancelled counts until the end of that poll. Returns 0
 * for a unicast message.
 */
uint64_t bowline_message_subscription(const bowline_message* message);
/** Returns the epoch of the publisher's topic log, or 0 for a unicast message. */
uint64_t bowline_message_epoch(const bowline_message* message);
/** Returns 1 if the message has a message key, otherwise 0. `key`, unless NULL, receives the message key, or 0. */
int bowline_message_key(const bowline_message* message, uint64_t* key);
/**
 * Returns 1 if this is the initial value of a message key: its newest message from before this node began to read that
 * key. Its `number` may then be lower than that of the previous message. Otherwise returns 0.
 */
int bowline_message_is_initial_value(const bowline_message* message);
/** Returns 1 if this is the last message of its message key, otherwise 0. See bowline_publisher_retire_key(). */
int bowline_message_retires_key(const bowline_message* message);
/**
 * Returns 1 if the message's topic has `timestamps`, otherwise 0. `time_ns`, unless NULL, receives the Unix time at
 * which the message was sent, by the publisher's system clock, or 0.
 */
int bowline_message_send_time(const bowline_message* message, int64_t* time_ns);
/**
 * For a message of a replicated topic, returns the number that its submitter has given it. Otherwise returns 0. `name`,
 * unless NULL, must have room for 64 bytes, and receives the submitter's name or an empty string.
 */
uint64_t bowline_message_submitter(const bowline_message* message, char* name);
/**
 * Like bowline_message_send_time(), for the time at which the submitter has sent the message, by its own clock. Only a
 * submitter with `timestamps` or `expire_after_ns` gives it, and a service gives none.
 */
int bowline_message_submission_time(const bowline_message* message, int64_t* time_ns);

/**
 * Returns the name of the topic that the event is about, or NULL if there is none. The name is valid for the engine's
 * lifetime. The function also works on a copy of the event.
 */
const char* bowline_event_topic(const bowline_event* event);
/**
 * Has the diagnostic log name the loss that an event reports, as it does for a handler without `on_event`. Other events
 * cause nothing. Call it from `on_event`, for the events that the program ignores.
 */
void bowline_event_discard(const bowline_event* event);

/** Like bowline_message_topic(). Any thread may call this function and the next ones while the message is retained. */
const char* bowline_held_message_topic(const bowline_held_message* held);
/** Like bowline_message_subscription(), as of the time at which the message was retained. */
uint64_t bowline_held_message_subscription(const bowline_held_message* held);
/** Like bowline_message_epoch(). */
uint64_t bowline_held_message_epoch(const bowline_held_message* held);
/** Like bowline_message_key(). */
int bowline_held_message_key(const bowline_held_message* held, uint64_t* key);
/** Like bowline_message_is_initial_value(). */
int bowline_held_message_is_initial_value(const bowline_held_message* held);
/** Like bowline_message_retires_key(). */
int bowline_held_message_retires_key(const bowline_held_message* held);
/** Like bowline_message_send_time(). */
int bowline_held_message_send_time(const bowline_held_message* held, int64_t* time_ns);
/** Like bowline_message_submitter(). */
uint64_t bowline_held_message_submitter(const bowline_held_message* held, char* name);
/** Like bowline_message_submission_time(). */
int bowline_held_message_submission_time(const bowline_held_message* held, int64_t* time_ns);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers) */

#endif
