#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/remote_application.hpp"
#include "engine/batch.hpp"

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

    [[gnu::flatten, gnu::noinline]] std::span<const Item> begin_poll(std::size_t limit) {
        in_poll = true;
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
        return batch.items();
    }
    [[gnu::noinline]] void end_poll() {
        application.finish_batch();
        in_poll = false;
    }
    /// After the workers exit: returns events for messages accepted too late for any worker to see.
    std::span<const Item> report_unseen(std::span<const dataplane::PeerIndex> members) {
        batch.clear();
        for (const dataplane::PeerIndex index : members) {
            if (const std::uint64_t first = application.first_unseen(index); first <= application.last_message(index)) {
                batch.add_event(*peers[index], {.first = first,
                                                .last = application.last_message(index),
                                                .kind = dataplane::PeerEvent::Kind::undelivered,
                                                .certain = true});
            }
        }
        return batch.items();
    }

    std::span<PeerState* const> peers;
    dataplane::Doorbells bells;
    dataplane::RemoteApplication application;
    Batch batch;
    bool in_poll = false;
    Waiter* waiter = nullptr;  ///< once the thread has waited
};

}  // namespace bowline::detail
