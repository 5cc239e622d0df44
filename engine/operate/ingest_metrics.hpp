#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include <prometheus/metric_family.h>

#include "topics/ingest/figures.hpp"

namespace bowline::engine {

/// Appends the families of the first ingests and their lines, and of those whose topic `is_listed`. The others share a
/// few series, which are enough for the alerts. Returns how many series it has left out.
std::size_t add_ingest_metrics(std::vector<prometheus::MetricFamily>& families,
                               const std::vector<topics::IngestFigures>& ingests,
                               const std::function<bool(const std::string&)>& is_listed);

}  // namespace bowline::engine
