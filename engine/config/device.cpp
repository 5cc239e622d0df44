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

bool is_found_by_name(const Config& config) { return config.address.empty() && has_host_device(config); }

Config::Views views_of(const Config& config) {
    if (config.views != Config::Views::auto_) {
        return config.views;
    }
    return is_found_by_name(config) ? Config::Views::host : Config::Views::static_;
}

Config::Congestion congestion_of(const Config& config) {
    if (config.congestion != Config::Congestion::auto_) {
        return config.congestion;
    }
    return has_udp_device(config) ? Config::Congestion::swift : Config::Congestion::fixed;
}

}  // namespace bowline::engine
