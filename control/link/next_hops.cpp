#include "control/link/next_hops.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::control {

using protocol::Duration;
using protocol::Time;
using protocol::wire::Arp;
using protocol::wire::ArpOperation;
using protocol::wire::IpAddress;
using protocol::wire::MacAddress;

namespace {

/// An address that returns to its previous MAC this quickly has been defended (RFC 5227 §2.4).
constexpr Duration kDefenceWithin = Duration::s(2);
constexpr std::uint32_t kBurst = 32;
constexpr std::uint8_t kQuickRetriesMax = 10;  // doubling from a millisecond to a second
constexpr Duration kQuickRetryRefill = Duration::ms(100);

/// A millisecond, or less where asking for every peer would otherwise take more than a second.
Duration request_spacing(std::size_t peers) {
    return Duration::s(1) / std::max<std::int64_t>(static_cast<std::int64_t>(peers), 1'000);
}

std::uint32_t wrapping_ms(Time time) { return static_cast<std::uint32_t>(time.ns() / 1'000'000); }

bool is_station(MacAddress mac) { return !mac.is_zero() && !mac.is_multicast(); }

}  // namespace

NextHops::NextHops(const OwnAddress& own, std::size_t peers, protocol::Random& random, Counters& counters)
    : own_(own),
      random_(&random),
      counters_(&counters),
      buckets_(peers + 1, kNoHop),
      hop_of_peer_(peers, kNoHop),
      has_static_mac_(peers),
      deadlines_(peers),
      requests_(request_spacing(peers), kBurst),
      quick_retries_(kQuickRetryRefill, kBurst) {
    BOWLINE_CHECK(peers < kNoHop && !own.subnets.empty());
    entries_.reserve(peers);
}

void NextHops::set(std::size_t peer, const Wanted& wanted) {
    unset(peer);
    const std::optional<IpAddress> next_hop = own_.next_hop(wanted.ip, wanted.static_mac.has_value());
    if (!next_hop) return;
    const Hop hop = hop_to(*next_hop);
    Entry& entry = entries_[hop];
    ++entry.peers;
    hop_of_peer_[peer] = hop;
    if (wanted.static_mac) {
        entry.mac = *wanted.static_mac;
        entry.known = true;
        ++entry.static_peers;
        has_static_mac_[peer] = true;
        deadlines_.remove(hop);
    }
}

void NextHops::unset(std::size_t peer) {
    const Hop hop = std::exchange(hop_of_peer_[peer], kNoHop);
    if (hop == kNoHop) return;
    if (has_static_mac_[peer]) {
        has_static_mac_[peer] = false;
        // Other peers may stay at the hop, and nobody vouches for its MAC any more.
        if (--entries_[hop].static_peers == 0) deadlines_.set(hop, Time());
    }
    if (--entries_[hop].peers > 0) return;
    Hop* link = &buckets_[bucket_of(entries_[hop].ip)];
    while (*link != hop) link = &entries_[*link].next;
    *link = entries_[hop].next;
    deadlines_.remove(hop);
    free_.push_back(hop);
}

/// Finds or creates the hop with this address.
NextHops::Hop NextHops::hop_to(IpAddress ip) {
    if (const Hop known = find(ip); known != kNoHop) return known;
    auto hop = static_cast<Hop>(entries_.size());
    if (free_.empty()) {
        entries_.emplace_back();
    } else {
        hop = free_.back();
        free_.pop_back();
        entries_[hop] = {};
    }
    entries_[hop].ip = ip;
    entries_[hop].next = std::exchange(buckets_[bucket_of(ip)], hop);
    return hop;
}

NextHops::Hop NextHops::find(IpAddress ip) const {
    Hop hop = buckets_[bucket_of(ip)];
    while (hop != kNoHop && entries_[hop].ip != ip) hop = entries_[hop].next;
    return hop;
}

/// Fibonacci hashing, which spreads evenly spaced addresses well.
std::size_t NextHops::bucket_of(IpAddress ip) const {
    std::uint32_t hash = 0;
    for (const std::uint32_t word : ip.words()) hash = (hash + word) * 0x9E37'79B9U;
    return (hash * buckets_.size()) >> 32U;
}

std::optional<MacAddress> NextHops::mac_of(Hop hop) const {
    if (!entries_[hop].known) return std::nullopt;
    return entries_[hop].mac;
}

void NextHops::want(Time now, Hop hop) {
    if (entries_[hop].known || !deadlines_.deadline_of(hop).is_never()) return;
    entries_[hop].asked = 0;
    deadlines_.set(hop, now);
}

void NextHops::set_own_mac(MacAddress mac) {
    if (mac != own_.mac) former_mac_ = std::exchange(own_.mac, mac);
}

void NextHops::expire_all(Time now) {
    for (Hop hop = 0; hop < entries_.size(); ++hop) {
        Entry& entry = entries_[hop];
        if (entry.peers == 0 || !entry.known || is_static(hop)) continue;
        entry.expires = now;
        entry.asked = 0;
        deadlines_.set(hop, now);
    }
}

bool NextHops::learn(Time now, Hop hop, MacAddress mac) {
    Entry& entry = entries_[hop];
    if (is_static(hop)) return false;
    const bool changed = !entry.known || entry.mac != mac;
    if (changed) {
        counters_->add(Counter::arp_learned);
        entry.previous = entry.mac;
        entry.changed_at_ms = wrapping_ms(now);
        entry.defended = false;
    }
    entry.mac = mac;
    entry.known = true;
    entry.asked = 0;
    entry.expires = now + kLifetime;
    // Jitter, so that entries learned together are not refreshed together.
    const auto early = static_cast<std::int64_t>(random_->below(static_cast<std::uint64_t>(kRefreshBefore.ns())));
    deadlines_.set(hop, entry.expires - kRefreshBefore - Duration::ns(early));
    return changed;
}

bool NextHops::on_verified(Time now, Hop hop, MacAddress mac) { return is_station(mac) && learn(now, hop, mac); }

bool NextHops::on_heard(Time now, Hop hop, MacAddress mac) {
    if (entries_[hop].known || !is_station(mac)) return false;
    const bool changed = learn(now, hop, mac);
    // Unverified: send an ARP request now and expire the entry soon.
    entries_[hop].expires = now + kRefreshBefore;
    deadlines_.set(hop, now);
    return changed;
}

NextHops::Outcome NextHops::on_arp(Time now, const Arp& arp) {
    Outcome outcome;
    if (!is_station(arp.sender_mac)) {
        counters_->add(Counter::bad_source_mac);
        return outcome;
    }
    if (arp.sender_mac == own_.mac) {
        counters_->add(Counter::own_frame);
        return outcome;
    }
    if (own_.has(arp.sender_ip)) {
        counters_->add(Counter::duplicate_address);
        outcome.conflict = true;
        return outcome;
    }
    learn_from(now, arp, outcome);
    if (arp.operation == ArpOperation::request && own_.has(arp.target_ip)) {
        outcome.reply = protocol::wire::make_arp_reply(arp, own_.mac);
    }
    return outcome;
}

void NextHops::learn_from(Time now, const Arp& arp, Outcome& outcome) {
    const Hop hop = find(arp.sender_ip);
    if (hop == kNoHop) {
        // A probe has no sender.
        if (!arp.sender_ip.is_unspecified()) counters_->add(Counter::arp_unknown_sender);
        return;
    }
    if (is_static(hop)) {
        if (entries_[hop].mac != arp.sender_mac) counters_->add(Counter::arp_static_ignored);
        return;
    }
    Entry& entry = entries_[hop];
    if (!arp.overrides && entry.known && entry.mac != arp.sender_mac && entry.expires > now) return;
    // A host that names the address that it replaces has moved, as a bond does. A rival would not.
    const bool has_moved = arp.operation == ArpOperation::request && arp.target_mac == entry.mac;
    const bool is_previous = arp.sender_mac == entry.previous && !has_moved;
    if (is_previous && entry.defended && entry.expires > now) {
        // The holder may defend only every 10 s, so we side with it in between, as long as it answers when asked.
        entry.expires = earlier(entry.expires, now + kRefreshBefore);
        deadlines_.hasten(hop, now + kRetryMax);
        return;
    }
    const bool is_defence = is_previous && Duration::ms(wrapping_ms(now) - entry.changed_at_ms) < kDefenceWithin;
    if (learn(now, hop, arp.sender_mac)) {
        outcome.changed = hop;
        entry.defended = is_defence;
    }
}

/// RFC 1122 §2.3.2.1 recommends one request a second for each address. The first few come sooner, so that one lost
/// frame does not cost a second.
Duration NextHops::retry_interval(Time now, std::uint32_t asked) {
    const bool is_quick = asked < kQuickRetriesMax && quick_retries_.try_take(now);
    return is_quick ? Duration::ms(std::int64_t{1} << asked) : kRetryMax;
}

bool NextHops::poll_request(Time now, Request& request) {
    DeadlineQueue::Index thing = 0;
    if (deadlines_.next() > now || !requests_.try_take(now) || !deadlines_.pop_due(now, thing)) return false;
    Entry& entry = entries_[thing];
    const bool is_fresh = entry.known && entry.expires > now;
    request.arp = protocol::wire::make_arp_request(own_.mac, own_.source_for(entry.ip), entry.ip);
    if (is_fresh) {
        request.to = entry.mac;
        deadlines_.set(thing, earlier(now + kRetryMax, entry.expires));
    } else {
        // An expired MAC stays in use until it is replaced: a wrong address is no worse than none, and it may still be
        // right.
        request.to = MacAddress::broadcast();
        request.arp.target_mac = former_mac_;
        const Duration interval = retry_interval(now, entry.asked);
        deadlines_.set(thing, now + interval);
        entry.asked = interval < kRetryMax ? static_cast<std::uint8_t>(entry.asked + 1)
                                           : kQuickRetriesMax;  // once slow, it stays slow
    }
    counters_->add(Counter::arp_requests_sent);
    return true;
}

}  // namespace bowline::control
