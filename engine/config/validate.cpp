#include <optional>
#include <string>

#include "bowline/config.hpp"
#include "dataplane/device/device_spec.hpp"
#include "engine/config/address.hpp"
#include "engine/config/address_rules.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/device.hpp"
#include "engine/config/etcd.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/multicast.hpp"
#include "engine/config/nodes.hpp"
#include "engine/config/permissions.hpp"
#include "engine/config/replicas.hpp"
#include "engine/config/security.hpp"
#include "engine/config/spelling.hpp"
#include "engine/members/roster.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

// Config::validate: cross-key checks. Also rechecks every key, because a program may have filled in the struct
// directly.

namespace bowline {

namespace {

using Problem = std::optional<std::string>;

std::string duration_text(std::int64_t ns) { return protocol::format_duration(protocol::Duration::ns(ns)); }

// Validates each key by round-tripping its value through text.
Problem check_keys(const Config& config) {
    const bool needs_address = !engine::has_udp_device(config) && !engine::has_host_device(config);
    for (const engine::Key& key : engine::config_keys()) {
        const std::string text = engine::value_text(config, key);
        Config scratch;
        if (text.empty() && (key.name == "name" || key.name == "device" || (key.name == "address" && needs_address))) {
            return "key '" + std::string(key.name) + "' is missing: it must be " + engine::allowed_text(key);
        }
        if (const auto wrong = engine::assign(scratch, key, text, false)) {
            return "key '" + std::string(key.name) + "': " + *wrong;
        }
    }
    return std::nullopt;
}

Problem check_times(const Config& config) {
    const auto must_exceed = [](const char* larger, std::int64_t large, const char* smaller,
                                std::int64_t small) -> Problem {
        if (large >= small) {
            return std::nullopt;
        }
        return std::string("key '") + larger + "': " + duration_text(large) + " is less than " + smaller + " (" +
               duration_text(small) + ')';
    };
    if (Problem wrong = must_exceed("rto_max", config.rto_max_ns, "'rto_min'", config.rto_min_ns)) {
        return wrong;
    }
    if (Problem wrong = must_exceed("give_up", config.give_up_ns, "'rto_min'", config.rto_min_ns)) {
        return wrong;
    }
    // One lost heartbeat must not look like a dead peer.
    return must_exceed("suspect_after", config.suspect_after_ns, "twice 'heartbeat'", 2 * config.heartbeat_ns);
}

Problem check_swift(const Config& config) {
    if (config.swift_fs_max_cwnd_milli < 2 * config.swift_fs_min_cwnd_milli) {
        return "key 'swift_fs_max_cwnd': " + protocol::format_thousandths(config.swift_fs_max_cwnd_milli) +
               " is less than twice 'swift_fs_min_cwnd' (" +
               protocol::format_thousandths(config.swift_fs_min_cwnd_milli) + ')';
    }
    return std::nullopt;
}

Problem check_workers(const Config& config) {
    const std::string workers = "key 'workers': " + std::to_string(config.workers);
    const std::size_t cpus = engine::parse_cpu_list(config.cpus)->size();
    if (config.workers > 1 && config.mode == Config::Mode::inline_) {
        return workers + " workers need threads of their own: set mode = 'dedicated'";
    }
    if (const std::size_t peers = engine::expected_peers(config); config.workers > 1 && config.workers > peers) {
        return workers + " workers, but " + std::to_string(peers) +
               " peers: a peer has one worker, so that more have nothing to do";
    }
    if (config.cpu >= 0 && (config.workers > 1 || cpus > 0)) {
        return "key 'cpu': names the CPU of a single worker; leave it out and name " + std::to_string(config.workers) +
               " in 'cpus'";
    }
    if (cpus > 0 && cpus != config.workers) {
        return "key 'cpus': " + std::to_string(cpus) + " CPUs for " + std::to_string(config.workers) +
               " workers: name one for each";
    }
    return std::nullopt;
}

/// The start says what is wrong with a device. But `address` is judged by it, and must not take the blame for it.
Problem check_device_behind_address(const Config& config) {
    if (config.device.empty() || !engine::parse_subnets(config.address).empty()) {
        return std::nullopt;
    }
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    return spec ? Problem() : spec.error().message;
}

Problem check_device_keys(const Config& config) {
    if (!config.host.empty() && engine::has_host_device(config)) {
        return "key 'host' is for a node with a device of its own: leave it out, and name the group as device = "
               "\"host:GROUP\"";
    }
    if (config.mtu > 9216 && engine::has_wire(config)) {
        return "key 'mtu': " + std::to_string(config.mtu) + " is more than the 9216 that '" + config.device +
               "' can carry; only memif and ring take more";
    }
    return std::nullopt;
}

}  // namespace

Result<void> Config::validate() const {
    const Config config = engine::normalized(*this);
    // The order matters: a check may rely on those before it.
    for (const auto check : {engine::check_nodes, check_device_behind_address, check_keys, engine::check_addresses,
                             check_device_keys, check_swift, check_workers, engine::check_etcd_keys,
                             engine::check_security_keys, engine::check_multicast_keys, check_times,
                             engine::check_permissions, engine::check_replica_keys, engine::check_ingests}) {
        if (const Problem wrong = check(config)) {
            return Error{Error::Kind::configuration, protocol::printable(*wrong)};
        }
    }
    return {};
}

}  // namespace bowline
