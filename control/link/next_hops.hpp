#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "control/counters.hpp"
#include "control/deadline_queue.hpp"
#include "control/own_address.hpp"
#include "control/token_bucket.hpp"
#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::control {

/// The ARP table (RFC 826) and IPv6 neighbour cache (RFC 4861) of the peers' next hops: the peer itself, or the gateway
/// if the peer is outside the subnet. No other address is learned, so the configuration bounds the table and unknown
/// hosts cannot fill it.
///
/// Owner: the control thread. Sans-IO: ARP packets in and out, no frames.
class NextHops {
public:
    using Hop = std::uint16_t;  ///< index of a next hop
    static constexpr Hop kNoHop = 0xFFFF;

    static constexpr protocol::Duration kRetryMax = protocol::Duration::s(1);
    static constexpr protocol::Duration kLifetime = protocol::Duration::s(30);
    /// This long before an entry expires, refresh it with a unicast request every kRetryMax.
    static constexpr protocol::Duration kRefreshBefore = protocol::Duration::s(5);

    struct Wanted {
        protocol::wire::IpAddress ip;
        /// A fixed MAC address that ARP never queries or changes. Needs no gateway.
        std::optional<protocol::wire::MacAddress> static_mac;
    };
    /// Creates an empty table for up to `peers` peers. `random` and `counters` must outlive it.
    NextHops(const OwnAddress& own, std::size_t peers, protocol::Random& random, Counters& counters);

    /// Sets the peer's address. A next hop shared with other peers keeps its entry.
    void set(std::size_t peer, const Wanted& wanted);
    /// Removes the peer, and its next hop if no other peer uses it.
    void unset(std::size_t peer);

    /// Returns kNoHop if there is no route to the peer.
    [[nodiscard]] Hop hop_of(std::size_t peer) const { return hop_of_peer_[peer]; }
    [[nodiscard]] std::size_t hops() const { return entries_.size() - free_.size(); }
    [[nodiscard]] protocol::wire::IpAddress ip_of(Hop hop) const { return entries_[hop].ip; }
    /// Returns the hop with exactly this address, or kNoHop. Peers behind a gateway do not match.
    [[nodiscard]] Hop find(protocol::wire::IpAddress ip) const;
    [[nodiscard]] bool is_static(Hop hop) const { return entries_[hop].static_peers > 0; }
    /// Returns nullopt until the hop is resolved. The address is then kept until another replaces it.
    [[nodiscard]] std::optional<protocol::wire::MacAddress> mac_of(Hop hop) const;

    /// Starts resolving the hop, unless it is already known or being resolved.
    void want(protocol::Time now, Hop hop);

    /// Broadcast requests name the former address from now on, so that peers see no conflict in the change.
    void set_own_mac(protocol::wire::MacAddress mac);
    /// Asks again for every learned address until its owner answers. The requests also tell the owners ours.
    void expire_all(protocol::Time now);

    struct Outcome {
        std::optional<protocol::wire::Arp> reply;  ///< for the caller to send
        Hop changed = kNoHop;                      ///< the hop whose MAC is new or changed
        bool conflict = false;                     ///< the sender uses our address
    };
    /// Handles a received ARP packet.
    [[nodiscard]] Outcome on_arp(protocol::Time now, const protocol::wire::Arp& arp);
    /// Records a verified MAC address for `hop`. Returns true if the address changed.
    [[nodiscard]] bool on_verified(protocol::Time now, Hop hop, protocol::wire::MacAddress mac);
    /// Adopts a frame's unverified source MAC if `hop` has no address yet. Returns true if it does so.
    [[nodiscard]] bool on_heard(protocol::Time now, Hop hop, protocol::wire::MacAddress mac);

    struct Request {
        protocol::wire::Arp arp;
        protocol::wire::MacAddress to;  ///< broadcast, or the hop being refreshed
    };
    /// Pops the next due request. Returns false if there is none.
    [[nodiscard]] bool poll_request(protocol::Time now, Request& request);
    [[nodiscard]] protocol::Time next_deadline() const { return std::max(deadlines_.next(), requests_.ready_at()); }

private:
    struct Entry {
        protocol::wire::IpAddress ip;
        protocol::wire::MacAddress mac;
        protocol::wire::MacAddress previous;  ///< what `mac` was until changed_at_ms
        Hop next = kNoHop;                    ///< in its bucket
        std::uint16_t peers = 0;              ///< peers using this hop; 0: free entry
        std::uint16_t static_peers = 0;       ///< those of them that are configured with a MAC
        std::uint8_t asked = 0;               ///< broadcast requests since the last reply
        bool known : 1 = false;
        bool defended : 1 = false;        ///< `mac` has taken the address back from `previous`
        std::uint32_t changed_at_ms = 0;  ///< wraps
        protocol::Time expires;           ///< if unconfirmed by then, requests are broadcast again
    };

    [[nodiscard]] std::size_t bucket_of(protocol::wire::IpAddress ip) const;
    [[nodiscard]] Hop hop_to(protocol::wire::IpAddress ip);
    [[nodiscard]] protocol::Duration retry_interval(protocol::Time now, std::uint32_t asked);
    void learn_from(protocol::Time now, const protocol::wire::Arp& arp, Outcome& outcome);
    [[nodiscard]] bool learn(protocol::Time now, Hop hop, protocol::wire::MacAddress mac);

    OwnAddress own_;
    protocol::wire::MacAddress former_mac_;
    protocol::Random* random_;
    Counters* counters_;
    std::vector<Entry> entries_;
    /// Hash table of the entries in use, chained through Entry::next: 4 bytes a peer, where a node of a map takes 48.
    std::vector<Hop> buckets_;
    std::vector<Hop> free_;
    std::vector<Hop> hop_of_peer_;
    std::vector<bool> has_static_mac_;  ///< by peer
    DeadlineQueue deadlines_;
    TokenBucket requests_;       ///< spreads out those that are due together
    TokenBucket quick_retries_;  ///< shared, so that many absent peers do not multiply them
};

}  // namespace bowline::control
