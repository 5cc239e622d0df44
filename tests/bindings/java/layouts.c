/* Prints what the Java library assumes about the C headers, as "CLASS CONSTANT VALUE". Layouts.java compares them. */
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "bowline/bowline.h"
#include "bowline/items.h"
#include "bowline/journal.h"
#include "bowline/testing.h"
#include "bowline/topic.h"
#include "bowline/topic_list.h"

static void say(const char* type, const char* name, size_t value) { printf("%s %s %zu\n", type, name, value); }

/* Up to the first value that the library does not know, which is Java's UNKNOWN. */
static void say_names(const char* type, const char* (*name_of)(uint32_t)) {
    uint32_t value = 0;
    do {
        say(type, name_of(value), value);
    } while (strcmp(name_of(value++), "unknown") != 0);
}

#define MESSAGE(name, field) say("Message", name, offsetof(bowline_message, field))
#define SAVED(name, field) say("Snapshot", name, offsetof(bowline_snapshot, field))
#define STORED(name, field) say("JournalEntry", name, offsetof(bowline_journal_entry, field))

int main(void) {
    MESSAGE("PEER", peer), MESSAGE("NUMBER", number), MESSAGE("DATA", data), MESSAGE("LENGTH", length);
    STORED("KIND", kind), STORED("CAUSE", cause), STORED("NUMBER", number), STORED("LAST", last);
    STORED("EPOCH", epoch), STORED("TIME", time_ns), STORED("DATA", data), STORED("LENGTH", length);
    STORED("FILE", file), STORED("KEY", key), STORED("HAS_KEY", has_key), STORED("SEND_TIME", send_time_ns);
    STORED("LOG_INDEX", log_index), STORED("SUBMITTER", submitter), STORED("SUBMITTER_LENGTH", submitter_length);
    STORED("SUBMISSION_NUMBER", submission_number), STORED("RETIRES_KEY", retires_key);
    STORED("SUBMISSION_TIME", submission_time_ns);
    SAVED("POSITION", position), SAVED("LENGTH", length);
    say("Dispatcher", "ITEM_BYTES", sizeof(bowline_item)), say("Dispatcher", "CONTENT", offsetof(bowline_item, as));
    say("Peer", "HANDLED", offsetof(bowline_peer_status, handled));
    say("Publisher", "SYNCED", offsetof(bowline_publisher_status, synced));
    say("Publisher", "COMMITTED", offsetof(bowline_submitter_status, committed));
    say("Reply$Outcome", "UNDELIVERED", BOWLINE_REQUEST_UNDELIVERED);
    say("ListedNode", "TOPICS", offsetof(bowline_listed_node, topics));
    say("ListedNode", "SUBSCRIBERS", offsetof(bowline_listed_topic, subscribers));
    say("ListedNode", "MISSED", offsetof(bowline_listed_subscriber, missed));
    say("ListedNode$State", "INVALID", BOWLINE_LISTED_STATE_INVALID);
    say("ListedTopic$Journal", "FAILED", BOWLINE_LISTED_JOURNAL_FAILED);
    say("ListedTopic$Role", "LEADER", BOWLINE_LISTED_ROLE_LEADER);
    say("World$RandomFaults", "BYTES", sizeof(bowline_random_faults));
    say("World$Fault", "CLOCK_SKEW", (size_t)__builtin_ctz(BOWLINE_FAULT_CLOCK_SKEW));
    say("World$ExtendedFault", "POWER_CUT_IN_STEP",
        (size_t)__builtin_ctz(BOWLINE_FAULT_POWER_CUT_IN_STEP / BOWLINE_FAULT_ONE_WAY_CUT));
    say("World$RandomFaults", "EXTENDED", BOWLINE_FAULT_EXTENDED);
    say("FaultSpec", "BYTES", sizeof(bowline_fault_spec));

    say_names("EventKind", bowline_event_kind_name);
    say_names("Event$Down", bowline_down_name);
    say_names("JournalEntry$Cause", bowline_gap_cause_name);
    say_names("JournalLog$State", bowline_journal_state_name);
    return 0;
}
