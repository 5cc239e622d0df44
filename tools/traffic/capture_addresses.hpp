#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "bowline/config.hpp"
#include "tools/session/node_kind.hpp"
#include "tools/support/ip.hpp"
#include "tools/traffic/capture_file.hpp"

/// Chooses the addresses that `bowline record` puts into its file.
namespace bowline::tools {

/// The IP address in `10.0.0.1/24`, `10.0.0.2:7728`, `[fd00::2]:7728` and the like. A host name has none.
inline std::optional<IpAddress> ip_address_in(std::string_view text) {
    const std::size_t begin = text.find_first_not_of(" [");
    text = begin == std::string_view::npos ? "" : text.substr(begin, text.find_first_of(" /]", begin) - begin);
    const std::optional<IpAddress> whole = IpAddress::parse(text);
    return whole ? whole : IpAddress::parse(text.substr(0, text.rfind(':')));
}

/// This node's address in one family, if the setting `address` has one.
inline std::optional<IpAddress> own_ip_address(const Config& config, bool is_v6) {
    // RFC 2544 reserves this address for tests.
    const std::string_view list = has_only_a_name(config) ? "198.18.0.1" : std::string_view(config.address);
    for (const std::string_view text : {list.substr(0, list.find(',')), list.substr(list.find(',') + 1)}) {
        if (const std::optional<IpAddress> address = ip_address_in(text); address && address->is_v6() == is_v6) {
            return address;
        }
    }
    return std::nullopt;
}

/// An address that is unknown becomes the unspecified address of its family.
inline void set_addresses(CaptureWriter::Flow& flow, const Config& config, std::string_view peer_address) {
    const IpAddress own = own_ip_address(config, false).value_or(own_ip_address(config, true).value_or(IpAddress()));
    flow.src_ip = ip_address_in(peer_address).value_or(own.unspecified());
    flow.dst_ip = own_ip_address(config, flow.src_ip.is_v6()).value_or(flow.src_ip.unspecified());
}

}  // namespace bowline::tools
