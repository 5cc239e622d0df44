/* What a program that only uses `host` costs. A program of its own, so that no test library counts. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bowline/bowline.h"

#define PRIVATE_KIB_MOST 4096

/* What no other process can share: Anonymous of smaps_rollup, which includes the libraries' relocated pages. */
static long private_kib(void) {
    FILE* const file = fopen("/proc/self/smaps_rollup", "re");
    char line[256];
    long kib = -1;
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        kib = strncmp(line, "Anonymous:", 10) == 0 ? strtol(line + 10, NULL, 10) : kib;
    }
    if (file != NULL) {
        fclose(file);
    }
    return kib;
}

static int remove_entry(const char* path, const struct stat* status, int kind, struct FTW* place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

int main(void) {
    char device[] = "host:/tmp/bowline-footprint.XXXXXX";
    char* const folder = mkdtemp(device + strlen("host:"));
    bowline_config* config = NULL;
    bowline_engine* engine = NULL;
    if (folder == NULL || bowline_config_create(&config) != BOWLINE_OK ||
        bowline_config_set(config, "name", "footprint") != BOWLINE_OK ||
        bowline_config_set(config, "device", device) != BOWLINE_OK ||
        bowline_config_set(config, "address", "10.0.0.1/24") != BOWLINE_OK ||
        bowline_config_set(config, "peer", "b=10.0.0.2") != BOWLINE_OK ||
        bowline_engine_start(config, &engine) != BOWLINE_OK) {
        fprintf(stderr, "no start: %s\n", bowline_last_error());
        return 1;
    }
    const double cpu_ms = 1e3 * (double)clock() / CLOCKS_PER_SEC;
    const long kib = private_kib();
    printf("started after %.1f ms of CPU time, with %ld KiB of private memory\n", cpu_ms, kib);
    bowline_engine_destroy(engine);
    bowline_config_destroy(config);
    nftw(folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
    return kib > 0 && kib <= PRIVATE_KIB_MOST ? 0 : 1;
}
