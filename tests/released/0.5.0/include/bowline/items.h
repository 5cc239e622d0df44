#ifndef BOWLINE_ITEMS_H
#define BOWLINE_ITEMS_H

/**
 * @file
 * A poll without callbacks: the program loops over the messages and events itself, and reads the messages where they
 * have arrived. This header is for bindings to languages in which a callback from C is expensive. batch.h is for those
 * that need copies. The rules of bowline.h apply.
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers): this is C */
#include <stddef.h>
#include <stdint.h>

#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

/** What a bowline_item holds. The item says which member is valid. */
typedef union bowline_item_content {
    bowline_message message; /**< a message */
    bowline_event event;     /**< an event */
    uint64_t reserved[7];    /**< room for later fields of the two */
} bowline_item_content;

/** A message or an event. Items are stored in an array, so this struct will never grow and has no `size`. */
typedef struct bowline_item {
    uint64_t is_event;       /**< 1 for an event, 0 for a message */
    bowline_item_content as; /**< the message or the event */
} bowline_item;

/**
 * Begins a poll: runs the engine once, and stores up to `limit` messages and events in `items`, in order. `count`
 * receives their number. If that is 0, the poll has ended already. Otherwise you must call bowline_engine_end_poll().
 *
 * Until then the items are valid, and the program may do what a callback of bowline_engine_poll() may. A function that
 * takes a bowline_message needs the one in the array, and not a copy.
 */
bowline_status bowline_engine_begin_poll(bowline_engine* engine, bowline_item* items, size_t limit, size_t* count);
/**
 * Ends the poll, and transmits what has been sent during it. The first `handled` items count as handled, and the next
 * poll continues with the others. `handled` is at least 1 and at most the poll's `count`. After a poll without items,
 * the call is allowed with a `handled` of 0, and does nothing.
 */
bowline_status bowline_engine_end_poll(bowline_engine* engine, size_t handled);
/**
 * Returns 1 if the poll should end before its next item, otherwise 0. That is so after bowline_engine_break_poll(), and
 * when an inline engine has waited for so long that it must respond to its peers. Ask between two items.
 */
int bowline_engine_poll_is_overdue(bowline_engine* engine);
/**
 * Returns the address of a byte that saves most calls of bowline_engine_poll_is_overdue(): while the byte is 0, that
 * function returns 0. Other threads write the byte, so read it atomically each time, for example with
 * `__atomic_load_n(hint, __ATOMIC_RELAXED)`. It lives as long as the engine.
 */
const volatile uint8_t* bowline_engine_overdue_hint(const bowline_engine* engine);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers) */

#endif
