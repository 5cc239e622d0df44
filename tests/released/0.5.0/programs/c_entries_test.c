/* Tests batch entries, batch sends with keys, and the subscription that a message belongs to, from a C program. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "bowline/batch.h"
#include "bowline/bowline.h"
#include "bowline/topic.h"
#include "c_node.h"

static bowline_engine* engine;
static bowline_subscription* to_cancel;
static bowline_held_message* held;
static uint64_t subscriptions[8]; /* of the messages, in order */
static size_t received;

static void on_message(void* context, const bowline_message* message) {
    (void)context;
    subscriptions[received++] = bowline_message_subscription(message);
    if (to_cancel != NULL) {
        CHECK_OK(bowline_message_hold(message, &held));
        CHECK_OK(bowline_subscription_cancel(to_cancel));
        to_cancel = NULL;
    }
}

static void poll_until(size_t count) {
    const bowline_handler handler = {sizeof handler, NULL, on_message, NULL};
    for (; received < count; check_time()) {
        CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
    }
}

static void test_the_subscription_of_a_message(void) {
    bowline_subscription* narrow = NULL;
    bowline_subscription* wide = NULL;
    bowline_publisher* both = NULL;
    bowline_publisher* one = NULL;
    bowline_peer* self = NULL;
    engine = start_node("a", "mode", "inline");
    CHECK_OK(bowline_engine_subscribe(engine, "md.both", NULL, &narrow));
    CHECK_OK(bowline_engine_subscribe(engine, "md.>", NULL, &wide));
    const uint64_t narrow_id = bowline_subscription_id(narrow);
    const uint64_t wide_id = bowline_subscription_id(wide);
    CHECK(narrow_id != 0 && wide_id != 0 && narrow_id != wide_id && bowline_subscription_id(NULL) == 0);
    CHECK_OK(bowline_engine_publish(engine, "md.both", NULL, &both));
    CHECK_OK(bowline_engine_publish(engine, "md.one", NULL, &one));
    CHECK_OK(bowline_engine_peer(engine, "a", &self));

    CHECK_OK(bowline_peer_send(self, "x", 1, NULL));
    poll_until(1);
    CHECK_OK(bowline_publisher_send(one, "x", 1, NULL));
    poll_until(2);
    to_cancel = narrow;
    CHECK_OK(bowline_publisher_send(both, "x", 1, NULL));
    CHECK_OK(bowline_publisher_send(both, "x", 1, NULL));
    poll_until(4);
    CHECK_OK(bowline_publisher_send(both, "x", 1, NULL));
    poll_until(5);
    CHECK(subscriptions[0] == 0 && subscriptions[1] == wide_id && subscriptions[2] == narrow_id);
    CHECK(subscriptions[3] == narrow_id || subscriptions[3] == wide_id); /* a slow poll ends early */
    CHECK(subscriptions[4] == wide_id);
    CHECK(bowline_held_message_subscription(held) == narrow_id && bowline_held_message_subscription(NULL) == 0);
    CHECK(bowline_message_subscription(NULL) == 0);
    CHECK_OK(bowline_held_message_release(held));
    CHECK_OK(bowline_engine_destroy(engine));
}

/* Collects or polls until the batch has that many items. */
static bowline_batch_content take(bowline_batch* batch, int collects, size_t items) {
    bowline_batch_content content = {.size = sizeof content};
    for (size_t count = 0; items > 0; items -= count) {
        check_time();
        CHECK_OK(collects ? bowline_engine_collect(engine, batch, items, &count)
                          : bowline_engine_poll(engine, bowline_batch_handler(batch), items, &count));
    }
    CHECK_OK(bowline_batch_take(batch, &content));
    CHECK(content.items == NULL && content.detail_count == 0 && content.entry_size == sizeof(bowline_batch_entry));
    return content;
}

static void test_entries_and_keyed_batches(int collects) {
    const bowline_publish_options options = {.size = sizeof options, .keys_max = 2, .timestamps = 1};
    const uint64_t keys[] = {0, 7, 0, 9};
    const size_t lengths[] = {1, 2, 3, 1};
    bowline_subscription* subscription = NULL;
    bowline_publisher* topic = NULL;
    bowline_peer* self = NULL;
    bowline_batch* batch = NULL;
    size_t accepted = 0;
    uint64_t last = 0;
    engine = start_node("a", "arrival_times", "on");
    CHECK_OK(bowline_engine_peer(engine, "a", &self));
    CHECK_OK(bowline_batch_create(&batch));
    CHECK_OK(bowline_batch_enable_entries(batch));
    CHECK_OK(bowline_batch_enable_details(batch));
    CHECK_OK(bowline_engine_subscribe(engine, "md", NULL, &subscription));
    CHECK_OK(bowline_engine_publish(engine, "md", &options, &topic));
    for (int seen = 0; seen < 2;) {
        const bowline_batch_entry event = *take(batch, collects, 1).entries;
        if (event.kind == BOWLINE_EVENT_TOPIC_STARTED || event.kind == BOWLINE_EVENT_SUBSCRIBER_JOINED) {
            CHECK(event.peer == self && event.first == 1 && strcmp(bowline_batch_topic(batch, event.topic), "md") == 0);
            CHECK(event.kind != BOWLINE_EVENT_TOPIC_STARTED || event.last == bowline_publisher_epoch(topic));
            ++seen;
        }
    }

    CHECK(bowline_publisher_send_keyed_batch(topic, NULL, "a", lengths, 1, &accepted, &last) ==
          BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_publisher_send_keyed_batch(topic, keys, "abbcccd", lengths, 4, &accepted, &last) ==
          BOWLINE_TOO_MANY_KEYS);
    CHECK(accepted == 3 && last == 3);
    CHECK_OK(bowline_publisher_send(topic, "e", 1, NULL));
    bowline_batch_content content = take(batch, collects, 4);
    CHECK(content.count == 4 && content.length == 7 && memcmp(content.payloads, "abbccce", 7) == 0);
    for (size_t i = 0, offset = 0; i < 4; offset += lengths[i++]) {
        const bowline_batch_entry* const entry = &content.entries[i];
        CHECK(entry->kind == BOWLINE_BATCH_MESSAGE && entry->peer == self && entry->first == i + 1 &&
              entry->last == i + 1);
        CHECK(entry->offset == offset && entry->length == lengths[i]);
        CHECK(entry->flags == (i < 3 ? BOWLINE_BATCH_KEYED : 0) && entry->key == (i < 3 ? keys[i] : 0));
        CHECK(entry->epoch == bowline_publisher_epoch(topic) &&
              strcmp(bowline_batch_topic(batch, entry->topic), "md") == 0);
        CHECK(entry->subscription == bowline_subscription_id(subscription) && entry->submitter == 0);
        CHECK(entry->send_time_ns != 0 && entry->arrival_time_ns != 0);
    }

    CHECK_OK(bowline_peer_send(self, "hi", 2, NULL));
    content = take(batch, collects, 1);
    const bowline_batch_entry* const unicast = content.entries;
    CHECK(unicast->kind == BOWLINE_BATCH_MESSAGE && unicast->first == 1 && unicast->length == 2 &&
          unicast->offset == 0);
    CHECK(unicast->topic == 0 && unicast->epoch == 0 && unicast->subscription == 0 && unicast->flags == 0);
    bowline_batch_destroy(batch);
    CHECK_OK(bowline_engine_destroy(engine));
}

static void test_a_batch_keeps_its_items_and_older_structs_their_size(void) {
    bowline_batch_content content = {.size = offsetof(bowline_batch_content, entries), .entry_size = 1};
    bowline_batch* batch = NULL;
    bowline_peer* self = NULL;
    engine = start_node("a", "mode", "inline");
    CHECK_OK(bowline_engine_peer(engine, "a", &self));
    CHECK_OK(bowline_peer_send(self, "x", 1, NULL));
    CHECK_OK(bowline_batch_create(&batch));
    for (size_t count = 0; count == 0; check_time()) {
        CHECK_OK(bowline_engine_collect(engine, batch, 1, &count));
    }
    CHECK(bowline_batch_enable_entries(batch) == BOWLINE_WRONG_STATE);
    CHECK_OK(bowline_batch_take(batch, &content));
    CHECK(content.count == 1 && content.items != NULL && content.entry_size == 1);
    CHECK_OK(bowline_batch_enable_entries(batch));
    CHECK(bowline_batch_enable_entries(NULL) == BOWLINE_INVALID_ARGUMENT);
    bowline_batch_destroy(batch);
    CHECK_OK(bowline_engine_destroy(engine));
}

int main(void) {
    begin_tests();
    test_the_subscription_of_a_message();
    test_entries_and_keyed_batches(0);
    test_entries_and_keyed_batches(1);
    test_a_batch_keeps_its_items_and_older_structs_their_size();
    end_tests();
    return 0;
}
