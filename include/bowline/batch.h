#ifndef BOWLINE_BATCH_H
#define BOWLINE_BATCH_H

/**
 * @file
 * Sends and receives many messages in one call. This header is for bindings to languages in which each call into C, or
 * each callback from C, is expensive. The rules of bowline.h apply. Any thread may use a batch, but only one at a time.
 */

/* NOLINTBEGIN(modernize-use-using): this is C */
#include "bowline/bowline.h"
#include "bowline/topic.h"

#ifdef __cplusplus
extern "C" {
#endif

/** A buffer that collects copies of messages and events, and grows as needed. */
typedef struct bowline_batch bowline_batch;

/**
 * A message or an event. Items are stored in an array, so this struct will never get more fields and has no `size`.
 * New code should use bowline_batch_entry, which needs no decoding.
 *
 * Only a node that publishes or subscribes gets items that belong to topics. In the following, T is the topic's number
 * for bowline_batch_topic(). A topic message has the `kind` `-4 - 256 * T`. If it has a message key, its `kind` is
 * `-5 - 256 * T` and the message key is in `last`. `certainty` contains the low 32 bits of the topic log's epoch, and
 * `down` contains the high 32 bits.
 *
 * A topic event up to BOWLINE_EVENT_JOURNAL_FAILED has T in `down`. The four events from
 * BOWLINE_EVENT_SUBSCRIPTION_DENIED to BOWLINE_EVENT_PUBLICATION_DENIED have it in `last`. Those from
 * BOWLINE_EVENT_TOPIC_ENDED on have T in the field `certainty`. Their bowline_certainty is in the field `down`.
 */
typedef struct bowline_batch_item {
    bowline_peer* peer; /**< the sender of a message, or the peer that an event is about */
    uint64_t first;     /**< a message's sequence number; for an event, as in bowline_event */
    uint64_t last;      /**< as in bowline_event; for a fragment, the bytes of its message that follow */
    uint32_t length;    /**< a message's size in bytes */
    int32_t kind;       /**< -1 for a message, -2 for its first fragment, -3 for a later one, or a bowline_event_kind */
    uint32_t certainty; /**< as in bowline_event */
    uint32_t down;      /**< as in bowline_event */
} bowline_batch_item;

/** The bits in the `flags` of a bowline_batch_detail or a bowline_batch_entry. More may be added. */
typedef enum bowline_batch_flag {
    BOWLINE_BATCH_INITIAL_VALUE = 1,  /**< see bowline_message_is_initial_value() */
    BOWLINE_BATCH_KEYED = 2,          /**< only in an entry: the message has a message key */
    BOWLINE_BATCH_LATER_FRAGMENT = 4, /**< only in an entry: a fragment that is not the first of its message */
    BOWLINE_BATCH_RETIRES_KEY = 8     /**< see bowline_message_retires_key() */
} bowline_batch_flag;

/**
 * What only some messages have. All fields are 0 for an event. Details are stored in an array, so this struct will
 * never get more fields and has no `size`. See bowline_batch_enable_details().
 */
typedef struct bowline_batch_detail {
    int64_t send_time_ns;       /**< as from bowline_message_send_time(); 0: none */
    int64_t arrival_time_ns;    /**< as from bowline_message_arrival_time(); 0: none */
    uint64_t flags;             /**< a combination of bowline_batch_flag */
    uint64_t submission_number; /**< as from bowline_message_submitter(); 0: none */
    uint64_t submitter;         /**< then bowline_batch_topic() returns the submitter's name for this number */
} bowline_batch_detail;

/** The `kind` of a bowline_batch_entry that is no event. */
typedef enum bowline_batch_kind {
    BOWLINE_BATCH_MESSAGE = -1 /**< a message, or a fragment of one */
} bowline_batch_kind;

/**
 * A message or an event, with a field for each property. Fields that do not apply are 0. Later versions may add fields,
 * so step from one entry to the next by the content's `entry_size`. See bowline_batch_enable_entries().
 */
typedef struct bowline_batch_entry {
    bowline_peer* peer;         /**< the sender of a message, or the peer that an event is about */
    uint64_t first;             /**< a message's sequence number; for an event, as in bowline_event */
    uint64_t last;              /**< the same as `first` for a message; for an event, as in bowline_event */
    uint64_t offset;            /**< where the message begins in the content's `payloads` */
    uint64_t epoch;             /**< as from bowline_message_epoch() */
    uint64_t key;               /**< the message key, if `flags` has BOWLINE_BATCH_KEYED */
    uint64_t subscription;      /**< as from bowline_message_subscription() */
    uint64_t submission_number; /**< as from bowline_message_submitter() */
    int64_t send_time_ns;       /**< as from bowline_message_send_time() */
    int64_t arrival_time_ns;    /**< as from bowline_message_arrival_time() */
    int32_t kind;               /**< BOWLINE_BATCH_MESSAGE or a bowline_event_kind */
    uint32_t length;            /**< a message's size in bytes */
    uint32_t topic;             /**< the topic of a message or an event, as a number for bowline_batch_topic() */
    uint32_t submitter;         /**< the submitter's name, as a number for bowline_batch_topic() */
    uint32_t flags;             /**< a combination of bowline_batch_flag */
    uint32_t remaining;         /**< for a fragment, the bytes of its message that follow */
    uint32_t certainty;         /**< as in bowline_event */
    uint32_t down;              /**< as in bowline_event */
} bowline_batch_entry;

/** The items that a batch has collected. They are valid until the batch's handler is next used. */
typedef struct bowline_batch_content {
    size_t size;                         /**< sizeof(bowline_batch_content) */
    const bowline_batch_item* items;     /**< the items, in order; NULL if the batch collects entries */
    size_t count;                        /**< the number of items */
    const void* payloads;                /**< the payloads of all messages, in order and without padding */
    size_t length;                       /**< the size of `payloads` in bytes */
    const bowline_batch_detail* details; /**< the details of the items, in the same order */
    size_t detail_count;                 /**< the number of details: equal to `count`, or 0 if no item has any */
    const bowline_batch_entry* entries;  /**< the items, in order, if the batch collects entries */
    size_t entry_size;                   /**< the library's sizeof(bowline_batch_entry) */
    /** For each of the first entries, the time from bowline_message_submission_time(), or 0. The others have none. */
    const int64_t* submission_times_ns;
    size_t submission_time_count; /**< the number of those times, which is at most `count` */
} bowline_batch_content;

/** Creates an empty batch. The caller must destroy it. */
bowline_status bowline_batch_create(bowline_batch** batch);
/** Frees the batch and its content. */
void bowline_batch_destroy(bowline_batch* batch);
/**
 * From now on, the batch also collects a bowline_batch_detail for each item. Without this call, it spends no time on
 * them, and `detail_count` is always 0.
 */
bowline_status bowline_batch_enable_details(bowline_batch* batch);
/**
 * From now on, the batch collects a bowline_batch_entry for each item, instead of a bowline_batch_item and a detail.
 * Returns BOWLINE_WRONG_STATE if the batch has items that were not taken.
 */
bowline_status bowline_batch_enable_entries(bowline_batch* batch);
/** Returns a handler that copies every message and event into the batch. Pass it to any poll or stop function. */
const bowline_handler* bowline_batch_handler(bowline_batch* batch);
/** Fills `content` with the items that were collected since the last call. */
bowline_status bowline_batch_take(bowline_batch* batch, bowline_batch_content* content);
/**
 * Returns the name of the topic that has this number in the batch's items, or NULL. Topic numbers start at 1. The
 * names are valid for the batch's lifetime. So are the numbers, until the batch has met 8,388,607 names. After that,
 * a new name takes the number of one that has not occurred while the last four million came.
 */
const char* bowline_batch_topic(const bowline_batch* batch, uint32_t number);

/**
 * Like bowline_engine_poll() with the batch's handler, but the peers are not told that the messages were handled until
 * you confirm them. You confirm them with bowline_engine_confirm(), with the next poll or collect call, or by stopping
 * the engine with a handler. If you stop the engine without a handler, the peers report these messages and all later
 * ones as uncertain.
 *
 * While messages are unconfirmed, the engine's descriptor is readable and a wait returns immediately.
 */
bowline_status bowline_engine_collect(bowline_engine* engine, bowline_batch* batch, size_t limit, size_t* count);
/**
 * Like bowline_engine_collect(), but leaves the messages and events of topics in the engine, where they can still be
 * conflated. Use it to read ahead of the program, for example up to a reply. While such items are waiting, the engine's
 * descriptor is readable.
 */
bowline_status bowline_engine_collect_unicast(bowline_engine* engine, bowline_batch* batch, size_t limit,
                                              size_t* count);
/**
 * Confirms that the program has received all the collected items. Confirm as soon as the program has finished with
 * them: the engine uses the time since they were collected to decide how many conflated messages to hand out at once.
 */
bowline_status bowline_engine_confirm(bowline_engine* engine);
/**
 * Confirms only the first `count` items of the last bowline_engine_collect(). The other items are put back, and will be
 * delivered again. Returns the number of items that were put back. That is 0 if they were already confirmed, or if the
 * caller may not poll. To keep an inline engine running afterwards without reading, collect with a `limit` of 0.
 */
size_t bowline_engine_put_back(bowline_engine* engine, size_t count);

/** Like bowline_engine_collect(), for the group's peers. Closing the peer group confirms the collected items. */
bowline_status bowline_group_collect(bowline_group* group, bowline_batch* batch, size_t limit, size_t* count);
/** Like bowline_engine_confirm(). */
bowline_status bowline_group_confirm(bowline_group* group);
/** Like bowline_engine_put_back(). */
size_t bowline_group_put_back(bowline_group* group, size_t count);

/**
 * Sends `count` messages that are stored back to back in `data`. Stops at the first message that is rejected and
 * returns its status, or returns BOWLINE_OK if all were accepted. `accepted` receives the number of messages sent.
 * `last_number` receives the sequence number of the last one, or 0.
 */
bowline_status bowline_peer_send_batch(bowline_peer* peer, const void* data, const size_t* lengths, size_t count,
                                       size_t* accepted, uint64_t* last_number);
/** Like bowline_peer_send_batch(), but publishes the messages on a topic, without message keys. */
bowline_status bowline_publisher_send_batch(bowline_publisher* publisher, const void* data, const size_t* lengths,
                                            size_t count, size_t* accepted, uint64_t* last_number);
/** Like bowline_publisher_send_batch(), with one of the `count` message keys in `keys` for each message. */
bowline_status bowline_publisher_send_keyed_batch(bowline_publisher* publisher, const uint64_t* keys, const void* data,
                                                  const size_t* lengths, size_t count, size_t* accepted,
                                                  uint64_t* last_number);

/**
 * Queues the lines of the diagnostic log for one thread of the binding to read, so that the engine's threads never wait
 * for an interpreter.
 */
typedef struct bowline_log_queue bowline_log_queue;

/** Creates a queue for 4,096 lines. If it overflows, a warning replaces the dropped lines and gives their number. */
bowline_status bowline_log_queue_create(bowline_log_queue** queue);
/** Frees the queue. No thread may be in bowline_log_queue_take(). An engine that uses the queue may keep running. */
void bowline_log_queue_destroy(bowline_log_queue* queue);
/** Like bowline_config_set_log(), but sends the diagnostic log to `queue`. */
bowline_status bowline_config_set_log_queue(bowline_config* config, bowline_log_queue* queue);
/**
 * Takes the next line, and sleeps until there is one. The line is valid until the next call. Returns BOWLINE_CLOSED
 * once the queue is closed and empty.
 */
bowline_status bowline_log_queue_take(bowline_log_queue* queue, bowline_log_level* level, const char** line);
/** Closes the queue. Lines that are already queued can still be taken. Any thread. */
void bowline_log_queue_close(bowline_log_queue* queue);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using) */

#endif
