#pragma once

#include <vector>

#include <prometheus/metric_family.h>

#include "bowline/result.hpp"
#include "engine/observe/records.hpp"
#include "engine/observe/report.hpp"
#include "engine/observe/topics_report.hpp"

namespace bowline::engine {

/// The engine's metrics, following Prometheus conventions: a `bowline_` prefix, base units (seconds), a `_total` suffix
/// on counters, and the labels `peer` and `topic`. Without a report, `bowline_answering` is 0 and most metrics are
/// absent.
std::vector<prometheus::MetricFamily> metric_families(const Result<Report>& report, const TopicsReport& topics,
                                                      const Records& records);

}  // namespace bowline::engine
