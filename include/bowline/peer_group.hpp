#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "bowline/engine.hpp"

namespace bowline {

/// A subset of an engine's peers that is handled by a thread other than the owner. Create it with Engine::open_group().
/// The group's thread polls the group for the messages and events of those peers, and sends through their handles. It
/// has the same guarantees as the owner: there are no locks, and no thread waits for another.
///
/// Thread: the first thread that polls the group. From then on, that thread owns the group's peers, with their claims
/// and retained messages. Calls from any other thread, including the engine's owner, fail with `wrong_thread`.
/// `view_changed` events and the node's messages to itself still go to the engine's owner.
class PeerGroup {
public:
    /// Takes over the group. Use this to move the group to the thread that will poll it.
    PeerGroup(PeerGroup&& other) noexcept;
    /// Closes this group first, as the destructor does.
    PeerGroup& operator=(PeerGroup&& other) noexcept;
    /// Returns the peers to the engine's owner, along with any items that have not been polled yet. Release the
    /// retained messages of those peers first.
    ///
    /// The destructor may run on any thread, provided that no other thread is using the group. It waits for one
    /// iteration of each worker's loop. If the group is destroyed inside its own handler, it is closed when the poll
    /// ends.
    ~PeerGroup();

    /// Passes received items to `handler`, like Engine::poll(). Returns 0 on the wrong thread.
    template <typename Handler>
    std::size_t poll(Handler&& handler, std::size_t limit = 256) {
        detail::Group* const group = group_.get();
        return detail::take_turn(group, handler, limit).count;
    }
    /// An overload that takes one function for messages and one for events.
    template <typename OnMessage, detail::AnythingBut<std::size_t> OnEvent>
    std::size_t poll(OnMessage&& on_message, OnEvent&& on_event, std::size_t limit = 256) {
        return poll(detail::Callbacks<OnMessage, OnEvent>{on_message, on_event}, limit);
    }
    /// Like Engine::break_poll(), in this group's handler.
    bool break_poll();
    /// Like Engine::descriptor(). Once the engine has stopped, the descriptor is always readable. If the group has no
    /// thread yet, calling descriptor(), wait_for() or wait() makes the caller its thread, just as poll() does.
    Result<int> descriptor();
    /// Like Engine::wait_for(). Once the engine has stopped, it returns `ready` until is_over() is true, and `closed`
    /// after that.
    WaitResult wait_for(std::chrono::nanoseconds timeout);
    /// Like Engine::wait(). Once the engine has stopped, it always returns immediately and says that poll() has work.
    Result<bool> wait(std::chrono::nanoseconds timeout = std::chrono::nanoseconds(-1));
    /// Like Engine::open_waker(), for the group's thread. The waker may outlive the group. Any thread.
    Result<Waker> open_waker() const;
    /// Whether the engine has stopped and the group has delivered all its items, including the reports of undelivered
    /// messages. To see every report, keep polling until this is true. Always true in a forked child.
    [[nodiscard]] bool is_over() const;
    /// The handles of the group's peers.
    [[nodiscard]] std::vector<Peer> peers() const;

private:
    friend class Engine;
    friend struct detail::Access;
    explicit PeerGroup(std::unique_ptr<detail::Group> group);

    [[maybe_unused]] std::array<void*, 2> reserved_{};  ///< programs are compiled against this class's size
    std::unique_ptr<detail::Group> group_;
};

}  // namespace bowline
