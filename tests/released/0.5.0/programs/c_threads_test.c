/* Tests how an engine changes its owner, and how other threads wake it, from a C program. */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/topic.h"
#include "c_node.h"

static bowline_engine* engine;
static bowline_peer* self;
static bowline_publisher* publisher;
static bowline_sender* sender;
static bowline_group* group;
static bowline_waker* waker;
static bowline_held_message* held;
static uint64_t sent;
static uint64_t received;
static uint64_t published;

static void* call(void* step) {
    (**(void (**)(void))step)();
    return NULL;
}

static void on_another_thread(void (*step)(void)) {
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, call, (void*)&step) == 0 && pthread_join(thread, NULL) == 0);
}

static void on_message(void* context, const bowline_message* message) {
    (void)context;
    CHECK(bowline_engine_detach(engine) == BOWLINE_WRONG_STATE);
    CHECK(message->number == (bowline_message_topic(message) != NULL ? ++published : ++received));
    if (message->length == 4) {
        CHECK_OK(bowline_message_hold(message, &held));
    }
}

static bowline_handler handler = {sizeof handler, NULL, on_message, NULL};

static void start(const char* mode) {
    engine = start_node("a", "mode", mode);
    CHECK_OK(bowline_engine_peer(engine, "a", &self));
    sent = received = published = 0;
}

static void poll_until(const uint64_t* count, uint64_t wanted) {
    while (*count < wanted) {
        check_time();
        CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
    }
}

static void exchange(void) {
    CHECK_OK(bowline_peer_warm(self, "x", 1));
    CHECK_OK(bowline_peer_send(self, "x", 1, &sent));
    poll_until(&received, sent);
}

static void expect_refusals(void) {
    CHECK(bowline_peer_send(self, "x", 1, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_engine_poll(engine, &handler, 1, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_engine_detach(engine) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_engine_destroy(engine) == BOWLINE_WRONG_THREAD);
}

static void fail_to_attach(void) {
    CHECK(bowline_engine_attach(engine) == BOWLINE_WRONG_THREAD && strstr(bowline_last_error(), "detach") != NULL);
    expect_refusals();
}

static void attach_and_end(void) {
    expect_refusals(); /* although it may have the addresses of the previous owner */
    CHECK_OK(bowline_engine_attach(engine));
    exchange();
}

static void use_all_handles(void) {
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_attach(engine));
    on_another_thread(fail_to_attach);
    CHECK(memcmp(bowline_held_message_data(held), "keep", 4) == 0);
    CHECK_OK(bowline_held_message_release(held));
    exchange();
    CHECK_OK(bowline_publisher_send(publisher, "x", 1, NULL));
    poll_until(&published, 1);
    CHECK_OK(bowline_engine_detach(engine));
}

static void attach_and_stop(void) {
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_stop(engine, &handler, 1000000000));
    CHECK_OK(bowline_engine_detach(engine));
}

static void test_handover(const char* mode) {
    start(mode);
    on_another_thread(fail_to_attach);
    CHECK_OK(bowline_engine_detach(engine));
    on_another_thread(attach_and_end);
    on_another_thread(attach_and_end);
    attach_and_end();

    CHECK_OK(bowline_engine_subscribe(engine, "t", NULL, NULL));
    CHECK_OK(bowline_engine_publish(engine, "t", NULL, &publisher));
    CHECK_OK(bowline_peer_send(self, "keep", 4, &sent));
    poll_until(&received, sent);
    CHECK_OK(bowline_peer_send(self, "x", 1, &sent)); /* in flight during the handover */
    CHECK_OK(bowline_engine_detach(engine));
    expect_refusals();
    on_another_thread(use_all_handles);

    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_peer_send(self, "x", 1, &sent));
    CHECK_OK(bowline_engine_detach(engine));
    on_another_thread(attach_and_stop);
    CHECK(received == sent);
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_destroy(engine));
}

static bowline_peer* other;

static void attach_send_and_detach(void) {
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_peer_warm(other, "x", 1));
    for (int i = 0; i < 10; ++i) {
        bowline_peer_send(other, "x", 1, NULL); /* a rejected message takes no number */
    }
    CHECK_OK(bowline_engine_wait(engine, 1000000, NULL));
    CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
    CHECK_OK(bowline_engine_detach(engine));
}

static void count_in_order(void* context, const bowline_message* message) {
    CHECK(message->number == ++*(uint64_t*)context);
}

static void test_a_stream_continues_over_many_handovers(const char* mode) {
    uint64_t count = 0;
    const bowline_handler counter = {sizeof counter, &count, count_in_order, NULL};
    bowline_engine* const receiver = start_node("b", "mode", "inline");
    start(mode);
    CHECK_OK(bowline_engine_peer(engine, "b", &other));
    CHECK_OK(bowline_engine_detach(engine));
    while (count < 500) {
        check_time();
        on_another_thread(attach_send_and_detach);
        CHECK_OK(bowline_engine_poll(receiver, &counter, 256, NULL));
    }
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_stop(engine, NULL, 0));
    CHECK_OK(bowline_engine_destroy(engine));
    CHECK_OK(bowline_engine_destroy(receiver));
}

static void start_inline(void) { start("inline"); }

static void test_first_owner_has_ended(void) {
    on_another_thread(start_inline);
    attach_and_end();
    CHECK_OK(bowline_engine_destroy(engine));
}

static void test_detaching_confirms(void) {
    bowline_batch* batch = NULL;
    start("inline");
    CHECK_OK(bowline_batch_create(&batch));
    CHECK_OK(bowline_peer_send(self, "x", 1, NULL));
    for (bowline_batch_content content = {.size = sizeof content}; content.length == 0; check_time()) {
        CHECK_OK(bowline_engine_collect(engine, batch, 16, NULL));
        CHECK_OK(bowline_batch_take(batch, &content));
    }
    CHECK_OK(bowline_engine_detach(engine));
    CHECK_OK(bowline_engine_attach(engine));
    CHECK(bowline_engine_put_back(engine, 0) == 0);
    bowline_batch_destroy(batch);
    CHECK_OK(bowline_engine_destroy(engine));
}

static void attach_and_send_without_sleep(void) {
    CHECK_OK(bowline_engine_attach(engine));
    CHECK(bowline_sender_send_within(sender, "x", 1, -1, NULL) == BOWLINE_BACK_PRESSURED);
}

static void test_only_the_present_owner_never_sleeps_in_a_sender(void) {
    struct timespec before;
    struct timespec after;
    start("inline");
    CHECK_OK(bowline_peer_open_sender(self, 4096, &sender));
    while (bowline_sender_send(sender, "x", 1, NULL) == BOWLINE_OK) {
    }
    CHECK_OK(bowline_engine_detach(engine));
    clock_gettime(CLOCK_MONOTONIC, &before);
    CHECK(bowline_sender_send_within(sender, "x", 1, 20000000, NULL) == BOWLINE_BACK_PRESSURED);
    clock_gettime(CLOCK_MONOTONIC, &after);
    CHECK((after.tv_sec - before.tv_sec) * 1000000000 + after.tv_nsec - before.tv_nsec > 10000000);
    on_another_thread(attach_and_send_without_sleep);
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_stop(engine, &handler, 0));
    bowline_sender_close(sender);
    CHECK_OK(bowline_engine_destroy(engine));
}

static void wake(void) { bowline_waker_wake(waker); }

static void on_signal(int number) {
    (void)number;
    bowline_waker_request_stop(waker); /* NOLINT(bugprone-signal-handler,cert-sig30-c): it is safe, as bowline.h says */
}

static int is_readable(int fd) {
    struct pollfd asked = {.fd = fd, .events = POLLIN};
    return poll(&asked, 1, 0);
}

static void test_a_wake_lasts_until_a_poll(const char* mode) {
    int ready = 1;
    int fd = -1;
    start(mode);
    CHECK_OK(bowline_engine_open_waker(engine, &waker));
    for (; ready; check_time()) {
        CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
        CHECK_OK(bowline_engine_wait(engine, 0, &ready));
    }
    on_another_thread(wake);
    for (int i = 0; i < 2; ++i) {
        CHECK(bowline_engine_wait(engine, 0, &ready) == BOWLINE_OK && ready);
    }
    CHECK_OK(bowline_engine_descriptor(engine, &fd));
    for (int i = 0; i < 2; ++i) {
        for (; is_readable(fd); check_time()) {
            CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
        }
        on_another_thread(wake);
        CHECK(is_readable(fd));
    }
    CHECK(!bowline_engine_stop_requested(engine));
    CHECK(signal(SIGUSR1, on_signal) != SIG_ERR && raise(SIGUSR1) == 0);
    CHECK(bowline_engine_stop_requested(engine));
    CHECK_OK(bowline_engine_destroy(engine));
    bowline_waker_wake(waker);
    bowline_waker_request_stop(waker);
    bowline_waker_close(waker);
}

static void sleep_in_group(void) {
    while (!bowline_engine_stop_requested(engine)) {
        CHECK_OK(bowline_group_wait(group, -1, NULL));
        CHECK_OK(bowline_group_poll(group, &handler, 256, NULL));
    }
    CHECK_OK(bowline_group_close(group));
}

static void request_stop(void) { bowline_waker_request_stop(waker); }

/* In dedicated mode no timer ends these waits, so a lost wake-up hangs the test. */
static void test_a_stop_request_ends_the_waits_of_owner_and_group(void) {
    const char* const names[] = {"b"};
    void (*steps[])(void) = {sleep_in_group, request_stop};
    pthread_t threads[2];
    start("dedicated");
    CHECK_OK(bowline_engine_open_group(engine, names, 1, &group));
    CHECK(bowline_engine_detach(engine) == BOWLINE_WRONG_STATE);
    CHECK_OK(bowline_group_open_waker(group, &waker));
    CHECK(pthread_create(&threads[0], NULL, call, (void*)&steps[0]) == 0);
    for (int ready = 1; ready; check_time()) {
        CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
        CHECK_OK(bowline_engine_wait(engine, 20000000, &ready));
    }
    CHECK(pthread_create(&threads[1], NULL, call, (void*)&steps[1]) == 0);
    CHECK_OK(bowline_engine_wait(engine, -1, NULL));
    CHECK(pthread_join(threads[0], NULL) == 0 && pthread_join(threads[1], NULL) == 0);
    CHECK(bowline_engine_stop_requested(engine));
    bowline_waker_wake(waker);
    bowline_waker_close(waker);
    CHECK_OK(bowline_engine_destroy(engine));
}

static void test_wrong_calls(void) {
    int status = -1;
    CHECK(bowline_engine_attach(NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_detach(NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_open_waker(NULL, &waker) == BOWLINE_INVALID_ARGUMENT && waker == NULL);
    CHECK(bowline_group_open_waker(NULL, &waker) == BOWLINE_INVALID_ARGUMENT);
    bowline_waker_wake(NULL);
    bowline_waker_request_stop(NULL);
    bowline_waker_close(NULL);

    start("inline");
    CHECK_OK(bowline_engine_detach(engine));
    const pid_t child = fork();
    if (child == 0) {
        _exit(bowline_engine_attach(engine) != BOWLINE_WRONG_PROCESS ||
              bowline_engine_open_waker(engine, &waker) != BOWLINE_WRONG_PROCESS);
    }
    CHECK(waitpid(child, &status, 0) == child && status == 0);
    CHECK_OK(bowline_engine_attach(engine));
    CHECK_OK(bowline_engine_destroy(engine));
}

int main(void) {
    begin_tests();
    test_handover("inline");
    test_handover("dedicated");
    test_first_owner_has_ended();
    test_detaching_confirms();
    test_only_the_present_owner_never_sleeps_in_a_sender();
    test_a_wake_lasts_until_a_poll("inline");
    test_a_wake_lasts_until_a_poll("dedicated");
    test_a_stop_request_ends_the_waits_of_owner_and_group();
    test_wrong_calls();
    test_a_stream_continues_over_many_handovers("inline");
    test_a_stream_continues_over_many_handovers("dedicated");
#ifdef BOWLINE_DPDK
    dpdk_device = "null"; /* an inline owner registers with DPDK */
    test_handover("inline");
    test_first_owner_has_ended();
#endif
    end_tests();
    return 0;
}
