#include "testing/stand_ins.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "dataplane/device/device_spec.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/multicast.hpp"
#include "engine/errors.hpp"
#include "topics/replicas/frames.hpp"

namespace bowline::simulated {

namespace {

Result<void> replace_network(const Config& real, Config& config, Links& links) {
    const Result<dataplane::DeviceSpec> device = dataplane::parse_device_spec(real.device);
    BOWLINE_TRY(device);
    config.device = "udp";
    config.address = sim::Network::ip_of(*links.add_node(real.name)).to_string();
    config.port = Links::kPort;
    config.mtu = real.mtu == 0 ? Links::kMtuMax : std::min(real.mtu, Links::kMtuMax);
    config.gateway = config.advertise = config.host = "";
    config.vlan = config.multicast_b_vlan = 0;
    config.etcd_publish_mac = Config::PublishMac::off;
    config.congestion = engine::congestion_of(real);
    config.rx_descriptors = real.rx_descriptors != 0 ? real.rx_descriptors : 4096;
    for (PeerConfig& peer : config.peers) {
        const Result<NodeId> id = links.add_node(peer.name);
        BOWLINE_TRY(id);
        peer = {peer.name, sim::Network::ip_of(*id).to_string()};
    }
    config.views = engine::views_of(real);
    if (config.views == Config::Views::host) {
        config.views = Config::Views::etcd;
        config.etcd = {"http://etcd:2379"};
        config.cluster = fmt::format("host-{:x}", topics::replicas::hash_of(device->target));
    }
    const bool has_groups = engine::uses_multicast(real) && !engine::is_found_by_name(real);
    config.multicast = has_groups ? "239.252.0.0/24" : "";
    config.multicast_b = has_groups && !real.multicast_b.empty() ? "239.253.0.0/24" : "";
    return {};
}

Result<void> replace_lines(IngestConfig& ingest, Links& links) {
    if (!ingest.capture.empty()) {
        return engine::usage_error(
            fmt::format("the ingest for '{}': a world reads no file: leave 'capture' out, and give its datagrams to "
                        "send_datagram()",
                        ingest.topic));
    }
    for (std::vector<std::string>* const lines : {&ingest.lines, &ingest.retransmission_lines}) {
        for (std::string& line : *lines) {
            line = engine::is_source(line) ? line : links.add_line(line).to_string(0);
        }
    }
    ingest.request_servers.clear();
    ingest.request_rate = IngestConfig().request_rate;
    if (ingest.retransmission_lines.empty() && std::ranges::none_of(ingest.lines, engine::is_source)) {
        ingest.retransmission_wait_ns = IngestConfig().retransmission_wait_ns;
    }
    return {};
}

}  // namespace

Result<Config> with_stand_ins(const Config& real, Links& links) {
    Config config = real;
    config.origin = nullptr;
    BOWLINE_TRY(replace_network(real, config, links));
    std::erase_if(config.ingests, [&](const IngestConfig& it) { return !it.node.empty() && it.node != real.name; });
    for (IngestConfig& ingest : config.ingests) {
        BOWLINE_TRY(replace_lines(ingest, links));
    }

    config.mode = Config::Mode::inline_;
    config.workers = 1;
    config.cpu = -1;
    config.cpus = config.background_cpus = "";
    config.prefault = Config::Prefault::off;
    config.warm_every_ns = 0;

    config.security = Config::Security::none;
    config.key = config.public_keys_file = config.key_log = "";
    config.public_keys.clear();

    config.control_socket = config.metrics = "none";
    config.telemetry = Config::Telemetry::off;
    if (!config.journal.empty() && !config.journal.starts_with('/')) {
        config.journal.insert(0, "/");
    }
    return config;
}

}  // namespace bowline::simulated
