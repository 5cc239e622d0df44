#ifndef BOWLINE_JOURNAL_H
#define BOWLINE_JOURNAL_H

/**
 * @file
 * Reads a journal directory without an engine, even while a node is writing to it. This header mirrors journal.hpp, and
 * the rules of bowline.h on status codes, handles and sizes apply. Any thread may use a reader, but only one at a time.
 *
 * Times are in nanoseconds since 1970. Calls return BOWLINE_CONFIGURATION if a directory or journal log does not exist,
 * and BOWLINE_SYSTEM if it cannot be read.
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers): this is C */
#include <stddef.h>
#include <stdint.h>

#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct bowline_journal_reader bowline_journal_reader; /**< reads one journal log in order */
typedef struct bowline_merged_reader bowline_merged_reader;   /**< reads many journal logs in the order of time */

/* ---- listing ---- */

/** The state of a journal log. */
typedef enum bowline_journal_state {
    BOWLINE_JOURNAL_STATE_CLOSED = 0,    /**< its last writer shut down cleanly */
    BOWLINE_JOURNAL_STATE_WRITING = 1,   /**< it is open, and a process has locked the directory */
    BOWLINE_JOURNAL_STATE_CRASHED = 2,   /**< its writer ended without closing it; the next writer recovers it */
    BOWLINE_JOURNAL_STATE_UNREADABLE = 3 /**< it cannot be read; only `path` and `error` are set */
} bowline_journal_state;
/** Returns the state's name, such as "writing", or "unknown" for an undefined value. The string is static. */
const char* bowline_journal_state_name(uint32_t state);

/**
 * One epoch of a journal log. An epoch ends only when the publisher crashes. This struct will never get more fields, so
 * it has no `size`.
 */
typedef struct bowline_journal_epoch {
    uint64_t epoch; /**< the value that bowline_message_epoch() returns */
    uint64_t first; /**< the epoch's first sequence number, even if that message is no longer kept */
} bowline_journal_epoch;

/**
 * A journal log: the messages that a journal stores for one topic of one publisher. The struct and everything that it
 * points to are valid until the callback returns.
 */
typedef struct bowline_journal_log {
    size_t size;                         /**< the library's sizeof(bowline_journal_log) */
    const char* publisher;               /**< the name of the publishing node */
    const char* topic;                   /**< the topic's name */
    uint64_t id;                         /**< distinguishes journal logs with the same name */
    uint64_t oldest;                     /**< the sequence number of the oldest stored message */
    uint64_t newest;                     /**< the last sequence number; below `oldest` if empty */
    uint64_t synced;                     /**< messages up to this one survive a power failure */
    int64_t oldest_time_ns;              /**< when the oldest message was journaled; zero if empty */
    int64_t newest_time_ns;              /**< when the newest message was journaled; zero if empty */
    uint64_t bytes;                      /**< the size of its files, including reserved space */
    const bowline_journal_epoch* epochs; /**< its epochs, oldest first */
    size_t epoch_count;                  /**< the number of elements in `epochs` */
    const char* path;                    /**< the directory that contains its files */
    const char* error;                   /**< what is wrong, where, and what to do; usually NULL */
    uint32_t state;                      /**< a bowline_journal_state */
    uint32_t reserved;                   /**< 0 */
} bowline_journal_log;
/** Called by bowline_journal_list() for each journal log. */
typedef void (*bowline_on_journal_log)(void* context, const bowline_journal_log* log);
/** Calls `on_log` for each journal log in the directory, sorted by topic, publisher and age. Any thread. */
bowline_status bowline_journal_list(const char* folder, bowline_on_journal_log on_log, void* context);

/* ---- reading ---- */

/** The type of an entry. */
typedef enum bowline_entry_kind {
    BOWLINE_ENTRY_END = 0,     /**< there are no more messages for now; `number` is the next sequence number */
    BOWLINE_ENTRY_MESSAGE = 1, /**< message `number`, whose checksum has been verified */
    BOWLINE_ENTRY_GAP = 2,     /**< messages `number` to `last` cannot be read; `cause` says why */
    /** A crash rolled back messages `number` to `last` after you read them. Their sequence numbers will be reused. */
    BOWLINE_ENTRY_REWOUND = 3,
    /**
     * The journal log has ended with message `last`, because the publisher's sequence numbers started over. The reader
     * continues with message `number` of the recorder's next journal log. A reader from
     * bowline_journal_reader_open_log() stays in its journal log, and never returns this entry.
     */
    BOWLINE_ENTRY_RESTARTED = 4,
    /** The topic's ingest has missed the exchange's numbers `number` to `last`. Only for a reader that has asked. */
    BOWLINE_ENTRY_INGEST_GAP = 5,
    /** The exchange's numbers begin anew with `number`, after `last`. Only for a reader that has asked. */
    BOWLINE_ENTRY_INGEST_RESTARTED = 6,
    /** Like BOWLINE_EVENT_FEED_STARTED, with `number` as its `first`. Only for a reader that has asked. */
    BOWLINE_ENTRY_FEED_STARTED = 7,
    BOWLINE_ENTRY_FEED_OVERLAP = 8,    /**< likewise, BOWLINE_EVENT_FEED_OVERLAP */
    BOWLINE_ENTRY_FEED_INCOMPLETE = 9, /**< likewise, BOWLINE_EVENT_FEED_INCOMPLETE */
    BOWLINE_ENTRY_INGEST_FAILED = 10   /**< likewise, BOWLINE_EVENT_INGEST_FAILED, at the end of the journal log */
} bowline_entry_kind;

/** Why messages cannot be read. */
typedef enum bowline_gap_cause {
    BOWLINE_CAUSE_NONE = 0,         /**< the entry is not a gap */
    BOWLINE_CAUSE_EXPIRED = 1,      /**< the messages are older than the oldest one that is kept */
    BOWLINE_CAUSE_NOT_RECORDED = 2, /**< the disk was full, or a recorder missed the messages */
    BOWLINE_CAUSE_DAMAGED = 3,      /**< the stored bytes differ from those that were written */
    BOWLINE_CAUSE_TRUNCATED = 4,    /**< the file that contained the messages is truncated */
    BOWLINE_CAUSE_MISSING = 5,      /**< the file that contained the messages is missing */
    BOWLINE_CAUSE_FOREIGN = 6       /**< that file has been replaced by an unrelated one */
} bowline_gap_cause;
/** Returns the cause's name, such as "not_recorded", or "unknown" for an undefined value. The string is static. */
const char* bowline_gap_cause_name(uint32_t cause);

/** The result of bowline_journal_reader_next(). `data` and `file` are valid until the next call on the reader. */
typedef struct bowline_journal_entry {
    size_t size;            /**< sizeof(bowline_journal_entry) */
    uint32_t kind;          /**< a bowline_entry_kind */
    uint32_t cause;         /**< a bowline_gap_cause */
    uint64_t number;        /**< see bowline_entry_kind */
    uint64_t last;          /**< the end of a range, inclusive; for a message, `number` */
    uint64_t epoch;         /**< the epoch to which `number` belongs */
    int64_t time_ns;        /**< when the batch that contains the message was journaled */
    const void* data;       /**< the payload, which may be unaligned; do not read it if `length` is 0 */
    size_t length;          /**< payload size in bytes */
    const char* file;       /**< the file that caused a gap, or NULL */
    uint64_t key;           /**< the message key, or 0 */
    uint32_t has_key;       /**< 1 if the message has a message key */
    uint32_t reserved;      /**< 0 */
    int64_t send_time_ns;   /**< when the message was sent, by the publisher's system clock, or 0 */
    uint32_t has_send_time; /**< 1 if the message has a send time */
    uint32_t log_index;     /**< the journal log's place in bowline_merged_reader_logs(); otherwise 0 */
    /** In a replicated topic, the name of who has submitted the message, without a NUL. Valid as long as `data`. */
    const char* submitter;
    size_t submitter_length;      /**< the size of that name; 0 if there is no submitter */
    uint64_t submission_number;   /**< the number that the submitter has given the message, or 0 */
    uint64_t retires_key;         /**< 1 or 0, as from bowline_message_retires_key() */
    int64_t submission_time_ns;   /**< as from bowline_message_submission_time() */
    uint64_t has_submission_time; /**< 1 if the message has that time */
} bowline_journal_entry;

/** The bits in the `flags` of a batch. */
typedef enum bowline_journal_flag {
    BOWLINE_JOURNAL_HAS_KEY = 1,       /**< the message has a message key */
    BOWLINE_JOURNAL_HAS_SEND_TIME = 2, /**< the message's time is its send time */
    BOWLINE_JOURNAL_RETIRES_KEY = 4    /**< see bowline_message_retires_key() */
} bowline_journal_flag;

/**
 * Consecutive messages, as one array for each field. The arrays are valid until the next call on the reader. A batch
 * ends before any entry that is not a message, and once it has 16 MiB of payloads.
 */
typedef struct bowline_journal_batch {
    size_t size;             /**< sizeof(bowline_journal_batch) */
    size_t count;            /**< the number of messages, and of the elements of each array */
    const uint64_t* numbers; /**< the sequence numbers */
    /** When each message was sent, or else when it was journaled. A merged reader gives the times of its order. */
    const int64_t* times_ns;
    const uint64_t* keys;        /**< the message keys; 0 for a message without one */
    const uint8_t* flags;        /**< bits of bowline_journal_flag */
    const uint32_t* log_indices; /**< as `log_index` in bowline_journal_entry */
    /** Where each message begins in `payloads`. One more element says where the last message ends. */
    const uint64_t* offsets;
    const void* payloads; /**< all payloads, without padding between them */
} bowline_journal_batch;

/**
 * Opens the newest journal log of the given topic and publisher, positioned at its oldest message. `publisher` may be
 * NULL if the directory has the topic from only one publisher. The caller must close the reader.
 */
bowline_status bowline_journal_reader_open(const char* folder, const char* topic, const char* publisher,
                                           bowline_journal_reader** reader);
/** Like bowline_journal_reader_open(), but takes the `path` of a journal log from bowline_journal_list(). */
bowline_status bowline_journal_reader_open_log(const char* path, bowline_journal_reader** reader);
/** Closes the reader's files and frees the reader. */
void bowline_journal_reader_close(bowline_journal_reader* reader);

/**
 * Fills `entry`, whose `size` the caller sets, with the next message or gap. If the topic delivers only synced
 * messages, a message can be read once it is synced. Otherwise it can be read as soon as it is written.
 *
 * At the end of the journal log, the call waits up to `timeout_ns` for more messages, or until a signal interrupts it.
 * A negative timeout never expires. BOWLINE_ENTRY_END is not final: call again to follow a journal log that is growing.
 */
bowline_status bowline_journal_reader_next(bowline_journal_reader* reader, int64_t timeout_ns,
                                           bowline_journal_entry* entry);
/**
 * Like bowline_journal_reader_next(), but reads up to `messages_max` messages into `batch`, whose `size` the caller
 * sets. It waits only for the first of them. If `entry` has the kind BOWLINE_ENTRY_MESSAGE, the batch has messages, and
 * the entry's other fields are 0. Otherwise the batch is empty.
 */
bowline_status bowline_journal_reader_next_batch(bowline_journal_reader* reader, size_t messages_max,
                                                 int64_t timeout_ns, bowline_journal_batch* batch,
                                                 bowline_journal_entry* entry);
/**
 * Moves to message `number`. Sequence numbers start at 1. If the message is no longer kept, the next entry is a gap. If
 * it has not been written yet, the next entry is BOWLINE_ENTRY_END.
 */
bowline_status bowline_journal_reader_seek(bowline_journal_reader* reader, uint64_t number);
/** Moves to the first stored message that was sent, or else journaled, at or after `time_ns`, or to the end. */
bowline_status bowline_journal_reader_seek_time(bowline_journal_reader* reader, int64_t time_ns);
/**
 * From now on, the reader also returns BOWLINE_ENTRY_INGEST_GAP and BOWLINE_ENTRY_INGEST_RESTARTED, at their place
 * among the messages. Call this if you read an exchange's feed.
 */
bowline_status bowline_journal_reader_report_ingest_events(bowline_journal_reader* reader);
/**
 * Like bowline_journal_reader_report_ingest_events(), and the reader also returns BOWLINE_ENTRY_FEED_STARTED,
 * BOWLINE_ENTRY_FEED_OVERLAP, BOWLINE_ENTRY_FEED_INCOMPLETE and BOWLINE_ENTRY_INGEST_FAILED.
 */
bowline_status bowline_journal_reader_report_feed_events(bowline_journal_reader* reader);
/** Calls `on_log` once, with the current journal log as it was when the reader opened it. */
bowline_status bowline_journal_reader_log(const bowline_journal_reader* reader, bowline_on_journal_log on_log,
                                          void* context);

/* ---- merging ---- */

/**
 * Opens all journal logs in a directory whose topic matches `pattern`, to read them in one repeatable order.
 * MergedJournalReader in merged_journal.hpp defines that order. The caller must close the reader.
 *
 * If `keys` is NULL, all messages are read. Otherwise the reader passes over every message that has a message key
 * which is not among the `key_count` elements of `keys`.
 */
bowline_status bowline_merged_reader_open(const char* folder, const char* pattern, const uint64_t* keys,
                                          size_t key_count, bowline_merged_reader** reader);
/** Like bowline_merged_reader_open(), but takes the `path` of each journal log from bowline_journal_list(). */
bowline_status bowline_merged_reader_open_logs(const char* const* paths, size_t path_count, const uint64_t* keys,
                                               size_t key_count, bowline_merged_reader** reader);
/** Closes the reader's files and frees the reader. */
void bowline_merged_reader_close(bowline_merged_reader* reader);
/**
 * Fills `entry`, whose `size` the caller sets, with the next message or gap. BOWLINE_ENTRY_END comes where the journal
 * logs ended when they were opened. After BOWLINE_ENTRY_REWOUND, the reader reads no more of that journal log.
 */
bowline_status bowline_merged_reader_next(bowline_merged_reader* reader, bowline_journal_entry* entry);
/** Like bowline_journal_reader_next_batch(), but never waits. */
bowline_status bowline_merged_reader_next_batch(bowline_merged_reader* reader, size_t messages_max,
                                                bowline_journal_batch* batch, bowline_journal_entry* entry);
/** Moves every journal log to its message `number`. */
bowline_status bowline_merged_reader_seek(bowline_merged_reader* reader, uint64_t number);
/** Moves every journal log to its first message that was sent, or else journaled, at or after `time_ns`. */
bowline_status bowline_merged_reader_seek_time(bowline_merged_reader* reader, int64_t time_ns);
/** Like bowline_journal_reader_report_ingest_events(). */
bowline_status bowline_merged_reader_report_ingest_events(bowline_merged_reader* reader);
/** Like bowline_journal_reader_report_feed_events(). */
bowline_status bowline_merged_reader_report_feed_events(bowline_merged_reader* reader);
/** Calls `on_log` for each journal log of the reader, in the order of `log_index`. */
bowline_status bowline_merged_reader_logs(const bowline_merged_reader* reader, bowline_on_journal_log on_log,
                                          void* context);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers) */

#endif
