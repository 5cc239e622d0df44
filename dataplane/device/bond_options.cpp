#include "dataplane/device/bond_options.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::dataplane {
namespace {

/// Also those of Linux's options that we lack, which a member's driver would refuse with a puzzling message.
bool is_bond_option(const std::string& key) {
    return key.starts_with("arp_") || key.starts_with("primary") || key == "updelay" || key == "downdelay" ||
           key == "miimon" || key == "ns_ip6_target" || key == "fail_over_mac";
}

/// Returns what the value should be; empty: it is set.
std::string set_bond_option(const DeviceSpec& bond, bond::Settings& settings, const std::string& key,
                            const std::string& value) {
    const std::int64_t number = std::clamp<std::int64_t>(protocol::parse_integer(value).value_or(-1), -1, INT32_MAX);
    if (key == "primary") {
        settings.primary = find_bond_member(bond, value);
        return settings.primary ? "" : bond_member_names(bond);
    }
    if (key == "updelay") {
        settings.up_delay = protocol::Duration::ms(number);
        return number >= 0 && number <= 3'600'000 ? "" : "a number of milliseconds up to 3600000";
    }
    if (key == "arp_interval") {
        settings.interval = protocol::Duration::ms(number);
        return number == 0 || (number >= 20 && number <= 60'000) ? ""
                                                                 : "0, or a number of milliseconds from 20 to 60000";
    }
    if (key == "arp_missed_max") {
        settings.missed_max = static_cast<std::uint32_t>(number);
        return number >= 1 && number <= 255 ? "" : "1 to 255";
    }
    if (key == "arp_rate_max") {
        settings.arp_rate_max = static_cast<std::uint32_t>(number);
        return number == 0 || (number >= bond::kArpRateLeast && number <= 1000)
                   ? ""
                   : "0, or a number of packets from " + std::to_string(bond::kArpRateLeast) + " to 1000";
    }
    const protocol::wire::IpAddress ip = protocol::wire::IpAddress::parse(value).value_or(protocol::wire::IpAddress());
    settings.targets.push_back(ip);
    return ip.is_unspecified() || ip.is_multicast() || ip.is_loopback() ? "the IP address of a neighbour" : "";
}

}  // namespace

std::string take_bond_options(DeviceSpec& bond, std::string_view member) {
    std::string kept(member.substr(0, member.find(',')));
    for (member.remove_prefix(kept.size()); !member.empty();) {
        const std::string_view option = member.substr(1, member.find(',', 1) - 1);
        member.remove_prefix(1 + option.size());
        const std::size_t equals = option.find('=');
        const std::string key = protocol::lower_case(option.substr(0, equals));
        if (equals != std::string_view::npos && is_bond_option(key)) {
            bond.options.emplace_back(key, option.substr(equals + 1));
        } else if (!bond.options.empty() && bond.options.back().first == "arp_ip_target" &&
                   protocol::wire::IpAddress::parse(option)) {
            bond.options.emplace_back("arp_ip_target", option);  // a list, as Linux writes it
        } else {
            kept.append(",").append(option);
        }
    }
    return kept;
}

Result<bond::Settings> bond_settings(const DeviceSpec& bond) {
    const auto refusal = [&](const std::string& what) {
        return Error{Error::Kind::configuration, protocol::printable("device '" + bond.text + "': " + what)};
    };
    bond::Settings settings;
    if (!bond.has_wire()) {
        settings.interval = {};  // no switch joins the members
        settings.arp_rate_max = 0;
    }
    for (const auto& [key, value] : bond.options) {
        if (key != "primary" && key != "updelay" && key != "arp_interval" && key != "arp_missed_max" &&
            key != "arp_ip_target" && key != "arp_rate_max") {
            return refusal("a bond has no option '" + key + "'; it has " + std::string(kBondOptions));
        }
        if (key != "arp_ip_target" && bond.option(key) != &value) {
            return refusal(key + " is given twice");
        }
        if (const std::string wanted = set_bond_option(bond, settings, key, value); !wanted.empty()) {
            return refusal(key + " is " + wanted + ", not '" + value + "'");
        }
    }
    if (settings.targets.size() > bond::kTargetsMax) {
        return refusal("arp_ip_target has at most " + std::to_string(bond::kTargetsMax) + " addresses");
    }
    if (settings.interval.ns() == 0 && (!settings.targets.empty() || bond.option("arp_missed_max") != nullptr)) {
        return refusal("arp_ip_target and arp_missed_max are for probes: set an arp_interval above 0");
    }
    return settings;
}

std::optional<bond::Member> find_bond_member(const DeviceSpec& bond, std::string_view name) {
    const Result<DeviceSpec> named = parse_device_spec(name);
    for (bond::Member member = 0; member < bond.members.size(); ++member) {
        const DeviceSpec& port = bond.members[member];
        if (name == port.target || (named && named->kind == port.kind && named->target == port.target)) {
            return member;
        }
    }
    return std::nullopt;
}

std::string bond_member_names(const DeviceSpec& bond) {
    return bond.members.front().target + " or " + bond.members.back().target;
}

}  // namespace bowline::dataplane
