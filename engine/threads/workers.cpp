#include "engine/threads/workers.hpp"

#include <string>

#include "engine/members/roster.hpp"
#include "os/memory_limit.hpp"

namespace bowline::engine {

void add_port_counters(std::span<const dataplane::PortCounters* const> ports, std::vector<Counter>& counters) {
    for (const dataplane::NamedCounter& counter : dataplane::kPortCounters) {
        std::uint64_t sum = 0;
        for (const dataplane::PortCounters* const port : ports) {
            sum += (port->*counter.value).get();
        }
        counters.push_back({std::string(counter.name), sum});
    }
}

Error no_address_space(const Config& config) {
    return {Error::Kind::system,
            "no address space for messages of message_max = " + std::to_string(config.message_max) + " bytes from " +
                std::to_string(places_for_peers(config)) + " peers: lower message_max or " + os::kRaiseMemoryLimit};
}

}  // namespace bowline::engine
