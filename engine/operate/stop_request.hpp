#pragma once

#include <atomic>

namespace bowline::engine {

/// `bowline ctl stop`, on its way to a program that checks Engine::stop_requested(). Any thread.
struct StopRequest {
    std::atomic<bool> is_heeded{false};  ///< the program does check
    std::atomic<bool> is_made{false};
};

}  // namespace bowline::engine
