#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

#include "dataplane/event_ring.hpp"
#include "dataplane/receive_ring.hpp"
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
/// read() reads a batch, which stays valid until finish_batch().
class MessageReader {
public:
    /// `assembly`: a reassembly buffer for the longest message.
    void attach(ReceiveRing& ring, EventRing& events, std::span<std::byte> assembly) {
        ring_ = &ring;
        events_ = &events;
        assembly_ = assembly;
    }

    /// From the next message on, passes fragments to `on_fragment` instead of copying them together.
    void deliver_fragments(bool on) { wants_fragments_ = on; }

    /// True when read() might find something.
    [[nodiscard]] bool has_work() const { return has_packets() || events_taken_ != ring_->events(); }
    /// Like has_work(), for messages only: one load of the worker's state.
    [[nodiscard]] bool has_packets() const { return position_ != ring_->readable(); }
    /// Prefetches for read(). Call after has_packets() when the worker is on another core.
    void prefetch() const { ring_->prefetch(position_); }
    /// The ring position of the packet that is read next.
    [[nodiscard]] std::uint64_t position() const { return position_; }
    /// Total packets and events read.
    [[nodiscard]] std::uint64_t progress() const { return position_ + events_taken_; }
    /// The next message's number: the last delivered plus one.
    [[nodiscard]] std::uint64_t next_message() const { return next_message_; }

    /// Delivers at most `limit` messages and events through `on_message(bytes, size, number, packet)` and
    /// `on_event(PeerEvent)`, and returns the count. `packet` holds the bytes, or is nullptr for a reassembled message.
    /// A gap is an `opened` event in which first..last are the missing messages.
    template <typename OnMessage, typename OnEvent, typename OnFragment = NoFragments>
    std::size_t read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment = {});
    /// In place of read(), for a caller that delivers the next packet itself. That must hold one whole message, and
    /// no event may be waiting. Returns the message's number.
    std::uint64_t pass_lone() {
        BOWLINE_DCHECK(has_packets() && offset_ == 0 && events_taken_ == ring_->events());
        ++position_;
        return next_message_++;
    }
    /// Ends the batch, so that its packets can be reclaimed. Returns the position of the first that cannot.
    std::uint64_t finish_batch() {
        const std::uint64_t position = position_;
        assembly_handed_out_ = false;
        ring_->consume(position);
        return position;
    }

private:
    friend struct bowline::Inspector;
    /// Processes one frame. Returns false if it must wait for the next batch.
    template <typename OnMessage, typename OnFragment>
    bool take(const protocol::wire::Frame& frame, protocol::Packet* packet, std::size_t& count, OnMessage&& on_message,
              OnFragment&& on_fragment);
    template <typename OnMessage>
    std::size_t take_equal(const ReceiveRing::Slot& slot, std::size_t limit, OnMessage&& on_message);
    /// Returns true when the application should see the event.
    bool apply(PeerEvent& event);

    ReceiveRing* ring_ = nullptr;
    EventRing* events_ = nullptr;
    std::uint64_t position_ = 0;  ///< the packet being read
    std::size_t offset_ = 0;      ///< offset into that packet's content
    std::uint64_t next_message_ = 1;
    std::uint64_t events_taken_ = 0;
    bool known_ = false;      ///< next_message_ is valid: a higher number is a gap
    bool forgotten_ = false;  ///< a lower number is also possible
    bool assembling_ = false;
    bool assembly_handed_out_ = false;
    bool wants_fragments_ = false;
    bool in_fragments_ = false;    ///< wants_fragments_ when the present message began
    std::uint32_t assembled_ = 0;  ///< bytes
    std::uint32_t total_ = 0;
    std::span<std::byte> assembly_;
};

template <typename OnMessage, typename OnFragment>
bool MessageReader::take(const protocol::wire::Frame& frame, protocol::Packet* packet, std::size_t& count,
                         OnMessage&& on_message, OnFragment&& on_fragment) {
    using protocol::wire::FrameKind;
    if (frame.kind == FrameKind::whole) [[likely]] {
        on_message(frame.bytes, frame.length, next_message_++, packet);
        ++count;
        return true;
    }
    if (frame.kind == FrameKind::first) {
        if (assembly_handed_out_) {
            return false;
        }
        assembling_ = frame.total <= assembly_.size();
        in_fragments_ = wants_fragments_;
        total_ = frame.total;
        assembled_ = 0;
    }
    const bool is_last = frame.kind == FrameKind::last;
    const std::uint32_t missing = total_ - assembled_;
    if (!assembling_ || (is_last ? frame.length != missing : frame.length >= missing)) [[unlikely]] {
        assembling_ = false;  // the head came before a gap, or the peer is inconsistent
    } else if (in_fragments_) {
        on_fragment(Fragment{.bytes = frame.bytes,
                             .size = frame.length,
                             .remaining = missing - frame.length,
                             .number = next_message_,
                             .packet = packet,
                             .is_first = assembled_ == 0});
        ++count;
    } else {
        std::memcpy(assembly_.data() + assembled_, frame.bytes, frame.length);
        if (is_last) {
            assembly_handed_out_ = true;
            on_message(assembly_.data(), total_, next_message_, nullptr);
            ++count;
        }
    }
    assembled_ += frame.length;
    if (is_last) {
        assembling_ = false;
        ++next_message_;  // also for an undeliverable message, so that later ones keep their numbers
    }
    return true;
}

/// Delivers from a packet that holds only whole messages of equal length.
template <typename OnMessage>
std::size_t MessageReader::take_equal(const ReceiveRing::Slot& slot, std::size_t limit, OnMessage&& on_message) {
    // Copies, because the handler's stores could alias the slot.
    const auto [packet, content, bytes, each] = slot;
    const auto step = static_cast<std::uint32_t>(each + protocol::wire::kFrameHeaderBytes);
    const std::size_t left = (bytes - static_cast<std::uint32_t>(offset_)) / step;
    const std::size_t count = std::min(limit, left);
    const std::uint64_t first = next_message_;
    const std::byte* const at = content + offset_ + protocol::wire::kFrameHeaderBytes;
#pragma GCC unroll 4
    for (std::size_t i = 0; i != count; ++i) {
        on_message(at + i * step, each, first + i, packet);
    }
    next_message_ = first + count;
    if (count == left) [[likely]] {
        ++position_;
        offset_ = 0;
    } else {
        offset_ += count * step;
    }
    return count;
}

template <typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t MessageReader::read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event,
                                OnFragment&& on_fragment) {
    // Events are pushed before the packets that follow them are published. Loading in this order keeps a packet from
    // overtaking an event.
    const std::uint64_t readable = ring_->readable();
    std::size_t count = 0;
    while (count < limit) {
        if (events_taken_ != ring_->events() && offset_ == 0) [[unlikely]] {
            if (PeerEvent event; events_->front(position_, event)) {
                if (apply(event)) {
                    on_event(std::as_const(event));
                    ++count;
                }
                events_->pop();
                ++events_taken_;
                continue;
            }
        }
        if (position_ == readable) {
            break;
        }
        const ReceiveRing::Slot& slot = ring_->slot(position_);
        if (slot.each != 0) [[likely]] {
            count += take_equal(slot, limit - count, on_message);
            continue;
        }
        protocol::wire::FrameReader frames({slot.content, slot.bytes}, offset_);
        bool blocked = false;
        while (!frames.done() && count < limit) {
            const std::size_t at = frames.offset();
            if (!take(frames.next(), slot.packet, count, on_message, on_fragment)) {
                offset_ = at;
                blocked = true;
                break;
            }
        }
        if (blocked) {
            break;
        }
        if (frames.done()) {
            ++position_;
            offset_ = 0;
        } else {
            offset_ = frames.offset();
        }
    }
    return count;
}

inline bool MessageReader::apply(PeerEvent& event) {
    switch (event.kind) {
        case PeerEvent::Kind::restarted:
            known_ = event.first != 0;
            next_message_ = known_ ? event.first : next_message_;
            forgotten_ = false;
            assembling_ = false;
            return false;
        case PeerEvent::Kind::forgotten:
            forgotten_ = true;
            assembling_ = false;
            return false;
        case PeerEvent::Kind::opened: {
            const bool gap = known_ && event.first > next_message_;
            const std::uint64_t missing = next_message_;
            // After a forgotten stream, the sender may choose to restart at a lower number (on_uncertain).
            if (!known_ || gap || forgotten_) {
                next_message_ = event.first;
                assembling_ = false;
            }
            known_ = true;
            forgotten_ = false;
            event.last = event.first - 1;
            event.first = missing;
            return gap;
        }
        case PeerEvent::Kind::up:
        case PeerEvent::Kind::down:
        case PeerEvent::Kind::undelivered:
        case PeerEvent::Kind::view_changed:
            return true;
    }
    return false;
}

}  // namespace bowline::dataplane
