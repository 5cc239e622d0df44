#include "dataplane/bond/arp_limiter.hpp"

#include <algorithm>
#include <cstring>
#include <optional>

#include "protocol/mutant.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane::bond {

namespace wire = protocol::wire;
using protocol::Time;

namespace {

/// Longer than a switch's second, since queues on the way may bring frames closer together.
constexpr protocol::Duration kRateWindow = protocol::Duration::ms(1100);
/// The node's quick retries for one absent peer would otherwise take most of the rate.
constexpr protocol::Duration kRepeatAfter = protocol::Duration::ms(400);
constexpr std::size_t kWaitingMax = 256;
/// By Kind: how much of the rate it leaves to the more urgent ones. Leaving a dead path takes four questions.
constexpr std::array<std::uint32_t, 5> kReserves = {0, 1, 1, 2, 4};

static_assert(kReserves.back() < kArpRateLeast);

/// Nothing for any other frame, including neighbour discovery.
std::optional<wire::Arp> arp_in(const wire::ParsedFrame& frame) {
    const std::optional<wire::Arp> arp = wire::parse_arp(frame);
    return arp && !arp->target_ip.is_v6() ? arp : std::nullopt;
}

bool are_same(const Frame& one, const Frame& another) {
    return one.length == another.length && std::memcmp(one.bytes.data(), another.bytes.data(), one.length) == 0;
}

}  // namespace

ArpLimiter::ArpLimiter(std::uint32_t rate_max) : rate_max_(rate_max) {
    waiting_.reserve(rate_max != 0 ? kWaitingMax : 0);
    for (std::vector<Entry>& sent : sent_) {
        sent.reserve(rate_max);
    }
}

bool ArpLimiter::hold(const Frame& frame, Time now) {
    const wire::ParsedFrame parsed = wire::parse_frame(frame.view(), {});
    const std::optional<wire::Arp> arp = arp_in(parsed);
    if (rate_max_ == 0 || !arp || protocol::mutated("bond_limits_only_itself")) {
        return false;
    }
    Entry entry{.frame = frame, .kind = Kind::reply};
    if (arp->operation == wire::ArpOperation::request) {
        entry.kind = arp->is_probe() || arp->sender_ip == arp->target_ip ? Kind::announcement : Kind::request;
    } else if (!has_room(frame.member, Kind::reply, now) && !protocol::mutated("bond_replies_one_by_one")) {
        // Whoever waits for the address takes it from an announcement too (RFC 826), so one serves any number of them.
        entry.kind = Kind::common_reply;
        entry.frame.length = static_cast<std::uint16_t>(wire::encode_arp_frame(
            wire::make_arp_announcement(arp->sender_mac, arp->sender_ip), parsed.vlan, entry.frame.bytes.data()));
    }
    if (entry.kind != Kind::request || !is_early_repeat(entry, now)) {
        enqueue(entry);
    }
    return true;
}

void ArpLimiter::enqueue(const Entry& entry) {
    const auto same = std::ranges::find_if(waiting_, [&](const Entry& it) { return are_same(it.frame, entry.frame); });
    if (same != waiting_.end()) {
        same->kind = std::min(same->kind, entry.kind);
    } else if (waiting_.size() < kWaitingMax) {
        waiting_.push_back(entry);
    } else if (Entry& other = waiting_[random_.below(kWaitingMax)]; other.kind >= entry.kind) {
        other = entry;  // the node repeats its requests in one order, so the last ones would never find room
    }
}

std::size_t ArpLimiter::find_next(Member active, Time now) {
    // They would point the neighbours to the member that the node has left.
    std::erase_if(waiting_, [&](const Entry& it) { return it.frame.member != active; });
    for (const Kind kind : {Kind::announcement, Kind::common_reply, Kind::reply, Kind::request}) {
        if (!has_room(active, kind, now)) {
            continue;
        }
        const auto found = std::ranges::find_if(waiting_, [&](const Entry& it) {
            return it.kind == kind && (kind != Kind::common_reply || !is_early_repeat(it, now));
        });
        if (found != waiting_.end()) {
            return static_cast<std::size_t>(found - waiting_.begin());
        }
    }
    return waiting_.size();
}

void ArpLimiter::pop(std::size_t at, Time now) {
    record(waiting_[at], now);
    waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(at));
}

ArpLimiter::Verdict ArpLimiter::judge(const Frame& frame, Time now) const {
    const std::optional<wire::Arp> arp = arp_in(wire::parse_frame(frame.view(), {}));
    if (rate_max_ == 0 || !arp) {
        return Verdict::send;
    }
    if (arp->operation == wire::ArpOperation::reply) {
        return has_room(frame.member, Kind::reply, now) ? Verdict::send : Verdict::drop;
    }
    return has_room(frame.member, Kind::question, now) ? Verdict::send : Verdict::wait;
}

void ArpLimiter::on_sent(const Frame& frame, Time now) {
    if (const std::optional<wire::Arp> arp = arp_in(wire::parse_frame(frame.view(), {})); arp && rate_max_ != 0) {
        record({.frame = frame, .kind = arp->operation == wire::ArpOperation::reply ? Kind::reply : Kind::question},
               now);
    }
}

void ArpLimiter::record(Entry entry, Time now) {
    std::vector<Entry>& sent = sent_[entry.frame.member];
    if (sent.size() == rate_max_) {
        sent.erase(sent.begin());
    }
    entry.sent_at = now;
    sent.push_back(entry);
}

bool ArpLimiter::has_room(Member member, Kind kind, Time now) const {
    std::uint32_t all = 0;
    std::uint32_t replies = 0;
    for (const Entry& entry : sent_[member]) {
        if (now < entry.sent_at + kRateWindow) {
            ++all;
            replies += entry.kind == Kind::reply ? 1 : 0;
        }
    }
    // Replies take less than half, so that they never leave the requests without any.
    return all + kReserves[static_cast<std::size_t>(kind)] < rate_max_ &&
           (kind != Kind::reply || 2 * (replies + 1) < rate_max_);
}

bool ArpLimiter::is_early_repeat(const Entry& entry, Time now) const {
    return std::ranges::any_of(sent_[entry.frame.member], [&](const Entry& it) {
        return now < it.sent_at + kRepeatAfter && are_same(it.frame, entry.frame);
    });
}

}  // namespace bowline::dataplane::bond
