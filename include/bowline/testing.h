#ifndef BOWLINE_TESTING_H
#define BOWLINE_TESTING_H

/**
 * @file
 * The C interface of `libbowline-testing`: ordinary engines in a simulated world, for an application's own tests.
 * `docs/learn/TESTING_YOUR_PROGRAM.md` is the guide, and `testing.hpp` describes each call.
 *
 * A world belongs to the thread that has created it. A call that fails sets bowline_last_error().
 */

/* NOLINTBEGIN(modernize-use-using,modernize-deprecated-headers): this is C */
#include <stddef.h>
#include <stdint.h>

#include "bowline/bowline.h"

#ifdef __cplusplus
extern "C" {
#endif

/** Nodes with a simulated clock, network, etcd and disks. */
typedef struct bowline_world bowline_world;

/** What runs on a node. A callback reports a failure with bowline_world_fail(). */
typedef struct bowline_program {
    size_t size;   /**< `sizeof(bowline_program)` */
    void* context; /**< passed to the callbacks; it must outlive the world */
    /**
     * Called at each start of the node. It starts an engine with the node's name, by bowline_engine_start(), and may
     * then start others with names of their own.
     */
    void (*start)(void* context);
    /** One round of the program's main loop: at most one wait, and then a poll. */
    void (*step)(void* context);
    /**
     * Called once after each `start`, when the node's process ends. It destroys the engines. After a crash, they
     * have stopped already, bowline_world_has_crashed() is true, and nothing reaches the network, the disk or the
     * store.
     */
    void (*end)(void* context);
} bowline_program;

/** The kinds of faults. For random faults, they can be combined with `|`. */
typedef enum bowline_fault {
    BOWLINE_FAULT_LOSS = 1,         /**< a node loses some of its packets */
    BOWLINE_FAULT_DELAY = 2,        /**< a node's packets are late, and out of order */
    BOWLINE_FAULT_PARTITION = 4,    /**< a node is cut off from some or all of the others, and perhaps from etcd */
    BOWLINE_FAULT_PAUSE = 8,        /**< a node's process is suspended */
    BOWLINE_FAULT_CRASH = 16,       /**< a node's process is killed, and later started again */
    BOWLINE_FAULT_RESTART = 32,     /**< the same with an orderly stop */
    BOWLINE_FAULT_POWER_CUT = 64,   /**< the same with a power cut */
    BOWLINE_FAULT_FULL_DISK = 128,  /**< a node's disk is full */
    BOWLINE_FAULT_CLOCK_SKEW = 256, /**< a node's time of day is wrong */
    BOWLINE_FAULT_ALL = 511,        /**< the nine kinds above, which are the default for random faults */

    BOWLINE_FAULT_ONE_WAY_CUT = 512,          /**< packets are lost in one direction */
    BOWLINE_FAULT_DATA_CUT = 1024,            /**< a node sends and gets no packets, but reaches etcd */
    BOWLINE_FAULT_ETCD_CUT = 2048,            /**< a node is cut off from etcd alone */
    BOWLINE_FAULT_SLOW_LINK = 4096,           /**< packets pass a queue that has a rate and a buffer */
    BOWLINE_FAULT_SLOW_DISK = 8192,           /**< work on a node's disk takes longer */
    BOWLINE_FAULT_SLOW_PROGRAM = 16384,       /**< each step of a program takes time */
    BOWLINE_FAULT_STUCK_PROGRAM = 32768,      /**< a program takes no steps, while its engine's threads go on */
    BOWLINE_FAULT_CRASH_IN_STEP = 65536,      /**< a node's process is killed at a crash point */
    BOWLINE_FAULT_POWER_CUT_IN_STEP = 131072, /**< the same with a power cut */
    BOWLINE_FAULT_EXTENDED = 262143           /**< all eighteen kinds above */
} bowline_fault;

/** One fault. `testing::FaultSpec` says which fields each kind uses. The others must be 0. */
typedef struct bowline_fault_spec {
    size_t size;               /**< `sizeof(bowline_fault_spec)` */
    uint32_t kind;             /**< one bit of bowline_fault */
    const char* const* nodes;  /**< the node that has the fault, or one side of the links that have it */
    size_t nodes_count;        /**< how many those are */
    const char* const* others; /**< the other side of the links; by default `*` */
    size_t others_count;       /**< how many those are */
    double share;              /**< the share of packets that is affected, from 0 to 1 */
    int64_t time_ns;           /**< how late or slow something is */
    uint64_t bits_per_second;  /**< the rate of a slow link */
    uint64_t buffer_bytes;     /**< how much can wait for a slow link */
    uint64_t burst_bytes;      /**< how much a slow link passes at once after it has been idle */
    const char* point;         /**< the name of a crash point; NULL or empty for any */
    uint64_t skip;             /**< how often the program passes that point before it crashes there */
} bowline_fault_spec;

/** A fault that has begun and not ended. */
typedef struct bowline_open_fault {
    uint64_t id;                     /**< for bowline_world_end_fault() */
    const bowline_fault_spec* fault; /**< what it is; its `point` is never NULL */
    const char* text;                /**< the same in words, as in the report */
    int64_t began_ns;                /**< bowline_world_elapsed_ns() at its beginning */
    uint64_t dropped;                /**< how many packets have found no room in a slow link's buffer */
} bowline_open_fault;

/** For bowline_world_start_random_faults(). A field that is 0 has its default. */
typedef struct bowline_random_faults {
    size_t size;                     /**< `sizeof(bowline_random_faults)` */
    uint32_t kinds;                  /**< bits of bowline_fault; by default BOWLINE_FAULT_ALL */
    int64_t every_ns;                /**< the mean time from one fault to the next; by default 500 ms */
    int64_t longest_ns;              /**< how long a fault lasts at most; by default 2 s */
    const char* const* keep_running; /**< nodes that get no crash, restart or power cut */
    size_t keep_running_count;       /**< how many those are */
    double staying;                  /**< the share of faults that stay until the test ends them, from 0 to 1 */
} bowline_random_faults;

/**
 * Gives the seeds that a test should try: 1 to `count`, unless the environment variable `BOWLINE_SEEDS` has one seed,
 * or a range such as `1-5000`.
 */
bowline_status bowline_world_seeds(uint64_t count, uint64_t* first, uint64_t* last);

/** Creates a world. Fails if this thread has one already. */
bowline_status bowline_world_create(uint64_t seed, bowline_world** world);
/** Crashes the nodes that are running, and frees the world. NULL is allowed. */
bowline_status bowline_world_destroy(bowline_world* world);

/** Adds a node, and starts its program. For a node that is down, it replaces the program, and keeps the disk. */
bowline_status bowline_world_start(bowline_world* world, const char* node, const bowline_program* program);
/** Takes a node out of the world, with its disk, its store and its faults. If it is running, it crashes first. */
bowline_status bowline_world_remove(bowline_world* world, const char* node);

/** Lets simulated time pass. */
bowline_status bowline_world_run_for(bowline_world* world, int64_t duration_ns);
/** Runs until `condition` returns nonzero, or `timeout_ns` have passed. `is_met` says which. */
bowline_status bowline_world_run_until(bowline_world* world, int (*condition)(void* context), void* context,
                                       int64_t timeout_ns, int* is_met);
/**
 * For callbacks: makes the world's present call and all later runs fail with BOWLINE_WRONG_STATE and this text. It does
 * nothing if bowline_world_has_crashed().
 */
bowline_status bowline_world_fail(bowline_world* world, const char* why);

/** Sets the direction from one node to another. `*` stands for every node. `loss` is from 0 to 1. */
bowline_status bowline_world_set_link(bowline_world* world, const char* from, const char* to, double loss,
                                      int64_t delay_ns, int64_t jitter_ns);
/** Cuts both directions between two nodes. Either may also be `*`, `etcd` or `datagrams`. */
bowline_status bowline_world_partition(bowline_world* world, const char* one, const char* other);
/** Suspends a node's process. */
bowline_status bowline_world_pause(bowline_world* world, const char* node);
/** Ends a pause. */
bowline_status bowline_world_resume(bowline_world* world, const char* node);
/** Stops a node in order. */
bowline_status bowline_world_stop(bowline_world* world, const char* node);
/** Kills a node's process. */
bowline_status bowline_world_crash(bowline_world* world, const char* node);
/** Kills a node's process, and loses some of what its disk has not synced. */
bowline_status bowline_world_cut_power(bowline_world* world, const char* node);
/** Starts a node again. If it is running, it is stopped in order first. */
bowline_status bowline_world_restart(bowline_world* world, const char* node);
/** Fills a node's disk, or makes room on it again. */
bowline_status bowline_world_set_disk_full(bowline_world* world, const char* node, int is_full);
/** Sets how far a node's time of day is ahead of the world's. */
bowline_status bowline_world_set_clock_skew(bowline_world* world, const char* node, int64_t skew_ns);
/** Begins a fault, which stays until it is ended. `id` may be NULL. */
bowline_status bowline_world_begin_fault(bowline_world* world, const bowline_fault_spec* fault, uint64_t* id);
/** Ends one fault, and leaves all else as it is. It does nothing if that fault has ended already. */
bowline_status bowline_world_end_fault(bowline_world* world, uint64_t id);
/** Has the seed choose faults from now on, until bowline_world_heal(). NULL selects the defaults. */
bowline_status bowline_world_start_random_faults(bowline_world* world, const bowline_random_faults* faults);
/** Has the seed choose no more faults. Those that are open end when they would have, or stay. */
bowline_status bowline_world_stop_random_faults(bowline_world* world);
/** Ends all faults, resets all links, and starts the nodes that are down. */
bowline_status bowline_world_heal(bowline_world* world);
/**
 * Gives an engine an operator's command, and runs the world until it has answered. `request` and `answer` are the JSON
 * of the control socket. The answer, which may be a refusal, is valid until the next such call.
 */
bowline_status bowline_world_ctl(bowline_world* world, const char* engine, const char* request, const char** answer);

/** Sends a datagram on an ingest's line, which is written as in the configuration. */
bowline_status bowline_world_send_datagram(bowline_world* world, const char* line, const void* data, size_t size);

/**
 * Gives the open fault with the lowest id above `after`, or NULL if there is none. Ids begin at 1. The result is valid
 * until the next such call.
 */
bowline_status bowline_world_next_fault(bowline_world* world, uint64_t after, const bowline_open_fault** fault);
/** Marks a point in a program at which it can crash. Outside a program, it does nothing. */
bowline_status bowline_world_crash_point(bowline_world* world, const char* name);
/** Whether the caller is a program whose process has crashed, so that nothing that it does counts any more. */
int bowline_world_has_crashed(const bowline_world* world);

/** Replaces a value in a node's store. `is_written` becomes 0 if the node's disk is full. */
bowline_status bowline_world_store_write(bowline_world* world, const char* node, const char* key, const void* data,
                                         size_t size, int* is_written);
/** Makes all values in a node's store safe from a power cut. */
bowline_status bowline_world_store_sync(bowline_world* world, const char* node);
/** Gives a value in a node's store, which is empty if there is none. It is valid until the next such call. */
bowline_status bowline_world_store_read(bowline_world* world, const char* node, const char* key, const void** data,
                                        size_t* size);

/** The simulated time since the world was created. */
int64_t bowline_world_elapsed_ns(const bowline_world* world);
/** The next number of a series that depends only on the seed. */
uint64_t bowline_world_random(bowline_world* world);
/** A hash of all packets so far, with their times. Two runs with the same hash were the same. */
uint64_t bowline_world_trace_hash(const bowline_world* world);
/**
 * The seed, the faults so far, and each node's state and last log lines. The text is valid until the next such call.
 */
const char* bowline_world_report(bowline_world* world);

#ifdef __cplusplus
}
#endif
/* NOLINTEND(modernize-use-using,modernize-deprecated-headers) */

#endif
