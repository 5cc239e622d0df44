#include "engine/config/change.hpp"

#include <string_view>
#include <unordered_map>
#include <utility>

#include "engine/config/address.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/permissions.hpp"
#include "engine/config/security.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

std::string from_to(std::string_view what, std::string_view was, std::string_view is) {
    const auto shown = [](std::string_view text) { return text.empty() ? "none" : protocol::printable(text); };
    return std::string(what) + ": " + shown(was) + " -> " + shown(is);
}

/// Keys that can change at run time. The level of security cannot, not even by way of `auto`.
bool can_change(const Key& key, const Config& running, const Config& wanted) {
    if (key.name == "security" || key.name == "key" || key.name == "public_keys_file") {
        return security_of(running) == security_of(wanted);
    }
    return key.name == "log_level" || key.name == "log_format";
}

/// With etcd, a new [[peer]] could clash with a member that was found there.
bool peers_can_change(const Config& running) { return running.views != Config::Views::etcd; }

using PeersByName = std::unordered_map<std::string_view, const PeerConfig*>;

PeersByName by_name(const std::vector<PeerConfig>& peers) {
    PeersByName index(peers.size());
    for (const PeerConfig& peer : peers) {
        index.emplace(peer.name, &peer);
    }
    return index;
}

}  // namespace

std::vector<ConfigChange> compare_configs(const Config& running, const Config& wanted) {
    std::vector<ConfigChange> changes;
    for (const Key& key : config_keys()) {
        // `auto` is shown as its algorithm, but adds to that.
        const auto text_of = [&](const Config& config) {
            const bool is_auto = key.name == "congestion" && config.congestion == Config::Congestion::auto_;
            return is_auto && running.congestion != wanted.congestion ? "auto" : value_text(config, key);
        };
        const std::string was = text_of(running);
        const std::string is = text_of(wanted);
        if (was != is) {
            changes.push_back({from_to(key.name, was, is), !can_change(key, running, wanted)});
        }
    }
    const std::size_t keys = changes.size();
    PeersByName unmatched = by_name(wanted.peers);
    for (const PeerConfig& peer : running.peers) {
        const std::string named = "peer '" + peer.name + "'";
        const PeersByName::node_type match = unmatched.extract(peer.name);
        if (match.empty()) {
            changes.push_back({named + " is gone"});
            continue;
        }
        const PeerConfig* const now = match.mapped();
        if (canonical_address(now->address, running.port) != canonical_address(peer.address, running.port)) {
            changes.push_back({from_to(named + ": address", peer.address, now->address)});
        }
        if (!protocol::same_word(now->mac, peer.mac)) {
            changes.push_back({from_to(named + ": mac", peer.mac, now->mac)});
        }
    }
    for (const PeerConfig& peer : wanted.peers) {
        if (unmatched.contains(peer.name)) {
            changes.push_back(
                {"peer '" + peer.name + (peer.address.empty() ? "'" : "' at " + peer.address) + " is new"});
        }
    }
    for (std::size_t i = keys; i < changes.size(); ++i) {
        changes[i].needs_restart = !peers_can_change(running);
    }
    for (ConfigChange& change : compare_permissions(running.permissions, wanted.permissions)) {
        changes.push_back(std::move(change));
    }
    for (ConfigChange& change : compare_ingests(own_ingests(running), own_ingests(wanted))) {
        changes.push_back(std::move(change));
    }
    return changes;
}

Config merge_configs(const Config& running, const Config& wanted) {
    Config merged = running;
    for (const Key& key : config_keys()) {
        if (can_change(key, running, wanted)) {
            assign(merged, key, value_text(wanted, key), false);
        }
    }
    if (peers_can_change(running)) {
        merged.peers = wanted.peers;
    }
    if (security_of(running) == security_of(wanted)) {
        merged.public_keys = wanted.public_keys;
    }
    merged.permissions = wanted.permissions;
    return merged;
}

}  // namespace bowline::engine
