#include "tools/operate/host_checks.hpp"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <optional>

#include <fmt/format.h>
#include <unistd.h>

#include "dataplane/host/greeting.hpp"
#include "dataplane/host/group_folder.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "protocol/printable.hpp"

namespace bowline::tools {

namespace {

namespace host = dataplane::host;
using Members = std::vector<host::GroupFolder::Member>;

constexpr const char* kIsInGroup =
    "is in the group; run doctor again once this node runs, to see whether the two agree";

bool has_member(const Members& members, const std::string& name) {
    return std::ranges::binary_search(members, name, {}, &host::GroupFolder::Member::name);
}

std::string socket_of(const PeerConfig& peer, const Config& config) {
    if (engine::is_found_by_name(config)) {
        return host::socket_name(peer.name);
    }
    const engine::PeerAddress address = *engine::parse_peer_address(peer.address);
    return host::socket_name(address.ip, address.port != 0 ? address.port : config.port);
}

/// Takes the node's names for a moment, which meets every obstacle that the engine would.
Finding try_joining(const Config& config, const host::GroupFolder& folder) {
    const bool existed = access(folder.path().c_str(), F_OK) == 0;
    for (const control::Subnet& subnet : engine::own_address(config).subnets) {
        const Result<host::GroupFolder::Listener> trial =
            folder.listen(engine::is_found_by_name(config) ? host::socket_name(config.name)
                                                           : host::socket_name(subnet.ip, config.port));
        if (!trial) {
            return {"host group", Verdict::stops, protocol::printable(trial.error().message), ""};
        }
        folder.leave(*trial);
    }
    if (!existed) {
        rmdir(folder.path().c_str());
    }
    return {"host group", Verdict::good,
            "meets in " + protocol::printable(folder.path()) + (folder.is_private() ? ", for this user only" : ""), ""};
}

/// Who a node without an address would meet.
Findings look_for_names(const Config& config, const Members& members) {
    Findings findings;
    for (const PeerConfig& peer : config.peers) {
        if (!has_member(members, socket_of(peer, config))) {
            findings.push_back({"peer " + peer.name, Verdict::unreachable,
                                "no process in the group is found by that name",
                                "start it in the same group, without an `address`"});
        }
    }
    const bool takes_all = engine::views_of(config) == Config::Views::host;
    for (const host::GroupFolder::Member& member : members) {
        const std::optional<std::string> node = host::node_of_socket(member.name);
        if (node && (takes_all || std::ranges::count(config.peers, *node, &PeerConfig::name) != 0)) {
            findings.push_back({"peer " + *node, Verdict::good, kIsInGroup, ""});
        }
    }
    return findings;
}

}  // namespace

Findings check_host_group(const Config& config, const std::string& group) {
    const host::GroupFolder folder(group);
    Findings findings = {try_joining(config, folder)};
    if (findings.front().verdict == Verdict::stops) {
        return findings;
    }
    const Members members = folder.members();
    if (engine::is_found_by_name(config)) {
        std::ranges::copy(look_for_names(config, members), std::back_inserter(findings));
        return findings;
    }
    for (const PeerConfig& peer : config.peers) {
        const std::string check = "peer " + peer.name;
        if (has_member(members, socket_of(peer, config))) {
            findings.push_back({check, Verdict::good, kIsInGroup, ""});
        } else if (engine::has_host_device(config) && has_member(members, host::kShareSocket)) {
            findings.push_back({check, Verdict::good,
                                "is left to `bowline share`, and not probed; run doctor again once this node runs",
                                ""});
        } else if (engine::has_host_device(config)) {
            findings.push_back({check, Verdict::unreachable, "no process in the group has " + socket_of(peer, config),
                                "start it in the same group or, if it is on another machine, run `bowline share`"});
        }
    }
    return findings;
}

Config without_neighbours(Config config, const std::string& group) {
    const Members members = group.empty() ? Members() : host::GroupFolder(group).members();
    std::erase_if(config.peers, [&](const PeerConfig& peer) { return has_member(members, socket_of(peer, config)); });
    return config;
}

std::vector<dataplane::DeviceListing> list_host_groups() {
    const auto listing = [](const std::string& device, bool usable, const std::string& note) {
        return dataplane::DeviceListing{.device = device,
                                        .driver = "bowline",
                                        .link = "-",
                                        .mac = "",
                                        .offloads = "none",
                                        .usable = usable,
                                        .note = note};
    };
    std::vector listings = {
        listing("host[:GROUP]", true, "shared memory between any number of processes; needs no privilege")};
    for (const std::string& group : host::GroupFolder::named_groups()) {
        const host::GroupFolder folder(group);
        const Members members = folder.members();
        const bool is_shared = has_member(members, host::kShareSocket);
        const auto named = std::ranges::count_if(
            members, [](const auto& member) { return host::node_of_socket(member.name).has_value(); });
        const bool usable = access(folder.path().c_str(), R_OK | W_OK | X_OK) == 0;
        listings.push_back(listing("host:" + group, usable,
                                   !usable
                                       ? "needs write access to " + folder.path()
                                       : fmt::format("{}; addresses in use: {}{}{}", folder.path(),
                                                     std::ssize(members) - named - (is_shared ? 1 : 0),
                                                     named != 0 ? fmt::format("; nodes without one: {}", named) : "",
                                                     is_shared ? "; `bowline share` is there" : "")));
    }
    return listings;
}

}  // namespace bowline::tools
