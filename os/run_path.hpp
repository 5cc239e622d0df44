#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

namespace bowline::os {

/// `path` starts with /run. If $BOWLINE_RUN_DIR is an absolute path, it takes the place of that part.
inline std::string run_path(std::string_view path) {
    constexpr std::string_view kRun = "/run";
    const char* const folder = ::secure_getenv("BOWLINE_RUN_DIR");
    return std::string(folder != nullptr && folder[0] == '/' ? folder : kRun).append(path.substr(kRun.size()));
}

}  // namespace bowline::os
