#ifndef BOWLINE_TESTS_C_NODE_H
#define BOWLINE_TESTS_C_NODE_H

/* Checks for C test programs, and a node on `host` in a folder of its own. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "bowline/bowline.h"

#define CHECK(condition)                                                                            \
    do {                                                                                            \
        if (!(condition)) {                                                                         \
            fprintf(stderr, "%s:%d: expected %s; last error: %s\n", __FILE__, __LINE__, #condition, \
                    bowline_last_error());                                                          \
            exit(1);                                                                                \
        }                                                                                           \
    } while (0)
#define CHECK_OK(call) CHECK((call) == BOWLINE_OK)

static char folder[] = "/tmp/bowline-c-XXXXXX";
static time_t began;

static inline void begin_tests(void) {
    began = time(NULL);
    CHECK(mkdtemp(folder) != NULL);
}

static inline void check_time(void) { CHECK(time(NULL) < began + 200); }

static const char* dpdk_device; /* NULL: `host` */

/* With one more setting. */
static inline bowline_engine* start_node(const char* name, const char* key, const char* value) {
    const char* const common = "control_socket = 'none'\nlog_level = 'error'\nsuspect_after = '1min'\ngive_up = '2min'";
    char host[64];
    bowline_config* config = NULL;
    bowline_engine* engine = NULL;
    snprintf(host, sizeof host, "host:%s/group", folder);
    CHECK_OK(bowline_config_parse(common, "test", &config));
    CHECK_OK(bowline_config_set(config, "name", name));
    CHECK_OK(bowline_config_set(config, "device", dpdk_device != NULL ? dpdk_device : host));
    CHECK_OK(bowline_config_set(config, key, value));
    if (dpdk_device != NULL) {
        CHECK_OK(bowline_config_set(config, "address", "10.77.0.1/16"));
        CHECK_OK(bowline_config_set(config, "peer", "b=10.77.0.2"));
        CHECK_OK(bowline_config_set(config, "hugepages", "off"));
    }
    CHECK_OK(bowline_engine_start(config, &engine));
    bowline_config_destroy(config);
    return engine;
}

static inline int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* walk) {
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

static inline void end_tests(void) { CHECK(nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0); }

#endif
