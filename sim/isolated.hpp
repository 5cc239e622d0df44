#pragma once

#include <functional>
#include <string>

#include "sim/clock.hpp"

namespace bowline::sim {

/// The result of work run in a child process.
struct Isolated {
    enum class End : std::uint8_t {
        returned,  ///< `text` is the return value
        broken,    ///< failed assertion or crash; `text` is the error output
        hung,      ///< it has used up its time
        stopped,
    };
    End end = End::returned;
    std::string text;
};

/// Runs `work` in a forked child, isolated from this process, for at most `patience` of CPU time. `stop`, if set, is
/// asked many times a second, and ends the child by returning true. All other threads must be idle.
[[nodiscard]] Isolated run_isolated(const std::function<std::string()>& work, Duration patience,
                                    const std::function<bool()>& stop = {});

}  // namespace bowline::sim
