#ifndef BOWLINE_TOPIC_LIST_H
#define BOWLINE_TOPIC_LIST_H

/**
 * @file
 * Lists the topics of all nodes without subscribing to them. This header mirrors topic_list.hpp, and the rules of
 * bowline.h on status codes, handles and sizes apply. Only the engine's owner may call these functions.
 *
 * Call bowline_engine_request_topic_list(), poll the engine until bowline_engine_is_topic_list_complete() or your own
 * time limit, and then call bowline_engine_topic_list().
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers): this is C */
#include <stddef.h>
#include <stdint.h>

#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

/** A subscriber of a listed topic, as the publisher sees it. */
typedef struct bowline_listed_subscriber {
    size_t size;      /**< the library's sizeof(bowline_listed_subscriber) */
    const char* name; /**< the name of the subscribing node */
    uint64_t handled; /**< it has received every message up to this one, or a gap event for it */
    uint64_t lag;     /**< how many messages have been published after `handled` */
    uint32_t up;      /**< 1 if it responds */
    uint32_t holds;   /**< 1 if it applies back-pressure instead of missing messages */
    uint32_t blocks;  /**< 1 if the publisher is waiting for it now */
    uint32_t replays; /**< 1 if it is being served from the journal */
    uint64_t missed;  /**< how many messages it has missed in gaps since it began to read the topic */
} bowline_listed_subscriber;

/** The state of a listed topic's journal. */
typedef enum bowline_listed_journal {
    BOWLINE_LISTED_JOURNAL_NONE = 0,    /**< the topic has no journal */
    BOWLINE_LISTED_JOURNAL_WRITING = 1, /**< the journal works */
    BOWLINE_LISTED_JOURNAL_FULL = 2,    /**< the disk refuses messages for now */
    BOWLINE_LISTED_JOURNAL_FAILED = 3   /**< the journal has failed, and `synced` never advances again */
} bowline_listed_journal;

/** What a node is to a listed topic. Each replica of a replicated topic lists it. */
typedef enum bowline_listed_role {
    BOWLINE_LISTED_ROLE_PUBLISHER = 0, /**< the topic is an ordinary one */
    BOWLINE_LISTED_ROLE_REPLICA = 1,   /**< a replica that does not lead, or one of version 0.4.0, which does not say */
    BOWLINE_LISTED_ROLE_LEADER = 2     /**< the replica that leads */
} bowline_listed_role;

/** One topic of one publisher. For a rate, divide the difference of `sent` in two lists by that of `age_ns`. */
typedef struct bowline_listed_topic {
    size_t size;            /**< the library's sizeof(bowline_listed_topic) */
    const char* name;       /**< the topic's name */
    uint64_t epoch;         /**< see bowline_publisher_epoch() */
    uint64_t oldest;        /**< the sequence number of the oldest message that is still kept */
    uint64_t sent;          /**< the sequence number of the last message; 0: none yet */
    int64_t age_ns;         /**< how long the publisher's process had had the topic when it read `sent` */
    uint64_t synced;        /**< the disk has confirmed all messages up to this one */
    uint64_t journal_bytes; /**< the size of the topic's journal files */
    /** Pointers to the subscribers, sorted by name. */
    const bowline_listed_subscriber* const* subscribers;
    size_t subscriber_count; /**< the number of elements in `subscribers` */
    uint32_t journal;        /**< a bowline_listed_journal */
    uint32_t reserved;       /**< 0 */
    uint64_t role;           /**< a bowline_listed_role */
} bowline_listed_topic;

/** How far a node has answered. */
typedef enum bowline_listed_state {
    BOWLINE_LISTED_STATE_ANSWERED = 0, /**< `topics` is complete; it is empty if no topic matches */
    BOWLINE_LISTED_STATE_PENDING = 1,  /**< the node is up, but its answer has not arrived, or only a part of it has */
    BOWLINE_LISTED_STATE_DOWN = 2,     /**< the node is not up, and has not answered completely */
    BOWLINE_LISTED_STATE_TOO_OLD = 3,  /**< the node runs version 0.3.0, which cannot be asked for its topics */
    BOWLINE_LISTED_STATE_INVALID = 4   /**< the node's answer was malformed or too long, and was discarded */
} bowline_listed_state;

/** What one node has answered. The struct and everything that it points to are valid until the callback returns. */
typedef struct bowline_listed_node {
    size_t size;                               /**< the library's sizeof(bowline_listed_node) */
    const char* name;                          /**< the node's name */
    uint64_t incarnation;                      /**< the last known incarnation of a peer's process; otherwise 0 */
    const bowline_listed_topic* const* topics; /**< pointers to its topics, sorted by name */
    size_t topic_count;                        /**< the number of elements in `topics` */
    uint32_t state;                            /**< a bowline_listed_state */
    uint32_t reserved;                         /**< 0 */
} bowline_listed_node;
/** Called by bowline_engine_topic_list() for each node. */
typedef void (*bowline_on_listed_node)(void* context, const bowline_listed_node* node);

/**
 * Asks every peer, and this node, for its topics that match `pattern`; ">" matches all. The call does not wait: later
 * polls collect the answers, and also ask the peers that come up later. It discards the answers to the previous
 * request.
 */
bowline_status bowline_engine_request_topic_list(bowline_engine* engine, const char* pattern);
/**
 * Returns 1 if no node is BOWLINE_LISTED_STATE_PENDING. It does not wait for peers that are down, which all peers are
 * right after the start. It returns 0 whenever bowline_engine_topic_list() would fail.
 */
int bowline_engine_is_topic_list_complete(const bowline_engine* engine);
/** Calls `on_node` with the answers so far, for each peer and this node, sorted by name. Fails before a request. */
bowline_status bowline_engine_topic_list(const bowline_engine* engine, bowline_on_listed_node on_node, void* context);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers) */

#endif
