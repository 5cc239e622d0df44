#include "bench/tick_to_trade/engine_port.hpp"

#include "dataplane/transport.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/state.hpp"

namespace bowline::bench {

bool can_carry_feeds(const Config& config) {
    return !engine::has_udp_device(config) && !engine::has_host_device(config) &&
           !engine::own_address(config).subnets.front().ip.is_v6();
}

std::optional<EnginePort> port_of(const Engine& running) {
    const detail::EngineState& state = detail::Access::state(running);
    const Config& config = state.config;
    if (!can_carry_feeds(config) || config.mode != Config::Mode::inline_ || !state.runtime) {
        return std::nullopt;
    }
    dataplane::Transport& transport = state.runtime->transport();
    return EnginePort{transport.make_port(0),
                      {.mac = {transport.link().mac},
                       .ip = engine::own_address(config).subnets.front().ip,
                       .vlan = config.vlan == 0 ? protocol::wire::kNoVlan : config.vlan}};
}

}  // namespace bowline::bench
