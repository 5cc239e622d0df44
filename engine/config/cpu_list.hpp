#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"

namespace bowline::engine {

/// Parses a CPU list such as `2,4-6`, keeping its order. Empty text gives an empty list; duplicates or invalid text
/// give nullopt. Any thread.
std::optional<std::vector<int>> parse_cpu_list(std::string_view text);

/// The CPUs of the setting `background_cpus`, or else those of the calling thread.
std::vector<int> background_cpus_of(const Config& config);

}  // namespace bowline::engine
