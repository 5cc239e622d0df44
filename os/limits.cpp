#include "os/limits.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace bowline::os {

std::string descriptor_shortage(unsigned count) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return {};
    }
    // Counted without opening any: DPDK's interrupt thread aborts if it finds none left, even for a moment.
    unsigned unused = 0;
    const auto end = static_cast<int>(std::min<rlim_t>(limit.rlim_cur, std::numeric_limits<int>::max()));
    for (int fd = end - 1; fd >= 0 && unused < count; --fd) {
        unused += fcntl(fd, F_GETFD) < 0 ? 1U : 0U;
    }
    if (unused == count) {
        return {};
    }
    return "this process is running out of file descriptors (its limit is " + std::to_string(limit.rlim_cur) +
           "): raise the limit with 'ulimit -n', or LimitNOFILE= in a service";
}

std::string file_size_shortage(std::uint64_t bytes) {
    rlimit limit{};
    if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || bytes <= limit.rlim_cur) {
        return {};
    }
    return std::to_string(bytes >> 10U) + " KiB of shared memory count as a file, and this process's files may have " +
           std::to_string(limit.rlim_cur >> 10U) +
           " KiB: raise the limit with 'ulimit -f', or LimitFSIZE= in a service";
}

bool has_capability(unsigned capability) {
    __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
    return syscall(SYS_capget, &header, sets.data()) == 0 &&
           (sets.at(capability / 32).effective >> capability % 32 & 1U) != 0;
}

std::uint64_t lockable_bytes() {
    const bool capable = has_capability(CAP_IPC_LOCK);
    rlimit limit{};
    return capable || getrlimit(RLIMIT_MEMLOCK, &limit) != 0 ? std::numeric_limits<std::uint64_t>::max()
                                                             : limit.rlim_cur;
}

std::string locked_memory_shortage(std::uint64_t bytes) {
    const std::uint64_t allowed = lockable_bytes();
    if (bytes <= allowed) {
        return {};
    }
    return "it locks at least " + std::to_string(bytes >> 10U) + " KiB of memory, and this process may lock " +
           std::to_string(allowed >> 10U) +
           " KiB: grant CAP_IPC_LOCK, or lift the limit with 'ulimit -l unlimited' (LimitMEMLOCK=infinity in a "
           "service)";
}

}  // namespace bowline::os
