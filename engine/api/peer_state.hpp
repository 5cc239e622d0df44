#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "dataplane/control_messages.hpp"
#include "engine/api/ownership.hpp"
#include "processor/processor.hpp"

namespace bowline::engine {
class Poller;
}

namespace bowline::detail {

struct EngineState;

/// The state behind a Peer handle. Non-atomic members belong to the thread that owns the peer.
///
/// It belongs to a name, and not to a slot. While it is *detached* from any slot it has no thread, so the thread check
/// of every call also finds that case. The engine's owner attaches it (engine/api/peer_slots.hpp).
struct alignas(processor::kLineBytesMax) PeerState {
    [[nodiscard]] bool on_its_thread() const { return thread.load(std::memory_order_acquire) == thread_token(); }
    /// The thread with this token has ended. If it owns the peer, no thread does from now on.
    void on_thread_end(const void* token) { thread.compare_exchange_strong(token, ended_thread_token()); }

    EngineState* engine = nullptr;
    std::atomic<const void*> thread{nullptr};  ///< owning thread; nullptr: none yet
    engine::Poller* poller = nullptr;          ///< that thread's, until the engine has stopped
    std::uint64_t accepted = 0;                ///< number of the last message
    std::uint64_t delivered = 0;
    dataplane::PeerIndex index = 0;                                    ///< of its slot, unless `is_detached`
    std::atomic<dataplane::PeerIndex> next_index{dataplane::kNoPeer};  ///< of a slot that it has not been attached to
    std::atomic<bool> is_detached{false};
    std::atomic<bool> up{false};           ///< as last reported to the application
    std::atomic<bool> has_stopped{false};  ///< the last `peer_down` was for a clean shutdown
    void* c_handle = nullptr;              ///< if the engine was started through the C API
    const std::string* name = nullptr;
    std::atomic<std::uint64_t> incarnation{0};     ///< as last reported to the application
    std::atomic<std::uint64_t> back_pressured{0};  ///< sends refused for lack of space; read by any thread
};

/// A view of the handle that each slot has, followed by that of the node itself.
class PeerStates {
public:
    explicit PeerStates(std::span<PeerState*> states) : states_(states) {}

    [[nodiscard]] std::size_t size() const { return states_.size(); }
    /// For a slot that cannot change its name meanwhile, such as that of a message.
    [[nodiscard]] PeerState& operator[](std::size_t slot) const { return *states_[slot]; }
    /// For any slot. A free one still has the handle of its last name, which may have another slot by now.
    [[nodiscard]] PeerState& latest(std::size_t slot) const {
        return *std::atomic_ref(states_[slot]).load(std::memory_order_acquire);
    }
    [[nodiscard]] PeerState& own() const { return *states_.back(); }
    /// Calls `visit` for the handles that are attached to a slot, and may do so twice.
    template <typename Visit>
    void for_attached(const Visit& visit) const {
        for (std::size_t slot = 0; slot < size(); ++slot) {
            if (PeerState& peer = latest(slot); !peer.is_detached) {
                visit(peer);
            }
        }
    }

private:
    std::span<PeerState*> states_;
};

}  // namespace bowline::detail
