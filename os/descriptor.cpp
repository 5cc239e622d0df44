#include "os/descriptor.hpp"

#include <cerrno>
#include <mutex>
#include <set>
#include <system_error>

#include <pthread.h>
#include <unistd.h>

namespace bowline::os {
namespace {

struct Registry {
    std::mutex mutex;  // held across fork()
    std::set<int> all;
    std::uint32_t generation = 1;  // grows in a forked child
};

Registry& registry();

void close_in_child() {
    for (const int fd : std::exchange(registry().all, {})) {
        ::close(fd);
    }
    ++registry().generation;
    registry().mutex.unlock();
}

Registry& registry() {
    static auto* const open = [] {  // never destroyed: an engine may outlive static destruction
        pthread_atfork([] { registry().mutex.lock(); }, [] { registry().mutex.unlock(); }, close_in_child);
        return new Registry;
    }();
    return *open;
}

}  // namespace

Descriptor::Descriptor(int fd, InChild in_child) {
    if (fd >= 0 && in_child == InChild::closed) {
        const int error = errno;
        Descriptor unless_registered(fd, InChild::kept);
        const std::lock_guard lock(registry().mutex);
        registry().all.insert(fd);
        generation_ = registry().generation;
        unless_registered.fd_ = -1;
        errno = error;
    }
    fd_ = fd;
}

Descriptor& Descriptor::operator=(Descriptor&& other) noexcept {
    if (this != &other) {
        reset();
        fd_ = std::exchange(other.fd_, -1);
        generation_ = other.generation_;
    }
    return *this;
}

void Descriptor::reset() noexcept {
    const int fd = std::exchange(fd_, -1);
    if (fd < 0) {
        return;
    }
    const int error = errno;
    if (generation_ == 0) {
        ::close(fd);
    } else if (const std::lock_guard lock(registry().mutex); generation_ == registry().generation) {
        registry().all.erase(fd);
        ::close(fd);
    }
    errno = error;
}

void close_in_children(int fd) {
    if (fd >= 0) {
        const std::lock_guard lock(registry().mutex);
        registry().all.insert(fd);
    }
}

void leave_to_children(int fd) {
    const std::lock_guard lock(registry().mutex);
    registry().all.erase(fd);
}

std::string explain_errno(int error) {
    const std::string text = std::generic_category().message(error);
    switch (error) {
        case EMFILE:
        case ETOOMANYREFS:
            return text + "; each neighbour takes a descriptor: raise the limit (ulimit -n)";
        case ENOMEM:
            return text + "; raise the limit (ulimit -v, vm.max_map_count, the container's)";
        case EFBIG:
            return text + "; shared memory counts as a file: raise the limit (ulimit -f)";
        default:
            return text + advice_on_disk(error);
    }
}

std::string advice_on_disk(int error) {
    switch (error) {
        case EROFS:
            return "; if it should not be read-only, check the disk and the kernel's log, and mount it again; "
                   "otherwise choose another folder";
        case EIO:
        case EUCLEAN:
            return "; check the disk and the kernel's log";
        case EDQUOT:
            return "; make room on that file system, or raise this user's quota";
        default:
            return "";
    }
}

std::string explain_file_errno(int error) {
    const std::string text = std::generic_category().message(error);
    switch (error) {
        case ENOSPC:
            return text + "; make room on that file system";
        case EFBIG:
            return text + "; raise the limit on a file's size (ulimit -f)";
        case EMFILE:
            return text + "; raise the limit on descriptors (ulimit -n)";
        default:
            return text + advice_on_disk(error);
    }
}

}  // namespace bowline::os
