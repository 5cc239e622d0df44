#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>

// What the tables of metrics have in common.

namespace bowline::engine {

inline constexpr double kSecond = 1e9;  // ns

/// A metric that has one series for each `Of`.
template <typename Of>
struct KnownMetric {
    const char* name;
    const char* help;
    prometheus::MetricType type;
    double (*value)(const Of&);
};

constexpr double number(std::uint64_t value) { return static_cast<double>(value); }

/// One series of a counter or a gauge.
inline prometheus::ClientMetric valued(prometheus::MetricType type, double value,
                                       std::vector<prometheus::ClientMetric::Label> labels = {}) {
    prometheus::ClientMetric metric;
    metric.label = std::move(labels);
    (type == prometheus::MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
    return metric;
}

}  // namespace bowline::engine
