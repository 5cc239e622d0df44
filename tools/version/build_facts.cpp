#include "tools/version/build_facts.hpp"

#include <string>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace bowline::tools {

namespace {

std::string compiler() {
#ifdef __clang__
    return fmt::format("clang++ {}.{}.{}", __clang_major__, __clang_minor__, __clang_patchlevel__);
#else
    return "g++ " __VERSION__;
#endif
}

}  // namespace

nlohmann::ordered_json build_facts() {
    return {{"version", BOWLINE_VERSION},     {"commit", kBuildCommit},           {"compiler", compiler()},
            {"instruction_set", BOWLINE_ISA}, {"build_type", BOWLINE_BUILD_TYPE}, {"flags", BOWLINE_BUILD_FLAGS}};
}

}  // namespace bowline::tools
