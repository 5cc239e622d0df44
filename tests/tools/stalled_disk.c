/* For LD_PRELOAD. While the file "stall" exists in the working directory, calls on files below a directory named "slow"
 * wait, and create the file "stalled" to say so. While the file "broken" exists, syncing those files fails. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_affected(int fd, const char* signal_file) {
    char link[32];
    char path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return access(signal_file, F_OK) == 0 && readlink(link, path, sizeof path - 1) > 0 &&
           strstr(path, "/slow/") != NULL;
}

static int after_stall(int fd) {
    while (is_affected(fd, "stall")) {
        close(creat("stalled", 0600));
        usleep(5000);
    }
    return fd;
}

static int sync_with(long call, int fd) {
    if (is_affected(fd, "broken")) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(call, after_stall(fd));
}

int fdatasync(int fd) { return sync_with(SYS_fdatasync, fd); }

int syncfs(int fd) { return sync_with(SYS_syncfs, fd); }

ssize_t read(int fd, void* bytes, size_t size) { return syscall(SYS_read, after_stall(fd), bytes, size); }

ssize_t write(int fd, const void* bytes, size_t size) { return syscall(SYS_write, after_stall(fd), bytes, size); }

ssize_t pwrite64(int fd, const void* bytes, size_t size, off64_t at) {
    return syscall(SYS_pwrite64, after_stall(fd), bytes, size, at);
}

size_t fwrite(const void* items, size_t size, size_t count, FILE* file) {
    after_stall(fileno(file));
    flockfile(file);
    const size_t written = (fwrite_unlocked)(items, size, count, file);
    funlockfile(file);
    return written;
}

/* Nothing is in the kernel's cache. */
ssize_t preadv64v2(int fd, const struct iovec* pieces, int count, off64_t at, int flags) {
    if ((flags & RWF_NOWAIT) != 0) {
        errno = EAGAIN;
        return -1;
    }
    return preadv2(after_stall(fd), pieces, count, at, flags);
}
