#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"

namespace bowline {

namespace detail {
struct ConfigOrigin;
}

/// A manually configured peer.
struct PeerConfig {
    std::string name = {};  ///< 1..63 printable characters, no spaces
    /// An IPv4 address, IPv6 address or host name, with an optional port, such as `[fd00::2]:7728` or `web:7728`. Leave
    /// it empty on the device `host` if this node has no address either.
    std::string address = {};
    std::string mac = {};  ///< aa:bb:cc:dd:ee:ff, or empty to resolve by ARP
};

/// A rule that says which nodes may publish and read some topics. In the lists, `*` stands for every node, and a name
/// that ends in `*` for every node whose name begins like it.
///
/// The rule's list `services` is kept in `submit`, after the nodes. Write `service matcher@r1` there for its entry
/// `matcher@r1`, and `service none` for an empty list.
struct [[gnu::abi_tag("v2")]] TopicPermission {
    std::string topics = {};                  ///< a topic's name, or a pattern such as `orders.>`
    std::vector<std::string> publish = {};    ///< the nodes that may publish these topics; empty: none
    std::vector<std::string> subscribe = {};  ///< the nodes that may read them; empty: none
    std::vector<std::string> submit = {};     ///< the nodes that may submit to them, besides those in `publish`
    std::vector<std::string> replicate = {};  ///< the nodes that may be their replicas, besides those in `publish`

    /// Whether two rules are the same.
    friend bool operator==(const TopicPermission&, const TopicPermission&) = default;
};

/// An *ingest*: an exchange's UDP feed that this node publishes as a topic. `docs/learn/INGEST.md` explains it.
struct [[gnu::abi_tag("v2")]] IngestConfig {
    std::string topic = {};   ///< the name of the topic
    std::string format = {};  ///< such as `moldudp64`, `pitch` or `custom`
    /// Where the copies of the feed arrive, such as `233.54.12.111:26477`. `/source=ADDRESS`, `/vlan=ID`,
    /// `/interface=NAME` and `/address=ADDRESS` may follow.
    std::vector<std::string> lines = {};
    std::int64_t wait_ns = 10'000'000;  ///< how long later datagrams wait for a missing one

    /// With the format `custom`: the offset, width and byte order of the sequence number, such as `10:8:big`.
    std::string number = {};
    std::string count = {};    ///< likewise, of the count of messages; empty: each datagram has one number
    std::string session = {};  ///< the offset and width of the session, such as `0:10`; empty: there is none

    std::string capture = {};    ///< a capture to read instead of the network: a path, a pattern or `-`; empty: none
    double speed = 1;            ///< of the capture, as a factor; 0: as fast as the subscribers read
    std::uint32_t wait_for = 0;  ///< how many subscribers must have joined before the capture is played

    std::uint32_t history_bytes = 16U << 20U;  ///< see PublishOptions::history_bytes
    std::uint32_t buffer_bytes = 4U << 20U;    ///< the room for datagrams that wait
    std::string node = {};                     ///< the name of the node that runs it; empty: any node

    std::vector<std::string> more_captures = {};  ///< like `capture`, with which they are merged by time
    /// Where the exchange's retransmissions arrive, written like `lines`. Their datagrams only fill holes.
    std::vector<std::string> retransmission_lines = {};
    /// With the format `moldudp64`: the addresses and ports of the exchange's request servers.
    std::vector<std::string> request_servers = {};
    std::uint32_t request_rate = 1000;                  ///< the most requests that are sent in a second
    std::int64_t retransmission_wait_ns = 200'000'000;  ///< how long later datagrams wait for a retransmission

    /// Whether two ingests are the same.
    friend bool operator==(const IngestConfig&, const IngestConfig&) = default;
};

/// An engine's configuration, as a plain value. `docs/reference/CONFIGURATION.md` explains every setting. Errors name
/// the file, the line, the setting and the expected value.
///
/// Thread: any.
///
/// The ABI tag identifies the layout of this struct, so that the library can also run programs that were compiled with
/// an earlier layout.
struct [[gnu::abi_tag("v6")]] Config {
    /// Which thread runs the worker.
    enum class Mode {
        inline_,    ///< "inline": the thread that calls poll() runs the worker, which gives the lowest latency
        dedicated,  ///< "dedicated": the worker has its own thread and core, and the application reaches it via rings
    };
    /// When UDP checksums are used.
    enum class Integrity {
        auto_,   ///< "auto": on, except for shared-memory devices (memif, ring)
        always,  ///< on every device
        never,   ///< on no device
    };
    /// Whether DPDK's memory comes from huge pages.
    enum class Hugepages {
        auto_,  ///< "auto": use huge pages if any are free
        on,     ///< require huge pages
        off,    ///< use ordinary pages
    };
    /// The format of the diagnostic log on standard error.
    enum class LogFormat {
        plain,  ///< `bowline: warning: …`
        json,   ///< one JSON object per line
    };
    /// The severity of a line in the diagnostic log.
    enum class LogLevel {
        error,    ///< something has failed
        warning,  ///< something needs attention
        info,     ///< peers coming up or going down, and view changes
        debug,    ///< details
    };
    /// Whether the NIC wakes a thread that waits in inline mode.
    enum class RxInterrupts {
        off,  ///< the NIC is polled every millisecond
        on,   ///< the NIC's receive interrupt wakes the thread
    };
    /// Whether to use the NIC's receive timestamps.
    enum class RxTimestamps {
        auto_,  ///< "auto": use them with Congestion::swift
        on,     ///< use them if the NIC provides them
        off,    ///< never use them
    };
    /// Whether the NIC computes the UDP checksums of outgoing packets.
    enum class TxChecksumOffload {
        off,  ///< the worker computes them
        on,   ///< the NIC computes them if it can
    };
    /// DPDK's telemetry socket, which serves the `/bowline/...` commands.
    enum class Telemetry {
        off,  ///< no socket
        on,   ///< a socket that is named after this node
    };
    /// How view membership is decided.
    enum class Views {
        static_,   ///< "static": the configured peers, while they respond
        external,  ///< "external": the application calls Engine::install_view()
        etcd,      ///< "etcd": the configured peers and those registered in etcd, while they respond
        host,      ///< "host": every process of the host group that has no address, while it responds
        auto_,     ///< "auto": `host` on the device `host` without an `address`, else `static`
    };
    /// Whether a node's entry in etcd includes its MAC address, which peers then use instead of ARP.
    enum class PublishMac {
        off,  ///< peers resolve the MAC address by ARP
        on,   ///< publish the MAC address; use this only if all nodes are on the same link
    };
    /// What happens to unacknowledged messages when their peer leaves the view.
    enum class Exclusion {
        retain,   ///< keep them for retain_time in case the peer returns
        discard,  ///< report them immediately
    };
    /// What happens to messages whose delivery is unknown because the peer had to forget this node.
    enum class OnUncertain {
        report,  ///< they are reported as uncertain
        resend,  ///< they are sent again, and may be delivered twice
    };
    /// What happens to later messages once messages to a peer have been given up.
    enum class OnUndelivered {
        proceed,  ///< they are sent, and can arrive before the program has the report
        hold,     ///< they are rejected as `back_pressured`, or reported too, until the program has polled the report
    };
    /// How many packets may be in flight to a peer.
    enum class Congestion {
        fixed,  ///< up to `window`: for links without competing traffic
        swift,  ///< adapts to keep the delay at a target: for shared networks
        auto_,  ///< "auto": `swift` on `udp`, else `fixed`; only losses from congestion count, and bulk yields
    };
    /// How packets are protected. All nodes must use the same value. See `docs/operate/SECURITY.md`.
    enum class Security {
        auto_,          ///< "auto": `sealed` if `key` is set, else `none`
        none,           ///< packets are not protected
        authenticated,  ///< peers, headers and content are authenticated
        sealed,         ///< like `authenticated`, and the content is also encrypted
    };
    /// Whether the process may dump core.
    enum class CoreDumps {
        /// "auto": with security on, core dumps are disabled for the whole process, because they would contain
        /// encryption keys.
        auto_,
        /// The engine does not change whether the process dumps core.
        on,
    };
    /// Where a handler reads a message from a local peer, which is a process on this machine.
    enum class HostReads {
        auto_,     ///< "auto": `in_place` if the sender runs as the same user and `arrival_times` is off, else `copy`
        in_place,  ///< in the sender's memory, where the sender could change the message while it is being read
        copy,      ///< in a copy
    };
    /// How messages between local peers are protected when `security` is on.
    enum class HostSecurity {
        auto_,  ///< "auto": the setting `security` applies, as it does to every other peer
        none,   ///< only by the permissions of the host group's directory, if the local peer also sets `none`
    };
    /// What a journaled topic does while the journal cannot be written, because the disk is full or has failed.
    enum class WhenFull {
        hold,  ///< the topic rejects new messages, so that none is missing from the journal
        gap,   ///< the topic continues, and the journal has a gap
    };
    /// When the memory of the message path is touched for the first time.
    enum class Prefault {
        off,  ///< when it is first needed, or shortly before; idle memory is given back
        on,   ///< before it is used, and none is given back
    };
    /// Whether the engine records when each message arrives.
    enum class ArrivalTimes {
        off,  ///< Message::arrival_time() returns nothing
        on,   ///< Message::arrival_time() returns a time for every message
    };
    /// How readily this node's replicas lead.
    enum class ReplicaPriority {
        normal,    ///< like any other replica
        low,       ///< only while no replica of normal priority can
        observer,  ///< never, in the topics that do not list it: it copies those, and no commit waits for it
    };

    std::string name = {};    ///< the name by which peers know this node
    std::string device = {};  ///< `host`, `udp`, `pci:ADDRESS`, ...
    /// This node's address: `10.0.0.1/24`, `fd00::1/64`, or both separated by a comma. Optional on `udp` and `host`.
    std::string address = {};
    std::string gateway = {};            ///< the router: an IPv4 address, an IPv6 address, or both separated by a comma
    std::uint16_t port = 7727;           ///< this node's UDP port
    std::uint32_t mtu = 1500;            ///< maximum IP packet size in bytes; 0: "auto", what the device supports
    std::uint16_t vlan = 0;              ///< 802.1Q id, 0: none
    std::vector<PeerConfig> peers = {};  ///< the configured peers; not needed on `host` or with etcd
    /// The maximum number of peers, including those added later. 0: the number of `peers` plus 16 to 256.
    std::uint16_t peers_max = 0;

    Mode mode = Mode::inline_;  ///< which thread runs the worker
    /// The number of workers in dedicated mode. Each has a device queue pair and a share of the peers.
    std::uint16_t workers = 1;
    int cpu = -1;                             ///< the dedicated worker's CPU; -1: not pinned
    std::string cpus = {};                    ///< one CPU per worker, such as `2,4-6`; empty: as for a single worker
    std::int64_t idle_sleep_ns = 0;           ///< length of each sleep of an idle dedicated worker; 0: spin
    Integrity integrity = Integrity::auto_;   ///< when UDP checksums are used
    Hugepages hugepages = Hugepages::auto_;   ///< whether DPDK's memory comes from huge pages
    std::uint32_t memory_mb = 0;              ///< DPDK memory in MiB; 0: sized for the pools
    std::uint32_t packet_pool = 0;            ///< pool size in packets; 0: derived from windows and peers
    std::string log_level = "warning";        ///< error, warning, info, debug
    LogFormat log_format = LogFormat::plain;  ///< text or JSON
    std::int64_t stall_after_ns = 1'000'000;  ///< a worker iteration that takes longer counts as a stall
    Telemetry telemetry = Telemetry::off;     ///< whether to open DPDK's telemetry socket
    /// Where the engine serves Prometheus metrics: `ADDRESS:PORT` or `none`. If the engine cannot listen there, it logs
    /// a warning and runs without metrics.
    std::string metrics = "none";
    /// Where the engine listens for `bowline ctl`: a path, `auto` or `none`. If the engine cannot listen there, it logs
    /// a warning and runs without a control socket.
    std::string control_socket = "auto";

    // Protocol: durations in nanoseconds, sizes in packets or bytes as named.
    std::uint32_t window = 1024;                      ///< packets in flight and in the receive ring, a power of two
    std::uint32_t send_queue = 1024;                  ///< packets that may wait for room in the window
    std::uint16_t active_peers = 64;                  ///< peers that can have a full window at the same time
    std::uint32_t message_max = 16U << 20U;           ///< the maximum message size in bytes
    std::uint32_t held_max = 256;                     ///< how many messages Message::hold() may retain
    std::uint32_t ack_every = 16;                     ///< acknowledge immediately after this many packets
    std::int64_t ack_delay_ns = 25'000;               ///< the maximum delay of an acknowledgement
    std::int64_t rto_min_ns = 500'000;                ///< the shortest retransmission timeout
    std::int64_t rto_max_ns = 1'000'000'000;          ///< the limit for backoff of the retransmission timeout
    std::int64_t give_up_ns = 60'000'000'000;         ///< a message unacknowledged for this long is reported
    std::int64_t heartbeat_ns = 200'000'000;          ///< time without sending before a heartbeat
    std::int64_t suspect_after_ns = 1'000'000'000;    ///< silence after which a peer is probed, and then excluded
    Views views = Views::auto_;                       ///< how the members of the view are decided
    Exclusion exclusion = Exclusion::retain;          ///< what happens to messages to a peer that leaves the view
    std::int64_t retain_time_ns = 10'000'000'000;     ///< how long such messages are kept in case the peer returns
    OnUncertain on_uncertain = OnUncertain::report;   ///< what happens to messages whose delivery is unknown
    std::int64_t conn_expiry_ns = 0;                  ///< idle connections are closed after this; 0: never
    Congestion congestion = Congestion::auto_;        ///< how many packets may be in flight
    std::int64_t swift_base_target_ns = 50'000;       ///< the target round-trip time
    std::int64_t swift_fs_range_ns = 250'000;         ///< the maximum that is added to the target for small windows
    std::uint32_t swift_fs_min_cwnd_milli = 100;      ///< the window at which that maximum is added, in 1/1000 packet
    std::uint32_t swift_fs_max_cwnd_milli = 100'000;  ///< the window from which nothing is added, in 1/1000 packet
    std::uint32_t swift_ai_milli = 1000;              ///< the additive increase per round trip, in 1/1000 packet
    std::uint32_t swift_beta_milli = 800;             ///< the multiplicative decrease factor, in thousandths
    std::uint32_t swift_max_mdf_milli = 500;          ///< the maximum decrease per round trip, in thousandths
    std::uint32_t swift_min_cwnd_milli = 10;          ///< the smallest window, in 1/1000 packet

    // With `views = "etcd"`; see `docs/operate/MEMBERSHIP.md`.
    std::vector<std::string> etcd = {};             ///< endpoints, such as `https://10.0.0.9:2379`
    std::string cluster = {};                       ///< nodes with the same value find each other
    std::string etcd_user = {};                     ///< the user name for etcd; empty: no login
    std::string etcd_password_file = {};            ///< empty: the environment variable BOWLINE_ETCD_PASSWORD
    std::string etcd_ca_file = {};                  ///< empty: the system's certificate authorities
    std::string etcd_cert_file = {};                ///< client certificate, or empty
    std::string etcd_key_file = {};                 ///< that certificate's private key
    std::int64_t etcd_lease_ns = 60'000'000'000;    ///< how long a dead node's entry stays
    std::int64_t etcd_timeout_ns = 2'000'000'000;   ///< how long each endpoint has to respond
    PublishMac etcd_publish_mac = PublishMac::off;  ///< whether this node's entry includes its MAC address

    std::string host = {};                           ///< a host group to join in addition to `device`; empty: none
    RxInterrupts rx_interrupts = RxInterrupts::off;  ///< whether the NIC wakes a waiting thread
    /// A callback that receives the diagnostic log, including DPDK's, instead of standard error. Each call passes one
    /// printable line without a newline. Any thread except a dedicated worker may call it, one call at a time, until
    /// the engine has stopped. The callback must return quickly and must not call the engine. Engine::reload() keeps
    /// the callback that the engine started with.
    std::function<void(LogLevel level, std::string_view line)> on_log = {};
    RxTimestamps rx_timestamps = RxTimestamps::auto_;               ///< whether to use the NIC's receive timestamps
    TxChecksumOffload tx_checksum_offload = TxChecksumOffload::on;  ///< whether the NIC computes UDP checksums

    Security security = Security::auto_;                  ///< how packets are protected
    std::string key = {};                                 ///< the file with this node's secret key
    std::map<std::string, std::string> public_keys = {};  ///< public keys by peer name, each 64 hexadecimal digits
    std::string public_keys_file = {};                    ///< a file of more public keys: a name and a key per line
    std::int64_t rekey_after_ns = 600'000'000'000;        ///< how long a session's encryption keys are used
    std::string key_log = {};                 ///< a file to write the session keys to, for debugging; empty: none
    CoreDumps core_dumps = CoreDumps::auto_;  ///< whether the process may dump core with security on

    std::int64_t expire_after_ns = 0;  ///< a message that is not transmitted by this age is withdrawn; 0: never
    /// The queueing delay that Swift allows on top of a path's minimum round-trip time. 0 means "auto": 25 ms on `udp`,
    /// while other devices do not use this rule.
    std::int64_t swift_queue_delay_ns = 0;

    HostReads host_reads = HostReads::auto_;           ///< whether local peers' messages are read in place or copied
    HostSecurity host_security = HostSecurity::auto_;  ///< how messages between local peers are protected

    std::int64_t warm_every_ns = 50'000;  ///< how often an idle inline engine warms the CPU cache; 0: never

    // See `docs/operate/JOURNAL.md`.
    std::string journal = {};                          ///< the directory that stores this node's topics; empty: none
    std::vector<std::string> journal_topics = {};      ///< patterns of the topics to store; empty: all topics
    std::uint32_t journal_segment_bytes = 64U << 20U;  ///< the size of each journal file
    std::int64_t journal_retain_bytes = 0;        ///< a topic's oldest files are deleted beyond this size; 0: no limit
    std::int64_t journal_retain_age_ns = 0;       ///< files are deleted at this age; 0: no limit
    WhenFull journal_when_full = WhenFull::hold;  ///< applies to topics with Deliver::at_once
    /// The total rate at which subscribers catch up from the journal, in bytes per second. 0: no limit.
    std::int64_t journal_replay_rate = 256 << 20;

    // See `docs/operate/MULTICAST.md`.
    std::string multicast = {};          ///< the multicast groups for topics, such as `239.9.0.0/24`; empty: none
    std::string multicast_b = {};        ///< the multicast groups of line B; empty: none
    std::uint16_t multicast_b_vlan = 0;  ///< 802.1Q id of line B; 0: the same as `vlan`
    std::uint16_t multicast_ttl = 1;     ///< the time to live or hop limit of multicast packets
    std::uint16_t multicast_port = 0;    ///< the UDP port of multicast packets; 0: "auto"
    std::int64_t multicast_rate = 0;     ///< a publisher's multicast rate in bytes per second; 0: "auto"

    /// Records which file load() read, for Engine::reload_file() and `bowline ctl reload`. Reset this pointer to
    /// disable both.
    std::shared_ptr<const detail::ConfigOrigin> origin = {};

    Prefault prefault = Prefault::off;  ///< whether all memory of the message path is touched before it is used
    /// The address and optional port at which peers reach this node, if not `address` and `port`. Empty: those.
    std::string advertise = {};
    /// Patterns of the topics that always have metrics of their own, however many topics there are.
    std::vector<std::string> metrics_topics = {};
    /// Who may publish and read topics. The first rule that matches a topic decides. Empty: everything is allowed.
    std::vector<TopicPermission> permissions = {};
    ArrivalTimes arrival_times = ArrivalTimes::off;  ///< whether the engine records when each message arrives
    /// The replicated topics, each with its replicas, as in `orders=r1,r2,r3`. A node that is listed keeps a replica.
    std::vector<std::string> replicas = {};
    /// Patterns of the replicated topics that commit a message once it is in the replicas' memory, without a sync.
    std::vector<std::string> replicas_in_memory = {};
    std::int64_t failover_after_ns = 250'000'000;  ///< how long a leader may be silent before a follower takes over
    std::uint32_t in_sync_min = 0;          ///< how many replicas must have a message before it is committed; 0: "auto"
    std::uint32_t replica_keys_max = 4096;  ///< for how many message keys a replicated topic keeps the newest message

    /// The longest time until the journal writes a message that nobody waits for. A crash can lose those.
    std::int64_t journal_write_delay_ns = 10'000'000;
    /// The longest time until it syncs such a message. A power cut can lose those. 0: it writes and syncs at once.
    std::int64_t journal_sync_delay_ns = 100'000'000;
    /// The CPUs of all threads that do not poll, such as `0-1`. Empty: those of the thread that starts the engine.
    std::string background_cpus = {};
    std::vector<IngestConfig> ingests = {};  ///< the exchanges' feeds that this node publishes as topics
    /// Groups of replicated topics that have one leader, each with its name, as in `desk=orders,reports`.
    std::vector<std::string> replica_groups = {};
    ReplicaPriority replica_priority = ReplicaPriority::normal;  ///< how readily this node's replicas lead
    /// Patterns of the replicated topics whose retention keeps every message that a snapshot needs.
    std::vector<std::string> journal_retain_since_snapshot = {};

    OnUndelivered on_undelivered = OnUndelivered::proceed;  ///< whether a send may overtake a report
    std::uint32_t rx_descriptors = 0;  ///< how many packets a receive queue of the device holds; 0: automatic
    /// The largest message that a replicated topic keeps as the newest of its message key.
    std::uint32_t replica_keyed_message_max = 1024;

    /// `failover_after_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds failover_after() const {
        return std::chrono::nanoseconds(failover_after_ns);
    }
    /// Sets `failover_after_ns`.
    void set_failover_after(std::chrono::nanoseconds value) { failover_after_ns = value.count(); }
    /// `idle_sleep_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds idle_sleep() const { return std::chrono::nanoseconds(idle_sleep_ns); }
    /// Sets `idle_sleep_ns`.
    void set_idle_sleep(std::chrono::nanoseconds value) { idle_sleep_ns = value.count(); }
    /// `stall_after_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds stall_after() const { return std::chrono::nanoseconds(stall_after_ns); }
    /// Sets `stall_after_ns`.
    void set_stall_after(std::chrono::nanoseconds value) { stall_after_ns = value.count(); }
    /// `ack_delay_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds ack_delay() const { return std::chrono::nanoseconds(ack_delay_ns); }
    /// Sets `ack_delay_ns`.
    void set_ack_delay(std::chrono::nanoseconds value) { ack_delay_ns = value.count(); }
    /// `rto_min_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds rto_min() const { return std::chrono::nanoseconds(rto_min_ns); }
    /// Sets `rto_min_ns`.
    void set_rto_min(std::chrono::nanoseconds value) { rto_min_ns = value.count(); }
    /// `rto_max_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds rto_max() const { return std::chrono::nanoseconds(rto_max_ns); }
    /// Sets `rto_max_ns`.
    void set_rto_max(std::chrono::nanoseconds value) { rto_max_ns = value.count(); }
    /// `give_up_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds give_up() const { return std::chrono::nanoseconds(give_up_ns); }
    /// Sets `give_up_ns`.
    void set_give_up(std::chrono::nanoseconds value) { give_up_ns = value.count(); }
    /// `heartbeat_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds heartbeat() const { return std::chrono::nanoseconds(heartbeat_ns); }
    /// Sets `heartbeat_ns`.
    void set_heartbeat(std::chrono::nanoseconds value) { heartbeat_ns = value.count(); }
    /// `suspect_after_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds suspect_after() const { return std::chrono::nanoseconds(suspect_after_ns); }
    /// Sets `suspect_after_ns`.
    void set_suspect_after(std::chrono::nanoseconds value) { suspect_after_ns = value.count(); }
    /// `retain_time_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds retain_time() const { return std::chrono::nanoseconds(retain_time_ns); }
    /// Sets `retain_time_ns`.
    void set_retain_time(std::chrono::nanoseconds value) { retain_time_ns = value.count(); }
    /// `conn_expiry_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds conn_expiry() const { return std::chrono::nanoseconds(conn_expiry_ns); }
    /// Sets `conn_expiry_ns`.
    void set_conn_expiry(std::chrono::nanoseconds value) { conn_expiry_ns = value.count(); }
    /// `swift_base_target_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds swift_base_target() const {
        return std::chrono::nanoseconds(swift_base_target_ns);
    }
    /// Sets `swift_base_target_ns`.
    void set_swift_base_target(std::chrono::nanoseconds value) { swift_base_target_ns = value.count(); }
    /// `swift_fs_range_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds swift_fs_range() const {
        return std::chrono::nanoseconds(swift_fs_range_ns);
    }
    /// Sets `swift_fs_range_ns`.
    void set_swift_fs_range(std::chrono::nanoseconds value) { swift_fs_range_ns = value.count(); }
    /// `etcd_lease_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds etcd_lease() const { return std::chrono::nanoseconds(etcd_lease_ns); }
    /// Sets `etcd_lease_ns`.
    void set_etcd_lease(std::chrono::nanoseconds value) { etcd_lease_ns = value.count(); }
    /// `etcd_timeout_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds etcd_timeout() const { return std::chrono::nanoseconds(etcd_timeout_ns); }
    /// Sets `etcd_timeout_ns`.
    void set_etcd_timeout(std::chrono::nanoseconds value) { etcd_timeout_ns = value.count(); }
    /// `rekey_after_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds rekey_after() const { return std::chrono::nanoseconds(rekey_after_ns); }
    /// Sets `rekey_after_ns`.
    void set_rekey_after(std::chrono::nanoseconds value) { rekey_after_ns = value.count(); }
    /// `expire_after_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds expire_after() const { return std::chrono::nanoseconds(expire_after_ns); }
    /// Sets `expire_after_ns`.
    void set_expire_after(std::chrono::nanoseconds value) { expire_after_ns = value.count(); }
    /// `warm_every_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds warm_every() const { return std::chrono::nanoseconds(warm_every_ns); }
    /// Sets `warm_every_ns`.
    void set_warm_every(std::chrono::nanoseconds value) { warm_every_ns = value.count(); }
    /// `swift_queue_delay_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds swift_queue_delay() const {
        return std::chrono::nanoseconds(swift_queue_delay_ns);
    }
    /// Sets `swift_queue_delay_ns`.
    void set_swift_queue_delay(std::chrono::nanoseconds value) { swift_queue_delay_ns = value.count(); }
    /// `journal_retain_age_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds journal_retain_age() const {
        return std::chrono::nanoseconds(journal_retain_age_ns);
    }
    /// Sets `journal_retain_age_ns`.
    void set_journal_retain_age(std::chrono::nanoseconds value) { journal_retain_age_ns = value.count(); }
    /// `journal_write_delay_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds journal_write_delay() const {
        return std::chrono::nanoseconds(journal_write_delay_ns);
    }
    /// Sets `journal_write_delay_ns`.
    void set_journal_write_delay(std::chrono::nanoseconds value) { journal_write_delay_ns = value.count(); }
    /// `journal_sync_delay_ns` as a duration.
    [[nodiscard]] std::chrono::nanoseconds journal_sync_delay() const {
        return std::chrono::nanoseconds(journal_sync_delay_ns);
    }
    /// Sets `journal_sync_delay_ns`.
    void set_journal_sync_delay(std::chrono::nanoseconds value) { journal_sync_delay_ns = value.count(); }

    /// Reads a TOML file. If it has `[[node]]` tables, `set("name", NAME)` then selects one of those nodes.
    static Result<Config> load(const std::string& path);
    /// Parses TOML text. Errors use `source` as the file name.
    static Result<Config> parse(std::string_view text, const std::string& source);
    /// Changes one setting from text, as `-o KEY=VALUE` does. Write durations as `10us`, `5ms` or `2s`, and sizes as
    /// `64KiB` or `16MiB`. The key `permission` appends a rule, such as `orders publish=gateway subscribe=risk,audit`.
    /// The key `ingest` appends an ingest, such as `itch format=moldudp64 lines=233.54.12.111:26477`.
    Result<void> set(std::string_view key, std::string_view value);
    /// Checks the configuration as a whole (missing name, duplicate peer, unreachable address, ...).
    [[nodiscard]] Result<void> validate() const;
};

/// A difference between the running configuration and a new one.
struct ConfigChange {
    std::string what = {};       ///< such as `log_level: warning -> debug` or ``peer 'c' at 10.0.0.3 is new``
    bool needs_restart = false;  ///< whether the change cannot be applied to a running engine
};

}  // namespace bowline
