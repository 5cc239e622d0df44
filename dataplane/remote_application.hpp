#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/copy_message.hpp"
#include "dataplane/doorbell_listener.hpp"
#include "dataplane/doorbells.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/peer.hpp"
#include "dataplane/peer_list.hpp"

namespace bowline::dataplane {

/// The application's interface to workers on other threads (dedicated mode). Messages go into the peers' send rings and
/// come out of their receive rings; bells signal new work. One ring crossing each way.
///
/// Thread: one application thread for all calls. The workers own the peers; this class touches only their shared and
/// application-owned parts.
class RemoteApplication {
public:
    /// A peer, and the bells of the worker that owns it.
    struct PeerEntry {
        Peer* peer;
        Doorbells* worker;
        bool in_packet = false;  ///< whether the latest claim is in a packet
        std::uint64_t told = 0;  ///< the reader's progress when the worker's bell was last rung
    };

    /// `entries` is indexed by peer. `from_workers` rings for this application's peers. Peers and bells must outlive
    /// this object.
    RemoteApplication(std::vector<PeerEntry> entries, Doorbells& from_workers)
        : entries_(std::move(entries)),
          in_ready_(entries_.size(), false),
          ready_(entries_.size()),
          reading_(entries_.size()),
          untold_(entries_.size()),
          from_workers_(from_workers) {}

    void begin_stop() { stopping_ = true; }
    [[nodiscard]] MessageReader& reader(PeerIndex index) { return entries_[index].peer->reader; }

    [[gnu::flatten, gnu::noinline]] Offer offer(PeerIndex index, const std::byte* bytes, std::size_t size,
                                                std::uint64_t& number) {
        std::byte* at = nullptr;
        const Offer offer = claim(index, size, size >= kWorthAPacket, at);
        if (offer == Offer::accepted) {
            copy_message(at, bytes, size);
            number = commit_claim(index, size);
        }
        return offer;
    }
    /// Claims `size` bytes: in a packet if the worker has lent one and the message fits, otherwise in the ring or, for
    /// a large message, in the peer's large buffer.
    Offer try_claim(PeerIndex index, std::size_t size, std::byte*& at) { return claim(index, size, true, at); }
    std::uint64_t commit_claim(PeerIndex index, std::size_t size) {
        Peer& peer = *entries_[index].peer;
        if (entries_[index].in_packet) {
            peer.inbox->commit_blank(size);
        } else {
            peer.inbox->commit(size);
        }
        const std::uint64_t number = peer.next_offered.load(std::memory_order_relaxed);
        peer.next_offered.store(number + 1, std::memory_order_release);
        if (peer.inbox->wants_bell()) {
            ring(index);
        }
        return number;
    }
    [[nodiscard]] std::size_t claim_max(PeerIndex index) const {
        return entries_[index].peer->shared.message_max.load(std::memory_order_relaxed);
    }
    /// The number of the last message accepted for the peer; 0: none.
    [[nodiscard]] std::uint64_t last_message(PeerIndex index) const {
        return entries_[index].peer->next_offered.load(std::memory_order_relaxed) - 1;
    }

    /// Once the peer's worker has stopped: reports the messages that it did not see, in its place. False if there are
    /// none. The event ring must be empty.
    bool report_unseen(PeerIndex index) {
        Peer& peer = *entries_[index].peer;
        const std::uint64_t first = std::exchange(peer.next_message, last_message(index) + 1);
        if (first == peer.next_message) {
            return false;
        }
        BOWLINE_CHECK(peer.events.try_push(
            {.first = first, .last = last_message(index), .kind = PeerEvent::Kind::undelivered, .certain = true},
            peer.ring.published()));
        peer.ring.count_event();
        note_ready(index);
        return true;
    }
    /// Releases peers that now belong to another application; our bells no longer ring for them.
    void release(std::span<const PeerIndex> peers) {
        tell_what_was_read();
        listener_ = {};
        from_workers_.answer([this](PeerIndex index) { note_ready(index); });
        for (const PeerIndex index : peers) {
            in_ready_[index] = false;
        }
        ready_.keep_if([this](PeerIndex index) -> bool { return in_ready_[index]; });
    }

    /// Whether read() would find anything. Puts nothing off, so the thread may sleep if not. Call between batches.
    [[nodiscard]] bool has_unread() {
        tell_what_was_read();
        from_workers_.answer([this](PeerIndex index) { note_ready(index); });
        ready_.keep_if([this](PeerIndex index) -> bool { return in_ready_[index] = reader(index).has_work(); });
        return !ready_.empty();
    }

    /// Delivers at most `limit` messages and events across all peers; see MessageReader. Call finish_batch() before the
    /// next read().
    template <typename OnMessage, typename OnEvent, typename OnFragment = NoFragments>
    std::size_t read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment = {}) {
        tell_what_was_read();
        listener_.turn(
            from_workers_,
            [this](PeerIndex index) {
                // Skip the node itself (the last entry): its events must follow those of peers whose bells have rung.
                const MessageReader& reader = entries_[index].peer->reader;
                if (index + std::size_t{1} == entries_.size() || !reader.has_packets()) {
                    return false;
                }
                reader.prefetch();
                return true;
            },
            [this](PeerIndex index) { note_ready(index); });
        const auto read_from = [&](PeerIndex index, std::size_t most) {
            MessageReader& reader = entries_[index].peer->reader;
            const std::uint64_t before = reader.progress();
            const std::size_t taken = reader.read(
                most,
                [&](const std::byte* bytes, std::uint32_t size, std::uint64_t number, protocol::Packet* packet) {
                    on_message(index, bytes, size, number, packet);
                },
                [&](const PeerEvent& event) { on_event(index, event); },
                [&](const Fragment& fragment) { on_fragment(index, fragment); });
            // A bell may signal data that was already read. A message that ends mid-packet does not advance progress(),
            // but the batch must still end before the next message can be reassembled.
            if (taken > 0 || reader.progress() != before) {
                reading_.push(index);
            }
            return taken;
        };
        return ready_.read_fairly(limit, read_from, [this](PeerIndex index) {
            const bool has_more = entries_[index].peer->reader.has_work();
            if (!has_more) {
                in_ready_[index] = false;
            }
            return has_more;
        });
    }
    /// Before finish_batch(): the application has had only the first `count` of the peer's items.
    void rewind(PeerIndex index, std::size_t count) {
        reader(index).rewind(count);
        note_ready(index);
    }
    void finish_batch() {
        for (const PeerIndex index : reading_) {
            MessageReader& reader = entries_[index].peer->reader;
            entries_[index].peer->ring.set_handled(reader.handled());
            reader.finish_batch();
            if (reader.progress() - entries_[index].told == 1) {
                untold_.push(index);
            } else {
                ring(index);  // there is room in the ring again
            }
        }
        reading_.clear();
    }

private:
    /// Shorter messages are copied into the ring, which is faster than loading the packet address that the worker has
    /// just written.
    static constexpr std::size_t kWorthAPacket = 256;

    Offer claim(PeerIndex index, std::size_t size, bool in_packet, std::byte*& at) {
        PeerEntry& entry = entries_[index];
        Peer& peer = *entry.peer;
        entry.in_packet = false;
        if (stopping_) {
            return Offer::closed;
        }
        if (!peer.shared.in_view.load(std::memory_order_relaxed)) {
            return Offer::excluded;
        }
        if (size > peer.shared.message_max.load(std::memory_order_relaxed)) {
            return Offer::too_large;
        }
        at = in_packet ? peer.inbox->try_claim_blank(size) : nullptr;
        entry.in_packet = at != nullptr;
        if (!entry.in_packet) {
            at = peer.inbox->try_claim(size);
        }
        return at != nullptr ? Offer::accepted : Offer::back_pressured;
    }
    void ring(PeerIndex index) {
        PeerEntry& entry = entries_[index];
        entry.told = entry.peer->reader.progress();
        entry.worker->ring(index);
    }
    /// Rings for peers with a single packet read and no bell since. This is deferred because a send usually
    /// follows, which must not wait for a bell.
    void tell_what_was_read() {
        for (const PeerIndex index : untold_) {
            if (entries_[index].told != entries_[index].peer->reader.progress()) {
                ring(index);
            }
        }
        untold_.clear();
    }
    void note_ready(PeerIndex index) {
        if (!in_ready_[index]) {
            in_ready_[index] = true;
            ready_.push(index);
        }
    }

    std::vector<PeerEntry> entries_;
    std::vector<bool> in_ready_;
    PeerList<PeerIndex> ready_;
    PeerList<PeerIndex> reading_;
    PeerList<PeerIndex> untold_;  ///< peers whose workers do not know yet that a packet has been read
    Doorbells& from_workers_;
    DoorbellListener listener_;
    bool stopping_ = false;
};

}  // namespace bowline::dataplane
