#pragma once

#include <string>

namespace bowline::mixed {

enum class Rule {
    runs = 0,      ///< No process aborts or hangs, and no call fails that the manual allows.
    delivery = 1,  ///< Each message comes once and in order, or is reported.
    progress = 2,  ///< While any one fault lasts, the healthy nodes go on, and whoever is cut off is told.
    latency = 3,   ///< Without a fault, no message waits much longer than its path takes.
};

struct Failure {
    Rule rule = Rule::runs;
    std::string feature = {};
    /// A few words without names or numbers. Two failures are of one kind if they have the same rule and cause.
    std::string cause = {};
    std::string details = {};
};

}  // namespace bowline::mixed
