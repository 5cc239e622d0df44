/* Tests what replicated topics add to topic.h, from a C program. Two replicas on `host`; the second also submits. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/bowline.h"
#include "bowline/topic.h"

#define CHECK(condition)                                                                            \
    do {                                                                                            \
        if (!(condition)) {                                                                         \
            fprintf(stderr, "%s:%d: expected %s; last error: %s\n", __FILE__, __LINE__, #condition, \
                    bowline_last_error());                                                          \
            exit(1);                                                                                \
        }                                                                                           \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)

static char folder[] = "/tmp/bowline-c-replica-XXXXXX";
static bowline_engine* engines[2];
static bowline_held_message* held;
static int64_t submitted_ns;
static bowline_event events[BOWLINE_EVENT_SNAPSHOT_DISCARDED + 1]; /* the latest of each kind */

static void on_message(void* context, const bowline_message* message) {
    char submitter[64] = "?";
    (void)context;
    CHECK(bowline_message_submitter(message, submitter) == 1 && strcmp(submitter, "r2") == 0);
    CHECK(message->number == 1 && message->length == 3 && memcmp(message->data, "buy", 3) == 0);
    CHECK(bowline_message_submission_time(message, &submitted_ns) == 1);
    CHECK_OK(bowline_message_hold(message, &held));
}

static void on_event(void* context, const bowline_event* event) {
    (void)context;
    events[event->kind] = *event;
}

static _Atomic int releases;

static void on_release(void* context) { ++*(_Atomic int*)context; }

static void on_snapshot(void* context, const bowline_snapshot* snapshot) {
    CHECK(snapshot->position.next == 1 ? snapshot->length == 0
                                       : snapshot->length == 4 && memcmp(snapshot->state, "book", 4) == 0);
    *(uint64_t*)context = snapshot->position.next;
    char state[4] = "";
    CHECK_OK(bowline_snapshot_move_state(snapshot, NULL));
    CHECK_OK(bowline_snapshot_move_state(snapshot, state));
    CHECK(memcmp(state, "book", snapshot->length) == 0);
    CHECK(snapshot->length == 0 || bowline_snapshot_move_state(snapshot, state) == BOWLINE_MISUSE);
    CHECK(bowline_snapshot_move_state(NULL, state) == BOWLINE_INVALID_ARGUMENT);
}

static void take_turn(time_t began) {
    const bowline_handler handler = {sizeof handler, NULL, on_message, on_event};
    CHECK(time(NULL) < began + 60);
    for (size_t i = 0; i < 2; ++i) {
        CHECK_OK(bowline_engine_wait(engines[i], 200000, NULL));
        CHECK_OK(bowline_engine_poll(engines[i], &handler, 256, NULL));
    }
}

static bowline_engine* start(const char* name) {
    char device[64];
    char journal[64];
    snprintf(device, sizeof device, "host:%s/group", folder);
    snprintf(journal, sizeof journal, "%s/%s", folder, name);
    const char* const keys[][2] = {
        {"name", name},       {"device", device},           {"control_socket", "none"}, {"log_level", "error"},
        {"journal", journal}, {"replicas", "orders=r1,r2"}, {"failover_after", "1min"}};
    bowline_config* config = NULL;
    bowline_engine* engine = NULL;
    CHECK_OK(bowline_config_create(&config));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; ++i) {
        CHECK_OK(bowline_config_set(config, keys[i][0], keys[i][1]));
    }
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    return engine;
}

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* walk) {
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

int main(void) {
    const bowline_publish_options options = {.size = sizeof options, .timestamps = 1, .submit = 1};
    const bowline_subscribe_options from_first = {.size = sizeof from_first, .from = BOWLINE_FROM_FIRST};
    const time_t began = time(NULL);
    bowline_submitter_status status = {.size = sizeof status};
    bowline_publisher* orders = NULL;
    bowline_subscription* subscription = NULL;
    char submitter[64] = "?";

    CHECK(mkdtemp(folder) != NULL);
    engines[0] = start("r1");
    engines[1] = start("r2");
    CHECK_OK(bowline_engine_subscribe(engines[0], "orders", &from_first, &subscription));
    CHECK_OK(bowline_engine_publish(engines[1], "orders", &options, &orders));
    CHECK(bowline_publisher_send(orders, "buy", 3, NULL) == BOWLINE_BACK_PRESSURED);
    while (events[BOWLINE_EVENT_SUBMITTER_READY].first != 1 || events[BOWLINE_EVENT_LEADERSHIP_GAINED].first != 1) {
        take_turn(began);
    }
    CHECK_OK(bowline_publisher_send(orders, "buy", 3, NULL));
    while (held == NULL || status.committed != 1) {
        take_turn(began);
        CHECK_OK(bowline_publisher_get_submitter_status(orders, &status));
    }
    CHECK(status.first == 1 && status.leader != NULL && strcmp(status.leader, "r1") == 0);
    CHECK(status.size == sizeof status && status.is_first_uncertain == 0);
    CHECK(bowline_held_message_submitter(held, submitter) == 1 && strcmp(submitter, "r2") == 0);
    int64_t time_ns = 0;
    CHECK(bowline_held_message_submission_time(held, &time_ns) == 1 && time_ns == submitted_ns);
    CHECK(bowline_held_message_send_time(held, &time_ns) == 1 && time_ns > submitted_ns);
    CHECK(submitted_ns / 1000000000 >= began);
    const bowline_topic_position position = {NULL, "orders", bowline_held_message_epoch(held), 2};
    bowline_held_message_release(held);

    CHECK_OK(bowline_publisher_send(orders, "sell", 4, NULL));
    CHECK_OK(bowline_publisher_withdraw(orders, 2, 2));
    CHECK(bowline_publisher_withdraw(orders, 2, 3) == BOWLINE_MISUSE &&
          bowline_publisher_set_cause(orders, 1) == BOWLINE_MISUSE);
    CHECK(bowline_publisher_set_input(orders, "quotes") == BOWLINE_MISUSE &&
          bowline_publisher_set_input(orders, NULL) != BOWLINE_OK);
    CHECK(strcmp(bowline_event_kind_name(BOWLINE_EVENT_RESULTS_MISSING), "results_missing") == 0 &&
          strcmp(bowline_event_kind_name(BOWLINE_EVENT_RESULTS_DIFFER), "results_differ") == 0);
    CHECK(bowline_engine_save_snapshot_without_copy(engines[0], NULL, "book", 4, on_release, &releases) ==
              BOWLINE_INVALID_ARGUMENT &&
          releases == 1);
    CHECK(bowline_engine_save_snapshot_without_copy(engines[0], &position, "book", 4, NULL, NULL) ==
          BOWLINE_INVALID_ARGUMENT);
    CHECK_OK(bowline_engine_save_snapshot(engines[0], &position, "book", 4));
    CHECK_OK(bowline_engine_save_snapshot_without_copy(engines[0], &position, "book", 4, on_release, &releases));
    CHECK(releases == 1);
    for (uint64_t next = 0; next != 2 || events[BOWLINE_EVENT_SUBMISSIONS_DROPPED].last != 2; take_turn(began)) {
        CHECK_OK(bowline_engine_load_snapshot(engines[1], "orders", on_snapshot, &next));
    }
    CHECK(bowline_publisher_is_committed(orders, 1) == 1 && bowline_publisher_is_committed(orders, 2) == 0);
    CHECK(bowline_publisher_get_submitter_status(orders, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(releases == 2);
    CHECK(events[BOWLINE_EVENT_SNAPSHOT_STORED].first == 0); /* a released program may not know that kind */
    CHECK_OK(bowline_engine_report_snapshots(engines[0], "orders"));
    CHECK_OK(bowline_engine_save_snapshot(engines[0], &position, "book", 4));
    while (events[BOWLINE_EVENT_SNAPSHOT_STORED].first != 2) {
        take_turn(began);
    }
    CHECK_OK(bowline_engine_save_snapshot_without_copy(engines[0], &position, "book", 4, on_release, &releases));
    for (size_t i = 0; i < 2; ++i) {
        CHECK_OK(bowline_engine_stop(engines[i], NULL, 0));
        CHECK_OK(bowline_engine_destroy(engines[i]));
    }
    CHECK(releases == 3);
    CHECK(nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
    return 0;
}
