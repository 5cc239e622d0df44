#include "dataplane/dpdk/cards/card_clock.hpp"

#include <cmath>

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::size_t kPairsKept = 64;
constexpr std::int64_t kSpanLeastNs = 250'000'000;
// A pair further from the line than this is no drift: one of the clocks has been set.
constexpr double kJumpNs = 20'000;
constexpr double kJumpShare = 100e-6;  // of the time since the pair before

}  // namespace

std::optional<ClockLine> CardClock::add(ClockPair pair) {
    if (const std::optional<ClockLine> before = line()) {
        const auto passed = static_cast<double>(pair.host_ns - before->origin.host_ns);
        if (std::abs(before->ns_after_origin(pair.card_ticks) - passed) > kJumpNs + passed * kJumpShare) {
            pairs_.clear();
        }
    }
    pairs_.push_back(pair);
    if (pairs_.size() > kPairsKept) {
        pairs_.pop_front();
    }
    return line();
}

std::optional<ClockLine> CardClock::line() const {
    if (pairs_.empty()) {
        return std::nullopt;
    }
    const std::int64_t ns = pairs_.back().host_ns - pairs_.front().host_ns;
    const auto ticks = static_cast<std::int64_t>(pairs_.back().card_ticks - pairs_.front().card_ticks);
    if (ns < kSpanLeastNs || ticks <= 0) {
        return std::nullopt;
    }
    return ClockLine{pairs_.back(), static_cast<double>(ns) / static_cast<double>(ticks)};
}

}  // namespace bowline::dataplane::dpdk
