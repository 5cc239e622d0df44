#pragma once

#include <string>
#include <string_view>

// What the counters of Engine::counters() mean. Pure; any thread.

namespace bowline::engine {

/// A sentence in static storage; empty if there is no such counter.
std::string_view counter_meaning(std::string_view name);

/// Whether the value is a state, which can fall, rather than a count.
constexpr bool is_gauge(std::string_view name) {
    return name == "device_link_up" || name == "host_links" || name == "host_share_up" || name == "etcd_connected" ||
           name == "etcd_revision" || name == "multicast_b_ahead" || name.starts_with("members_");
}

/// The page docs/reference/COUNTERS.md.
std::string counter_reference();

}  // namespace bowline::engine
