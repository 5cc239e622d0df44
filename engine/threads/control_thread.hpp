#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/control/parts.hpp"
#include "engine/control/shared.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/task.hpp"
#include "engine/threads/worker_link.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::engine {

class ControlStep;

/// How other threads reach the one that runs the ControlStep. It sleeps when there is nothing to do, and whoever has
/// something for it wakes it (worker_turned(), begin_stop(), post()): no decision waits for a tick, unless the
/// setting `prefault` is on.
///
/// While there is no memory, the thread waits between two steps. If memory runs out within a step, the controller may
/// be half changed. The thread then fails: it tells the application, and never calls the controller again.
class ControlThread {
public:
    /// `view`: the controller's first. `machine`: nullptr, unless the engine is simulated.
    ControlThread(control::View view, Channels& channels, const Clock& clock, control::LogSink log,
                  SimulatedMachine* machine);
    ~ControlThread();

    /// Any thread, once.
    void follow(RequestSender& sender) {
        shared_.request_sender.store(&sender, std::memory_order_seq_cst);
        wake();
    }
    /// Any thread: the RequestSender or the host group has work.
    void wake() { task_.alarm().ring(); }
    /// Before start(), with `prefault`. An inline worker then makes no system call to wake this thread, which looks for
    /// notices every few milliseconds.
    void poll_notices() { shared_.polls_notices = shared_.worker_alarm != nullptr; }
    /// Before start(), in inline mode. `alarm` wakes the worker's thread.
    /// `worker_waits` is set with each wake-up, for a thread that is busy in a handler.
    void serve_inline(Alarm& alarm, std::atomic<bool>& worker_waits) {
        shared_.worker_waits = &worker_waits;
        shared_.worker_alarm = &alarm;
    }
    /// This thread calls `on_failure` if it fails. Throws as os::start_thread() does.
    void start(ControlParts parts, std::function<void()> on_failure);
    /// For a caller that would wait for an answer, which in a simulation has to take the step itself.
    bool step_if_simulated();
    /// Any thread. failure() is the error for the application.
    [[nodiscard]] bool has_failed() const { return has_failed_.load(std::memory_order_acquire); }
    [[nodiscard]] static Error failure();
    /// Worker: call after each turn with its own link. Wakes the control thread if notices are pending.
    void worker_turned(const WorkerLink& link) {
        if (task_.alarm().armed() && !link.notices.empty() && !shared_.polls_notices) [[unlikely]] {
            task_.alarm().ring();
        }
    }
    /// Owner: starts telling the peers that this node is stopping. farewell_said() is true once the workers have
    /// executed those commands.
    void begin_stop() {
        shared_.stop_asked.store(true, std::memory_order_release);
        task_.alarm().ring();
    }
    [[nodiscard]] bool farewell_said() const { return shared_.farewell_said.load(std::memory_order_acquire); }
    /// Any thread: queues a request and wakes this thread.
    [[nodiscard]] ControlInbox::Posted post(ControlRequest request) {
        const ControlInbox::Posted posted = shared_.inbox.post(std::move(request));
        if (posted == ControlInbox::Posted::yes) {
            task_.alarm().ring();
        }
        return posted;
    }
    /// Any thread: has each group's packets arrive from soon on, if device and network allow, until it has been left as
    /// often as it has been joined.
    void join_groups(std::span<const protocol::wire::Group> groups) {
        if (shared_.groups.join(groups)) {
            task_.alarm().ring();
        }
    }
    void leave_group(const protocol::wire::Group& group) {
        if (shared_.groups.leave(group)) {
            task_.alarm().ring();
        }
    }
    [[nodiscard]] std::uint64_t peer_stalls() const { return shared_.watchdog.stalls(); }
    [[nodiscard]] std::uint64_t requests_refused() const { return shared_.inbox.refused(); }
    /// Any thread: whether the peer has ever been associated.
    [[nodiscard]] bool has_met(std::size_t peer) const {
        return activity_[peer].has_met.load(std::memory_order_relaxed);
    }
    /// Any thread.
    void log(control::LogLevel level, const std::string& text) const { log_(level, text); }
    /// Any thread: what is wrong with the device, as of a moment ago; empty: nothing known.
    [[nodiscard]] std::string device_trouble() const {
        const std::lock_guard lock(shared_.mutex);
        return has_failed() ? failure().message : shared_.device_trouble;
    }
    /// Any thread: returns the last published view. Holds a lock while copying it.
    [[nodiscard]] control::View view() const {
        const std::lock_guard lock(shared_.mutex);
        return shared_.view;
    }
    void join();

private:
    Task::Pause step();
    void fail();
    void finish();

    Task task_;
    ControlShared shared_;
    const std::vector<dataplane::PeerActivity>& activity_;
    Clock clock_;
    control::LogSink log_;
    std::function<void()> on_failure_;
    std::unique_ptr<ControlStep> step_;
    std::atomic<bool> has_failed_{false};
    bool is_finished_ = false;
};

}  // namespace bowline::engine
