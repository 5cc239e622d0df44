#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "protocol/time.hpp"

namespace bowline::detail {

struct EngineState;

/// How far the orderly stop has got; see stop.cpp.
///
/// Thread: the owner, except for the atomics.
struct StopState {
    enum class Stage : std::uint8_t { running, draining, handing_out, saying_farewell, reporting, done };

    [[nodiscard]] bool has_begun() const { return stage != Stage::running; }
    [[nodiscard]] bool is_done() const { return stage == Stage::done; }

    std::atomic<Stage> stage{Stage::running};
    protocol::Time deadline;
    bool is_in_doubt = false;   ///< the program may have had any part of a batch that it has not confirmed
    bool is_unread = false;     ///< the stop has no handler, so polls read nothing
    bool has_lingered = false;  ///< in vain
    bool is_deferred = false;   ///< a handler has begun the stop, and nobody has taken it up yet
    bool was_deferred = false;  ///< ever
    /// The engine itself, from the destruction of its handle in a handler until it has stopped.
    std::shared_ptr<EngineState> orphan;
    std::atomic<bool> threads_have_ended{false};
};

}  // namespace bowline::detail
