// For LD_PRELOAD. Delays each change of the XDP program's tables, as a busy machine may.
#include <linux/bpf.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

int bpf_map_update_elem(int fd, const void* key, const void* value, uint64_t flags) {
    static _Thread_local union bpf_attr change;  // the kernel insists that the rest is zero
    change.map_fd = (uint32_t)fd;
    change.key = (uintptr_t)key;
    change.value = (uintptr_t)value;
    change.flags = flags;
    dprintf(STDERR_FILENO, "the filter is slow\n");
    usleep(400000);
    return (int)syscall(SYS_bpf, BPF_MAP_UPDATE_ELEM, &change, sizeof change);
}
