#pragma once

#include <functional>
#include <string>

#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

/// Removes everything that a failing scenario does not need in order to fail: actions, settings, link faults, messages,
/// nodes. Returns a scenario for which `fails` was true, at the latest when `is_over` is.
///
/// Recovery actions (heal, resume, the last view, ...) stay while the faults they undo remain; otherwise the shrunk
/// scenario would fail for a different reason.
[[nodiscard]] Scenario shrink(Scenario scenario, const std::function<bool(const Scenario&)>& fails,
                              const std::function<bool()>& is_over);

/// Classifies a failure message, so that shrinking does not turn one failure into another. The class is the text
/// before the first semicolon or line break, without its time and numbers.
[[nodiscard]] std::string failure_class(const std::string& failure);

}  // namespace bowline::sim
