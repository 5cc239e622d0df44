#pragma once

#include <cstddef>

#include "dataplane/peer.hpp"
#include "dataplane/transport.hpp"
#include "engine/members/roster.hpp"
#include "engine/threads/poller.hpp"

namespace bowline::engine {

/// Gives back the memory of the packets and long messages that have been idle since the previous call.
///
/// Thread: control, which touches only what is made to be shared with it.
inline void trim_memory(const Roster& roster, Poller& poller, dataplane::Transport& transport) {
    const auto trim = [&](std::size_t index) {
        dataplane::Peer& peer = poller.stream_of(static_cast<dataplane::PeerIndex>(index));
        peer.buffers.assembly.trim();
        peer.buffers.outgoing.trim();
        if (peer.inbox != nullptr) {
            peer.inbox->trim();
        }
    };
    for (std::size_t index = 0; index < roster.size(); ++index) {
        trim(index);
    }
    trim(roster.capacity());  // the node itself
    transport.trim();
}

}  // namespace bowline::engine
