#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/remote_application.hpp"
#include "engine/api/batch.hpp"

namespace bowline::detail {

class Waiter;

/// An application thread's state in dedicated mode: its end of its peers' rings, the doorbells that the workers ring,
/// and the batch that its poll delivers.
///
/// Thread: that application thread, except for the doorbells, which any worker may ring.
struct Conversation {
    /// `lines` and `all_peers` are indexed by peer number.
    Conversation(std::vector<dataplane::RemoteApplication::Line> lines, std::span<PeerState* const> all_peers,
                 std::size_t batch_most)
        : peers(all_peers), bells(lines.size()), application(std::move(lines), bells), batch(batch_most) {}

    [[gnu::flatten, gnu::noinline]] Turn* begin_poll(std::size_t limit) {
        batch.clear();
        application.read(
            std::min(limit, batch.most()),
            [this](dataplane::PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                   protocol::Packet* packet) { batch.add_message(*peers[peer], bytes, size, number, packet); },
            [this](dataplane::PeerIndex peer, const dataplane::PeerEvent& event) {
                batch.add_event(*peers[peer], event);
            },
            [this](dataplane::PeerIndex peer, const dataplane::Fragment& fragment) {
                batch.add_fragment(*peers[peer], fragment);
            });
        return batch.begin_handing_out();
    }
    [[gnu::noinline]] void end_poll() {
        if (batch.next != batch.end) [[unlikely]] {
            batch.put_back_rest(
                [this](dataplane::PeerIndex peer, std::size_t count) { application.rewind(peer, count); });
        }
        application.finish_batch();
        batch.phase = Batch::Phase::idle;
    }
    /// After the workers exit: has the next poll report the messages that were accepted too late for any to see.
    /// Returns whether there are any.
    bool report_unseen(std::span<const dataplane::PeerIndex> members) {
        bool any = false;
        for (const dataplane::PeerIndex index : members) {
            any = application.report_unseen(index) || any;
        }
        return any;
    }

    std::span<PeerState* const> peers;
    dataplane::Doorbells bells;
    dataplane::RemoteApplication application;
    Batch batch;
    Waiter* waiter = nullptr;  ///< once the thread has waited
};

}  // namespace bowline::detail
