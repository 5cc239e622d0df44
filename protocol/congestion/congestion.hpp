#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <variant>

#include "protocol/congestion/fixed.hpp"
#include "protocol/congestion/interface.hpp"
#include "protocol/congestion/loss_limit.hpp"
#include "protocol/congestion/swift.hpp"
#include "protocol/inspector.hpp"
#include "protocol/settings.hpp"

namespace bowline::protocol {

class BulkWindow;

/// The node's configured congestion control. The set of algorithms is closed, so there are no virtual calls. Each event
/// returns the values that the packet and ack paths need until the next event. The stream caches them with its other
/// hot fields, so the choice of algorithm costs those paths nothing.
///
/// With CongestionAlgorithm::automatic, a LossLimit answers losses in the algorithm's place, and the lower limit
/// applies.
///
/// Owner: the worker.
class Congestion {
public:
    struct Word {
        std::uint32_t cwnd_pkts = 0;  ///< limit on packets in flight; 0: none before release_at()
        bool ignores_acks = false;    ///< on_acked() is a no-op
        bool operator==(const Word&) const = default;
    };

    explicit Congestion(const Settings& settings);

    [[nodiscard]] Word word() const { return limited(own_word()); }
    [[nodiscard]] Time release_at() const {
        return std::visit([](const auto& algorithm) { return algorithm.release_at(); }, algorithm_);
    }

    /// `bulk` gets every ack from now on, until this is called with nullptr.
    [[nodiscard]] Word report_acks_to(BulkWindow* bulk);

    [[nodiscard]] Word on_acked(const CongestionView& view, const CongestionAck& ack) {
        if (limit_.is_active() || bulk_ != nullptr) [[unlikely]] {
            return on_acked_with_limits(view, ack);
        }
        return after([&](auto& algorithm) { algorithm.on_acked(view, ack); });
    }
    [[nodiscard]] Word on_lost(const CongestionView& view, const CongestionLoss& loss);
    [[nodiscard]] Word on_timeout(const CongestionView& view);
    [[nodiscard]] Word on_recovered(const CongestionView& view) {
        return limited(after([&](auto& algorithm) { algorithm.on_recovered(view); }));
    }
    [[nodiscard]] Word on_opened(const CongestionView& view) {
        return limited(after([&](auto& algorithm) { algorithm.on_opened(view); }));
    }
    [[nodiscard]] Word on_release(const CongestionView& view) {
        return limited(after([&](auto& algorithm) { algorithm.on_release(view); }));
    }

    void check_invariants() const {
        std::visit([](const auto& algorithm) { algorithm.check_invariants(); }, algorithm_);
        limit_.check_invariants();
    }

private:
    friend struct bowline::Inspector;
    static_assert(CongestionControl<FixedCongestion> && CongestionControl<SwiftCongestion>);
    using Algorithm = std::variant<FixedCongestion, SwiftCongestion>;

    static Algorithm choose(const Settings& settings);
    [[gnu::noinline]] Word on_acked_with_limits(const CongestionView& view, const CongestionAck& ack);
    [[nodiscard]] Word own_word() const {
        return std::visit([](const auto& algorithm) { return word_of(algorithm); }, algorithm_);
    }
    [[nodiscard]] Word limited(Word word) const {
        return {.cwnd_pkts = limit_.is_active() ? std::min(word.cwnd_pkts, limit_.limit_pkts()) : word.cwnd_pkts,
                .ignores_acks = word.ignores_acks && !limit_.is_active() && bulk_ == nullptr};
    }
    template <CongestionControl Chosen>
    static Word word_of(const Chosen& algorithm) {
        return {.cwnd_pkts = algorithm.cwnd_pkts(), .ignores_acks = algorithm.ignores_acks()};
    }
    template <typename Event>
    Word after(Event&& event) {
        return std::visit(
            [&](auto& algorithm) {
                event(algorithm);
                return word_of(algorithm);
            },
            algorithm_);
    }

    BulkWindow* bulk_ = nullptr;
    LossLimit limit_;
    Algorithm algorithm_;
    /// So that the stream's busy fields, which follow, lie in few cache lines (tests/dataplane/peer_test.cpp).
    [[maybe_unused]] std::array<std::byte, 48> padding_{};
};

}  // namespace bowline::protocol
