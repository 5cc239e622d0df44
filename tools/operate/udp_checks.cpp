#include "tools/operate/udp_checks.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/socket_buffer.hpp"
#include "engine/config/address.hpp"
#include "engine/members/resolver.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "tools/cli/errors.hpp"
#include "tools/operate/machine_checks.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

Finding check_local_address(engine::IpAddress ip, const Config& config) {
    if (ip.is_unspecified()) {
        return {"address", Verdict::good, fmt::format("every {} address of this machine", ip.family()), ""};
    }
    if (dataplane::udp::machine_has(ip).value_or(true)) {
        return {"address", Verdict::good, "this machine has " + ip.to_string(), ""};
    }
    const bool takes_wildcard =
        config.host.empty() && (config.views != Config::Views::etcd || !config.advertise.empty());
    return {"address", Verdict::unreachable,
            fmt::format("no interface of this machine has {}: nothing passes until one does", ip.to_string()),
            "--address with one that `ip address` shows" +
                (takes_wildcard ? fmt::format(", or {} for all", ip.unspecified().to_string()) : "")};
}

/// The address that a node would try first.
Result<engine::IpAddress> look_up(const std::string& host, const control::OwnAddress& own) {
    const control::Resolution found = engine::resolve_by_system(host);
    for (const control::Subnet& subnet : own.subnets) {
        const auto ip = std::ranges::find(found.addresses, subnet.ip.is_v6(), &engine::IpAddress::is_v6);
        if (ip != found.addresses.end()) {
            return *ip;
        }
    }
    return system_error(found.addresses.empty() ? fmt::format("{} has no address: {}", host, found.failure)
                                                : fmt::format("{} has only {} addresses, and this node has none", host,
                                                              found.addresses.front().family()));
}

}  // namespace

Findings check_sockets(const Config& config, std::uint32_t window_pkts) {
    Findings findings;
    const control::OwnAddress own = engine::own_address(config);
    for (const control::Subnet& subnet : own.subnets) {
        findings.push_back(check_local_address(subnet.ip, config));
    }
    // A trial on a free port also works in a container that does not show net.core.rmem_max.
    const std::uint32_t mtu = engine::mtu_of(config);
    dataplane::udp::SocketOptions trial;
    trial.addresses = {own.subnets.front().ip};
    trial.buffer_bytes = dataplane::udp::rmem_bytes_for(window_pkts, mtu);
    if (const auto sockets = dataplane::udp::open_sockets(trial)) {
        findings.push_back(check_socket_buffer(sockets->front().front().rmem_bytes, window_pkts, mtu));
    }
    return findings;
}

Finding check_udp_mtu(const Config& config, std::uint32_t mtu) {
    const std::optional<engine::MtuLimit> limit = engine::udp_mtu_limit(config);
    if (!limit) {
        return {"mtu", Verdict::good, fmt::format("mtu = {}; no route to a peer is known yet", mtu), ""};
    }
    const std::string reason = fmt::format("mtu = {}; {} has an MTU of {}", mtu, limit->origin, limit->bytes);
    if (mtu <= limit->bytes) {
        return {"mtu", Verdict::good, reason, ""};
    }
    return {"mtu", Verdict::unreachable, reason + ", so larger packets are lost",
            fmt::format("-o mtu={}", limit->bytes)};
}

Config resolve_peers(Config config, Findings& findings) {
    const control::OwnAddress own = engine::own_address(config);
    std::vector<PeerConfig> reachable;
    for (PeerConfig& peer : config.peers) {
        if (const engine::PeerAddress named = engine::parse_peer_address(peer.address).value_or(engine::PeerAddress());
            !named.host.empty() && !stop_requested()) {
            const std::string check = fmt::format("peer {}: name", peer.name);
            const Result<engine::IpAddress> ip = look_up(named.host, own);
            if (!ip) {
                findings.push_back({check, Verdict::unreachable, ip.error().message, "getent ahosts " + named.host});
                continue;
            }
            findings.push_back({check, Verdict::good, fmt::format("{} is {}", named.host, ip->to_string()), ""});
            peer.address = protocol::wire::UdpAddress{*ip, named.port}.to_string(0);
        }
        reachable.push_back(peer);
    }
    config.peers = reachable;
    return config;
}

}  // namespace bowline::tools
