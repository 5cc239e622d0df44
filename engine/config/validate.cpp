#include <optional>
#include <span>
#include <string>
#include <utility>

#include "bowline/config.hpp"
#include "engine/config/address.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/etcd.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/peer.hpp"
#include "engine/config/security.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/members/roster.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/wire/ethernet.hpp"

// Config::validate: cross-key checks. Also rechecks every key, because a program may have filled in the struct
// directly.

namespace bowline {

namespace {

using Problem = std::optional<std::string>;

std::string duration_text(std::int64_t ns) { return protocol::format_duration(protocol::Duration::ns(ns)); }

bool shares_memory(std::string_view device) {
    return device.starts_with("memif") || device.starts_with("net_memif") || device.starts_with("ring") ||
           device.starts_with("net_ring") || device.starts_with("null") || device.starts_with("net_null");
}

// Validates each key by round-tripping its value through text.
Problem check_keys(const Config& config) {
    for (const engine::Key& key : engine::config_keys()) {
        const std::string text = engine::value_text(config, key);
        Config scratch;
        if (text.empty() && (key.name == "name" || key.name == "device" || key.name == "address")) {
            return "key '" + std::string(key.name) + "' is missing: it must be " + engine::allowed_text(key);
        }
        if (const auto wrong = engine::assign(scratch, key, text, false)) {
            return "key '" + std::string(key.name) + "': " + *wrong;
        }
    }
    return std::nullopt;
}

Problem check_subnet(const control::Subnet& subnet) {
    const std::string address = subnet.to_string();
    if (!engine::is_unicast(subnet.ip)) {
        return "key 'address': " + address + " is not an address that a node can have";
    }
    if (engine::is_network_address(subnet, subnet.ip)) {
        return "key 'address': " + address + " is the network's own address: take another one of it";
    }
    if (engine::is_broadcast(subnet, subnet.ip)) {
        return "key 'address': " + address + " is the network's broadcast address: take another one of it";
    }
    if (!subnet.gateway) {
        return std::nullopt;
    }
    const engine::IpAddress gateway = *subnet.gateway;
    if (gateway == subnet.ip) {
        return "key 'gateway': " + gateway.to_string() + " is this node's own address";
    }
    // A /32 or /128 has no room for a gateway, which is then taken to be on the link (as with `ip route ... onlink`).
    const bool is_on_link =
        subnet.prefix_bits == subnet.ip.bits() ? engine::is_unicast(gateway) : subnet.is_on_link(gateway);
    if (!is_on_link || engine::is_network_address(subnet, gateway) || engine::is_broadcast(subnet, gateway)) {
        return "key 'gateway': " + gateway.to_string() + " is not a node's address in the network of " + address;
    }
    return std::nullopt;
}

std::string lacks_family(engine::IpAddress address) {
    return address.to_string() + " is " + address.family() +
           ", which this node lacks: add such an address to 'address'";
}

Problem check_own_address(const Config& config, const control::OwnAddress& own) {
    for (const control::Subnet& subnet : own.subnets) {
        if (Problem wrong = check_subnet(subnet)) {
            return wrong;
        }
    }
    for (const engine::IpAddress gateway : engine::parse_gateways(config.gateway)) {
        if (own.subnet_for(gateway) == nullptr) {
            return "key 'gateway': " + lacks_family(gateway);
        }
    }
    if (own.ipv6() && config.mtu != 0 && config.mtu < protocol::wire::least_mtu(true)) {
        return "key 'mtu': " + std::to_string(config.mtu) + " is less than the 1280 that IPv6 requires";
    }
    if (own.ipv6() && config.integrity == Config::Integrity::never && !shares_memory(config.device)) {
        return "key 'integrity': IPv6 requires UDP checksums on '" + config.device + "': use 'auto'";
    }
    return std::nullopt;
}

Problem check_peer(const Config& config, const control::OwnAddress& own, const PeerConfig& peer) {
    const std::string who = "peer '" + protocol::excerpt(peer.name) + "': ";
    for (const engine::PeerField& field : engine::peer_fields()) {
        const std::string& text = peer.*field.field;
        if ((field.required || !text.empty()) && !field.legal(text)) {
            return who + std::string(field.name) + ' ' + engine::must_be(field, text);
        }
    }
    if (peer.name == config.name) {
        return who + "this is this node's own name; names are unique in a cluster";
    }
    const engine::IpAddress address = *engine::IpAddress::parse(peer.address);
    const control::Subnet* const subnet = own.subnet_for(address);
    if (subnet == nullptr) {
        return who + "address " + lacks_family(address);
    }
    if (address == subnet->ip) {
        return who + "address " + peer.address + " is this node's own";
    }
    if (!engine::is_unicast(address) || engine::is_network_address(*subnet, address) ||
        engine::is_broadcast(*subnet, address)) {
        return who + "address " + peer.address + " is not one that a node can have";
    }
    if (!subnet->is_on_link(address) && !subnet->gateway) {
        return who + "address " + peer.address + " is outside this node's network " + subnet->to_string() +
               ", and there is no 'gateway'" + (config.gateway.empty() ? "" : " of its family");
    }
    return std::nullopt;
}

Problem check_peers(const Config& config, const control::OwnAddress& own) {
    const std::span<const PeerConfig> peers = config.peers;
    if (peers.size() > engine::kPeersMax) {
        return engine::too_many_peers();
    }
    if (config.peers_max != 0 && peers.size() > config.peers_max) {
        return "key 'peers_max': " + std::to_string(config.peers_max) + " is less than the " +
               std::to_string(peers.size()) + " peers that are configured";
    }
    engine::PeerListCheck list;
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (Problem wrong = check_peer(config, own, peers[i])) {
            return wrong;
        }
        if (Problem wrong = list.refusal(peers.first(i), peers[i])) {
            return wrong;
        }
    }
    return std::nullopt;
}

Problem check_times(const Config& config) {
    const auto must_exceed = [](const char* larger, std::int64_t large, const char* smaller,
                                std::int64_t small) -> Problem {
        if (large >= small) {
            return std::nullopt;
        }
        return std::string("key '") + larger + "': " + duration_text(large) + " is less than " + smaller + " (" +
               duration_text(small) + ')';
    };
    if (Problem wrong = must_exceed("rto_max", config.rto_max_ns, "'rto_min'", config.rto_min_ns)) {
        return wrong;
    }
    if (Problem wrong = must_exceed("give_up", config.give_up_ns, "'rto_min'", config.rto_min_ns)) {
        return wrong;
    }
    // One lost heartbeat must not look like a dead peer.
    return must_exceed("suspect_after", config.suspect_after_ns, "twice 'heartbeat'", 2 * config.heartbeat_ns);
}

Problem check_swift(const Config& config) {
    if (config.swift_fs_max_cwnd_milli < 2 * config.swift_fs_min_cwnd_milli) {
        return "key 'swift_fs_max_cwnd': " + protocol::format_thousandths(config.swift_fs_max_cwnd_milli) +
               " is less than twice 'swift_fs_min_cwnd' (" +
               protocol::format_thousandths(config.swift_fs_min_cwnd_milli) + ')';
    }
    return std::nullopt;
}

Problem check_workers(const Config& config) {
    const std::string workers = "key 'workers': " + std::to_string(config.workers);
    const std::size_t cpus = engine::parse_cpu_list(config.cpus)->size();
    if (config.workers > 1 && config.mode == Config::Mode::inline_) {
        return workers + " workers need threads of their own: set mode = 'dedicated'";
    }
    if (const std::size_t peers = engine::expected_peers(config); config.workers > 1 && config.workers > peers) {
        return workers + " workers, but " + std::to_string(peers) +
               " peers: a peer has one worker, so that more have nothing to do";
    }
    if (config.cpu >= 0 && (config.workers > 1 || cpus > 0)) {
        return "key 'cpu': names the CPU of a single worker; leave it out and name " + std::to_string(config.workers) +
               " in 'cpus'";
    }
    if (cpus > 0 && cpus != config.workers) {
        return "key 'cpus': " + std::to_string(cpus) + " CPUs for " + std::to_string(config.workers) +
               " workers: name one for each";
    }
    return std::nullopt;
}

Problem check_config(const Config& config) {
    if (Problem wrong = check_keys(config)) {
        return wrong;
    }
    const control::OwnAddress own = engine::own_address(config);
    if (Problem wrong = check_own_address(config, own)) {
        return wrong;
    }
    if (Problem wrong = check_peers(config, own)) {
        return wrong;
    }
    if (!config.host.empty() && engine::has_host_device(config)) {
        return "key 'host' is for a node with a device of its own: leave it out, and name the group as device = "
               "\"host:GROUP\"";
    }
    if (config.mtu > 9216 && !shares_memory(config.device)) {
        return "key 'mtu': " + std::to_string(config.mtu) + " is more than the 9216 that '" + config.device +
               "' can carry; only memif and ring take more";
    }
    if (Problem wrong = check_swift(config)) {
        return wrong;
    }
    if (Problem wrong = check_workers(config)) {
        return wrong;
    }
    if (Problem wrong = engine::check_etcd_keys(config)) {
        return wrong;
    }
    if (Problem wrong = engine::check_security_keys(config)) {
        return wrong;
    }
    return check_times(config);
}

}  // namespace

Result<void> Config::validate() const {
    const Problem wrong = check_config(*this);
    return wrong ? Result<void>(Error{Error::Kind::configuration, protocol::printable(*wrong)}) : Result<void>();
}

}  // namespace bowline
