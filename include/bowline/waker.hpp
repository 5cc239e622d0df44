#pragma once

#include <memory>
#include <utility>

namespace bowline {

namespace detail {
struct WakerState;
}

/// Ends a wait from another thread or from a signal handler. Create it with Engine::open_waker() or
/// PeerGroup::open_waker(). It is cheap to copy, and may outlive the engine. In a forked child, it does nothing.
///
/// Thread: any number of threads may use it at once.
class Waker {
public:
    /// Creates a waker that does nothing.
    Waker() = default;

    /// Ends the current wait, or else the next one, as if a poll had work. The descriptor is readable until a poll has
    /// run. The call is async-signal-safe.
    void wake() const noexcept;
    /// Makes Engine::stop_requested() true, and wakes the engine's owner, which should then stop the engine. A peer
    /// group's waker also wakes the group's thread. The call is async-signal-safe.
    void request_stop() const noexcept;

private:
    friend class Engine;
    friend class PeerGroup;
    explicit Waker(std::shared_ptr<const detail::WakerState> state) : state_(std::move(state)) {}
    std::shared_ptr<const detail::WakerState> state_;
};

}  // namespace bowline
