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
#include "engine/config/ingest.hpp"
#include "engine/config/replicas.hpp"
#include "engine/config/security.hpp"
#include "engine/config/spelling.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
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
constexpr std::array kReplicaPriorities = {"normal"sv, "low"sv, "observer"sv};
constexpr std::array kViews = {"static"sv, "external"sv, "etcd"sv, "host"sv, "auto"sv};
constexpr std::array kSecurities = {"auto"sv, "none"sv, "authenticated"sv, "sealed"sv};
constexpr std::array kAutoOn = {"auto"sv, "on"sv};
constexpr std::array kHostReads = {"auto"sv, "in_place"sv, "copy"sv};
constexpr std::array kHostSecurities = {"auto"sv, "none"sv};
constexpr std::array kWhenFull = {"hold"sv, "gap"sv};
constexpr std::array kLogFormats = {"plain"sv, "json"sv};
constexpr std::array kLogLevels = {"error"sv, "warning"sv, "info"sv, "debug"sv};

bool is_device(std::string_view text) { return !text.empty() && text.find_first_of(" \t\n") == std::string_view::npos; }
bool is_gateway(std::string_view text) { return text.empty() || !parse_gateways(text).empty(); }
bool is_control_socket(std::string_view text) {
    const bool is_path = text.contains('/') && text.back() != '/' && text.size() <= 107 &&
                         std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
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
bool is_advertised(std::string_view text) {
    const std::optional<PeerAddress> address = parse_peer_address(text);
    return text.empty() ||
           (address && (!address->host.empty() || is_unicast(address->ip) || address->ip.is_loopback()));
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
         "This node's name, by which its peers know it. If the file has [`[[node]]` "
         "tables](#several-nodes-in-one-file), it selects one of them."),
    text("device", &Config::device, is_device, "a device such as 'udp', 'host' or 'af_packet:eth1'",
         "The [device](../operate/DEVICES.md) to run on, such as `udp` for the kernel's sockets, `host` for the "
         "processes of this machine, or `pci:0000:3b:00.0`. `bowline devices` lists what this machine has."),
    text("host", &Config::host, is_host_group, "empty, a name such as 'default', or a folder's path",
         "A host group to join in addition to `device`. Peers in the host group are reached through shared memory, and "
         "all other peers through the device."),
    choice("host_reads", &Config::host_reads, kHostReads,
           "Where a handler reads a message from a local peer. `in_place`: in the sender's memory. This is fastest, "
           "but the sender could change the message while it is being read. `copy`: in a copy. `auto`: in place if "
           "both processes run as the same user and `arrival_times` is off, otherwise in a copy."),
    choice("host_security", &Config::host_security, kHostSecurities,
           "How messages between local peers are protected. `auto`: the setting `security` applies, as it does to "
           "every other peer. `none`: only by the permissions of the host group's directory, if the local peer also "
           "sets `none`."),
    text("address", &Config::address, is_network,
         "an address with the length of its network's prefix such as '10.0.0.1/24' or 'fd00::1/64', or one of each; on "
         "udp also '127.0.0.1' or '127.0.0.1:7728'",
         "This node's address and prefix length: IPv4, [IPv6](../operate/IPV6.md), or both separated by a comma. On "
         "[`udp`](../operate/UDP.md), the prefix length is optional, and the address can be a loopback address or a "
         "wildcard (`0.0.0.0`, `::`). Omitting it on `udp` selects both wildcards, and `ADDRESS:PORT` or `:PORT` also "
         "sets `port`. On `host`, the address is optional: nodes without an address find each other by name."),
    text("gateway", &Config::gateway, is_gateway,
         "empty or an address such as '10.0.0.254' or 'fe80::1', or one of each",
         "The router through which peers outside this node's network are reached. It must be in this node's network, "
         "or anywhere on the link if `address` is a /32 or /128. An IPv6 gateway can be link-local."),
    number("port", &Config::port, {1, 65535},
           "This node's UDP port. It is also used for each peer whose address does not include a port."),
    text("advertise", &Config::advertise, is_advertised,
         "empty, or a unicast address or host name with an optional port, such as '10.0.0.5:9001'",
         "Where peers reach this node if that differs from `address` and `port`, as in a "
         "[container](../operate/CONTAINERS.md) with a published port. It is used in etcd and in place of a "
         "`[[node]]`'s `address`. This node and its peers then recognize each other by name or encryption key, "
         "whatever source address a NAT gives their packets. Empty: this node's address is not translated."),
    or_auto(shared(keys::kMtu, &Config::mtu,
                   "The maximum IP packet size in bytes. Two peers use the smaller of their values. Only shared-memory "
                   "devices (memif, ring) allow more than 9216. `auto` selects 9000 on those devices, and the "
                   "interface's MTU on a kernel interface or a NIC that is shared with the kernel. On `udp` it "
                   "selects the smallest MTU of the interfaces and routes that the node uses. Elsewhere it "
                   "selects 1500, or the NIC's limit if that is lower.")),
    number("vlan", &Config::vlan, {0, 4094},
           "The 802.1Q VLAN id of outgoing packets. Incoming packets must have the same id. 0: untagged."),
    number("peers_max", &Config::peers_max, {0, 32767},
           "The maximum number of peers at one time, including those that are added later. Packet buffers are "
           "reserved for each, and a departed peer's slot is reused. 0: the initial peers plus 16 extra slots, which "
           "share "
           "the initial peers' buffers. There are 128 extra slots with `views = etcd`, and 256 with `views = host`."),
    choice(
        "security", &Config::security, kSecurities,
        "How packets are protected. All nodes must use the same value. `authenticated`: peers, headers and content are "
        "authenticated. `sealed`: the content is also encrypted. `auto`: `sealed` if `key` is set, otherwise `none`."),
    text("key", &Config::key, protocol::is_printable, "empty or a path",
         "The file that contains this node's secret key, as created by `bowline key new`. A reload reads the file "
         "again."),
    text("public_keys_file", &Config::public_keys_file, protocol::is_printable, "empty or a path",
         "A file with a node's name and public key on each line. If this is set, public keys in etcd are ignored. A "
         "reload reads the file again."),
    shared(keys::kRekeyAfter, &Config::rekey_after_ns,
           "How long a session's encryption keys are used. They are also replaced after 64GiB of traffic."),
    text("key_log", &Config::key_log, protocol::is_printable, "empty or a path",
         "For debugging: a file to which the engine writes every session's encryption keys, for `bowline capture "
         "--key-log`. Anyone who can read this file can decrypt and forge this node's traffic."),
    choice("core_dumps", &Config::core_dumps, kAutoOn,
           "Whether the process may dump core when security is on. `auto`: core dumps are disabled and only root can "
           "attach a debugger, because either would expose encryption keys. `on`: the engine restricts neither."),
    choice("mode", &Config::mode, kModes,
           "Which thread runs the worker. `inline`: the polling thread, for the lowest latency. `dedicated`: a "
           "separate thread that spins on its own core."),
    number("workers", &Config::workers, {1, 16},
           "The number of workers in dedicated mode. Each worker is a spinning thread with its own device queue pair. "
           "Peers are assigned to the workers round-robin."),
    number("cpu", &Config::cpu, {-1, 1023}, "The CPU to which the dedicated worker is pinned. -1: not pinned."),
    text("cpus", &Config::cpus, is_cpu_list, "empty or CPUs such as '2,4-6', without duplicates",
         "The CPUs to which several dedicated workers are pinned, in order. Empty: not pinned."),
    text("background_cpus", &Config::background_cpus, is_cpu_list, "empty or CPUs such as '0,2-3', without duplicates",
         "The CPUs on which the engine's other threads run, such as those for the journal and for handshakes. Name "
         "CPUs on which nothing polls. Empty: the CPUs of the thread that starts the engine."),
    duration("idle_sleep", &Config::idle_sleep_ns, {0, 10 * kMs},
             "How long a dedicated worker sleeps at a time once it has been idle for a few milliseconds. New work can "
             "be delayed by up to this long. 0: workers always spin."),
    duration("warm_every", &Config::warm_every_ns, {0, 1000 * kMs},
             "How often an idle inline engine makes a dry run of a message's path while you poll it. This keeps the "
             "code and data in the CPU cache, so that an occasional message is still fast. 0: never."),
    choice("prefault", &Config::prefault, kOffOn,
           "`on`: all memory of the message path is touched before it is used, and none is given back, so that your "
           "thread takes no page fault. The engine's other threads then poll instead of being woken. This costs memory "
           "and start-up time; see [lowest latency](../operate/TUNING.md#lowest-latency)."),
    choice("integrity", &Config::integrity, kIntegrities,
           "When UDP checksums are used. `auto`: always, except on shared-memory devices (memif, ring) and between "
           "local peers in a host group."),
    choice("hugepages", &Config::hugepages, kAutoOnOff,
           "Whether memory comes from huge pages. `auto`: use them if any are free. `on`: require them. `off`: use "
           "ordinary pages, which need no preparation but are somewhat slower."),
    or_zero(in_steps_of(kMiB, size("memory", &Config::memory_mb, {16 * kMiB, 65536 * kMiB},
                                   "The amount of memory for packet buffers. 0: as much as the packet pool needs."))),
    shared(keys::kPacketPool, &Config::packet_pool,
           "The number of packet buffers in the pool that is used for sending and receiving. 0: as many as the windows "
           "and peers need."),
    choice("log_level", &Config::log_level, kLogLevels,
           "The lowest severity that is written to the diagnostic log on standard error."),
    choice("log_format", &Config::log_format, kLogFormats,
           "The format of the diagnostic log. `plain`: text. `json`: one object per line with `time` (UTC), `level`, "
           "`node` and `message`, for log collectors."),
    duration("stall_after", &Config::stall_after_ns, {kUs, kMinute},
             "An iteration of the worker's loop that takes longer than this is counted in `turn_stalls` and recorded "
             "in the event log. With `mode = inline`, an iteration is the time between two polls."),
    text("control_socket", &Config::control_socket, is_control_socket,
         "auto, none or the path of a Unix socket, with a '/', 107 bytes at most",
         "The socket through which `bowline ctl` reaches this process. `auto`: `bowline node` and programs that use "
         "the library listen in the [default directory](../operate/OPERATING.md#reaching-a-node), and other "
         "subcommands do not listen. A path: the engine listens there, in any subcommand or program. `none`: the "
         "engine does not listen."),
    shared({.name = "rx_descriptors",
            .kind = ValueKind::number,
            .min = 256,
            .max = 262144,
            .zero_allowed = true,
            .power_of_two = true},
           &Config::rx_descriptors,
           "How many packets a receive queue of the device holds while the node does not poll. 0: 2048, or up to 32768 "
           "on a node with live ingests; see [room for a burst](../operate/DEVICES.md#room-for-a-burst)."),
    choice("rx_interrupts", &Config::rx_interrupts, kOffOn,
           "Whether the NIC's interrupt wakes a program that waits in inline mode. If not, the NIC is polled every "
           "millisecond. `on` requires vfio-pci and a driver that supports receive interrupts."),
    choice("rx_timestamps", &Config::rx_timestamps, kAutoOnOff,
           "Whether to use the NIC's receive timestamps, if it provides them. `auto`: use them with `congestion = "
           "swift`, with `arrival_times = on`, and in `bowline ping`."),
    choice("arrival_times", &Config::arrival_times, kOffOn,
           "`on`: the engine records when each message arrives, by the NIC's clock if it has one. "
           "`Message::arrival_time` returns that time; see [arrival times](../learn/API.md#arrival-times)."),
    choice("tx_checksum_offload", &Config::tx_checksum_offload, kOffOn,
           "Whether the NIC computes the checksums of outgoing packets. Some drivers (ixgbe, i40e, bnxt) have a faster "
           "path for small packets when this is off, so measure both values."),
    choice("telemetry", &Config::telemetry, kOffOn,
           "Whether to open DPDK's telemetry socket. Connect with `dpdk-telemetry.py -f NAME`, where NAME is this "
           "node's name, and use commands such as `/bowline/peers`."),
    text("metrics", &Config::metrics, is_metrics,
         "none or an address with a port such as '127.0.0.1:9464' or '[::1]:9464'",
         "Where this process serves metrics to Prometheus, by HTTP at `/metrics`. "
         "There is no authentication: use an address that only trusted clients can reach."),
    text("metrics_topics", &Config::metrics_topics, is_topic_pattern, "a list of up to 16 patterns such as 'orders.>'",
         "The topics that always have metrics of their own. Other topics have them only within "
         "[limits](../operate/MONITORING.md#many-topics). `>` removes the limits. Write an array in a file, or a "
         "comma-separated list with `-o`."),
    shared(keys::kWindow, &Config::window,
           "The maximum number of packets in flight to a peer, and the number of slots in each peer's receive ring. To "
           "keep a link full, you need the bandwidth times the round-trip time, divided by the packet size."),
    shared(keys::kSendQueue, &Config::send_queue,
           "The number of packets per peer that may wait for room in the window. When this queue is full, `send` "
           "returns `back_pressured`."),
    shared(keys::kActivePeers, &Config::active_peers,
           "The number of peers that can use a full window and send queue at the same time. Their memory is allocated "
           "at startup. Any further peer is limited to 4 packets in flight or queued and 8 received, until another "
           "peer becomes idle."),
    shared(keys::kMessageMax, &Config::message_max,
           "The maximum message size. `send` rejects larger messages, and the engine does not accept them from peers."),
    shared(keys::kHeldMax, &Config::held_max,
           "The number of messages that the application may retain with `Message::hold` after their handler has "
           "returned. Packet buffers are reserved for them."),
    shared(keys::kAckEvery, &Config::ack_every,
           "The number of received packets after which an acknowledgement is sent immediately."),
    shared(keys::kAckDelay, &Config::ack_delay_ns,
           "The longest time for which an acknowledgement is delayed, so that it can cover more packets or be sent "
           "together with data."),
    shared(keys::kRtoMin, &Config::rto_min_ns, "The shortest retransmission timeout."),
    shared(keys::kRtoMax, &Config::rto_max_ns,
           "The limit for backoff of the retransmission timeout. If the measured round-trip time requires a longer "
           "timeout, the longer timeout is used."),
    shared(keys::kGiveUp, &Config::give_up_ns,
           "How long a message may stay unacknowledged before the engine gives up and reports it."),
    shared(keys::kExpireAfter, &Config::expire_after_ns,
           "A message that has not been transmitted by this age is withdrawn and reported as `undelivered`. It can "
           "expire up to an eighth sooner if other messages were queued just before it. 0: never."),
    shared(keys::kHeartbeat, &Config::heartbeat_ns,
           "A heartbeat is sent to a peer when nothing has been sent to it for this long. With many peers, the "
           "interval is up to an eighth shorter, so that the heartbeats are not all due at the same time."),
    shared(keys::kSuspectAfter, &Config::suspect_after_ns,
           "How long a peer may be silent before it is probed. A peer that does not answer the probes is excluded."),
    choice(
        "views", &Config::views, kViews,
        "Which peers are in the view. `static`: the configured peers, while they respond. `external`: the peers in the "
        "view that the application has installed. `etcd`: like `static`, plus the nodes that are registered in etcd. "
        "`host`: every process in the host group that has no `address`, while it responds. `auto` applies unless you "
        "set a value: it selects `host` on the device `host` without an `address`, and `static` otherwise."),
    text("etcd", &Config::etcd, is_endpoint, "a list of up to 16 endpoints such as 'https://10.0.0.9:2379'",
         "With `views = etcd`: the client URLs of etcd, which are tried in order. Write an array in a file, or a "
         "comma-separated list with `-o`."),
    text("cluster", &Config::cluster, is_cluster_name, "up to 63 printable ASCII characters without space or '/'",
         "With `views = etcd`: the name of the cluster. Nodes with the same value find each other."),
    text("etcd_user", &Config::etcd_user, protocol::is_printable, "empty or a user's name",
         "The user that logs in to etcd. Empty: no login."),
    text("etcd_password_file", &Config::etcd_password_file, protocol::is_printable, "empty or a path",
         "A file whose first line is the password of `etcd_user`. Empty: the password is read from the environment "
         "variable BOWLINE_ETCD_PASSWORD."),
    text("etcd_ca_file", &Config::etcd_ca_file, protocol::is_printable, "empty or a path",
         "The certificate authorities (PEM) that may sign etcd's certificate. Empty: the system's authorities."),
    text("etcd_cert_file", &Config::etcd_cert_file, protocol::is_printable, "empty or a path",
         "This node's client certificate (PEM), if etcd asks for one."),
    text("etcd_key_file", &Config::etcd_key_file, protocol::is_printable, "empty or a path",
         "The private key (PEM) for `etcd_cert_file`. It must not have a passphrase."),
    duration("etcd_lease", &Config::etcd_lease_ns, {2000 * kMs, 60 * kMinute},
             "How long a dead node's entry stays in etcd. This is also the longest time between two checks that the "
             "etcd watch still works. It does not affect failure detection, which uses `suspect_after`."),
    duration("etcd_timeout", &Config::etcd_timeout_ns, {100 * kMs, kMinute},
             "How long an etcd endpoint has to respond before the next one is tried."),
    choice("etcd_publish_mac", &Config::etcd_publish_mac, kOffOn,
           "Whether this node's entry in etcd includes its MAC address, which peers then use instead of ARP. Turn this "
           "on only if all nodes are on the same link."),
    shared(
        keys::kExclusion, &Config::exclusion,
        "What happens to unacknowledged messages when their peer leaves the view. `retain`: they are kept for "
        "`retain_time`, and are delivered exactly once if the peer returns. `discard`: they are reported immediately."),
    shared(keys::kRetainTime, &Config::retain_time_ns,
           "How long messages to an excluded peer are kept in case the peer returns. After that, they are reported."),
    shared(keys::kOnUncertain, &Config::on_uncertain,
           "What happens to messages whose delivery is unknown because the peer had to forget this "
           "node: `report` them as uncertain, or `resend` them and risk duplicates."),
    shared(keys::kOnUndelivered, &Config::on_undelivered,
           "What happens to later messages once messages to a peer have been given up. `proceed`: they are sent. "
           "`hold`: they are rejected or reported until the program has polled the report, so that it can send them "
           "all again in order."),
    shared(keys::kConnExpiry, &Config::conn_expiry_ns,
           "Connections that carry no message for this long are closed; the next message opens a new one "
           "without delay. 0: never."),
    choice(keys::kCongestion.name, &Config::congestion, keys::kCongestionWords,
           "The congestion control, which limits the packets in flight to a peer. `fixed` allows up to `window` "
           "packets, whatever is lost. `swift` adapts the limit to keep the measured delay at a target, and shrinks it "
           "at every loss. `auto` is `swift` on `udp` and `fixed` otherwise, with "
           "[two additions](details/CONGESTION.md): losses slow it down only if they show congestion, and replays "
           "keep queues short."),
    shared(keys::kSwiftBaseTarget, &Config::swift_base_target_ns,
           "With `congestion = swift`: the target round-trip time when many packets are in flight. It must exceed the "
           "round-trip time of the unloaded path. The difference is the allowed queueing delay."),
    or_auto(shared(keys::kSwiftQueueDelay, &Config::swift_queue_delay_ns,
                   "For paths whose latency is not known in advance. Swift's target is at least this much above the "
                   "minimum measured round-trip time, and Swift reacts only to a delay that persists. `auto`: 25ms on "
                   "`udp`, while other devices use only `swift_base_target`.")),
    shared(keys::kSwiftFsRange, &Config::swift_fs_range_ns,
           "The maximum that Swift adds to its target when the congestion window is small, so that many flows can "
           "share a link. 0: nothing is added."),
    shared(keys::kSwiftFsMinCwnd, &Config::swift_fs_min_cwnd_milli,
           "The congestion window, in packets, at which all of `swift_fs_range` is added to the target."),
    shared(keys::kSwiftFsMaxCwnd, &Config::swift_fs_max_cwnd_milli,
           "The congestion window, in packets, at or above which nothing is added to the target. It must be at least "
           "twice `swift_fs_min_cwnd`."),
    shared(keys::kSwiftAi, &Config::swift_ai_milli,
           "The number of packets by which the congestion window grows per round trip while the delay is below the "
           "target."),
    shared(keys::kSwiftBeta, &Config::swift_beta_milli,
           "How strongly the congestion window shrinks when the delay exceeds the target. At 0.8, it shrinks by 40% if "
           "the excess is 50% of the measured delay."),
    shared(
        keys::kSwiftMaxMdf, &Config::swift_max_mdf_milli,
        "The largest fraction by which the congestion window shrinks in one round trip. With `congestion = swift`, a "
        "packet loss shrinks it by this fraction."),
    shared(keys::kSwiftMinCwnd, &Config::swift_min_cwnd_milli,
           "The smallest congestion window, in packets. Below 1, one packet is sent every few round trips."),
    text("journal", &Config::journal, protocol::is_printable, "empty or a folder's path",
         "The directory in which this node [stores](../operate/JOURNAL.md) the topics that it publishes. It is created "
         "if it does not exist, and can have only one writer at a time. Empty: no journal."),
    text("journal_topics", &Config::journal_topics, is_topic_pattern, "a list of up to 16 patterns such as 'orders.>'",
         "The topics that the journal stores. Empty: all topics. Write an array in a file, or a comma-separated list "
         "with `-o`."),
    size("journal_segment_bytes", &Config::journal_segment_bytes, {64 * 1024, 1024 * kMiB},
         "The size of each journal file. Retention always deletes whole files."),
    or_zero(
        size("journal_retain_bytes", &Config::journal_retain_bytes, {64 * 1024, kMiB << 30},
             "A topic's oldest file is deleted when its newer files contain at least this many bytes. 0: no limit.")),
    or_zero(duration("journal_retain_age", &Config::journal_retain_age_ns, {1000 * kMs, 60 * kMinute * 1'000'000},
                     "A journal file is deleted once its newest message is this old. 0: no limit.")),
    or_zero(duration("journal_write_delay", &Config::journal_write_delay_ns, {kMs, 60 * kMinute},
                     "The longest time until the journal begins to write a message that nobody waits for. A crash of "
                     "the process can lose such messages. If `journal_sync_delay` is shorter, that applies.")),
    or_zero(duration("journal_sync_delay", &Config::journal_sync_delay_ns, {kMs, 60 * kMinute},
                     "The longest time until the journal begins to sync a message that nobody waits for. A power cut "
                     "can lose such messages. 0: each message is written and synced as soon as the disk is free.")),
    choice("journal_when_full", &Config::journal_when_full, kWhenFull,
           "What a topic does while the disk is full, or after the disk has failed. `hold`: the topic rejects new "
           "messages, so that none is missing from the journal. `gap`: the topic continues, and the journal has a gap. "
           "A topic that delivers only synced messages always uses `hold`."),
    or_zero(size("journal_replay_rate", &Config::journal_replay_rate, {64 * 1024, kMiB << 20},
                 "How fast subscribers may catch up from the journal, in bytes per second on top of the rate at which "
                 "new messages are published. The limit applies to all such subscribers together. 0: no limit.")),
    text("replicas", &Config::replicas, protocol::is_printable,
         "a list of topics with 2 to 5 nodes each, such as 'orders=r1,r2,r3'",
         "The [replicated topics](../operate/REPLICAS.md). A node that is listed keeps a replica in its `journal`, and "
         "other nodes refuse to publish an ordinary topic of that name. Write an array in a file, or "
         "`orders=r1,r2,fills=r2,r3` with `-o`."),
    text("replicas_in_memory", &Config::replicas_in_memory, is_topic_pattern,
         "a list of up to 16 patterns such as 'orders.>'",
         "The replicated topics that commit a message once the in-sync replicas have it in memory. The others wait "
         "until those have synced it. All replicas must use the same value."),
    duration(
        "failover_after", &Config::failover_after_ns, {10 * kMs, kMinute},
        "How long the leader of a replicated topic may be silent before a follower takes over, and how long a follower "
        "may be silent before commits stop waiting for it."),
    or_auto(number(
        "in_sync_min", &Config::in_sync_min, {1, 5},
        "How many replicas must have a message before it is committed. `auto`: 1 of two replicas, and otherwise a "
        "majority. All replicas must use the same value.")),
    number("replica_keys_max", &Config::replica_keys_max, {0, 2'097'152},
           "For how many message keys a replicated topic keeps the newest message."),
    size("replica_keyed_message_max", &Config::replica_keyed_message_max, {1, 61'440},
         "The largest message that a replicated topic keeps as the newest of its message key."),
    text("replica_groups", &Config::replica_groups, protocol::is_printable,
         "a list of groups with 2 or more replicated topics each, such as 'desk=orders,reports'",
         "The [groups of replicated topics](../operate/REPLICAS.md#one-leader-for-several-topics) that have one "
         "leader and fail over together. All replicas must use the same value."),
    choice("replica_priority", &Config::replica_priority, kReplicaPriorities,
           "`low`: this node's replicas lead only while no replica of normal priority can. `observer`: the "
           "same, and this node [copies the topics](../operate/SECOND_SITE.md) in `replicas` that do not list it."),
    text("journal_retain_since_snapshot", &Config::journal_retain_since_snapshot, is_topic_pattern,
         "a list of up to 16 patterns such as 'orders.>'",
         "The replicated topics whose retention keeps every message since the older of their two newest "
         "[snapshots](../learn/ORDER_FLOW.md#snapshots), whatever its limits are."),
    text("multicast", &Config::multicast, protocol::is_printable, "empty or groups such as '239.9.0.0/24'",
         "The range of [multicast](../operate/MULTICAST.md) groups for topics. Each topic is assigned to one of them. "
         "Empty: topics use only unicast."),
    text("multicast_b", &Config::multicast_b, protocol::is_printable, "empty or groups such as '239.9.1.0/24'",
         "The multicast groups of line B. Every multicast packet is also sent on this line. Empty: no line B."),
    number("multicast_b_vlan", &Config::multicast_b_vlan, {0, 4094},
           "The 802.1Q VLAN id of line B. 0: the same as `vlan`."),
    number("multicast_ttl", &Config::multicast_ttl, {1, 255},
           "The time to live or hop limit of multicast packets. With 1, routers do not forward them."),
    or_auto(number("multicast_port", &Config::multicast_port, {1, 65535},
                   "The UDP port of multicast packets. All nodes must use the same value. `auto`: 7726.")),
    or_auto(size(
        "multicast_rate", &Config::multicast_rate, {64 * 1024, kMiB << 20},
        "The maximum rate at which a publisher sends to its multicast groups, in bytes per second. "
        "Retransmissions get what new messages leave of it, and at least an eighth. `auto`: one gigabit per second.")),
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
    if (text != nullptr && key.zero_is_auto && protocol::same_word(*text, "auto")) {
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
    const auto found = protocol::find_word(key.choices, word);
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
    if (key.name == "etcd" && text.contains('@')) {
        return "must not contain credentials; use 'etcd_user' and 'etcd_password_file'";
    }
    if (key.name == "replicas" || key.name == "replica_groups") {  // whose entries have commas of their own
        std::vector<std::string> entries = split_replica_lists(text);
        std::optional<std::string> fault =
            key.name == "replicas" ? fault_of_replica_lists(entries) : fault_of_replica_groups(entries);
        if (!fault) {
            config.*std::get<ListField>(key.field) = std::move(entries);
        }
        return fault;
    }
    std::vector<std::string> list;
    while (!text.empty()) {
        const std::string& element = list.emplace_back(normalized_value(key.name, text.substr(0, text.find(','))));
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
    const std::string spelling = text != nullptr ? normalized_value(key.name, *text) : std::string();
    if (text == nullptr || !key.legal(spelling)) {
        return must_be(key, value);
    }
    if (const auto both = key.name == "address" ? parse_address_and_port(*text) : std::nullopt) {
        config.address = both->address;
        config.port = both->port;
    } else {
        config.*std::get<std::string Config::*>(key.field) = spelling;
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
        std::find_if(kKeys.begin(), kKeys.end(), [&](const Key& key) { return protocol::same_word(key.name, name); });
    return found == kKeys.end() ? nullptr : found;
}

std::optional<std::string> assign(Config& config, const Key& key, const Value& value, bool typed) {
    const auto* const text = std::get_if<std::string>(&value);
    if (text != nullptr && text->contains(kSecretKeyPrefix)) {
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
        return protocol::joined(config.*(*member), ",");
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

std::string default_text(const Key& key) {
    const Config defaults;
    const bool is_resolved = key.name == keys::kCongestion.name || key.name == "views";
    return is_resolved ? std::string(key.choices[static_cast<std::size_t>(number_of(defaults, key))])
                       : value_text(defaults, key);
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
        "This page lists every setting of an engine. Put settings in a TOML file, or pass them on the command line\n"
        "as `-o KEY=VALUE`. The command line overrides the file. This file configures a node with one peer:\n\n"
        "```toml\n"
        "name = \"a\"\n"
        "device = \"af_packet:eth1\"\n"
        "address = \"10.0.0.1/24\"\n\n"
        "[[peer]]\n"
        "name = \"b\"\n"
        "address = \"10.0.0.2\"\n"
        "# mac = \"02:00:00:00:00:02\"   # without it the peer is found by ARP\n"
        "```\n\n"
        "- The node's own settings must come before the first `[[peer]]` table.\n"
        "- A duration is a number with a unit, such as `250ns`, `10us`, `1.5ms`, `2s` or `1min`.\n"
        "- A size is a number of bytes, or a number with a unit, such as `64KiB`, `16MiB` or `1GiB`.\n"
        "- The names of settings, fixed words and units can have any letter case: `Mode = \"Inline\"`, `UDP`, `1gib`.\n"
        "  Paths and the names of nodes, topics, host groups and interfaces are case-sensitive.\n"
        "- A path may begin with `~` or `$HOME`. No other variable is expanded.\n"
        "- An unknown setting is an error, and so is a value that has the wrong type or is out of range.\n"
        "  The error names the file, the line and the setting.\n"
        "- The file must be UTF-8, and at most 16 MiB long.\n"
        "- The file can be a pipe (`--config <(...)`), but a pipe cannot be read again on SIGHUP.\n\n"
        "## Settings\n\n"
        "| setting | default | allowed | meaning |\n"
        "|---|---|---|---|\n";
    for (const Key& key : kKeys) {
        const std::string value = default_text(key);
        page += "| `" + std::string(key.name) + "` | " + (value.empty() ? "" : '`' + value + '`') + " | " +
                allowed_text(key) + " | " + std::string(key.help) + " |\n";
    }
    page +=
        "\n"
        "## Peers\n\n"
        "Each `[[peer]]` table has a `name` and an `address`. Add `mac` to skip ARP or IPv6 neighbour discovery.\n"
        "On the command line, write `--peer NAME=ADDRESS[,MAC]` or `-o peer=NAME=ADDRESS[,MAC]`.\n\n"
        "- The address is an IPv4 address, an IPv6 address or a host name, with an optional port.\n"
        "  Examples are `10.0.0.2`, `[fd00::2]:7728` and `web:7728`.\n"
        "- Peers with different ports can share an IP address. On `udp` or in a host group, they can also\n"
        "  share this node's IP address.\n"
        "- If this node runs on `host` without an `address`, a peer has only a name (`--peer NAME`).\n"
        "  You do not have to list such peers at all.\n"
        "- With [security](../operate/SECURITY.md), a peer also has a `public_key`.\n"
        "  On the command line, write `-o public_key=NAME=KEY`.\n\n"
        "## Several nodes in one file\n\n"
        "A file can describe [a whole deployment](../operate/DESK.md), with one `[[node]]` table for each node.\n"
        "The setting `name` selects a table, as in `--config desk.toml --name feed`, and the other nodes become "
        "peers.\n\n"
        "```toml\n"
        "device = \"udp\"\n\n"
        "[[node]]\n"
        "name = \"feed\"\n"
        "address = \"10.0.0.1\"\n\n"
        "[[node]]\n"
        "name = \"gateway\"\n"
        "address = \"10.0.0.2\"\n"
        "journal = \"/var/lib/gateway\"\n"
        "```\n\n"
        "- The settings before the first table apply to every node.\n"
        "- A `[[node]]` table has a `name`, and can have any other setting, which replaces the shared value.\n"
        "- It can also have a `public_key` and a `mac`, which the other nodes use as they would in `[[peer]]`.\n"
        "- The other nodes reach a node at its `advertise`, or else at its `address` and `port`.\n"
        "- `[[peer]]` tables add peers to every node.\n\n"
        "## Permissions\n\n"
        "Each `[[permission]]` table has `topics`, `publish` and `subscribe`, and says which nodes may publish and\n"
        "read those topics. On the command line, write `-o 'permission=PATTERN publish=NODES subscribe=NODES'`.\n"
        "[Permissions](../operate/PERMISSIONS.md) has the rules.\n\n";
    page += ingest_reference();
    page +=
        "## Restrictions on `udp`\n\n"
        "The device `udp` does not accept `gateway`, `vlan`, `etcd_publish_mac` or a peer's `mac`.\n"
        "If you combine it with the setting `host`, it needs an `address` that is not a wildcard.\n"
        "With etcd, it needs such an `address` or `advertise`.\n";
    return page;
}

}  // namespace bowline::engine
