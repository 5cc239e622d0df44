#include "engine/observe/counter_reference.hpp"

#include <span>

#include <fmt/format.h>

#include "control/counters.hpp"
#include "dataplane/worker/config.hpp"

namespace bowline::engine {

namespace {

struct Meaning {
    std::string_view name;
    std::string_view text;
};

#define BOWLINE_MEANING(name, meaning) {#name, meaning},
constexpr Meaning kWorker[] = {
    BOWLINE_WORKER_COUNTERS(BOWLINE_MEANING)  // and one that the engine adds:
    {"turn_stalls", "Iterations of the worker's loop that took longer than `stall_after`."},
};
#undef BOWLINE_MEANING

constexpr Meaning kStreams[] = {
    {"data_packets_sent", "Data packets sent, retransmissions included."},
    {"retransmits", "Data packets retransmitted."},
    {"tail_probes", "Tail loss probes sent."},
    {"timeouts", "Retransmission timeouts."},
    {"window_probes", "Probes sent to a peer whose receive ring was full."},
    {"acks_received", "Acknowledgements received."},
    {"stale_acks", "Acknowledgements ignored as out of date."},
    {"packets_lost", "Data packets declared lost."},
    {"spurious_retransmits", "Unnecessary retransmissions: the original packet had arrived."},
    {"data_packets_admitted", "Data packets put into a receive ring."},
    {"duplicates", "Data packets that had been received before."},
    {"out_of_order", "Data packets that arrived ahead of a missing one."},
    {"beyond_window", "Data packets dropped because they were beyond the receive window."},
    {"stale_data", "Data packets of an earlier connection."},
    {"no_window", "Data packets of a connection whose first packet has not arrived."},
    {"too_old", "Data packets dropped because their timestamp was too old (PAWS)."},
    {"acks_sent", "ACK packets sent."},
    {"peer_stalls", "Times a peer acknowledged none of its outstanding messages for a second."},
};

constexpr Meaning kTopics[] = {
    {"topic_tx_packets", "Packets sent on topic streams, including acknowledgements and retransmissions."},
    {"topic_tx_bytes", "Bytes sent on topic streams, counted from the start of Bowline's header."},
    {"topic_rx_packets", "Packets received on topic streams."},
    {"topic_retransmits", "Packets retransmitted on topic streams."},
    {"topic_malformed", "Packets on topic streams with a frame that is truncated or has invalid values."},
    {"topic_subscriptions_denied",
     "Times that this node was refused a topic or a whole subscription, because it is not permitted to read it."},
    {"topic_publishers_denied",
     "Times that this node stopped reading a topic, or did not start, because its publisher is not permitted to "
     "publish it."},
    {"topic_subscribers_denied", "Times that a peer wanted to read a topic of this node without the permission."},
    {"topic_publications_denied",
     "Times that this node was told that it is not permitted to publish a topic, by a peer or by its own reloaded "
     "rules."},
};

constexpr Meaning kMulticast[] = {
    {"multicast_tx_packets", "Data packets sent to multicast groups. With lines A and B, each packet counts twice."},
    {"multicast_tx_bytes",
     "Bytes of multicast data packets, heartbeats, retransmissions and probes, counted from the start of Bowline's "
     "header."},
    {"multicast_tx_beats", "Multicast heartbeats sent: packets that only announce the next sequence number."},
    {"multicast_tx_repairs", "Multicast packets retransmitted, counted once for each subscriber that asked."},
    {"multicast_tx_shared_repairs", "Multicast packets retransmitted to the group, because several subscribers asked."},
    {"multicast_repairs_put_off", "Times retransmissions were postponed because their budget was used up."},
    {"multicast_tx_probes", "Probes sent to a subscriber that had not acknowledged the packets sent to it."},
    {"multicast_rx_reports", "Status reports (acknowledgements and NAKs) received from subscribers."},
    {"multicast_returns", "Times a subscriber was moved from unicast to multicast."},
    {"multicast_fallbacks", "Times a subscriber was moved from multicast back to unicast."},
    {"multicast_breaks", "Times a topic log overwrote messages before they were sent to the multicast group."},
    {"multicast_tx_reports", "Status reports (acknowledgements and NAKs) sent to publishers."},
    {"multicast_asked", "Multicast packets whose retransmission this node requested."},
    {"multicast_rx_repairs", "Retransmissions of multicast packets received."},
    {"multicast_rx_duplicates",
     "Multicast packets that had already arrived, for example on the other of lines A and B."},
    {"multicast_rx_foreign",
     "Multicast packets from other clusters, from topics that this node does not read, or from `doctor`."},
    {"multicast_rx_no_room", "Multicast packets dropped because the application did not keep up."},
    {"multicast_rx_malformed", "Multicast packets with invalid values."},
    {"multicast_a_packets", "Data packets received on line A."},
    {"multicast_a_first", "Packets whose first copy arrived on line A."},
    {"multicast_a_lost", "Packets lost on line A."},
    {"multicast_b_packets", "Data packets received on line B."},
    {"multicast_b_first", "Packets whose first copy arrived on line B."},
    {"multicast_b_lost", "Packets lost on line B."},
    {"multicast_b_ahead", "1 if recent packets arrived first on line B more often than on line A."},
};

#define BOWLINE_MEANING(name, meaning) {"control_" #name, meaning},
constexpr Meaning kControl[] = {
    BOWLINE_CONTROL_COUNTERS(BOWLINE_MEANING)  // and one that the engine adds:
    {"control_requests_refused", "Requests rejected because the control thread's queue was full."},
};
#undef BOWLINE_MEANING

constexpr Meaning kHandshakes[] = {
    {"handshake_refused_own_name",
     "Handshake packets whose sender has this node's name. They were reflected, or a second node uses the name."},
    {"handshake_refused_wrong_name", "Handshake packets whose node names do not match the handshake."},
    {"handshake_refused_bad_parameters",
     "Handshake packets whose tag or nonce is 0, or whose packet size is too small for the protocol."},
    {"handshake_refused_dead_incarnation", "Handshake packets from a process that a newer one has replaced."},
    {"handshake_refused_other_incarnation",
     "Handshake packets from a process other than the one whose handshake has just begun."},
    {"handshake_refused_old_nonce", "Packets from an earlier handshake."},
    {"handshake_refused_duplicate", "Duplicates of handshake packets that were already answered."},
    {"handshake_refused_simultaneous",
     "Times both nodes started a handshake at once, and this node's took precedence."},
    {"handshake_refused_wrong_nonce", "Handshake replies that match no outstanding HELLO."},
    {"handshake_refused_stale_confirmation",
     "Handshake packets that confirm an association that this node does not expect."},
    {"handshake_refused_stopped", "Handshake packets that arrived after this node had begun to stop."},
};

constexpr Meaning kStrays[] = {
    {"stray_truncated", "Frames that end within a header, or are shorter than their IP length says."},
    {"stray_other_ethertype", "Frames that are neither IP nor ARP, and IPv6 frames on a node that does not use IPv6."},
    {"stray_bad_arp",
     "ARP packets that are not for Ethernet and IPv4 or have an unknown operation, and invalid neighbour discovery "
     "packets."},
    {"stray_bad_ip_header", "IP headers with a wrong version or header length."},
    {"stray_bad_length", "Packets whose IP and UDP lengths disagree."},
    {"stray_bad_ip_checksum", "Packets with a wrong IPv4 checksum."},
    {"stray_fragment", "IP fragments, which Bowline neither sends nor reassembles."},
    {"stray_other_protocol",
     "IP packets other than UDP, echo requests, neighbour discovery, and IGMP or MLD for hosts."},
    {"stray_bad_icmp_checksum", "Packets with a wrong ICMP checksum."},
    {"stray_bad_udp_checksum", "Packets with a wrong UDP checksum."},
    {"stray_no_udp_checksum", "Packets without the UDP checksum that `integrity` requires."},
};

constexpr Meaning kMalformed[] = {
    {"malformed_too_short", "Datagrams shorter than Bowline's header."},
    {"malformed_bad_magic", "Datagrams of another protocol."},
    {"malformed_bad_version", "Packets of an unsupported wire version."},
    {"malformed_bad_type", "Packets of an unknown type."},
    {"malformed_bad_flags", "Packets with unknown, misplaced or contradictory flags."},
    {"malformed_reserved_set", "Packets with a reserved field that is not 0."},
    {"malformed_bad_extension", "Packets with a truncated or invalid extension."},
    {"malformed_bad_body", "Control packets of the wrong size or with invalid values."},
    {"malformed_bad_name", "Packets with a node name that is empty, too long or not printable ASCII."},
    {"malformed_bad_frame", "Data packets whose frames are out of order or do not fill the packet exactly."},
    {"malformed_empty_data", "Data packets without a frame."},
};

constexpr Meaning kHost[] = {
    {"host_links", "Peers that are reached through shared memory. A gauge."},
    {"host_share_up", "1 while `bowline share` connects this node to a network, otherwise 0. A gauge."},
    {"host_rx_packets", "Packets read from shared memory."},
    {"host_tx_packets", "Packets written to shared memory."},
    {"host_tx_waited", "Packets that had to wait for room in a ring."},
    {"host_tx_dropped", "Packets dropped because their receiver was absent, or too many packets were waiting."},
    {"host_rx_forged", "Packets rejected because a local peer sent them in another peer's name."},
    {"host_links_broken", "Shared-memory links replaced because their memory contained invalid data."},
    {"host_wakes_sent", "System calls made to wake a sleeping local peer."},
};

constexpr Meaning kDevice[] = {
    {"device_link_up", "1 while the link is up, otherwise 0. A gauge; resetting the counters does not change it."},
    {"device_reopened", "Times the device was reopened, for example after its interface had disappeared."},
    {"device_switch_overs", "Times a bond's other member became the active one."},
    {"device_rx_packets", "Frames received, as the driver counts them."},
    {"device_tx_packets", "Frames sent, as the driver counts them."},
    {"device_rx_missed", "Frames that the device dropped because they were not fetched in time."},
    {"device_rx_errors", "Frames that the device received with errors."},
    {"device_tx_errors", "Frames that the device failed to send."},
    {"device_rx_no_buffer", "Times the driver had no free packet buffer to receive into."},
    {"port_rx_chained", "Frames dropped because they were larger than a packet buffer."},
    {"port_rx_short", "Frames dropped because they were shorter than an Ethernet header."},
    {"port_alloc_failed", "Allocations that found the packet pool empty."},
    {"queue_N_rx_packets", "Frames that arrived on this dedicated worker's queue."},
    {"queue_N_handed_over", "Frames that this worker passed to the worker that owns their peer."},
    {"queue_N_hand_over_refused",
     "Frames that this worker dropped because the ring to the worker that owns their peer was full."},
};

constexpr Meaning kIngests[] = {
    {"ingest_packets", "Datagrams received on the lines of ingests."},
    {"ingest_gaps", "Times that no line of an ingest brought some of the exchange's numbers."},
    {"ingest_missed", "The exchange's numbers in those gaps."},
    {"ingest_malformed", "Datagrams of a line that were too short or too long, or had a wrong length or checksum."},
    {"ingest_wild", "Datagrams dropped because their line did not go on from their number or session."},
    {"ingest_dropped", "Datagrams dropped because the application did not poll in time, or the topic had no room."},
};

constexpr Meaning kMembership[] = {
    {"members_listed", "Peers that etcd lists. A gauge."},
    {"members_answering", "Peers discovered through etcd that respond, whether or not etcd still lists them. A gauge."},
    {"members_refused", "Nodes in etcd that cannot be peers; `bowline ctl members` says why. A gauge."},
    {"members_conflict", "1 while another node has this node's name, address or public key, otherwise 0. A gauge."},
    {"etcd_connected", "1 while this node is receiving updates from etcd, otherwise 0. A gauge."},
    {"etcd_revision", "The latest revision read from etcd. A gauge."},
    {"etcd_failures", "Times this node gave up on an etcd endpoint and tried the next one."},
    {"etcd_listings", "Times the complete list of members was read from etcd."},
    {"etcd_stale_answers",
     "Member lists ignored because they had an older term or revision, or came from another etcd cluster."},
    {"etcd_resets", "Times etcd was found to have lost its history."},
    {"etcd_leases", "Leases granted to this node; more than one means that a lease has ended."},
};

struct Section {
    std::string_view title;
    std::span<const Meaning> counters;
    bool also_with_rx = false;  ///< the workers count the same under `rx_NAME`
};

constexpr Section kSections[] = {
    {"Worker", kWorker},
    {"Streams, summed over all peers", kStreams},
    {"Topics", kTopics},
    {"Multicast", kMulticast},
    {"Ingests", kIngests},
    {"Control thread", kControl},
    {"Rejected handshake packets", kHandshakes},
    {"Frames dropped below the protocol", kStrays, true},
    {"Malformed packets", kMalformed, true},
    {"Membership through etcd", kMembership},
    {"Local peers", kHost},
    {"Device", kDevice},
};

constexpr const char* kIntroduction = R"(# Counters

<!-- Generated by `bowline keys --counters` from engine/observe/counter_reference.cpp. -->

This page lists the counters of an engine. You can read them with `bowline ctl counters`, `Engine::counters()`, DPDK's
telemetry or Prometheus, as [OPERATING.md](../operate/OPERATING.md) explains. A gauge shows a current value instead of a
total. [PROTOCOL.md](../PROTOCOL.md) defines the packet types, such as NEED_FIRST.

Where a row has two names, the first counts what the workers saw, and the second what the control thread saw. `N` in a
name is the number of a worker, starting at 0.
)";

/// `queue_3_rx_packets` is listed as `queue_N_rx_packets`.
std::string listed_name(std::string_view name) {
    constexpr std::string_view queue = "queue_";
    const std::size_t rest = name.starts_with(queue) ? name.find('_', queue.size()) : std::string_view::npos;
    return rest == std::string_view::npos ? std::string(name) : "queue_N" + std::string(name.substr(rest));
}

}  // namespace

std::string_view counter_meaning(std::string_view name) {
    const std::string listed = listed_name(name);
    for (const Section& section : kSections) {
        const std::string_view wanted = section.also_with_rx && name.starts_with("rx_") ? name.substr(3) : listed;
        for (const Meaning& counter : section.counters) {
            if (counter.name == wanted) {
                return counter.text;
            }
        }
    }
    return {};
}

std::string counter_reference() {
    std::string page = kIntroduction;
    for (const Section& section : kSections) {
        page += fmt::format("\n## {}\n\n| counter | meaning |\n|---|---|\n", section.title);
        for (const Meaning& counter : section.counters) {
            page += fmt::format("| {}`{}` | {} |\n", section.also_with_rx ? fmt::format("`rx_{}`, ", counter.name) : "",
                                counter.name, counter.text);
        }
    }
    return page;
}

}  // namespace bowline::engine
