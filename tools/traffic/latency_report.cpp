#include "tools/traffic/latency_report.hpp"

#include <fmt/format.h>

#include "tools/output/progress.hpp"

namespace bowline::tools {

JsonObject percentiles(const Histogram& histogram) {
    return {
        {"p50", histogram.percentile(50)},     {"p90", histogram.percentile(90)}, {"p99", histogram.percentile(99)},
        {"p99.9", histogram.percentile(99.9)}, {"max", histogram.max()},
    };
}

std::string percentiles_text(const Histogram& histogram) {
    const auto ns = [](std::uint64_t value) { return human_ns(static_cast<double>(value)); };
    return fmt::format("min {}  p50 {}  p90 {}  p99 {}  p99.9 {}  max {}", ns(histogram.min()),
                       ns(histogram.percentile(50)), ns(histogram.percentile(90)), ns(histogram.percentile(99)),
                       ns(histogram.percentile(99.9)), ns(histogram.max()));
}

}  // namespace bowline::tools
