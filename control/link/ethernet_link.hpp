#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "control/counters.hpp"
#include "control/link/address_probe.hpp"
#include "control/link/group_reports.hpp"
#include "control/link/link_layer.hpp"
#include "control/link/next_hops.hpp"
#include "control/local_node.hpp"
#include "control/peer_addresses.hpp"
#include "control/token_bucket.hpp"
#include "protocol/random.hpp"

namespace bowline::control {

/// The link layer of a node that has a device to itself. It resolves next hops (ARP, neighbour discovery), probes and
/// defends its addresses (RFC 5227, RFC 4862), reports its multicast groups (IGMP, MLD) and answers echo requests.
class EthernetLink final : public LinkLayer {
public:
    struct Options {
        std::size_t peers = 0;
        /// Whether a handshake teaches a peer's MAC. An envelope does not cover it, so a secured node says no.
        bool learns_from_handshakes = true;
    };
    /// All references but `local` must outlive the link.
    EthernetLink(const LocalNode& local, const Options& options, const PeerAddresses& addresses, LinkOwner& owner,
                 protocol::Random& random, Counters& counters);

    void probe_first(protocol::Duration duration) override;
    [[nodiscard]] AddressStatus address_status() const override { return status_; }
    void claim_addresses(protocol::Time now) override;
    void set_own_mac(protocol::wire::MacAddress mac) override;
    void doubt_routes(protocol::Time now) override { next_hops_.expire_all(now); }
    void set_groups(protocol::Time now, std::span<const protocol::wire::Group> groups) override {
        groups_.set_groups(now, groups);
    }
    void begin_stop(protocol::Time now) override;

    void put_peer(dataplane::PeerIndex peer, protocol::wire::IpAddress ip,
                  std::optional<protocol::wire::MacAddress> static_mac) override;
    void remove_peer(dataplane::PeerIndex peer) override;
    [[nodiscard]] std::optional<Route> route_to(dataplane::PeerIndex peer) const override;
    void want_route(protocol::Time now, dataplane::PeerIndex peer) override;

    [[nodiscard]] bool send_to_server(std::uint16_t from_port, const protocol::wire::UdpAddress& to,
                                      std::span<const std::byte> payload) override;

    void on_greeted(protocol::Time now, dataplane::PeerIndex peer, const Route& back) override;
    [[nodiscard]] std::optional<Route> route_of_answer(dataplane::PeerIndex peer) const override;
    void end_greeting(dataplane::PeerIndex peer) override { greeted_from_[peer] = {}; }
    void on_proved(protocol::Time now, dataplane::PeerIndex peer, const Route& back) override;

    [[nodiscard]] std::size_t on_frame(protocol::Time now, const protocol::wire::ParsedFrame& frame,
                                       std::span<std::byte> bytes) override;
    void tend_addresses(protocol::Time now) override;
    void tend_routes(protocol::Time now) override;
    [[nodiscard]] protocol::Time next_deadline() const override;

private:
    [[nodiscard]] bool is_own_hop(dataplane::PeerIndex peer) const;
    void on_hop_changed(protocol::Time now, NextHops::Hop hop);
    [[nodiscard]] std::size_t on_echo_request(protocol::Time now, std::span<std::byte> bytes);
    void on_arp(protocol::Time now, const protocol::wire::ParsedFrame& frame);
    void report_groups(protocol::Time now);
    void continue_probing(protocol::Time now);
    void on_arp_while_probing(protocol::Time now, const protocol::wire::Arp& arp);
    void defend_address(protocol::Time now, const protocol::wire::Arp& arp);
    void broadcast(const protocol::wire::Arp& arp);

    OwnAddress own_;
    std::uint16_t vlan_;
    bool learns_from_handshakes_;
    bool stopping_ = false;
    const PeerAddresses& addresses_;
    LinkOwner& owner_;
    protocol::Random& random_;
    Counters& counters_;
    NextHops next_hops_;  ///< the servers have the places after the peers
    std::vector<NextHops::Hop> server_hops_;
    /// By peer: the source MAC of the HELLO being answered; zero if none.
    std::vector<protocol::wire::MacAddress> greeted_from_;
    std::optional<AddressProbe> probe_;  ///< until the address is ours
    std::atomic<AddressStatus> status_{AddressStatus{}};
    GroupReports groups_;
    TokenBucket defences_{protocol::Duration::s(10), 1};  ///< DEFEND_INTERVAL of RFC 5227
    // Replies to any host. The limits bound the work that an unknown host can cause without throttling peers.
    TokenBucket echoes_{protocol::Duration::us(500), 256};
    TokenBucket arp_replies_{protocol::Duration::ms(1), 256};
};

}  // namespace bowline::control
