#ifndef BOWLINE_BOWLINE_H
#define BOWLINE_BOWLINE_H

/**
 * @file
 * Bowline's C API: reliable, ordered, exactly-once messaging between nodes, at device speed. See README.md.
 *
 * This header mirrors the C++ API (bowline.hpp) for C and for language bindings. It uses opaque handles and status
 * codes, and no exceptions or C++ types. The C++ API's rules on threads, ownership and units also apply here. Topics
 * are in topic.h, and the functions that read a journal directory are in journal.h.
 *
 * Status: a call that can fail returns BOWLINE_OK or an error. A failed call changes nothing unless noted otherwise.
 * bowline_status_text() names the status, and bowline_last_error() explains the calling thread's latest failure.
 *
 * Threads: an engine belongs to its owner, the thread that started it. Only the owner may use the engine's peers,
 * claims and retained messages, or copy its view and counters. On any other thread, these calls return
 * BOWLINE_WRONG_THREAD and do nothing. In dedicated mode, another thread can take over some of the peers with
 * bowline_engine_open_group(). That thread then acts as the owner of those peers. A bowline_config, or a copy of the
 * view or counters, may be used by any thread, but only by one at a time. bowline_engine_detach() gives the engine to a
 * new owner, and a bowline_waker wakes the owner from another thread.
 *
 * Processes: in a forked child, every call on the parent's engine or its objects returns BOWLINE_WRONG_PROCESS and does
 * nothing. This includes the functions that stop, destroy, close and release.
 *
 * Handles: a NULL handle fails with BOWLINE_INVALID_ARGUMENT. Functions that return a value instead of a status return
 * 0 or NULL. Destroying, freeing or releasing NULL does nothing. Do not use a destroyed handle or anything that belongs
 * to it: a peer lives as long as its engine, and a name as long as its peer.
 *
 * Sizes: structs start with a `size` field, so that later versions can add fields. Whoever creates a struct sets `size`
 * to the `sizeof` of the struct. An input struct must have a size that this library knows. In an output struct, the
 * library fills the fields that both it and the caller know, and sets `size` to the number of bytes filled.
 *
 * Strings are UTF-8 and NUL-terminated.
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers,modernize-redundant-void-arg): this is C */
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct bowline_config bowline_config;             /**< the settings of a node */
typedef struct bowline_engine bowline_engine;             /**< a running node */
typedef struct bowline_peer bowline_peer;                 /**< another node, or this one; it belongs to its engine */
typedef struct bowline_group bowline_group;               /**< peers that another thread polls */
typedef struct bowline_sender bowline_sender;             /**< a queue through which another thread sends */
typedef struct bowline_waker bowline_waker;               /**< ends a wait from another thread */
typedef struct bowline_requests bowline_requests;         /**< a client's open requests */
typedef struct bowline_held_message bowline_held_message; /**< a message that outlives its handler */
typedef struct bowline_view bowline_view;                 /**< a copy of the view */
typedef struct bowline_counters bowline_counters;         /**< a copy of the counters */

/* ---- status ---- */

/** The result of a call. More values may be added: treat an unknown one as a failure. */
typedef enum bowline_status {
    BOWLINE_OK = 0,             /**< success */
    BOWLINE_BACK_PRESSURED = 1, /**< the queue, window or packet pool is full: poll, then try again */
    BOWLINE_EXCLUDED = 2,       /**< the peer is not in the view */
    BOWLINE_CLOSED = 3,         /**< the engine is stopping or has stopped, or the topic is closed */
    /**
     * A message exceeds `message_max`, a claim exceeds bowline_peer_claim_max(), or a string does not fit its buffer.
     */
    BOWLINE_TOO_LARGE = 4,
    BOWLINE_WRONG_THREAD = 5,     /**< called from a thread that does not own this engine */
    BOWLINE_CONFIGURATION = 6,    /**< a file, setting, option or name is wrong: fix it and try again */
    BOWLINE_SYSTEM = 7,           /**< a system failure, such as missing privileges, memory or a device */
    BOWLINE_MISUSE = 8,           /**< an invalid call not covered by the codes below */
    BOWLINE_INVALID_ARGUMENT = 9, /**< a required argument is NULL, or a struct's size is unknown */
    BOWLINE_WRONG_STATE = 10,     /**< not allowed inside a handler, without a claim, or while messages are retained */
    BOWLINE_LIMIT_REACHED = 11,   /**< `held_max` messages are already retained */
    BOWLINE_NO_MEMORY = 12,       /**< an allocation has failed */
    BOWLINE_INTERNAL = 13,        /**< an exception reached the C API; bowline_last_error() has its text */
    /* 14 stays unassigned: programs use it as a status that does not exist. */
    BOWLINE_WRONG_PROCESS = 15, /**< called on the parent's engine in a forked child */
    BOWLINE_TOO_MANY_KEYS = 16, /**< the message key is new, and the topic already has `keys_max` message keys */
    BOWLINE_JOURNAL_FAILED = 17 /**< the topic's journal has failed, and the topic may not continue without it */
} bowline_status;

/**
 * Returns the name of the status, such as "back-pressured", or "unknown" for an undefined value. The string is static.
 * Any thread.
 */
const char* bowline_status_text(bowline_status status);

/**
 * Describes this thread's latest call that did not return BOWLINE_OK: what went wrong, where, and how to fix it. The
 * string is empty if no call has failed. It is truncated to 2,047 bytes, and is valid until the next failure on this
 * thread. Any thread.
 *
 * After BOWLINE_BACK_PRESSURED, which a program may see at a high rate, the string equals bowline_status_text(). After
 * any other rejected send, it names the peer or topic and the limit.
 */
const char* bowline_last_error(void);

/** Returns the library version, such as "0.1.0". The string is static. Any thread. */
const char* bowline_version(void);

/** Returns the nanoseconds of CLOCK_MONOTONIC, or simulated ones on the thread of a bowline_world. Any thread. */
int64_t bowline_steady_time_ns(void);

/** Returns the nanoseconds since 1970, or simulated ones on the thread of a bowline_world. Any thread. */
int64_t bowline_system_time_ns(void);

/* ---- configuration ---- */

/** Creates a configuration with default values. The caller must destroy it. */
bowline_status bowline_config_create(bowline_config** config);
/**
 * Creates a configuration from a TOML file. After BOWLINE_CONFIGURATION, bowline_last_error() names the file, the line,
 * the setting and the expected value.
 */
bowline_status bowline_config_load(const char* path, bowline_config** config);
/** Creates a configuration from TOML text. Errors use `source` as the file name. */
bowline_status bowline_config_parse(const char* text, const char* source, bowline_config** config);
/** Frees the configuration. An engine that was started with it keeps its own copy. */
void bowline_config_destroy(bowline_config* config);

/**
 * Changes one setting from text, as `-o KEY=VALUE` does. Write durations as `10us` and sizes as `64KiB`. The setting
 * `peer` adds a peer, and takes a value of the form `NAME=ADDRESS[,MAC]`.
 */
bowline_status bowline_config_set(bowline_config* config, const char* key, const char* value);
/**
 * Writes the value of a setting to `buffer`, which has `capacity` bytes, in the syntax of bowline_config_set().
 * `length`, unless NULL, receives the length without the NUL, even if the call returns BOWLINE_TOO_LARGE. `buffer` may
 * be NULL if `capacity` is 0. Peers cannot be read this way.
 */
bowline_status bowline_config_get(const bowline_config* config, const char* key, char* buffer, size_t capacity,
                                  size_t* length);
/** Checks the configuration as a whole. bowline_engine_start() also does this. */
bowline_status bowline_config_validate(const bowline_config* config);

/** The severity of a line in the diagnostic log. */
typedef enum bowline_log_level {
    BOWLINE_LOG_ERROR = 0,   /**< something has failed */
    BOWLINE_LOG_WARNING = 1, /**< something needs attention */
    BOWLINE_LOG_INFO = 2,    /**< peers coming up or going down, and view changes */
    BOWLINE_LOG_DEBUG = 3    /**< details */
} bowline_log_level;
/** Receives one line of the diagnostic log, without a newline. `line` is valid until the callback returns. */
typedef void (*bowline_on_log)(void* context, bowline_log_level level, const char* line);
/**
 * Sends the diagnostic log to `on_log`, or to standard error if `on_log` is NULL. The callback is called from several
 * threads, one call at a time, until the engine has stopped. It must return quickly and must not call the engine.
 */
bowline_status bowline_config_set_log(bowline_config* config, bowline_on_log on_log, void* context);

/* ---- handler arguments ---- */

/** A received message. The struct and its payload are valid until the handler returns. */
typedef struct bowline_message {
    size_t size;          /**< the library's sizeof(bowline_message) */
    bowline_peer* peer;   /**< the sender */
    uint64_t number;      /**< the sequence number in the sender's stream or in the topic log, starting at 1 */
    const void* data;     /**< the payload; do not read it if `length` is 0 */
    size_t length;        /**< payload size in bytes */
    const void* internal; /**< private to the library */
} bowline_message;

/**
 * Call this from a handler to learn when the message arrived, by this machine's system clock. Returns 1 if that is
 * known, which requires the setting `arrival_times`, otherwise 0. `time_ns`, unless NULL, receives the Unix time, or 0.
 * Outside the message's handler, the call returns 0 and bowline_last_error() says why.
 */
int bowline_message_arrival_time(const bowline_message* message, int64_t* time_ns);

/** The type of an event. It determines the meaning of `first` and `last`. */
typedef enum bowline_event_kind {
    /** The handshake is complete and messages can flow. `first` is the incarnation of the peer's process. */
    BOWLINE_EVENT_PEER_UP = 0,
    /** The peer is down. `down` gives the reason. Your messages from `first` on were sent after it went down. */
    BOWLINE_EVENT_PEER_DOWN = 1,
    /**
     * Your messages `first` to `last` to this peer were given up or withdrawn. `certainty` says whether the peer may
     * have received them.
     */
    BOWLINE_EVENT_UNDELIVERED = 2,
    /** The peer gave up or withdrew its messages `first` to `last`. */
    BOWLINE_EVENT_GAP = 3,
    /** A new view has taken effect. `first` is its id, and `peer` is this node. */
    BOWLINE_EVENT_VIEW_CHANGED = 4,
    /* The rest concern the topic that bowline_event_topic() names. */
    /** This node starts to read the peer's topic at message `first`. `last` is the epoch of the topic log. */
    BOWLINE_EVENT_TOPIC_STARTED = 5,
    /** This node has missed messages `first` to `last` of the peer's topic. */
    BOWLINE_EVENT_TOPIC_GAP = 6,
    /**
     * The peer's topic already has `subscribers_max` subscribers. This node starts to read it when one of them leaves.
     */
    BOWLINE_EVENT_TOPIC_REFUSED = 7,
    /** The peer has subscribed to this node's topic, starting at message `first`. */
    BOWLINE_EVENT_SUBSCRIBER_JOINED = 8,
    /**
     * A subscriber has cancelled, stopped or gone down. It had handled all messages up to `last`, and had missed
     * `first` of them in gaps.
     */
    BOWLINE_EVENT_SUBSCRIBER_LEFT = 9,
    /**
     * A subscriber has blocked this node's topic for `hold_limit_ns`, and no longer applies back-pressure. It had
     * handled all messages up to `last`.
     */
    BOWLINE_EVENT_HOLD_EXPIRED = 10,
    /** A crash or a replaced journal rolled back messages `first` to `last`. Their sequence numbers will be reused. */
    BOWLINE_EVENT_TOPIC_REWOUND = 11,
    /** The publisher has stopped. Messages `first` to `last` will be delivered from its journal when it is back. */
    BOWLINE_EVENT_TOPIC_DEFERRED = 12,
    /** The disk has no room for message `first` of this node's topic. */
    BOWLINE_EVENT_JOURNAL_FULL = 13,
    /** Messages `first` to `last` of this node's topic were left out of the journal because the disk was full. */
    BOWLINE_EVENT_JOURNAL_GAP = 14,
    /** The journal of this node's topic has failed. Message `first` and all later ones will not be synced. */
    BOWLINE_EVENT_JOURNAL_FAILED = 15,
    /**
     * This node is not permitted to read the peer's topic, or any topic of the pattern that the event names. `first` is
     * the first message that is not delivered, or 0 if reading had not started.
     */
    BOWLINE_EVENT_SUBSCRIPTION_DENIED = 16,
    /**
     * The peer is not permitted to publish this topic, so this node does not read it from that peer. No peer may
     * publish an ordinary topic that has the name of a replicated one.
     */
    BOWLINE_EVENT_PUBLISHER_DENIED = 17,
    /** The peer wants to read this node's topic, and is not permitted to. */
    BOWLINE_EVENT_SUBSCRIBER_DENIED = 18,
    /**
     * The rules of the peer, which may be this node, do not permit this node to publish the topic, or the peer knows a
     * replicated topic of that name.
     */
    BOWLINE_EVENT_PUBLICATION_DENIED = 19,
    /**
     * The peer has closed its topic, whose last message was `last`. This node has had a message or an event for every
     * number that it was owed. If the peer publishes that name again, BOWLINE_EVENT_TOPIC_STARTED follows.
     */
    BOWLINE_EVENT_TOPIC_ENDED = 20,
    /** This node's topic is closed, and its name and memory are free. Its last message was `last`. */
    BOWLINE_EVENT_TOPIC_CLOSED = 21,
    /**
     * The message keys of one bowline_subscription_add_keys() call are delivered from message `first` of the peer's
     * topic on. `last` is the number of that call.
     */
    BOWLINE_EVENT_TOPIC_KEYS_ADDED = 22,
    /** This node now leads the replicated topic, in the epoch `last`. All messages before `first` are committed. */
    BOWLINE_EVENT_LEADERSHIP_GAINED = 23,
    /** This node has stopped leading the replicated topic, which it led in the epoch `last`. */
    BOWLINE_EVENT_LEADERSHIP_LOST = 24,
    /**
     * This node can now submit to the replicated topic. Its next message gets the number `first`. If `certainty` is
     * BOWLINE_UNCERTAIN, the topic may have forgotten this node's earlier messages, and `first` is 1.
     */
    BOWLINE_EVENT_SUBMITTER_READY = 25,
    /** This node's submissions `first` to `last` may be missing from the replicated topic, and are not repeated. */
    BOWLINE_EVENT_SUBMISSIONS_UNCERTAIN = 26,
    /** This node reads the replicated topic or submits to it, and has reached no leader for a second. */
    BOWLINE_EVENT_LEADER_DOWN = 27,
    /** After BOWLINE_EVENT_LEADER_DOWN, the replicated topic has a leader again, which is the peer. */
    BOWLINE_EVENT_LEADER_UP = 28,
    /**
     * The initial values of the peer's topic have been delivered, and `first` is its next number. `last` is the number
     * of a bowline_subscription_add_keys() call, or 0 for the keys with which reading has started. If `certainty` is
     * BOWLINE_UNCERTAIN, some values may be missing. Only after bowline_subscription_report_initial_values().
     */
    BOWLINE_EVENT_INITIAL_VALUES_COMPLETE = 29,
    /** No line of the ingest for the topic has brought the exchange's numbers `first` to `last`. */
    BOWLINE_EVENT_INGEST_GAP = 30,
    /**
     * The exchange has begun a new session, or its numbers have restarted, in the ingest for the topic. `first`
     * is the first of the new numbers, and `last` the last of the old ones.
     */
    BOWLINE_EVENT_INGEST_RESTARTED = 31,
    /**
     * The messages `first` to `last` that this node has submitted to the topic have expired or were withdrawn. They are
     * not in the topic, and never will be.
     */
    BOWLINE_EVENT_SUBMISSIONS_DROPPED = 32,
    /**
     * The topic may lack results of this node's service for the causes `first` to `last`, and this instance will not
     * send them. That can happen after a leader has been forced.
     */
    BOWLINE_EVENT_RESULTS_MISSING = 33,
    /**
     * Two instances of this node's service have sent different results for the cause `first`. The topic keeps the
     * result that came first.
     */
    BOWLINE_EVENT_RESULTS_DIFFER = 34,
    /** The capture that the ingest for the topic has played is incomplete. The publisher's diagnostic log says why. */
    BOWLINE_EVENT_INGEST_FAILED = 35,
    /**
     * This node will not get the end of a topic: messages `first` to `last`, or with BOWLINE_UNCERTAIN any from `first`
     * on. If `first` is 0, the topic is a subscription's pattern, and whole topics may be missing.
     */
    BOWLINE_EVENT_TOPIC_INCOMPLETE = 36,
    /** This node's replica has stored the program's snapshot at the number `first` in the epoch `last`. */
    BOWLINE_EVENT_SNAPSHOT_STORED = 37,
    /** Such a snapshot is not going to be stored. With BOWLINE_UNCERTAIN, the engine is stopping while it writes it. */
    BOWLINE_EVENT_SNAPSHOT_DISCARDED = 38,
    /** The ingest for the topic begins with the exchange's number `first`, and reports no gap for earlier ones. */
    BOWLINE_EVENT_FEED_STARTED = 39,
    /** The topic's next message begins with the exchange's messages `first` to `last`, which are not new. */
    BOWLINE_EVENT_FEED_OVERLAP = 40,
    /**
     * Datagrams may be missing from the topic: the exchange's numbers from `first` on, before a restart or a stop.
     * If `first` is 0, the ingest's node has lately dropped `last` datagrams, which may have had no number.
     */
    BOWLINE_EVENT_FEED_INCOMPLETE = 41,
    /** The lines of the ingest for the topic have fallen silent. `first` is the exchange's next number, or 0. */
    BOWLINE_EVENT_FEED_SILENT = 42
} bowline_event_kind;

/** What the sender knows about a message that was reported to it as possibly lost. */
typedef enum bowline_certainty {
    BOWLINE_UNDELIVERED = 0, /**< the peer's application has not received the message, and never will */
    BOWLINE_UNCERTAIN = 1    /**< the message was transmitted, but the peer has not confirmed that it was handled */
} bowline_certainty;

/** Why a peer is down. */
typedef enum bowline_down {
    BOWLINE_DOWN_NONE = 0,      /**< the event is of another kind */
    BOWLINE_DOWN_STOPPED = 1,   /**< the peer shut down cleanly */
    BOWLINE_DOWN_SILENT = 2,    /**< nothing was received from the peer for `suspect_after` */
    BOWLINE_DOWN_RESTARTED = 3, /**< a new process has replaced the peer */
    BOWLINE_DOWN_GAVE_UP = 4,   /**< the peer acknowledged nothing for `give_up` */
    BOWLINE_DOWN_EXCLUDED = 5   /**< the peer is not in the installed view */
} bowline_down;

/** An event, delivered in order with the related messages. Valid until the handler returns. */
typedef struct bowline_event {
    size_t size;        /**< the library's sizeof(bowline_event) */
    bowline_peer* peer; /**< the peer that the event is about */
    uint64_t first;     /**< see bowline_event_kind */
    uint64_t last;      /**< the end of a range of messages, inclusive; see also bowline_event_restarted() */
    uint32_t kind;      /**< a bowline_event_kind; more may be added */
    uint32_t certainty; /**< a bowline_certainty; see bowline_event_kind */
    uint32_t down;      /**< a bowline_down, for BOWLINE_EVENT_PEER_DOWN */
    uint32_t reserved;  /**< 0 without a topic, otherwise private to bowline_event_topic() */
} bowline_event;

/** Returns the name of an event kind, such as "PeerUp", or "unknown" for an undefined value. The string is static. */
const char* bowline_event_kind_text(uint32_t kind);
/** Like bowline_event_kind_text(), for a bowline_down. An example is "silent". */
const char* bowline_down_text(uint32_t down);
/** Like bowline_event_kind_text(), for a bowline_certainty. An example is "uncertain". */
const char* bowline_certainty_text(uint32_t certainty);
/**
 * Returns the name of an event kind as diagnostic logs, scenarios and the manual spell it, such as "peer_up". Prefer
 * this function to bowline_event_kind_text(), which otherwise behaves the same.
 */
const char* bowline_event_kind_name(uint32_t kind);
/** Like bowline_event_kind_name(), for a bowline_down. An example is "gave_up". Prefer it to bowline_down_text(). */
const char* bowline_down_name(uint32_t down);
/**
 * Returns 1 if the event is a BOWLINE_EVENT_PEER_UP for a peer that now runs as a new process, no matter how the
 * previous process ended. `last` is then the previous incarnation. Otherwise returns 0.
 */
int bowline_event_restarted(const bowline_event* event);

/**
 * The callbacks for bowline_engine_poll(). If a callback is NULL, its items are discarded. A callback may send, claim
 * and retain messages. It may not poll, stop or destroy the engine: those calls return BOWLINE_WRONG_STATE.
 *
 * If a callback throws a C++ exception, the poll catches it, delivers its remaining items, and then returns
 * BOWLINE_INTERNAL. After a longjmp out of a callback, the next poll continues with the following item.
 */
typedef struct bowline_handler {
    size_t size;   /**< sizeof(bowline_handler) */
    void* context; /**< passed unchanged to the callbacks */
    /** Called for each message. */
    void (*on_message)(void* context, const bowline_message* message);
    /** Called for each event. If it is NULL, events are discarded, and only the diagnostic log names losses. */
    void (*on_event)(void* context, const bowline_event* event);
} bowline_handler;

/* ---- engine ---- */

/**
 * Starts a node with `config`. The calling thread becomes the engine's owner. The engine copies `config`, so you may
 * destroy it afterwards. If the call fails, all resources are released. A process can run one engine at a time on DPDK,
 * and any number on `host` and `udp`.
 */
bowline_status bowline_engine_start(const bowline_config* config, bowline_engine** engine);

/**
 * Runs the engine once, and passes up to `limit` messages and events to `handler`, in order. `count`, unless NULL,
 * receives the number delivered.
 */
bowline_status bowline_engine_poll(bowline_engine* engine, const bowline_handler* handler, size_t limit, size_t* count);
/**
 * Call this from a callback to end the poll after the current item. The remaining items are kept for the next poll, and
 * do not count as handled until then. The call does not cut bowline_engine_stop() short. Outside a callback, it returns
 * BOWLINE_WRONG_STATE.
 */
bowline_status bowline_engine_break_poll(bowline_engine* engine);

/**
 * Gets a level-triggered file descriptor for an event loop. Poll the engine whenever the descriptor is readable. It is
 * valid until the engine is destroyed. Do not read from it or close it. See Engine::descriptor in engine.hpp.
 */
bowline_status bowline_engine_descriptor(bowline_engine* engine, int* fd);
/**
 * Sleeps until the engine's descriptor would be readable. `ready`, unless NULL, receives 1 in that case, or 0 if the
 * timeout or a signal ended the wait. A negative timeout never expires. Returns BOWLINE_WRONG_STATE inside a handler.
 */
bowline_status bowline_engine_wait(bowline_engine* engine, int64_t timeout_ns, int* ready);
/**
 * Returns 1 once `bowline ctl stop` or bowline_waker_request_stop() has asked the program to stop. The engine rejects
 * `bowline ctl stop` until the program has called this function at least once. Any thread.
 */
int bowline_engine_stop_requested(const bowline_engine* engine);

/**
 * Shuts the engine down gracefully. The engine rejects new messages, and waits up to `linger_ns` for the peers to
 * handle the messages that it has accepted. Next, it passes to `handler` every message that this node has acknowledged.
 * Finally, it notifies the peers, reports its remaining outgoing messages, and frees the device.
 *
 * If `handler` is NULL, the engine waits only for acknowledgements and reads no more messages. The peers report the
 * unread messages as undelivered.
 *
 * Handles stay valid afterwards, but bowline_peer_get_status() returns BOWLINE_CLOSED. Stopping a second time does
 * nothing. The call returns BOWLINE_WRONG_STATE while messages are retained, because stopping would free their bytes.
 */
bowline_status bowline_engine_stop(bowline_engine* engine, const bowline_handler* handler, int64_t linger_ns);

/**
 * Frees the engine. A running engine is stopped first, without a handler and with a linger time of one second. Returns
 * BOWLINE_WRONG_STATE in the same cases as bowline_engine_stop().
 */
bowline_status bowline_engine_destroy(bowline_engine* engine);

/**
 * Returns a one-line description of the device: name, driver, MTU and software fallbacks. The string is valid for the
 * engine's lifetime. Any thread.
 */
const char* bowline_engine_describe(const bowline_engine* engine);

/** Looks up a peer, or this node, by name. With etcd or host views, any name is accepted as long as `peers_max` has
 *  room. Otherwise it returns BOWLINE_CONFIGURATION for a name that is not configured. */
bowline_status bowline_engine_peer(bowline_engine* engine, const char* name, bowline_peer** peer);
/** The number of configured peers, excluding this node. Any thread. */
size_t bowline_engine_peer_count(const bowline_engine* engine);
/** The peer at `index`, in configuration order; NULL if out of range. Any thread. */
bowline_peer* bowline_engine_peer_at(bowline_engine* engine, size_t index);

/**
 * Sets the view to the `count` named peers plus this node. Requires `views = "external"`.
 * Returns once the request is queued; BOWLINE_EVENT_VIEW_CHANGED signals completion.
 */
bowline_status bowline_engine_install_view(bowline_engine* engine, const char* const* names, size_t count);

/** Reports a configuration change, such as "mtu: 1500 -> 9000". If `needs_restart` is nonzero, it was not applied. */
typedef void (*bowline_on_change)(void* context, const char* what, int needs_restart);

/**
 * Applies the changes in `config` that need no restart: added, removed or moved peers, `log_level` and `log_format`.
 * Then calls `on_change`, unless NULL, for every difference. A removed peer's handle stays valid, and still refers to
 * that peer if it is added again.
 *
 * Returns BOWLINE_CONFIGURATION if the configuration cannot be used, for example because it has more peers than
 * `peers_max`. A failed call changes nothing.
 */
bowline_status bowline_engine_reload(bowline_engine* engine, const bowline_config* config, bowline_on_change on_change,
                                     void* context);
/**
 * Rereads the file that bowline_config_load() read and applies it like bowline_engine_reload(). `bowline ctl reload`
 * does the same. Settings that were changed with bowline_config_set() after loading the file are kept. Any thread.
 */
bowline_status bowline_engine_reload_file(bowline_engine* engine, bowline_on_change on_change, void* context);

/* ---- several threads ---- */

/**
 * Gives up the engine, so that another thread can take it with bowline_engine_attach(). Until then, no thread may use,
 * stop or destroy it. An engine in inline mode does not run in the meantime, so attach it within `suspect_after`.
 *
 * The call confirms collected items. It returns BOWLINE_WRONG_STATE inside a handler and while a peer group is open.
 */
bowline_status bowline_engine_detach(bowline_engine* engine);
/**
 * Makes the calling thread the owner of an engine that was detached, or whose owner has ended. Peers, publishers,
 * subscriptions, senders, retained messages and the descriptor stay valid. On the owner's thread, the call does
 * nothing.
 *
 * Returns BOWLINE_WRONG_THREAD if another thread owns the engine, and BOWLINE_WRONG_STATE while a peer group is open.
 */
bowline_status bowline_engine_attach(bowline_engine* engine);

/** Creates a waker for the engine's owner. The caller must close it. It may outlive the engine. Any thread. */
bowline_status bowline_engine_open_waker(bowline_engine* engine, bowline_waker** waker);
/**
 * Ends the current wait, or else the next one, as if a poll had work: `ready` is 1 and the descriptor is readable until
 * a poll has run. Any number of threads may call this at once, and so may a signal handler.
 */
void bowline_waker_wake(const bowline_waker* waker);
/**
 * Makes bowline_engine_stop_requested() return 1, and wakes the engine's owner, which should then stop the engine. A
 * peer group's waker also wakes the group's thread. Any thread or signal handler.
 */
void bowline_waker_request_stop(const bowline_waker* waker);
/** Frees the waker. No other thread may be using it. */
void bowline_waker_close(bowline_waker* waker);

/**
 * Creates a peer group, so that another thread can poll and send to the `count` named peers. The first thread that
 * polls the group owns those peers, their claims and their messages. Calls from other threads return
 * BOWLINE_WRONG_THREAD. This call waits for one iteration of each worker's loop.
 *
 * Returns BOWLINE_CONFIGURATION unless `mode = dedicated`, BOWLINE_MISUSE if a peer is already in a peer group or no
 * name is given, and BOWLINE_WRONG_STATE inside a handler.
 */
bowline_status bowline_engine_open_group(bowline_engine* engine, const char* const* names, size_t count,
                                         bowline_group** group);
/** Like bowline_engine_poll(), for the group's peers. */
bowline_status bowline_group_poll(bowline_group* group, const bowline_handler* handler, size_t limit, size_t* count);
/** Like bowline_engine_break_poll(), in the group's callback. */
bowline_status bowline_group_break_poll(bowline_group* group);
/** Like bowline_engine_descriptor(), for the group's peers. */
bowline_status bowline_group_descriptor(bowline_group* group, int* fd);
/** Like bowline_engine_wait(), for the group's peers. */
bowline_status bowline_group_wait(bowline_group* group, int64_t timeout_ns, int* ready);
/** Like bowline_engine_open_waker(), for the group's thread. The waker may outlive the group. */
bowline_status bowline_group_open_waker(bowline_group* group, bowline_waker** waker);
/**
 * Frees the peer group, and gives its peers back to the engine's owner, along with any items that have not been polled
 * yet. Call it on the thread that polls the group. Returns BOWLINE_WRONG_STATE inside a handler or while messages are
 * retained. An engine cannot be stopped or destroyed until all its peer groups are closed.
 */
bowline_status bowline_group_close(bowline_group* group);

/**
 * Opens a queue through which another thread can send to `peer`. Any thread may use the sender, but only one at a time.
 * `queue_bytes` must be a power of two from 4 KiB to 1 GiB, or 0 for 1 MiB. One message can take up to a quarter of the
 * queue. The sender may outlive the engine. See sender.hpp.
 */
bowline_status bowline_peer_open_sender(bowline_peer* peer, size_t queue_bytes, bowline_sender** sender);
/**
 * Sends a message like bowline_peer_send(), or publishes it if the sender is from bowline_publisher_open_sender(). Each
 * sender has its own sequence numbers.
 */
bowline_status bowline_sender_send(bowline_sender* sender, const void* data, size_t length, uint64_t* number);
/**
 * Like bowline_sender_send(), but sleeps while the queue is full. Returns BOWLINE_BACK_PRESSURED after the timeout. A
 * negative timeout never expires, and signals do not end the wait. On the engine's owner thread, the call does not
 * sleep.
 */
bowline_status bowline_sender_send_within(bowline_sender* sender, const void* data, size_t length, int64_t timeout_ns,
                                          uint64_t* number);
/** Takes the next range of this sender's messages that were given up. `*first` is 0 if there is none. */
bowline_status bowline_sender_take_report(bowline_sender* sender, uint64_t* first, uint64_t* last,
                                          bowline_certainty* certainty);
/**
 * Returns the `acknowledged` watermark of bowline_peer_status in this sender's numbering. It does not advance past a
 * reported message until bowline_sender_take_report() has returned its report.
 */
uint64_t bowline_sender_acknowledged(const bowline_sender* sender);
/** Like bowline_sender_acknowledged(), for the `handled` watermark: what the peer's application has received. */
uint64_t bowline_sender_handled(const bowline_sender* sender);
/** Frees the sender. Queued messages are still sent. */
void bowline_sender_close(bowline_sender* sender);

/* ---- peers ---- */

/** Returns the peer's name, which is valid for the engine's lifetime. Any thread. */
const char* bowline_peer_name(const bowline_peer* peer);

/**
 * Sends a message for exactly-once, in-order delivery. The call never blocks, and it copies `data` once. `data` may be
 * NULL if `length` is 0. `number`, unless NULL, receives the message's sequence number (consecutive from 1), or 0 if
 * the message is rejected.
 *
 * A message can be rejected with BOWLINE_BACK_PRESSURED, BOWLINE_EXCLUDED, BOWLINE_CLOSED, BOWLINE_TOO_LARGE or
 * BOWLINE_WRONG_THREAD. A rejected message gets no sequence number and has no effect.
 */
bowline_status bowline_peer_send(bowline_peer* peer, const void* data, size_t length, uint64_t* number);
/** Sends without waiting for the next poll. This is bowline_peer_send() followed by bowline_peer_transmit(). */
bowline_status bowline_peer_send_now(bowline_peer* peer, const void* data, size_t length, uint64_t* number);
/**
 * Immediately passes to the device the messages that were sent or committed to this peer, as far as the windows allow.
 * Like a send, it discards an open claim. See Peer::transmit in engine.hpp. Unlike the C++ function, it returns an
 * error on the wrong thread and after the engine has stopped.
 */
bowline_status bowline_peer_transmit(bowline_peer* peer);
/**
 * Warms the CPU cache with a dry run of sending `data`, which may be NULL if `length` is 0. Nothing is sent, no
 * sequence number is used, no counter changes, and an open claim stays open. See Peer::warm in engine.hpp. Fails like
 * bowline_peer_transmit().
 */
bowline_status bowline_peer_warm(bowline_peer* peer, const void* data, size_t length);

/** Part of a message. This struct will never get more fields, so it has no `size`. */
typedef struct bowline_piece {
    const void* data; /**< may be NULL if `length` is 0 */
    size_t length;    /**< the size of the piece in bytes */
} bowline_piece;
/** Like bowline_peer_send(), with the `count` pieces as one message. */
bowline_status bowline_peer_send_pieces(bowline_peer* peer, const bowline_piece* pieces, size_t count,
                                        uint64_t* number);

/**
 * Reserves `length` bytes in the outgoing packet or shared-memory log. Write the message at `*data`, then call
 * bowline_peer_commit(). The call fails like bowline_peer_send(), and then sets `*data` to NULL.
 *
 * Each peer can have one open claim at a time. The claim ends when you commit or abandon it, at the next claim, send or
 * transmit to that peer, and when a poll begins or ends.
 *
 * In inline mode, a claim must fit in one packet, and the packet size is negotiated in the handshake. Until the peer is
 * up, a claim that exceeds bowline_peer_claim_max() but fits this node's `mtu` returns BOWLINE_BACK_PRESSURED. In that
 * case, poll and try again, or use bowline_peer_send(). In dedicated mode, any length up to `message_max` can be
 * claimed from the start.
 */
bowline_status bowline_peer_try_claim(bowline_peer* peer, size_t length, void** data);
/**
 * Sends the claimed message. `number`, unless NULL, receives its sequence number. Returns BOWLINE_WRONG_STATE if there
 * is no claim.
 */
bowline_status bowline_peer_commit(bowline_peer* peer, uint64_t* number);
/** Abandons the claim, if any, without sending. */
bowline_status bowline_peer_abandon(bowline_peer* peer);
/**
 * Returns the largest length that bowline_peer_try_claim() currently accepts. Returns 0 on the wrong thread and after
 * the engine has stopped.
 */
size_t bowline_peer_claim_max(const bowline_peer* peer);

/**
 * Withdraws a message that has not been transmitted yet. The message is reported to you as undelivered, and the peer
 * gets a gap event. `*withdrawn` is set to 1 if a poll is still going to deliver that report, otherwise to 0. See
 * Peer::withdraw in engine.hpp.
 */
bowline_status bowline_peer_withdraw(bowline_peer* peer, uint64_t number, int* withdrawn);

/** Closes the connections to and from the peer. Nothing is lost; the next message opens a new connection. */
bowline_status bowline_peer_close(bowline_peer* peer);
/** Gives the connection to the peer a new id and retransmits all unacknowledged data under it. */
bowline_status bowline_peer_rotate(bowline_peer* peer);
/** Drops the association with the peer and all state of its stream. See Peer::forget in engine.hpp. */
bowline_status bowline_peer_forget(bowline_peer* peer);

/** If `on` is nonzero, the handler gets this peer's long messages fragment by fragment, without reassembly. */
bowline_status bowline_peer_deliver_fragments(bowline_peer* peer, int on);
/**
 * Call this from a handler to learn whether a fragment is the first of its message, and how many bytes of the message
 * follow it. A message is complete only when `*remaining` is 0. See Message::remaining in engine.hpp.
 */
bowline_status bowline_message_fragment(const bowline_message* message, int* is_first, size_t* remaining);

/**
 * A peer's status as of the last poll. `sent`, `acknowledged`, `delivered` and `handled` are sequence numbers of
 * messages, where 0 means that there has been no such message yet.
 *
 * The watermarks `acknowledged` and `handled` also advance past messages that were reported as undelivered or
 * uncertain, but only after a poll has delivered that report. Only `handled` is final. An acknowledged message can
 * still be reported, if the peer's process ends before its application has received the message.
 */
typedef struct bowline_peer_status {
    size_t size;                /**< sizeof(bowline_peer_status) */
    uint64_t up;                /**< 1 if the handshake is complete and the peer is responding, otherwise 0 */
    uint64_t sent;              /**< the last message that a send accepted */
    uint64_t acknowledged;      /**< all messages up to this one reached the peer's receive ring or were reported */
    uint64_t delivered;         /**< the last message from the peer that this application received */
    uint64_t queued_packets;    /**< packets that are waiting to be sent */
    uint64_t in_flight_packets; /**< packets that were sent and are not yet acknowledged */
    uint64_t packets_sent;      /**< data packets, including retransmissions */
    uint64_t retransmits;       /**< data packets that were retransmitted */
    uint64_t acks_received;     /**< acknowledgements from the peer */
    int64_t srtt_ns;            /**< smoothed round-trip time (RFC 6298); 0: not measured yet */
    uint64_t handled;           /**< all messages up to this one reached the peer's application or were reported */
    uint64_t reserved;          /**< 0 */
} bowline_peer_status;

/** Fills `status`, whose `size` the caller sets. Returns BOWLINE_CLOSED after the engine has stopped. */
bowline_status bowline_peer_get_status(const bowline_peer* peer, bowline_peer_status* status);

/* ---- messages that outlive their handler ---- */

/**
 * Retains a message, so that its bytes stay valid after the handler returns. The bytes are copied only if the message
 * was reassembled from fragments, belongs to a topic, or is read from a local peer's shared-memory log. The owner must
 * release the message before stopping the engine. A message that bowline_engine_stop() delivers is always copied, and
 * must be released before the engine is destroyed.
 *
 * Returns BOWLINE_LIMIT_REACHED if `held_max` messages are already retained, and BOWLINE_WRONG_STATE outside the
 * handler.
 */
bowline_status bowline_message_hold(const bowline_message* message, bowline_held_message** held);
/** Releases the message. On any thread but the owner, returns BOWLINE_WRONG_THREAD and does not release it. */
bowline_status bowline_held_message_release(bowline_held_message* held);

/** The payload. Any thread may call this function and the next four while the message is retained. */
const void* bowline_held_message_data(const bowline_held_message* held);
/** The size of the payload in bytes. */
size_t bowline_held_message_length(const bowline_held_message* held);
/** The message's sequence number in the sender's stream. */
uint64_t bowline_held_message_number(const bowline_held_message* held);
/** The message's sender. */
bowline_peer* bowline_held_message_peer(const bowline_held_message* held);
/** Like bowline_message_arrival_time(). */
int bowline_held_message_arrival_time(const bowline_held_message* held, int64_t* time_ns);

/* ---- request and reply; see request.hpp ---- */

/** How a request has ended. bowline_requests_certainty() tells whether the peer may have acted on it. */
typedef enum bowline_outcome {
    BOWLINE_REQUEST_ANSWERED = 0,   /**< the reply has arrived */
    BOWLINE_REQUEST_TIMED_OUT = 1,  /**< the request's deadline has passed */
    BOWLINE_REQUEST_CANCELLED = 2,  /**< bowline_requests_cancel() was called */
    BOWLINE_REQUEST_PEER_DOWN = 3,  /**< the peer has stopped, restarted or left, or delivery is uncertain */
    BOWLINE_REQUEST_UNDELIVERED = 4 /**< the request was reported as undelivered */
} bowline_outcome;
/**
 * Called once for each accepted request. `data` is valid until the callback returns. The callback may send and cancel
 * requests, but must not destroy the table of requests.
 */
typedef void (*bowline_on_reply)(void* context, bowline_outcome outcome, const void* data, size_t length);

/** Creates a table for up to `open_max` open requests. Use it on the thread that owns the peers. */
bowline_status bowline_requests_create(size_t open_max, bowline_requests** requests);
/** Frees the table. Open requests are dropped without a callback. */
void bowline_requests_destroy(bowline_requests* requests);
/**
 * Sends a request like bowline_peer_send(). `id`, unless NULL, receives the request's id. A negative timeout never
 * expires.
 */
bowline_status bowline_requests_send(bowline_requests* requests, bowline_peer* peer, const void* data, size_t length,
                                     int64_t timeout_ns, bowline_on_reply on_reply, void* context, uint64_t* id);
/**
 * Call this from the callback of a request that was not answered. Returns BOWLINE_UNDELIVERED if the peer has not acted
 * on the request and never will. A request that ends before it was transmitted is withdrawn.
 */
bowline_certainty bowline_requests_certainty(const bowline_requests* requests);
/** Cancels a request. Returns BOWLINE_WRONG_STATE if the request has already ended. */
bowline_status bowline_requests_cancel(bowline_requests* requests, uint64_t id);
/** Call this from your handler with each message. `is_reply`, unless NULL, receives 1 for a reply, otherwise 0. */
bowline_status bowline_requests_on_message(bowline_requests* requests, const bowline_message* message, int* is_reply);
/** Call this from your handler with each event. It ends the requests that will get no reply. */
bowline_status bowline_requests_on_event(bowline_requests* requests, const bowline_event* event);
/** Call this after each poll. It ends the requests whose deadline has passed. */
bowline_status bowline_requests_expire(bowline_requests* requests);
/** Nanoseconds until the next deadline, for bowline_engine_wait(); negative if there is none. */
int64_t bowline_requests_time_left(const bowline_requests* requests);

/** Call this from a server's handler to parse a request. `*id` is set to 0 if the message is not a request. */
bowline_status bowline_message_request(const bowline_message* message, uint64_t* id, bowline_piece* body);
/**
 * Replies to the peer's request `id`, from the handler or later. If there is no room to send the reply now, the engine
 * queues a copy and a later poll sends it. See Request::answer in request.hpp.
 */
bowline_status bowline_peer_answer(bowline_peer* peer, uint64_t id, const void* data, size_t length);
/** Like bowline_peer_answer(), but never queues a copy, so the reply may be rejected like any other send. */
bowline_status bowline_peer_reply(bowline_peer* peer, uint64_t id, const void* data, size_t length);

/* ---- views ---- */

/** A member of the view, as seen by this node. Strings are valid for the view's lifetime. */
typedef struct bowline_view_member {
    size_t size;      /**< sizeof(bowline_view_member) */
    const char* name; /**< the member's name */
    /**
     * An IPv4 or IPv6 address, or an unresolved host name. It includes the port if that differs from this node's port.
     */
    const char* address;
    uint64_t incarnation; /**< last known incarnation; 0: never seen */
    uint64_t up;          /**< 1 if up as of the latest event, otherwise 0 */
} bowline_view_member;

/** Copies the current view, for diagnostics and tests. The caller must free the copy. Briefly takes a lock. */
bowline_status bowline_engine_view(const bowline_engine* engine, bowline_view** view);
/** Frees the copy. */
void bowline_view_free(bowline_view* view);
/** The view's id, which increases with each view on this node. */
uint64_t bowline_view_id(const bowline_view* view);
/** The name of this node, which is always a member. */
const char* bowline_view_self(const bowline_view* view);
/** The number of members, not counting this node. */
size_t bowline_view_member_count(const bowline_view* view);
/** Fills `member`, whose `size` the caller sets. An index out of range returns BOWLINE_INVALID_ARGUMENT. */
bowline_status bowline_view_member_at(const bowline_view* view, size_t index, bowline_view_member* member);

/** A node that is known to this node, whether or not it is in the view. Valid until the callback returns. */
typedef struct bowline_member_status {
    size_t size;          /**< sizeof(bowline_member_status) */
    const char* name;     /**< the node's name */
    const char* address;  /**< the address in the same form as in a view; empty if the node's entry is unreadable */
    const char* source;   /**< where the node was found: "config", "etcd" or "host" */
    const char* refusal;  /**< why the node cannot be a peer; empty if it is a peer */
    uint64_t incarnation; /**< the incarnation of the node's process; 0: unknown */
    int64_t since_ns;     /**< when the node appeared, came up or went down, as Unix time in nanoseconds */
    uint32_t listed;      /**< 1 if `source` currently lists the node, otherwise 0 */
    uint32_t answers;     /**< 1 if the node currently responds, otherwise 0 */
} bowline_member_status;
/** Called by bowline_engine_members() for each node. */
typedef void (*bowline_member_callback)(void* context, const bowline_member_status* member);

/** Calls `on_member` for each node that is configured or found in etcd. Waits for the control thread. */
bowline_status bowline_engine_members(const bowline_engine* engine, bowline_member_callback on_member, void* context);

/** The reasons why a node may be unable to reach its peers. Valid until the callback returns. */
typedef struct bowline_health {
    size_t size;                     /**< sizeof(bowline_health) */
    const char* device_error;        /**< what is wrong with the device or its link; empty: nothing is known */
    const char* const* unseen_peers; /**< the names of the peers that have never been up, sorted */
    size_t unseen_peer_count;        /**< the number of those names */
    uint32_t has_seen_peer;          /**< 1 if any peer has been up since the start, otherwise 0 */
    uint32_t is_etcd_connected;      /**< 1 if the node receives updates from etcd, otherwise 0 */
    const char* etcd_endpoint;       /**< the endpoint that is in use or was tried last; empty without etcd */
    const char* etcd_error;          /**< why etcd is not connected, if that is known; otherwise empty */
} bowline_health;
/** Called by bowline_engine_health(). */
typedef void (*bowline_health_callback)(void* context, const bowline_health* health);

/** Calls `on_health` once. With etcd, it waits for the control thread. It also works after a stop. Any thread. */
bowline_status bowline_engine_health(const bowline_engine* engine, bowline_health_callback on_health, void* context);

/* ---- counters ---- */

/**
 * Copies the engine's counters. The caller must free the copy. The call is expensive, and is meant for diagnostics and
 * tests. Returns BOWLINE_CLOSED after the engine has stopped.
 */
bowline_status bowline_engine_counters(const bowline_engine* engine, bowline_counters** counters);
/** Frees the copy. */
void bowline_counters_free(bowline_counters* counters);
/** The number of counters. */
size_t bowline_counters_count(const bowline_counters* counters);
/** A counter's name, valid until the counters are freed; NULL for an index out of range. */
const char* bowline_counters_name(const bowline_counters* counters, size_t index);
/** A counter's value; 0 for an index out of range. */
uint64_t bowline_counters_value(const bowline_counters* counters, size_t index);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers,modernize-redundant-void-arg) */

#endif
