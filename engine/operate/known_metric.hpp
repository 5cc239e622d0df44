#pragma once

#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>

#include "dataplane/histogram.hpp"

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

/// The buckets end at the powers of two from 2^`least` to 2^`most` ns, where the recorded counts are exact.
template <unsigned kBits>
prometheus::ClientMetric::Histogram histogram_of(const dataplane::Histogram<kBits>& durations, unsigned least,
                                                 unsigned most) {
    prometheus::ClientMetric::Histogram histogram;
    histogram.sample_count = durations.count();
    histogram.sample_sum = number(durations.sum()) / kSecond;
    for (unsigned bits = least; bits <= most; ++bits) {
        const std::uint64_t edge = std::uint64_t{1} << bits;
        histogram.bucket.push_back(
            {.cumulative_count = durations.count_up_to(edge), .upper_bound = number(edge) / kSecond});
    }
    histogram.bucket.push_back(
        {.cumulative_count = durations.count(), .upper_bound = std::numeric_limits<double>::infinity()});
    return histogram;
}

}  // namespace bowline::engine
