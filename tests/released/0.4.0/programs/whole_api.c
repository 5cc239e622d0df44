/* What 0.4.0 added to the C API, and the other C programs of this directory do not use: lists of topics, and health. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/bowline.h"
#include "bowline/topic.h"
#include "bowline/topic_list.h"

#define CHECK(condition)                                                                                           \
    do {                                                                                                           \
        if (!(condition)) {                                                                                        \
            fprintf(stderr, "line %d: expected %s; last error: %s\n", __LINE__, #condition, bowline_last_error()); \
            exit(1);                                                                                               \
        }                                                                                                          \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)

static bowline_publisher* publisher;

static void on_message(void* context, const bowline_message* message) { (void)context, (void)message; }

static void on_health(void* calls, const bowline_health* health) {
    CHECK(health->size >= sizeof *health && health->device_error[0] == '\0' && health->unseen_peer_count == 0);
    CHECK(!health->has_seen_peer && !health->is_etcd_connected);
    CHECK(health->etcd_endpoint[0] == '\0' && health->etcd_error[0] == '\0');
    ++*(int*)calls;
}

static void on_node(void* is_handled, const bowline_listed_node* node) {
    CHECK(strcmp(node->name, "a") == 0 && node->state == BOWLINE_LISTED_STATE_ANSWERED && node->topic_count == 1);
    const bowline_listed_topic* topic = node->topics[0];
    CHECK(strcmp(topic->name, "md.x") == 0 && topic->epoch == bowline_publisher_epoch(publisher));
    CHECK(topic->oldest == 1 && topic->sent == 2 && topic->age_ns >= 0);
    CHECK(topic->journal == BOWLINE_LISTED_JOURNAL_NONE && topic->synced == 0 && topic->journal_bytes == 0);
    for (size_t i = 0; i < topic->subscriber_count; ++i) {
        const bowline_listed_subscriber* it = topic->subscribers[i];
        CHECK(strcmp(it->name, "a") == 0 && it->handled + it->lag == 2 && it->up && !it->holds && !it->blocks &&
              !it->replays);
        *(int*)is_handled = it->handled == 2;
    }
}

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* walk) {
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

int main(void) {
    const bowline_handler handler = {.size = sizeof handler, .on_message = on_message};
    const bowline_subscribe_options from_first = {.size = sizeof from_first, .from = BOWLINE_FROM_FIRST};
    const time_t began = time(NULL);
    char device[] = "host:/tmp/bowline-released.XXXXXX";
    char* const directory = mkdtemp(device + strlen("host:"));
    bowline_config* config = NULL;
    bowline_engine* engine = NULL;
    bowline_subscription* subscription = NULL;
    int calls = 0;

    CHECK(directory != NULL);
    CHECK_OK(bowline_config_parse("name='a'\ncontrol_socket='none'\n", "text", &config));
    CHECK_OK(bowline_config_set(config, "device", device));
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    CHECK(bowline_engine_health(engine, on_health, &calls) == BOWLINE_OK && calls == 1);

    CHECK_OK(bowline_engine_publish(engine, "other", NULL, &publisher));
    CHECK_OK(bowline_engine_publish(engine, "md.x", NULL, &publisher));
    CHECK_OK(bowline_engine_subscribe(engine, "md.x", &from_first, &subscription));
    CHECK_OK(bowline_publisher_send(publisher, "one", 3, NULL));
    CHECK_OK(bowline_publisher_send(publisher, "two", 3, NULL));
    CHECK(!bowline_engine_is_topic_list_complete(engine));
    for (int is_handled = 0; !is_handled;) {
        CHECK_OK(bowline_engine_request_topic_list(engine, "md.>"));
        do {
            CHECK(time(NULL) < began + 60);
            CHECK_OK(bowline_engine_wait(engine, 1000000, NULL));
            CHECK_OK(bowline_engine_poll(engine, &handler, 256, NULL));
        } while (!bowline_engine_is_topic_list_complete(engine));
        CHECK_OK(bowline_engine_topic_list(engine, on_node, &is_handled));
    }
    CHECK_OK(bowline_engine_stop(engine, NULL, 0));
    CHECK_OK(bowline_engine_destroy(engine));
    return nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}
