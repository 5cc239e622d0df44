// In place of metrics.cpp, in a build without prometheus-cpp.
#include <memory>
#include <string>

#include "engine/operate/metrics.hpp"

namespace bowline::engine {

Result<std::unique_ptr<MetricsEndpoint>> MetricsEndpoint::open(const Config& config, Admin& /*admin*/) {
    return Error{Error::Kind::configuration,
                 "metrics = '" + config.metrics +
                     "': this Bowline was built without metrics (-Dmetrics=disabled): read them with "
                     "`bowline ctl counters`, or use a build with metrics"};
}

}  // namespace bowline::engine
