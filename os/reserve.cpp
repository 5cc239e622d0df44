#include "os/reserve.hpp"

#include <cerrno>
#include <cstdint>

#include <sys/mman.h>

#include "os/limits.hpp"

namespace bowline::os {
namespace {

/// The kernel does not tell, but it refuses to discard locked pages. A length of 1 stands for a page.
bool locks_new_mappings() {
    void* const page = ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) {
        return false;
    }
    const bool is_locked = ::madvise(page, 1, MADV_DONTNEED) != 0 && errno == EINVAL;
    ::munmap(page, 1);
    return is_locked;
}

}  // namespace

void* reserve(std::size_t bytes, int protection, int flags, int fd) {
    if (!locks_new_mappings()) {
        return ::mmap(nullptr, bytes, protection, flags, fd, 0);
    }
    // A mapping that has been unlocked stays so when it grows.
    void* const page = ::mmap(nullptr, 1, protection, flags, fd, 0);
    if (page == MAP_FAILED) {
        return MAP_FAILED;
    }
    ::munlock(page, 1);
    void* const start = ::mremap(page, 1, bytes, MREMAP_MAYMOVE);
    if (start == MAP_FAILED) {
        ::munmap(page, 1);
    } else if (lockable_bytes() == UINT64_MAX) {
        ::mlock2(start, bytes, MLOCK_ONFAULT);
    }
    return start;
}

void* reserve(std::size_t bytes) {
    return reserve(bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1);
}

void lock_like_the_program(std::span<const std::byte> memory) {
    if (lockable_bytes() != UINT64_MAX && locks_new_mappings()) {
        ::mlock(memory.data(), memory.size());
    }
}

}  // namespace bowline::os
