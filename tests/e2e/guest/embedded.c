/* A C program with an engine, for embedded.sh: `embedded [FILE] KEY VALUE...`. It tries the calls for embedding on
 * itself, then echoes messages from an epoll loop. Signals: USR1 stops and resumes polling, USR2 forks, HUP makes it
 * heed `ctl stop`. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "bowline/bowline.h"

#define CHECK(condition) check(condition, #condition)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)

static bowline_engine* engine;
static bowline_peer* self;
static bowline_requests* requests;
static int own_messages;
static int outcomes[5];

static void check(int holds, const char* condition) {
    if (!holds) {
        fprintf(stderr, "expected %s; last error: %s\n", condition, bowline_last_error());
        exit(1);
    }
}

static void on_log(void* context, bowline_log_level level, const char* line) {
    fprintf(context, "log %d %s\n", (int)level, line);
}

static void on_reply(void* context, bowline_outcome outcome, const void* data, size_t length) {
    CHECK(outcome != BOWLINE_REQUEST_ANSWERED || (length == 3 && memcmp(data, "ask", 3) == 0));
    ++((int*)context)[outcome];
}

static void on_message(void* context, const bowline_message* message) {
    (void)context;
    if (message->peer != self) {
        CHECK_OK(bowline_peer_send(message->peer, message->data, message->length, NULL));
        return;
    }
    CHECK(bowline_engine_wait(engine, 0, NULL) == BOWLINE_WRONG_STATE);
    uint64_t id = 0;
    bowline_piece body;
    int is_reply = 0;
    CHECK_OK(bowline_message_request(message, &id, &body));
    CHECK_OK(bowline_requests_on_message(requests, message, &is_reply));
    if (id != 0) {
        CHECK_OK(bowline_peer_reply(self, id, body.data, body.length));
    } else if (!is_reply) {
        CHECK(message->length == 4 && memcmp(message->data, "mine", 4) == 0);
        ++own_messages;
    }
}

static void on_event(void* context, const bowline_event* event) {
    (void)context;
    CHECK_OK(bowline_requests_on_event(requests, event));
    printf("%s %s\n", bowline_event_kind_name(event->kind), bowline_down_name(event->down));
}

static const bowline_handler kHandler = {sizeof kHandler, NULL, on_message, on_event};

static void* send_from_a_thread(void* sender) {
    uint64_t number = 0;
    uint64_t last = 0;
    bowline_certainty certainty = BOWLINE_UNDELIVERED;
    CHECK(bowline_engine_wait(engine, 0, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_sender_send(sender, "mine", 4, &number) == BOWLINE_OK && number == 1);
    CHECK(bowline_sender_take_report(sender, &number, &last, &certainty) == BOWLINE_OK && number == 0);
    bowline_sender_close(sender);
    return NULL;
}

static void talk_to_itself(void) {
    const bowline_piece pieces[] = {{"mi", 2}, {NULL, 0}, {"ne", 2}, {NULL, 1}};
    CHECK(bowline_peer_send_pieces(self, pieces, 4, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK_OK(bowline_peer_send_pieces(self, pieces, 3, NULL));
    bowline_sender* sender = NULL;
    pthread_t thread = 0;
    CHECK_OK(bowline_peer_open_sender(self, 0, &sender));
    CHECK(pthread_create(&thread, NULL, send_from_a_thread, sender) == 0);

    uint64_t id = 0;
    CHECK_OK(bowline_requests_create(8, &requests));
    for (int i = 0; i < 3; ++i) {
        CHECK_OK(bowline_requests_send(requests, self, "ask", 3, i == 0 ? 0 : -1, on_reply, outcomes, &id));
    }
    CHECK_OK(bowline_requests_cancel(requests, id));
    CHECK_OK(bowline_requests_expire(requests));
    CHECK(outcomes[BOWLINE_REQUEST_CANCELLED] == 1 && outcomes[BOWLINE_REQUEST_TIMED_OUT] == 1);
    while (own_messages < 2 || outcomes[BOWLINE_REQUEST_ANSWERED] < 1) {
        int ready = 0;
        CHECK(bowline_engine_wait(engine, bowline_requests_time_left(requests), &ready) == BOWLINE_OK && ready);
        CHECK_OK(bowline_engine_poll(engine, &kHandler, 256, NULL));
    }
    pthread_join(thread, NULL);
}

static void serve(int signals) {
    int fd = -1;
    CHECK_OK(bowline_engine_descriptor(engine, &fd));
    const int epoll = epoll_create1(0);
    CHECK(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN, {.fd = fd}}) == 0);
    CHECK(epoll_ctl(epoll, EPOLL_CTL_ADD, signals, &(struct epoll_event){EPOLLIN, {.fd = signals}}) == 0);
    puts("serving");
    for (int heeds = 0; !heeds || !bowline_engine_stop_requested(engine);) {
        struct epoll_event ready;
        struct signalfd_siginfo got;
        CHECK(epoll_wait(epoll, &ready, 1, -1) == 1);
        if (ready.data.fd == fd) {
            CHECK_OK(bowline_engine_poll(engine, &kHandler, 256, NULL));
            continue;
        }
        CHECK(read(signals, &got, sizeof got) > 0);
        if (got.ssi_signo == SIGHUP) {
            heeds = !bowline_engine_stop_requested(engine);
            puts("heeding");
        } else if (got.ssi_signo == SIGUSR1) {
            puts("busy");
            CHECK(read(signals, &got, sizeof got) > 0);
        } else if (fork() == 0) {
            CHECK(bowline_engine_destroy(engine) == BOWLINE_WRONG_PROCESS);
            printf("child %d\n", (int)getpid());
            exit(read(signals, &got, sizeof got) < 0);
        }
    }
}

int main(int argc, char** argv) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGUSR2);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, NULL);

    bowline_config* config = NULL;
    char name[64];
    const int has_file = argc % 2 == 0;
    CHECK_OK(has_file ? bowline_config_load(argv[1], &config) : bowline_config_create(&config));
    CHECK_OK(bowline_config_set_log(config, on_log, stdout));
    for (int i = 1 + has_file; i + 1 < argc; i += 2) {
        CHECK_OK(bowline_config_set(config, argv[i], argv[i + 1]));
    }
    CHECK_OK(bowline_config_get(config, "name", name, sizeof name, NULL));
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    CHECK(chdir("/") == 0);
    CHECK(bowline_engine_reload_file(engine, NULL, NULL) == (has_file ? BOWLINE_OK : BOWLINE_MISUSE));
    CHECK_OK(bowline_engine_peer(engine, name, &self));
    talk_to_itself();
    serve(signalfd(-1, &signals, 0));
    bowline_requests_destroy(requests);
    CHECK_OK(bowline_engine_destroy(engine));
    return 0;
}
