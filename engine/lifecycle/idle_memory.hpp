#pragma once

#include <cstddef>
#include <utility>

#include "bowline/result.hpp"
#include "dataplane/peer.hpp"
#include "dataplane/transport.hpp"
#include "engine/members/roster.hpp"
#include "engine/threads/poller.hpp"
#include "os/prefault.hpp"

namespace bowline::engine {

/// The memory that a node needs only now and then: that of packets and of long messages. The engine either trims it, or
/// prefaults it.
///
/// Thread: control, which touches only what is made to be shared with it. Before that starts, the owner.
class IdleMemory {
public:
    IdleMemory(const Roster& roster, Poller& poller, dataplane::Transport& transport)
        : roster_(roster), poller_(poller), transport_(transport) {}

    /// Gives back what has been idle since the previous call.
    void trim() const {
        const auto trim = [](dataplane::MessageBuffer& buffer) { buffer.trim(); };
        for_buffers(0, roster_.size(), trim);
        for_buffers(roster_.capacity(), roster_.capacity() + 1, trim);  // the node itself
        transport_.trim();
    }

    /// Touches the buffers of the peers that are new since the previous call: all of them, or none.
    Result<void> prefault() {
        const std::size_t peers = roster_.size();
        if (has_prefaulted_ && prefaulted_peers_ == peers) {
            return {};
        }
        const std::size_t first = std::exchange(prefaulted_peers_, peers);
        const std::size_t selves = std::exchange(has_prefaulted_, true) ? 0 : 1;
        const auto for_new_buffers = [&](const auto& use) {
            for_buffers(first, peers, use);
            for_buffers(roster_.capacity(), roster_.capacity() + selves, use);
        };
        os::PrefaultScope scope(true);
        std::size_t bytes = 0;
        for_new_buffers([&](const dataplane::MessageBuffer& buffer) { bytes += buffer.size(); });
        if (scope.has_room_for(bytes)) {
            for_new_buffers([](const dataplane::MessageBuffer& buffer) { buffer.prefault(); });
        }
        return scope.result("lower 'message_max', since each peer has buffers of that size");
    }

private:
    template <typename Use>
    void for_buffers(std::size_t first_peer, std::size_t end, const Use& use) const {
        for (std::size_t index = first_peer; index < end; ++index) {
            dataplane::Peer& peer = poller_.stream_of(static_cast<dataplane::PeerIndex>(index));
            use(peer.buffers.assembly);
            use(peer.buffers.outgoing);
            if (peer.inbox != nullptr) {
                use(peer.inbox->long_message_buffer());
            }
        }
    }

    const Roster& roster_;
    Poller& poller_;
    dataplane::Transport& transport_;
    std::size_t prefaulted_peers_ = 0;
    bool has_prefaulted_ = false;
};

}  // namespace bowline::engine
