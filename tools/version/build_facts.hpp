#pragma once

#include <nlohmann/json_fwd.hpp>

namespace bowline::tools {

/// The commit that this was built from, or "unknown".
extern const char* const kBuildCommit;

/// Version, commit, compiler, instruction set, flags.
[[nodiscard]] nlohmann::ordered_json build_facts();

}  // namespace bowline::tools
