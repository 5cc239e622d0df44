/* Tests topic.h from a C program. Two engines on `host` take turns in one thread, so neither is ever slow by chance. */
#include <ftw.h>
#include <pthread.h>
#include <setjmp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/topic.h"

#define DEADLINE_S 60
#define SEEN_MAX 512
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
/* Repeats `step` until the condition holds. */
#define REPEAT_UNTIL(step, condition)                              \
    for (const time_t end = now_s() + DEADLINE_S; !(condition);) { \
        const struct timespec pause = {0, 100000};                 \
        CHECK(now_s() < end || (condition));                       \
        step;                                                      \
        nanosleep(&pause, NULL);                                   \
    }
#define POLL_UNTIL(condition) REPEAT_UNTIL((poll_node(&a), poll_node(&b)), condition)

struct seen {
    const char* topic;
    uint64_t number, epoch, key;
    int has_key;
    char text[16];
    int is_initial_value, has_send_time, has_arrival_time;
    int64_t send_time_ns, arrival_time_ns;
};

struct node {
    bowline_engine* engine;
    bowline_peer* other;
    void (*also)(const bowline_message* message); /* called at the end of the handler */
    size_t count;
    struct seen seen[SEEN_MAX];
    bowline_event events[64]; /* the latest of each kind */
};

static struct node a; /* publishes */
static struct node b;
static char folder[] = "/tmp/bowline-c-topics-XXXXXX";
static const char kFiller[1000];
static const char* setting[2]; /* one more for both nodes, unless NULL */

static time_t now_s(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

static int64_t unix_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* The engine may derive its times from another clock, so they can be a little off. */
static int is_since(int64_t time_ns, int64_t since_ns) {
    return time_ns > since_ns - 1000000000 && time_ns < unix_ns() + 1000000000;
}

static int same(const char* one, const char* other) { return one != NULL && strcmp(one, other) == 0; }

static void on_message(void* context, const bowline_message* message) {
    struct node* node = context;
    CHECK(node->count < SEEN_MAX && message->peer == node->other);
    struct seen* seen = &node->seen[node->count++];
    *seen = (struct seen){.topic = bowline_message_topic(message), .number = message->number, .key = 9};
    seen->epoch = bowline_message_epoch(message);
    seen->is_initial_value = bowline_message_is_initial_value(message);
    seen->has_send_time = bowline_message_send_time(message, &seen->send_time_ns);
    seen->has_arrival_time = bowline_message_arrival_time(message, &seen->arrival_time_ns);
    seen->has_key = bowline_message_key(message, &seen->key);
    memcpy(seen->text, message->data, message->length < sizeof seen->text ? message->length : sizeof seen->text - 1);
    if (node->also != NULL) {
        node->also(message);
    }
}

static void on_event(void* context, const bowline_event* event) {
    struct node* node = context;
    CHECK((bowline_event_topic(event) != NULL) == (event->kind >= BOWLINE_EVENT_TOPIC_STARTED));
    node->events[event->kind] = *event;
}

static void poll_node(struct node* node) {
    const bowline_handler handler = {sizeof handler, node, on_message, on_event};
    CHECK_OK(bowline_engine_poll(node->engine, &handler, 256, NULL));
}

static int has_had(const struct node* node, bowline_event_kind kind) { return node->events[kind].size != 0; }

static void start_node(struct node* node, const char* name, const char* mode, const char* device) {
    const char* const keys[][2] = {{"name", name},           {"device", device},  {"mode", mode},
                                   {"suspect_after", "60s"}, {"give_up", "120s"}, {"control_socket", "none"},
                                   {"idle_sleep", "200us"},  {"peers_max", "4"},  {"log_level", "error"}};
    bowline_config* config = NULL;
    memset(node, 0, sizeof *node);
    CHECK_OK(bowline_config_create(&config));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; ++i) {
        CHECK_OK(bowline_config_set(config, keys[i][0], keys[i][1]));
    }
    if (setting[0] != NULL) {
        CHECK_OK(bowline_config_set(config, setting[0], setting[1]));
    }
    CHECK_OK(bowline_engine_start(config, &node->engine));
    bowline_config_destroy(config);
}

static void start_both(const char* mode) {
    static int groups;
    char device[64];
    snprintf(device, sizeof device, "host:%s/%d", folder, ++groups);
    start_node(&a, "a", mode, device);
    start_node(&b, "b", mode, device);
    CHECK_OK(bowline_engine_peer(a.engine, "b", &a.other));
    CHECK_OK(bowline_engine_peer(b.engine, "a", &b.other));
}

static void end_node(struct node* node) {
    CHECK_OK(bowline_engine_stop(node->engine, NULL, 0));
    CHECK_OK(bowline_engine_destroy(node->engine));
}

static void end_both(void) {
    end_node(&b);
    end_node(&a);
}

/* Opens "md.x", and has `b` join it. */
static bowline_publisher* joined(const bowline_publish_options* options, bowline_subscription** subscription) {
    bowline_publisher* publisher = NULL;
    CHECK_OK(bowline_engine_publish(a.engine, "md.x", options, &publisher));
    CHECK_OK(bowline_engine_subscribe(b.engine, "md.*", NULL, subscription));
    POLL_UNTIL(has_had(&a, BOWLINE_EVENT_SUBSCRIBER_JOINED) && has_had(&b, BOWLINE_EVENT_TOPIC_STARTED));
    return publisher;
}

static void publish_some(bowline_publisher* publisher, int count) {
    while (count-- > 0) {
        CHECK_OK(bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL));
    }
}

static void check_in_order(size_t count) {
    CHECK(b.count == count);
    for (size_t i = 0; i < count; ++i) {
        CHECK(b.seen[i].number == i + 1);
    }
}

static void keep_subscriber(void* context, const bowline_subscriber_status* subscriber) {
    CHECK(subscriber->size == sizeof *subscriber);
    *(bowline_subscriber_status*)context = *subscriber;
}

static bowline_subscriber_status subscriber_of(const bowline_publisher* publisher) {
    bowline_subscriber_status subscriber = {0};
    CHECK_OK(bowline_publisher_subscribers(publisher, keep_subscriber, &subscriber));
    return subscriber;
}

static void keep_position(void* context, const bowline_topic_position* position) {
    CHECK(same(position->publisher, "a") && same(position->topic, "md.x"));
    *(bowline_topic_position*)context = (bowline_topic_position){"a", "md.x", position->epoch, position->next};
}

static bowline_topic_position position_of(const bowline_subscription* subscription) {
    bowline_topic_position position = {0};
    CHECK_OK(bowline_subscription_positions(subscription, keep_position, &position));
    return position;
}

/* ---- the tests ---- */

static void every_way_of_sending_arrives(void) {
    bowline_publisher* publisher = joined(NULL, NULL);
    const uint64_t epoch = bowline_publisher_epoch(publisher);
    const size_t lengths[] = {4, 3};
    uint64_t number = 0;
    size_t accepted = 0;
    void* room = NULL;
    CHECK(same(bowline_publisher_name(publisher), "md.x") && epoch != 0);
    CHECK(bowline_publisher_message_max(publisher) == (16 << 20) / 64 - 16);
    CHECK(bowline_publisher_send(publisher, "one", 3, &number) == BOWLINE_OK && number == 1);
    CHECK(bowline_publisher_send_keyed(publisher, 0, "two", 3, &number) == BOWLINE_OK && number == 2);
    CHECK_OK(bowline_publisher_try_claim(publisher, 5, &room));
    memcpy(room, "three", 5);
    CHECK(bowline_publisher_commit(publisher, &number) == BOWLINE_OK && number == 3);
    CHECK_OK(bowline_publisher_try_claim_keyed(publisher, UINT64_MAX, 4, &room));
    memcpy(room, "four", 4);
    CHECK_OK(bowline_publisher_commit(publisher, NULL));
    CHECK_OK(bowline_publisher_send_batch(publisher, "fivesix", lengths, 2, &accepted, &number));
    CHECK(accepted == 2 && number == 6);
    CHECK_OK(bowline_publisher_send(publisher, NULL, 0, NULL));
    CHECK_OK(bowline_publisher_transmit(publisher));
    CHECK_OK(bowline_publisher_request_sync(publisher));
    POLL_UNTIL(subscriber_of(publisher).handled == 7);

    const char* const texts[] = {"one", "two", "three", "four", "five", "six", ""};
    check_in_order(7);
    for (size_t i = 0; i < 7; ++i) {
        CHECK(same(b.seen[i].text, texts[i]) && same(b.seen[i].topic, "md.x") && b.seen[i].epoch == epoch);
        CHECK(b.seen[i].has_key == (i == 1 || i == 3) && b.seen[i].key == (i == 3 ? UINT64_MAX : 0));
        CHECK(!b.seen[i].is_initial_value && !b.seen[i].has_send_time && !b.seen[i].has_arrival_time);
    }
    const bowline_event* started = &b.events[BOWLINE_EVENT_TOPIC_STARTED];
    CHECK(started->peer == b.other && started->first == 1 && started->last == epoch);
    CHECK(same(bowline_event_topic(started), "md.x") && same(bowline_event_kind_name(started->kind), "topic_started"));
    CHECK(same(bowline_event_topic(&a.events[BOWLINE_EVENT_SUBSCRIBER_JOINED]), "md.x"));
    const bowline_subscriber_status subscriber = subscriber_of(publisher);
    CHECK(subscriber.peer == a.other && subscriber.up == 1 && subscriber.holds == 0 && subscriber.shares_log == 1);
    bowline_publisher_status status = {.size = sizeof status};
    CHECK(bowline_publisher_get_status(publisher, &status) == BOWLINE_OK && status.oldest == 1 && status.sent == 7);
    bowline_peer_status unicast = {.size = sizeof unicast};
    CHECK(bowline_peer_get_status(b.other, &unicast) == BOWLINE_OK && unicast.delivered == 0);

    CHECK_OK(bowline_peer_send(a.other, "alone", 5, NULL));
    POLL_UNTIL(b.count == 8);
    CHECK(b.seen[7].number == 1 && b.seen[7].topic == NULL && b.seen[7].epoch == 0 && b.seen[7].has_key == 0);
}

static bowline_held_message* held;
static bowline_message stale;

static void hold_it(const bowline_message* message) {
    CHECK_OK(bowline_message_hold(message, &held));
    stale = *message;
    b.also = NULL;
}

static void check_held_message(bowline_publisher* publisher) {
    uint64_t key = 0;
    b.also = hold_it;
    CHECK_OK(bowline_publisher_send_keyed(publisher, 7, "kept", 4, NULL));
    POLL_UNTIL(b.count == 1);
    publish_some(publisher, 20);
    POLL_UNTIL(b.count == 21);
    CHECK(bowline_held_message_length(held) == 4 && memcmp(bowline_held_message_data(held), "kept", 4) == 0);
    CHECK(same(bowline_held_message_topic(held), "md.x") && bowline_held_message_peer(held) == b.other);
    CHECK(bowline_held_message_epoch(held) == bowline_publisher_epoch(publisher));
    CHECK(bowline_held_message_key(held, &key) == 1 && key == 7);
    CHECK_OK(bowline_held_message_release(held));
    CHECK(bowline_message_topic(&stale) == NULL && strstr(bowline_last_error(), "inside the handler") != NULL);
}

static void a_held_message_keeps_its_topic(void) { check_held_message(joined(NULL, NULL)); }

static void the_owner_gets_the_topics_of_a_groups_peer(void) {
    const char* const names[] = {"a"};
    bowline_group* group = NULL;
    bowline_publisher* publisher = joined(NULL, NULL);
    CHECK_OK(bowline_engine_open_group(b.engine, names, 1, &group));
    check_held_message(publisher);
    CHECK_OK(bowline_group_close(group));
}

static jmp_buf way_out;
static bowline_subscription* to_cancel;

static void leave_early(const bowline_message* message) {
    const struct timespec slow = {0, 30000000};
    if (message->number == 2) {
        CHECK_OK(bowline_engine_break_poll(b.engine));
    } else if (message->number == 4 && getenv("QEMU_PAGESIZE") == NULL) {
        /* With another page size, qemu-user leaves the stack out of /proc/self/maps, so a jump cannot be noticed. */
        longjmp(way_out, 1);
    } else if (message->number == 6) {
        nanosleep(&slow, NULL);
    } else if (message->number == 10) {
        CHECK_OK(bowline_subscription_cancel(to_cancel));
    }
}

static void handlers_may_break_jump_dawdle_and_cancel(void) {
    publish_some(joined(NULL, &to_cancel), 10);
    b.also = leave_early;
    POLL_UNTIL(b.count >= 2);
    CHECK(b.count == 2 && position_of(to_cancel).next == 3);
    if (setjmp(way_out) != 0) {
        CHECK(b.count == 4);
    }
    POLL_UNTIL(has_had(&a, BOWLINE_EVENT_SUBSCRIBER_LEFT));
    check_in_order(10);
    CHECK(a.events[BOWLINE_EVENT_SUBSCRIBER_LEFT].last == 10);
}

static void a_subscriber_goes_on_from_its_position(void) {
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined(NULL, &subscription);
    publish_some(publisher, 3);
    POLL_UNTIL(b.count == 3);
    const bowline_topic_position position = position_of(subscription);
    CHECK(position.epoch == bowline_publisher_epoch(publisher) && position.next == 4);
    CHECK_OK(bowline_subscription_cancel(subscription));
    publish_some(publisher, 2);
    const bowline_subscribe_options options = {.size = sizeof options, .positions = &position, .position_count = 1};
    CHECK_OK(bowline_engine_subscribe(b.engine, ">", &options, &subscription));
    POLL_UNTIL(b.count == 5);
    check_in_order(5);
    CHECK_OK(bowline_engine_stop(b.engine, NULL, 0));
    CHECK(position_of(subscription).next == 6);
    CHECK(bowline_subscription_cancel(subscription) == BOWLINE_CLOSED);
}

static void a_late_subscriber_gets_the_latest_of_each_key(void) {
    const bowline_publish_options kept = {
        .size = sizeof kept, .history_bytes = SMALLEST_LOG, .keys_max = 2, .keyed_message_max = 8};
    const bowline_subscribe_options read = {
        .size = sizeof read, .from = BOWLINE_FROM_FIRST, .when_behind = BOWLINE_BEHIND_LATEST};
    bowline_publisher* publisher = NULL;
    void* room = NULL;
    CHECK_OK(bowline_engine_publish(a.engine, "md.x", &kept, &publisher));
    CHECK_OK(bowline_publisher_send_keyed(publisher, 1, "old", 3, NULL));
    CHECK_OK(bowline_publisher_send_keyed(publisher, 2, "other", 5, NULL));
    CHECK_OK(bowline_publisher_send_keyed(publisher, 1, "new", 3, NULL));
    CHECK_REFUSED(bowline_publisher_send_keyed(publisher, 3, "x", 1, NULL), BOWLINE_TOO_MANY_KEYS, "keys");
    CHECK(bowline_publisher_try_claim_keyed(publisher, 3, 1, &room) == BOWLINE_TOO_MANY_KEYS && room == NULL);
    CHECK(bowline_publisher_send_keyed(publisher, 1, kFiller, 9, NULL) == BOWLINE_TOO_LARGE);
    publish_some(publisher, 100);
    CHECK_OK(bowline_engine_subscribe(b.engine, "md.x", &read, NULL));
    const bowline_event* gap = &b.events[BOWLINE_EVENT_TOPIC_GAP];
    POLL_UNTIL(gap->first == 4);
    CHECK(same(b.seen[0].text, "other") && same(b.seen[1].text, "new") && b.seen[1].key == 1);
    CHECK(gap->peer == b.other && same(bowline_event_topic(gap), "md.x"));
}

static void a_named_subscriber_holds_the_publisher(void) {
    const char* const names[] = {"b"};
    const bowline_publish_options options = {.size = sizeof options,
                                             .history_bytes = SMALLEST_LOG,
                                             .hold_for = names,
                                             .hold_for_count = 1,
                                             .hold_limit_ns = INT64_C(600000000000)};
    bowline_publisher* publisher = joined(&options, NULL);
    size_t sent = 0;
    CHECK(subscriber_of(publisher).holds == 1);
    while (bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL) == BOWLINE_OK) {
        CHECK(++sent < 70);
    }
    CHECK(same(bowline_last_error(), bowline_status_text(BOWLINE_BACK_PRESSURED)));
    POLL_UNTIL(bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL) == BOWLINE_OK);
    POLL_UNTIL(b.count > sent);
    check_in_order(sent + 1);
}

static void only_stored_positions_count_as_handled(void) {
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined(NULL, &subscription);
    const bowline_topic_position stored = {"a", "md.x", bowline_publisher_epoch(publisher), 3};
    CHECK_REFUSED(bowline_subscription_mark_stored(subscription, &stored, 1), BOWLINE_MISUSE, "hold_until_stored");
    CHECK_OK(bowline_subscription_hold_until_stored(subscription));
    CHECK_REFUSED(bowline_subscription_mark_stored(subscription, NULL, 1), BOWLINE_INVALID_ARGUMENT, "positions");
    publish_some(publisher, 5);
    POLL_UNTIL(b.count == 5);
    CHECK_OK(bowline_subscription_mark_stored(subscription, &stored, 1));
    POLL_UNTIL(subscriber_of(publisher).handled != 0);
    CHECK(subscriber_of(publisher).handled == 2);
}

static void a_hold_expires(void) {
    const bowline_publish_options options = {
        .size = sizeof options, .history_bytes = SMALLEST_LOG, .hold_limit_ns = 1000000, .hold_for_all = 1};
    bowline_publisher* publisher = joined(&options, NULL);
    while (bowline_publisher_send(publisher, kFiller, sizeof kFiller, NULL) == BOWLINE_OK) {
    }
    REPEAT_UNTIL(poll_node(&a), has_had(&a, BOWLINE_EVENT_HOLD_EXPIRED));
    CHECK(a.events[BOWLINE_EVENT_HOLD_EXPIRED].peer == a.other && subscriber_of(publisher).holds == 0);
    publish_some(publisher, 100);
}

/* Leaves out the news of peers and views, which comes first. `skipped` receives how many items that is. */
static bowline_batch_content collect(bowline_batch* batch, size_t* skipped) {
    bowline_batch_content content = {.size = sizeof content};
    poll_node(&a);
    CHECK_OK(bowline_engine_collect(b.engine, batch, 256, NULL));
    CHECK_OK(bowline_batch_take(batch, &content));
    for (*skipped = 0; content.count > 0 && (uint32_t)content.items->kind < BOWLINE_EVENT_TOPIC_STARTED; ++*skipped) {
        ++content.items;
        --content.count;
    }
    return content;
}

static void a_batch_has_topics_and_puts_them_back(void) {
    bowline_subscription* subscription = NULL;
    bowline_publisher* first = joined(NULL, &subscription);
    bowline_publisher* second = NULL;
    bowline_batch* batch = NULL;
    bowline_batch_content content = {0};
    size_t skipped = 0;
    CHECK_OK(bowline_batch_create(&batch));
    CHECK_OK(bowline_publisher_send(first, "one", 3, NULL));
    CHECK_OK(bowline_publisher_send_keyed(first, 42, "two", 3, NULL));
    REPEAT_UNTIL(content = collect(batch, &skipped), content.count > 0);
    CHECK(content.count == 2 && content.length == 6 && memcmp(content.payloads, "onetwo", 6) == 0);
    CHECK(content.items[0].kind == -4 - 256 && content.items[0].peer == b.other && content.items[0].first == 1);
    CHECK(((uint64_t)content.items[0].down << 32 | content.items[0].certainty) == bowline_publisher_epoch(first));
    CHECK(position_of(subscription).next == 1);
    CHECK(bowline_engine_put_back(b.engine, skipped + 1) == 1 && position_of(subscription).next == 2);
    content = collect(batch, &skipped);
    CHECK(content.count == 1 && content.items[0].kind == -5 - 256 && content.items[0].last == 42);
    CHECK(bowline_engine_confirm(b.engine) == BOWLINE_OK && position_of(subscription).next == 3);

    CHECK_OK(bowline_engine_publish(a.engine, "md.y", NULL, &second));
    content.count = 0;
    REPEAT_UNTIL(content = collect(batch, &skipped), content.count > 0);
    CHECK(content.items[0].kind == BOWLINE_EVENT_TOPIC_STARTED);
    CHECK(content.items[0].down == 2 && same(bowline_batch_topic(batch, 2), "md.y"));
    CHECK(same(bowline_batch_topic(batch, 1), "md.x"));
    CHECK(bowline_batch_topic(batch, 0) == NULL && bowline_batch_topic(batch, 3) == NULL);
    bowline_batch_destroy(batch);
}

static bowline_subscription_status status_of(const bowline_subscription* subscription) {
    bowline_subscription_status status = {.size = sizeof status};
    CHECK_OK(bowline_subscription_get_status(subscription, &status));
    return status;
}

/* Like joined(), with options for the subscription too. */
static bowline_publisher* joined_with(const bowline_publish_options* kept, const bowline_subscribe_options* read,
                                      bowline_subscription** subscription) {
    bowline_publisher* publisher = NULL;
    CHECK_OK(bowline_engine_publish(a.engine, "md.x", kept, &publisher));
    CHECK_OK(bowline_engine_subscribe(b.engine, "md.x", read, subscription));
    POLL_UNTIL(has_had(&a, BOWLINE_EVENT_SUBSCRIBER_JOINED) && has_had(&b, BOWLINE_EVENT_TOPIC_STARTED));
    return publisher;
}

static void a_subscriber_changes_its_keys(void) {
    const uint64_t keys[] = {bowline_symbol_key("ACME", 4), 2};
    const bowline_publish_options kept = {.size = sizeof kept, .keys_max = 2097152, .timestamps = 1};
    const bowline_subscribe_options read = {.size = sizeof read, .keys = keys, .key_count = 1, .initial_values = 1};
    const bowline_event* added = &b.events[BOWLINE_EVENT_TOPIC_KEYS_ADDED];
    const int64_t began = unix_ns();
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined_with(&kept, &read, &subscription);
    uint64_t call = 0;
    int64_t time_ns = 0;
    CHECK_OK(bowline_publisher_send_keyed(publisher, keys[1], "earlier", 7, NULL));
    CHECK_OK(bowline_publisher_send_keyed(publisher, keys[0], "wanted", 6, NULL));
    POLL_UNTIL(b.count == 1);
    CHECK(b.seen[0].number == 2 && same(b.seen[0].text, "wanted") && !b.seen[0].is_initial_value);
    CHECK(b.seen[0].has_send_time && is_since(b.seen[0].send_time_ns, began));
    CHECK(status_of(subscription).keys == 1 && status_of(subscription).filtered == 1);

    b.also = hold_it;
    CHECK(bowline_subscription_add_keys(subscription, keys, 2, &call) == BOWLINE_OK && call == 1);
    POLL_UNTIL(b.count == 2 && has_had(&b, BOWLINE_EVENT_TOPIC_KEYS_ADDED));
    CHECK(added->first == 3 && added->last == 1 && same(bowline_event_topic(added), "md.x"));
    CHECK(same(bowline_event_kind_name(added->kind), "topic_keys_added"));
    CHECK(b.seen[1].number == 1 && b.seen[1].is_initial_value && bowline_held_message_is_initial_value(held));
    CHECK(bowline_held_message_send_time(held, &time_ns) == 1 && time_ns == b.seen[1].send_time_ns);
    CHECK(is_since(time_ns, began) && bowline_held_message_arrival_time(held, &time_ns) == 0 && time_ns == 0);
    CHECK_OK(bowline_held_message_release(held));

    CHECK_OK(bowline_subscription_remove_keys(subscription, keys, 1));
    CHECK_OK(bowline_publisher_send_keyed(publisher, keys[0], "removed", 7, NULL));
    CHECK_OK(bowline_publisher_send_keyed(publisher, keys[1], "added", 5, NULL));
    POLL_UNTIL(b.count == 3);
    CHECK(b.seen[2].number == 4 && !has_had(&b, BOWLINE_EVENT_TOPIC_GAP));
    CHECK_REFUSED(bowline_subscription_add_keys(subscription, NULL, 1, &call), BOWLINE_INVALID_ARGUMENT, "keys");
    CHECK_OK(bowline_engine_stop(b.engine, NULL, 0));
    CHECK(status_of(subscription).keys == 1 && status_of(subscription).filtered == 2);
    CHECK(bowline_subscription_remove_keys(subscription, keys, 1) == BOWLINE_CLOSED);
}

static void initial_values_are_called_complete_on_request(void) {
    const bowline_subscribe_options read = {.size = sizeof read, .select_by_key = 1, .initial_values = 1};
    const bowline_event* complete = &b.events[BOWLINE_EVENT_INITIAL_VALUES_COMPLETE];
    const uint64_t key = 7;
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined_with(NULL, &read, &subscription);
    CHECK_OK(bowline_publisher_send_keyed(publisher, key, "initial", 7, NULL));
    CHECK_OK(bowline_publisher_send(publisher, "plain", 5, NULL));
    POLL_UNTIL(b.count == 1);
    CHECK(!has_had(&b, BOWLINE_EVENT_INITIAL_VALUES_COMPLETE));
    CHECK_OK(bowline_subscription_report_initial_values(subscription));
    CHECK_OK(bowline_subscription_add_keys(subscription, &key, 1, NULL));
    POLL_UNTIL(has_had(&b, BOWLINE_EVENT_INITIAL_VALUES_COMPLETE));
    CHECK(b.count == 2 && complete->first == 3 && complete->last == 1 && complete->certainty != BOWLINE_UNCERTAIN);
    CHECK(same(bowline_event_kind_name(complete->kind), "initial_values_complete"));
    bowline_event_discard(complete); /* it reports no loss */
    CHECK_OK(bowline_engine_subscribe(b.engine, "other", NULL, &subscription));
    CHECK_REFUSED(bowline_subscription_report_initial_values(subscription), BOWLINE_MISUSE, "gets none");
    CHECK_REFUSED(bowline_subscription_include_closed_topics(subscription), BOWLINE_MISUSE, "starts now");
    CHECK(!bowline_subscription_awaits_closed_topics(subscription) && !bowline_subscription_awaits_closed_topics(NULL));
}

static void a_slow_subscriber_gets_conflated_messages(void) {
    const bowline_subscribe_options read = {.size = sizeof read, .conflate_after_ns = 1000000};
    const struct timespec lag = {0, 5000000};
    const uint64_t key = 1;
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined_with(NULL, &read, &subscription);
    CHECK(bowline_subscription_add_keys(subscription, &key, 1, NULL) == BOWLINE_MISUSE);
    for (uint64_t i = 0; i < SEEN_MAX; ++i) {
        CHECK_OK(bowline_publisher_send_keyed(publisher, i % 2, "x", 1, NULL));
    }
    REPEAT_UNTIL((poll_node(&a), poll_node(&b), nanosleep(&lag, NULL)),
                 b.count > 0 && b.seen[b.count - 1].number == SEEN_MAX);
    CHECK(b.count < SEEN_MAX && status_of(subscription).conflated == SEEN_MAX - b.count);
    CHECK(!has_had(&b, BOWLINE_EVENT_TOPIC_GAP));
}

static void* publish_through_sender(void* sender) {
    uint64_t number = 0;
    CHECK_OK(bowline_sender_send(sender, "one", 3, NULL));
    CHECK_OK(bowline_sender_send_keyed(sender, 5, "two", 3, NULL));
    CHECK(bowline_sender_send_keyed_within(sender, 6, "three", 5, -1, &number) == BOWLINE_OK && number == 3);
    return NULL;
}

static void a_closed_topic_delivers_what_its_sender_has_queued(void) {
    bowline_publisher* publisher = joined(NULL, NULL);
    bowline_sender* sender = NULL;
    pthread_t thread = {0};
    void* room = NULL;
    CHECK_REFUSED(bowline_publisher_open_sender(publisher, 5000, &sender), BOWLINE_CONFIGURATION, "queue_bytes");
    CHECK_OK(bowline_publisher_open_sender(publisher, 0, &sender));
    CHECK(pthread_create(&thread, NULL, publish_through_sender, sender) == 0 && pthread_join(thread, NULL) == 0);
    CHECK_OK(bowline_publisher_try_claim(publisher, 1, &room));
    CHECK_OK(bowline_publisher_close(publisher));
    CHECK(bowline_publisher_commit(publisher, NULL) == BOWLINE_WRONG_STATE);
    CHECK(bowline_publisher_send(publisher, "x", 1, NULL) == BOWLINE_CLOSED);
    POLL_UNTIL(has_had(&a, BOWLINE_EVENT_TOPIC_CLOSED) && has_had(&b, BOWLINE_EVENT_TOPIC_ENDED));
    check_in_order(3);
    CHECK(!b.seen[0].has_key && b.seen[1].key == 5 && b.seen[2].key == 6 && bowline_sender_handled(sender) == 3);
    CHECK(a.events[BOWLINE_EVENT_TOPIC_CLOSED].last == 3 && b.events[BOWLINE_EVENT_TOPIC_ENDED].last == 3);
    CHECK(bowline_sender_send_keyed(sender, 5, "x", 1, NULL) == BOWLINE_CLOSED);
    CHECK(bowline_publisher_close(publisher) == BOWLINE_OK && same(bowline_publisher_name(publisher), "md.x"));
    CHECK_OK(bowline_engine_publish(a.engine, "md.x", NULL, &publisher));
    bowline_sender_close(sender);

    CHECK_OK(bowline_peer_open_sender(a.other, 0, &sender));
    CHECK(bowline_sender_send_keyed(sender, 5, "x", 1, NULL) == BOWLINE_TOO_MANY_KEYS);
    bowline_sender_close(sender);
}

static void a_batch_has_details_on_request(void) {
    const bowline_publish_options kept = {.size = sizeof kept, .timestamps = 1};
    const bowline_subscribe_options read = {.size = sizeof read, .select_by_key = 1, .initial_values = 1};
    const uint64_t key = 7;
    const int64_t began = unix_ns();
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined_with(&kept, &read, &subscription);
    bowline_batch* batch = NULL;
    bowline_batch_content content = {0};
    size_t skipped = 0;
    int messages = 0;
    int events = 0;
    CHECK_OK(bowline_batch_create(&batch));
    CHECK_OK(bowline_publisher_send_keyed(publisher, key, "initial", 7, NULL));
    CHECK_OK(bowline_publisher_send(publisher, "plain", 5, NULL));
    REPEAT_UNTIL(content = collect(batch, &skipped), content.count > 0);
    CHECK(content.count == 1 && content.items[0].first == 2 && content.detail_count == 0);

    CHECK_OK(bowline_batch_enable_details(batch));
    CHECK_OK(bowline_subscription_add_keys(subscription, &key, 1, NULL));
    while (messages == 0 || events == 0) {
        content.count = 0;
        REPEAT_UNTIL(content = collect(batch, &skipped), content.count > 0);
        CHECK(content.detail_count == (content.length > 0 ? skipped + content.count : 0));
        for (size_t i = 0; i < content.count; ++i) {
            const bowline_batch_item* item = &content.items[i];
            if (item->kind == BOWLINE_EVENT_TOPIC_KEYS_ADDED) {
                CHECK(++events == 1 && item->first == 3 && item->last == 1 && item->down == 0);
                CHECK(same(bowline_batch_topic(batch, item->certainty), "md.x"));
            } else {
                const bowline_batch_detail* detail = &content.details[skipped + i];
                CHECK(++messages == 1 && item->first == 1 && detail->flags == BOWLINE_BATCH_INITIAL_VALUE);
                CHECK(is_since(detail->send_time_ns, began) && detail->arrival_time_ns == 0);
            }
        }
    }
    bowline_batch_destroy(batch);
}

static void collecting_unicast_leaves_topics_waiting(void) {
    bowline_subscription* subscription = NULL;
    bowline_publisher* publisher = joined(NULL, &subscription);
    bowline_batch* batch = NULL;
    bowline_batch_content content = {.size = sizeof content};
    size_t skipped = 0;
    CHECK_OK(bowline_batch_create(&batch));
    publish_some(publisher, 1);
    REPEAT_UNTIL(content = collect(batch, &skipped), content.count > 0);
    CHECK(bowline_engine_put_back(b.engine, skipped) == 1);
    CHECK_OK(bowline_peer_send(a.other, "alone", 5, NULL));
    content.length = 0;
    REPEAT_UNTIL((poll_node(&a), bowline_engine_collect_unicast(b.engine, batch, 256, NULL),
                  bowline_batch_take(batch, &content)),
                 content.length > 0);
    CHECK(content.length == 5 && content.items[content.count - 1].kind >= -1);
    CHECK(bowline_engine_confirm(b.engine) == BOWLINE_OK && position_of(subscription).next == 1);
    POLL_UNTIL(b.count == 1);
    CHECK(same(b.seen[0].topic, "md.x"));
    bowline_batch_destroy(batch);
}

static void options_of_the_last_release_have_no_later_fields(void) {
    const bowline_publish_options kept = {.size = offsetof(bowline_publish_options, timestamps), .timestamps = 1};
    const bowline_subscribe_options read = {.size = offsetof(bowline_subscribe_options, keys), .select_by_key = 1};
    CHECK_OK(bowline_publisher_send_keyed(joined_with(&kept, &read, NULL), 1, "x", 1, NULL));
    POLL_UNTIL(b.count == 1);
    CHECK(!b.seen[0].has_send_time);
}

static void messages_have_arrival_times(void) {
    const int64_t began = unix_ns();
    bowline_publisher* publisher = joined(NULL, NULL);
    int64_t time_ns = 0;
    b.also = hold_it;
    publish_some(publisher, 1);
    CHECK_OK(bowline_peer_send(a.other, "alone", 5, NULL));
    POLL_UNTIL(b.count == 2);
    for (size_t i = 0; i < 2; ++i) {
        CHECK(b.seen[i].has_arrival_time && is_since(b.seen[i].arrival_time_ns, began));
    }
    CHECK(bowline_held_message_arrival_time(held, &time_ns) == 1 && time_ns == b.seen[0].arrival_time_ns);
    CHECK_OK(bowline_held_message_release(held));
}

static bowline_requests* requests;

static void take_for_no_call(const bowline_message* message) {
    uint64_t id = 1;
    bowline_piece body;
    int is_reply = 1;
    CHECK(bowline_message_request(message, &id, &body) == BOWLINE_OK && id == 0);
    CHECK(bowline_requests_on_message(requests, message, &is_reply) == BOWLINE_OK && is_reply == 0);
}

static void never_called(void* context, bowline_outcome outcome, const void* data, size_t length) {
    CHECK(context != NULL && outcome == BOWLINE_REQUEST_ANSWERED && data != NULL && length > 0);
}

static void a_topics_message_is_neither_request_nor_reply(void) {
    bowline_publisher* publisher = joined(NULL, NULL);
    unsigned char call[12] = {0xff, 'B', 'L', 'R'};
    uint64_t id = 0;
    CHECK_OK(bowline_requests_create(1, &requests));
    CHECK_OK(bowline_requests_send(requests, b.other, "?", 1, -1, never_called, NULL, &id));
    memcpy(call + 4, &id, sizeof id);
    CHECK_OK(bowline_publisher_send(publisher, call, sizeof call, NULL));
    call[3] = 'Q';
    CHECK_OK(bowline_publisher_send(publisher, call, sizeof call, NULL));
    b.also = take_for_no_call;
    POLL_UNTIL(b.count == 2);
    bowline_requests_destroy(requests);
}

static void an_ingests_events_are_relayed(void) {
    const bowline_publish_options options = {.size = sizeof options, .timestamps = 1};
    bowline_publisher* publisher = joined(&options, NULL);
    const bowline_event gap = {.kind = BOWLINE_EVENT_INGEST_GAP, .first = 3, .last = 4};
    const bowline_event unknown = {.kind = 256 + BOWLINE_EVENT_INGEST_GAP};
    const bowline_event* const events[] = {&gap, &unknown, NULL};
    uint64_t number = 0;
    CHECK(bowline_publisher_send_with_ingest_events(publisher, "x", 1, events, 2, &number) == BOWLINE_MISUSE);
    CHECK(bowline_publisher_send_with_ingest_events(publisher, "x", 1, events, 3, &number) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_publisher_send_with_ingest_events(publisher, "x", 1, NULL, 1, &number) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_publisher_send_with_ingest_events(publisher, "x", 1, events, 1, &number) == BOWLINE_OK);
    CHECK(number == 1);
    POLL_UNTIL(b.count == 1);
    CHECK(has_had(&b, BOWLINE_EVENT_INGEST_GAP));
}

static void wrong_arguments_are_refused(void) {
    const char* const no_name[] = {NULL};
    const bowline_topic_position no_topic = {"a", NULL, 1, 1};
    bowline_publish_options kept = {0};
    bowline_subscribe_options read = {.size = sizeof read + 8};
    bowline_publisher* publisher = NULL;
    CHECK_REFUSED(bowline_engine_publish(NULL, "x", NULL, &publisher), BOWLINE_INVALID_ARGUMENT, "engine");
    CHECK_REFUSED(bowline_engine_publish(a.engine, NULL, NULL, &publisher), BOWLINE_INVALID_ARGUMENT, "name");
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x", NULL, NULL), BOWLINE_INVALID_ARGUMENT, "publisher");
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x.*", NULL, &publisher), BOWLINE_MISUSE, "x.*");
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x", &kept, &publisher), BOWLINE_INVALID_ARGUMENT, "`size`");
    kept = (bowline_publish_options){.size = sizeof kept, .history_bytes = SMALLEST_LOG + 1};
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x", &kept, &publisher), BOWLINE_MISUSE, "history_bytes");
    kept = (bowline_publish_options){.size = sizeof kept, .hold_for_count = 1};
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x", &kept, &publisher), BOWLINE_INVALID_ARGUMENT, "hold_for");
    kept.hold_for = no_name;
    CHECK_REFUSED(bowline_engine_publish(a.engine, "x", &kept, &publisher), BOWLINE_INVALID_ARGUMENT, "a name");
    kept = (bowline_publish_options){.size = sizeof kept, .restore_latest = 1};
    CHECK(bowline_engine_publish(a.engine, "x", &kept, &publisher) != BOWLINE_OK);
    CHECK(publisher == NULL && strstr(bowline_last_error(), "journal") != NULL);

    CHECK_REFUSED(bowline_engine_subscribe(b.engine, NULL, NULL, NULL), BOWLINE_INVALID_ARGUMENT, "pattern");
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, ">.x", NULL, NULL), BOWLINE_MISUSE, ">.x");
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "`size`");
    read = (bowline_subscribe_options){.size = sizeof read, .from = 256};
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "from");
    read = (bowline_subscribe_options){.size = sizeof read, .when_behind = 3};
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "when_behind");
    read = (bowline_subscribe_options){.size = sizeof read, .position_count = 1};
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "positions");
    read.positions = &no_topic;
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "topic");
    read = (bowline_subscribe_options){.size = sizeof read, .key_count = 1};
    CHECK_REFUSED(bowline_engine_subscribe(b.engine, "x", &read, NULL), BOWLINE_INVALID_ARGUMENT, "keys");

    CHECK_REFUSED(bowline_publisher_send(NULL, "x", 1, NULL), BOWLINE_INVALID_ARGUMENT, "publisher");
    CHECK_REFUSED(bowline_publisher_commit(NULL, NULL), BOWLINE_INVALID_ARGUMENT, "publisher");
    CHECK_REFUSED(bowline_subscription_cancel(NULL), BOWLINE_INVALID_ARGUMENT, "subscription");
    CHECK(bowline_publisher_name(NULL) == NULL && bowline_message_topic(NULL) == NULL);
    CHECK(bowline_event_topic(NULL) == NULL && bowline_held_message_key(NULL, NULL) == 0);
}

static void* from_another_thread(void* context) {
    bowline_publisher* publisher = context;
    bowline_publisher_status status = {.size = sizeof status};
    void* room = NULL;
    CHECK(bowline_publisher_send(publisher, "x", 1, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_try_claim(publisher, 1, &room) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_commit(publisher, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_abandon(publisher) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_subscribers(publisher, keep_subscriber, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_engine_subscribe(b.engine, "x", NULL, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_subscription_cancel(to_cancel) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_subscription_positions(to_cancel, keep_position, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_subscription_add_keys(to_cancel, NULL, 0, NULL) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_close(publisher) == BOWLINE_WRONG_THREAD);
    CHECK(bowline_publisher_get_status(publisher, &status) == BOWLINE_OK && status.sent == 1);
    return NULL;
}

static void calls_at_the_wrong_time_or_place_are_refused(void) {
    bowline_publisher* publisher = joined(NULL, &to_cancel);
    bowline_publisher* twin = NULL;
    uint64_t number = 1;
    void* room = NULL;
    pthread_t thread = {0};
    CHECK_REFUSED(bowline_engine_publish(a.engine, "md.x", NULL, &twin), BOWLINE_MISUSE, "already");
    CHECK_REFUSED(bowline_publisher_send(publisher, NULL, 1, NULL), BOWLINE_INVALID_ARGUMENT, "data");
    CHECK(bowline_publisher_try_claim(publisher, SIZE_MAX, &room) == BOWLINE_TOO_LARGE);
    CHECK_REFUSED(bowline_publisher_commit(publisher, &number), BOWLINE_WRONG_STATE, "no claim");
    CHECK(number == 0);
    CHECK_OK(bowline_publisher_try_claim(publisher, 1, &room));
    CHECK_OK(bowline_publisher_abandon(publisher));
    CHECK(bowline_publisher_commit(publisher, NULL) == BOWLINE_WRONG_STATE);
    CHECK_OK(bowline_publisher_try_claim(publisher, 1, &room));
    CHECK_OK(bowline_publisher_send(publisher, "x", 1, NULL));
    CHECK(bowline_publisher_commit(publisher, NULL) == BOWLINE_WRONG_STATE);

    CHECK_OK(bowline_publisher_try_claim(publisher, 0, &room));
    CHECK(pthread_create(&thread, NULL, from_another_thread, publisher) == 0 && pthread_join(thread, NULL) == 0);
    CHECK(bowline_publisher_commit(publisher, &number) == BOWLINE_OK && number == 2);

    CHECK_OK(bowline_publisher_try_claim(publisher, 1, &room));
    CHECK_OK(bowline_engine_stop(a.engine, NULL, 0));
    CHECK(bowline_publisher_commit(publisher, NULL) == BOWLINE_CLOSED);
    CHECK(bowline_publisher_send(publisher, "x", 1, NULL) == BOWLINE_CLOSED);
    CHECK(bowline_publisher_transmit(publisher) == BOWLINE_CLOSED);
    CHECK(bowline_engine_publish(a.engine, "y", NULL, &twin) == BOWLINE_CLOSED);
    CHECK(same(bowline_publisher_name(publisher), "md.x"));
}

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* walk) {
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

static void run(void (*test)(void), const char* mode) {
    start_both(mode);
    test();
    end_both();
}

static void names_are_checked_without_an_engine(void) {
    CHECK(bowline_check_topic_name("md.x") == BOWLINE_OK && bowline_check_topic_pattern("md.>") == BOWLINE_OK);
    CHECK(bowline_check_topic_name("md.>") == BOWLINE_CONFIGURATION);
    CHECK(bowline_check_topic_pattern(NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_topic_matches("md.*", "md.x") && !bowline_topic_matches("md.*", NULL));
    CHECK(bowline_symbol_key("700 ", 3) == 700 && bowline_symbol_key("a", 1) == UINT64_C(0xAF63DC4C8601EC8C));
    CHECK(bowline_symbol_key(NULL, 0) == bowline_symbol_key("", 0));
}

int main(void) {
    void (*const in_each_mode[])(void) = {every_way_of_sending_arrives,
                                          a_held_message_keeps_its_topic,
                                          handlers_may_break_jump_dawdle_and_cancel,
                                          a_subscriber_goes_on_from_its_position,
                                          a_named_subscriber_holds_the_publisher,
                                          a_batch_has_topics_and_puts_them_back,
                                          a_subscriber_changes_its_keys,
                                          a_closed_topic_delivers_what_its_sender_has_queued,
                                          collecting_unicast_leaves_topics_waiting};
    names_are_checked_without_an_engine();
    CHECK(mkdtemp(folder) != NULL);
    for (size_t i = 0; i < sizeof in_each_mode / sizeof *in_each_mode; ++i) {
        run(in_each_mode[i], "inline");
        run(in_each_mode[i], "dedicated");
    }
    run(the_owner_gets_the_topics_of_a_groups_peer, "dedicated");
    run(a_late_subscriber_gets_the_latest_of_each_key, "inline");
    run(a_hold_expires, "inline");
    run(only_stored_positions_count_as_handled, "inline");
    run(a_topics_message_is_neither_request_nor_reply, "inline");
    run(an_ingests_events_are_relayed, "inline");
    run(wrong_arguments_are_refused, "inline");
    run(calls_at_the_wrong_time_or_place_are_refused, "inline");
    run(a_slow_subscriber_gets_conflated_messages, "inline");
    run(a_batch_has_details_on_request, "inline");
    run(initial_values_are_called_complete_on_request, "inline");
    run(options_of_the_last_release_have_no_later_fields, "inline");
    setting[0] = "arrival_times";
    setting[1] = "on";
    run(messages_have_arrival_times, "inline");
    CHECK(nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
    return 0;
}
