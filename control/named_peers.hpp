#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control/controller.hpp"
#include "control/log.hpp"
#include "control/peer_change.hpp"
#include "control/resolution.hpp"
#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::control {

/// Finds the addresses of the peers that are configured by a host name, and moves them in the controller.
///
/// A name is looked up at first, again with back-off while its peer is down, and soon after a greeting from an unknown
/// address. A peer that is up is left alone. Of several addresses each is tried in turn, IPv4 first, but the one that
/// the peer greets from at once. A greeting never gives a peer an address that its name does not have.
///
/// Owner: the control thread. Sans-IO.
class NamedPeers {
public:
    struct Hooks {
        /// Starts a lookup. on_resolved() follows some time after the call has returned.
        std::function<void(const std::string& host_name)> look_up;
        /// A peer has another address; unspecified if none.
        std::function<void(dataplane::PeerIndex peer, protocol::wire::IpAddress ip)> on_moved;
        LogSink log;
    };

    /// `configured` are the controller's first peers. The controller must outlive this object.
    NamedPeers(Controller& controller, std::span<const PeerSpec> configured, protocol::Random random, Hooks hooks);
    ~NamedPeers() { controller_.set_on_stranger({}); }
    NamedPeers(const NamedPeers&) = delete;
    NamedPeers& operator=(const NamedPeers&) = delete;

    /// Follows Controller::change_peers().
    void change_peers(std::span<const PeerChange> changes);
    void on_resolved(protocol::Time now, const Resolution& resolution);
    void on_deadline(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const { return due_at_; }

private:
    using Addresses = std::vector<protocol::wire::IpAddress>;
    struct Peer {
        dataplane::PeerIndex index = dataplane::kNoPeer;
        std::string host_name;
        std::uint16_t port = 0;
        protocol::wire::IpAddress ip{};                           ///< unspecified: none
        std::optional<protocol::wire::IpAddress> greeted_from{};  ///< since the last lookup ended
        bool greeted_by_name = false;                             ///< otherwise the greeting may be another's
        bool is_looked_up = false;                                ///< at present
        bool is_proved = false;                                   ///< a handshake has completed at `ip`
        bool is_warned_of = false;                                ///< in this outage
        bool is_greeting_warned_of = false;
        std::uint8_t rounds = 0;  ///< lookups since it was up
        protocol::Time due_at{};
        protocol::Time moved_at{};
        protocol::Time may_hurry_at{};  ///< for a greeting
    };

    [[nodiscard]] bool on_stranger(protocol::Time now, std::string_view name, protocol::wire::IpAddress from);
    [[nodiscard]] bool is_up(protocol::Time now, Peer& peer) const;
    void look_after(protocol::Time now, Peer& peer);
    void settle(protocol::Time now, Peer& peer, const Resolution& resolution);
    [[nodiscard]] std::string objection_to(protocol::Time now, const Peer& peer, protocol::wire::IpAddress ip);
    [[nodiscard]] protocol::wire::IpAddress choose(protocol::Time now, Peer& peer, const Addresses& usable) const;
    void move(protocol::Time now, Peer& peer, protocol::wire::IpAddress ip);
    void warn_of_outage(Peer& peer, const std::string& why, std::string_view verb) const;
    [[nodiscard]] std::string_view name_of(const Peer& peer) const;

    Controller& controller_;
    protocol::Random random_;
    Hooks hooks_;
    std::map<dataplane::PeerIndex, Peer> peers_;
    protocol::Time due_at_ = protocol::Time::never();
};

}  // namespace bowline::control
