#include "engine/threads/control_thread.hpp"

#include <utility>

#include "engine/control/control_step.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

ControlThread::ControlThread(control::View view, Channels& channels, const Clock& clock, control::LogSink log,
                             SimulatedMachine* machine)
    : task_({.machine = machine}, {}),
      shared_(channels, std::move(view)),
      activity_(channels.activity),
      clock_(clock),
      log_(std::move(log)) {}

ControlThread::~ControlThread() { join(); }

void ControlThread::start(ControlParts parts, std::function<void()> on_failure) {
    on_failure_ = std::move(on_failure);
    step_ = std::make_unique<ControlStep>(std::move(parts), shared_);
    task_.start([this] { return step(); });
}

void ControlThread::join() {
    if (task_.is_running()) {
        task_.end();
        os::try_allocating([this] { finish(); });
    }
}

bool ControlThread::step_if_simulated() {
    if (!task_.is_simulated()) {
        return false;
    }
    task_.take_step();
    wake();  // so that the simulation learns of the next pause
    return true;
}

Task::Pause ControlThread::step() {
    task_.alarm().disarm();
    if (!os::has_spare_memory()) {
        return {protocol::Duration::ms(os::kMemoryPause.count()), true};
    }
    if (has_failed()) {
        finish();
        task_.alarm().arm();
        return {Task::kLongPause};
    }
    const protocol::Time now = clock_.now();
    Task::Pause pause;
    if (!os::try_allocating([&] {
            if (!step_->step(now)) {
                task_.alarm().arm();
                pause.most = step_->idle_time(now);
            }
        })) {
        fail();
    }
    return pause;
}

void ControlThread::fail() {
    has_failed_.store(true, std::memory_order_release);
    shared_.inbox.close();
    shared_.farewell_said.store(true, std::memory_order_release);  // there will be none, so a stop must not wait for it
    on_failure_();
}

void ControlThread::finish() {
    if (std::exchange(is_finished_, true)) {
        return;
    }
    shared_.inbox.close();
    if (has_failed()) {
        os::try_allocating([this] { log_(control::LogLevel::error, failure().message); });
    }
    step_->finish(has_failed() ? failure() : Error{Error::Kind::misuse, "the engine has stopped"});
}

Error ControlThread::failure() {
    Error error = os::no_memory();
    os::try_allocating(
        [&] { error.message.insert(0, "the engine's control thread has failed, so restart the engine: "); });
    return error;
}

}  // namespace bowline::engine
