#include "dataplane/report_ledger.hpp"

#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::dataplane {

void ReportLedger::add(const PeerEvent& report) {
    if (protocol::mutated("r13_reported_again") && report.kind == PeerEvent::Kind::undelivered) {
        reported_ = {};
    }
    for (;;) {
        const protocol::NumberSet::Range piece = reported_.first_missing({report.first, report.last});
        if (piece.last < piece.first) {
            return;
        }
        protocol::NumberSet::Spare spare = protocol::NumberSet::make_spare();
        if (has_untold() && queue_.back().last + 1 == piece.first && queue_.back().certain == report.certain) {
            queue_.back().last = piece.last;
        } else {
            queue_.push_back({.first = piece.first,
                              .last = piece.last,
                              .kind = PeerEvent::Kind::undelivered,
                              .certain = report.certain});
        }
        reported_.insert(piece, std::move(spare));
    }
}

void ReportLedger::finish_batch() {
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(told_));
    told_ = 0;
}

}  // namespace bowline::dataplane
