#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "dataplane/offer.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/log_receiver.hpp"
#include "dataplane/worker/packer.hpp"
#include "dataplane/worker/undelivered.hpp"

namespace bowline::dataplane {

/// Serves an application on another thread (dedicated mode): takes its messages, and frees what it has read.
template <Port P>
class Inboxes {
public:
    Inboxes(WorkerCore<P>& core, Packer<P>& packer, UndeliveredMessages<P>& undelivered, Associations<P>& associations,
            LogReceiver<P>& log_receiver)
        : core_(core),
          packer_(packer),
          undelivered_(undelivered),
          associations_(associations),
          log_receiver_(log_receiver) {}

    [[nodiscard]] bool open_inboxes(std::size_t bytes) {
        for (Peer* const peer : core_.peers.own()) {
            peer->handled_report.watch();
            peer->inbox = std::make_unique<Inbox>(bytes, core_.config.settings.message_max,
                                                  core_.port.payload_capacity() - wire::kFrameHeaderBytes,
                                                  !peer->buffers.assembly.is_reserved());
            if (!peer->inbox->is_usable()) {
                return false;
            }
        }
        return true;
    }

    [[gnu::flatten, gnu::noinline]] void on_doorbell(PeerIndex index) {
        Peer& peer = core_.peers[index];
        if (index == core_.self()) {
            free_read(peer);  // messages to self are waiting for the room
        } else {
            peer.has_read = true;
        }
        if (!peer.associated && peer.in_view()) {
            core_.ask_for_greeting(peer);
        }
        associations_.on_events_taken(peer);
        peer.inbox_waiting = true;
        if (peer.is_quiet()) {
            drain_inbox(core_.turn_at, peer);  // what fits the open packet stays on the fast path
        }
        peer.inbox_waiting ? core_.pending.mark_dirty(peer) : core_.pending.enlist(peer);
    }

    [[gnu::flatten, gnu::noinline]] void serve_application(Peer& peer) {
        peer.inbox->progress().store(SendProgress(peer.send), peer.next_message, peer.ring.published());
        if (peer.has_read) {
            peer.has_read = false;
            free_read(peer);
        }
    }

    void drain_inbox(protocol::Time now, Peer& peer) {
        if (!peer.inbox_waiting) {
            return;
        }
        if (core_.config.settings.holds_after_report && !may_take_inbox(peer)) [[unlikely]] {
            return;
        }
        const std::uint64_t before = peer.inbox->ring().taken();
        take_inbox(now, peer);
        if (protocol::mutated("r9_inbox_awaits_bell")) {
            peer.inbox_waiting = false;
        }
        core_.recorder.sample_wait(now, *peer.inbox, before);
    }

private:
    void free_read(Peer& peer) {
        if (core_.buffers.take_back(peer)) {
            core_.timers.note_progress(peer);
            if (log_of<P>(peer) != nullptr) {
                log_receiver_.tell_consumed(peer);
            }
        }
    }

    /// Reports the messages whose send has not seen the hold in time (R12). The ring is read first: a hold cannot end
    /// while it has a message.
    [[gnu::noinline]] bool may_take_inbox(Peer& peer) {
        if (SendRing::Record record; !peer.inbox->ring().front(record)) {
            return peer.inbox_waiting = false;
        }
        const bool is_held = peer.shared.hold.is_on();
        if (is_held && !core_.stopping && peer.events.free() > kEventsAtEnd + 2) {
            undelivered_.report_abandoned(peer, Loss::stream);
        }
        return !is_held;
    }

    /// Takes messages that the application has already numbered. They stay in the ring until there is room.
    void take_inbox(protocol::Time now, Peer& peer) {
        SendRing::Record record;
        // A log may take messages as fast as they come, and the turn has to end.
        const std::uint64_t packets_max = peer.send.counters().packets + kTurnPackets;
        peer.inbox->ring().look();  // later messages ring, or are watched
        while (!peer.large.active() && !core_.stopping && peer.send.counters().packets < packets_max) {
            if (!peer.inbox->ring().front_seen(record)) {
                peer.inbox_waiting = false;
                return;
            }
            if (peer.associated &&
                (record.large ? peer.inbox->large_message().size() : record.size) > peer.message_max) {
                // Accepted when the peer's size limit was higher. Later messages must not overtake it, so all are
                // reported.
                if (peer.events.free() > kEventsAtEnd + 2) {
                    undelivered_.report_abandoned(peer, Loss::stream);
                }
                return;
            }
            if (record.large) {
                peer.large = {.bytes = peer.inbox->large_message().data(),
                              .total = static_cast<std::uint32_t>(peer.inbox->large_message().size()),
                              .cut = 0,
                              .from_application = true};
                peer.inbox->ring().pop(record);
                return;
            }
            std::uint64_t number = 0;
            if (!record.in_packet && record.size < peer.quiet_below &&
                Packer<P>::has_room_unchecked(core_, now, peer, record.size)) {
                peer.append(record.bytes, record.size);
            } else if (record.in_packet
                           ? !take_filled(now, peer, record.size)
                           : packer_.offer_now(peer, now, record.bytes, record.size, number) != Offer::accepted) {
                return;
            }
            peer.inbox->ring().pop(record);
            if (peer.inbox->blank() == nullptr && !core_.buffers.send_budget.exhausted()) [[unlikely]] {
                // Only a peer that is sent to gets a blank packet.
                if (Packet* const blank = core_.port.alloc(); blank != nullptr) {
                    core_.buffers.send_budget.take();
                    lend_blank(peer, blank);
                }
            }
        }
    }

    /// Takes a message that the application wrote into the blank packet. The packet is sent as is and replaced. The
    /// message is copied instead if it fits after others about to be sent, or no longer fits in a packet. Returns false
    /// if there is no room.
    bool take_filled(protocol::Time now, Peer& peer, std::size_t size) {
        constexpr std::size_t header = wire::kFrameHeaderBytes;
        Packet* blank = peer.inbox->blank();
        std::byte* const begin = core_.port.payload(blank);
        OpenPacket& open = peer.open;
        std::byte* at = nullptr;
        if ((open.has_frames() && header + size <= open.room()) || header + size > peer.frames_bytes_max ||
            peer.send.is_on_log()) {
            std::uint64_t number = 0;
            if (packer_.offer_now(peer, now, begin + header, size, number) != Offer::accepted) {
                return false;
            }
        } else if (packer_.make_room(peer, now, size, at) == Offer::accepted) {
            std::swap(open.packet, blank);  // the new packet is empty
            open.begin = open.at = begin;
            open.end = begin + peer.frames_bytes_max;
            packer_.commit(peer, size);
        } else {
            return false;
        }
        lend_blank(peer, blank);
        return true;
    }

    void lend_blank(Peer& peer, Packet* packet) {
        peer.inbox->lend_blank(packet, core_.port.payload(packet) + wire::kFrameHeaderBytes);
    }

    WorkerCore<P>& core_;
    Packer<P>& packer_;
    UndeliveredMessages<P>& undelivered_;
    Associations<P>& associations_;
    LogReceiver<P>& log_receiver_;
};

}  // namespace bowline::dataplane
