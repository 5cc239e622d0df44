/* Tests the poll without callbacks, from a C program. */
#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "bowline/bowline.h"
#include "bowline/items.h"
#include "bowline/topic.h"
#include "c_node.h"

#define LIMIT 8

static bowline_engine* a;
static bowline_engine* b;
static bowline_peer* to_b;
static bowline_item items[LIMIT];
static bowline_handler discard = {sizeof discard, NULL, NULL, NULL};

static bowline_peer_status status_of_b(void) {
    bowline_peer_status status = {.size = sizeof status};
    CHECK_OK(bowline_peer_get_status(to_b, &status));
    return status;
}

/* Leaves a poll of b open that has at least one item. */
static size_t begin(size_t limit) {
    size_t count = 0;
    for (; count == 0; check_time()) {
        CHECK_OK(bowline_engine_poll(a, &discard, 256, NULL));
        CHECK_OK(bowline_engine_begin_poll(b, items, limit, &count));
    }
    CHECK(count <= limit);
    return count;
}

/* Leaves a poll of b open that has one message. Returns the number of events before it. */
static size_t skip_events(void) {
    size_t skipped = 0;
    for (begin(1); items[0].is_event; begin(1)) {
        CHECK_OK(bowline_engine_end_poll(b, 1));
        ++skipped;
    }
    return skipped;
}

/* Node b has handled message 1 from a, and the events of their meeting. */
static void start(const char* mode) {
    a = start_node("a", "mode", "inline");
    b = start_node("b", "mode", mode);
    CHECK_OK(bowline_engine_peer(a, "b", &to_b));
    for (int has_view = 0; !has_view;) {
        CHECK(begin(1) == 1 && items[0].is_event && items[0].as.event.size == sizeof(bowline_event));
        has_view = items[0].as.event.kind == BOWLINE_EVENT_VIEW_CHANGED && items[0].as.event.first > 1;
        CHECK_OK(bowline_engine_end_poll(b, 1));
    }
    CHECK_OK(bowline_peer_send(to_b, "first", 5, NULL));
    skip_events();
    const bowline_message* const message = &items[0].as.message;
    CHECK(message->size == sizeof *message && strcmp(bowline_peer_name(message->peer), "a") == 0);
    CHECK(message->number == 1 && message->length == 5 && memcmp(message->data, "first", 5) == 0);
    CHECK_OK(bowline_engine_end_poll(b, 1));
}

static void finish(void) {
    CHECK_OK(bowline_engine_stop(b, NULL, 0));
    CHECK_OK(bowline_engine_stop(a, NULL, 0));
    CHECK_OK(bowline_engine_destroy(b));
    CHECK_OK(bowline_engine_destroy(a));
}

/* Returns when b has acknowledged them, and has read none. */
static void send_backlog(int count) {
    uint64_t last = 0;
    size_t none = 0;
    for (int i = 0; i < count; ++i) {
        CHECK_OK(bowline_peer_send(to_b, "x", 1, &last));
    }
    for (; status_of_b().acknowledged < last; check_time()) {
        CHECK_OK(bowline_engine_poll(a, &discard, 256, NULL));
        CHECK_OK(bowline_engine_begin_poll(b, items, 0, &none));
        CHECK(none == 0);
    }
}

static void test_the_next_poll_has_what_was_not_handled(const char* mode) {
    start(mode);
    send_backlog(20);
    size_t most = 0;
    for (uint64_t next = 2; next <= 21; ++next) {
        const size_t count = begin(LIMIT);
        for (size_t i = 0; i < count; ++i) {
            CHECK(!items[i].is_event && items[i].as.message.number == next + i);
        }
        most = count > most ? count : most;
        CHECK_OK(bowline_engine_poll(a, &discard, 256, NULL));
        CHECK(status_of_b().handled < next);
        CHECK_OK(bowline_engine_end_poll(b, 1));
    }
    CHECK(most == LIMIT);
    for (size_t count = 0; status_of_b().handled < 21; check_time()) {
        CHECK_OK(bowline_engine_poll(a, &discard, 256, NULL));
        CHECK_OK(bowline_engine_begin_poll(b, items, LIMIT, &count));
        CHECK(count == 0);
    }
    finish();
}

static void test_any_message_of_the_poll_can_be_asked_about(const char* mode) {
    const bowline_subscribe_options from_first = {.size = sizeof from_first, .from = BOWLINE_FROM_FIRST};
    bowline_publisher* topic = NULL;
    bowline_subscription* subscription = NULL;
    bowline_held_message* held = NULL;
    uint64_t key = 0;
    start(mode);
    CHECK_OK(bowline_engine_publish(a, "md", NULL, &topic));
    for (key = 11; key <= 14; ++key) {
        CHECK_OK(bowline_publisher_send_keyed(topic, key, &key, sizeof key, NULL));
    }
    CHECK_OK(bowline_engine_subscribe(b, "md", &from_first, &subscription));
    CHECK(skip_events() > 0);
    CHECK_OK(bowline_engine_end_poll(b, 1));

    CHECK(begin(LIMIT) == 3);
    for (size_t i = 3; i-- > 0;) {
        const bowline_message* const message = &items[i].as.message;
        CHECK(bowline_message_key(message, &key) && key == 12 + i && strcmp(bowline_message_topic(message), "md") == 0);
        CHECK(bowline_message_subscription(message) == bowline_subscription_id(subscription));
    }
    const bowline_message copy = items[0].as.message;
    CHECK(bowline_message_hold(&copy, &held) == BOWLINE_WRONG_STATE && strstr(bowline_last_error(), "array") != NULL);
    CHECK_OK(bowline_message_hold(&items[2].as.message, &held));
    CHECK_OK(bowline_engine_end_poll(b, 1));
    CHECK(!bowline_message_key(&items[2].as.message, &key));
    CHECK(bowline_held_message_number(held) == 4);
    CHECK_OK(bowline_held_message_release(held));
    CHECK(begin(LIMIT) == 2 && items[0].as.message.number == 3);
    CHECK_OK(bowline_engine_end_poll(b, 2));
    finish();
}

static void test_a_break_makes_the_poll_overdue(const char* mode) {
    start(mode);
    send_backlog(2);
    begin(1);
    CHECK_OK(bowline_engine_break_poll(b));
    CHECK(__atomic_load_n(bowline_engine_overdue_hint(b), __ATOMIC_RELAXED) != 0 && bowline_engine_poll_is_overdue(b));
    CHECK_OK(bowline_engine_end_poll(b, 1));
    CHECK(!bowline_engine_poll_is_overdue(b) && bowline_engine_break_poll(b) == BOWLINE_WRONG_STATE);
    finish();
}

static void* fail_on_another_thread(void* unused) {
    size_t count = 1;
    CHECK(bowline_engine_begin_poll(b, items, 1, &count) == BOWLINE_WRONG_THREAD && count == 0);
    CHECK(bowline_engine_end_poll(b, 1) == BOWLINE_WRONG_THREAD);
    CHECK(!bowline_engine_poll_is_overdue(b));
    return unused;
}

static void fail_in_a_callback(void* context, const bowline_message* message) {
    size_t count = 0;
    CHECK(bowline_engine_begin_poll(b, items, 1, &count) == BOWLINE_WRONG_STATE);
    CHECK(bowline_engine_end_poll(b, 0) == BOWLINE_WRONG_STATE && bowline_engine_end_poll(b, 1) == BOWLINE_WRONG_STATE);
    CHECK(context == NULL && message->number == 3);
}

static void test_wrong_calls(void) {
    size_t count = 0;
    pthread_t thread;
    const bowline_handler handler = {sizeof handler, NULL, fail_in_a_callback, NULL};
    start("inline");
    CHECK(bowline_engine_begin_poll(NULL, items, 1, &count) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_begin_poll(b, NULL, 1, &count) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_begin_poll(b, items, 1, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_end_poll(NULL, 0) == BOWLINE_INVALID_ARGUMENT);
    CHECK(!bowline_engine_poll_is_overdue(NULL) && bowline_engine_overdue_hint(NULL) == NULL);
    CHECK(bowline_engine_end_poll(b, 1) == BOWLINE_WRONG_STATE);
    CHECK_OK(bowline_engine_end_poll(b, 0));

    send_backlog(2);
    begin(1);
    CHECK(bowline_engine_end_poll(b, 0) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_end_poll(b, 2) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_engine_begin_poll(b, items, 1, &count) == BOWLINE_WRONG_STATE);
    CHECK(bowline_engine_poll(b, &discard, 1, NULL) == BOWLINE_WRONG_STATE);
    CHECK(bowline_engine_wait(b, 0, NULL) == BOWLINE_WRONG_STATE && bowline_engine_detach(b) == BOWLINE_WRONG_STATE);
    CHECK(bowline_engine_stop(b, NULL, 0) == BOWLINE_WRONG_STATE && bowline_engine_destroy(b) == BOWLINE_WRONG_STATE);
    CHECK(strstr(bowline_last_error(), "bowline_engine_end_poll") != NULL);
    CHECK(pthread_create(&thread, NULL, fail_on_another_thread, NULL) == 0 && pthread_join(thread, NULL) == 0);
    CHECK_OK(bowline_engine_end_poll(b, 1));

    for (count = 0; count == 0; check_time()) {
        CHECK_OK(bowline_engine_poll(b, &handler, 1, &count));
    }
    CHECK_OK(bowline_engine_stop(b, NULL, 0));
    CHECK(bowline_engine_begin_poll(b, items, 1, &count) == BOWLINE_CLOSED);
    finish();
}

int main(void) {
    const char* const modes[] = {"inline", "dedicated"};
    begin_tests();
    for (size_t i = 0; i < 2; ++i) {
        test_the_next_poll_has_what_was_not_handled(modes[i]);
        test_any_message_of_the_poll_can_be_asked_about(modes[i]);
        test_a_break_makes_the_poll_overdue(modes[i]);
    }
    test_wrong_calls();
    end_tests();
    return 0;
}
