#pragma once

#include <ctime>

namespace bowline::os {

/// In the process's time zone. Any thread may call it.
[[nodiscard]] inline std::tm local_time(std::time_t seconds) {
    std::tm parts{};
    localtime_r(&seconds, &parts);
    return parts;
}

}  // namespace bowline::os
