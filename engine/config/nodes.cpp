#include "engine/config/nodes.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <string_view>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/origin.hpp"
#include "engine/config/permissions.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

const NodeList* list_of(const Config& config) {
    return config.origin != nullptr ? config.origin->nodes.get() : nullptr;
}

std::vector<std::string_view> node_names(const NodeList& list) {
    std::vector<std::string_view> names;
    names.reserve(list.nodes.size());
    for (const NodeTable& node : list.nodes) {
        names.push_back(node.as_peer.name);
    }
    return names;
}

std::string some_node_names(const NodeList& list) {
    constexpr std::size_t most = 12;
    std::string text;
    for (std::size_t i = 0; i < std::min(most, list.nodes.size()); ++i) {
        text.append(i == 0 ? "" : ", ").append(list.nodes[i].as_peer.name);
    }
    return list.nodes.size() > most ? text + " and " + std::to_string(list.nodes.size() - most) + " more" : text;
}

std::string no_such_node(const NodeList& list, const std::string& name) {
    const std::string wrong =
        "key 'name': " + list.source + " has no [[node]] named '" + protocol::excerpt(name) + "'; ";
    const std::vector<std::string_view> names = node_names(list);
    const auto meant = closest(name, names);
    return wrong + (meant ? "did you mean '" + std::string(*meant) + "'?" : "its nodes are " + some_node_names(list));
}

/// What the file says about one node.
Config config_for(const NodeList& list, const NodeTable& own) {
    Config config = list.shared;
    config.name = own.as_peer.name;
    for (const auto& [key, value] : own.settings) {
        assign(config, *key, value, true);
    }
    for (const NodeTable& node : list.nodes) {
        // The node's own public key is listed too, so that a start with the wrong secret key fails.
        if (!node.public_key.empty()) {
            config.public_keys[node.as_peer.name] = node.public_key;
        }
        // With etcd, a node that has no address here publishes one when it starts.
        if (&node != &own && (!node.as_peer.address.empty() || config.views != Config::Views::etcd)) {
            config.peers.push_back(node.as_peer);
        }
    }
    return config;
}

}  // namespace

std::string address_for_peers(const Config& node) {
    if (const std::optional<PeerAddress> advertised = advertised_address(node)) {
        return advertised->host.empty() ? protocol::wire::UdpAddress{advertised->ip, advertised->port}.to_string(0)
                                        : advertised->host + ':' + std::to_string(advertised->port);
    }
    for (const IpAddress ip : parse_udp_addresses(node.address)) {
        if (!ip.is_unspecified()) {
            return protocol::wire::UdpAddress{ip, node.port}.to_string(0);
        }
    }
    return {};
}

Result<Config> config_of(NodeList list) {
    Config config = list.shared;
    if (list.nodes.empty()) {
        return config;
    }
    config.origin = std::make_shared<detail::ConfigOrigin>(detail::ConfigOrigin{
        .loaded = std::make_shared<Config>(config), .nodes = std::make_shared<NodeList>(std::move(list))});
    const std::optional<std::string> wrong = config.name.empty() ? std::nullopt : select_node(config, config.name);
    return wrong ? Result<Config>(Error{Error::Kind::configuration, protocol::printable(*wrong)}) : config;
}

bool awaits_node(const Config& config) { return list_of(config) != nullptr && config.origin->node.empty(); }

std::optional<std::string> select_node(Config& config, const std::string& name) {
    const NodeList* const list = list_of(config);
    if (list == nullptr || (!name.empty() && name == config.origin->node)) {
        return std::nullopt;
    }
    const auto own =
        std::ranges::find_if(list->nodes, [&](const NodeTable& node) { return node.as_peer.name == name; });
    if (own == list->nodes.end()) {
        return no_such_node(*list, name);
    }
    Config selected = config_for(*list, *own);
    auto origin = std::make_shared<detail::ConfigOrigin>(*config.origin);
    origin->loaded = std::make_shared<Config>(selected);
    origin->node = name;
    keep_settings(config, selected);
    selected.name = name;
    selected.on_log = config.on_log;
    selected.permissions = config.permissions;
    selected.origin = std::move(origin);
    config = std::move(selected);
    return std::nullopt;
}

std::vector<std::string> warnings_about_rules(const Config& config) {
    const NodeList* const list = list_of(config);
    if (list == nullptr || config.views == Config::Views::etcd) {
        return {};
    }
    std::vector<std::string_view> names = node_names(*list);
    for (const PeerConfig& peer : list->shared.peers) {
        names.push_back(peer.name);
    }
    std::ranges::sort(names);
    std::set<std::string> entries;
    for (const TopicPermission& setting : config.permissions) {
        const protocol::topics::PermissionRule rule = rule_of(setting);
        for (const std::string& entry : rule.services.value_or(std::vector<std::string>())) {
            entries.insert(entry.substr(entry.find('@') + 1));
        }
        for (const std::vector<std::string>* const nodes :
             {&rule.publish, &rule.subscribe, &rule.submit, &rule.replicate}) {
            entries.insert(nodes->begin(), nodes->end());
        }
    }
    std::vector<std::string> warnings;
    for (const std::string_view entry : entries) {
        const bool is_prefix = entry.ends_with('*');
        const std::string_view text = entry.substr(0, entry.size() - (is_prefix ? 1 : 0));
        const auto next = std::ranges::lower_bound(names, text);
        if (next == names.end() || !(is_prefix ? next->starts_with(text) : *next == text)) {
            const auto meant = closest(entry, names);
            warnings.push_back(protocol::printable(
                "a [[permission]] names '" + std::string(entry) + "', which is no node of " + list->source + "; " +
                (meant ? "did you mean '" + std::string(*meant) + "'?" : "check its spelling")));
        }
    }
    return warnings;
}

std::optional<std::string> check_nodes(const Config& config) {
    const NodeList* const list = list_of(config);
    if (list == nullptr) {
        return std::nullopt;
    }
    if (awaits_node(config)) {
        return config.name.empty()
                   ? "key 'name' is missing: it selects one [[node]] of the file, as `--name " +
                         list->nodes.front().as_peer.name + "` does. The nodes are " + some_node_names(*list)
                   : no_such_node(*list, config.name);
    }
    std::set<std::string_view> unplaced;
    for (const PeerConfig& peer : config.peers) {
        if (peer.address.empty()) {
            unplaced.insert(peer.name);
        }
    }
    const auto node = std::ranges::find_if(
        list->nodes, [&](const NodeTable& other) { return unplaced.contains(other.as_peer.name); });
    if (node == list->nodes.end() || is_found_by_name(config)) {
        return std::nullopt;
    }
    return "node '" + node->as_peer.name + "' (" + list->source + ':' + std::to_string(node->line) +
           ") does not say where its peers reach it: give it an 'address' that is not a wildcard, or 'advertise'";
}

}  // namespace bowline::engine
