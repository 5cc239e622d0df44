#include "dataplane/message_reader.hpp"

#include <algorithm>
#include <new>

#include "protocol/mutant.hpp"

namespace bowline::dataplane {

bool MessageReader::apply(PeerEvent& event) {
    ++at_.events;
    batch_is_unusual_ = true;
    switch (event.kind) {
        case PeerEvent::Kind::restarted:
            ++at_.stream;
            at_.known = event.first != 0;
            at_.next_message = at_.known ? event.first : at_.next_message;
            at_.forgotten = false;
            at_.assembling = false;
            return false;
        case PeerEvent::Kind::forgotten:
            at_.forgotten = true;
            at_.assembling = false;
            return false;
        case PeerEvent::Kind::opened: {
            const bool gap = at_.known && event.first > at_.next_message;
            const std::uint64_t missing = at_.next_message;
            // After a forgotten stream, the sender may choose to restart at a lower number (on_uncertain).
            if (!at_.known || gap || at_.forgotten) {
                at_.next_message = event.first;
                at_.assembling = false;
            }
            at_.known = true;
            at_.forgotten = false;
            event.last = event.first - 1;
            event.first = missing;
            return gap;
        }
        case PeerEvent::Kind::up:
        case PeerEvent::Kind::down:
        case PeerEvent::Kind::undelivered:
        case PeerEvent::Kind::undelivered_ahead:
        case PeerEvent::Kind::view_changed:
            return true;
    }
    return false;
}

/// Reading is deterministic, so going back to the start of the batch and reading `count` items again ends up exactly
/// behind them, wherever that is in a packet or a long message.
void MessageReader::rewind(std::size_t count) {
    if (protocol::mutated("r12_throw_drops_batch")) {
        return;
    }
    std::size_t told = 0;
    if (ledger_ != nullptr) {
        told = std::min(count, ledger_->told());
        ledger_->rewind(told);
        has_untold_ = ledger_->has_untold();
    }
    const bool wants_fragments = at_.wants_fragments;  // a handler may have changed it
    at_ = begun_;
    assembly_handed_out_ = false;
    const NoFragments ignore;
    read_on<true>(told, count, ignore, ignore, ignore);
    at_.wants_fragments = wants_fragments;
}

/// A last fragment is the first frame of its packet. The batch ends before the next long message begins.
protocol::Packet* MessageReader::packet_of_last_fragment() const {
    for (std::uint64_t end = at_.position + (at_.offset != 0 ? 1 : 0); end != ring_->consumed(); --end) {
        const ReceiveRing::Slot& slot = ring_->slot(end - 1);
        protocol::wire::FrameReader frames({slot.content, slot.bytes});
        if (!frames.done() && frames.next().kind == protocol::wire::FrameKind::last) {
            return slot.packet;
        }
    }
    return nullptr;
}

void MessageReader::restore(const Numbering& numbering) {
    at_.next_message = numbering.next_message;
    at_.known = numbering.known;
    at_.forgotten = numbering.forgotten;
    at_.wants_fragments = numbering.wants_fragments;
    at_.assembling = false;
    begun_ = at_;
    assembly_->put_back();
    ledger_.reset();
    has_untold_ = false;
    ring_->set_handled(handled());
}

void MessageReader::finish_unusual_batch() {
    assembly_handed_out_ = batch_is_unusual_ = false;
    if (!at_.assembling) {
        assembly_->put_back();
    }
    events_->pop_before(at_.events);
    if (ledger_ != nullptr) {
        ledger_->finish_batch();
    }
}

bool MessageReader::enter_in_ledger(const PeerEvent& report) {
    try {
        if (ledger_ == nullptr) {
            ledger_ = std::make_unique<ReportLedger>();
        }
        ledger_->add(report);
    } catch (const std::bad_alloc&) {
        has_untold_ = ledger_ != nullptr && ledger_->has_untold();
        return false;
    }
    ++at_.events;
    begun_ = at_;  // the ledger has the report, so a rewind must not read it again
    if (const std::uint64_t settled = events_->settled(); at_.events == events_->pushed()) {
        ledger_->settle(settled);
    }
    return true;
}

void MessageReader::report_withdrawn(std::uint64_t number, std::uint64_t settled) {
    if (ledger_ == nullptr) {
        ledger_ = std::make_unique<ReportLedger>();
    }
    if (events_->popped() == events_->pushed()) {
        ledger_->settle(settled);
    }
    ledger_->add({.first = number, .last = number, .kind = PeerEvent::Kind::undelivered_ahead, .certain = true});
    has_untold_ = ledger_->has_untold();
}

std::uint64_t MessageReader::first_unreported(bool has_had_batch) const {
    std::uint64_t first = UINT64_MAX;
    const std::uint32_t end = events_->pushed();
    for (std::uint32_t index = has_had_batch ? at_.events : events_->popped(); index != end; ++index) {
        if (const PeerEvent event = events_->at(index); event.is_report()) {
            first = std::min(first, event.first);
        }
    }
    if (ledger_ != nullptr) {
        for (std::size_t index = has_had_batch ? ledger_->told() : 0; index != ledger_->queue().size(); ++index) {
            first = std::min(first, ledger_->queue()[index].first);
        }
    }
    return first;
}

bool MessageReader::reports_as_undelivered(std::uint64_t number) const {
    const auto names_it = [number](const PeerEvent& event) {
        return event.is_report() && event.certain && event.first <= number && number <= event.last;
    };
    if (ledger_ != nullptr && ledger_->reported().contains(number)) {
        return std::ranges::any_of(ledger_->queue(), names_it);
    }
    const std::uint32_t end = events_->pushed();
    for (std::uint32_t index = events_->popped(); index != end; ++index) {
        if (names_it(events_->at(index))) {
            return true;
        }
    }
    return false;
}

}  // namespace bowline::dataplane
