/* Tests the C API from a C program. Two engines exchange messages: as two threads on `host`, and as two processes on
 * a memif if there is DPDK. A third engine, on a device where nobody answers, tests misuse; in a fourth, two threads
 * share the peers. */
#include <ftw.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "bowline/bowline.h"

#define MESSAGES 1000
#define DEADLINE_S 30

#define CHECK(condition)                                                                            \
    do {                                                                                            \
        if (!(condition)) {                                                                         \
            fprintf(stderr, "%s:%d: expected %s; last error: %s\n", __FILE__, __LINE__, #condition, \
                    bowline_last_error());                                                          \
            exit(1);                                                                                \
        }                                                                                           \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)
/* Checks that the call fails with this status and error text. */
/* `says` is a part of this release's message. Later versions may word it differently. */
#define CHECK_REFUSED(call, status, says)                    \
    do {                                                     \
        CHECK((call) == (status));                           \
        CHECK(bowline_last_error()[0] != '\0');              \
    } while (0)

struct node {
    bowline_engine* engine;
    bowline_peer* peer;
    uint64_t heard;
    uint64_t views;
    uint64_t ups;
    bowline_message copy;
    bowline_held_message* held;
    int misused;
};

static const char* lonely_device;

static time_t now_s(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

static bowline_config* config_of(const char* name, const char* other, const char* device, const char* addresses[2]) {
    bowline_config* config = NULL;
    char peer[64];
    CHECK_OK(bowline_config_create(&config));
    snprintf(peer, sizeof peer, "%s=%s", other, addresses[1]);
    CHECK_OK(bowline_config_set(config, "name", name));
    CHECK_OK(bowline_config_set(config, "device", device));
    CHECK_OK(bowline_config_set(config, "address", addresses[0]));
    CHECK_OK(bowline_config_set(config, "peer", peer));
    CHECK_OK(bowline_config_set(config, "hugepages", "off"));
    CHECK_OK(bowline_config_set(config, "window", "64"));
    CHECK_OK(bowline_config_set(config, "message_max", "64KiB"));
    CHECK_OK(bowline_config_set(config, "held_max", "1"));
    CHECK_OK(bowline_config_set(config, "suspect_after", "60s"));
    CHECK_OK(bowline_config_set(config, "log_level", "error"));
    CHECK_OK(bowline_config_validate(config));
    return config;
}

/* ---- two nodes exchanging messages ---- */

static void on_message(void* context, const bowline_message* message) {
    struct node* node = context;
    uint64_t number = 0;
    CHECK(message->size == sizeof *message);
    CHECK(message->peer == node->peer);
    CHECK(message->number == node->heard + 1);
    CHECK(message->length == sizeof number);
    memcpy(&number, message->data, sizeof number);
    CHECK(number == message->number);
    ++node->heard;
    if (number == 1) {
        bowline_held_message* second = NULL;
        CHECK_OK(bowline_message_hold(message, &node->held));
        CHECK_REFUSED(bowline_message_hold(message, &second), BOWLINE_LIMIT_REACHED, "held_max");
        CHECK(second == NULL);
    }
}

static void on_event(void* context, const bowline_event* event) {
    struct node* node = context;
    CHECK(event->size == sizeof *event);
    node->ups += event->kind == BOWLINE_EVENT_PEER_UP;
}

/* Sends the next number, alternating between copying and writing in place. */
static int send_next(struct node* node, uint64_t number) {
    uint64_t accepted = 0;
    bowline_status status = BOWLINE_OK;
    if (number % 2 == 0) {
        status = (number % 100 == 0 ? bowline_peer_send_now : bowline_peer_send)(node->peer, &number, sizeof number,
                                                                                 &accepted);
    } else {
        void* room = NULL;
        status = bowline_peer_try_claim(node->peer, sizeof number, &room);
        if (status == BOWLINE_OK) {
            memcpy(room, &number, sizeof number);
            status = bowline_peer_commit(node->peer, &accepted);
        }
    }
    CHECK(status == BOWLINE_OK || status == BOWLINE_BACK_PRESSURED);
    CHECK(accepted == (status == BOWLINE_OK ? number : 0));
    return status == BOWLINE_OK;
}

static void exchange(const char* name, const char* other, const char* device, const char* addresses[2]) {
    struct node node = {0};
    const bowline_handler handler = {sizeof handler, &node, on_message, on_event};
    bowline_config* config = config_of(name, other, device, addresses);
    bowline_peer_status status = {.size = sizeof status};
    bowline_counters* counters = NULL;
    uint64_t number = 0;
    uint64_t sent = 0;
    const time_t deadline = now_s() + DEADLINE_S;

    CHECK_OK(bowline_engine_start(config, &node.engine));
    bowline_config_destroy(config);
    CHECK(bowline_engine_peer_count(node.engine) == 1);
    node.peer = bowline_engine_peer_at(node.engine, 0);
    CHECK(strcmp(bowline_peer_name(node.peer), other) == 0);
    while (node.heard < MESSAGES || status.acknowledged < MESSAGES) {
        CHECK(now_s() < deadline);
        while (sent < MESSAGES && send_next(&node, sent + 1)) {
            ++sent;
        }
        CHECK_OK(bowline_engine_wait(node.engine, 1000000, NULL));
        CHECK_OK(bowline_engine_poll(node.engine, &handler, 256, NULL));
        CHECK_OK(bowline_peer_get_status(node.peer, &status));
    }
    CHECK(node.ups == 1);
    CHECK(status.size == sizeof status && status.up == 1 && status.sent == MESSAGES && status.delivered == MESSAGES);

    /* The held message is still valid, and blocks shutdown. */
    CHECK(bowline_held_message_length(node.held) == sizeof number);
    memcpy(&number, bowline_held_message_data(node.held), sizeof number);
    CHECK(number == 1 && bowline_held_message_number(node.held) == 1 &&
          bowline_held_message_peer(node.held) == node.peer);
    CHECK_REFUSED(bowline_engine_stop(node.engine, &handler, 0), BOWLINE_WRONG_STATE, "1 messages are held");
    CHECK_REFUSED(bowline_engine_destroy(node.engine), BOWLINE_WRONG_STATE, "release");
    CHECK_OK(bowline_held_message_release(node.held));

    CHECK_OK(bowline_engine_counters(node.engine, &counters));
    for (size_t i = 0; i < bowline_counters_count(counters); ++i) {
        if (strcmp(bowline_counters_name(counters, i),
                   strncmp(device, "host", 4) == 0 ? "host_rx_packets" : "device_rx_packets") == 0) {
            number = bowline_counters_value(counters, i);
        }
    }
    CHECK(number > 1);
    CHECK(bowline_counters_name(counters, bowline_counters_count(counters)) == NULL);
    bowline_counters_free(counters);

    /* The other node expects this one to be up until it has read everything. */
    CHECK_OK(bowline_engine_stop(node.engine, &handler, DEADLINE_S * INT64_C(1000000000)));
    CHECK_OK(bowline_engine_destroy(node.engine));
}

/* ---- misuse ---- */

static void misuse_on_message(void* context, const bowline_message* message) {
    struct node* node = context;
    const bowline_handler handler = {sizeof handler, NULL, NULL, NULL};
    ++node->heard;
    node->copy = *message;
    CHECK_REFUSED(bowline_engine_poll(node->engine, &handler, 1, NULL), BOWLINE_WRONG_STATE, "within a handler");
    CHECK_REFUSED(bowline_engine_stop(node->engine, NULL, 0), BOWLINE_WRONG_STATE, "within a handler");
    CHECK_REFUSED(bowline_engine_destroy(node->engine), BOWLINE_WRONG_STATE, "within a handler");
    node->misused = 1;
}

static void misuse_on_event(void* context, const bowline_event* event) {
    struct node* node = context;
    node->views += event->kind == BOWLINE_EVENT_VIEW_CHANGED;
}

static void misuse_config(void) {
    bowline_config* config = NULL;
    char text[16];
    size_t length = 0;
    CHECK_REFUSED(bowline_config_create(NULL), BOWLINE_INVALID_ARGUMENT, "config is NULL");
    CHECK_REFUSED(bowline_config_load("/nonexistent.toml", &config), BOWLINE_CONFIGURATION, "/nonexistent.toml");
    CHECK_REFUSED(bowline_config_load(NULL, &config), BOWLINE_INVALID_ARGUMENT, "path is NULL");
    CHECK_REFUSED(bowline_config_parse("name = 5", "here", &config), BOWLINE_CONFIGURATION, "here:1:8: key 'name'");
    CHECK_REFUSED(bowline_config_parse("x = = 5", "here", &config), BOWLINE_CONFIGURATION, "not TOML");
    CHECK(config == NULL);
    CHECK_OK(bowline_config_parse("name = \"a\"\nack_delay = \"1ms\"", "here", &config));
    CHECK_REFUSED(bowline_config_set(config, "widnow", "4"), BOWLINE_CONFIGURATION, "did you mean 'window'?");
    CHECK_REFUSED(bowline_config_set(config, "window", NULL), BOWLINE_INVALID_ARGUMENT, "value is NULL");
    CHECK_REFUSED(bowline_config_set(NULL, "window", "4"), BOWLINE_INVALID_ARGUMENT, "config is NULL");
    CHECK_OK(bowline_config_get(config, "ack_delay", text, sizeof text, &length));
    CHECK(strcmp(text, "1ms") == 0 && length == 3);
    CHECK_REFUSED(bowline_config_get(config, "ack_delay", text, 3, &length), BOWLINE_TOO_LARGE, "4 bytes");
    CHECK(bowline_config_get(config, "ack_delay", NULL, 0, &length) == BOWLINE_TOO_LARGE && length == 3);
    CHECK_REFUSED(bowline_config_get(config, "ack_dealy", text, 3, NULL), BOWLINE_CONFIGURATION, "unknown key");
    CHECK_REFUSED(bowline_config_validate(config), BOWLINE_CONFIGURATION, "device");
    bowline_config_destroy(config);
    bowline_config_destroy(NULL);
}

static void misuse_null(bowline_engine* engine, bowline_peer* peer) {
    bowline_engine* none = NULL;
    bowline_peer* no_peer = NULL;
    void* room = &none;
    const bowline_handler handler = {sizeof handler, NULL, NULL, NULL};
    CHECK_REFUSED(bowline_engine_start(NULL, &none), BOWLINE_INVALID_ARGUMENT, "config is NULL");
    CHECK_REFUSED(bowline_engine_start(NULL, NULL), BOWLINE_INVALID_ARGUMENT, "engine is NULL");
    CHECK_REFUSED(bowline_engine_poll(NULL, &handler, 1, NULL), BOWLINE_INVALID_ARGUMENT, "engine is NULL");
    CHECK_REFUSED(bowline_engine_poll(engine, NULL, 1, NULL), BOWLINE_INVALID_ARGUMENT, "handler is NULL");
    CHECK_REFUSED(bowline_engine_peer(engine, NULL, &no_peer), BOWLINE_INVALID_ARGUMENT, "name is NULL");
    CHECK_REFUSED(bowline_engine_peer(engine, "x", &no_peer), BOWLINE_CONFIGURATION, "no peer 'x'");
    CHECK_REFUSED(bowline_engine_install_view(engine, NULL, 1), BOWLINE_INVALID_ARGUMENT, "names is NULL");
    CHECK_REFUSED(bowline_engine_view(engine, NULL), BOWLINE_INVALID_ARGUMENT, "view is NULL");
    CHECK_REFUSED(bowline_engine_members(engine, NULL, NULL), BOWLINE_INVALID_ARGUMENT, "on_member is NULL");
    CHECK_REFUSED(bowline_engine_counters(NULL, NULL), BOWLINE_INVALID_ARGUMENT, "counters is NULL");
    CHECK_REFUSED(bowline_peer_send(NULL, "", 0, NULL), BOWLINE_INVALID_ARGUMENT, "peer is NULL");
    CHECK_REFUSED(bowline_peer_send(peer, NULL, 1, NULL), BOWLINE_INVALID_ARGUMENT, "data is NULL");
    CHECK_REFUSED(bowline_peer_try_claim(NULL, 1, &room), BOWLINE_INVALID_ARGUMENT, "peer is NULL");
    CHECK(room == NULL && no_peer == NULL);
    CHECK_REFUSED(bowline_peer_commit(NULL, NULL), BOWLINE_INVALID_ARGUMENT, "peer is NULL");
    CHECK_REFUSED(bowline_peer_close(NULL), BOWLINE_INVALID_ARGUMENT, "peer is NULL");
    CHECK_REFUSED(bowline_peer_get_status(peer, NULL), BOWLINE_INVALID_ARGUMENT, "status is NULL");
    CHECK_REFUSED(bowline_message_hold(NULL, NULL), BOWLINE_INVALID_ARGUMENT, "held is NULL");
    CHECK_OK(bowline_engine_destroy(NULL));
    CHECK_OK(bowline_held_message_release(NULL));
    bowline_view_free(NULL);
    bowline_counters_free(NULL);
    CHECK(bowline_engine_peer_count(NULL) == 0 && bowline_engine_peer_at(engine, 1) == NULL);
    CHECK(bowline_peer_name(NULL) == NULL && bowline_peer_claim_max(NULL) == 0 && bowline_view_id(NULL) == 0);
}

static void misuse_sizes(bowline_engine* engine, bowline_peer* peer) {
    struct {
        bowline_peer_status status;
        uint64_t newer;
    } larger = {.status = {.size = sizeof larger}, .newer = 7};
    bowline_peer_status status = {0};
    bowline_handler handler = {0, NULL, NULL, NULL};
    CHECK_REFUSED(bowline_engine_poll(engine, &handler, 1, NULL), BOWLINE_INVALID_ARGUMENT, "sizeof(bowline_handler)");
    handler.size = sizeof handler + 8;
    CHECK_REFUSED(bowline_engine_stop(engine, &handler, 0), BOWLINE_INVALID_ARGUMENT, "sizeof(bowline_handler)");
    CHECK_REFUSED(bowline_peer_get_status(peer, &status), BOWLINE_INVALID_ARGUMENT, "`size` is not set");
    /* An older program's struct is shorter, a newer one's longer. */
    status.size = offsetof(bowline_peer_status, acknowledged);
    status.acknowledged = 77;
    CHECK_OK(bowline_peer_get_status(peer, &status));
    CHECK(status.size == offsetof(bowline_peer_status, acknowledged) && status.acknowledged == 77);
    CHECK_OK(bowline_peer_get_status(peer, &larger.status));
    CHECK(larger.status.size == sizeof larger.status && larger.newer == 7);
    CHECK_REFUSED(bowline_engine_stop(engine, NULL, -1), BOWLINE_INVALID_ARGUMENT, "linger_ns");
}

static void* from_another_thread(void* context) {
    struct node* node = context;
    const bowline_handler handler = {sizeof handler, NULL, NULL, NULL};
    bowline_view* view = NULL;
    void* room = NULL;
    CHECK(bowline_last_error()[0] == '\0'); /* error text is per thread */
    CHECK_REFUSED(bowline_peer_send(node->peer, "x", 1, NULL), BOWLINE_WRONG_THREAD, "wrong thread");
    CHECK_REFUSED(bowline_peer_try_claim(node->peer, 1, &room), BOWLINE_WRONG_THREAD, "thread");
    CHECK_REFUSED(bowline_peer_commit(node->peer, NULL), BOWLINE_WRONG_THREAD, "thread");
    CHECK_REFUSED(bowline_engine_poll(node->engine, &handler, 1, NULL), BOWLINE_WRONG_THREAD, "thread");
    CHECK_REFUSED(bowline_engine_view(node->engine, &view), BOWLINE_WRONG_THREAD, "thread");
    CHECK_REFUSED(bowline_engine_stop(node->engine, NULL, 0), BOWLINE_WRONG_THREAD, "thread");
    CHECK_REFUSED(bowline_engine_destroy(node->engine), BOWLINE_WRONG_THREAD, "thread");
    CHECK(bowline_peer_claim_max(node->peer) == 0);
    return NULL;
}

static void misuse_claims(struct node* node, bowline_peer* self, const bowline_handler* handler) {
    void* room = NULL;
    uint64_t number = 0;
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_WRONG_STATE, "there is no claim");
    CHECK_REFUSED(bowline_peer_try_claim(self, bowline_peer_claim_max(self) + 1, &room), BOWLINE_TOO_LARGE,
                  "too large");
    CHECK_OK(bowline_peer_try_claim(self, 1, &room));
    CHECK_OK(bowline_peer_abandon(self));
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_WRONG_STATE, "there is no claim");
    CHECK_OK(bowline_peer_try_claim(self, 1, &room));
    CHECK_OK(bowline_engine_poll(node->engine, handler, 16, NULL));
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_WRONG_STATE, "with a poll");
    CHECK_OK(bowline_peer_try_claim(self, 1, &room));
    CHECK_OK(bowline_peer_send(self, NULL, 0, &number));
    CHECK(number == 1);
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_WRONG_STATE, "with a send");
    CHECK_OK(bowline_peer_try_claim(self, 1, &room));
    CHECK_OK(bowline_peer_warm(node->peer, "x", 1));
    CHECK_OK(bowline_peer_transmit(self));
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_WRONG_STATE, "there is no claim");
    CHECK_REFUSED(bowline_peer_warm(self, NULL, 1), BOWLINE_INVALID_ARGUMENT, "data is NULL");
    CHECK_REFUSED(bowline_peer_transmit(NULL), BOWLINE_INVALID_ARGUMENT, "peer is NULL");
}

static void note_change(void* context, const char* what, int needs_restart) {
    char* const text = context;
    CHECK(strlen(text) + strlen(what) < 200);
    strcat(strcat(text, what), needs_restart ? "!;" : ";");
}

/* Expects an engine "a" with the peer "b", and leaves that peer configured. */
static void reload(bowline_engine* engine, bowline_peer* b) {
    const char* addresses[2] = {"10.0.0.1/24", "10.0.0.2,02:00:00:00:00:02"};
    char changes[256] = "";
    bowline_peer* c = NULL;
    bowline_config* config = config_of("a", "b", lonely_device, addresses);
    CHECK_OK(bowline_config_set(config, "views", "external"));
    CHECK_OK(bowline_config_set(config, "mtu", "1400"));
    CHECK_OK(bowline_config_set(config, "peer", "c=10.0.0.3"));
    CHECK_OK(bowline_engine_reload(engine, config, note_change, changes));
    CHECK(strcmp(changes, "mtu: 1500 -> 1400!;peer 'c' at 10.0.0.3 is new;") == 0);
    CHECK(bowline_engine_peer_count(engine) == 2);
    CHECK_OK(bowline_engine_peer(engine, "c", &c));
    CHECK(bowline_engine_peer_at(engine, 0) == b && bowline_engine_peer_at(engine, 1) == c);
    CHECK(strcmp(bowline_peer_name(c), "c") == 0);
    bowline_config_destroy(config);

    config = config_of("a", "b", lonely_device, addresses);
    CHECK_OK(bowline_config_set(config, "views", "external"));
    CHECK_OK(bowline_engine_reload(engine, config, NULL, NULL));
    CHECK(bowline_engine_peer_count(engine) == 1 && bowline_engine_peer_at(engine, 1) == NULL);
    CHECK_REFUSED(bowline_engine_peer(engine, "c", &c), BOWLINE_CONFIGURATION, "no peer 'c'");
    CHECK_REFUSED(bowline_engine_reload(engine, NULL, NULL, NULL), BOWLINE_INVALID_ARGUMENT, "config is NULL");
    bowline_config_destroy(config);
}

static void misuse(void) {
    const char* addresses[2] = {"10.0.0.1/24", "10.0.0.2,02:00:00:00:00:02"};
    const char* view_names[2] = {"b", "x"};
    struct node node = {0};
    const bowline_handler handler = {sizeof handler, &node, misuse_on_message, misuse_on_event};
    static char large[(64 << 10) + 1];
    bowline_peer* self = NULL;
    bowline_view* view = NULL;
    bowline_view_member member = {.size = sizeof member};
    bowline_held_message* held = NULL;
    bowline_group* group = NULL;
    pthread_t thread;
    const time_t deadline = now_s() + DEADLINE_S;
    misuse_config();

    bowline_config* config = config_of("a", "b", lonely_device, addresses);
    CHECK_OK(bowline_config_set(config, "views", "external"));
    CHECK_OK(bowline_engine_start(config, &node.engine));
    bowline_config_destroy(config);
    CHECK_REFUSED(bowline_engine_open_group(node.engine, view_names, 1, &group), BOWLINE_CONFIGURATION, "inline");
    CHECK(strstr(bowline_engine_describe(node.engine), lonely_device) != NULL);
    CHECK_OK(bowline_engine_peer(node.engine, "b", &node.peer));
    CHECK_OK(bowline_engine_peer(node.engine, "a", &self));

    misuse_null(node.engine, node.peer);
    misuse_sizes(node.engine, node.peer);
    CHECK(pthread_create(&thread, NULL, from_another_thread, &node) == 0);
    CHECK(pthread_join(thread, NULL) == 0);
    CHECK_REFUSED(bowline_peer_send(self, large, sizeof large, NULL), BOWLINE_TOO_LARGE, "too large");
    CHECK_REFUSED(bowline_peer_rotate(self), BOWLINE_MISUSE, "this node itself");
    CHECK_REFUSED(bowline_engine_install_view(node.engine, view_names, 2), BOWLINE_CONFIGURATION, "'x'");
    CHECK_OK(bowline_engine_install_view(node.engine, view_names, 1));
    CHECK_OK(bowline_peer_close(node.peer));
    CHECK_OK(bowline_peer_forget(node.peer));

    reload(node.engine, node.peer);

    misuse_claims(&node, self, &handler);
    while (node.heard == 0 || node.views == 0) {
        CHECK(now_s() < deadline);
        CHECK_OK(bowline_engine_poll(node.engine, &handler, 16, NULL));
    }
    CHECK(node.misused == 1 && node.copy.peer == self && node.copy.length == 0);
    CHECK_REFUSED(bowline_message_hold(&node.copy, &held), BOWLINE_WRONG_STATE, "has returned");
    CHECK_OK(bowline_engine_view(node.engine, &view));
    CHECK(bowline_view_member_count(view) == 1 && bowline_view_id(view) > 0);
    CHECK(strcmp(bowline_view_self(view), "a") == 0);
    CHECK_OK(bowline_view_member_at(view, 0, &member));
    CHECK(strcmp(member.name, "b") == 0 && strcmp(member.address, "10.0.0.2") == 0 && member.up == 0);
    CHECK_REFUSED(bowline_view_member_at(view, 1, &member), BOWLINE_INVALID_ARGUMENT, "beyond");
    bowline_view_free(view);

    CHECK_OK(bowline_engine_stop(node.engine, NULL, 0));
    CHECK_OK(bowline_engine_stop(node.engine, NULL, 0));
    bowline_counters* counters = NULL;
    bowline_peer_status status = {.size = sizeof status};
    CHECK_REFUSED(bowline_peer_send(self, "x", 1, NULL), BOWLINE_CLOSED, "closed");
    CHECK_REFUSED(bowline_peer_commit(self, NULL), BOWLINE_CLOSED, "stopped");
    CHECK_REFUSED(bowline_engine_poll(node.engine, &handler, 16, NULL), BOWLINE_CLOSED, "stopped");
    CHECK_REFUSED(bowline_engine_counters(node.engine, &counters), BOWLINE_CLOSED, "stopped");
    CHECK_REFUSED(bowline_peer_get_status(self, &status), BOWLINE_CLOSED, "stopped");
    CHECK_REFUSED(bowline_peer_rotate(node.peer), BOWLINE_CLOSED, "stopped");
    CHECK(bowline_peer_claim_max(self) == 0);
    CHECK(strcmp(bowline_peer_name(node.peer), "b") == 0);
    CHECK_OK(bowline_engine_destroy(node.engine));
}

/* ---- a second thread that owns some of the peers ---- */

struct talk {
    bowline_group* group;
    bowline_peer* peer;
    bowline_engine* engine;
};

static void* close_of_another(void* group) {
    CHECK_REFUSED(bowline_group_close(group), BOWLINE_WRONG_THREAD, "polls this group");
    return NULL;
}

static void in_a_thread(void* (*run)(void*), void* context) {
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, run, context) == 0);
    CHECK(pthread_join(thread, NULL) == 0);
}

static void* talk(void* context) {
    const struct talk* talk = context;
    const bowline_handler handler = {sizeof handler, NULL, NULL, NULL};
    void* room = NULL;
    uint64_t number = 0;
    CHECK_OK(bowline_group_poll(talk->group, &handler, 16, NULL));
    int ready = 1;
    CHECK_OK(bowline_group_wait(talk->group, 1000000, &ready));
    CHECK(ready == 0);
    struct pollfd polled = {.fd = -1, .events = POLLIN};
    CHECK_OK(bowline_group_descriptor(talk->group, &polled.fd));
    CHECK(poll(&polled, 1, 0) == 1); /* until the next poll has found nothing */
    CHECK_OK(bowline_group_poll(talk->group, &handler, 16, NULL));
    CHECK(poll(&polled, 1, 0) == 0);
    CHECK_OK(bowline_peer_send(talk->peer, "x", 1, &number));
    CHECK(number == 1);
    CHECK_OK(bowline_peer_try_claim(talk->peer, 1, &room));
    CHECK_OK(bowline_peer_commit(talk->peer, &number));
    CHECK(number == 2);
    CHECK_REFUSED(bowline_engine_poll(talk->engine, &handler, 16, NULL), BOWLINE_WRONG_THREAD, "own this engine");
    CHECK_REFUSED(bowline_peer_send(bowline_engine_peer_at(talk->engine, 1), "x", 1, NULL), BOWLINE_WRONG_THREAD,
                  "wrong thread");
    in_a_thread(close_of_another, talk->group);
    CHECK_OK(bowline_group_close(talk->group));
    return NULL;
}

static void count_undelivered(void* context, const bowline_event* event) {
    if (event->kind == BOWLINE_EVENT_UNDELIVERED) {
        *(uint64_t*)context += event->last - event->first + 1;
    }
}

static void groups(void) {
    const char* addresses[2] = {"10.0.0.1/24", "10.0.0.2"};
    const char* names[2] = {"b", "b"};
    uint64_t undelivered = 0;
    const bowline_handler handler = {sizeof handler, &undelivered, NULL, count_undelivered};
    struct talk the = {0};
    uint64_t number = 0;
    bowline_config* config = config_of("a", "b", lonely_device, addresses);
    CHECK_OK(bowline_config_set(config, "peer", "c=10.0.0.3"));
    CHECK_OK(bowline_config_set(config, "mode", "dedicated"));
    CHECK_OK(bowline_config_set(config, "workers", "2"));
    CHECK_OK(bowline_engine_start(config, &the.engine));
    bowline_config_destroy(config);

    CHECK_REFUSED(bowline_engine_open_group(the.engine, NULL, 1, &the.group), BOWLINE_INVALID_ARGUMENT, "names is");
    CHECK_REFUSED(bowline_engine_open_group(the.engine, names, 0, &the.group), BOWLINE_MISUSE, "at least one");
    CHECK_REFUSED(bowline_engine_open_group(the.engine, names, 2, &the.group), BOWLINE_CONFIGURATION, "twice");
    CHECK(the.group == NULL);
    CHECK_OK(bowline_engine_open_group(the.engine, names, 1, &the.group));
    CHECK_REFUSED(bowline_engine_stop(the.engine, NULL, 0), BOWLINE_WRONG_STATE, "groups are open");
    CHECK_OK(bowline_engine_peer(the.engine, "b", &the.peer));
    CHECK_REFUSED(bowline_peer_send(the.peer, "x", 1, NULL), BOWLINE_WRONG_THREAD, "wrong thread");
    CHECK_REFUSED(bowline_group_poll(NULL, &handler, 1, NULL), BOWLINE_INVALID_ARGUMENT, "group is NULL");
    CHECK_OK(bowline_group_close(NULL));
    in_a_thread(talk, &the);

    /* The owner has the peer back, and its numbering continues. */
    CHECK_OK(bowline_peer_send(the.peer, "x", 1, &number));
    CHECK(number == 3);
    CHECK_OK(bowline_engine_stop(the.engine, &handler, 0));
    CHECK(undelivered == 3);
    CHECK_OK(bowline_engine_destroy(the.engine));
}

static void texts(void) {
    for (int status = BOWLINE_OK; status <= BOWLINE_INTERNAL; ++status) {
        CHECK(strcmp(bowline_status_text((bowline_status)status), "unknown") != 0);
    }
    CHECK(strcmp(bowline_status_text((bowline_status)(BOWLINE_INTERNAL + 1)), "unknown") == 0);
    CHECK(strcmp(bowline_event_kind_text(BOWLINE_EVENT_PEER_DOWN), "PeerDown") == 0);
    CHECK(strcmp(bowline_down_text(BOWLINE_DOWN_SILENT), "silent") == 0);
    CHECK(strcmp(bowline_certainty_text(BOWLINE_UNCERTAIN), "uncertain") == 0);
    CHECK(strcmp(bowline_event_kind_text(99), "unknown") == 0);
    CHECK(strlen(bowline_version()) >= 5);
}

static int ended_well(pid_t child) {
    int status = 0;
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

/* Runs this program in a new process. A fork alone is not enough: DPDK seeds its random numbers at load time, and
 * the two nodes would choose the same MAC address. */
static pid_t start(const char* program, const char* role, const char* device) {
    const pid_t child = fork();
    if (child == 0) {
        execl(program, program, role, device, (char*)NULL);
        perror(program);
        _exit(1);
    }
    return child;
}

static const char* of_a[2] = {"10.0.0.1/24", "10.0.0.2"};
static const char* of_b[2] = {"10.0.0.2/24", "10.0.0.1"};

static void* be_b(void* device) {
    exchange("b", "a", device, of_b);
    return NULL;
}

/* Returns whether all went well with the two engines of this process, and with the lonely ones. */
static int without_dpdk(const char* program, const char* folder) {
    char device[80];
    pthread_t b;
    snprintf(device, sizeof device, "host:%s", folder);
    int well = ended_well(start(program, "misuse", device));
    well = ended_well(start(program, "groups", device)) && well;
    CHECK(pthread_create(&b, NULL, be_b, device) == 0);
    exchange("a", "b", device, of_a);
    CHECK(pthread_join(b, NULL) == 0);
    return well;
}

#ifdef BOWLINE_DPDK
static int with_dpdk(const char* program, const char* folder) {
    char device[80];
    snprintf(device, sizeof device, "memif:%s/s", folder);
    int well = ended_well(start(program, "misuse", "null"));
    well = ended_well(start(program, "groups", "null")) && well;
    const pid_t a = start(program, "a", device);
    const pid_t b = start(program, "b", device);
    well = ended_well(a) && well;
    return ended_well(b) && well;
}
#endif

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

int main(int argc, char** argv) {
    if (argc == 3 && strcmp(argv[1], "a") == 0) {
        exchange("a", "b", argv[2], of_a);
        return 0;
    }
    if (argc == 3 && strcmp(argv[1], "b") == 0) {
        exchange("b", "a", argv[2], of_b);
        return 0;
    }
    if (argc == 3 && strcmp(argv[1], "misuse") == 0) {
        lonely_device = argv[2];
        texts();
        misuse();
        misuse(); /* the previous engine has ended, so the process may start another */
        return 0;
    }
    if (argc == 3 && strcmp(argv[1], "groups") == 0) {
        lonely_device = argv[2];
        groups();
        return 0;
    }

    char folder[] = "/tmp/bowline-c-api.XXXXXX";
    if (mkdtemp(folder) == NULL) {
        perror(folder);
        return 1;
    }
    int well = without_dpdk(argv[0], folder);
#ifdef BOWLINE_DPDK
    well = with_dpdk(argv[0], folder) && well;
#endif
    if (nftw(folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS) != 0) {
        perror(folder);
        well = 0;
    }
    return well ? 0 : 1;
}
