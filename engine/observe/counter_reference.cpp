#include "engine/observe/counter_reference.hpp"

#include <span>

#include <fmt/format.h>

namespace bowline::engine {

namespace {

struct Meaning {
    std::string_view name;
    std::string_view text;
};

constexpr Meaning kWorker[] = {
    {"rx_packets", "Frames received from the device."},
    {"tx_packets", "Frames handed to the device."},
    {"rx_other_address", "UDP datagrams for another address or port."},
    {"rx_wrong_vlan", "Frames of another VLAN."},
    {"rx_unknown_tag", "Packets whose tag belongs to no association, for example after a restart."},
    {"rx_ack_packets", "ACK packets received."},
    {"rx_unexpected", "Packets of a type that is not expected in the current state."},
    {"notices_refused", "Packets dropped because the control thread did not keep up."},
    {"no_packet", "Transmissions postponed because the packet pool was empty."},
    {"rx_no_room", "Data packets dropped to protect other peers' share of the pool; they are retransmitted."},
    {"windows_short",
     "Times a peer needed a full window while other peers were using all of them; see `active_peers`."},
    {"events_full", "Times the worker postponed an action because the application had not yet polled a peer's events."},
    {"tx_refused", "Times the device accepted fewer packets than it was offered. The rest are offered again."},
    {"tx_dropped", "Acknowledgements and control packets dropped because the device had no room."},
    {"turns", "Iterations of the worker's loop. Idle polls in inline mode do not count."},
    {"excluded_data", "Data packets rejected because their sender is not in the view."},
    {"need_first_sent", "NEED_FIRST packets sent because data arrived for a connection that is not open on this node."},
    {"need_first_received", "NEED_FIRST packets received for the current connection."},
    {"need_first_stale", "NEED_FIRST packets received for another connection."},
    {"asks_suppressed", "NEED_FIRST and CLOSE packets suppressed because one had just been sent."},
    {"rotations", "Times a stream switched to a new connection id within an association."},
    {"closes_sent", "CLOSE packets sent."},
    {"closes_received", "CLOSE packets received."},
    {"closes_stale", "CLOSE packets for connections that had already ended."},
    {"forgotten_clean", "Times this node discarded the state of a peer's stream without losing messages."},
    {"forgotten_dirty",
     "Times this node discarded the state of a peer's stream without knowing where the stream ended."},
    {"expects_over_live", "Times a new association was assigned a slot that the previous one was still using."},
    {"messages_withdrawn", "Messages that the application withdrew before they were transmitted."},
    {"messages_expired", "Messages withdrawn because they were not transmitted within `expire_after`."},
    {"log_refusals",
     "Times a local peer did not accept messages from the shared-memory log, so they were sent as packets."},
    {"rx_authentic", "Protected packets that passed authentication."},
    {"rx_forged", "Protected packets with a wrong authentication tag. They were forged, or damaged in transit."},
    {"rx_replayed", "Protected packets whose counter was already used, or is too old for the replay check."},
    {"rx_unknown_key", "Protected packets of a session that this node does not have."},
    {"rx_unprotected", "Unprotected datagrams dropped because this node has security on."},
    {"tx_no_key", "Packets dropped because there was no secure session. Data packets are retransmitted later."},
    {"turn_stalls", "Iterations of the worker's loop that took longer than `stall_after`."},
};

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
    {"multicast_tx_repairs", "Multicast packets retransmitted to a single subscriber."},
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

constexpr Meaning kControl[] = {
    {"control_arp_requests_sent", "ARP requests and neighbour solicitations sent."},
    {"control_arp_replies_sent", "ARP replies and solicited neighbour advertisements sent."},
    {"control_arp_learned", "MAC addresses learned or changed."},
    {"control_arp_unknown_sender", "ARP or neighbour discovery packets from neither a peer nor the gateway."},
    {"control_bad_source_mac", "Frames from a multicast or all-zero MAC address."},
    {"control_arp_static_ignored", "ARP or neighbour discovery packets that contradict a configured `mac`."},
    {"control_arp_rate_limited", "ARP requests and neighbour solicitations not answered because of the rate limit."},
    {"control_address_defended",
     "Times this node answered a probe for its address, or contested another host's claim to it."},
    {"control_duplicate_address", "Frames from another machine that uses this node's IP address."},
    {"control_own_frame", "Frames that this node sent and then received itself."},
    {"control_echo_replies_sent", "ICMP echo replies sent."},
    {"control_echo_rate_limited", "ICMP echo requests not answered because of the rate limit."},
    {"control_wrong_vlan", "Control frames of another VLAN."},
    {"control_not_for_us", "Control frames for another IP address or UDP port."},
    {"control_unexpected_type", "Packets of a type that the control thread does not handle."},
    {"control_hello_unknown_address", "Handshake packets from an address that belongs to no peer."},
    {"control_hello_name_mismatch", "Handshake packets whose names differ from the configuration."},
    {"control_hello_sent", "HELLO packets sent."},
    {"control_hello_ack_sent", "HELLO_ACK packets sent."},
    {"control_hello_done_sent", "HELLO_DONE packets sent."},
    {"control_resets_sent", "RESET packets sent in answer to an unknown tag."},
    {"control_reset_unknown_address",
     "Packets with an unknown tag that got no RESET because the sender is not a peer."},
    {"control_reset_rate_limited", "RESET packets suppressed by the rate limit."},
    {"control_reset_obeyed", "RESET packets that started a new handshake."},
    {"control_reset_stale", "RESET packets for a tag that is no longer in use."},
    {"control_associations", "Associations established."},
    {"control_peers_restarted", "Times a peer came back as a new process."},
    {"control_peers_stopped", "Times a peer shut down cleanly."},
    {"control_peers_silent", "Times a peer was declared down because it was silent."},
    {"control_peers_gave_up", "Times a peer did not acknowledge within `give_up`."},
    {"control_close_stale", "CLOSE packets for a tag that is no longer in use."},
    {"control_close_unsupported", "CLOSE packets that reached the control thread with a reason other than a stop."},
    {"control_rotations_asked", "Changes of connection id that a peer requested with NEED_FIRST."},
    {"control_peers_forgotten",
     "Times this node discarded its association with a peer and the state of the peer's stream."},
    {"control_heartbeats", "Heartbeats sent to idle peers."},
    {"control_probes", "Probes sent to suspected peers."},
    {"control_suspicions", "Times a peer was silent for `suspect_after`."},
    {"control_suspicions_refuted", "Times a suspected peer answered."},
    {"control_mld_reports_sent",
     "MLD reports sent. They tell switches which IPv6 multicast groups this node has joined, such as the one for "
     "neighbour solicitations."},
    {"control_igmp_reports_sent",
     "IGMP reports sent. They tell switches which IPv4 multicast groups this node has joined."},
    {"control_key_sessions", "Secure sessions established, one for each key exchange."},
    {"control_key_messages_sent", "Key exchange messages sent, including refusals."},
    {"control_key_stale",
     "Key exchange messages that had no effect: they were replayed or duplicated, crossed with this node's own, or "
     "needed a ticket."},
    {"control_key_forged_hello",
     "Handshake packets that arrived with a key exchange, but failed authentication with its new encryption keys."},
    {"control_key_refused",
     "Key exchanges that failed because encryption keys or names do not match, or a public key is missing."},
    {"control_key_other_level", "Handshake attempts from a peer with a different `security` setting."},
    {"control_key_unknown_address",
     "Key exchange messages and unauthenticated packets from an address that belongs to no peer."},
    {"control_key_rate_limited", "Key exchange messages not sent or not processed because of a rate limit."},
    {"control_warnings_suppressed", "Warnings left out of the diagnostic log because of its rate limit."},
    {"control_requests_refused", "Requests rejected because the control thread's queue was full."},
};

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
