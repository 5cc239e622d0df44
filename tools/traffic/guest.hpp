#pragma once

#include <chrono>

#include "bowline/engine.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

/// Lets a server exit after its first client (`--once`). Thread: the engine's owner.
class Guest {
public:
    /// If `once` is false, is_over() is never true.
    explicit Guest(bool once) : once_(once) {}

    void on_event(const Event& event) {
        came_ = came_ || event.kind == Event::Kind::peer_up;
        left_ = left_ || event.kind == Event::Kind::peer_down;
    }
    /// Called once per turn. Reads the clock only until a client arrives.
    [[nodiscard]] bool is_over() const {
        return once_ && (left_ || (!came_ && std::chrono::steady_clock::now() > latest_));
    }
    /// Returns an error if no client arrived.
    [[nodiscard]] Result<void> outcome() const {
        return !once_ || came_ || stop_requested() ? Result<void>()
                                                   : system_error("no peer came within 30 seconds (--once)");
    }

private:
    bool once_;
    bool came_ = false;
    bool left_ = false;
    std::chrono::steady_clock::time_point latest_ = std::chrono::steady_clock::now() + std::chrono::seconds(30);
};

inline void bind_once(Command& command, bool& once) {
    command.add_flag("--once", once, "exit after the first peer leaves; fail if none arrives within 30 s");
}

}  // namespace bowline::tools
