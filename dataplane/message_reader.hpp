#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "dataplane/event_ring.hpp"
#include "dataplane/message_buffer.hpp"
#include "dataplane/receive_ring.hpp"
#include "dataplane/report_ledger.hpp"
#include "protocol/inspector.hpp"
#include "protocol/packet.hpp"
#include "protocol/wire/frame.hpp"

namespace bowline::dataplane {

/// A piece of a long message, still in its packet.
struct Fragment {
    const std::byte* bytes;
    std::uint32_t size;
    std::uint32_t remaining;  ///< bytes of the message in later fragments
    std::uint64_t number;
    protocol::Packet* packet;
    bool is_first;
};
/// The fragment handler of a caller that never asks for fragments.
struct NoFragments {
    void operator()(const auto&... /*unused*/) const {}
};

/// Turns one peer's packets and events into ordered messages and events: unpacks, reassembles and numbers them. Runs on
/// the application's side of the receive ring.
///
/// read() reads a batch, which stays valid until finish_batch(). Until then rewind() can put some of it back.
class MessageReader {
public:
    /// `assembly`: a reassembly buffer for the longest message.
    void attach(ReceiveRing& ring, EventRing& events, MessageBuffer& assembly) {
        ring_ = &ring;
        events_ = &events;
        assembly_ = &assembly;
        assembly_bytes_ = assembly.size();
    }

    /// From the next message on, passes fragments to `on_fragment` instead of copying them together.
    void deliver_fragments(bool on) { at_.wants_fragments = on; }

    /// True when read() might find something.
    [[nodiscard]] bool has_work() const { return has_packets() || has_events() || has_untold_; }
    /// Like has_work(), for messages only: one load of the worker's state.
    [[nodiscard]] bool has_packets() const { return at_.position != ring_->readable(); }
    /// Prefetches for read(). Call after has_packets() when the worker is on another core.
    void prefetch() const { ring_->prefetch(at_.position); }
    /// The ring position of the packet that is read next.
    [[nodiscard]] std::uint64_t position() const { return at_.position; }
    /// Changes with each packet and event that is read.
    [[nodiscard]] std::uint64_t progress() const { return at_.position + at_.events; }
    /// The next message's number: the last delivered plus one.
    [[nodiscard]] std::uint64_t next_message() const { return at_.next_message; }
    /// How far the application has got once it has had the present batch.
    [[nodiscard]] ReceiveRing::Handled handled() const { return at_.handled(); }
    /// How far it had got before the latest read().
    [[nodiscard]] ReceiveRing::Handled handled_before() const { return begun_.handled(); }

    /// Delivers at most `limit` messages and events through `on_message(bytes, size, number, packet)` and
    /// `on_event(PeerEvent)`, and returns the count. `packet` holds the bytes, or is nullptr for a reassembled message.
    /// A gap is an `opened` event in which first..last are the missing messages.
    template <typename OnMessage, typename OnEvent, typename OnFragment = NoFragments>
    std::size_t read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment = {}) {
        begun_ = at_;
        const std::size_t told = has_untold_ ? tell(limit, on_event) : 0;
        return read_on<false>(told, limit, on_message, on_event, on_fragment);
    }
    /// In place of read(), for a caller that delivers the next packet itself and will not rewind(). That must hold one
    /// whole message, and no event may be waiting. Returns the message's number.
    std::uint64_t pass_lone() {
        BOWLINE_DCHECK(has_packets() && at_.offset == 0 && !has_events() && !has_untold_);
        ++at_.position;
        return at_.next_message++;
    }
    /// The same for a message that is not in the ring, which is empty.
    std::uint64_t pass_direct() {
        BOWLINE_DCHECK(!has_work());
        return at_.next_message++;
    }
    /// What held the last fragment of the present batch's reassembled message. A batch has one such message at most.
    [[nodiscard]] protocol::Packet* packet_of_last_fragment() const;
    /// The application has had only the first `count` items of the batch. The next read() delivers the others again.
    void rewind(std::size_t count);
    /// Ends the batch, so that its packets can be reclaimed. Returns the position of the first that cannot.
    std::uint64_t finish_batch() {
        const std::uint64_t position = at_.position;
        if (batch_is_unusual_) [[unlikely]] {
            finish_unusual_batch();
        }
        ring_->consume(position);
        return position;
    }

    // — a peer that changes its slot (R47); between batches, with nothing to read —

    /// How the peer's next messages are numbered and delivered.
    struct Numbering {
        std::uint64_t next_message = 1;
        bool known = false;
        bool forgotten = false;
        bool wants_fragments = false;
    };
    [[nodiscard]] Numbering numbering() const {
        return {at_.next_message, at_.known, at_.forgotten, at_.wants_fragments};
    }
    [[nodiscard]] bool is_inside_message() const { return at_.assembling; }
    /// Begins to read for another peer.
    void restore(const Numbering& numbering);

    // — reports of this node's own messages —

    /// Has the next read() report this message as undelivered. No report will name a message up to `settled` unless it
    /// is in the event ring already. May throw std::bad_alloc.
    void report_withdrawn(std::uint64_t number, std::uint64_t settled);
    /// The lowest message in a report that the application has not had; UINT64_MAX if there is none. `has_had_batch`:
    /// whether to count the present batch as had.
    [[nodiscard]] std::uint64_t first_unreported(bool has_had_batch) const;
    /// Whether a report of this message as certainly undelivered waits, or is in the present batch.
    [[nodiscard]] bool reports_as_undelivered(std::uint64_t number) const;

private:
    friend struct bowline::Inspector;
    /// All that reading changes.
    struct Cursor {
        std::uint64_t position = 0;  ///< the packet being read
        std::uint64_t next_message = 1;
        std::uint32_t assembled = 0;  ///< bytes
        std::uint32_t total = 0;
        std::uint32_t events = 0;    ///< taken
        std::uint16_t offset = 0;    ///< into the packet's content
        std::uint8_t stream = 0;     ///< counts `restarted` events
        bool known : 1 = false;      ///< next_message is valid: a higher number is a gap
        bool forgotten : 1 = false;  ///< a lower number is also possible
        bool assembling : 1 = false;
        bool wants_fragments : 1 = false;
        bool in_fragments : 1 = false;  ///< wants_fragments when the present message began

        [[nodiscard]] ReceiveRing::Handled handled() const { return {known ? next_message - 1 : 0, stream}; }
    };

    [[nodiscard]] bool has_events() const { return at_.events != static_cast<std::uint32_t>(ring_->events()); }
    /// Goes on with a batch of `count` items. `IsReplay`: they have been read before.
    template <bool IsReplay, typename OnMessage, typename OnEvent, typename OnFragment>
    std::size_t read_on(std::size_t count, std::size_t limit, OnMessage& on_message, OnEvent& on_event,
                        OnFragment& on_fragment);
    /// Processes one frame. Returns false if it must wait for the next batch.
    template <typename OnMessage, typename OnFragment>
    bool take(const protocol::wire::Frame& frame, protocol::Packet* packet, std::size_t& count, OnMessage&& on_message,
              OnFragment&& on_fragment);
    template <typename OnMessage>
    std::size_t take_equal(const ReceiveRing::Slot& slot, std::size_t limit, OnMessage&& on_message);
    /// Delivers from the ledger. These reports are always the first items of a batch.
    template <typename OnEvent>
    std::size_t tell(std::size_t limit, OnEvent& on_event);
    /// Moves the next event, a report, into the ledger. False if there is no memory for that.
    bool enter_in_ledger(const PeerEvent& report);
    /// Returns true when the application should see the event.
    bool apply(PeerEvent& event);
    void finish_unusual_batch();

    // These share a cache line with the ring's read position, which is written once in a batch too.
    Cursor begun_;  ///< where the batch began
    std::unique_ptr<ReportLedger> ledger_;
    MessageBuffer* assembly_ = nullptr;

    Cursor at_;
    ReceiveRing* ring_ = nullptr;
    EventRing* events_ = nullptr;
    std::uint32_t assembly_bytes_ = 0;
    bool assembly_handed_out_ = false;
    bool batch_is_unusual_ = false;  ///< it has an event, or the assembly
    bool has_untold_ = false;        ///< the ledger's
};

template <typename OnEvent>
std::size_t MessageReader::tell(std::size_t limit, OnEvent& on_event) {
    batch_is_unusual_ = true;
    std::size_t count = 0;
    for (; count < limit && ledger_->has_untold(); ++count) {
        const PeerEvent report = ledger_->tell();
        on_event(report);
    }
    has_untold_ = ledger_->has_untold();
    return count;
}

template <typename OnMessage, typename OnFragment>
bool MessageReader::take(const protocol::wire::Frame& frame, protocol::Packet* packet, std::size_t& count,
                         OnMessage&& on_message, OnFragment&& on_fragment) {
    using protocol::wire::FrameKind;
    if (frame.kind == FrameKind::whole) [[likely]] {
        on_message(frame.bytes, frame.length, at_.next_message++, packet);
        ++count;
        return true;
    }
    if (frame.kind == FrameKind::first) {
        if (assembly_handed_out_) {
            return false;
        }
        at_.assembling = frame.total <= assembly_bytes_;
        at_.in_fragments = at_.wants_fragments;
        at_.total = frame.total;
        at_.assembled = 0;
    }
    const bool is_last = frame.kind == FrameKind::last;
    const std::uint32_t missing = at_.total - at_.assembled;
    if (!at_.assembling || (is_last ? frame.length != missing : frame.length >= missing)) [[unlikely]] {
        at_.assembling = false;  // the head came before a gap, or the peer is inconsistent
    } else if (at_.in_fragments) {
        on_fragment(Fragment{.bytes = frame.bytes,
                             .size = frame.length,
                             .remaining = missing - frame.length,
                             .number = at_.next_message,
                             .packet = packet,
                             .is_first = at_.assembled == 0});
        ++count;
    } else {
        std::byte* const assembly = assembly_->take();
        std::memcpy(assembly + at_.assembled, frame.bytes, frame.length);
        if (is_last) {
            assembly_handed_out_ = batch_is_unusual_ = true;
            on_message(assembly, at_.total, at_.next_message, nullptr);
            ++count;
        }
    }
    at_.assembled += frame.length;
    if (is_last) {
        at_.assembling = false;
        ++at_.next_message;  // also for an undeliverable message, so that later ones keep their numbers
    }
    return true;
}

/// Delivers from a packet that holds only whole messages of equal length.
template <typename OnMessage>
std::size_t MessageReader::take_equal(const ReceiveRing::Slot& slot, std::size_t limit, OnMessage&& on_message) {
    // Copies, because the handler's stores could alias the slot.
    const auto [packet, content, bytes, each] = slot;
    const auto step = static_cast<std::uint32_t>(each + protocol::wire::kFrameHeaderBytes);
    const std::size_t left = (bytes - at_.offset) / step;
    const std::size_t count = std::min(limit, left);
    const std::uint64_t first = at_.next_message;
    const std::byte* const at = content + at_.offset + protocol::wire::kFrameHeaderBytes;
#pragma GCC unroll 4
    for (std::size_t i = 0; i != count; ++i) {
        on_message(at + i * step, each, first + i, packet);
    }
    at_.next_message = first + count;
    if (count == left) [[likely]] {
        ++at_.position;
        at_.offset = 0;
    } else {
        at_.offset = static_cast<std::uint16_t>(at_.offset + count * step);
    }
    return count;
}

template <bool IsReplay, typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t MessageReader::read_on(std::size_t count, std::size_t limit, OnMessage& on_message, OnEvent& on_event,
                                   OnFragment& on_fragment) {
    // Events are pushed before the packets that follow them are published. Loading in this order keeps a packet from
    // overtaking an event.
    const std::uint64_t readable = ring_->readable();
    while (count < limit) {
        if (has_events() && at_.offset == 0 && events_->is_due(at_.events, at_.position)) [[unlikely]] {
            PeerEvent event = events_->at(at_.events);
            const bool needs_ledger = event.kind == PeerEvent::Kind::undelivered_ahead ||
                                      (event.kind == PeerEvent::Kind::undelivered && ledger_ != nullptr);
            if (needs_ledger && !IsReplay) {
                if (count != 0 || !enter_in_ledger(event)) {
                    break;
                }
                count = tell(limit, on_event);
                continue;
            }
            if (apply(event)) {
                on_event(std::as_const(event));
                ++count;
            }
            continue;
        }
        if (at_.position == readable) {
            break;
        }
        const ReceiveRing::Slot& slot = ring_->slot(at_.position);
        if (slot.each != 0) [[likely]] {
            count += take_equal(slot, limit - count, on_message);
            continue;
        }
        protocol::wire::FrameReader frames({slot.content, slot.bytes}, at_.offset);
        bool blocked = false;
        while (!frames.done() && count < limit) {
            const auto offset = static_cast<std::uint16_t>(frames.offset());
            const protocol::wire::Frame frame = frames.next();
            if (frames.is_within() && !take(frame, slot.packet, count, on_message, on_fragment)) {
                at_.offset = offset;
                blocked = true;
                break;
            }
        }
        if (blocked) {
            break;
        }
        if (frames.done()) {
            ++at_.position;
            at_.offset = 0;
        } else {
            at_.offset = static_cast<std::uint16_t>(frames.offset());
        }
    }
    return count;
}

}  // namespace bowline::dataplane
