#pragma once

#include <atomic>
#include <memory>

namespace bowline::engine {

/// `bowline ctl stop`, on its way to a program that checks Engine::stop_requested(). Any thread.
struct StopRequest {
    std::atomic<bool> is_heeded{false};  ///< the program does check
    std::atomic<bool> is_made{false};
    const std::shared_ptr<std::atomic<bool>> is_made_by_waker = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace bowline::engine
