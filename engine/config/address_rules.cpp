#include "engine/config/address_rules.hpp"

#include <cstddef>
#include <span>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/peer.hpp"
#include "protocol/printable.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::engine {

namespace {

using Problem = std::optional<std::string>;

/// What a peer is checked against.
struct Here {
    const Config& config;
    control::OwnAddress own;
    bool is_udp = false;
    bool shares_its_address = false;  ///< another process can have a port of it
};

/// The key takes the forms of all devices, since it may be set before `device` is.
Problem check_form(const Config& config, bool is_udp) {
    // normalized() has moved the port out of `address`, unless it contradicts `port`.
    if (is_udp && parse_address_and_port(config.address)) {
        return "key 'address': '" + config.address + "' has another port than the key 'port' (" +
               std::to_string(config.port) + "): leave one out";
    }
    if (!is_udp && parse_subnets(config.address).empty()) {
        return "key 'address': must be an address with the length of its network's prefix such as '10.0.0.1/24' or "
               "'fd00::1/64', or one of each, not '" +
               config.address + "'; only device = 'udp' needs no prefix, and 'host' needs no address";
    }
    return std::nullopt;
}

/// Why the kernel's sockets cannot use an address, which is no wildcard.
Problem objection_on_udp(IpAddress ip) {
    if (ip.is_link_local()) {
        return "is link-local, which udp cannot use: take another address of that interface";
    }
    if (is_unicast(ip) || ip.is_loopback()) {
        return std::nullopt;
    }
    return std::string("is not one that a node can have") + (ip.is_v6() ? "; with a port, write [ADDRESS]:PORT" : "");
}

Problem check_udp_keys(const Config& config, const control::OwnAddress& own) {
    for (const control::Subnet& subnet : own.subnets) {
        if (const Problem wrong = subnet.ip.is_unspecified() ? std::nullopt : objection_on_udp(subnet.ip)) {
            return "key 'address': " + subnet.ip.to_string() + ' ' + *wrong;
        }
    }
    if (!config.gateway.empty()) {
        return "key 'gateway': on udp the kernel routes: leave it out, and see `ip route`";
    }
    if (config.vlan != 0) {
        return "key 'vlan': on udp the kernel tags packets: leave it out, and use the address of a VLAN interface";
    }
    if (config.etcd_publish_mac == Config::PublishMac::on) {
        return "key 'etcd_publish_mac': a node on udp has no MAC address of its own: leave it out";
    }
    if (own.has_wildcard() && !config.host.empty()) {
        return "key 'address': the processes of a 'host' group find each other by it, so it cannot be a wildcard or "
               "left out: give the address that they have for this node";
    }
    if (own.has_wildcard() && config.views == Config::Views::etcd && config.advertise.empty()) {
        return "key 'address': views = 'etcd' publishes it, so it cannot be a wildcard or left out: give the address "
               "at which the other nodes reach this one, here or in 'advertise'";
    }
    return std::nullopt;
}

Problem check_subnet(const control::Subnet& subnet) {
    const std::string address = subnet.to_string();
    if (!is_unicast(subnet.ip)) {
        return "key 'address': " + address + " is not an address that a node can have";
    }
    if (is_network_address(subnet, subnet.ip)) {
        return "key 'address': " + address + " is the network's own address: take another one of it";
    }
    if (is_broadcast(subnet, subnet.ip)) {
        return "key 'address': " + address + " is the network's broadcast address: take another one of it";
    }
    if (!subnet.gateway) {
        return std::nullopt;
    }
    const IpAddress gateway = *subnet.gateway;
    if (gateway == subnet.ip) {
        return "key 'gateway': " + gateway.to_string() + " is this node's own address";
    }
    // A /32 or /128 has no room for a gateway, which is then taken to be on the link (as with `ip route ... onlink`).
    const bool is_on_link = subnet.prefix_bits == subnet.ip.bits() ? is_unicast(gateway) : subnet.is_on_link(gateway);
    if (!is_on_link || is_network_address(subnet, gateway) || is_broadcast(subnet, gateway)) {
        return "key 'gateway': " + gateway.to_string() + " is not a node's address in the network of " + address;
    }
    return std::nullopt;
}

std::string lacks_family(IpAddress address) {
    return address.to_string() + " is " + address.family() +
           ", which this node lacks: add such an address to 'address'";
}

Problem check_ethernet_keys(const Config& config, const control::OwnAddress& own) {
    for (const control::Subnet& subnet : own.subnets) {
        if (Problem wrong = check_subnet(subnet)) {
            return wrong;
        }
    }
    for (const IpAddress gateway : parse_gateways(config.gateway)) {
        if (own.subnet_for(gateway) == nullptr) {
            return "key 'gateway': " + lacks_family(gateway);
        }
    }
    if (own.ipv6() && config.integrity == Config::Integrity::never && has_wire(config)) {
        return "key 'integrity': IPv6 requires UDP checksums on '" + config.device + "': use 'auto'";
    }
    return std::nullopt;
}

Problem check_peer_ip(const Here& here, const PeerConfig& peer, const PeerAddress& address) {
    const IpAddress ip = address.ip;
    const control::Subnet* const subnet = here.own.subnet_for(ip);
    if (subnet == nullptr) {
        return "address " + lacks_family(ip);
    }
    const std::string what = "address " + peer.address + ' ';
    const bool has_our_port = address.port == 0 || address.port == here.config.port;
    if (!ip.is_unspecified() && here.own.is_at(ip) && (has_our_port || !here.shares_its_address)) {
        return what + "is this node's own" +
               (here.is_udp    ? ": give each node a port of its own, and the peer as ADDRESS:PORT"
                : has_our_port ? ""
                               : "; only udp or a 'host' group reaches another port of it");
    }
    if (here.is_udp) {
        const Problem wrong = objection_on_udp(ip);
        return wrong ? Problem(what + *wrong) : std::nullopt;
    }
    if (!is_unicast(ip) || is_network_address(*subnet, ip) || is_broadcast(*subnet, ip)) {
        return what + "is not one that a node can have";
    }
    if (!subnet->is_on_link(ip) && !subnet->gateway) {
        return what + "is outside this node's network " + subnet->to_string() + ", and there is no 'gateway'" +
               (here.config.gateway.empty() ? "" : " of its family");
    }
    return std::nullopt;
}

Problem check_peer(const Here& here, const PeerConfig& peer) {
    for (const PeerField& field : peer_fields()) {
        const std::string& text = peer.*field.field;
        if ((is_required(field, here.config) || !text.empty()) && !field.legal(text)) {
            return std::string(field.name) + ' ' + must_be(field, text);
        }
    }
    if (peer.name == here.config.name) {
        return "this is this node's own name; names are unique in a cluster";
    }
    if (is_found_by_name(here.config)) {
        return peer.mac.empty() ? std::nullopt : Problem("it is found by its name: leave 'mac' out");
    }
    if (here.is_udp && !peer.mac.empty()) {
        return "on udp the kernel finds its MAC address: leave 'mac' out";
    }
    const PeerAddress address = *parse_peer_address(peer.address);
    return address.host.empty() ? check_peer_ip(here, peer, address) : std::nullopt;
}

Problem check_peers(const Here& here) {
    const Config& config = here.config;
    const std::span<const PeerConfig> peers = config.peers;
    if (peers.size() > kPeersMax) {
        return too_many_peers();
    }
    if (config.peers_max != 0 && peers.size() > config.peers_max) {
        return "key 'peers_max': " + std::to_string(config.peers_max) + " is less than the " +
               std::to_string(peers.size()) + " peers that are configured";
    }
    PeerListCheck list(config.port);
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (Problem wrong = check_peer(here, peers[i])) {
            return "peer '" + protocol::excerpt(peers[i].name) + "': " + *wrong;
        }
        if (Problem wrong = list.refusal(peers.first(i), peers[i])) {
            return wrong;
        }
    }
    return std::nullopt;
}

Problem check_advertise(const Config& config) {
    const std::optional<PeerAddress> address = advertised_address(config);
    if (!address) {
        return std::nullopt;
    }
    const std::string key = "key 'advertise': ";
    if (has_host_device(config) || !config.host.empty()) {
        return key +
               "the processes of a host group find each other by name or by 'address': leave it out, or leave the host "
               "group";
    }
    if (config.etcd_publish_mac == Config::PublishMac::on) {
        return key + "this node's MAC address does not belong to the advertised address: leave 'etcd_publish_mac' out";
    }
    if (!address->host.empty() && config.views == Config::Views::etcd) {
        return key + "an entry in etcd has no host name: give the IP address of '" + address->host + "'";
    }
    if (address->host.empty() && own_address(config).subnet_for(address->ip) == nullptr) {
        return key + lacks_family(address->ip);
    }
    const std::string own = canonical_address(config.advertise, config.port);
    for (const PeerConfig& peer : config.peers) {
        if (canonical_address(peer.address, config.port) == own) {
            return key + "peer '" + protocol::excerpt(peer.name) + "' has the same address " + config.advertise +
                   ": publish each node under a port of its own";
        }
    }
    return std::nullopt;
}

/// What a node without an address cannot do.
Problem check_without_address(const Config& config) {
    const std::string missing = "key 'address' is missing: ";
    const std::string example = "give this node one, such as '10.0.0.1/24'";
    for (const PeerConfig& peer : config.peers) {
        if (!peer.address.empty()) {
            return missing + "peer '" + protocol::excerpt(peer.name) + "' has an address, so " + example +
                   "; or give neither one, and they find each other by name";
        }
    }
    if (config.views == Config::Views::etcd) {
        return missing + "views = 'etcd' publishes it, so " + example;
    }
    if (!config.gateway.empty()) {
        return missing + "only a node with an address has a 'gateway', so " + example;
    }
    return std::nullopt;
}

}  // namespace

std::optional<std::string> check_addresses(const Config& config) {
    if (is_found_by_name(config)) {
        const Problem wrong = config.advertise.empty() ? check_without_address(config) : check_advertise(config);
        return wrong ? wrong : check_peers({config, own_address(config)});
    }
    if (config.views == Config::Views::host) {
        return "key 'views': 'host' is for nodes that find each other by name: set device = 'host', and leave "
               "'address' out";
    }
    const bool is_udp = has_udp_device(config);
    if (Problem wrong = check_form(config, is_udp)) {
        return wrong;
    }
    const Here here{config, own_address(config), is_udp, is_udp || has_host_device(config) || !config.host.empty()};
    if (Problem wrong = is_udp ? check_udp_keys(config, here.own) : check_ethernet_keys(config, here.own)) {
        return wrong;
    }
    if (here.own.ipv6() && config.mtu != 0 && config.mtu < protocol::wire::least_mtu(true)) {
        return "key 'mtu': " + std::to_string(config.mtu) + " is less than the 1280 that IPv6 requires";
    }
    const Problem wrong = check_advertise(config);
    return wrong ? wrong : check_peers(here);
}

}  // namespace bowline::engine
