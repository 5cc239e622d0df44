#include "engine/config/keys.hpp"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "dataplane/host/group_name.hpp"
#include "engine/config/address.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/device.hpp"
#include "engine/config/etcd.hpp"
#include "engine/config/security.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/shared_keys.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::engine {

namespace {

using namespace std::string_view_literals;

using namespace protocol::key_units;
namespace keys = protocol::keys;

constexpr std::array kModes = {"inline"sv, "dedicated"sv};
constexpr std::array kIntegrities = {"auto"sv, "always"sv, "never"sv};
constexpr std::array kAutoOnOff = {"auto"sv, "on"sv, "off"sv};
constexpr std::array kOffOn = {"off"sv, "on"sv};
constexpr std::array kViews = {"static"sv, "external"sv, "etcd"sv, "host"sv, "auto"sv};
constexpr std::array kSecurities = {"auto"sv, "none"sv, "authenticated"sv, "sealed"sv};
constexpr std::array kCongestions = {"fixed"sv, "swift"sv, "auto"sv};
constexpr std::array kAutoOn = {"auto"sv, "on"sv};
constexpr std::array kHostReads = {"auto"sv, "in_place"sv, "copy"sv};
constexpr std::array kHostSecurities = {"auto"sv, "none"sv};
constexpr std::array kWhenFull = {"hold"sv, "gap"sv};
constexpr std::array kLogFormats = {"plain"sv, "json"sv};
constexpr std::array kLogLevels = {"error"sv, "warning"sv, "info"sv, "debug"sv};

bool is_device(std::string_view text) { return !text.empty() && text.find_first_of(" \t\n") == std::string_view::npos; }
bool is_gateway(std::string_view text) { return text.empty() || !parse_gateways(text).empty(); }
bool is_control_socket(std::string_view text) {
    const bool is_path = text.find('/') != std::string_view::npos && text.back() != '/' && text.size() <= 107 &&
                         std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c != '\x7f'; });
    return text == "auto" || text == "none" || is_path;
}
bool is_metrics(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    if (text == "none" || colon == std::string_view::npos) {
        return text == "none";
    }
    const std::optional<std::int64_t> port = protocol::parse_integer(text.substr(colon + 1));
    const std::string_view host = text.substr(0, colon);
    const bool is_v6 = host.starts_with('[') && host.ends_with(']');
    const std::optional<IpAddress> ip = IpAddress::parse(is_v6 ? host.substr(1, host.size() - 2) : host);
    const bool is_address = is_v6 ? ip && ip->is_v6() : Ipv4Address::parse(host).has_value();
    return is_address && port && *port >= 1 && *port <= 65535;
}
bool is_cpu_list(std::string_view text) { return parse_cpu_list(text).has_value(); }
bool is_network(std::string_view text) {
    return text.empty() || !parse_udp_addresses(text).empty() || parse_address_and_port(text).has_value();
}

struct Range {
    std::int64_t min;
    std::int64_t max;
};

constexpr Key text(std::string_view name, Field field, bool (*legal)(std::string_view), std::string_view shape,
                   std::string_view help) {
    return {{.name = name, .kind = ValueKind::text}, field, help, shape, legal};
}
constexpr Key number(std::string_view name, Field field, Range range, std::string_view help) {
    return {{.name = name, .kind = ValueKind::number, .min = range.min, .max = range.max}, field, help};
}
constexpr Key size(std::string_view name, Field field, Range range, std::string_view help) {
    return {{.name = name, .kind = ValueKind::size, .min = range.min, .max = range.max}, field, help};
}
constexpr Key duration(std::string_view name, std::int64_t Config::*field, Range range, std::string_view help) {
    return {{.name = name, .kind = ValueKind::duration, .min = range.min, .max = range.max}, field, help};
}
constexpr Key shared(const protocol::KeyRule& rule, Field field, std::string_view help) { return {rule, field, help}; }
constexpr Key choice(std::string_view name, Field field, std::span<const std::string_view> choices,
                     std::string_view help) {
    return {{.name = name, .kind = ValueKind::choice, .choices = choices}, field, help};
}
constexpr Key or_zero(Key key) {
    key.zero_allowed = true;
    return key;
}
constexpr Key or_auto(Key key) {
    key.zero_is_auto = true;
    return or_zero(key);
}
constexpr Key in_steps_of(std::int64_t unit, Key key) {
    key.unit = unit;
    return key;
}

bool is_host_group(std::string_view text) { return text.empty() || dataplane::host::is_group(text); }
bool is_topic_pattern(std::string_view text) { return protocol::topics::fault_of_pattern(text) == nullptr; }

const std::array kKeys = {
    text("name", &Config::name, is_legal_name, "1 to 63 printable ASCII characters without space",
         "This node's name, by which its peers know it."),
    text("device", &Config::device, is_device, "a device such as 'udp', 'host' or 'af_packet:eth1'",
         "The [device](../operate/DEVICES.md) to run on, such as `udp` for the kernel's sockets, `host` for the "
         "processes of this machine, or `pci:0000:3b:00.0`. `bowline devices` lists what this machine has."),
    text("host", &Config::host, is_host_group, "empty, a name such as 'default', or a folder's path",
         "A group of this machine's processes to join beside `device`. Peers that are in it are reached through shared "
         "memory, and all others through the device."),
    choice("host_reads", &Config::host_reads, kHostReads,
           "Where a handler reads a message from a process on this machine. `in_place`: in the sender's memory, which "
           "is fastest, but the sender could change the message meanwhile; `copy`: in a copy; `auto`: in place if both "
           "have the same user."),
    choice("host_security", &Config::host_security, kHostSecurities,
           "What protects messages between processes on this machine. `auto`: `security`, as with every peer; `none`: "
           "the rights of the group's folder, with each neighbour that says so too."),
    text("address", &Config::address, is_network,
         "an address with the length of its network's prefix such as '10.0.0.1/24' or 'fd00::1/64', or one of each; on "
         "udp also '127.0.0.1' or '127.0.0.1:7728'",
         "This node's address and network: IPv4, [IPv6](../operate/IPV6.md), or both with a comma between. On "
         "[`udp`](../operate/UDP.md) it needs no prefix length, and may be a loopback address, a wildcard (`0.0.0.0`, "
         "`::`) or "
         "left out, which means both wildcards. There `ADDRESS:PORT` or `:PORT` also sets `port`. "
         "On `host` it may be left out: the node is then found by its name, by the others that have no address."),
    text("gateway", &Config::gateway, is_gateway,
         "empty or an address such as '10.0.0.254' or 'fe80::1', or one of each",
         "The router through which peers outside this node's network are reached. It lies in that network, or anywhere "
         "on the link if the address is a /32 or /128. In IPv6 it may be link-local."),
    number("port", &Config::port, {1, 65535}, "This node's UDP port, and that of each peer whose address has none."),
    or_auto(
        shared(keys::kMtu, &Config::mtu,
               "The largest IP packet in bytes; two peers use the smaller of theirs. Above 9216 only on devices that "
               "share memory (memif, ring). `auto`: 9000 on those, the interface's MTU on a kernel interface or a card "
               "shared with one, else 1500 or the card's limit if that is lower.")),
    number("vlan", &Config::vlan, {0, 4094}, "802.1Q id of sent packets, and the only one accepted. 0: untagged."),
    number("peers_max", &Config::peers_max, {0, 32767},
           "Peer capacity, with packets reserved for each, including peers that a reload adds "
           "while the engine runs. A removed peer keeps its slot. 0: the initial peers plus 16, which "
           "share the initial peers' packets; with `views = etcd`, plus 128; with `views = host`, plus 256."),
    choice("security", &Config::security, kSecurities,
           "What protects packets, the same on all nodes. `authenticated`: peers, headers and content are "
           "authenticated; `sealed`: the content is also encrypted. `auto`: sealed if `key` is set, else none."),
    text("key", &Config::key, protocol::is_printable, "empty or a path",
         "The file with this node's secret key, from `bowline key new`. A reload reads it again."),
    text("public_keys_file", &Config::public_keys_file, protocol::is_printable, "empty or a path",
         "A file with a node's name and public key on each line. If it is set, keys in etcd are ignored. A reload "
         "reads it again."),
    shared(keys::kRekeyAfter, &Config::rekey_after_ns,
           "How long a session's keys are used. They also change after 64GiB."),
    text("key_log", &Config::key_log, protocol::is_printable, "empty or a path",
         "For debugging: a file that gets every session's keys, for `bowline capture --key-log`. Whoever reads it can "
         "read and forge this node's traffic."),
    choice("core_dumps", &Config::core_dumps, kAutoOn,
           "`auto`: with security on, the process dumps no core and only root can attach a debugger, since either "
           "would expose keys. `on`: both stay as they are."),
    choice("mode", &Config::mode, kModes,
           "Which thread runs the worker. `inline`: the polling thread, for the lowest latency. `dedicated`: a "
           "separate thread that spins on its own core."),
    number("workers", &Config::workers, {1, 16},
           "Dedicated workers. Each is a spinning thread with a device queue pair and a share of the peers, "
           "which are assigned round-robin."),
    number("cpu", &Config::cpu, {-1, 1023}, "The CPU of the dedicated worker. -1: not pinned."),
    text("cpus", &Config::cpus, is_cpu_list, "empty or CPUs such as '2,4-6', without duplicates",
         "The CPUs of several dedicated workers, in order. Empty: not pinned."),
    duration("idle_sleep", &Config::idle_sleep_ns, {0, 10 * kMs},
             "Dedicated workers that have been idle for a few milliseconds sleep this long at a time; new "
             "work waits up to that long. 0: they spin."),
    duration("warm_every", &Config::warm_every_ns, {0, 1000 * kMs},
             "An inline engine that is polled and idle runs the path of a message dry this often, so that a rare "
             "message finds it in the cache. 0: never."),
    choice("integrity", &Config::integrity, kIntegrities,
           "UDP checksums. `auto`: on, except for shared-memory devices (memif, ring) and between neighbours in a "
           "`host` group."),
    choice("hugepages", &Config::hugepages, kAutoOnOff,
           "Memory from hugepages. `auto`: if any are free; `on`: required; `off`: ordinary pages, which "
           "need no preparation and cost some speed."),
    or_zero(in_steps_of(kMiB, size("memory", &Config::memory_mb, {16 * kMiB, 65536 * kMiB},
                                   "Memory for packets. 0: what the packet pool needs."))),
    shared(keys::kPacketPool, &Config::packet_pool,
           "Packets in the pool that sends and receives. 0: what windows and peers need."),
    choice("log_level", &Config::log_level, kLogLevels, "The minimum level logged to standard error."),
    choice(
        "log_format", &Config::log_format, kLogFormats,
        "Log format. `plain`: text; `json`: one object per line with `time` (UTC), `level`, `node` and `message`, for "
        "log collectors."),
    duration(
        "stall_after", &Config::stall_after_ns, {kUs, kMinute},
        "A turn of the worker's loop that takes longer is counted (`turn_stalls`) and noted in the event log. With "
        "`mode = inline` a turn is the time between two polls."),
    text("control_socket", &Config::control_socket, is_control_socket,
         "auto, none or the path of a Unix socket, with a '/', 107 bytes at most",
         "Where `bowline ctl` reaches this process. `auto`: `bowline node` and programs listen in the "
         "[default folder](../operate/OPERATING.md#reaching-a-node); other commands do not listen. A "
         "path: every engine listens there. `none`: none does."),
    choice("rx_interrupts", &Config::rx_interrupts, kOffOn,
           "Whether a network card wakes a program that waits in inline mode. Otherwise it is polled every "
           "millisecond. Needs vfio-pci and a driver with receive interrupts."),
    choice("rx_timestamps", &Config::rx_timestamps, kAutoOnOff,
           "Whether to use a network card's receive timestamps, if it has them. `auto`: with `congestion = swift`, and "
           "in `bowline ping`."),
    choice("tx_checksum_offload", &Config::tx_checksum_offload, kOffOn,
           "Whether a network card computes the checksums of what it sends. Some drivers (ixgbe, i40e, bnxt) have a "
           "faster path for small packets without it: measure both."),
    choice("telemetry", &Config::telemetry, kOffOn,
           "DPDK's telemetry socket, for `dpdk-telemetry.py -f NAME` (this node's name), with `/bowline/peers` and the "
           "like among its commands."),
    text("metrics", &Config::metrics, is_metrics,
         "none or an address with a port such as '127.0.0.1:9464' or '[::1]:9464'",
         "Where this process serves metrics to Prometheus, by HTTP at `/metrics`. "
         "There is no authentication: use an address that only trusted clients can reach."),
    shared(keys::kWindow, &Config::window,
           "Packets in flight to a peer, and slots in its receive ring. Bandwidth times round "
           "trip, divided by the packet size, is what keeps a link full."),
    shared(keys::kSendQueue, &Config::send_queue,
           "Packets to a peer that may wait for the window; beyond that `send` returns `back_pressured`."),
    shared(keys::kActivePeers, &Config::active_peers,
           "Peers that can have a full window and queue at the same time, with memory allocated at start. Any "
           "further peer gets 4 packets sent or waiting, and 8 received, until another is idle."),
    shared(keys::kMessageMax, &Config::message_max,
           "The largest message. Larger ones are refused by `send`, and from peers."),
    shared(
        keys::kHeldMax, &Config::held_max,
        "Messages that the application may hold (`Message::hold`) after their handler; packets are reserved for them."),
    shared(keys::kAckEvery, &Config::ack_every, "Packets after which an acknowledgement is sent at once."),
    shared(keys::kAckDelay, &Config::ack_delay_ns,
           "The longest that an acknowledgement waits for more packets or for data to ride on."),
    shared(keys::kRtoMin, &Config::rto_min_ns, "The shortest retransmission timeout."),
    shared(keys::kRtoMax, &Config::rto_max_ns,
           "Where backoff of the retransmission timeout ends. If the measured round trip asks for a longer timeout, "
           "that one holds."),
    shared(keys::kGiveUp, &Config::give_up_ns,
           "How long a message stays unacknowledged before it is given up and reported."),
    shared(keys::kExpireAfter, &Config::expire_after_ns,
           "A message that has not left this node by this age is withdrawn and reported as `undelivered`; up to an "
           "eighth sooner if others came just before it. 0: never."),
    shared(keys::kHeartbeat, &Config::heartbeat_ns,
           "Time without sending to a peer before a heartbeat is sent; up to an eighth less with many peers, so that "
           "not all are due at the same time."),
    shared(keys::kSuspectAfter, &Config::suspect_after_ns,
           "How long a peer may be silent before it is probed, and excluded if it does not answer."),
    choice("views", &Config::views, kViews,
           "Who decides which peers are in view. `static`: the configured peers are, while they answer; `external`: "
           "those of the view that the application has installed; `etcd`: as `static`, plus the nodes registered in "
           "etcd; `host`: every process of the `host` group that has no `address`, while it answers; `auto`, which is "
           "what holds unless the key is set: `host` on that device without an `address`, else `static`."),
    text("etcd", &Config::etcd, is_endpoint, "a list of up to 16 endpoints such as 'https://10.0.0.9:2379'",
         "With `views = etcd`: its client URLs, tried in order. An array in a file; separated by commas with `-o`."),
    text("cluster", &Config::cluster, is_cluster_name, "up to 63 printable ASCII characters without space or '/'",
         "With `views = etcd`: nodes with the same value find each other."),
    text("etcd_user", &Config::etcd_user, protocol::is_printable, "empty or a user's name",
         "The user that logs in to etcd. Empty: no login."),
    text("etcd_password_file", &Config::etcd_password_file, protocol::is_printable, "empty or a path",
         "A file whose first line is that user's password. Empty: the environment variable BOWLINE_ETCD_PASSWORD has "
         "it."),
    text("etcd_ca_file", &Config::etcd_ca_file, protocol::is_printable, "empty or a path",
         "The authorities (PEM) that may sign etcd's certificate. Empty: those of the system."),
    text("etcd_cert_file", &Config::etcd_cert_file, protocol::is_printable, "empty or a path",
         "This node's client certificate (PEM), if etcd asks for one."),
    text("etcd_key_file", &Config::etcd_key_file, protocol::is_printable, "empty or a path",
         "That certificate's private key (PEM), without a passphrase."),
    duration("etcd_lease", &Config::etcd_lease_ns, {2000 * kMs, 60 * kMinute},
             "How long a dead node's entry stays in etcd, and the longest time between two checks of the watch. "
             "Failures are detected by `suspect_after`, not by this."),
    duration("etcd_timeout", &Config::etcd_timeout_ns, {100 * kMs, kMinute},
             "How long an endpoint has to answer before the next one is tried."),
    choice("etcd_publish_mac", &Config::etcd_publish_mac, kOffOn,
           "Whether this node's entry has its MAC address, which peers then use instead of ARP. Only if all nodes "
           "share a link."),
    shared(keys::kExclusion, &Config::exclusion,
           "What happens to unacknowledged messages to a peer that leaves the view. `retain`: they wait for "
           "`retain_time` for it to come back, then are delivered exactly once; `discard`: they are reported at once."),
    shared(keys::kRetainTime, &Config::retain_time_ns,
           "How long messages to an excluded peer wait for it before they are reported."),
    shared(keys::kOnUncertain, &Config::on_uncertain,
           "What happens to messages whose delivery is unknown because the peer had to forget this "
           "node: `report` them as uncertain, or `resend` them and risk duplicates."),
    shared(keys::kConnExpiry, &Config::conn_expiry_ns,
           "Connections that carry no message for this long are closed; the next message opens a new one "
           "without delay. 0: never."),
    choice(keys::kCongestion.name, &Config::congestion, kCongestions,
           "How many packets may be in flight to a peer. `fixed`: up to `window`, for links without competing "
           "traffic; `swift`: as many as keep the measured delay at a target, for networks; `auto`, which is what "
           "holds unless the key is set: `swift` on `udp`, else `fixed`."),
    shared(keys::kSwiftBaseTarget, &Config::swift_base_target_ns,
           "With `congestion = swift`: the target round-trip time with many packets in flight. It must exceed "
           "that of the unloaded path; the difference is the allowed queueing delay."),
    or_auto(shared(
        keys::kSwiftQueueDelay, &Config::swift_queue_delay_ns,
        "For paths of unknown length: the target is at least this much above the least round-trip time seen, and "
        "only a delay that lasts counts. `auto`: 25ms on `udp`; elsewhere `swift_base_target` holds alone.")),
    shared(keys::kSwiftFsRange, &Config::swift_fs_range_ns,
           "The maximum added to the target for small windows, so that many flows leave each other room. 0: nothing."),
    shared(keys::kSwiftFsMinCwnd, &Config::swift_fs_min_cwnd_milli,
           "Packets in flight at which all of `swift_fs_range` is added."),
    shared(keys::kSwiftFsMaxCwnd, &Config::swift_fs_max_cwnd_milli,
           "Packets in flight at or above which nothing is added; at least twice `swift_fs_min_cwnd`."),
    shared(keys::kSwiftAi, &Config::swift_ai_milli,
           "Packets by which the window grows in a round trip while the delay is below the target."),
    shared(keys::kSwiftBeta, &Config::swift_beta_milli,
           "Window decrease as a share of the relative excess delay: at 0.8, an excess of 50% cuts it by 40%."),
    shared(keys::kSwiftMaxMdf, &Config::swift_max_mdf_milli,
           "The largest share by which the window shrinks in a round trip; also the decrease on a loss."),
    shared(keys::kSwiftMinCwnd, &Config::swift_min_cwnd_milli,
           "The smallest window in packets. Below 1, one packet is sent every few round trips."),
    text("journal", &Config::journal, protocol::is_printable, "empty or a folder's path",
         "The folder in which the topics that this node publishes are [kept](../operate/JOURNAL.md). It is made if it "
         "is missing, and has one writer at a time. Empty: no journal."),
    text("journal_topics", &Config::journal_topics, is_topic_pattern, "a list of up to 16 patterns such as 'orders.>'",
         "The topics that the journal keeps. Empty: all. An array in a file; separated by commas with `-o`."),
    size("journal_segment_bytes", &Config::journal_segment_bytes, {64 * 1024, 1024 * kMiB},
         "The size of a journal's files, which are deleted whole."),
    or_zero(size("journal_retain_bytes", &Config::journal_retain_bytes, {64 * 1024, kMiB << 30},
                 "A topic's oldest files are deleted while the newer ones hold this much. 0: no limit.")),
    or_zero(duration("journal_retain_age", &Config::journal_retain_age_ns, {1000 * kMs, 60 * kMinute * 1'000'000},
                     "A file is deleted once its newest message is this old. 0: no limit.")),
    choice("journal_when_full", &Config::journal_when_full, kWhenFull,
           "What a topic does while the disk is full or after it has failed. `hold`: it refuses messages rather than "
           "lose one; `gap`: it goes on, and the journal has a gap. A topic that delivers only what is synced holds."),
    or_zero(size("journal_replay_rate", &Config::journal_replay_rate, {64 * 1024, kMiB << 20},
                 "Bytes a second by which the subscribers that read from the journal, all together, gain on their "
                 "publishers. 0: no limit.")),
    text("multicast", &Config::multicast, protocol::is_printable, "empty or groups such as '239.9.0.0/24'",
         "The [multicast](../operate/MULTICAST.md) groups among which topics are spread. Empty: unicast only."),
    text("multicast_b", &Config::multicast_b, protocol::is_printable, "empty or groups such as '239.9.1.0/24'",
         "The groups of line B, on which every first transmission leaves too. Empty: none."),
    number("multicast_b_vlan", &Config::multicast_b_vlan, {0, 4094}, "802.1Q id of line B. 0: as `vlan`."),
    number("multicast_ttl", &Config::multicast_ttl, {1, 255},
           "The time to live or hop limit of packets to a group. 1: they pass no router."),
    or_auto(number("multicast_port", &Config::multicast_port, {1, 65535},
                   "The UDP port of packets to a group, the same on all nodes. `auto`: 7726.")),
    or_auto(size("multicast_rate", &Config::multicast_rate, {64 * 1024, kMiB << 20},
                 "Bytes a second at which a publisher sends to its groups at most. `auto`: a gigabit.")),
};

// Reads a field of any of the Field types as a 64-bit number.
std::int64_t number_of(const Config& config, const Key& key) {
    return std::visit(
        [&](auto member) -> std::int64_t {
            if constexpr (std::is_class_v<std::remove_reference_t<decltype(config.*member)>>) {
                return 0;
            } else {
                return static_cast<std::int64_t>(config.*member) * key.unit;
            }
        },
        key.field);
}

void set_number(Config& config, const Key& key, std::int64_t value) {
    std::visit(
        [&](auto member) {
            using Member = std::remove_reference_t<decltype(config.*member)>;
            if constexpr (!std::is_class_v<Member>) {
                config.*member = static_cast<Member>(value / key.unit);
            }
        },
        key.field);
}

std::string quoted(const Value& value) {
    if (const auto* text = std::get_if<std::string>(&value)) {
        return '\'' + protocol::excerpt(*text) + '\'';
    }
    if (const auto* number = std::get_if<std::int64_t>(&value)) {
        return std::to_string(*number);
    }
    return std::get<bool>(value) ? "true" : "false";
}

std::string must_be(const Key& key, const Value& value) {
    return "must be " + allowed_text(key) + ", not " + quoted(value);
}

// Converts a value to a number, if its format matches the key's kind.
std::optional<std::int64_t> read_number(const Key& key, const Value& value, bool typed) {
    const auto* text = std::get_if<std::string>(&value);
    if (const auto* number = std::get_if<std::int64_t>(&value)) {
        if (key.kind == ValueKind::decimal) {
            return protocol::parse_thousandths(std::to_string(*number));
        }
        // A duration without a unit is ambiguous.
        const bool unitless = key.kind != ValueKind::duration || *number == 0;
        return unitless ? std::optional(*number) : std::nullopt;
    }
    if (text != nullptr && key.zero_is_auto && *text == "auto") {
        return 0;
    }
    return text == nullptr || (typed && key.kind == ValueKind::number) ? std::nullopt : key.read(*text);
}

std::optional<std::string> assign_number(Config& config, const Key& key, const Value& value, bool typed) {
    const std::optional<std::int64_t> number = read_number(key, value, typed);
    if (!number) {
        const bool has_units = key.kind == ValueKind::duration || key.kind == ValueKind::size;
        if (has_units && std::holds_alternative<std::string>(value)) {
            return must_be(key, value) + "; " +
                   std::string(key.kind == ValueKind::size ? protocol::kSizeUnitsHint : protocol::kDurationUnitsHint);
        }
        return must_be(key, value) + (read_number(key, value, false) ? "; remove the quotes" : "");
    }
    if (!key.allows(*number) || *number % key.unit != 0) {
        return must_be(key, value);
    }
    set_number(config, key, *number);
    return std::nullopt;
}

std::optional<std::string> assign_choice(Config& config, const Key& key, const Value& value) {
    // Accept TOML true and false for on and off.
    const auto* flag = std::get_if<bool>(&value);
    const auto* text = std::get_if<std::string>(&value);
    const std::string_view word = flag != nullptr   ? (*flag ? "on"sv : "off"sv)
                                  : text != nullptr ? std::string_view(*text)
                                                    : ""sv;
    const auto found = std::find(key.choices.begin(), key.choices.end(), word);
    if (found == key.choices.end()) {
        std::string wrong = must_be(key, value);
        if (const auto meant = closest(word, key.choices)) {
            wrong += "; did you mean '" + std::string(*meant) + "'?";
        }
        return wrong;
    }
    if (const auto* member = std::get_if<std::string Config::*>(&key.field)) {
        config.*(*member) = *found;
    } else {
        set_number(config, key, found - key.choices.begin());
    }
    return std::nullopt;
}

std::optional<std::string> assign_list(Config& config, const Key& key, std::string_view text) {
    constexpr std::size_t most = 16;
    // A URL with a password in it must not be quoted.
    if (key.name == "etcd" && text.find('@') != std::string_view::npos) {
        return "must not contain credentials; use 'etcd_user' and 'etcd_password_file'";
    }
    std::vector<std::string> list;
    while (!text.empty()) {
        const std::string& element = list.emplace_back(text.substr(0, text.find(',')));
        if (list.size() > most) {
            return "must be " + allowed_text(key) + ", not more";
        }
        if (!key.legal(element)) {
            return must_be(key, element);
        }
        text.remove_prefix(std::min(text.find_first_not_of(' ', element.size() + 1), text.size()));
    }
    config.*std::get<ListField>(key.field) = std::move(list);
    return std::nullopt;
}

std::optional<std::string> assign_text(Config& config, const Key& key, const Value& value) {
    const auto* text = std::get_if<std::string>(&value);
    if (text != nullptr && std::holds_alternative<ListField>(key.field)) {
        return assign_list(config, key, *text);
    }
    if (text == nullptr || !key.legal(*text)) {
        return must_be(key, value);
    }
    if (const auto both = key.name == "address" ? parse_address_and_port(*text) : std::nullopt) {
        config.address = both->address;
        config.port = both->port;
    } else {
        config.*std::get<std::string Config::*>(key.field) = *text;
    }
    return std::nullopt;
}

}  // namespace

std::span<const Key> config_keys() { return kKeys; }

bool is_legal_name(std::string_view name) {
    return !name.empty() && name.size() <= 63 &&
           std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~'; });
}

const Key* find_key(std::string_view name) {
    const auto* const found =
        std::find_if(kKeys.begin(), kKeys.end(), [&](const Key& key) { return key.name == name; });
    return found == kKeys.end() ? nullptr : found;
}

std::optional<std::string> assign(Config& config, const Key& key, const Value& value, bool typed) {
    const auto* const text = std::get_if<std::string>(&value);
    if (text != nullptr && text->find(kSecretKeyPrefix) != std::string::npos) {
        return "must not be a secret key itself; 'key' takes the path of its file";
    }
    switch (key.kind) {
        case ValueKind::text:
            return assign_text(config, key, value);
        case ValueKind::choice:
            return assign_choice(config, key, value);
        default:
            return assign_number(config, key, value, typed);
    }
}

std::string value_text(const Config& config, const Key& key) {
    if (const auto* member = std::get_if<std::string Config::*>(&key.field)) {
        return config.*(*member);
    }
    if (const ListField* const member = std::get_if<ListField>(&key.field)) {
        std::string list;
        for (const std::string& element : config.*(*member)) {
            list.append(list.empty() ? "" : ",").append(element);
        }
        return list;
    }
    // Released programs that ask for `congestion` or `views` do not know `auto`.
    const std::int64_t number = key.name == keys::kCongestion.name ? static_cast<std::int64_t>(congestion_of(config))
                                : key.name == "views"              ? static_cast<std::int64_t>(views_of(config))
                                                                   : number_of(config, key);
    if (key.zero_is_auto && number == 0) {
        return "auto";
    }
    return key.kind == ValueKind::choice ? std::string(key.choices[static_cast<std::size_t>(number)])
                                         : number_text(key.kind, number);
}

std::string allowed_text(const Key& key) {
    if (key.kind == ValueKind::text) {
        return std::string(key.shape);
    }
    if (key.kind == ValueKind::choice) {
        std::string words;
        for (std::size_t i = 0; i < key.choices.size(); ++i) {
            words += i == 0 ? "" : i + 1 == key.choices.size() ? " or " : ", ";
            words += key.choices[i];
        }
        return words;
    }
    std::string text = key.zero_is_auto ? "auto or " : key.zero_allowed ? "0 or " : "";
    text += key.kind == ValueKind::duration
                ? (key.allows(5'000'000) ? "a duration such as '5ms', " : "a duration such as '5s', ")
            : key.kind == ValueKind::size ? "a size such as " +
                                                std::string(key.unit > 1       ? "'128MiB'"
                                                            : key.max < 65'536 ? "1500"
                                                                               : "1500 or '64KiB'") +
                                                ", "
            : key.kind == ValueKind::decimal ? "a number such as 0.5, "
            : key.power_of_two               ? "a power of two, "
                                             : "a whole number, ";
    text += number_text(key.kind, key.min) + " to " + number_text(key.kind, key.max);
    if (key.unit > 1) {
        text += " in steps of " + number_text(key.kind, key.unit);
    }
    return text;
}

std::string configuration_reference() {
    std::string page =
        "# Configuration\n\n"
        "<!-- Written by `bowline keys --markdown`; a test compares the two. -->\n\n"
        "An engine is configured by a TOML file of these keys, or by `-o KEY=VALUE` on the command line, which wins.\n"
        "Durations are a number and its unit (`250ns`, `10us`, `1.5ms`, `2s`, `1min`); sizes are bytes or `64KiB`, "
        "`16MiB`, `1GiB`.\n"
        "An unknown key, a value of the wrong type or out of range is an error that names file, line and key.\n"
        "The file is UTF-8, at most 16 MiB, and has the node's keys above the first `[[peer]]`.\n"
        "It may be a pipe (`--config <(...)`), but a pipe cannot be read again on SIGHUP.\n\n"
        "```toml\n"
        "name = \"a\"\n"
        "device = \"af_packet:eth1\"\n"
        "address = \"10.0.0.1/24\"\n\n"
        "[[peer]]\n"
        "name = \"b\"\n"
        "address = \"10.0.0.2\"\n"
        "# mac = \"02:00:00:00:00:02\"   # without it the peer is found by ARP\n"
        "```\n\n"
        "| key | default | allowed | meaning |\n"
        "|---|---|---|---|\n";
    const Config defaults;
    for (const Key& key : kKeys) {
        const std::string value = value_text(defaults, key);
        page += "| `" + std::string(key.name) + "` | " + (value.empty() ? "" : '`' + value + '`') + " | " +
                allowed_text(key) + " | " + std::string(key.help) + " |\n";
    }
    page +=
        "\nEach `[[peer]]` table has `name`, `address` and, to bypass ARP or neighbour discovery, `mac`.\n"
        "The address is IPv4, IPv6 or a host name, with or without a port: `10.0.0.2`, `[fd00::2]:7728`, `web:7728`.\n"
        "Peers with different ports may share an IP address. On `udp` or in a `host` group, it may also be this "
        "node's.\n"
        "`udp` takes no `gateway`, `vlan`, `etcd_publish_mac` or `mac`; with `host` or etcd it needs an `address` that "
        "is no "
        "wildcard.\n"
        "On the command line a peer is `--peer NAME=ADDRESS[,MAC]` or `-o peer=NAME=ADDRESS[,MAC]`.\n"
        "On `host` without an `address`, a peer has only a name (`--peer NAME`), and need not be listed at all.\n"
        "With [security](../operate/SECURITY.md) a peer also has a `public_key`; on the command line, `-o "
        "public_key=NAME=KEY`.\n";
    return page;
}

}  // namespace bowline::engine
