// The functions that take or return Config or PeerStatus, under the symbols and with the layouts of version 0.2.0. Only
// the shared library has them. See "Compatibility" in CONTRIBUTING.md.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "engine/config/device.hpp"

namespace bowline::abi_v2 {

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
    std::vector<std::string> etcd;
    std::string cluster;
    std::string etcd_user;
    std::string etcd_password_file;
    std::string etcd_ca_file;
    std::string etcd_cert_file;
    std::string etcd_key_file;
    std::int64_t etcd_lease_ns;
    std::int64_t etcd_timeout_ns;
    Config::PublishMac etcd_publish_mac;
    std::string host;
    Config::RxInterrupts rx_interrupts;
    std::function<void(Config::LogLevel level, std::string_view line)> on_log;
    Config::RxTimestamps rx_timestamps;
    Config::TxChecksumOffload tx_checksum_offload;
    Config::Security security;
    std::string key;
    std::map<std::string, std::string> public_keys;
    std::string public_keys_file;
    std::int64_t rekey_after_ns;
    std::string key_log;
    Config::CoreDumps core_dumps;
};

/// Never changes; also that of version 0.1.0.
struct OldPeerStatus {
    bool up;
    std::uint64_t sent;
    std::uint64_t acknowledged;
    std::uint64_t delivered;
    std::uint64_t queued_packets;
    std::uint64_t in_flight_packets;
    std::uint64_t packets_sent;
    std::uint64_t retransmits;
    std::uint64_t acks_received;
    std::int64_t srtt_ns;
};

namespace {

/// Calls `assign(to, from)` for each field that both layouts have.
template <typename To, typename From, typename Assign>
void each_common_field(To& to, From& from, Assign assign) {
    assign(to.name, from.name);
    assign(to.device, from.device);
    assign(to.address, from.address);
    assign(to.gateway, from.gateway);
    assign(to.port, from.port);
    assign(to.mtu, from.mtu);
    assign(to.vlan, from.vlan);
    assign(to.peers, from.peers);
    assign(to.peers_max, from.peers_max);
    assign(to.mode, from.mode);
    assign(to.workers, from.workers);
    assign(to.cpu, from.cpu);
    assign(to.cpus, from.cpus);
    assign(to.idle_sleep_ns, from.idle_sleep_ns);
    assign(to.integrity, from.integrity);
    assign(to.hugepages, from.hugepages);
    assign(to.memory_mb, from.memory_mb);
    assign(to.packet_pool, from.packet_pool);
    assign(to.log_level, from.log_level);
    assign(to.log_format, from.log_format);
    assign(to.stall_after_ns, from.stall_after_ns);
    assign(to.telemetry, from.telemetry);
    assign(to.metrics, from.metrics);
    assign(to.control_socket, from.control_socket);
    assign(to.window, from.window);
    assign(to.send_queue, from.send_queue);
    assign(to.active_peers, from.active_peers);
    assign(to.message_max, from.message_max);
    assign(to.held_max, from.held_max);
    assign(to.ack_every, from.ack_every);
    assign(to.ack_delay_ns, from.ack_delay_ns);
    assign(to.rto_min_ns, from.rto_min_ns);
    assign(to.rto_max_ns, from.rto_max_ns);
    assign(to.give_up_ns, from.give_up_ns);
    assign(to.heartbeat_ns, from.heartbeat_ns);
    assign(to.suspect_after_ns, from.suspect_after_ns);
    assign(to.views, from.views);
    assign(to.exclusion, from.exclusion);
    assign(to.retain_time_ns, from.retain_time_ns);
    assign(to.on_uncertain, from.on_uncertain);
    assign(to.conn_expiry_ns, from.conn_expiry_ns);
    assign(to.congestion, from.congestion);
    assign(to.swift_base_target_ns, from.swift_base_target_ns);
    assign(to.swift_fs_range_ns, from.swift_fs_range_ns);
    assign(to.swift_fs_min_cwnd_milli, from.swift_fs_min_cwnd_milli);
    assign(to.swift_fs_max_cwnd_milli, from.swift_fs_max_cwnd_milli);
    assign(to.swift_ai_milli, from.swift_ai_milli);
    assign(to.swift_beta_milli, from.swift_beta_milli);
    assign(to.swift_max_mdf_milli, from.swift_max_mdf_milli);
    assign(to.swift_min_cwnd_milli, from.swift_min_cwnd_milli);
    assign(to.etcd, from.etcd);
    assign(to.cluster, from.cluster);
    assign(to.etcd_user, from.etcd_user);
    assign(to.etcd_password_file, from.etcd_password_file);
    assign(to.etcd_ca_file, from.etcd_ca_file);
    assign(to.etcd_cert_file, from.etcd_cert_file);
    assign(to.etcd_key_file, from.etcd_key_file);
    assign(to.etcd_lease_ns, from.etcd_lease_ns);
    assign(to.etcd_timeout_ns, from.etcd_timeout_ns);
    assign(to.etcd_publish_mac, from.etcd_publish_mac);
    assign(to.host, from.host);
    assign(to.rx_interrupts, from.rx_interrupts);
    assign(to.on_log, from.on_log);
    assign(to.rx_timestamps, from.rx_timestamps);
    assign(to.tx_checksum_offload, from.tx_checksum_offload);
    assign(to.security, from.security);
    assign(to.key, from.key);
    assign(to.public_keys, from.public_keys);
    assign(to.public_keys_file, from.public_keys_file);
    assign(to.rekey_after_ns, from.rekey_after_ns);
    assign(to.key_log, from.key_log);
    assign(to.core_dumps, from.core_dumps);
}

Config widen(const OldConfig& old) {
    Config config;
    each_common_field(config, old, [](auto& to, const auto& from) { to = from; });
    return config;
}

Result<OldConfig> narrow(Result<Config> config) {
    if (!config) {
        return config.error();
    }
    if (config->expire_after_ns != 0) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.2.0, which has no key 'expire_after': compile it again"};
    }
    if (!config->journal.empty() || !config->multicast.empty() || !config->multicast_b.empty()) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.2.0, which has no keys 'journal' and 'multicast': "
                     "compile it again"};
    }
    if (config->swift_queue_delay_ns != 0) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.2.0, which has no key 'swift_queue_delay': compile it again"};
    }
    if (config->warm_every_ns != Config().warm_every_ns) {
        return Error{
            Error::Kind::configuration,
            "this program was compiled against Bowline 0.2.0, which has no key 'warm_every': compile it again"};
    }
    if (config->host_reads != Config::HostReads::auto_ || config->host_security != Config::HostSecurity::auto_) {
        return Error{Error::Kind::configuration,
                     "this program was compiled against Bowline 0.2.0, which has no keys 'host_reads' and "
                     "'host_security': compile it again"};
    }
    config->congestion = engine::congestion_of(*config);
    config->views = engine::views_of(*config);
    OldConfig old{};
    each_common_field(old, *config, [](auto& to, auto& from) { to = std::move(from); });
    return old;
}

}  // namespace

// In the Itanium C++ ABI, a member function is called like a free one whose first parameter is the object.
Result<OldConfig> load(const std::string& path) asm(
    "_ZN7bowline6ConfigB2v24loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<OldConfig> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6ConfigB2v25parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(OldConfig& self, std::string_view key, std::string_view value) asm(
    "_ZN7bowline6ConfigB2v23setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const OldConfig& self) asm("_ZNK7bowline6ConfigB2v28validateEv");
Result<Engine> start(const OldConfig& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigB2v2E");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const OldConfig& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigB2v2E");
OldPeerStatus status(const Peer& self) asm("_ZNK7bowline4Peer6statusEv");

Result<OldConfig> load(const std::string& path) { return narrow(Config::load(path)); }

Result<OldConfig> parse(std::string_view text, const std::string& source) {
    return narrow(Config::parse(text, source));
}

Result<void> set(OldConfig& self, std::string_view key, std::string_view value) {
    // The fields are swapped, not copied, so that adding thousands of peers one by one takes linear time.
    const auto swap = [](auto& a, auto& b) { std::swap(a, b); };
    Config config;
    each_common_field(config, self, swap);
    const Result<void> done = config.set(key, value);
    config.congestion = engine::congestion_of(config);
    config.views = engine::views_of(config);
    each_common_field(config, self, swap);
    const Result<OldConfig> fits = narrow(std::move(config));
    return fits ? done : fits.error();
}

Result<void> validate(const OldConfig& self) { return widen(self).validate(); }

Result<Engine> start(const OldConfig& config) { return Engine::start(widen(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const OldConfig& wanted) { return self.reload(widen(wanted)); }

OldPeerStatus status(const Peer& self) {
    const PeerStatus now = self.status();
    return {
        now.up,           now.sent,        now.acknowledged,  now.delivered, now.queued_packets, now.in_flight_packets,
        now.packets_sent, now.retransmits, now.acks_received, now.srtt_ns};
}

}  // namespace bowline::abi_v2
