#include "engine/api/ownership.hpp"

#include <mutex>
#include <string>

#include <pthread.h>
#include <sys/mman.h>

#include "dataplane/dpdk/eal/eal.hpp"

namespace bowline::detail {

constinit ProcessMark process_mark{};

namespace {
std::atomic<bool> was_marked{false};  // unlike the mark, a child inherits this
}  // namespace

Result<void> mark_process() {
    if (was_marked && is_inherited() && dataplane::dpdk::eal_running()) {
        return Error{Error::Kind::misuse,
                     "this process was forked from one that had started an engine, and DPDK does not survive fork(): "
                     "fork before the first engine starts, or exec (in Python, use the \"spawn\" start method)"};
    }
    static std::once_flag once;
    std::call_once(once, [] {
        // The kernel also covers _Fork() and clone(), which run no handlers. Before Linux 4.14 a handler has to do.
        if (madvise(&process_mark, sizeof process_mark, MADV_WIPEONFORK) != 0) {
            pthread_atfork(nullptr, nullptr, [] { process_mark.value.store(0, std::memory_order_relaxed); });
        }
    });
    process_mark.value.store(1, std::memory_order_relaxed);
    was_marked = true;
    return {};
}

Error not_owner_error(std::string_view what) {
    return {Error::Kind::misuse, is_inherited() ? std::string(kInheritedEngine)
                                                : "called from a thread that does not own this " + std::string(what)};
}

}  // namespace bowline::detail
