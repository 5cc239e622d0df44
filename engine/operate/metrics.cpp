#include "engine/operate/metrics.hpp"

#include <exception>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <prometheus/exposer.h>

#include "engine/operate/metric_families.hpp"

namespace bowline::engine {

namespace {

/// Called by the Prometheus library on each scrape.
class Collector final : public prometheus::Collectable {
public:
    explicit Collector(Admin& admin) : admin_(admin) {}
    [[nodiscard]] std::vector<prometheus::MetricFamily> Collect() const override {
        // A stalled worker gives no statistics, but its flight recorder is still readable.
        return metric_families(admin_.peers(), admin_.records());
    }

private:
    Admin& admin_;
};

// A silent client holds one of the two threads for at most three seconds.
class Endpoint final : public MetricsEndpoint {
public:
    Endpoint(const std::string& address, Admin& admin)
        : collector_(std::make_shared<Collector>(admin)),
          exposer_({"listening_ports", address, "num_threads", "2", "request_timeout_ms", "3000"}) {
        exposer_.RegisterCollectable(collector_);
    }

private:
    std::shared_ptr<Collector> collector_;
    prometheus::Exposer exposer_;
};

}  // namespace

Result<std::unique_ptr<MetricsEndpoint>> MetricsEndpoint::open(const std::string& address, Admin& admin) {
    try {
        return std::unique_ptr<MetricsEndpoint>(std::make_unique<Endpoint>(address, admin));
    } catch (const std::exception& error) {
        return Error{
            Error::Kind::system,
            fmt::format("metrics = '{}': cannot listen there ({}): is the address this machine's, and the port "
                        "free (`ss -ltn`)?",
                        address, error.what())};
    }
}

}  // namespace bowline::engine
