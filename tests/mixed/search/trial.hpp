#pragma once

#include "tests/mixed/frame/run.hpp"

namespace bowline::mixed {

/// Runs a plan in a child process, so that an abort, a fatal signal or an endless loop is a failure like any other.
Outcome try_plan(const Plan& plan, const RunOptions& options);

struct FailingPlan {
    Plan plan;
    Failure failure;
};

/// Removes features and faults, until the failure would be gone or of another kind without any further one.
FailingPlan shrink(FailingPlan failing, const RunOptions& options);

}  // namespace bowline::mixed
