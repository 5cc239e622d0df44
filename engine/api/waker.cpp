#include "bowline/waker.hpp"

#include <atomic>
#include <memory>
#include <new>

#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "engine/threads/alarm.hpp"
#include "os/memory_limit.hpp"

namespace bowline {

/// It shares what it touches, and so may outlive the engine.
struct detail::WakerState {
    std::shared_ptr<engine::Alarm> alarm;
    std::shared_ptr<engine::Alarm> owners_alarm;
    std::shared_ptr<std::atomic<bool>> is_stop_requested;
};

namespace {

std::shared_ptr<const detail::WakerState> make_waker_state(const detail::EngineState& state,
                                                           const std::shared_ptr<engine::Alarm>& alarm) {
    return std::make_shared<detail::WakerState>(
        detail::WakerState{alarm, state.owner.alarm, state.stop_request.is_made_by_waker});
}

/// Like room for a refused send, this gives the poll no item.
void make_poll_due(engine::Alarm& alarm) {
    alarm.note_room();
    alarm.ring();
}

}  // namespace

Result<Waker> Engine::open_waker() const try {
    BOWLINE_TRY(detail::check_handle(state_.get()));
    return Waker(make_waker_state(*state_, state_->owner.alarm));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<Waker> PeerGroup::open_waker() const try {
    BOWLINE_TRY(detail::check_handle(group_ != nullptr ? group_->engine.get() : nullptr));
    return Waker(make_waker_state(*group_->engine, group_->alarm));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

void Waker::wake() const noexcept {
    if (state_ != nullptr && !detail::is_inherited()) {
        make_poll_due(*state_->alarm);
    }
}

void Waker::request_stop() const noexcept {
    if (state_ != nullptr && !detail::is_inherited()) {
        *state_->is_stop_requested = true;
        make_poll_due(*state_->owners_alarm);
        make_poll_due(*state_->alarm);
    }
}

}  // namespace bowline
