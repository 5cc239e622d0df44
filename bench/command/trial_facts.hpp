#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "bowline/config.hpp"

// What the report of a NIC trial says about one machine, beside machine.hpp. Any thread.

namespace bowline::tools {

/// What sysfs knows of the NIC: PCI ids, kernel driver, NUMA node and speeds. On `udp`, the NIC is the one by which the
/// kernel would reach the peer. `config` is valid and has one peer.
[[nodiscard]] nlohmann::ordered_json nic_facts(const Config& config);

/// The peer, and the settings that differ from their defaults. Those for encryption keys and etcd have no value.
[[nodiscard]] nlohmann::ordered_json shareable_settings(const Config& config);

/// The lines in the last 4 KiB of a diagnostic log, made printable.
[[nodiscard]] std::vector<std::string> log_tail(const std::string& path);

}  // namespace bowline::tools
