#pragma once

#include <memory>
#include <string>
#include <utility>

#include "bowline/engine.hpp"
#include "control/log.hpp"
#include "engine/operate/ctl_server.hpp"
#include "engine/operate/metrics.hpp"
#include "engine/operate/reloaded.hpp"
#include "engine/operate/stop_request.hpp"
#include "engine/threads/alarm.hpp"

namespace bowline::engine {

/// An engine's control socket and metrics endpoint, each on threads of its own.
///
/// A forked child closes its copies of the listening sockets. Otherwise a helper that outlives the node would keep its
/// name and its port taken.
class Services {
public:
    /// `alarm` wakes the program for `stop_request`. The references outlive this object.
    Services(const Config& config, StartOptions options, control::LogSink log, StopRequest& stop_request, Alarm& alarm)
        : config_(config),
          options_(std::move(options)),
          log_(std::move(log)),
          stop_request_(stop_request),
          alarm_(alarm) {}
    ~Services();
    Services(const Services&) = delete;
    Services& operator=(const Services&) = delete;

    /// Opens the control socket. Comes before the device, to fail fast if this node is already running.
    Result<void> listen();
    /// Starts answering, once the engine runs.
    Result<void> serve(Admin& admin, const Reload& reload);
    [[nodiscard]] std::string socket_path() const { return control_ != nullptr ? control_->path() : ""; }
    /// Passes on `ctl stop`, or says why not.
    Result<void> request_stop();

private:
    Result<void> do_without(const char* what, const Error& error) const;

    const Config& config_;
    StartOptions options_;
    control::LogSink log_;
    StopRequest& stop_request_;
    Alarm& alarm_;
    std::unique_ptr<CtlServer> control_;
    std::unique_ptr<MetricsEndpoint> metrics_;
};

}  // namespace bowline::engine
