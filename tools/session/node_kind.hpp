#pragma once

#include <string>
#include <string_view>

#include "bowline/config.hpp"
#include "tools/support/text.hpp"

/// What the settings `device`, `address` and `views` imply, as docs/reference/CONFIGURATION.md describes it.
namespace bowline::tools {

/// `kind` is the word with which the setting `device` begins, such as "host" or "udp".
inline bool uses_device(const Config& config, std::string_view kind) {
    return same_word(std::string_view(config.device).substr(0, config.device.find_first_of(":,")), kind);
}

/// Whether the node has no address, so that it and its peers find each other by their names.
inline bool has_only_a_name(const Config& config) { return config.address.empty() && uses_device(config, "host"); }

inline bool discovers_in_host_group(const Config& config) {
    return config.views == Config::Views::host || (config.views == Config::Views::auto_ && has_only_a_name(config));
}

/// `separator` and a sentence about an absent peer, or nothing. What a node sends through a kernel interface does not
/// come back to the other nodes on that interface.
inline std::string advice_on_shared_interface(const Config& config, const std::string& separator) {
    const bool is_on_interface = uses_device(config, "af_packet") || uses_device(config, "af_xdp") ||
                                 uses_device(config, "pcap") || config.device.starts_with("net_af_packet");
    if (!is_on_interface || !config.advertise.empty()) {
        return "";
    }
    return separator +
           (config.host.empty()
                ? "Nodes on one interface reach each other only in a host group: set host = \"default\" on both"
                : "Nodes on one interface reach each other only if both have the same `host`");
}

/// Whether a peer may appear that the configuration does not name.
inline bool discovers_peers(const Config& config) {
    return config.views == Config::Views::etcd || discovers_in_host_group(config);
}

}  // namespace bowline::tools
