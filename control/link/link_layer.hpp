#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "control/link/address_probe.hpp"
#include "control/log.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::control {

/// How a frame leaves this node.
struct Route {
    protocol::wire::MacAddress next_hop;
    protocol::wire::IpAddress source;  ///< unspecified: the kernel chooses

    /// The way that `frame` came. Its headers prove nothing, so this suits only replies that prove nothing either.
    [[nodiscard]] static Route back_from(const protocol::wire::ParsedFrame& frame) {
        return {frame.src_mac, frame.dst_ip};
    }
};

/// What a LinkLayer needs of its owner.
class LinkOwner {
public:
    /// Work that is due waits while this is false.
    [[nodiscard]] virtual bool has_room_for_deadline() const = 0;
    virtual void transmit(const dataplane::ControlFrame& frame) = 0;
    /// LinkLayer::route_to() has another answer.
    virtual void on_route_changed(protocol::Time now, dataplane::PeerIndex peer) = 0;
    /// LinkLayer::is_probing() has ended.
    virtual void on_address_free(protocol::Time now) = 0;
    /// For what others can cause: repeats are left out.
    virtual void warn(protocol::Time now, const std::string& text) = 0;
    virtual void log(LogLevel level, const std::string& text) const = 0;

protected:
    ~LinkOwner() = default;
};

/// Everything below UDP that the control thread decides: whether this node may use its addresses, and by which Route
/// each peer is reached. EthernetLink does that work itself, and KernelLink leaves it to the kernel.
///
/// Owner: the control thread. Sans-IO.
class LinkLayer {
public:
    virtual ~LinkLayer() = default;

    // — our addresses —

    /// Before claim_addresses(), which then first asks for `duration` whether another host has one of them.
    virtual void probe_first(protocol::Duration /*duration*/) {}
    /// Any thread.
    [[nodiscard]] virtual AddressStatus address_status() const = 0;
    /// Nothing but the link's own frames may be sent or answered meanwhile.
    [[nodiscard]] bool is_probing() const { return address_status().state != AddressStatus::State::ours; }
    /// On a link that is new to us, or may be.
    virtual void claim_addresses(protocol::Time /*now*/) {}
    virtual void set_own_mac(protocol::wire::MacAddress /*mac*/) {}
    /// The link has been down, so any next hop may have changed.
    virtual void doubt_routes(protocol::Time /*now*/) {}
    /// The multicast groups that we listen to from now on, also on a link that is new.
    virtual void set_groups(protocol::Time /*now*/, std::span<const protocol::wire::Group> /*groups*/) {}
    /// Leaves those groups.
    virtual void begin_stop(protocol::Time /*now*/) {}

    // — peers —

    /// The peer is new, or has moved.
    virtual void put_peer(dataplane::PeerIndex peer, protocol::wire::IpAddress ip,
                          std::optional<protocol::wire::MacAddress> static_mac) = 0;
    /// The peer is not reached through this link, so whatever is said of it is ignored.
    virtual void remove_peer(dataplane::PeerIndex peer) = 0;
    /// Nullopt while it is unknown.
    [[nodiscard]] virtual std::optional<Route> route_to(dataplane::PeerIndex peer) const = 0;
    /// Starts to find a route that is unknown.
    virtual void want_route(protocol::Time /*now*/, dataplane::PeerIndex /*peer*/) {}

    // — other hosts —

    /// Sends a short datagram of another protocol to one of LocalNode::servers. The owner must have room for a frame.
    /// False while the route is unknown, and always where the kernel routes: use a socket there.
    [[nodiscard]] virtual bool send_to_server(std::uint16_t /*from_port*/, const protocol::wire::UdpAddress& /*to*/,
                                              std::span<const std::byte> /*payload*/) {
        return false;
    }

    // — what the peers' packets teach —

    /// A HELLO, which will be answered. Anybody may have sent it.
    virtual void on_greeted(protocol::Time now, dataplane::PeerIndex peer, const Route& back) = 0;
    /// Where that answer goes, if not by route_to().
    [[nodiscard]] virtual std::optional<Route> route_of_answer(dataplane::PeerIndex peer) const = 0;
    /// No answer is pending any more.
    virtual void end_greeting(dataplane::PeerIndex peer) = 0;
    /// A key message has been accepted. Its key does not cover the outer headers.
    virtual void on_key_message(protocol::Time /*now*/, dataplane::PeerIndex /*peer*/, const Route& /*back*/) {}
    /// The peer has shown, by a fresh nonce or tag, that this route works.
    virtual void on_proved(protocol::Time now, dataplane::PeerIndex peer, const Route& back) = 0;
    /// The peer has stopped or fallen silent; or it is heard again, without a handshake.
    virtual void set_down(protocol::Time /*now*/, dataplane::PeerIndex /*peer*/, bool /*is_down*/) {}

    // — its own frames and timers —

    /// Takes a frame that is not UDP. Returns the length of a reply that it has written over `bytes`, or 0.
    [[nodiscard]] virtual std::size_t on_frame(protocol::Time now, const protocol::wire::ParsedFrame& frame,
                                               std::span<std::byte> bytes) = 0;
    /// What is due for our addresses and groups. It goes before the peers' work, which waits for it.
    virtual void tend_addresses(protocol::Time /*now*/) {}
    /// What is due for routes. It goes after the peers' work, which asks for them.
    virtual void tend_routes(protocol::Time /*now*/) {}
    [[nodiscard]] virtual protocol::Time next_deadline() const = 0;
};

}  // namespace bowline::control
