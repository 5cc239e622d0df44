#ifndef BOWLINE_BATCH_H
#define BOWLINE_BATCH_H

/**
 * @file
 * Many messages in one call, for bindings to languages in which each call or callback across the border is expensive.
 * The rules of bowline.h apply. A batch may be used by any one thread at a time.
 */

/* NOLINTBEGIN(modernize-use-using): this is C */
#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct bowline_batch bowline_batch;

/** A message or an event. Items lie in an array, so this struct has no `size` and never grows. */
typedef struct bowline_batch_item {
    bowline_peer* peer;
    uint64_t first;     /**< a message's number, or as in bowline_event */
    uint64_t last;      /**< as in bowline_event */
    uint32_t length;    /**< a message's size in bytes */
    int32_t kind;       /**< -1 for a message, otherwise a bowline_event_kind */
    uint32_t certainty; /**< as in bowline_event */
    uint32_t down;      /**< as in bowline_event */
} bowline_batch_item;

/** What a batch has collected. Valid until its handler is next used. */
typedef struct bowline_batch_content {
    size_t size; /**< sizeof(bowline_batch_content) */
    const bowline_batch_item* items;
    size_t count;
    const void* payloads; /**< of all messages, in order and without gaps */
    size_t length;        /**< of `payloads`, in bytes */
} bowline_batch_content;

bowline_status bowline_batch_create(bowline_batch** batch);
void bowline_batch_destroy(bowline_batch* batch);
/** A handler for any poll or stop that copies everything into the batch. Not for peers that deliver fragments. */
const bowline_handler* bowline_batch_handler(bowline_batch* batch);
/** Gives what has been collected since the last call. */
bowline_status bowline_batch_take(bowline_batch* batch, bowline_batch_content* content);

/**
 * Like bowline_engine_poll() with the batch's handler, but the peers hear that these messages were handled only after
 * bowline_engine_confirm(), the next poll or collect, or a stop with a handler. After a stop without one they report
 * them, and all later ones, as uncertain. Until then the engine's descriptor is readable, and a wait returns at once.
 */
bowline_status bowline_engine_collect(bowline_engine* engine, bowline_batch* batch, size_t limit, size_t* count);
/** The program has had all that was collected. */
bowline_status bowline_engine_confirm(bowline_engine* engine);

/**
 * Sends `count` messages that lie one after the other in `data`, until one is refused, and returns that refusal or
 * BOWLINE_OK. `accepted` receives how many were sent, and `last_number` the number of the last of them, or 0.
 */
bowline_status bowline_peer_send_batch(bowline_peer* peer, const void* data, const size_t* lengths, size_t count,
                                       size_t* accepted, uint64_t* last_number);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using) */

#endif
