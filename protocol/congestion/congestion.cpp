#include "protocol/congestion/congestion.hpp"

#include <algorithm>

#include "protocol/congestion/bulk_window.hpp"

namespace bowline::protocol {

Congestion::Congestion(const Settings& settings)
    : limit_(settings.congestion == CongestionAlgorithm::automatic ? LossLimit(settings.swift, settings.window_pkts)
                                                                   : LossLimit()),
      algorithm_(choose(settings)) {}

Congestion::Algorithm Congestion::choose(const Settings& settings) {
    const bool is_automatic = settings.congestion == CongestionAlgorithm::automatic;
    if (is_automatic ? settings.swift.queue_delay.ns() != 0 : settings.congestion == CongestionAlgorithm::swift) {
        // Cap the pacing gap, so that a paced sender does not appear stalled for the whole give-up time. Whoever has
        // chosen a shorter queue than the default wants it kept, and not to compete.
        return SwiftCongestion(settings.swift, settings.window_pkts, std::min(settings.rto_max, settings.give_up / 8),
                               is_automatic && settings.swift.queue_delay >= SwiftSettings::kUdpQueueDelay);
    }
    return FixedCongestion(settings.window_pkts);
}

Congestion::Word Congestion::report_acks_to(BulkWindow* bulk) {
    bulk_ = bulk;
    return word();
}

Congestion::Word Congestion::on_acked_with_limits(const CongestionView& view, const CongestionAck& ack) {
    if (bulk_ != nullptr) {
        bulk_->on_acked(view, ack);
    }
    if (limit_.is_active()) {
        limit_.on_acked(view, ack);
    }
    return limited(after([&](auto& algorithm) { algorithm.on_acked(view, ack); }));
}

Congestion::Word Congestion::on_lost(const CongestionView& view, const CongestionLoss& loss) {
    if (limit_.is_enabled()) {
        limit_.on_lost(view, loss, own_word().cwnd_pkts);
    } else if (!loss.by_timeout) {
        std::visit([&](auto& algorithm) { algorithm.on_lost(view); }, algorithm_);
    }
    return word();
}

Congestion::Word Congestion::on_timeout(const CongestionView& view) {
    limit_.on_timeout(view, own_word().cwnd_pkts);
    return limited(after([&](auto& algorithm) { algorithm.on_timeout(view); }));
}

}  // namespace bowline::protocol
