#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "engine/api/holds.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/capture_switch.hpp"
#include "engine/observe/report.hpp"
#include "engine/observe/topics_report.hpp"
#include "engine/threads/control_inbox.hpp"
#include "engine/threads/control_thread.hpp"

namespace bowline::engine {

/// Operator requests to a running engine. The control thread answers each within `patience`, or the call returns an
/// error naming the side that did not respond. The worker copies connection statistics on its next turn, which in
/// inline mode is the application's next poll. If that does not come soon, they are read directly.
///
/// Thread: any, concurrently; each call blocks until answered. Valid for the Engine's lifetime; after a stop, calls
/// report that the engine has stopped.
///
/// admin_of() gives an engine's. It is valid for the engine's lifetime, even if the engine is moved.
class Admin {
public:
    static constexpr protocol::Duration kPatience = protocol::Duration::s(5);

    /// All arguments must outlive this object.
    Admin(const Config& config, const Roster& roster, ControlThread& control, const Records& records,
          CaptureSwitch& capture, const TopicsSlot& topics, const detail::Holds& holds)
        : config_(config),
          roster_(roster),
          control_(control),
          records_(records),
          capture_(capture),
          topics_(topics),
          holds_(holds) {}

    /// Peers and view, without worker statistics. Works even if the application does not poll.
    Result<Report> view();
    /// Like view(), plus each connection's statistics and stall reason, and each peer's latest event.
    Result<Report> peers();
    /// Returns the counters since the last reset. With `reset`, later calls count from now. The engine's own counters
    /// are never modified.
    Result<std::vector<Counter>> counters(bool reset);

    /// Answered at once, on the caller's thread.
    [[nodiscard]] TopicsReport topics() const;

    /// Changes who leads or keeps a replicated topic, and waits for the outcome.
    Result<void> command(topics::replicas::Command::Kind kind, const std::string& topic, const std::string& old_name,
                         const std::string& new_name) const;

    /// The workers' events and timings. Available immediately, even if a worker is stuck.
    [[nodiscard]] const Records& records() const { return records_; }

    [[nodiscard]] CaptureSwitch& capture() const { return capture_; }

    /// Installs a view and returns the resulting view. Errors: see Roster::find_view.
    Result<Report> install_view(std::span<const std::string_view> names);
    /// Installs the current view minus this peer.
    Result<Report> exclude(std::string_view name);
    /// See Peer::close, rotate and forget. Fails if there is nothing to close or rotate.
    Result<Report> close(std::string_view name);
    Result<Report> rotate(std::string_view name);
    /// Starts a key exchange with the peer.
    Result<Report> rekey(std::string_view name);
    Result<Report> forget(std::string_view name);
    /// See Transport::switch_over().
    Result<Report> switch_over(std::string member, bool is_forced);

private:
    Result<Report> ask(ControlRequest request);
    Result<Report> ask_of_peer(ControlRequest::Kind kind, std::string_view name);

    const Config& config_;
    const Roster& roster_;
    ControlThread& control_;
    const Records& records_;
    CaptureSwitch& capture_;
    const TopicsSlot& topics_;
    const detail::Holds& holds_;
    std::mutex mutex_;                              ///< guards the members below
    std::map<std::string, std::uint64_t> counted_;  ///< values at the last reset
};

}  // namespace bowline::engine
