#pragma once

#include <memory>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/observe/admin.hpp"

namespace bowline::engine {

/// Serves an engine's Prometheus metrics at http://ADDRESS:PORT/metrics, on its own threads. Fetches them from the
/// engine on demand.
class MetricsEndpoint {
public:
    /// `admin` must outlive the endpoint. Fails if the address is not local or the port is in use. Throws as
    /// os::start_thread() does.
    static Result<std::unique_ptr<MetricsEndpoint>> open(const Config& config, Admin& admin);
    virtual ~MetricsEndpoint() = default;
    MetricsEndpoint(const MetricsEndpoint&) = delete;
    MetricsEndpoint& operator=(const MetricsEndpoint&) = delete;

    /// The listening socket; -1: unknown.
    [[nodiscard]] virtual int listener() const = 0;

protected:
    MetricsEndpoint() = default;
};

}  // namespace bowline::engine
