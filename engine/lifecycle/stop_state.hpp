#pragma once

#include <atomic>
#include <memory>

#include "poll/stop.hpp"

namespace bowline::detail {

struct EngineState;

/// The stop, and who is going to finish it; see stop.cpp.
///
/// Thread: the owner, except for the atomics.
struct StopState : polling::Stop {
    bool is_deferred = false;   ///< a handler has begun the stop, and nobody has taken it up yet
    bool was_deferred = false;  ///< ever
    /// The engine itself, from the destruction of its handle in a handler until it has stopped.
    std::shared_ptr<EngineState> orphan;
    std::atomic<bool> threads_have_ended{false};
};

}  // namespace bowline::detail
