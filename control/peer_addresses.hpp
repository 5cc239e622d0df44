#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "protocol/mutant.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::control {

/// Where each peer is, and which peer a datagram is from. One thread; allocates only on construction.
class PeerAddresses {
public:
    explicit PeerAddresses(std::size_t peers) : addresses_(peers) { sorted_.reserve(peers); }

    /// The IP address is unspecified while the peer has none. A removed peer keeps its last.
    [[nodiscard]] const protocol::wire::UdpAddress& of(dataplane::PeerIndex peer) const { return addresses_[peer]; }
    /// index() follows, before the next search.
    void set(dataplane::PeerIndex peer, const protocol::wire::UdpAddress& address) { addresses_[peer] = address; }
    /// Searches find the peers that have an address, and of which `is_configured(peer)` holds.
    template <typename IsConfigured>
    void index(IsConfigured is_configured) {
        sorted_.clear();
        for (std::size_t i = 0; i < addresses_.size(); ++i) {
            const auto peer = static_cast<dataplane::PeerIndex>(i);
            if (!of(peer).ip.is_unspecified() && is_configured(peer)) sorted_.push_back(peer);
        }
        std::ranges::sort(sorted_, {}, [this](dataplane::PeerIndex peer) { return of(peer); });
    }

    /// In the order of their ports.
    [[nodiscard]] std::span<const dataplane::PeerIndex> peers_at(protocol::wire::IpAddress ip) const {
        const auto ip_of = [this](dataplane::PeerIndex peer) { return of(peer).ip; };
        return {std::ranges::lower_bound(sorted_, ip, {}, ip_of), std::ranges::upper_bound(sorted_, ip, {}, ip_of)};
    }
    /// The peer with exactly this address, or kNoPeer.
    [[nodiscard]] dataplane::PeerIndex holder_of(const protocol::wire::UdpAddress& address) const {
        const auto at =
            std::ranges::lower_bound(sorted_, address, {}, [this](dataplane::PeerIndex peer) { return of(peer); });
        return at != sorted_.end() && of(*at) == address ? *at : dataplane::kNoPeer;
    }
    /// Like holder_of(), but a peer that is alone at its IP address may send from any port, as it does behind a NAT.
    [[nodiscard]] dataplane::PeerIndex sender_of(const protocol::wire::UdpAddress& source) const {
        const std::span<const dataplane::PeerIndex> there = peers_at(source.ip);
        const bool any_port = there.size() == 1 ? !protocol::mutated("lone_peer_needs_its_port")
                                                : !there.empty() && protocol::mutated("peer_by_ip_alone");
        return any_port ? there.front() : holder_of(source);
    }

private:
    std::vector<protocol::wire::UdpAddress> addresses_;
    std::vector<dataplane::PeerIndex> sorted_;  ///< by address
};

}  // namespace bowline::control
