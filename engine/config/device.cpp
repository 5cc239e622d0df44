#include "engine/config/device.hpp"

#include "dataplane/device/device_spec.hpp"

namespace bowline::engine {

namespace {

bool has_device_of(dataplane::DeviceKind kind, const Config& config) {
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    return spec && spec->kind == kind;
}

}  // namespace

bool has_host_device(const Config& config) { return has_device_of(dataplane::DeviceKind::host, config); }

bool has_udp_device(const Config& config) { return has_device_of(dataplane::DeviceKind::udp, config); }

bool has_wire(const Config& config) {
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    return spec && spec->has_wire();
}

Config::Congestion congestion_of(const Config& config) {
    if (config.congestion != Config::Congestion::auto_) {
        return config.congestion;
    }
    return has_udp_device(config) ? Config::Congestion::swift : Config::Congestion::fixed;
}

}  // namespace bowline::engine
