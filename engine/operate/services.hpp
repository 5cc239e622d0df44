#pragma once

#include <memory>
#include <string>

#include "engine/operate/ctl_server.hpp"
#include "engine/operate/metrics.hpp"
#include "engine/operate/serving.hpp"

namespace bowline::engine {

/// An engine's control socket and metrics endpoint, each on threads of its own. One at a time in a process.
///
/// A forked child closes its copies of the listening sockets. Otherwise a helper that outlives the node would keep its
/// name and its port taken.
class Services {
public:
    Services(detail::EngineState& state, const Serving& serving) : state_(state), serving_(serving) {}
    ~Services();
    Services(const Services&) = delete;
    Services& operator=(const Services&) = delete;

    /// Opens the control socket. Comes before the device, to fail fast if this node is already running.
    Result<void> listen();
    /// Starts answering, once the engine runs.
    Result<void> serve();
    [[nodiscard]] std::string socket_path() const { return control_ != nullptr ? control_->path() : ""; }

private:
    Result<void> do_without(const char* what, const Error& error) const;
    Result<void> request_stop();

    detail::EngineState& state_;
    Serving serving_;
    std::unique_ptr<CtlServer> control_;
    std::unique_ptr<MetricsEndpoint> metrics_;
};

}  // namespace bowline::engine
