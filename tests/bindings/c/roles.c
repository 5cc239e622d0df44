/* The roles `call`, `serve` and `send_and_stop` of ../behaviours.txt. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bowline/bowline.h"
#include "bowline/topic.h"

static bowline_engine* engine;
static int is_done;
static int reports;

static void check(bowline_status status) {
    if (status != BOWLINE_OK) {
        fprintf(stderr, "%s\n", bowline_last_error());
        exit(1);
    }
}

static bowline_peer* peer_b(void) {
    bowline_peer* peer = NULL;
    check(bowline_engine_peer(engine, "b", &peer));
    return peer;
}

static void on_event(void* context, const bowline_event* event) {
    (void)context;
    is_done |= event->kind == BOWLINE_EVENT_PEER_DOWN;
    reports += event->kind == BOWLINE_EVENT_UNDELIVERED;
}

static void poll_until_done(void (*on_message)(void*, const bowline_message*), void* context) {
    const bowline_handler handler = {sizeof handler, context, on_message, on_event};
    is_done = 0;
    while (!is_done) {
        check(bowline_engine_wait(engine, -1, NULL));
        check(bowline_engine_poll(engine, &handler, 256, NULL));
    }
}

static void print_reply(void* context, bowline_outcome outcome, const void* data, size_t length) {
    (void)context;
    for (size_t i = 0; i < length; ++i) {
        printf("%02x", ((const unsigned char*)data)[i]);
    }
    puts(outcome == BOWLINE_REQUEST_ANSWERED ? "" : "not answered");
    is_done = 1;
}

static void pass_on(void* requests, const bowline_message* message) {
    check(bowline_requests_on_message(requests, message, NULL));
}

static void call(void) {
    static char line[8192];
    bowline_requests* requests = NULL;
    check(bowline_requests_create(1, &requests));
    FILE* const questions = fopen("questions", "r");
    while (fgets(line, sizeof line, questions) != NULL) {
        check(bowline_requests_send(requests, peer_b(), line, strlen(line) - 1, -1, print_reply, NULL, NULL));
        poll_until_done(pass_on, requests);
    }
    fclose(questions);
    bowline_requests_destroy(requests);
}

static void answer(void* context, const bowline_message* message) {
    static char reversed[8192];
    uint64_t id = 0;
    bowline_piece body = {NULL, 0};
    (void)context;
    check(bowline_message_request(message, &id, &body));
    for (size_t i = 0; i < body.length; ++i) {
        reversed[i] = ((const char*)body.data)[body.length - 1 - i];
    }
    check(bowline_peer_answer(message->peer, id, reversed, body.length));
}

static void send_and_stop(const char* way, int64_t linger_ms) {
    const bowline_piece order = {"cancel all", 10};
    bowline_sender* sender = NULL;
    if (strcmp(way, "claim") == 0) {
        void* room = NULL;
        check(bowline_peer_try_claim(peer_b(), order.length, &room));
        memcpy(room, order.data, order.length);
        check(bowline_peer_commit(peer_b(), NULL));
    } else if (strcmp(way, "sender") == 0) {
        check(bowline_peer_open_sender(peer_b(), 0, &sender));
        check(bowline_sender_send(sender, order.data, order.length, NULL));
    } else if (strcmp(way, "publish") == 0) {
        const char* const name = "b";
        const bowline_publish_options options = {.size = sizeof options, .hold_for = &name, .hold_for_count = 1};
        bowline_publisher* topic = NULL;
        check(bowline_engine_publish(engine, "orders", &options, &topic));
        check(bowline_publisher_send(topic, order.data, order.length, NULL));
    } else {
        check(bowline_peer_send(peer_b(), order.data, order.length, NULL));
    }
    puts("sent");
    fflush(stdout);
    if (strcmp(way, "close") != 0) {
        const bowline_handler handler = {sizeof handler, NULL, NULL, on_event};
        check(bowline_engine_stop(engine, &handler, linger_ms * 1000000));
    }
    if (sender != NULL) {
        uint64_t first = 0;
        uint64_t last = 0;
        bowline_certainty certainty = BOWLINE_UNCERTAIN;
        check(bowline_sender_take_report(sender, &first, &last, &certainty));
        reports = first != 0;
        bowline_sender_close(sender);
    }
    printf("reports %d\n", reports);
}

int main(int argc, char** argv) {
    const int serves = argc > 1 && strcmp(argv[1], "serve") == 0;
    bowline_config* config = NULL;
    check(bowline_config_load(serves ? "b.toml" : "a.toml", &config));
    check(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    if (serves) {
        poll_until_done(answer, NULL);
    } else if (argc == 4) {
        send_and_stop(argv[2], strtol(argv[3], NULL, 10));
    } else {
        call();
    }
    check(bowline_engine_destroy(engine));
    return 0;
}
