#pragma once

#include <vector>

#include <prometheus/metric_family.h>

#include "bowline/result.hpp"
#include "engine/observe/records.hpp"
#include "engine/observe/report.hpp"

namespace bowline::engine {

/// The engine's metrics, except those of TopicMetrics. They follow Prometheus conventions: a `bowline_` prefix, base
/// units (seconds), and a `_total` suffix on counters. Without a report, `bowline_answering` is 0 and most metrics are
/// absent.
std::vector<prometheus::MetricFamily> metric_families(const Result<Report>& report, const Records& records);

}  // namespace bowline::engine
