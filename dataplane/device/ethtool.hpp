#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// What a kernel interface's driver says through ethtool's interface. Nothing here needs a privilege. Any thread.
namespace bowline::dataplane::ethtool {

struct Queues {
    std::uint32_t rx = 1;
    std::uint32_t tx = 1;
};

/// The queues in use. A driver that does not tell has one of each.
[[nodiscard]] Queues queues(const std::string& interface);

/// The descriptors of each of the card's receive rings; 0 if the driver does not tell.
[[nodiscard]] std::uint32_t rx_ring(const std::string& interface);

/// Such as "ice"; empty if it does not tell.
[[nodiscard]] std::string driver(const std::string& interface);

/// Whether the driver reports that the link is lost. The interface's flags follow up to a second later.
[[nodiscard]] bool has_lost_link(const std::string& interface);

/// Whether a feature is on. `feature` is a name that `ethtool -k` prints, such as "rx-vlan-filter".
[[nodiscard]] bool is_on(const std::string& interface, std::string_view feature);

}  // namespace bowline::dataplane::ethtool
