#pragma once

#include <string>

#include "tools/output/json_object.hpp"
#include "tools/support/timing.hpp"

namespace bowline::tools {

/// Round-trip times, accurate to 0.05%.

/// `{"p50":…,"p90":…,"p99":…,"p99.9":…,"max":…}`, nanoseconds.
JsonObject percentiles(const Histogram& histogram);

/// `min 2.1 us  p50 …  max …`.
std::string percentiles_text(const Histogram& histogram);

}  // namespace bowline::tools
