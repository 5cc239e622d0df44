#pragma once

#include <chrono>
#include <cstddef>
#include <thread>

namespace bowline::tools {

/// Makes a polling loop sleep 50 us at a time once it has been idle for a while. For commands that do not measure
/// latency.
class IdleBackoff {
public:
    /// Call once per turn with the amount of work done.
    void turn(std::size_t work) {
        if (work != 0) {
            idle_turns_ = 0;
        } else if (++idle_turns_ > kPatience) {
            std::this_thread::sleep_for(std::chrono::microseconds(50));
        }
    }

private:
    static constexpr std::size_t kPatience = 20'000;  // turns: a few milliseconds
    std::size_t idle_turns_ = 0;
};

}  // namespace bowline::tools
