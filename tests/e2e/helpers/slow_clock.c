// Preloaded into a node, this becomes the engine's clock (os/injected_clock.hpp). While the first byte of the file
// $SLOW_CLOCK is '1', that clock runs 50 times slower than the machine's.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile char* map_switch(void) {
    const char* path = getenv("SLOW_CLOCK");
    const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const void* mapped = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED) {
        abort();
    }
    close(fd);
    return mapped;
}

uint64_t injected_clock_ns(void) __asm__("_ZN7bowline2os17injected_clock_nsEv");

uint64_t injected_clock_ns(void) {
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static const volatile char* is_slow;
    static uint64_t last_ns;
    static uint64_t behind_ns;

    pthread_mutex_lock(&mutex);
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const uint64_t now_ns = (uint64_t)now.tv_sec * 1000000000U + (uint64_t)now.tv_nsec;
    if (is_slow == NULL) {
        is_slow = map_switch();
    } else if (*is_slow == '1') {
        behind_ns += (now_ns - last_ns) * 49 / 50;
    }
    last_ns = now_ns;
    const uint64_t result_ns = now_ns - behind_ns;
    pthread_mutex_unlock(&mutex);
    return result_ns;
}
