// The functions that take or return Config, under the symbols and with the layout of version 0.1.0. Only the shared
// library has them. See "Compatibility" in CONTRIBUTING.md.

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "bowline/engine.hpp"
#include "engine/config/device.hpp"

namespace bowline::abi_v1 {

/// Never changes.
struct OldConfig {
    std::string name;
    std::string device;
    std::string address;
    std::string gateway;
    std::uint16_t port;
    std::uint32_t mtu;
    std::uint16_t vlan;
    std::vector<PeerConfig> peers;
    std::uint16_t peers_max;
    Config::Mode mode;
    std::uint16_t workers;
    int cpu;
    std::string cpus;
    std::int64_t idle_sleep_ns;
    Config::Integrity integrity;
    Config::Hugepages hugepages;
    std::uint32_t memory_mb;
    std::uint32_t packet_pool;
    std::string log_level;
    Config::LogFormat log_format;
    std::int64_t stall_after_ns;
    Config::Telemetry telemetry;
    std::string metrics;
    std::string control_socket;
    std::uint32_t window;
    std::uint32_t send_queue;
    std::uint16_t active_peers;
    std::uint32_t message_max;
    std::uint32_t held_max;
    std::uint32_t ack_every;
    std::int64_t ack_delay_ns;
    std::int64_t rto_min_ns;
    std::int64_t rto_max_ns;
    std::int64_t give_up_ns;
    std::int64_t heartbeat_ns;
    std::int64_t suspect_after_ns;
    Config::Views views;
    Config::Exclusion exclusion;
    std::int64_t retain_time_ns;
    Config::OnUncertain on_uncertain;
    std::int64_t conn_expiry_ns;
    Config::Congestion congestion;
    std::int64_t swift_base_target_ns;
    std::int64_t swift_fs_range_ns;
    std::uint32_t swift_fs_min_cwnd_milli;
    std::uint32_t swift_fs_max_cwnd_milli;
    std::uint32_t swift_ai_milli;
    std::uint32_t swift_beta_milli;
    std::uint32_t swift_max_mdf_milli;
    std::uint32_t swift_min_cwnd_milli;
};

namespace {

template <typename Layout>
auto common_fields(Layout& c) {
    return std::tie(c.name, c.device, c.address, c.gateway, c.port, c.mtu, c.vlan, c.peers, c.peers_max, c.mode,
                    c.workers, c.cpu, c.cpus, c.idle_sleep_ns, c.integrity, c.hugepages, c.memory_mb, c.packet_pool,
                    c.log_level, c.log_format, c.stall_after_ns, c.telemetry, c.metrics, c.control_socket, c.window,
                    c.send_queue, c.active_peers, c.message_max, c.held_max, c.ack_every, c.ack_delay_ns, c.rto_min_ns,
                    c.rto_max_ns, c.give_up_ns, c.heartbeat_ns, c.suspect_after_ns, c.views, c.exclusion,
                    c.retain_time_ns, c.on_uncertain, c.conn_expiry_ns, c.congestion, c.swift_base_target_ns,
                    c.swift_fs_range_ns, c.swift_fs_min_cwnd_milli, c.swift_fs_max_cwnd_milli, c.swift_ai_milli,
                    c.swift_beta_milli, c.swift_max_mdf_milli, c.swift_min_cwnd_milli);
}

Config widen(const OldConfig& old) {
    Config config;
    common_fields(config) = common_fields(old);
    return config;
}

Result<OldConfig> narrow(const Result<Config>& config) {
    if (!config) {
        return config.error();
    }
    if (config->views == Config::Views::etcd || !config->etcd.empty()) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.1.0, which has no keys for etcd: compile it again"};
    }
    if (!config->host.empty()) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.1.0, which has no key 'host': compile it again"};
    }
    if (config->security > Config::Security::none || !config->key.empty() || !config->public_keys.empty() ||
        !config->public_keys_file.empty()) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.1.0, which has no security: compile it again"};
    }
    if (config->expire_after_ns != 0) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.1.0, which has no key 'expire_after': compile it again"};
    }
    if (!config->journal.empty() || !config->multicast.empty() || !config->multicast_b.empty()) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.1.0, which has no keys 'journal' and 'multicast': "
                     "compile it again"};
    }
    if (config->swift_queue_delay_ns != 0) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.1.0, which has no key 'swift_queue_delay': compile it again"};
    }
    if (config->warm_every_ns != Config().warm_every_ns) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.1.0, which has no key 'warm_every': compile it again"};
    }
    if (config->host_reads != Config::HostReads::auto_ || config->host_security != Config::HostSecurity::auto_) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.1.0, which has no keys 'host_reads' and "
                     "'host_security': compile it again"};
    }
    OldConfig old{};
    common_fields(old) = common_fields(*config);
    old.congestion = engine::congestion_of(*config);
    old.views = engine::views_of(*config);
    return old;
}

}  // namespace

// In the Itanium C++ ABI, a member function is called like a free one whose first parameter is the object.
Result<OldConfig> load(const std::string& path) asm(
    "_ZN7bowline6Config4loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<OldConfig> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6Config5parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(OldConfig& self, std::string_view key,
                 std::string_view value) asm("_ZN7bowline6Config3setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const OldConfig& self) asm("_ZNK7bowline6Config8validateEv");
Result<Engine> start(const OldConfig& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigE");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const OldConfig& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigE");

Result<OldConfig> load(const std::string& path) { return narrow(Config::load(path)); }

Result<OldConfig> parse(std::string_view text, const std::string& source) {
    return narrow(Config::parse(text, source));
}

Result<void> set(OldConfig& self, std::string_view key, std::string_view value) {
    // The peers are moved, not copied, so that adding thousands one by one takes linear time.
    std::vector<PeerConfig> peers = std::move(self.peers);
    Config config = widen(self);
    config.peers = std::move(peers);
    const Result<void> done = config.set(key, value);
    peers = std::move(config.peers);
    const Result<OldConfig> changed = done ? narrow(config) : done.error();
    if (changed) {
        self = *changed;
    }
    self.peers = std::move(peers);
    return changed ? Result<void>() : changed.error();
}

Result<void> validate(const OldConfig& self) { return widen(self).validate(); }

Result<Engine> start(const OldConfig& config) { return Engine::start(widen(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const OldConfig& wanted) { return self.reload(widen(wanted)); }

}  // namespace bowline::abi_v1
