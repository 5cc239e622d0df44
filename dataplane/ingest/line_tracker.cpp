#include "dataplane/ingest/line_tracker.hpp"

#include <algorithm>

#include "dataplane/ingest/format_traits.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

/// More than a network reorders.
constexpr std::uint32_t kSteadyDatagrams = 8;
constexpr std::uint32_t kCountBits = 0xFF;

}  // namespace

std::uint32_t fingerprint_of(const Datagram& datagram) {
    std::uint32_t hash = 0x811C'9DC5;
    for (const std::byte byte : datagram.bytes) {
        hash = (hash ^ std::to_integer<std::uint32_t>(byte)) * 0x0100'0193U;
    }
    return ((hash ^ hash << 8U) & ~kCountBits) | (kCountBits + 1) | (datagram.header.count & kCountBits);
}

void LineTracker::enter(Run run, const Datagram& first) {
    run_ = run;
    session_ = first.header.session;
    latest_ = latest_end_ = high_ = 0;
    below_high_ = 0;
    first_ = top_ = {};
    skip_ = {};
    kept_send_time_ = 0;
    low_until_ = first.header.number < 2 * kLowNumbers ? first.at + kCopyWithin : protocol::Time::at_ns(-1);
    fingerprints_ = {};
}

void LineTracker::advance(const Datagram& datagram, const Mark& mark) {
    const Header& header = datagram.header;
    heard_at = datagram.at;
    if (high_ == 0) {
        first_ = top_ = mark;
    } else if (header.number <= latest_end_ + kReorderMax && mark.end >= top_.end) {
        top_ = mark;
    }
    if (header.number < kLowNumbers && !header.is_heartbeat()) {
        fingerprints_[header.number] = fingerprint_of(datagram);
    }
    if (high_ != 0 && high_ < kLowNumbers) {
        low_until_ = datagram.at + kCopyWithin;
    }
    if (high_ != 0 && header.number > high_) {
        skip_ = {high_, header.number};
        counters_->lost.add(header.number - high_);
    }
    if (header.end() >= high_) {
        below_high_ = 0;
    } else if (header.number >= latest_end_) {
        below_high_ = std::min(below_high_ + 1, kSteadyDatagrams);
    }
    latest_ = header.number;
    latest_end_ = header.end();
    high_ = std::max(high_, header.end());
}

bool LineTracker::is_copy(const Datagram& datagram) const {
    return fingerprint_at(datagram) != 0 && fingerprint_at(datagram) == fingerprint_of(datagram);
}

bool LineTracker::contradicts(const Datagram& datagram, bool of_same_count) const {
    return fingerprint_at(datagram) != 0 && !is_copy(datagram) &&
           (!of_same_count || ((fingerprint_at(datagram) ^ datagram.header.count) & kCountBits) == 0);
}

bool LineTracker::update_top(const Format& format) {
    if (kept_send_time_ == 0 || protocol::mutated("ingest_stale_send_time")) {
        return false;
    }
    top_ = {latest_, latest_end_, sent_ns_in(format, std::exchange(kept_send_time_, 0))};
    return true;
}

bool LineTracker::has_withdrawn(std::uint64_t number) {
    if (below_high_ != 0 && number > latest_end_ + (below_high_ == kSteadyDatagrams ? 0 : kReorderMax)) {
        high_ = latest_end_;
        below_high_ = 0;
    }
    return number > high_;
}

void LineTracker::forget_skip(const Header& header) {
    if (latest_ == skip_.second && header.number >= skip_.first && header.number + kReorderMax < latest_) {
        latest_ = latest_end_ = high_ = skip_.first;
    }
}

void LineTracker::hold(const Datagram& datagram, Doubt doubt) {
    std::copy_n(datagram.bytes.data(), datagram.bytes.size(), slot_.begin());
    held_ = datagram;
    held_.bytes = slot_.first(datagram.bytes.size());
    doubt_ = doubt;
}

bool LineTracker::confirms(const Datagram& datagram, bool is_doubted) const {
    const Header& header = datagram.header;
    const std::uint64_t end = held_.header.end();
    if (header.session != held_.header.session || header.number < end || header.number - end > kSkipMax) {
        return protocol::mutated("ingest_believes_wild");
    }
    // A restart soon reaches numbers that look like copies, or like the old run's.
    return is_doubted || (doubt_ == Doubt::restart && header.number != high_ && !is_copy(datagram) &&
                          (header.number < latest_ || header.number == end));
}

}  // namespace bowline::dataplane::ingest
