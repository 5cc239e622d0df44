#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "dataplane/peer_event.hpp"
#include "protocol/number_set.hpp"

namespace bowline::dataplane {

/// Sees to it that each message is reported once, although reports come out of order.
///
/// A withdrawn message is reported at once, while the fate of those before it is still open. If they are given up
/// later, the worker reports one range that spans it, since its event ring is bounded and the number of such holes is
/// not. The ledger cuts the holes out, and keeps the pieces until the application has had them.
///
/// A peer gets a ledger with its first such report. It uses the heap. Thread: the application's.
class ReportLedger {
public:
    /// Queues those of the report's messages that have not been reported yet. If that throws std::bad_alloc, it can be
    /// repeated.
    void add(const PeerEvent& report);
    /// No report will name a message up to this one.
    void settle(std::uint64_t message) { reported_.drop_through(message); }

    [[nodiscard]] bool has_untold() const { return told_ != queue_.size(); }
    /// Takes the next report into the present batch. Needs has_untold().
    [[nodiscard]] PeerEvent tell() { return queue_[told_++]; }
    /// How many reports the present batch has.
    [[nodiscard]] std::size_t told() const { return told_; }
    /// The application has had only the first `count` of them.
    void rewind(std::size_t count) { told_ = count; }
    void finish_batch();
    /// The reports of the present batch, and then those that wait.
    [[nodiscard]] const std::deque<PeerEvent>& queue() const { return queue_; }
    [[nodiscard]] const protocol::NumberSet& reported() const { return reported_; }

private:
    protocol::NumberSet reported_;  ///< queued or told, and not yet settled
    std::deque<PeerEvent> queue_;
    std::size_t told_ = 0;
};

}  // namespace bowline::dataplane
