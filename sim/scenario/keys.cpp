#include "sim/scenario/keys.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>

#include "dataplane/pool_shares.hpp"
#include "protocol/near_word.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/shared_keys.hpp"
#include "sim/scenario/lexer.hpp"
#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

namespace {

using protocol::Settings;
using protocol::SwiftSettings;

using protocol::ValueKind;
using protocol::key_units::kSecond;
namespace keys = protocol::keys;

constexpr std::int64_t kDay = 86'400 * kSecond;
/// The capacity of a simulated frame, minus its Ethernet header.
constexpr std::int64_t kMtuMax = 2000;
constexpr std::int64_t kIpAndUdpBytes = 28;
constexpr std::array<std::string_view, 2> kOffOn = {"off", "on"};
constexpr std::array<std::string_view, 3> kHostWords = {"off", "on", "log"};
constexpr std::array<std::string_view, 2> kHostReadsWords = {"in_place", "copy"};
constexpr std::array<std::string_view, 3> kMulticastWords = {"off", "on", "aliased"};
constexpr std::array<std::string_view, 3> kLineBWords = {"off", "on", "vlan"};
constexpr std::array<std::string_view, 6> kUdpWords = {"off",           "on",         "shared",
                                                       "two_addresses", "behind_nat", "published"};
constexpr std::array<std::string_view, 2> kWhenFullWords = {"hold", "gap"};

using Setter = void (*)(NodeSettings& settings, std::int64_t value);

struct Key : protocol::KeyRule {
    Setter set;
    bool is_share = false;  ///< written as a percentage, held in parts per million
};

constexpr Key shared(const protocol::KeyRule& rule, Setter set) { return {rule, set}; }
constexpr Key sim_key(std::string_view name, ValueKind kind, std::int64_t min, std::int64_t max, Setter set) {
    return {{.name = name, .kind = kind, .min = min, .max = max}, set};
}
constexpr Key share_key(std::string_view name, Setter set) {
    return {{.name = name, .kind = ValueKind::number, .max = kAlways}, set, true};
}
constexpr protocol::KeyRule at_most(std::int64_t max, protocol::KeyRule rule) {
    rule.max = max;
    return rule;
}

template <std::uint32_t Settings::*Field>
void set_pkts(NodeSettings& settings, std::int64_t value) {
    settings.config.settings.*Field = static_cast<std::uint32_t>(value);
}
template <Duration Settings::*Field>
void set_duration(NodeSettings& settings, std::int64_t value) {
    settings.config.settings.*Field = Duration::ns(value);
}
template <std::uint32_t SwiftSettings::*Field>
void set_swift(NodeSettings& settings, std::int64_t thousandths) {
    settings.config.settings.swift.*Field = static_cast<std::uint32_t>(thousandths);
}
template <Duration SwiftSettings::*Field>
void set_swift_duration(NodeSettings& settings, std::int64_t ns) {
    settings.config.settings.swift.*Field = Duration::ns(ns);
}
template <std::uint64_t JournalConfig::*Field>
void set_journal(NodeSettings& settings, std::int64_t value) {
    settings.config.journal.*Field = static_cast<std::uint64_t>(value);
}
template <std::uint32_t NodeSettings::*Field>
void set_own(NodeSettings& settings, std::int64_t value) {
    settings.*Field = static_cast<std::uint32_t>(value);
}

// docs/reference/SCENARIOS.md explains them.
constexpr std::array kKeys = {
    shared(keys::kWindow,
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.topic_window_max = settings.config.settings.window_pkts =
                   static_cast<std::uint32_t>(value);
           }),
    shared(keys::kSendQueue, set_pkts<&Settings::send_queue_pkts>),
    shared(keys::kActivePeers,
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.full_windows = static_cast<std::uint16_t>(value);
           }),
    shared(keys::kMessageMax, set_pkts<&Settings::message_max>),
    shared(keys::kAckEvery, set_pkts<&Settings::ack_every_pkts>),
    shared(keys::kAckDelay, set_duration<&Settings::ack_delay>),
    shared(keys::kRtoMin, set_duration<&Settings::rto_min>),
    shared(keys::kRtoMax, set_duration<&Settings::rto_max>),
    shared(keys::kGiveUp, set_duration<&Settings::give_up>),
    shared(keys::kExpireAfter, set_duration<&Settings::expire_after>),
    shared(keys::kHeartbeat, set_duration<&Settings::heartbeat>),
    shared(keys::kSuspectAfter, set_duration<&Settings::suspect_after>),
    shared(keys::kExclusion,
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.settings.exclusion = static_cast<protocol::Exclusion>(value);
           }),
    shared(keys::kRetainTime, set_duration<&Settings::retain_time>),
    shared(keys::kOnUncertain,
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.settings.on_uncertain = static_cast<protocol::OnUncertain>(value);
           }),
    shared(keys::kOnUndelivered, [](NodeSettings& settings,
                                    std::int64_t value) { settings.config.settings.holds_after_report = value != 0; }),
    shared(keys::kConnExpiry, set_duration<&Settings::conn_expiry>),
    shared(keys::kCongestion,
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.settings.congestion = static_cast<protocol::CongestionAlgorithm>(value);
           }),
    shared(keys::kSwiftBaseTarget, set_swift_duration<&SwiftSettings::base_target>),
    shared(keys::kSwiftQueueDelay, set_swift_duration<&SwiftSettings::queue_delay>),
    shared(keys::kSwiftFsRange, set_swift_duration<&SwiftSettings::fs_range>),
    shared(keys::kSwiftFsMinCwnd, set_swift<&SwiftSettings::fs_min_cwnd_milli>),
    shared(keys::kSwiftFsMaxCwnd, set_swift<&SwiftSettings::fs_max_cwnd_milli>),
    shared(keys::kSwiftAi, set_swift<&SwiftSettings::ai_milli>),
    shared(keys::kSwiftBeta, set_swift<&SwiftSettings::beta_milli>),
    shared(keys::kSwiftMaxMdf, set_swift<&SwiftSettings::max_mdf_milli>),
    shared(keys::kSwiftMinCwnd, set_swift<&SwiftSettings::min_cwnd_milli>),
    shared(keys::kPacketPool, set_own<&NodeSettings::packet_pool>),
    shared(keys::kHeldMax, set_own<&NodeSettings::held_max>),
    shared(keys::kRekeyAfter, set_duration<&Settings::rekey_after>),
    shared({.name = "security", .kind = ValueKind::choice, .choices = protocol::kSecurityWords},
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.settings.security = static_cast<protocol::Security>(value);
           }),
    sim_key("rekey_bytes", ValueKind::size, 4096, std::int64_t{1} << 36U,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.settings.rekey_bytes = static_cast<std::uint64_t>(value);
            }),
    shared(at_most(kMtuMax, keys::kMtu),
           [](NodeSettings& settings, std::int64_t value) {
               settings.config.packet_bytes_max = static_cast<std::uint16_t>(value - kIpAndUdpBytes);
           }),

    sim_key("clock_offset", ValueKind::duration, -kDay * 36'500, kDay * 36'500,
            [](NodeSettings& settings, std::int64_t value) { settings.config.clock_offset = Duration::ns(value); }),
    sim_key("initial_seqno", ValueKind::number, 1, INT64_MAX,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.settings.initial_seqno = static_cast<std::uint64_t>(value);
            }),
    sim_key("turn", ValueKind::duration, 1, kSecond,
            [](NodeSettings& settings, std::int64_t value) { settings.config.turn = Duration::ns(value); }),
    sim_key("packet_bytes", ValueKind::size, 256, kMtuMax - kIpAndUdpBytes,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.packet_bytes_max = static_cast<std::uint16_t>(value);
            }),
    Key{{.name = "host", .kind = ValueKind::choice, .choices = kHostWords},
        [](NodeSettings& settings, std::int64_t value) {
            settings.config.host = value != 0;
            settings.config.logs = value == 2;
        }},
    Key{{.name = "host_reads", .kind = ValueKind::choice, .choices = kHostReadsWords},
        [](NodeSettings& settings, std::int64_t value) { settings.config.copies_records = value != 0; }},
    sim_key("log_segments", ValueKind::number, 0, 65536,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.log_segments = static_cast<std::uint32_t>(value);
            }),
    sim_key("glances", ValueKind::number, 0, 255,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.glances = static_cast<std::uint32_t>(value);
            }),
    Key{{.name = "shortcuts", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.short_cuts = value != 0; }},
    Key{{.name = "catch_up", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.catches_up = value != 0; }},
    Key{{.name = "topics", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.knows_topics = value != 0; }},
    Key{{.name = "inquiries", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.inquires = value != 0; }},
    sim_key("keys_wait_from", ValueKind::number, 0, 1 << 21,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.keys_wait_from = static_cast<std::uint32_t>(value);
            }),
    Key{{.name = "journal", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.journal.is_on = value != 0; }},
    sim_key("journal_segment_bytes", ValueKind::size, 256, 1 << 20, set_journal<&JournalConfig::segment_bytes>),
    sim_key("journal_retain_bytes", ValueKind::size, 0, 1 << 30, set_journal<&JournalConfig::retain_bytes>),
    sim_key(
        "journal_retain_age", ValueKind::duration, 0, kDay,
        [](NodeSettings& settings, std::int64_t value) { settings.config.journal.retain_age = Duration::ns(value); }),
    sim_key(
        "journal_write_delay", ValueKind::duration, 0, kDay,
        [](NodeSettings& settings, std::int64_t value) { settings.config.journal.write_delay = Duration::ns(value); }),
    sim_key(
        "journal_sync_delay", ValueKind::duration, 0, kDay,
        [](NodeSettings& settings, std::int64_t value) { settings.config.journal.sync_delay = Duration::ns(value); }),
    Key{{.name = "journal_when_full", .kind = ValueKind::choice, .choices = kWhenFullWords},
        [](NodeSettings& settings, std::int64_t value) { settings.config.journal.skips_when_full = value != 0; }},
    sim_key("journal_replay_rate", ValueKind::size, 0, 1 << 30,
            [](NodeSettings& settings, std::int64_t value) { settings.config.journal.replay_rate = value; }),
    Key{{.name = "multicast", .kind = ValueKind::choice, .choices = kMulticastWords},
        [](NodeSettings& settings, std::int64_t value) {
            settings.config.multicast.a = static_cast<MulticastConfig::A>(value);
        }},
    Key{{.name = "multicast_b", .kind = ValueKind::choice, .choices = kLineBWords},
        [](NodeSettings& settings, std::int64_t value) {
            settings.config.multicast.b = static_cast<MulticastConfig::B>(value);
        }},
    Key{{.name = "multicast_groups", .kind = ValueKind::number, .min = 1, .max = 65536, .power_of_two = true},
        [](NodeSettings& settings, std::int64_t value) {
            settings.config.multicast.groups = static_cast<std::uint32_t>(value);
        }},
    sim_key("multicast_rate", ValueKind::size, 64 << 10, std::int64_t{1} << 34U,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.multicast.rate = static_cast<std::uint64_t>(value);
            }),
    Key{{.name = "ipv6", .kind = ValueKind::choice, .choices = kOffOn},
        [](NodeSettings& settings, std::int64_t value) { settings.config.ipv6 = value != 0; }},
    Key{{.name = "udp", .kind = ValueKind::choice, .choices = kUdpWords},
        [](NodeSettings& settings, std::int64_t value) {
            settings.config.station.udp = static_cast<Station::Udp>(value);
        }},
    sim_key("port", ValueKind::number, 1, 65'000,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.station.port = static_cast<std::uint16_t>(value);
            }),
    sim_key("rx_ring", ValueKind::number, 1, 65536,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.port.rx_ring = static_cast<std::uint32_t>(value);
            }),
    sim_key("tx_ring", ValueKind::number, 1, 65536,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.port.tx_ring = static_cast<std::uint32_t>(value);
            }),
    sim_key("tx_hold", ValueKind::duration, 0, kSecond,
            [](NodeSettings& settings, std::int64_t value) { settings.config.port.tx_hold = Duration::ns(value); }),
    sim_key("card_clock", ValueKind::number, 0, 1,
            [](NodeSettings& settings, std::int64_t value) { settings.config.port.rx_timestamps = value != 0; }),
    sim_key("pool_packets", ValueKind::number, 1, 16'777'216, set_own<&NodeSettings::pool_packets>),
    sim_key("data_packets", ValueKind::number, 1, 16'777'216, set_own<&NodeSettings::data_packets>),
    sim_key("received_packets", ValueKind::number, 4, 16'777'216, set_own<&NodeSettings::received_packets>),
    sim_key("read_limit", ValueKind::number, 1, 65536,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.application.read_limit = static_cast<std::size_t>(value);
            }),
    sim_key("offers", ValueKind::number, 1, 65536,
            [](NodeSettings& settings, std::int64_t value) {
                settings.config.application.offers_max = static_cast<std::uint32_t>(value);
            }),
    share_key("claim",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.claim_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("throw",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.throw_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("collect",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.collect_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("withdraw",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.withdraw_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("send_now",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.send_now_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("reply",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.reply_ppm = static_cast<std::uint32_t>(value);
              }),
    share_key("hold",
              [](NodeSettings& settings, std::int64_t value) {
                  settings.config.application.hold_ppm = static_cast<std::uint32_t>(value);
              }),
    sim_key(
        "hold_for", ValueKind::duration, 0, kDay,
        [](NodeSettings& settings, std::int64_t value) { settings.config.application.hold_for = Duration::ns(value); }),
};

/// Engine keys that do not apply in a simulation, and why.
struct Elsewhere {
    std::string_view name;
    std::string_view why;
};
constexpr std::array kElsewhere = {
    Elsewhere{"name", "a node's name is what `nodes` calls it"},
    Elsewhere{"device", "a simulated node has a simulated device"},
    Elsewhere{"address", "the simulation assigns addresses"},
    Elsewhere{"gateway", "all simulated nodes are on one network"},
    Elsewhere{"peer", "all nodes are each other's peers"},
    Elsewhere{"port", "the simulation assigns ports"},
    Elsewhere{"key", "with `security`, the simulation hands out the keys"},
    Elsewhere{"host_security", "`host=log` beside `security` stands for \"none\", and `host=on` for envelopes"},
    Elsewhere{"vlan", "only line B of multicast can have one, with `multicast_b=vlan`"},
    Elsewhere{"multicast_b_vlan", "`multicast_b=vlan` chooses one"},
    Elsewhere{"multicast_port", "the simulation assigns ports"},
    Elsewhere{"multicast_ttl", "all simulated nodes are on one network"},
    Elsewhere{"mode", "`stall` shows what a dedicated worker does while its application does not poll"},
    Elsewhere{"cpu", "there is no CPU to choose in a simulation"},
    Elsewhere{"integrity", "simulated devices always have checksums"},
    Elsewhere{"hugepages", "a simulation has no hugepages"},
    Elsewhere{"memory", "a simulation has no DPDK memory; `packet_pool` sets the number of packets"},
    Elsewhere{"log_level", "`--trace` prints everything"},
    Elsewhere{"views", "views follow the script, or heartbeats with `detector` after the node names"},
};

const Key* find(std::string_view name) {
    const auto* const found =
        std::find_if(kKeys.begin(), kKeys.end(), [&](const Key& key) { return key.name == name; });
    return found == kKeys.end() ? nullptr : found;
}

std::optional<std::int64_t> read(const Key& key, std::string_view text) {
    return key.is_share ? std::optional<std::int64_t>(parse_share(text)) : key.read(text);
}

std::string allowed(const Key& key) {
    if (key.is_share) {
        return "a share such as 1.5%, up to 100%";
    }
    const auto duration = [](std::int64_t ns) {
        return (ns < 0 ? "-" : "") + protocol::format_duration(Duration::ns(ns < 0 ? -ns : ns));
    };
    const std::string zero = key.zero_allowed ? "0 or " : "";
    switch (key.kind) {
        case ValueKind::number:
            return fmt::format("{}a {}number, {} to {}", zero, key.power_of_two ? "power of two as a " : "whole ",
                               key.min, key.max);
        case ValueKind::size:
            return fmt::format("{}a size such as 1500 or 64KiB, {} to {}", zero,
                               protocol::format_size(static_cast<std::uint64_t>(key.min)),
                               protocol::format_size(static_cast<std::uint64_t>(key.max)));
        case ValueKind::duration:
            return fmt::format("a duration such as 5ms, {} to {}", duration(key.min), duration(key.max));
        case ValueKind::decimal:
            return fmt::format("a number such as 0.5, {} to {}", protocol::format_thousandths(key.min),
                               protocol::format_thousandths(key.max));
        case ValueKind::choice:
            return fmt::format("{} or {}", join(std::vector(key.choices.begin(), key.choices.end() - 1)),
                               key.choices.back());
        case ValueKind::text:
            break;
    }
    return {};
}

std::string unknown(std::string_view name) {
    for (const Elsewhere& elsewhere : kElsewhere) {
        if (elsewhere.name == name) {
            return fmt::format("key '{}' has no meaning in a simulation: {}", name, elsewhere.why);
        }
    }
    const std::vector<std::string_view> names = setting_keys();
    const auto meant = protocol::closest(name, names);
    return fmt::format("unknown key '{}'; {}", name,
                       meant ? fmt::format("did you mean '{}'?", *meant) : fmt::format("known keys: {}", join(names)));
}

}  // namespace

std::optional<std::string> check_setting(std::string_view key, std::string_view value) {
    const Key* const found = find(key);
    if (found == nullptr) {
        return unknown(key);
    }
    const std::optional<std::int64_t> number = read(*found, value);
    if (!number || !found->allows(*number)) {
        return fmt::format("key '{}': must be {}, not '{}'", key, allowed(*found), value);
    }
    return std::nullopt;
}

void apply_setting(NodeSettings& settings, std::string_view key, std::string_view value) {
    const Key* const found = find(key);
    BOWLINE_CHECK(found != nullptr);
    const std::optional<std::int64_t> number = read(*found, value);
    BOWLINE_CHECK(number.has_value());
    found->set(settings, *number);
}

std::optional<std::string> size_node(NodeSettings& settings, std::size_t peers) {
    NodeConfig& config = settings.config;
    const bool exact = settings.pool_packets != 0 && settings.data_packets != 0;
    if (!exact) {
        const dataplane::PoolShares shares = dataplane::share_pool({.peers = static_cast<std::uint32_t>(peers),
                                                                    .window_pkts = config.settings.window_pkts,
                                                                    .send_queue_pkts = config.settings.send_queue_pkts,
                                                                    .held_max = settings.held_max,
                                                                    .pool_pkts = settings.packet_pool});
        if (!shares.fits()) {
            return fmt::format("packet_pool={} is too small for {} peers: at least {} packets are needed",
                               shares.pool_pkts, peers, shares.least_pkts);
        }
        config.settings.window_pkts = shares.window_pkts;
        config.settings.send_queue_pkts = shares.send_queue_pkts;
        config.data_packets_max = shares.data_pkts_max + dataplane::kOwnPackets;
        config.received_packets_max = shares.received_pkts_max + dataplane::kOwnWindow;
        config.topic_packets_max =
            dataplane::topic_share(static_cast<std::uint32_t>(peers), shares.window_pkts, shares.pool_pkts / 2);
        config.pool_packets = shares.pool_pkts + config.port.rx_ring + config.port.tx_ring;
    }
    if (settings.pool_packets != 0) {
        settings.config.pool_packets = settings.pool_packets;
        config.topic_packets_max = std::min(config.topic_packets_max, std::max(settings.pool_packets / 4, 1U));
    }
    if (settings.data_packets != 0) {
        settings.config.data_packets_max = settings.data_packets;
    }
    if (settings.received_packets != 0) {
        settings.config.received_packets_max = settings.received_packets;
    }
    return std::nullopt;
}

std::vector<std::string_view> setting_keys() {
    std::vector<std::string_view> names;
    for (const Key& key : kKeys) {
        names.push_back(key.name);
    }
    return names;
}

}  // namespace bowline::sim
