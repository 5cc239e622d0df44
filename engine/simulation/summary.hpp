#pragma once

#include <string>

#include "control/controller.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/topics_report.hpp"

namespace bowline::engine {

/// A node's state in a few lines, for the report of a test that has failed.
std::string summarize(const Roster& roster, const control::View& view, const TopicsReport& topics);

}  // namespace bowline::engine
