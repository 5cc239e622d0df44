/* A world from C: a node greets another at each of its starts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bowline/testing.h"

#define CHECK(condition) check(condition, __LINE__)

static void check(int holds, int line) {
    if (!holds) {
        fprintf(stderr, "line %d has failed: %s\n", line, bowline_last_error());
        exit(1);
    }
}

struct node {
    const char* name;
    const char* other;
    bowline_engine* engine;
    int messages;
};

static void start(void* context) {
    struct node* node = context;
    bowline_config* config = NULL;
    bowline_peer* peer = NULL;
    CHECK(bowline_config_create(&config) == BOWLINE_OK);
    CHECK(bowline_config_set(config, "name", node->name) == BOWLINE_OK);
    CHECK(bowline_config_set(config, "device", "host") == BOWLINE_OK);
    CHECK(bowline_engine_start(config, &node->engine) == BOWLINE_OK);
    bowline_config_destroy(config);
    CHECK(bowline_engine_peer(node->engine, node->other, &peer) == BOWLINE_OK);
    CHECK(bowline_peer_send(peer, "hello", 5, NULL) == BOWLINE_OK);
}

static void on_message(void* context, const bowline_message* message) {
    ((struct node*)context)->messages += message->length == 5;
}

static void step(void* context) {
    struct node* node = context;
    const bowline_handler handler = {.size = sizeof handler, .context = node, .on_message = on_message};
    CHECK(bowline_engine_wait(node->engine, -1, NULL) == BOWLINE_OK);
    CHECK(bowline_engine_poll(node->engine, &handler, 256, NULL) == BOWLINE_OK);
}

static void poll_until_failure(void* context) {
    struct node* node = context;
    const bowline_handler handler = {.size = sizeof handler, .context = node, .on_message = on_message};
    while (bowline_engine_poll(node->engine, &handler, 256, NULL) == BOWLINE_OK) {
    }
    CHECK(strstr(bowline_last_error(), "has crashed") != NULL);
}

static void end(void* context) { CHECK(bowline_engine_destroy(((struct node*)context)->engine) == BOWLINE_OK); }

static int has_two(void* context) { return ((struct node*)context)->messages == 2; }

int main(void) {
    const int64_t second = 1000000000;
    struct node nodes[2] = {{"a", "b", NULL, 0}, {"b", "a", NULL, 0}};
    bowline_world* world = NULL;
    int is_met = 0;
    CHECK(bowline_world_create(7, &world) == BOWLINE_OK);
    for (int i = 0; i < 2; ++i) {
        const bowline_program program = {sizeof program, &nodes[i], start, step, end};
        CHECK(bowline_world_start(world, nodes[i].name, &program) == BOWLINE_OK);
    }
    CHECK(bowline_world_run_until(world, has_two, &nodes[1], second, &is_met) == BOWLINE_OK && !is_met);
    CHECK(bowline_system_time_ns() == 1893456001 * second);
    CHECK(bowline_world_crash(world, "a") == BOWLINE_OK && bowline_world_restart(world, "a") == BOWLINE_OK);
    CHECK(bowline_world_run_until(world, has_two, &nodes[1], 5 * second, &is_met) == BOWLINE_OK && is_met);

    const char* const only_a[] = {"a"};
    bowline_fault_spec crash = {
        .size = sizeof crash, .kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = only_a, .nodes_count = 1};
    const bowline_open_fault* open = NULL;
    const bowline_program looping = {sizeof looping, &nodes[0], start, poll_until_failure, end};
    CHECK(bowline_world_stop(world, "a") == BOWLINE_OK && bowline_world_start(world, "a", &looping) == BOWLINE_OK);
    CHECK(bowline_world_begin_fault(world, &crash, NULL) == BOWLINE_OK);
    CHECK(bowline_world_run_for(world, second) == BOWLINE_OK);
    CHECK(strstr(bowline_world_report(world), "a is down") != NULL);
    CHECK(bowline_world_next_fault(world, 0, &open) == BOWLINE_OK && strcmp(open->fault->nodes[0], "a") == 0);
    CHECK(bowline_world_next_fault(world, open->id, &open) == BOWLINE_OK && open == NULL);

    const bowline_random_faults released = {.size = offsetof(bowline_random_faults, staying), .staying = 99};
    CHECK(bowline_world_start_random_faults(world, &released) == BOWLINE_OK);
    crash.nodes = NULL;
    CHECK(bowline_world_begin_fault(world, &crash, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_begin_fault(world, NULL, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_store_write(world, "a", "key", NULL, 1, &is_met) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_store_sync(world, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_ctl(world, "b", "{}", NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(!bowline_world_has_crashed(NULL));
    CHECK(bowline_world_heal(NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_pause(world, NULL) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_start(world, "c", &(bowline_program){0}) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_start_random_faults(world, &(bowline_random_faults){0}) == BOWLINE_INVALID_ARGUMENT);
    CHECK(bowline_world_start_random_faults(world, NULL) == BOWLINE_OK);
    CHECK(bowline_world_fail(world, "enough") == BOWLINE_OK);
    CHECK(bowline_world_run_for(world, second) == BOWLINE_WRONG_STATE);
    CHECK(bowline_world_destroy(world) == BOWLINE_OK);
    return 0;
}
