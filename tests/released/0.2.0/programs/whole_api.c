/* The functions of bowline.h and batch.h that c_api_test.c leaves out, used the way a program would. Needs no network:
 * the node talks with itself. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"

#define CHECK(condition)                                                                                               \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            fprintf(stderr, "%s:%d: expected %s; last error: %s\n", __FILE__, __LINE__, #condition, bowline_last_error()); \
            exit(1);                                                                                                   \
        }                                                                                                              \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)

static bowline_engine* engine;
static bowline_peer* self;
static bowline_peer* other;
static bowline_requests* requests;
static char heard[16384];
static size_t heard_bytes;
static size_t served;
static size_t ended;
static bowline_outcome outcomes[4];
static _Atomic int log_lines;

static void on_log(void* context, bowline_log_level level, const char* line) {
    CHECK(context == &engine && level <= BOWLINE_LOG_DEBUG && line != NULL);
    ++log_lines;
}

static void on_message(void* context, const bowline_message* message) {
    uint64_t id = 0;
    bowline_piece body;
    int is_reply = 0;
    int is_first = 0;
    size_t remaining = 0;
    (void)context;
    CHECK_OK(bowline_message_request(message, &id, &body));
    CHECK_OK(bowline_requests_on_message(requests, message, &is_reply));
    if (id != 0) {
        ++served;
        if (body.length == 4) {
            CHECK_OK(bowline_peer_reply(message->peer, id, "pong", 4));
        }
    } else if (!is_reply) {
        CHECK_OK(bowline_message_fragment(message, &is_first, &remaining));
        CHECK(is_first == (heard_bytes == 0) && heard_bytes + message->length + remaining <= sizeof heard);
        memcpy(heard + heard_bytes, message->data, message->length);
        heard_bytes += message->length;
    }
}

static void on_event(void* context, const bowline_event* event) {
    (void)context;
    CHECK_OK(bowline_requests_on_event(requests, event));
}

static void on_reply(void* context, bowline_outcome outcome, const void* data, size_t length) {
    CHECK(context == outcomes && ended < 4);
    CHECK(outcome != BOWLINE_REQUEST_ANSWERED || (length == 4 && memcmp(data, "pong", 4) == 0));
    outcomes[ended++] = outcome;
}

static const bowline_handler handler = {sizeof handler, NULL, on_message, on_event};

static void run_until(const size_t* value, size_t wanted) {
    const time_t deadline = time(NULL) + 60;
    while (*value < wanted) {
        int ready = 0;
        CHECK_OK(bowline_engine_wait(engine, 10000000, &ready));
        CHECK_OK(bowline_engine_poll(engine, &handler, 16, NULL));
        CHECK(time(NULL) < deadline);
    }
}

static void start(const char* mode) {
    bowline_config* config = NULL;
    CHECK_OK(bowline_config_parse("name = 'self'\ndevice = 'null'\naddress = '10.0.0.1/24'\nlog_level = 'debug'\n"
                                  "idle_sleep = '50us'\ncontrol_socket = 'none'\nhugepages = 'off'\n"
                                  "[[peer]]\nname = 'other'\naddress = '10.0.0.2'\n", "text", &config));
    CHECK_OK(bowline_config_set(config, "mode", mode));
    CHECK_OK(bowline_config_set_log(config, on_log, &engine));
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    CHECK(log_lines > 0 && bowline_engine_stop_requested(engine) == 0);
    CHECK_OK(bowline_engine_peer(engine, "self", &self));
    CHECK_OK(bowline_engine_peer(engine, "other", &other));
    CHECK_OK(bowline_requests_create(8, &requests));
    heard_bytes = served = ended = 0;
}

static void batches(void) {
    const size_t lengths[3] = {3, 0, 2};
    struct pollfd polled = {.events = POLLIN};
    bowline_batch* batch = NULL;
    bowline_batch_content content = {.size = sizeof content};
    size_t accepted = 0;
    size_t messages = 0;
    uint64_t last = 0;
    CHECK_OK(bowline_batch_create(&batch));
    CHECK_OK(bowline_peer_send_batch(self, "onego", lengths, 3, &accepted, &last));
    CHECK(accepted == 3 && last == 3);
    CHECK_OK(bowline_engine_descriptor(engine, &polled.fd));
    while (messages < 3) {
        size_t count = 0;
        CHECK(poll(&polled, 1, 60000) == 1);
        CHECK_OK(bowline_engine_poll(engine, bowline_batch_handler(batch), 16, &count));
        CHECK_OK(bowline_batch_take(batch, &content));
        CHECK(content.count == count);
        for (size_t i = 0; i < content.count; ++i) {
            const bowline_batch_item* item = &content.items[i];
            if (item->kind < 0) {
                CHECK(item->peer == self && item->length == lengths[messages] && item->first == messages + 1);
                ++messages;
            }
        }
        if (content.length > 0) {
            memcpy(heard + heard_bytes, content.payloads, content.length);
            heard_bytes += content.length;
        }
    }
    CHECK(heard_bytes == 5 && memcmp(heard, "onego", 5) == 0);
    bowline_batch_destroy(batch);
}

/* A status of this release's size is filled, and nothing behind it. */
static void status(void) {
    struct {
        bowline_peer_status status;
        uint64_t behind;
    } guarded = {{.size = sizeof(bowline_peer_status)}, 77};
    CHECK_OK(bowline_peer_get_status(self, &guarded.status));
    CHECK(guarded.status.size == sizeof guarded.status && guarded.behind == 77);
    CHECK(guarded.status.sent == 3 && guarded.status.delivered == 3);
}

static void pieces_and_fragments(void) {
    static const char filling[10000];
    const bowline_piece pieces[2] = {{"ab", 2}, {filling, sizeof filling}};
    uint64_t number = 0;
    heard_bytes = 0;
    CHECK_OK(bowline_peer_deliver_fragments(self, 1));
    CHECK_OK(bowline_peer_send_pieces(self, pieces, 2, &number));
    run_until(&heard_bytes, 2 + sizeof filling);
    CHECK(number == 4 && strcmp(heard, "ab") == 0);
    CHECK_OK(bowline_peer_deliver_fragments(self, 0));
}

static void requests_and_replies(void) {
    const struct timespec moment = {.tv_nsec = 1000};
    uint64_t id = 0;
    CHECK(bowline_requests_time_left(requests) < 0);
    CHECK_OK(bowline_requests_send(requests, self, "ping", 4, -1, on_reply, outcomes, NULL));
    CHECK_OK(bowline_requests_send(requests, self, "ignored", 7, -1, on_reply, outcomes, &id));
    CHECK_OK(bowline_requests_send(requests, self, "ignored", 7, 0, on_reply, outcomes, NULL));
    run_until(&served, 3);
    run_until(&ended, 1);
    CHECK_OK(bowline_requests_cancel(requests, id));
    CHECK(bowline_requests_cancel(requests, id) == BOWLINE_WRONG_STATE);
    CHECK(bowline_requests_time_left(requests) == 0);
    nanosleep(&moment, NULL);
    CHECK_OK(bowline_requests_expire(requests));
    CHECK(ended == 3 && outcomes[0] == BOWLINE_REQUEST_ANSWERED && outcomes[1] == BOWLINE_REQUEST_CANCELLED &&
          outcomes[2] == BOWLINE_REQUEST_TIMED_OUT);
}

static void senders_and_the_end(void) {
    bowline_sender* sender = NULL;
    bowline_sender* unheard = NULL;
    bowline_certainty certainty = BOWLINE_UNCERTAIN;
    uint64_t first = 0;
    uint64_t last = 0;
    heard_bytes = 0;
    CHECK_OK(bowline_peer_open_sender(self, 0, &sender));
    CHECK_OK(bowline_peer_open_sender(other, 4096, &unheard));
    CHECK_OK(bowline_sender_send(sender, "queued", 6, &first));
    CHECK_OK(bowline_sender_send(unheard, "lost", 4, NULL));
    run_until(&heard_bytes, 6);
    CHECK(first == 1 && memcmp(heard, "queued", 6) == 0);
    CHECK_OK(bowline_engine_stop(engine, &handler, 1000000));
    CHECK_OK(bowline_engine_destroy(engine));
    CHECK_OK(bowline_sender_take_report(unheard, &first, &last, &certainty));
    CHECK(first == 1 && last == 1 && certainty == BOWLINE_UNDELIVERED);
    CHECK_OK(bowline_sender_take_report(sender, &first, &last, &certainty));
    CHECK(first == 0 && bowline_sender_send(sender, "", 0, NULL) == BOWLINE_CLOSED);
    bowline_sender_close(sender);
    bowline_sender_close(unheard);
    bowline_requests_destroy(requests);
}

int main(void) {
    const char* modes[2] = {"inline", "dedicated"};
    CHECK(strcmp(bowline_event_kind_name(BOWLINE_EVENT_PEER_UP), "peer_up") == 0);
    CHECK(strcmp(bowline_down_name(BOWLINE_DOWN_GAVE_UP), "gave_up") == 0);
    CHECK(strcmp(bowline_status_text(BOWLINE_WRONG_PROCESS), "unknown") != 0);
    for (int i = 0; i < 2; ++i) {
        start(modes[i]);
        batches();
        status();
        pieces_and_fragments();
        requests_and_replies();
        senders_and_the_end();
    }
    puts("the whole interface works");
    return 0;
}
