#include "engine/config/address.hpp"

#include <algorithm>

#include "protocol/settings_text.hpp"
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

bool is_ipv6_text(std::string_view text) { return text.find(':') != std::string_view::npos; }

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

control::OwnAddress own_address(const Config& config, protocol::wire::MacAddress mac) {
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
    const std::optional<IpAddress> ip = own_address(config).ipv6();
    if (!ip) {
        return {};
    }
    return {wire::multicast_mac(wire::kAllNodes).bytes, wire::multicast_mac(wire::solicited_node_group(*ip)).bytes};
}

std::string canonical_address(const std::string& text) {
    const std::optional<IpAddress> address = is_ipv6_text(text) ? IpAddress::parse(text) : std::nullopt;
    return address ? address->to_string() : text;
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
