#include "engine/multicast/setup.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "engine/config/multicast.hpp"
#include "engine/state.hpp"
#include "os/entropy.hpp"

namespace bowline::engine {

std::optional<dataplane::multicast::Setup> multicast_setup(detail::EngineState& engine) {
    namespace wire = protocol::wire;
    const Config& config = engine.config;
    if (!uses_multicast(config)) {
        return std::nullopt;
    }
    const dataplane::WorkerConfig& node = engine.runtime->node;
    const auto line_of = [&](const std::string& text, std::uint16_t vlan) {
        const protocol::multicast::Prefix groups = *protocol::multicast::Prefix::parse(text);
        return dataplane::multicast::Setup::Line{groups, groups.first.is_v6() ? *node.ip6 : node.ip, vlan};
    };
    // A subscriber that also has IPv6 takes smaller packets.
    const std::size_t fits_all = engine.runtime->transport().info().mtu - wire::ip_udp_bytes(true);
    dataplane::multicast::Setup setup{
        .lines = {line_of(config.multicast, node.vlan)},
        .cluster = config.cluster,
        .source = os::entropy() | 1U,
        .port = multicast_port_of(config),
        .own_port = config.port,
        .ttl = static_cast<std::uint8_t>(config.multicast_ttl),
        .rate = multicast_rate_of(config),
        .packet_bytes = std::min<std::size_t>(node.packet_bytes_max, fits_all),
        .window_pkts = node.settings.window_pkts,
        .join =
            [&engine](const wire::Group& group) {
                engine.control->join_groups({&group, 1});
            },
        .leave = [&engine](const wire::Group& group) { engine.control->leave_group(group); }};
    if (!config.multicast_b.empty()) {
        setup.lines.push_back(
            line_of(config.multicast_b, config.multicast_b_vlan != 0 ? config.multicast_b_vlan : node.vlan));
    }
    return setup;
}

std::string describe_multicast(const Config& config) {
    if (config.multicast.empty()) {
        return {};
    }
    if (!uses_multicast(config)) {
        return "with keys topics stay unicast";
    }
    return "topics by multicast to " + config.multicast + (config.multicast_b.empty() ? "" : " and ") +
           config.multicast_b;
}

}  // namespace bowline::engine
