#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bowline/result.hpp"
#include "dataplane/bond/settings.hpp"
#include "dataplane/device/device_spec.hpp"

namespace bowline::dataplane {

inline constexpr std::string_view kBondOptions =
    "primary, updelay, arp_interval, arp_missed_max, arp_ip_target and arp_rate_max";

/// Moves the bond's own options from a member's text to `bond.options`, and returns the rest of that text.
std::string take_bond_options(DeviceSpec& bond, std::string_view member);
/// Does not fail for what parse_device_spec() has returned.
Result<bond::Settings> bond_settings(const DeviceSpec& bond);
/// By its interface, its PCI address or its whole text.
std::optional<bond::Member> find_bond_member(const DeviceSpec& bond, std::string_view name);
/// For messages: "eth1 or eth2".
std::string bond_member_names(const DeviceSpec& bond);

}  // namespace bowline::dataplane
