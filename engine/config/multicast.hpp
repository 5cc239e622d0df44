#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "bowline/config.hpp"

/// What follows from the keys of multicast. Pure; any thread.
namespace bowline::engine {

/// Whether topics go by multicast: groups are named, and there are no keys, since whoever had a group's could forge.
bool uses_multicast(const Config& config);
/// `multicast_port`, with `auto` decided.
std::uint16_t multicast_port_of(const Config& config);
/// `multicast_rate`, with `auto` decided.
std::uint64_t multicast_rate_of(const Config& config);
/// What is wrong with them, if anything. The addresses have been checked.
std::optional<std::string> check_multicast_keys(const Config& config);

}  // namespace bowline::engine
