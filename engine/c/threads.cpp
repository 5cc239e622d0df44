// Handing an engine to another thread, and waking its thread from another.
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>

#include "engine/c/handler.hpp"
#include "engine/c/handles.hpp"
#include "engine/threads/alarm.hpp"

using bowline::c_abi::check_outside_handler;
using bowline::c_abi::fail;
using bowline::c_abi::guarded;
using bowline::detail::Access;
using bowline::engine::Alarm;

/// Thread: any. It shares what it touches, and so may outlive the engine.
struct bowline_waker {  // NOLINT(readability-identifier-naming): named by the C API
    std::shared_ptr<Alarm> alarm;
    std::shared_ptr<Alarm> owners_alarm;
    std::shared_ptr<std::atomic<bool>> is_stop_requested;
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

bowline_status open_waker(const bowline_engine& engine, const std::shared_ptr<Alarm>& alarm, bowline_waker** waker) {
    BOWLINE_RETURN_UNLESS_OK(check_own_process());
    return guarded([&] {
        *waker = new bowline_waker{alarm, Access::state(engine.engine).owner.alarm, engine.is_stop_requested};
        return BOWLINE_OK;
    });
}

/// Like room for a refused send, this makes a poll due without giving it an item.
void wake(Alarm& alarm) {
    alarm.note_room();
    alarm.ring();
}

}  // namespace

extern "C" {

bowline_status bowline_engine_detach(bowline_engine* engine) {
    BOWLINE_RETURN_IF_NULL(engine);
    bowline::c_abi::notice_jump(engine->owner, __builtin_frame_address(0));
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
    return open_waker(*engine, Access::state(engine->engine).owner.alarm, waker);
}

bowline_status bowline_group_open_waker(bowline_group* group, bowline_waker** waker) {
    BOWLINE_RETURN_IF_NULL(waker);
    *waker = nullptr;
    BOWLINE_RETURN_IF_NULL(group);
    return open_waker(*group->poller.engine, group->alarm, waker);
}

void bowline_waker_wake(const bowline_waker* waker) {
    if (waker != nullptr && !bowline::detail::is_inherited()) {
        wake(*waker->alarm);
    }
}

void bowline_waker_request_stop(const bowline_waker* waker) {
    if (waker != nullptr && !bowline::detail::is_inherited()) {
        *waker->is_stop_requested = true;
        wake(*waker->owners_alarm);
        wake(*waker->alarm);
    }
}

void bowline_waker_close(bowline_waker* waker) {
    if (!bowline::detail::is_inherited()) {
        delete waker;
    }
}

}  // extern "C"
