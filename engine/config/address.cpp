#include "engine/config/address.hpp"

#include <algorithm>
#include <charconv>

#include "control/made_up_address.hpp"
#include "engine/config/device.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::engine {

using control::Subnet;

namespace {

std::optional<Subnet> parse_subnet(std::string_view text) {
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos) {
        return std::nullopt;
    }
    const std::optional<IpAddress> address = IpAddress::parse(text.substr(0, slash));
    const std::string_view prefix_text = text.substr(slash + 1);
    const std::optional<std::int64_t> prefix = protocol::parse_integer(prefix_text);
    if (!address || !prefix || *prefix < 1 || *prefix > address->bits() || prefix_text.front() == '0') {
        return std::nullopt;
    }
    return Subnet{.ip = *address, .prefix_bits = static_cast<std::uint8_t>(*prefix)};
}

std::optional<IpAddress> parse_udp_address(std::string_view text) {
    const std::optional<Subnet> subnet = parse_subnet(text);
    // 0.0.0.0/0 is a common way to say "any".
    return subnet ? subnet->ip : IpAddress::parse(text.ends_with("/0") ? text.substr(0, text.size() - 2) : text);
}

/// Without a sign or a leading zero.
std::optional<std::uint16_t> parse_port(std::string_view text) {
    std::uint16_t port = 0;
    const char* const end = text.data() + text.size();
    const bool is_port = std::from_chars(text.data(), end, port).ptr == end && port != 0 && text.front() != '0';
    return is_port ? std::optional(port) : std::nullopt;
}

bool is_digits(std::string_view text) { return text.find_first_not_of("0123456789") == std::string_view::npos; }

/// As in RFC 1123 §2.1, plus the underscore of containers' names. `name` is in lower case.
bool is_host_name(std::string_view name) {
    name.remove_suffix(name.ends_with('.') ? 1 : 0);
    if (name.size() > 253 ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string_view::npos) {
        return false;
    }
    std::size_t numbers = 0;
    for (std::size_t labels = 1;; ++labels) {
        const std::string_view label = name.substr(0, name.find('.'));
        if (label.empty() || label.size() > 63 || label.starts_with('-') || label.ends_with('-')) {
            return false;
        }
        // The resolver would read 10.1 and 0x0a000001 as addresses.
        const bool is_number = is_digits(label) || label.starts_with("0x");
        numbers += is_number ? 1U : 0U;
        if (label.size() == name.size()) {
            return !is_number && !(labels == 4 && numbers == 3);  // 10.0.0.l
        }
        name.remove_prefix(label.size() + 1);
    }
}

std::vector<Subnet> udp_subnets(const Config& config) {
    std::vector<IpAddress> addresses = parse_udp_addresses(config.address);
    if (config.address.empty()) {
        addresses = {IpAddress()};
        if (config.mtu == 0 || config.mtu >= protocol::wire::least_mtu(true)) {
            addresses.push_back(IpAddress::from_words({}));
        }
    }
    std::vector<Subnet> subnets;
    for (const IpAddress address : addresses) {
        subnets.push_back({.ip = address, .prefix_bits = 0});
    }
    return subnets;
}

bool is_ipv6_text(std::string_view text) { return text.contains(':'); }

template <typename T>
std::vector<T> parse_one_of_each_family(std::string_view text, std::optional<T> (*parse)(std::string_view)) {
    const std::size_t comma = text.find(',');
    const std::optional<T> first = parse(text.substr(0, comma));
    if (!first || comma == std::string_view::npos) {
        return first ? std::vector<T>{*first} : std::vector<T>();
    }
    const std::string_view rest = text.substr(std::min(text.find_first_not_of(' ', comma + 1), text.size()));
    const std::optional<T> second = parse(rest);
    if (!second || is_ipv6_text(text.substr(0, comma)) == is_ipv6_text(rest)) {
        return {};
    }
    return is_ipv6_text(rest) ? std::vector<T>{*first, *second} : std::vector<T>{*second, *first};
}

bool has_host_bits(const Subnet& subnet, IpAddress address, std::uint32_t bits) {
    return !address.is_v6() && subnet.prefix_bits < 31 && subnet.is_on_link(address) &&
           (address.v4().value ^ bits) << subnet.prefix_bits == 0;
}

}  // namespace

std::vector<Subnet> parse_subnets(std::string_view text) { return parse_one_of_each_family(text, parse_subnet); }

std::vector<IpAddress> parse_gateways(std::string_view text) {
    return parse_one_of_each_family(text, IpAddress::parse);
}

std::vector<IpAddress> parse_udp_addresses(std::string_view text) {
    return parse_one_of_each_family(text, parse_udp_address);
}

std::optional<AddressAndPort> parse_address_and_port(std::string_view text) {
    if (const std::optional<std::uint16_t> port = text.starts_with(':') ? parse_port(text.substr(1)) : std::nullopt) {
        return AddressAndPort{"", *port};
    }
    const std::optional<PeerAddress> address = parse_peer_address(text);
    if (!address || !address->host.empty() || address->port == 0) {
        return std::nullopt;
    }
    return AddressAndPort{address->ip.to_string(), address->port};
}

std::optional<PeerAddress> parse_peer_address(std::string_view text) {
    if (const std::optional<IpAddress> ip = IpAddress::parse(text)) {
        return PeerAddress{.ip = *ip, .host = {}};
    }
    PeerAddress address;
    if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos && !text.ends_with(']')) {
        address.port = parse_port(text.substr(colon + 1)).value_or(0);
        text = address.port != 0 ? text.substr(0, colon) : std::string_view();
    }
    const bool has_brackets = text.starts_with('[') && text.ends_with(']');
    if (const std::optional<IpAddress> ip = IpAddress::parse(has_brackets ? text.substr(1, text.size() - 2) : text)) {
        address.ip = *ip;
        return ip->is_v6() == has_brackets ? std::optional(address) : std::nullopt;
    }
    address.host = protocol::lower_case(text);
    return is_host_name(address.host) ? std::optional(address) : std::nullopt;
}

std::optional<PeerAddress> advertised_address(const Config& config) {
    std::optional<PeerAddress> address = parse_peer_address(config.advertise);
    if (address && address->port == 0) {
        address->port = config.port;
    }
    return address;
}

control::OwnAddress own_address(const Config& config, protocol::wire::MacAddress mac) {
    if (has_udp_device(config)) {
        return {.mac = mac, .subnets = udp_subnets(config)};
    }
    if (is_found_by_name(config)) {
        return {.mac = mac, .subnets = {control::kMadeUpSubnet}};
    }
    control::OwnAddress own{.mac = mac, .subnets = parse_subnets(config.address)};
    for (const IpAddress gateway : parse_gateways(config.gateway)) {
        for (Subnet& subnet : own.subnets) {
            if (subnet.ip.is_v6() == gateway.is_v6()) {
                subnet.gateway = gateway;
            }
        }
    }
    return own;
}

std::vector<std::array<std::uint8_t, 6>> multicast_groups(const Config& config) {
    namespace wire = protocol::wire;
    std::vector<std::array<std::uint8_t, 6>> macs;
    if (const std::optional<IpAddress> ip = own_address(config).ipv6()) {
        macs = {wire::multicast_mac(wire::kAllNodes).bytes, wire::multicast_mac(wire::solicited_node_group(*ip)).bytes};
    }
    if (!config.multicast.empty() || !config.ingests.empty()) {
        macs.push_back(wire::multicast_mac(wire::kAllSystems).bytes);
    }
    return macs;
}

std::string canonical_address(const std::string& text, std::uint16_t own_port) {
    const std::optional<PeerAddress> address = parse_peer_address(text);
    if (!address) {
        return text;
    }
    const std::uint16_t port = address->port != 0 ? address->port : own_port;
    if (address->host.empty()) {
        return protocol::wire::UdpAddress{address->ip, port}.to_string(own_port);
    }
    return port == own_port ? address->host : address->host + ':' + std::to_string(port);
}

bool is_network_address(const Subnet& subnet, IpAddress address) { return has_host_bits(subnet, address, 0); }

bool is_broadcast(const Subnet& subnet, IpAddress address) { return has_host_bits(subnet, address, ~0U); }

bool is_unicast(IpAddress address) {
    if (address.is_v6()) {
        return address.words()[0] >> 16U != 0 && !address.is_multicast();
    }
    const std::uint32_t first = address.v4().value >> 24U;
    return first != 0 && first != 127 && first < 224;
}

}  // namespace bowline::engine
