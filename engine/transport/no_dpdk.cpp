// What a build without DPDK says where the factory would need it.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/transport/driver.hpp"

namespace bowline::engine {

namespace {

Error built_without_dpdk(const std::string& what, const std::string& instead) {
    return {Error::Kind::configuration,
            what + " needs DPDK, and this Bowline was built without it (-Ddpdk=disabled): " + instead +
                ", or a build with DPDK"};
}

Error no_telemetry() { return built_without_dpdk("telemetry = on", "use `bowline ctl`"); }

Error no_device(const Config& config) {
    return built_without_dpdk("device '" + config.device + "'", "use the device 'udp' or 'host'");
}

}  // namespace

Result<void> driver::check_is_free(const Config& config) {
    return config.telemetry == Config::Telemetry::on ? no_telemetry() : no_device(config);
}

Result<std::shared_ptr<void>> driver::start_without_device(const Config& /*config*/, const control::LogSink& /*log*/) {
    return no_telemetry();
}

Result<OpenedTransport> driver::open(const Config& config, const dataplane::DeviceSpec& /*spec*/,
                                     const Sizing& /*sizing*/, const control::LogSink& /*log*/) {
    return no_device(config);
}

std::optional<driver::Memory> driver::running_memory() { return std::nullopt; }

// Only what follows an open() comes here.
void driver::route_log(const control::LogSink& /*sink*/) {}
void driver::ref(protocol::Packet* /*packet*/) {}
void driver::release(protocol::Packet* /*packet*/) {}
std::int64_t driver::arrival_ns(protocol::Packet* /*packet*/) { return 0; }
// NOLINTNEXTLINE(performance-unnecessary-value-param): the build with DPDK keeps them
std::shared_ptr<void> serve_telemetry(std::vector<dataplane::TelemetryCommand> /*commands*/) { return nullptr; }

}  // namespace bowline::engine
