#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "dataplane/peer_list.hpp"
#include "dataplane/port.hpp"
#include "dataplane/touch.hpp"
#include "dataplane/worker/context.hpp"

namespace bowline::dataplane {

/// Hands messages and events to the application, and knows how far the application has got with them (R12).
class Delivery {
public:
    explicit Delivery(WorkerContext& context) : context_(context) {}

    /// The peers that were read in the current batch.
    [[nodiscard]] const PeerList<Peer*>& batch() const { return reading_; }
    [[nodiscard]] bool has_handled_batch() const { return !reading_.empty() && !batch_is_unhandled_; }
    void end_batch() { reading_.clear(); }
    void set_batch_unhandled(bool is_unhandled) { batch_is_unhandled_ = is_unhandled; }
    void touch_lists() const {
        touch(*ready_.begin());
        touch(*reading_.begin());
    }
    void check_invariants(const Peer& peer) const {
        if (lone_packet_ != nullptr && peer.ready && !context_.has_application_thread) {
            BOWLINE_CHECK(ready_.has_one() && peer.reader.position() + 1 == peer.ring.published());
            BOWLINE_CHECK(lone_packet_ == &peer.ring.slot(peer.reader.position()));
        }
    }

    /// Has read() look at the peer. `packet`: what is new, if that is just one packet.
    void mark_ready(Peer& peer, const ReceiveRing::Slot* packet = nullptr) {
        if (ready_.empty()) [[likely]] {
            lone_packet_ = packet;
            peer.ready = true;
            return ready_.push(&peer);
        }
        lone_packet_ = nullptr;
        if (!peer.ready) {
            peer.ready = true;
            ready_.push(&peer);
        }
    }

    [[nodiscard]] bool readable() const { return !ready_.empty(); }

    template <typename OnMessage, typename OnEvent, typename OnFragment = NoFragments,
              typename HandleOf = std::identity>
    std::size_t read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment = {},
                     HandleOf handle_of = {}) {
        constexpr std::uint32_t header = wire::kFrameHeaderBytes;
        const ReceiveRing::Slot* const slot = lone_packet_;
        if (slot == nullptr || (slot->each + header != slot->bytes && !protocol::mutated("short_packet_drops_rest")) ||
            limit == 0) {
            return ready_.empty() ? 0 : read_any(limit, on_message, on_event, on_fragment, handle_of);
        }
        Peer& peer = *ready_.front();
        lone_packet_ = nullptr;
        peer.ready = false;
        ready_.clear();
        reading_.push(&peer);
        on_message(handle_of(peer.index), slot->content + header, slot->each, peer.reader.pass_lone(), slot->packet);
        return 1;
    }

    template <typename OnMessage, typename OnEvent, typename OnFragment, typename HandleOf>
    [[gnu::flatten, gnu::noinline]] std::size_t read_any(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event,
                                                         OnFragment&& on_fragment, HandleOf handle_of) {
        lone_packet_ = nullptr;
        const auto read_from = [&](Peer* peer, std::size_t most) {
            reading_.push(peer);
            // Once for each peer. The compiler would repeat it after each store of the callbacks.
            auto&& handle = handle_of(peer->index);
            return peer->reader.read(
                most,
                [&](const std::byte* bytes, std::uint32_t size, std::uint64_t number, Packet* packet) {
                    on_message(handle, bytes, size, number, packet);
                },
                [&](const PeerEvent& event) { on_event(handle, event); },
                [&](const Fragment& fragment) { on_fragment(handle, fragment); });
        };
        const auto has_more_to_read = [](Peer* peer) {
            peer->ready = peer->reader.has_work();
            return peer->ready;
        };
        return ready_.read_fairly(limit, read_from, has_more_to_read);
    }

    template <typename Ready>
    void take_ready(Ready&& ready) {
        for (Peer* const peer : ready_) {
            peer->ready = false;
            ready(peer->index);
        }
        ready_.clear();
        lone_packet_ = nullptr;
    }

    [[gnu::noinline]] void push_event(Peer& peer, const PeerEvent& event) {
        if (event.kind == PeerEvent::Kind::undelivered_ahead) {
            peer.events.settle(peer.send.handled_message());
        }
        // associate() has ensured there is room.
        BOWLINE_CHECK(peer.events.try_push(event, peer.receive.window().next_position()));
        peer.ring.count_event();
        mark_ready(peer);
    }

    [[gnu::noinline]] void report(Peer& peer, const protocol::Abandoned& abandoned) {
        const std::uint64_t last = std::max(abandoned.uncertain_last, abandoned.unsent_last);
        if (abandoned.uncertain_first <= last) {
            peer.has_given_up = true;
            context_.recorder.note(LogKind::undelivered, &peer, abandoned.uncertain_first, last);
        }
        const auto kind = peer.send.has_unhandled() ? PeerEvent::Kind::undelivered_ahead : PeerEvent::Kind::undelivered;
        if (abandoned.uncertain_first <= abandoned.uncertain_last) {
            push_event(
                peer,
                {.first = abandoned.uncertain_first, .last = abandoned.uncertain_last, .kind = kind, .certain = false});
        }
        if (abandoned.unsent_first <= abandoned.unsent_last) {
            push_event(peer,
                       {.first = abandoned.unsent_first, .last = abandoned.unsent_last, .kind = kind, .certain = true});
        }
    }

    /// Reports the messages that are acknowledged and not known to be handled, as uncertain.
    void report_unhandled(Peer& peer) {
        const protocol::Abandoned unhandled{.uncertain_first = peer.send.handled_message() + 1,
                                            .uncertain_last = peer.send.acknowledged_message(),
                                            .unsent_first = 1};
        peer.send.on_all_handled();
        report(peer, unhandled);
    }

    /// Whether a packet of this type says that the application has not had all that is admitted.
    [[nodiscard]] bool lags(const Peer& peer, wire::Type type) const {
        if (!context_.has_application_thread && !batch_is_unhandled_) {
            return peer.reader.has_packets();
        }
        // The read position is on the application core's cache line, and data does not wait for that.
        return (type == wire::Type::data ? peer.ring.reclaimed() : peer.ring.consumed()) != peer.ring.published();
    }

    /// The last message of the peer's present stream that the application has had; 0: none.
    [[nodiscard]] std::uint64_t handled_of(const Peer& peer) const {
        const ReceiveRing::Handled handled = context_.has_application_thread ? peer.ring.handled()
                                             : batch_is_unhandled_           ? peer.reader.handled_before()
                                                                             : peer.reader.handled();
        const bool is_present = handled.stream == peer.handled_report.stream() || protocol::mutated("r12_any_stream");
        return is_present ? handled.message : 0;
    }

    /// An ack leaves with or without the flag.
    void note_lag(Peer& peer, bool lags) {
        peer.handled_report.on_ack_sent(lags, context_.has_application_thread);
        peer.quiet_header.set_unhandled(lags);
    }

private:
    WorkerContext& context_;
    bool batch_is_unhandled_ = false;  ///< during send_before_handling() and transmit_now()
    PeerList<Peer*> ready_{context_.config.peers + std::size_t{1}};  ///< peers with something to read
    PeerList<Peer*> reading_{context_.config.peers + std::size_t{1}};
    const ReceiveRing::Slot* lone_packet_ = nullptr;  ///< if one packet is all that there is to read
};

}  // namespace bowline::dataplane
