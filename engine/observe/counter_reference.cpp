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
    {"rx_packets", "Frames taken from the device."},
    {"tx_packets", "Frames handed to the device."},
    {"rx_other_address", "UDP datagrams for another address or port."},
    {"rx_wrong_vlan", "Frames of another VLAN."},
    {"rx_unknown_tag", "Packets whose tag belongs to no association, as after a restart."},
    {"rx_ack_packets", "ACK packets received."},
    {"rx_unexpected", "Packets of a type that has no use in the current state."},
    {"notices_refused", "Packets dropped because the control thread did not keep up."},
    {"no_packet", "Sends put off because the packet pool was empty."},
    {"rx_no_room", "Data packets dropped to protect other peers' share of the pool; they are retransmitted."},
    {"windows_short", "Times a peer needed a full window while all were lent; see `active_peers`."},
    {"events_full", "Times an association waited for the application to take its events."},
    {"tx_refused", "Times the device took fewer packets than offered; the rest is offered again."},
    {"tx_dropped", "Acks and control packets dropped because the device had no room."},
    {"turns", "Turns of the worker's loop; idle inline polls do not count."},
    {"excluded_data", "Data packets refused because their sender is not in the view."},
    {"need_first_sent", "NEED_FIRST packets sent: data arrived for a connection that is not open here."},
    {"need_first_received", "NEED_FIRST packets received for the current connection."},
    {"need_first_stale", "NEED_FIRST packets received for another connection."},
    {"asks_suppressed", "NEED_FIRST and CLOSE packets held back because one had just been sent."},
    {"rotations", "New conn-ids within an association."},
    {"closes_sent", "CLOSE packets sent."},
    {"closes_received", "CLOSE packets received."},
    {"closes_stale", "CLOSE packets for connections that had already ended."},
    {"forgotten_clean", "Peers' streams forgotten without loss."},
    {"forgotten_dirty", "Peers' streams forgotten with their end unknown."},
    {"expects_over_live", "Associations expected in a slot that was still in use."},
    {"messages_withdrawn", "Messages that the application withdrew before they had left."},
    {"messages_expired", "Messages that had not left after `expire_after`."},
    {"log_refusals", "Times that a neighbour did not admit what was in its log, which then went as packets."},
    {"rx_authentic", "Protected packets that passed authentication."},
    {"rx_forged", "Protected packets with a wrong authentication tag: forged, or damaged on the way."},
    {"rx_replayed", "Protected packets whose counter was used before, or is too old to tell."},
    {"rx_unknown_key", "Protected packets of a session that this node does not have."},
    {"rx_unprotected", "Datagrams without protection that a secured node dropped."},
    {"tx_no_key", "Packets dropped for lack of a session; data is sent again."},
    {"turn_stalls", "Turns that took longer than `stall_after`."},
};

constexpr Meaning kStreams[] = {
    {"data_packets_sent", "Data packets sent, retransmissions included."},
    {"retransmits", "Data packets sent again."},
    {"tail_probes", "Tail loss probes sent."},
    {"timeouts", "Retransmission timeouts."},
    {"window_probes", "Probes sent to a peer whose ring was full."},
    {"acks_received", "Acknowledgements received."},
    {"stale_acks", "Acknowledgements ignored as out of date."},
    {"packets_lost", "Data packets declared lost."},
    {"spurious_retransmits", "Retransmissions of packets that had arrived after all."},
    {"data_packets_admitted", "Data packets put into a receive ring."},
    {"duplicates", "Data packets that had been received before."},
    {"out_of_order", "Data packets that arrived ahead of a missing one."},
    {"beyond_window", "Data packets dropped as beyond the receive window."},
    {"stale_data", "Data packets of an earlier connection."},
    {"no_window", "Data packets of a connection whose opening has not arrived."},
    {"too_old", "Data packets dropped for their timestamp (PAWS)."},
    {"acks_sent", "ACK packets sent."},
    {"peer_stalls", "Times a peer with messages outstanding acknowledged none for a second."},
};

constexpr Meaning kTopics[] = {
    {"topic_tx_packets", "Packets sent on the streams of topics, acks and retransmissions included."},
    {"topic_tx_bytes", "Bytes of those packets, from Bowline's header on."},
    {"topic_rx_packets", "Packets received on the streams of topics."},
    {"topic_retransmits", "Packets of those streams that were sent again."},
    {"topic_malformed", "Packets of those streams with a frame that is cut off or has impossible values."},
};

constexpr Meaning kMulticast[] = {
    {"multicast_tx_packets", "Packets with messages that were sent to groups; with two lines, each counts twice."},
    {"multicast_tx_bytes", "Bytes of those, and of beats, repairs and probes, from Bowline's header on."},
    {"multicast_tx_beats", "Packets to groups that only name the next number."},
    {"multicast_tx_repairs", "Packets that were sent again, to one subscriber."},
    {"multicast_repairs_put_off", "Times that repairs had to wait because their budget was used up."},
    {"multicast_tx_probes", "Questions to a subscriber that had not confirmed what was sent."},
    {"multicast_rx_reports", "Reports from subscribers."},
    {"multicast_returns", "Times that a subscriber was moved from unicast to multicast."},
    {"multicast_fallbacks", "Times that one was moved back."},
    {"multicast_breaks", "Times that a topic's log overran what was being sent to its group."},
    {"multicast_tx_reports", "Reports to publishers."},
    {"multicast_asked", "Packets that this node has asked for again."},
    {"multicast_rx_repairs", "Repairs received."},
    {"multicast_rx_duplicates", "Packets that this node had already, as from the other line."},
    {"multicast_rx_foreign", "Packets of other clusters, of topics that this node does not read, and of `doctor`."},
    {"multicast_rx_no_room", "Packets dropped because the application did not keep up."},
    {"multicast_rx_malformed", "Packets of multicast with impossible values."},
    {"multicast_a_packets", "Packets with messages received on line A."},
    {"multicast_a_first", "Packets that came on line A before any other copy."},
    {"multicast_a_lost", "Packets that line A has left out."},
    {"multicast_b_packets", "Packets with messages received on line B."},
    {"multicast_b_first", "Packets that came on line B before any other copy."},
    {"multicast_b_lost", "Packets that line B has left out."},
    {"multicast_b_ahead", "1 if line B has lately been first more often than A."},
};

constexpr Meaning kControl[] = {
    {"control_arp_requests_sent", "ARP requests and neighbour solicitations sent."},
    {"control_arp_replies_sent", "ARP replies and solicited neighbour advertisements sent."},
    {"control_arp_learned", "MAC addresses learned or changed."},
    {"control_arp_unknown_sender", "ARP or neighbour discovery packets from neither a peer nor the gateway."},
    {"control_bad_source_mac", "Frames from a multicast or all-zero MAC address."},
    {"control_arp_static_ignored", "ARP or neighbour discovery packets that contradict a configured `mac`."},
    {"control_arp_rate_limited", "ARP requests and neighbour solicitations left unanswered by the rate limit."},
    {"control_address_defended", "Probes for this node's address that it answered, and claims that it contested."},
    {"control_duplicate_address", "Frames from another machine that uses this node's IP address."},
    {"control_own_frame", "Frames of this node that came back to it."},
    {"control_echo_replies_sent", "ICMP echo replies sent."},
    {"control_echo_rate_limited", "ICMP echo requests left unanswered by the rate limit."},
    {"control_wrong_vlan", "Control frames of another VLAN."},
    {"control_not_for_us", "Control frames for another IP address or UDP port."},
    {"control_unexpected_type", "Packets of a type that the control thread does not handle."},
    {"control_hello_unknown_address", "Handshake packets from an address that is no peer's."},
    {"control_hello_name_mismatch", "Handshake packets whose names differ from the configuration."},
    {"control_hello_sent", "HELLO packets sent."},
    {"control_hello_ack_sent", "HELLO_ACK packets sent."},
    {"control_hello_done_sent", "HELLO_DONE packets sent."},
    {"control_resets_sent", "RESET packets sent in answer to an unknown tag."},
    {"control_reset_unknown_address", "Unknown tags left unanswered because the sender is no peer."},
    {"control_reset_rate_limited", "RESET packets held back by the rate limit."},
    {"control_reset_obeyed", "RESET packets that started a new handshake."},
    {"control_reset_stale", "RESET packets for a tag that is out of use."},
    {"control_associations", "Associations that came into use."},
    {"control_peers_restarted", "Times a peer came back as a new process."},
    {"control_peers_stopped", "Times a peer shut down cleanly."},
    {"control_peers_silent", "Times a peer was declared down for its silence."},
    {"control_peers_gave_up", "Times a peer did not acknowledge within `give_up`."},
    {"control_close_stale", "CLOSE packets for a tag that is out of use."},
    {"control_close_unsupported", "CLOSE packets that reached the control thread with a reason other than a stop."},
    {"control_rotations_asked", "Rotations that a peer asked for with NEED_FIRST."},
    {"control_peers_forgotten", "Times a peer was forgotten."},
    {"control_heartbeats", "Heartbeats sent to idle peers."},
    {"control_probes", "Probes sent to suspected peers."},
    {"control_suspicions", "Times a peer was silent for `suspect_after`."},
    {"control_suspicions_refuted", "Times a suspected peer answered."},
    {"control_mld_reports_sent",
     "Reports that tell switches of this node's IPv6 groups, such as that for neighbour solicitations."},
    {"control_igmp_reports_sent", "Reports that tell switches of this node's IPv4 groups."},
    {"control_key_sessions", "Sessions that came into use: one for each key exchange."},
    {"control_key_messages_sent", "Messages of the key exchange, refusals included."},
    {"control_key_stale", "Key messages that changed nothing: replayed, repeated, crossed, or in need of a ticket."},
    {"control_key_forged_hello", "Greetings that came with new keys, but did not open with them."},
    {"control_key_refused",
     "Key exchanges that failed because keys or names do not match, or a public key is missing."},
    {"control_key_other_level", "Greetings from a peer with another `security`."},
    {"control_key_unknown_address", "Key messages and unauthenticated packets from the address of no peer."},
    {"control_key_rate_limited", "Key messages not sent or not processed because of a rate limit."},
    {"control_warnings_suppressed", "Warnings kept out of the log by its rate limit."},
    {"control_requests_refused", "Requests refused because the control thread's queue was full."},
};

constexpr Meaning kHandshakes[] = {
    {"handshake_refused_own_name", "The sender has this node's name: a reflection, or a second node of that name."},
    {"handshake_refused_wrong_name", "The names are not those of this handshake."},
    {"handshake_refused_bad_parameters", "Tag or nonce is 0, or the packet size is too small for the protocol."},
    {"handshake_refused_dead_incarnation", "From a process that a later one has replaced."},
    {"handshake_refused_other_incarnation", "From a process other than the one whose handshake has just begun."},
    {"handshake_refused_old_nonce", "From an earlier handshake."},
    {"handshake_refused_duplicate", "A copy of a packet that has been answered."},
    {"handshake_refused_simultaneous", "Both ends greeted at once, and this node's greeting stands."},
    {"handshake_refused_wrong_nonce", "An answer to no open greeting."},
    {"handshake_refused_stale_confirmation", "Confirms an association that is not expected."},
    {"handshake_refused_stopped", "Arrived after this node had begun to stop."},
};

constexpr Meaning kStrays[] = {
    {"stray_truncated", "Frames that end within a header or before their IP length."},
    {"stray_other_ethertype", "Frames that are neither IP nor ARP, or IPv6 on a node without it."},
    {"stray_bad_arp",
     "ARP packets not for Ethernet and IPv4, or with an unknown operation; invalid neighbour discovery."},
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
    {"malformed_bad_extension", "Packets with a truncated or impossible extension."},
    {"malformed_bad_body", "Control packets of the wrong size or with impossible values."},
    {"malformed_bad_name", "Packets with a node name that is empty, too long or not printable ASCII."},
    {"malformed_bad_frame", "Data packets whose frames are out of order or do not fill them exactly."},
    {"malformed_empty_data", "Data packets without a frame."},
};

constexpr Meaning kHost[] = {
    {"host_links", "Peers that are reached through shared memory. A gauge."},
    {"host_share_up", "1 while `bowline share` connects this node to a network, otherwise 0. A gauge."},
    {"host_rx_packets", "Packets read from shared memory."},
    {"host_tx_packets", "Packets written to shared memory."},
    {"host_tx_waited", "Packets that had to wait for room in a ring."},
    {"host_tx_dropped", "Packets dropped because nobody was there to take them, or too many were waiting."},
    {"host_rx_forged", "Packets refused because a neighbour sent them in another peer's name."},
    {"host_links_broken", "Links replaced because their memory held invalid data."},
    {"host_wakes_sent", "System calls made to wake a sleeping neighbour."},
};

constexpr Meaning kDevice[] = {
    {"device_link_up", "1 while the link is up, otherwise 0. A gauge, which a reset leaves alone."},
    {"device_reopened", "Times the device was reopened, as after its interface had vanished."},
    {"device_rx_packets", "Frames received, as the driver counts them."},
    {"device_tx_packets", "Frames sent, as the driver counts them."},
    {"device_rx_missed", "Frames that the device dropped because they were not fetched in time."},
    {"device_rx_errors", "Frames that the device received in error."},
    {"device_tx_errors", "Frames that the device failed to send."},
    {"device_rx_no_buffer", "Times the driver found no free packet to receive into."},
    {"port_rx_chained", "Frames dropped as larger than a packet buffer."},
    {"port_rx_short", "Frames dropped as shorter than an Ethernet header."},
    {"port_alloc_failed", "Allocations that found the packet pool empty."},
    {"queue_N_rx_packets", "Frames that arrived on this dedicated worker's queue."},
    {"queue_N_handed_over", "Frames that this worker passed to the one that owns their peer."},
    {"queue_N_hand_over_refused", "Frames that this worker dropped because the owner's ring was full."},
};

constexpr Meaning kMembership[] = {
    {"members_listed", "Peers that etcd lists. A gauge."},
    {"members_answering", "Peers found in etcd that answer, whether it still lists them or not. A gauge."},
    {"members_refused", "Nodes in etcd that cannot be peers; `bowline ctl members` says why. A gauge."},
    {"members_conflict", "1 while another node has this one's name, address or key, otherwise 0. A gauge."},
    {"etcd_connected", "1 while this node follows etcd, otherwise 0. A gauge."},
    {"etcd_revision", "The latest revision read from etcd. A gauge."},
    {"etcd_failures", "Times an endpoint was given up for the next one."},
    {"etcd_listings", "Complete listings of the members."},
    {"etcd_stale_answers", "Listings ignored for an older term or revision, or as another etcd cluster's."},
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
    {"Refused handshake packets", kHandshakes},
    {"Frames dropped below the protocol", kStrays, true},
    {"Malformed packets", kMalformed, true},
    {"Membership through etcd", kMembership},
    {"Processes of this machine", kHost},
    {"Device", kDevice},
};

constexpr const char* kIntroduction = R"(# Counters

<!-- Generated by `bowline keys --counters` from engine/observe/counter_reference.cpp. -->

`bowline ctl counters`, `Engine::counters()`, DPDK's telemetry and Prometheus show these
([OPERATING.md](../operate/OPERATING.md)). Where a row has two names, the workers count under the first and the control thread under
the second. `N` is the number of a worker, from 0.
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
