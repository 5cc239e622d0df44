#include "engine/api/ownership.hpp"

#include <mutex>
#include <string>

#include <pthread.h>
#include <sys/mman.h>

namespace bowline::detail {

constinit ProcessMark process_mark{};

namespace {
std::atomic<std::size_t> engines{0};  // unlike the mark, a child inherits this
}  // namespace

EngineCount::EngineCount() { ++engines; }
EngineCount::~EngineCount() { --engines; }

Result<void> mark_process() {
    // With the mark set, the handles of the parent's engines would pass for this process's own.
    if (engines != 0 && is_inherited()) {
        return Error{Error::Kind::misuse,
                     "this process was forked from one that had started an engine, which does not survive fork(): "
                     "fork before the first engine starts, or exec (in Python, use the \"spawn\" start method)"};
    }
    static std::once_flag once;
    std::call_once(once, [] {
        // The kernel also covers _Fork() and clone(), which run no handlers. The handler is for Linux before 4.14,
        // and for qemu-user, which accepts the advice and ignores it.
        madvise(&process_mark, sizeof process_mark, MADV_WIPEONFORK);
        pthread_atfork(nullptr, nullptr, [] { process_mark.value.store(0, std::memory_order_relaxed); });
    });
    process_mark.value.store(1, std::memory_order_relaxed);
    return {};
}

Error not_owner_error(std::string_view what) {
    return {Error::Kind::misuse, is_inherited() ? std::string(kInheritedEngine)
                                                : "called from a thread that does not own this " + std::string(what) +
                                                      ": make this call on the thread that polls it"};
}

}  // namespace bowline::detail
