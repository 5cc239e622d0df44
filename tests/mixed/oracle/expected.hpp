#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/mixed/oracle/failure.hpp"

namespace bowline::mixed {

/// A known defect of the product. A run counts it and goes on.
struct ExpectedFailure {
    std::string_view name;
    Rule rule;
    /// The whole Failure::cause. The oracle gives it only after it has checked the defect's own circumstances.
    std::string_view cause;
    /// Arguments of `mixed-workload` that find it. The range begins with a seed that once did.
    std::string_view search;
};

std::span<const ExpectedFailure> expected_failures();

}  // namespace bowline::mixed
