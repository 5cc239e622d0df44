// The functions that take or return a struct that has grown, such as Config, under the symbols and with the layouts of
// versions 0.1.0 (v1) to 0.5.0 (v5). Only the shared library has them. See "Compatibility" in CONTRIBUTING.md.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/journal.hpp"
#include "bowline/topic.hpp"
#include "engine/config/device.hpp"
#include "engine/config/nodes.hpp"
#include "os/memory_limit.hpp"
#include "protocol/check.hpp"

namespace bowline::released_layouts {

/// Never changes.
struct ConfigV1 {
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

/// Never changes.
struct ConfigV2 : ConfigV1 {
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

/// Never changes.
struct ConfigV3 : ConfigV2 {
    std::int64_t expire_after_ns;
    std::int64_t swift_queue_delay_ns;
    Config::HostReads host_reads;
    Config::HostSecurity host_security;
    std::int64_t warm_every_ns;
    std::string journal;
    std::vector<std::string> journal_topics;
    std::uint32_t journal_segment_bytes;
    std::int64_t journal_retain_bytes;
    std::int64_t journal_retain_age_ns;
    Config::WhenFull journal_when_full;
    std::int64_t journal_replay_rate;
    std::string multicast;
    std::string multicast_b;
    std::uint16_t multicast_b_vlan;
    std::uint16_t multicast_ttl;
    std::uint16_t multicast_port;
    std::int64_t multicast_rate;
    std::shared_ptr<const detail::ConfigOrigin> origin;
};

/// Never changes.
struct OldTopicPermission {
    std::string topics;
    std::vector<std::string> publish;
    std::vector<std::string> subscribe;
};

/// Never changes.
struct ConfigV4 : ConfigV3 {
    Config::Prefault prefault;
    std::string advertise;
    std::vector<std::string> metrics_topics;
    std::vector<OldTopicPermission> permissions;
    Config::ArrivalTimes arrival_times;
    std::vector<std::string> replicas;
    std::vector<std::string> replicas_in_memory;
    std::int64_t failover_after_ns;
    std::uint32_t in_sync_min;
    std::uint32_t replica_keys_max;
};

/// Never changes; version 0.5.0 has it.
struct OldIngestConfig {
    std::string topic;
    std::string format;
    std::vector<std::string> lines;
    std::int64_t wait_ns;
    std::string number;
    std::string count;
    std::string session;
    std::string capture;
    double speed;
    std::uint32_t wait_for;
    std::uint32_t history_bytes;
    std::uint32_t buffer_bytes;
    std::string node;
};

/// Never changes.
struct ConfigV5 : ConfigV3 {
    Config::Prefault prefault;
    std::string advertise;
    std::vector<std::string> metrics_topics;
    std::vector<TopicPermission> permissions;
    Config::ArrivalTimes arrival_times;
    std::vector<std::string> replicas;
    std::vector<std::string> replicas_in_memory;
    std::int64_t failover_after_ns;
    std::uint32_t in_sync_min;
    std::uint32_t replica_keys_max;
    std::int64_t journal_write_delay_ns;
    std::int64_t journal_sync_delay_ns;
    std::string background_cpus;
    std::vector<OldIngestConfig> ingests;
    std::vector<std::string> replica_groups;
    Config::ReplicaPriority replica_priority;
    std::vector<std::string> journal_retain_since_snapshot;
};

/// Never changes; versions 0.1.0 and 0.2.0 have it.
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

template <typename Layout>
auto fields_of_v1(Layout& c) {
    return std::tie(c.name, c.device, c.address, c.gateway, c.port, c.mtu, c.vlan, c.peers, c.peers_max, c.mode,
                    c.workers, c.cpu, c.cpus, c.idle_sleep_ns, c.integrity, c.hugepages, c.memory_mb, c.packet_pool,
                    c.log_level, c.log_format, c.stall_after_ns, c.telemetry, c.metrics, c.control_socket, c.window,
                    c.send_queue, c.active_peers, c.message_max, c.held_max, c.ack_every, c.ack_delay_ns, c.rto_min_ns,
                    c.rto_max_ns, c.give_up_ns, c.heartbeat_ns, c.suspect_after_ns, c.views, c.exclusion,
                    c.retain_time_ns, c.on_uncertain, c.conn_expiry_ns, c.congestion, c.swift_base_target_ns,
                    c.swift_fs_range_ns, c.swift_fs_min_cwnd_milli, c.swift_fs_max_cwnd_milli, c.swift_ai_milli,
                    c.swift_beta_milli, c.swift_max_mdf_milli, c.swift_min_cwnd_milli);
}

template <typename Layout>
auto fields_added_in_v2(Layout& c) {
    return std::tie(c.etcd, c.cluster, c.etcd_user, c.etcd_password_file, c.etcd_ca_file, c.etcd_cert_file,
                    c.etcd_key_file, c.etcd_lease_ns, c.etcd_timeout_ns, c.etcd_publish_mac, c.host, c.rx_interrupts,
                    c.on_log, c.rx_timestamps, c.tx_checksum_offload, c.security, c.key, c.public_keys,
                    c.public_keys_file, c.rekey_after_ns, c.key_log, c.core_dumps);
}

template <typename Layout>
auto fields_added_in_v3(Layout& c) {
    return std::tie(c.expire_after_ns, c.swift_queue_delay_ns, c.host_reads, c.host_security, c.warm_every_ns,
                    c.journal, c.journal_topics, c.journal_segment_bytes, c.journal_retain_bytes,
                    c.journal_retain_age_ns, c.journal_when_full, c.journal_replay_rate, c.multicast, c.multicast_b,
                    c.multicast_b_vlan, c.multicast_ttl, c.multicast_port, c.multicast_rate, c.origin);
}

template <typename Layout>
auto fields_added_in_v4(Layout& c) {
    return std::tie(c.prefault, c.advertise, c.metrics_topics, c.arrival_times, c.replicas, c.replicas_in_memory,
                    c.failover_after_ns, c.in_sync_min, c.replica_keys_max);
}

/// The permissions count as new, because their layout is.
template <typename Layout>
auto fields_added_in_v5(Layout& c) {
    return std::tie(c.permissions, c.journal_write_delay_ns, c.journal_sync_delay_ns, c.background_cpus,
                    c.replica_groups, c.replica_priority, c.journal_retain_since_snapshot);
}

void swap_fields(Config& config, ConfigV2& old) {
    auto first = fields_of_v1(old);
    auto added = fields_added_in_v2(old);
    fields_of_v1(config).swap(first);
    fields_added_in_v2(config).swap(added);
}

void swap_fields(Config& config, ConfigV3& old) {
    swap_fields(config, static_cast<ConfigV2&>(old));
    auto added = fields_added_in_v3(old);
    fields_added_in_v3(config).swap(added);
}

std::vector<TopicPermission> permissions_in(const ConfigV4& old) {
    std::vector<TopicPermission> rules;
    for (const OldTopicPermission& rule : old.permissions) {
        rules.push_back({rule.topics, rule.publish, rule.subscribe});
    }
    return rules;
}

void copy_permissions(const Config& config, ConfigV4& old) {
    old.permissions.clear();
    for (const TopicPermission& rule : config.permissions) {
        old.permissions.push_back({rule.topics, rule.publish, rule.subscribe});
    }
}

/// Except for the permissions, whose layout differs.
void swap_fields(Config& config, ConfigV4& old) {
    swap_fields(config, static_cast<ConfigV3&>(old));
    auto added = fields_added_in_v4(old);
    fields_added_in_v4(config).swap(added);
}

template <typename To, typename From>
std::vector<To> copy_ingests(const std::vector<From>& ingests) {
    std::vector<To> copies;
    copies.reserve(ingests.size());
    for (const From& it : ingests) {
        copies.push_back({it.topic, it.format, it.lines, it.wait_ns, it.number, it.count, it.session, it.capture,
                          it.speed, it.wait_for, it.history_bytes, it.buffer_bytes, it.node});
    }
    return copies;
}

/// Except for the ingests, whose layout differs.
void swap_fields(Config& config, ConfigV5& old) {
    swap_fields(config, static_cast<ConfigV3&>(old));
    auto earlier = fields_added_in_v4(old);
    auto added = fields_added_in_v5(old);
    fields_added_in_v4(config).swap(earlier);
    fields_added_in_v5(config).swap(added);
}

Config from_v1(const ConfigV1& old) {
    Config config;
    fields_of_v1(config) = fields_of_v1(old);
    return config;
}

Config from_v2(const ConfigV2& old) {
    Config config = from_v1(old);
    fields_added_in_v2(config) = fields_added_in_v2(old);
    return config;
}

Config from_v3(const ConfigV3& old) {
    Config config = from_v2(old);
    fields_added_in_v3(config) = fields_added_in_v3(old);
    return config;
}

Config from_v4(const ConfigV4& old) {
    Config config = from_v3(old);
    fields_added_in_v4(config) = fields_added_in_v4(old);
    config.permissions = permissions_in(old);
    return config;
}

Config from_v5(const ConfigV5& old) {
    Config config = from_v3(old);
    fields_added_in_v4(config) = fields_added_in_v4(old);
    fields_added_in_v5(config) = fields_added_in_v5(old);
    config.ingests = copy_ingests<IngestConfig>(old.ingests);
    return config;
}

Error lacking(const std::string& release, const char* feature) {
    return {Error::Kind::configuration, "this program was compiled against Bowline " + release + ", which has no " +
                                            feature + ": compile it again"};
}

/// Refuses the settings that are newer than version 0.5.0. The error names `release`.
Result<void> check_fits_v5(const Config& config, const char* release) {
    if (config.on_undelivered != Config::OnUndelivered::proceed) {
        return lacking(release, "key 'on_undelivered'");
    }
    if (config.rx_descriptors != 0) {
        return lacking(release, "key 'rx_descriptors'");
    }
    if (config.replica_keyed_message_max != Config().replica_keyed_message_max) {
        return lacking(release, "key 'replica_keyed_message_max'");
    }
    if (copy_ingests<IngestConfig>(config.ingests) != config.ingests) {
        return lacking(release, "retransmissions and lists of captures for an ingest");
    }
    return {};
}

/// Refuses the settings that are newer than version 0.4.0. The error names `release`.
Result<void> check_fits_v4(const Config& config, const char* release) {
    const Config usual;
    if (config.journal_write_delay_ns != usual.journal_write_delay_ns ||
        config.journal_sync_delay_ns != usual.journal_sync_delay_ns) {
        return lacking(release, "keys 'journal_write_delay' and 'journal_sync_delay'");
    }
    if (!config.ingests.empty()) {
        return lacking(release, "ingests");
    }
    if (!config.background_cpus.empty()) {
        return lacking(release, "key 'background_cpus'");
    }
    if (!config.replica_groups.empty() || config.replica_priority != usual.replica_priority ||
        !config.journal_retain_since_snapshot.empty()) {
        return lacking(release, "keys 'replica_groups', 'replica_priority' and 'journal_retain_since_snapshot'");
    }
    if (std::ranges::any_of(config.permissions,
                            [](const auto& it) { return !it.submit.empty() || !it.replicate.empty(); })) {
        return lacking(release, "permissions 'submit', 'replicate' and 'services'");
    }
    return check_fits_v5(config, release);
}

/// Refuses the settings that are newer than version 0.3.0. The error names `release`.
Result<void> check_fits_v3(const Config& config, const char* release) {
    if (!config.permissions.empty()) {
        return lacking(release, "permissions");
    }
    if (config.prefault != Config::Prefault::off) {
        return lacking(release, "key 'prefault'");
    }
    if (!config.advertise.empty()) {
        return lacking(release, "key 'advertise'");
    }
    if (!config.metrics_topics.empty()) {
        return lacking(release, "key 'metrics_topics'");
    }
    if (!config.replicas.empty()) {
        return lacking(release, "key 'replicas'");
    }
    if (config.arrival_times != Config::ArrivalTimes::off) {
        return lacking(release, "key 'arrival_times'");
    }
    return check_fits_v4(config, release);
}

/// Refuses the settings that are newer than version 0.2.0. The error names `release`.
Result<void> check_fits_v2(const Config& config, const char* release) {
    if (engine::awaits_node(config)) {
        return lacking(release, "[[node]] tables");
    }
    if (config.expire_after_ns != 0) {
        return lacking(release, "key 'expire_after'");
    }
    if (!config.journal.empty() || !config.multicast.empty() || !config.multicast_b.empty()) {
        return lacking(release, "keys 'journal' and 'multicast'");
    }
    if (config.swift_queue_delay_ns != 0) {
        return lacking(release, "key 'swift_queue_delay'");
    }
    if (config.warm_every_ns != Config().warm_every_ns) {
        return lacking(release, "key 'warm_every'");
    }
    if (config.host_reads != Config::HostReads::auto_ || config.host_security != Config::HostSecurity::auto_) {
        return lacking(release, "keys 'host_reads' and 'host_security'");
    }
    return check_fits_v3(config, release);
}

Result<void> check_fits_v1(const Config& config) {
    if (config.views == Config::Views::etcd || !config.etcd.empty()) {
        return lacking("0.1.0", "keys for etcd");
    }
    if (!config.host.empty()) {
        return lacking("0.1.0", "key 'host'");
    }
    if (config.security > Config::Security::none || !config.key.empty() || !config.public_keys.empty() ||
        !config.public_keys_file.empty()) {
        return lacking("0.1.0", "security");
    }
    return check_fits_v2(config, "0.1.0");
}

/// Copies the fields of version 0.1.0. It resolves the values `auto` that neither version knows.
ConfigV1 v1_part_of(const Config& config) {
    ConfigV1 old{};
    fields_of_v1(old) = fields_of_v1(config);
    old.congestion = engine::congestion_of(config);
    old.views = engine::views_of(config);
    return old;
}

Result<ConfigV1> to_v1(const Result<Config>& config) {
    const Result<void> fits = config ? check_fits_v1(*config) : config.error();
    return fits ? Result<ConfigV1>(v1_part_of(*config)) : fits.error();
}

Result<ConfigV2> to_v2(const Result<Config>& config) {
    BOWLINE_TRY(config ? check_fits_v2(*config, "0.2.0") : config.error());
    ConfigV2 old{};
    static_cast<ConfigV1&>(old) = v1_part_of(*config);
    fields_added_in_v2(old) = fields_added_in_v2(*config);
    return old;
}

Result<ConfigV3> to_v3(Result<Config> config) {
    BOWLINE_TRY(config ? check_fits_v3(*config, "0.3.0") : config.error());
    ConfigV3 old{};
    swap_fields(*config, old);
    return old;
}

Result<ConfigV4> to_v4(Result<Config> config) {
    BOWLINE_TRY(config ? check_fits_v4(*config, "0.4.0") : config.error());
    ConfigV4 old{};
    copy_permissions(*config, old);
    swap_fields(*config, old);
    return old;
}

Result<ConfigV5> to_v5(Result<Config> config) {
    BOWLINE_TRY(config ? check_fits_v5(*config, "0.5.0") : config.error());
    ConfigV5 old{};
    old.ingests = copy_ingests<OldIngestConfig>(config->ingests);
    swap_fields(*config, old);
    return old;
}

}  // namespace

// In the Itanium C++ ABI, a member function is called like a free one whose first parameter is the object.
namespace v1 {

Result<ConfigV1> load(const std::string& path) asm(
    "_ZN7bowline6Config4loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<ConfigV1> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6Config5parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(ConfigV1& self, std::string_view key,
                 std::string_view value) asm("_ZN7bowline6Config3setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const ConfigV1& self) asm("_ZNK7bowline6Config8validateEv");
Result<Engine> start(const ConfigV1& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigE");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const ConfigV1& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigE");

Result<ConfigV1> load(const std::string& path) { return to_v1(Config::load(path)); }

Result<ConfigV1> parse(std::string_view text, const std::string& source) { return to_v1(Config::parse(text, source)); }

Result<void> set(ConfigV1& self, std::string_view key, std::string_view value) {
    // The peers are moved, not copied, so that adding thousands one by one takes linear time.
    std::vector<PeerConfig> peers = std::move(self.peers);
    Config config = from_v1(self);
    config.peers = std::move(peers);
    const Result<void> done = config.set(key, value);
    peers = std::move(config.peers);
    const Result<ConfigV1> changed = done ? to_v1(config) : done.error();
    if (changed) {
        self = *changed;
    }
    self.peers = std::move(peers);
    return changed ? Result<void>() : changed.error();
}

Result<void> validate(const ConfigV1& self) { return from_v1(self).validate(); }

Result<Engine> start(const ConfigV1& config) { return Engine::start(from_v1(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const ConfigV1& wanted) { return self.reload(from_v1(wanted)); }

}  // namespace v1

namespace v2 {

Result<ConfigV2> load(const std::string& path) asm(
    "_ZN7bowline6ConfigB2v24loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<ConfigV2> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6ConfigB2v25parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(ConfigV2& self, std::string_view key, std::string_view value) asm(
    "_ZN7bowline6ConfigB2v23setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const ConfigV2& self) asm("_ZNK7bowline6ConfigB2v28validateEv");
Result<Engine> start(const ConfigV2& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigB2v2E");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const ConfigV2& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigB2v2E");
OldPeerStatus status(const Peer& self) asm("_ZNK7bowline4Peer6statusEv");

Result<ConfigV2> load(const std::string& path) { return to_v2(Config::load(path)); }

Result<ConfigV2> parse(std::string_view text, const std::string& source) { return to_v2(Config::parse(text, source)); }

Result<void> set(ConfigV2& self, std::string_view key, std::string_view value) {
    // The fields are swapped, not copied, so that adding thousands of peers one by one takes linear time.
    Config config;
    swap_fields(config, self);
    const Result<void> done = config.set(key, value);
    config.congestion = engine::congestion_of(config);
    config.views = engine::views_of(config);
    swap_fields(config, self);
    const Result<void> fits = check_fits_v2(config, "0.2.0");
    return fits ? done : fits;
}

Result<void> validate(const ConfigV2& self) { return from_v2(self).validate(); }

Result<Engine> start(const ConfigV2& config) { return Engine::start(from_v2(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const ConfigV2& wanted) { return self.reload(from_v2(wanted)); }

OldPeerStatus status(const Peer& self) {
    const PeerStatus now = self.status();
    return {
        now.up,           now.sent,        now.acknowledged,  now.delivered, now.queued_packets, now.in_flight_packets,
        now.packets_sent, now.retransmits, now.acks_received, now.srtt_ns};
}

}  // namespace v2

namespace v3 {

Result<ConfigV3> load(const std::string& path) asm(
    "_ZN7bowline6ConfigB2v34loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<ConfigV3> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6ConfigB2v35parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(ConfigV3& self, std::string_view key, std::string_view value) asm(
    "_ZN7bowline6ConfigB2v33setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const ConfigV3& self) asm("_ZNK7bowline6ConfigB2v38validateEv");
Result<Engine> start(const ConfigV3& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigB2v3E");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const ConfigV3& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigB2v3E");

Result<ConfigV3> load(const std::string& path) { return to_v3(Config::load(path)); }

Result<ConfigV3> parse(std::string_view text, const std::string& source) { return to_v3(Config::parse(text, source)); }

Result<void> set(ConfigV3& self, std::string_view key, std::string_view value) {
    Config config;
    swap_fields(config, self);
    const Result<void> done = config.set(key, value);
    swap_fields(config, self);
    const Result<void> fits = check_fits_v3(config, "0.3.0");
    return fits ? done : fits;
}

Result<void> validate(const ConfigV3& self) { return from_v3(self).validate(); }

Result<Engine> start(const ConfigV3& config) { return Engine::start(from_v3(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const ConfigV3& wanted) { return self.reload(from_v3(wanted)); }

/// Never changes.
struct OldPublishOptions {
    std::size_t history_bytes;
    std::vector<std::string> hold_for;
    bool hold_for_all;
    std::chrono::nanoseconds hold_limit;
    std::uint32_t keys_max;
    std::uint32_t keyed_message_max;
    std::uint32_t subscribers_max;
    Deliver deliver;
};

/// Never changes.
struct OldSubscribeOptions {
    From from;
    Behind when_behind;
    std::vector<TopicPosition> positions;
    std::chrono::system_clock::time_point since;
};

Result<Publisher> publish(Engine& self, std::string_view name, const OldPublishOptions& options) asm(
    "_ZN7bowline6Engine7publishESt17basic_string_viewIcSt11char_traitsIcEERKNS_14PublishOptionsE");
Result<Subscription> subscribe(Engine& self, std::string_view pattern, const OldSubscribeOptions& options) asm(
    "_ZN7bowline6Engine9subscribeESt17basic_string_viewIcSt11char_traitsIcEERKNS_16SubscribeOptionsE");

Result<Publisher> publish(Engine& self, std::string_view name, const OldPublishOptions& options) try {
    return self.publish(name, {options.history_bytes, options.hold_for, options.hold_for_all, options.hold_limit,
                               options.keys_max, options.keyed_message_max, options.subscribers_max, options.deliver});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<Subscription> subscribe(Engine& self, std::string_view pattern, const OldSubscribeOptions& options) try {
    return self.subscribe(pattern, {options.from, options.when_behind, options.positions, options.since});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

/// Never changes.
struct OldJournalEntry {
    JournalEntry::Kind kind;
    JournalEntry::Cause cause;
    std::uint64_t number;
    std::uint64_t last;
    std::uint64_t epoch;
    std::chrono::system_clock::time_point time;
    std::optional<std::uint64_t> key;
    std::span<const std::byte> bytes;
    std::string_view file;
};

Result<OldJournalEntry> next(JournalReader& self, std::chrono::nanoseconds timeout) asm(
    "_ZN7bowline13JournalReader4nextENSt6chrono8durationIlSt5ratioILl1ELl1000000000EEEE");
const char* cause_name(JournalEntry::Cause cause) asm("_ZN7bowline9to_stringENS_12JournalEntry5CauseE");

Result<OldJournalEntry> next(JournalReader& self, std::chrono::nanoseconds timeout) try {
    const Result<JournalEntry> it = self.next(timeout);
    BOWLINE_TRY(it);
    return OldJournalEntry{it->kind, it->cause, it->number, it->last, it->epoch,
                           it->time, it->key,   it->bytes,  it->file};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const char* cause_name(JournalEntry::Cause cause) { return to_string(cause); }

}  // namespace v3

namespace v4 {

Result<ConfigV4> load(const std::string& path) asm(
    "_ZN7bowline6ConfigB2v44loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<ConfigV4> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6ConfigB2v45parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(ConfigV4& self, std::string_view key, std::string_view value) asm(
    "_ZN7bowline6ConfigB2v43setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const ConfigV4& self) asm("_ZNK7bowline6ConfigB2v48validateEv");
Result<Engine> start(const ConfigV4& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigB2v4E");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const ConfigV4& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigB2v4E");
Result<Engine> start_with(const ConfigV4& config, const StartOptions& options) asm(
    "_ZN7bowline6Engine10start_withERKNS_6ConfigB2v4ERKNS_12StartOptionsE");
void log_line(const Engine& self, Config::LogLevel level, std::string_view line) asm(
    "_ZNK7bowline6Engine3logENS_6ConfigB2v48LogLevelESt17basic_string_viewIcSt11char_traitsIcEE");

Result<ConfigV4> load(const std::string& path) { return to_v4(Config::load(path)); }

Result<ConfigV4> parse(std::string_view text, const std::string& source) { return to_v4(Config::parse(text, source)); }

Result<void> set(ConfigV4& self, std::string_view key, std::string_view value) {
    Config config;
    config.permissions = permissions_in(self);
    swap_fields(config, self);
    const Result<void> done = config.set(key, value);
    swap_fields(config, self);
    const Result<void> fits = check_fits_v4(config, "0.4.0");
    if (fits) {
        copy_permissions(config, self);
    }
    return fits ? done : fits;
}

Result<void> validate(const ConfigV4& self) { return from_v4(self).validate(); }

Result<Engine> start(const ConfigV4& config) { return Engine::start(from_v4(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const ConfigV4& wanted) { return self.reload(from_v4(wanted)); }

Result<Engine> start_with(const ConfigV4& config, const StartOptions& options) {
    return Engine::start_with(from_v4(config), options);
}

void log_line(const Engine& self, Config::LogLevel level, std::string_view line) { self.log(level, line); }

/// Never changes.
struct OldPublishOptions {
    std::size_t history_bytes;
    std::vector<std::string> hold_for;
    bool hold_for_all;
    std::chrono::nanoseconds hold_limit;
    std::uint32_t keys_max;
    std::uint32_t keyed_message_max;
    std::uint32_t subscribers_max;
    Deliver deliver;
    bool timestamps;
    bool restore_latest;
    bool submit;
};

Result<Publisher> publish(Engine& self, std::string_view name, const OldPublishOptions& options) asm(
    "_ZN7bowline6Engine7publishESt17basic_string_viewIcSt11char_traitsIcEERKNS_14PublishOptionsB2v2E");

Result<Publisher> publish(Engine& self, std::string_view name, const OldPublishOptions& options) try {
    return self.publish(name, {options.history_bytes, options.hold_for, options.hold_for_all, options.hold_limit,
                               options.keys_max, options.keyed_message_max, options.subscribers_max, options.deliver,
                               options.timestamps, options.restore_latest, options.submit});
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

/// Never changes.
struct OldSubmitterStatus {
    std::uint64_t first;
    std::uint64_t committed;
    Peer leader;
};

OldSubmitterStatus submitter_status(const Publisher& self) asm("_ZNK7bowline9Publisher16submitter_statusEv");

OldSubmitterStatus submitter_status(const Publisher& self) {
    const SubmitterStatus now = self.submitter_status();
    return {now.first, now.committed, now.leader};
}

}  // namespace v4

namespace v5 {

Result<ConfigV5> load(const std::string& path) asm(
    "_ZN7bowline6ConfigB2v54loadERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
Result<ConfigV5> parse(std::string_view text, const std::string& source) asm(
    "_ZN7bowline6ConfigB2v55parseESt17basic_string_viewIcSt11char_traitsIcEERKNSt7__cxx1112basic_stringIcS3_SaIcEEE");
Result<void> set(ConfigV5& self, std::string_view key, std::string_view value) asm(
    "_ZN7bowline6ConfigB2v53setESt17basic_string_viewIcSt11char_traitsIcEES4_");
Result<void> validate(const ConfigV5& self) asm("_ZNK7bowline6ConfigB2v58validateEv");
Result<Engine> start(const ConfigV5& config) asm("_ZN7bowline6Engine5startERKNS_6ConfigB2v5E");
Result<std::vector<ConfigChange>> reload(Engine& self,
                                         const ConfigV5& wanted) asm("_ZN7bowline6Engine6reloadERKNS_6ConfigB2v5E");
Result<Engine> start_with(const ConfigV5& config, const StartOptions& options) asm(
    "_ZN7bowline6Engine10start_withERKNS_6ConfigB2v5ERKNS_12StartOptionsE");
void log_line(const Engine& self, Config::LogLevel level, std::string_view line) asm(
    "_ZNK7bowline6Engine3logENS_6ConfigB2v58LogLevelESt17basic_string_viewIcSt11char_traitsIcEE");

Result<ConfigV5> load(const std::string& path) { return to_v5(Config::load(path)); }

Result<ConfigV5> parse(std::string_view text, const std::string& source) { return to_v5(Config::parse(text, source)); }

Result<void> set(ConfigV5& self, std::string_view key, std::string_view value) {
    Config config;
    config.ingests = copy_ingests<IngestConfig>(self.ingests);
    swap_fields(config, self);
    const Result<void> done = config.set(key, value);
    swap_fields(config, self);
    const Result<void> fits = check_fits_v5(config, "0.5.0");
    if (fits) {
        self.ingests = copy_ingests<OldIngestConfig>(config.ingests);
    }
    return fits ? done : fits;
}

Result<void> validate(const ConfigV5& self) { return from_v5(self).validate(); }

Result<Engine> start(const ConfigV5& config) { return Engine::start(from_v5(config)); }

Result<std::vector<ConfigChange>> reload(Engine& self, const ConfigV5& wanted) { return self.reload(from_v5(wanted)); }

Result<Engine> start_with(const ConfigV5& config, const StartOptions& options) {
    return Engine::start_with(from_v5(config), options);
}

void log_line(const Engine& self, Config::LogLevel level, std::string_view line) { self.log(level, line); }

}  // namespace v5
}  // namespace bowline::released_layouts
