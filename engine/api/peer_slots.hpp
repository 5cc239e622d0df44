// The owner's part in the reuse of peer slots: it detaches handles from slots, and attaches them.
#pragma once

#include "bowline/result.hpp"
#include "engine/api/peer_state.hpp"

namespace bowline::detail {

/// Whether the handle is detached, and the caller may use it.
[[nodiscard]] bool is_detached_for_caller(const PeerState& peer);
/// Attaches such a handle if its name has a slot again. Returns whether it has done so.
bool try_attach(PeerState& peer);
/// Whether the caller may use the peer's slot.
[[nodiscard]] inline bool enter_slot(PeerState& peer) { return peer.on_its_thread() || try_attach(peer); }
/// Why a send cannot enter_slot().
[[nodiscard]] SendStatus status_without_slot(const PeerState& peer);
/// For a call that needs a slot: gives one to a handle that is_detached_for_caller(). Does nothing for any other.
[[nodiscard]] Result<void> ensure_slot(PeerState& peer);

/// Between two polls: frees those of the leaving slots in which nothing is left to do.
void free_slots(EngineState& engine);

}  // namespace bowline::detail
