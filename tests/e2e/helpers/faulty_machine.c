// Preloaded into a node, to stand in for faults that a test cannot safely arrange. $FAULT names one:
//   hugetlb  a cgroup's limit of 0: huge pages can be mapped, but not allocated or touched
//   close    a driver that never returns from closing its device
//   memory   only the main thread gets small blocks from `new`, while the file $FAULT_FILE exists
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_fault(const char* name) {
    const char* fault = getenv("FAULT");
    return fault != NULL && strcmp(fault, name) == 0;
}

// A file that cannot grow plays the huge one: allocating fails, and touching a page raises SIGBUS.
int memfd_create(const char* name, unsigned flags) {
    if (!is_fault("hugetlb") || (flags & MFD_HUGETLB) == 0) {
        return (int)syscall(SYS_memfd_create, name, flags);
    }
    const int fd = (int)syscall(SYS_memfd_create, name, MFD_ALLOW_SEALING);
    fcntl(fd, F_ADD_SEALS, F_SEAL_GROW);
    return fd;
}

int ftruncate64(int fd, off64_t length) {
    return fcntl(fd, F_GET_SEALS) == F_SEAL_GROW ? 0 : (int)syscall(SYS_ftruncate, fd, length);
}

int rte_vdev_uninit(const char* name) {
    while (is_fault("close")) {
        pause();
    }
    int (*real)(const char*) = dlsym(RTLD_NEXT, "rte_vdev_uninit");
    return real(name);
}

// The real operator new throws std::bad_alloc when it is asked for too much.
void* operator_new(size_t bytes) __asm__("_Znwm");
void* operator_new(size_t bytes) {
    static _Thread_local void* (*real)(size_t);
    real = real != NULL ? real : (void* (*)(size_t))dlsym(RTLD_NEXT, "_Znwm");
    const int is_refused =
        bytes < 8192 && is_fault("memory") && gettid() != getpid() && access(getenv("FAULT_FILE"), F_OK) == 0;
    return real(is_refused ? SIZE_MAX : bytes);
}
