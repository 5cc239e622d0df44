#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "dataplane/saved_streams.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane {

/// Frees the slot of a peer that is no longer configured, and continues its streams if it returns in any slot (R47).
///
/// This also changes the application's side of the slot, so that thread must not be reading or sending to the peer. The
/// rings keep their positions, which mean nothing to a peer.
template <Port P>
class SlotReuse {
public:
    SlotReuse(WorkerCore<P>& core, LogSender<P>& log_sender, Associations<P>& associations)
        : core_(core), log_sender_(log_sender), associations_(associations) {}

    /// True once nothing in the slot is left to send, read or report. Otherwise call it again after some turns.
    [[nodiscard, gnu::noinline, gnu::cold]] bool drain(PeerIndex index) {
        restore(index);
        Peer& peer = core_.peers[index];
        const bool owes_report =
            has_something_to_send(peer) || (peer.send.has_unhandled() && !protocol::mutated("r47_frees_unreported"));
        const bool is_unread = peer.reader.has_work() || peer.events.popped() != peer.events.pushed() ||
                               peer.ring.reclaimed() != peer.ring.published();
        if (peer.associated || peer.expected || peer.dirty || peer.log != nullptr || owes_report ||
            (is_unread && !protocol::mutated("r47_frees_unread"))) {
            return false;
        }
        if (peer.reader.is_inside_message() && !protocol::mutated("r47_half_message")) {
            // Its first fragments cannot be kept, so the sender has to learn that the stream was dropped (R5).
            associations_.forget(peer);
            return false;
        }
        log_sender_.unpin_logs();  // they would be judged by the next peer's seqnos
        return true;
    }

    /// Saves the peer's streams, and makes the slot like a new one. False, with nothing saved, unless drain() holds.
    [[nodiscard, gnu::noinline, gnu::cold]] bool vacate(PeerIndex index, SavedStreams& saved) {
        if (!drain(index)) {
            return false;
        }
        Peer& peer = core_.peers[index];
        saved = {.stream_id = peer.send.stream_id(),
                 .sent = {peer.send.window().una().value(), peer.next_message - 1, peer.send.conn_id()},
                 .received = peer.receive.memory(),
                 .read = peer.reader.numbering(),
                 .peer_incarnation = peer.association.peer_incarnation,
                 .received_conn_id = peer.receive.conn_id(),
                 .is_clean = peer.receive.is_clean(),
                 .has_stopped = peer.has_stopped,
                 .has_given_up = peer.has_given_up,
                 .dropped_dirty = peer.dropped_dirty};
        if (protocol::mutated("r47_receiver_unsaved")) {
            saved.received = {};
        }
        if (protocol::mutated("r47_reader_unsaved")) {
            saved.read = {};
        }
        ++core_.counters.peer_slots_freed;
        release_resources(peer);
        core_.peers.reset(peer);
        load(peer, {.stream_id = core_.peers.draw_stream_id(), .sent = {.seqno = core_.config.settings.initial_seqno}});
        return true;
    }

    /// Continues the streams of a peer that has returned, unless that is done. Comes before any other use of its slot.
    [[gnu::noinline]] void restore(PeerIndex index) {
        Peer& peer = core_.peers[index];
        if (const SavedStreams* const saved = peer.activity->saved_streams.load(std::memory_order_acquire)) {
            load(peer, *saved);
            peer.set_membership(Membership::out);
            peer.activity->saved_streams.store(nullptr, std::memory_order_release);
        }
    }

private:
    void release_resources(Peer& peer) {
        core_.pending.leave_fast_path(peer);
        if (Packet* const claimed = std::exchange(peer.open, {}).packet) {
            core_.buffers.release_data(claimed);
        }
        core_.buffers.windows.reclaim(peer);
        core_.timers.clear(peer.index);
        if (MessageAges* const ages = core_.timers.ages_of(peer.index)) {
            std::construct_at(ages);
        }
        core_.delivery.note_lag(peer, false);
        core_.recorder.clear_rtt(peer);
    }

    [[gnu::noinline, gnu::cold]] void load(Peer& peer, const SavedStreams& saved) {
        const protocol::Settings& settings = core_.config.settings;
        peer.send = protocol::SendStream(settings, saved.stream_id, peer.windows.sending(settings), &saved.sent);
        peer.next_message = saved.sent.last_message + 1;
        peer.next_offered.store(peer.next_message, std::memory_order_relaxed);
        peer.acknowledged_shown = peer.handled_shown = saved.sent.last_message;
        peer.events.settle(saved.sent.last_message);
        if (peer.inbox != nullptr) {
            peer.inbox->progress().store(SendProgress(peer.send), peer.next_message, peer.ring.published());
        }
        peer.receive.forget(core_.buffers.dropper(peer));
        peer.receive.restore(saved.received, saved.received_conn_id, saved.is_clean);
        peer.reader.restore(saved.read);
        peer.association.peer_incarnation = saved.peer_incarnation;
        peer.has_stopped = saved.has_stopped;
        peer.has_given_up = saved.has_given_up;
        peer.dropped_dirty = saved.dropped_dirty;
        peer.activity->has_met.store(saved.peer_incarnation != 0, std::memory_order_relaxed);
        publish_progress(peer);
    }

    WorkerCore<P>& core_;
    LogSender<P>& log_sender_;
    Associations<P>& associations_;
};

}  // namespace bowline::dataplane
