#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "control/controller.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/spread.hpp"
#include "dataplane/transport.hpp"
#include "engine/observe/progress_watchdog.hpp"
#include "engine/observe/report.hpp"
#include "engine/observe/snapshot_taker.hpp"
#include "engine/security/resume_guard.hpp"
#include "engine/threads/channels.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_inbox.hpp"
#include "engine/threads/futex_alarm.hpp"
#include "engine/threads/joined_groups.hpp"
#include "engine/threads/worker_link.hpp"
#include "os/threads.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::engine {

class Alarm;
class Discovery;
class HostGroup;
class HostNames;
class RequestSender;
class SlotReclaimer;

/// The thread that drives the Controller: notices of the workers in, commands out, deadlines; follows the link; and
/// does what the application and operators ask (post()). It sleeps when there is nothing to do, and whoever has
/// something for it wakes it (worker_turned(), begin_stop(), post()): no decision waits for a tick, unless the
/// setting `prefault` is on.
///
/// While there is no memory, the thread waits between two steps. If memory runs out within a step, the controller may
/// be half changed. The thread then fails: it tells the application, and never calls the controller again.
class ControlThread {
public:
    /// Builds an operator report on the control thread. `figures` holds the workers' statistics, or is nullptr.
    using MakeReport = std::function<Report(const dataplane::WorkerSnapshot* figures)>;

    using Links = std::vector<std::unique_ptr<WorkerLink>>;

    /// Everything this thread communicates with must outlive its join(). `device` names the transport in the log.
    ControlThread(control::Controller& controller, dataplane::Transport& transport, std::string device,
                  Channels& channels, const Clock& clock, control::LogSink log)
        : controller_(controller),
          transport_(transport),
          device_(std::move(device)),
          links_(channels.links),
          activity_(channels.activity),
          spread_(channels.spread),
          clock_(clock),
          snapshot_(channels.activity.size() + 1),
          snapshots_(snapshot_, spread_.workers()),
          watchdog_(channels.activity),
          log_(std::move(log)),
          view_(controller.view()) {}
    ~ControlThread() { join(); }

    /// Before start(), with `views = "etcd"`.
    void follow(Discovery& discovery) { discovery_ = &discovery; }
    /// Before start().
    void follow(HostNames& names) { host_names_ = &names; }
    /// Before start().
    void follow(SlotReclaimer& slots) { slots_ = &slots; }
    /// Any thread, once.
    void follow(RequestSender& sender) {
        request_sender_.store(&sender, std::memory_order_seq_cst);
        wake();
    }
    /// Any thread: the RequestSender has work.
    void wake() { alarm_.ring(); }
    /// Before start(). `trim` is called every few seconds, to give back memory that has been idle meanwhile.
    void trim_with(std::function<void()> trim) { trim_.run = std::move(trim); }
    /// Before start(), instead of trim_with(). `prefault` is called before a new peer's commands reach a worker. An
    /// inline worker then makes no system call to wake this thread, which looks for notices every few milliseconds.
    void prefault_with(std::function<void()> prefault) {
        prefault_ = std::move(prefault);
        polls_notices_ = worker_alarm_ != nullptr;
    }
    /// Before start(). True if `bowline share` connects the host group to a network.
    bool follow(HostGroup& host);
    /// Before start(), in inline mode. `alarm` wakes the worker's thread.
    /// `worker_waits` is set with each wake-up, for a thread that is busy in a handler.
    void serve_inline(Alarm& alarm, std::atomic<bool>& worker_waits) {
        worker_waits_ = &worker_waits;
        worker_alarm_ = &alarm;
    }
    /// `peek` makes a report without the help of an inline worker. This thread calls `on_failure` if it fails.
    void start(MakeReport make_report, std::function<Report()> peek, std::function<void()> on_failure) {
        on_failure_ = std::move(on_failure);
        make_report_ = std::move(make_report);
        peek_ = std::move(peek);
        thread_ = os::start_thread([this] { run(); });
    }
    /// Any thread. failure() is the error for the application.
    [[nodiscard]] bool has_failed() const { return has_failed_.load(std::memory_order_acquire); }
    [[nodiscard]] static Error failure();
    /// Worker: call after each turn with its own link. Wakes the control thread if notices are pending.
    void worker_turned(const WorkerLink& link) {
        if (alarm_.armed() && !link.notices.empty() && !polls_notices_) [[unlikely]] {
            alarm_.ring();
        }
    }
    /// Owner: starts telling the peers that this node is stopping. farewell_said() is true once the workers have
    /// executed those commands.
    void begin_stop() {
        stop_asked_.store(true, std::memory_order_release);
        alarm_.ring();
    }
    [[nodiscard]] bool farewell_said() const { return farewell_said_.load(std::memory_order_acquire); }
    /// Any thread: queues a request and wakes this thread.
    [[nodiscard]] ControlInbox::Posted post(ControlRequest request) {
        const ControlInbox::Posted posted = inbox_.post(std::move(request));
        if (posted == ControlInbox::Posted::yes) {
            alarm_.ring();
        }
        return posted;
    }
    /// Any thread: has the group's packets arrive from soon on, if device and network allow, until it has been left as
    /// often as it has been joined.
    void join_group(const protocol::wire::Group& group) {
        if (groups_.join(group)) {
            alarm_.ring();
        }
    }
    void leave_group(const protocol::wire::Group& group) {
        if (groups_.leave(group)) {
            alarm_.ring();
        }
    }
    [[nodiscard]] std::uint64_t peer_stalls() const { return watchdog_.stalls(); }
    [[nodiscard]] std::uint64_t requests_refused() const { return inbox_.refused(); }
    /// Any thread: whether the peer has ever been associated.
    [[nodiscard]] bool has_met(std::size_t peer) const {
        return activity_[peer].has_met.load(std::memory_order_relaxed);
    }
    /// Any thread.
    void log(control::LogLevel level, const std::string& text) const { log_(level, text); }
    /// Any thread: what is wrong with the device, as of a moment ago; empty: nothing known.
    [[nodiscard]] std::string device_trouble() const {
        const std::lock_guard lock(view_mutex_);
        return has_failed() ? failure().message : device_trouble_;
    }
    /// Any thread: returns the last published view. Holds a lock while copying it.
    [[nodiscard]] control::View view() const {
        const std::lock_guard lock(view_mutex_);
        return view_;
    }
    void join() {
        if (thread_.joinable()) {
            end_.store(true, std::memory_order_release);
            alarm_.ring();
            thread_.join();
        }
    }

private:
    struct Chore {
        std::function<void()> run = [] {};
        protocol::Time at;
    };

    void run();
    [[nodiscard]] bool await_memory() const;
    void fail();
    bool step(protocol::Time now);
    void follow_link(protocol::Time now);
    void log_device_news();
    void follow_host(protocol::Time now);
    void follow_members(protocol::Time now);
    void sleep(protocol::Time now);
    void do_requests(protocol::Time now);
    void obey(protocol::Time now, ControlRequest& request);
    void publish_view();
    void take_notices(protocol::Time now, bool& worked);
    [[nodiscard]] bool has_notices() const;
    void push_commands(bool& worked);
    void wake_worker();
    bool next_command();
    [[nodiscard]] bool others_have_told() const;
    [[nodiscard]] bool all_obeyed() const;
    void refuse_all();

    control::Controller& controller_;
    dataplane::Transport& transport_;
    std::string device_;
    const Links& links_;
    const std::vector<dataplane::PeerActivity>& activity_;
    dataplane::Spread spread_;
    Clock clock_;
    FutexAlarm alarm_;
    bool polls_notices_ = false;
    ControlInbox inbox_;
    JoinedGroups groups_;
    dataplane::WorkerSnapshot snapshot_;  ///< owner: this thread and the workers in turn
    SnapshotTaker snapshots_;
    ResumeGuard resume_guard_;
    ProgressWatchdog watchdog_;
    control::LogSink log_;
    MakeReport make_report_;
    std::function<Report()> peek_;
    std::function<void()> on_failure_;
    Alarm* worker_alarm_ = nullptr;
    std::atomic<bool>* worker_waits_ = nullptr;
    bool link_was_up_ = false;
    mutable std::mutex view_mutex_;
    control::View view_;           ///< copy of the controller's view, for other threads
    std::string device_trouble_;   ///< under the same lock
    dataplane::Command command_;   ///< the next command, if has_command_
    std::uint16_t to_worker_ = 0;  ///< destination of command_
    bool has_command_ = false;
    std::uint64_t link_epoch_ = 0;  ///< that the controller knows; 0: it has not begun, since the link was never up
    bool stopping_ = false;
    protocol::Time tend_at_;
    Chore trim_;
    std::function<void()> prefault_ = [] {};
    std::atomic<RequestSender*> request_sender_{nullptr};
    HostGroup* host_ = nullptr;
    Discovery* discovery_ = nullptr;
    HostNames* host_names_ = nullptr;
    SlotReclaimer* slots_ = nullptr;
    protocol::Time members_at_ = protocol::Time::never();
    std::atomic<bool> stop_asked_{false};
    std::atomic<bool> farewell_said_{false};
    std::atomic<bool> has_failed_{false};
    std::atomic<bool> end_{false};
    std::thread thread_;
};

}  // namespace bowline::engine
