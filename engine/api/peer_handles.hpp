#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "engine/api/peer_state.hpp"
#include "engine/members/slot_table.hpp"

namespace bowline::detail {

/// Gives each name its PeerState, and keeps that for as long as the engine.
///
/// Thread: any.
class PeerHandles {
public:
    /// The caller becomes the thread of the names that the engine's roster has so far.
    explicit PeerHandles(EngineState& engine);

    [[nodiscard]] PeerStates by_slot() { return PeerStates(by_slot_); }
    /// See SlotTable::set_on_bound().
    void on_bound(dataplane::PeerIndex slot, engine::PeerName& name);
    /// Calls `adopt` for each handle that exists, and for each later one before it is used. The calls do not overlap.
    void follow(std::function<void(PeerState&)> adopt);

    std::atomic<bool> has_met_former_peer{false};

private:
    /// Allocated singly, each handle would lose much memory to alignment.
    static constexpr std::size_t kBlock = 64;

    PeerState& make_detached();

    EngineState& engine_;
    std::mutex mutex_;
    std::vector<PeerState*> by_slot_;
    std::unique_ptr<PeerState[]> first_;  ///< for the first name of each slot, and for the node itself
    std::vector<std::unique_ptr<PeerState[]>> later_;
    std::size_t later_count_ = 0;
    std::function<void(PeerState&)> adopt_;
};

}  // namespace bowline::detail
