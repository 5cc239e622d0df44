#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/config/keys.hpp"

// A configuration that describes several nodes. Its own settings are shared, and each node has a [[node]] table. The
// setting `name` selects one table, and the other nodes become peers. Pure; any thread.

namespace bowline::engine {

/// One [[node]] table, with values that have been checked.
struct NodeTable {
    PeerConfig as_peer;  ///< the address is empty if the table does not say where others reach the node
    std::string public_key;
    std::vector<std::pair<const Key*, Value>> settings;
    std::uint32_t line = 0;
};

/// All that the file says.
struct NodeList {
    std::string source;  ///< the file's name in errors
    Config shared;
    std::vector<NodeTable> nodes;
};

/// The address that the peers of this node use, with its port. Empty if the node listens on a wildcard and advertises
/// nothing. Of two families it takes IPv4.
[[nodiscard]] std::string address_for_peers(const Config& node);

/// Returns the shared configuration, or that of the node that it names. Its origin remembers the list.
Result<Config> config_of(NodeList list);

/// Whether the configuration comes from a file with [[node]] tables, and none of them is selected yet.
[[nodiscard]] bool awaits_node(const Config& config);

/// Makes `config` that of the node `name`, except for what the program has set. Does nothing if its file has no
/// [[node]] tables. Returns an error, without changing anything, if it has none of that name.
std::optional<std::string> select_node(Config& config, const std::string& name);

/// For Config::validate(): a node must be selected, and must know where the others are.
std::optional<std::string> check_nodes(const Config& config);
/// One for each name in the permissions that matches no node of a file with `[[node]]` tables.
std::vector<std::string> warnings_about_rules(const Config& config);

}  // namespace bowline::engine
