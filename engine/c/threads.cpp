// Handing an engine to another thread, and waking its thread from another.
#include <atomic>
#include <cstddef>
#include <string>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "processor/processor.hpp"

using bowline::c_abi::check_outside_handler;
using bowline::c_abi::fail;
using bowline::c_abi::guarded;
using bowline::detail::Access;

struct bowline_waker {  // NOLINT(readability-identifier-naming): named by the C API
    bowline::Waker waker;
};

namespace {

bowline_status check_own_process() {
    return bowline::detail::is_inherited() ? fail(BOWLINE_WRONG_PROCESS, bowline::detail::kInheritedEngine)
                                           : BOWLINE_OK;
}

bowline_status check_no_group(const bowline_engine& engine) {
    const std::size_t groups = engine.peer_groups.load(std::memory_order_acquire);
    return groups == 0 ? BOWLINE_OK
                       : fail(BOWLINE_WRONG_STATE, std::to_string(groups) +
                                                       " groups are open: their threads must close them before the "
                                                       "engine changes its owner");
}

template <typename Polled>
bowline_status open_waker(const Polled& polled, bowline_waker** waker) {
    return guarded([&] {
        const bowline::Result<bowline::Waker> opened = polled.open_waker();
        BOWLINE_RETURN_UNLESS_OK(bowline::c_abi::status_of(opened));
        *waker = new bowline_waker{*opened};
        return BOWLINE_OK;
    });
}

}  // namespace

extern "C" {

bowline_status bowline_engine_detach(bowline_engine* engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    bowline::c_abi::notice_jump(engine->owner, BOWLINE_CALL_FRAME());
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_outside_handler(engine->owner));
        BOWLINE_RETURN_UNLESS_OK(check_no_group(*engine));
        engine->handover.detach();
        return BOWLINE_OK;
    });
}

bowline_status bowline_engine_attach(bowline_engine* engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_UNLESS_OK(check_own_process());
    return guarded([&] {
        if (Access::pointer(engine->engine)->owner.shared_thread().load() == bowline::detail::thread_token()) {
            return BOWLINE_OK;
        }
        BOWLINE_RETURN_UNLESS_OK(check_no_group(*engine));
        return engine->handover.attach()
                   ? BOWLINE_OK
                   : fail(BOWLINE_WRONG_THREAD, "another thread owns this engine: that thread must detach it first");
    });
}

bowline_status bowline_engine_open_waker(bowline_engine* engine, bowline_waker** waker) {
    BOWLINE_RETURN_IF_NULL(waker);
    *waker = nullptr;
    BOWLINE_RETURN_IF_NULL(engine);
    return open_waker(engine->engine, waker);
}

bowline_status bowline_group_open_waker(bowline_group* group, bowline_waker** waker) {
    BOWLINE_RETURN_IF_NULL(waker);
    *waker = nullptr;
    BOWLINE_RETURN_IF_NULL(group);
    return open_waker(group->group, waker);
}

void bowline_waker_wake(const bowline_waker* waker) {
    if (waker != nullptr) {
        waker->waker.wake();
    }
}

void bowline_waker_request_stop(const bowline_waker* waker) {
    if (waker != nullptr) {
        waker->waker.request_stop();
    }
}

void bowline_waker_close(bowline_waker* waker) {
    if (!bowline::detail::is_inherited()) {
        delete waker;
    }
}

}  // extern "C"
