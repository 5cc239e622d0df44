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
};

Registry& registry();

void close_in_child() {
    for (const int fd : std::exchange(registry().all, {})) {
        ::close(fd);
    }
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

Descriptor::Descriptor(int fd) : fd_(fd) {
    if (fd_ >= 0) {
        const std::lock_guard lock(registry().mutex);
        registry().all.insert(fd_);
    }
}

Descriptor::~Descriptor() {
    if (fd_ >= 0) {
        const std::lock_guard lock(registry().mutex);
        if (registry().all.erase(fd_) != 0) {
            ::close(fd_);
        }
    }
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
            return text;
    }
}

}  // namespace bowline::os
