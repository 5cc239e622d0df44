/* Tests journal.h, and what a journal adds to topic.h, from a C program. One engine on `host` subscribes to itself. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/bowline.h"
#include "bowline/journal.h"
#include "bowline/topic.h"

#define DEADLINE_NS INT64_C(60000000000)
#define SMALLEST_LOG 65536

#define CHECK(condition)                                                                            \
    do {                                                                                            \
        if (!(condition)) {                                                                         \
            fprintf(stderr, "%s:%d: expected %s; last error: %s\n", __FILE__, __LINE__, #condition, \
                    bowline_last_error());                                                          \
            exit(1);                                                                                \
        }                                                                                           \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)
#define CHECK_REFUSED(call, status, says)                    \
    do {                                                     \
        CHECK((call) == (status));                           \
        CHECK(strstr(bowline_last_error(), (says)) != NULL); \
    } while (0)
#define POLL_UNTIL(condition)                                                        \
    for (const int64_t end = now_ns(CLOCK_MONOTONIC) + DEADLINE_NS; !(condition);) { \
        CHECK(now_ns(CLOCK_MONOTONIC) < end);                                        \
        take_turn();                                                                 \
    }

static char folder[] = "/tmp/bowline-c-journal-XXXXXX";
static char journal[64];
static const char kFiller[1000];
static bowline_engine* engine;
static bowline_publisher* publisher;
static uint64_t next_number;                                   /* that the subscriber must get */
static bowline_event events[BOWLINE_EVENT_JOURNAL_FAILED + 1]; /* the latest of each kind */

static int64_t now_ns(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

static int same(const char* one, const char* other) { return one != NULL && strcmp(one, other) == 0; }

static bowline_publisher_status status_now(void) {
    bowline_publisher_status status = {.size = sizeof status};
    CHECK_OK(bowline_publisher_get_status(publisher, &status));
    return status;
}

static void on_message(void* context, const bowline_message* message) {
    (void)context;
    CHECK(message->number == next_number++ && message->number <= status_now().synced);
}

static void on_event(void* context, const bowline_event* event) {
    (void)context;
    events[event->kind] = *event;
}

static void take_turn(void) {
    const bowline_handler handler = {sizeof handler, NULL, on_message, on_event};
    CHECK_OK(bowline_engine_wait(engine, 1000000, NULL));
    CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
}

static void start(void) {
    const bowline_publish_options options = {
        .size = sizeof options, .history_bytes = SMALLEST_LOG, .deliver = BOWLINE_DELIVER_SYNCED};
    char device[64];
    snprintf(device, sizeof device, "host:%s/group", folder);
    const char* const keys[][2] = {{"name", "desk"},
                                   {"device", device},
                                   {"control_socket", "none"},
                                   {"peers_max", "4"},
                                   {"log_level", "error"},
                                   {"journal", journal},
                                   {"journal_topics", "orders,fills.>"},
                                   {"journal_segment_bytes", "64KiB"}};
    bowline_config* config = NULL;
    memset(events, 0, sizeof events);
    CHECK_OK(bowline_config_create(&config));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; ++i) {
        CHECK_OK(bowline_config_set(config, keys[i][0], keys[i][1]));
    }
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    CHECK_OK(bowline_engine_publish(engine, "orders", &options, &publisher));
}

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* walk) {
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

static bowline_journal_entry next_of(bowline_journal_reader* reader, int64_t timeout_ns) {
    bowline_journal_entry entry = {.size = sizeof entry};
    CHECK_OK(bowline_journal_reader_next(reader, timeout_ns, &entry));
    return entry;
}

static void open_listed(void* context, const bowline_journal_log* log) {
    CHECK(log->size == sizeof *log && same(log->topic, "orders") && same(log->publisher, "desk") && log->error == NULL);
    CHECK(log->oldest == 1 && log->newest == 202 && log->synced == 202 && log->bytes > 200 * sizeof kFiller);
    CHECK(log->oldest_time_ns > 0 && log->oldest_time_ns < log->newest_time_ns);
    CHECK(log->epoch_count == 1 && log->epochs[0].epoch == bowline_publisher_epoch(publisher) &&
          log->epochs[0].first == 1);
    CHECK(same(bowline_journal_state_name(log->state), "closed"));
    if (context != NULL) {
        CHECK_OK(bowline_journal_reader_open_log(log->path, context));
    }
}

/* ---- the tests, each of which goes on from the one before ---- */

static void the_files_are_read_while_they_are_written(void) {
    bowline_journal_reader* reader = NULL;
    char error[8] = "?";
    start();
    CHECK_OK(bowline_journal_reader_open(journal, "orders", NULL, &reader));
    CHECK(next_of(reader, 0).kind == BOWLINE_ENTRY_END);
    CHECK_OK(bowline_publisher_send(publisher, "one", 3, NULL));
    CHECK_OK(bowline_publisher_send_keyed(publisher, 0, NULL, 0, NULL));
    POLL_UNTIL(status_now().synced == 2);
    CHECK(status_now().written == 2 && status_now().is_journaled == 1 && status_now().has_journal_failed == 0);
    CHECK(bowline_publisher_journal_error(publisher, error, sizeof error, NULL) == BOWLINE_OK && same(error, ""));

    bowline_journal_entry entry = next_of(reader, -1);
    CHECK(entry.kind == BOWLINE_ENTRY_MESSAGE && entry.number == 1 &&
          entry.epoch == bowline_publisher_epoch(publisher));
    CHECK(entry.length == 3 && memcmp(entry.data, "one", 3) == 0 && entry.has_key == 0 && entry.file == NULL);
    entry.size = 0;
    CHECK_REFUSED(bowline_journal_reader_next(reader, 0, &entry), BOWLINE_INVALID_ARGUMENT, "`size`");
    entry = next_of(reader, 0);
    CHECK(entry.number == 2 && entry.length == 0 && entry.has_key == 1 && entry.key == 0);
    entry = next_of(reader, 1000);
    CHECK(entry.kind == BOWLINE_ENTRY_END && entry.number == 3);
    bowline_journal_reader_close(reader);
}

/* Returns a time between messages 2 and 3. */
static int64_t the_stop_syncs_the_rest(void) {
    bowline_journal_reader* reader = NULL;
    CHECK_OK(bowline_journal_reader_open(journal, "orders", "desk", &reader));
    CHECK_OK(bowline_journal_reader_seek(reader, 2));
    const int64_t between = next_of(reader, 0).time_ns + 1;
    bowline_journal_reader_close(reader);
    POLL_UNTIL(now_ns(CLOCK_REALTIME) > between + 20000000); /* whatever the journal's clock resolves */
    for (int i = 0; i < 200; ++i) {
        POLL_UNTIL(bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL) == BOWLINE_OK);
    }
    CHECK_OK(bowline_engine_stop(engine, NULL, 0));
    CHECK(status_now().synced == 202);

    reader = NULL;
    CHECK_OK(bowline_journal_list(journal, open_listed, &reader));
    CHECK_OK(bowline_journal_reader_log(reader, open_listed, NULL));
    CHECK_OK(bowline_journal_reader_seek_time(reader, between));
    CHECK_OK(bowline_journal_reader_report_ingest_events(reader));
    CHECK_OK(bowline_journal_reader_report_feed_events(reader));
    CHECK(next_of(reader, 0).number == 3);
    CHECK_REFUSED(bowline_journal_reader_seek(reader, 0), BOWLINE_MISUSE, "from 1");
    bowline_journal_reader_close(reader);
    CHECK_OK(bowline_engine_destroy(engine));
    return between;
}

static void a_zeroed_option_replays(bowline_from from, int64_t since_ns, uint64_t first) {
    const bowline_subscribe_options options = {.size = sizeof options, .from = from, .since_ns = since_ns};
    start();
    next_number = first;
    CHECK_OK(bowline_engine_subscribe(engine, "orders", &options, NULL));
    POLL_UNTIL(next_number == 203);
    CHECK(events[BOWLINE_EVENT_TOPIC_GAP].size == 0);
    CHECK_OK(bowline_engine_destroy(engine));
}

static void a_journal_that_fails_says_why(void) {
    const bowline_event* failed = &events[BOWLINE_EVENT_JOURNAL_FAILED];
    char error[2048];
    size_t length = 0;
    void* room = NULL;
    start();
    CHECK(nftw(journal, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
    POLL_UNTIL(bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL) == BOWLINE_JOURNAL_FAILED);
    CHECK(strstr(bowline_last_error(), journal) != NULL);
    CHECK(bowline_publisher_try_claim(publisher, 1, &room) == BOWLINE_JOURNAL_FAILED);
    CHECK(bowline_publisher_journal_error(publisher, NULL, 0, &length) == BOWLINE_TOO_LARGE);
    CHECK_OK(bowline_publisher_journal_error(publisher, error, sizeof error, NULL));
    CHECK(strlen(error) == length && strstr(error, journal) != NULL);
    POLL_UNTIL(failed->size != 0);
    CHECK(status_now().has_journal_failed == 1 && failed->first == status_now().synced + 1);
    CHECK(same(bowline_event_topic(failed), "orders") && same(bowline_event_kind_name(failed->kind), "journal_failed"));
}

static void count_log(void* context, const bowline_journal_log* log) {
    CHECK(same(log->topic, "orders"));
    ++*(size_t*)context;
}

static void batches_and_a_merge_give_the_same_messages(void) {
    bowline_journal_reader* reader = NULL;
    bowline_merged_reader* merged = NULL;
    bowline_journal_batch batch = {.size = sizeof batch};
    bowline_journal_entry entry = {.size = sizeof entry};
    size_t logs = 0;
    CHECK_OK(bowline_journal_reader_open(journal, "orders", NULL, &reader));
    CHECK_OK(bowline_merged_reader_open(journal, "orders", NULL, 0, &merged));
    CHECK_OK(bowline_merged_reader_logs(merged, count_log, &logs));
    CHECK_OK(bowline_journal_reader_next_batch(reader, 3, 0, &batch, &entry));
    CHECK(logs == 1 && entry.kind == BOWLINE_ENTRY_MESSAGE && batch.count == 3);
    for (size_t i = 0; i < batch.count; ++i) {
        CHECK_OK(bowline_merged_reader_next(merged, &entry));
        CHECK(entry.number == batch.numbers[i] && entry.time_ns == batch.times_ns[i] && entry.key == batch.keys[i]);
        CHECK(entry.has_key == batch.flags[i] && !entry.has_send_time);
        CHECK(entry.length == batch.offsets[i + 1] - batch.offsets[i]);
        CHECK(memcmp(entry.data, (const char*)batch.payloads + batch.offsets[i], entry.length) == 0);
    }
    CHECK_OK(bowline_merged_reader_seek(merged, 2));
    CHECK_OK(bowline_merged_reader_next_batch(merged, 1, &batch, &entry));
    CHECK(batch.count == 1 && batch.numbers[0] == 2 && batch.log_indices[0] == 0);
    CHECK_OK(bowline_merged_reader_report_ingest_events(merged));
    CHECK_OK(bowline_merged_reader_report_feed_events(merged));
    CHECK_OK(bowline_merged_reader_seek_time(merged, INT64_MAX));
    CHECK_OK(bowline_merged_reader_next_batch(merged, 1, &batch, &entry));
    CHECK(batch.count == 0 && entry.kind == BOWLINE_ENTRY_END);
    batch.size = sizeof batch.size;
    CHECK_REFUSED(bowline_merged_reader_next_batch(merged, 1, &batch, &entry), BOWLINE_INVALID_ARGUMENT, "`size`");
    bowline_merged_reader_close(merged);
    bowline_journal_reader_close(reader);
    CHECK_REFUSED(bowline_merged_reader_open(journal, "x.>", NULL, 0, &merged), BOWLINE_CONFIGURATION, "'x.>'");
    CHECK_REFUSED(bowline_merged_reader_open_logs(NULL, 1, NULL, 0, &merged), BOWLINE_INVALID_ARGUMENT, "paths");
}

static void wrong_arguments_are_refused(void) {
    bowline_publish_options options = {.size = sizeof options, .deliver = 2};
    bowline_journal_entry entry = {.size = sizeof entry};
    bowline_journal_reader* reader = NULL;
    bowline_publisher* other = NULL;
    CHECK_REFUSED(bowline_engine_publish(engine, "x", &options, &other), BOWLINE_INVALID_ARGUMENT, "deliver");
    options = (bowline_publish_options){.size = sizeof options, .reserved = 1};
    CHECK_REFUSED(bowline_engine_publish(engine, "x", &options, &other), BOWLINE_INVALID_ARGUMENT, "reserved");
    CHECK_REFUSED(bowline_publisher_journal_error(publisher, NULL, 1, NULL), BOWLINE_INVALID_ARGUMENT, "buffer");
    CHECK_OK(bowline_engine_destroy(engine));

    CHECK_REFUSED(bowline_journal_list("/no/such/folder", open_listed, NULL), BOWLINE_CONFIGURATION, "/no/such/folder");
    CHECK_REFUSED(bowline_journal_list(folder, NULL, NULL), BOWLINE_INVALID_ARGUMENT, "on_log");
    CHECK_REFUSED(bowline_journal_reader_open(folder, "x", NULL, &reader), BOWLINE_CONFIGURATION, "no topic 'x'");
    CHECK_REFUSED(bowline_journal_reader_open(folder, NULL, NULL, &reader), BOWLINE_INVALID_ARGUMENT, "topic");
    CHECK_REFUSED(bowline_journal_reader_open_log(NULL, &reader), BOWLINE_INVALID_ARGUMENT, "path");
    CHECK_REFUSED(bowline_journal_reader_next(reader, 0, &entry), BOWLINE_INVALID_ARGUMENT, "reader");
    CHECK_REFUSED(bowline_journal_reader_seek_time(reader, 0), BOWLINE_INVALID_ARGUMENT, "reader");
    bowline_journal_reader_close(reader);
    CHECK(same(bowline_gap_cause_name(BOWLINE_CAUSE_NOT_RECORDED), "not_recorded"));
    CHECK(same(bowline_gap_cause_name(256), "unknown") && same(bowline_journal_state_name(256), "unknown"));
    CHECK(same(bowline_status_text(BOWLINE_JOURNAL_FAILED), "journal failed"));
}

int main(void) {
    CHECK(mkdtemp(folder) != NULL);
    snprintf(journal, sizeof journal, "%s/journal", folder);
    the_files_are_read_while_they_are_written();
    const int64_t between = the_stop_syncs_the_rest();
    batches_and_a_merge_give_the_same_messages();
    a_zeroed_option_replays(BOWLINE_FROM_FIRST, 0, 1);
    a_zeroed_option_replays(BOWLINE_FROM_TIME, between, 3);
    a_journal_that_fails_says_why();
    wrong_arguments_are_refused();
    CHECK(nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
    return 0;
}
