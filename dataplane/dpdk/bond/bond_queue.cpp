#include "dataplane/dpdk/bond/bond_queue.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <functional>
#include <string_view>

#include <rte_ethdev.h>
#include <rte_mbuf.h>

#include "dataplane/dpdk/own_bursts.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/member_mark.hpp"

namespace bowline::dataplane::dpdk {
namespace {

namespace wire = protocol::wire;

constexpr std::size_t kArpFrameMax = 64;  // padded, and with a VLAN tag

enum class BondTraffic : std::uint8_t { udp, resolution, query, report, beacon, other };

std::span<std::byte> bytes_of_packet(const rte_mbuf* packet) {
    return {rte_pktmbuf_mtod(packet, std::byte*), packet->data_len};
}

std::uint64_t mac_number(const std::byte* bytes) { return wire::load_le64(bytes) & 0xFFFF'FFFF'FFFFU; }
bool is_for_many(const std::byte* frame) { return (wire::load_u8(frame) & 1U) != 0; }
bool is_ipv6_header(const std::byte* ip) { return wire::load_be16(ip - 2) == wire::kEtherTypeIpv6; }
std::size_t ipv4_header_bytes(const std::byte* ip) { return (wire::load_u8(ip) & 0xFU) * std::size_t{4}; }

/// May read beyond a short frame, but not beyond its buffer. Whoever gets the frame checks it.
[[gnu::always_inline]] inline BondTraffic traffic_of(const std::byte* frame) {
    constexpr std::uint8_t kIgmpQuery = 0x11;
    constexpr std::uint8_t kMldQuery = 130;
    constexpr std::uint8_t kSolicitation = 135;
    constexpr std::uint8_t kAdvertisement = 136;
    const std::byte* const ip = frame + wire::ip_offset(frame);
    const std::uint16_t type = wire::load_be16(ip - 2);
    if (type == wire::kEtherTypeIpv4) {
        const std::uint8_t next = wire::load_u8(ip + 9);
        return next == wire::kIpProtocolUdp                              ? BondTraffic::udp
               : next != wire::kIpProtocolIgmp                           ? BondTraffic::other
               : wire::load_u8(ip + ipv4_header_bytes(ip)) == kIgmpQuery ? BondTraffic::query
                                                                         : BondTraffic::report;
    }
    if (type != wire::kEtherTypeIpv6) {
        return type == wire::kEtherTypeArp      ? BondTraffic::resolution
               : type == bond::kEtherTypeBeacon ? BondTraffic::beacon
                                                : BondTraffic::other;
    }
    const std::uint8_t next = wire::load_u8(ip + 6);
    if (next == wire::kNextHopByHop) {  // which only MLD has
        return wire::load_u8(ip + wire::kIpv6Bytes + 8) == kMldQuery ? BondTraffic::query : BondTraffic::report;
    }
    const std::uint8_t icmp = next == wire::kIpProtocolIcmpv6 ? wire::load_u8(ip + wire::kIpv6Bytes) : 0;
    return next == wire::kIpProtocolUdp                      ? BondTraffic::udp
           : icmp == kSolicitation || icmp == kAdvertisement ? BondTraffic::resolution
                                                             : BondTraffic::other;
}

/// Routers may drop an IGMP report from outside their subnet, but not one from 0.0.0.0 (RFC 3376 §4.2.13).
void clear_igmp_source(std::byte* frame) {
    if (std::byte* const ip = frame + wire::ip_offset(frame); !is_ipv6_header(ip)) {
        wire::store_be32(ip + 12, 0);
        wire::store_le16(ip + 10, 0);
        wire::store_le16(ip + 10, wire::internet_checksum({ip, ipv4_header_bytes(ip)}));
    }
}

bond::Frame frame_of(bond::Member member, bool is_from_node, std::span<const std::byte> bytes) {
    bond::Frame frame{.member = member, .is_from_node = is_from_node};
    frame.length = static_cast<std::uint16_t>(std::min(bytes.size(), frame.bytes.size()));
    std::memcpy(frame.bytes.data(), bytes.data(), frame.length);
    return frame;
}

}  // namespace

protocol::Time bond_time() {
    return protocol::Time::at_ns(std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count());
}

void BondQueue::serve(std::uint16_t port_id, void** queues) { use_own_bursts<BondQueue>(port_id, queues); }

// — receiving —

/// The usual cases of is_wanted().
[[gnu::always_inline]] inline bool BondQueue::is_plainly_wanted(bond::Member member, const std::byte* frame) const {
    if (traffic_of(frame) != BondTraffic::udp) {
        return false;
    }
    if (!is_for_many(frame)) {
        return mac_number(frame) == state_.macs[member].load(std::memory_order_relaxed);
    }
    const std::uint64_t from = mac_number(frame + RTE_ETHER_ADDR_LEN);
    return from != state_.macs[0].load(std::memory_order_relaxed) &&
           from != state_.macs[1].load(std::memory_order_relaxed) &&
           !state_.has_filtered_ports.load(std::memory_order_relaxed);
}

[[gnu::always_inline]] inline std::uint16_t BondQueue::receive_from(bond::Member member, rte_mbuf** packets,
                                                                    std::uint16_t room) {
    PortGate& gate = *members_[member].gate;
    const bool is_open = gate.open();
    if (!is_open && !gate.drains()) [[unlikely]] {
        gate.stand_aside();
        return 0;
    }
    if (room == 0) {
        return 0;
    }
    const std::uint16_t count = rte_eth_rx_burst(members_[member].port_id, queue_, packets, room);
    if (!is_open) [[unlikely]] {
        gate.on_drained(count);
    }
    for (const rte_mbuf* const packet : std::span(packets, count)) {
        if (!is_plainly_wanted(member, bytes_of_packet(packet).data())) {
            return sort_out(member, {packets, count});
        }
    }
    return count;
}

std::uint16_t BondQueue::receive(rte_mbuf** packets, std::uint16_t room) {
    if (probes_.has_any()) [[unlikely]] {
        send_probes();
    }
    const std::uint16_t count = receive_from(first_, packets, room);
    const bond::Member second = bond::other(first_);
    if (count > room / 2) {
        first_ = second;  // some drivers return nothing unless there is room for several packets
    }
    return static_cast<std::uint16_t>(count +
                                      receive_from(second, packets + count, static_cast<std::uint16_t>(room - count)));
}

std::uint16_t BondQueue::sort_out(bond::Member member, std::span<rte_mbuf*> packets) {
    std::uint16_t kept = 0;
    for (rte_mbuf* const packet : packets) {
        if (is_wanted(member, bytes_of_packet(packet))) {
            packets[kept++] = packet;
        } else {
            rte_pktmbuf_free(packet);
        }
    }
    return kept;
}

inline bool BondQueue::is_wanted(bond::Member member, std::span<std::byte> frame) {
    const std::uint64_t own = state_.macs[member].load(std::memory_order_relaxed);
    const std::uint64_t others = state_.macs[bond::other(member)].load(std::memory_order_relaxed);
    const std::uint64_t from = mac_number(frame.data() + RTE_ETHER_ADDR_LEN);
    const BondTraffic traffic = traffic_of(frame.data());
    if (traffic == BondTraffic::beacon) [[unlikely]] {
        if (from == others) {
            state_.has_heard_beacon[member].store(true, std::memory_order_relaxed);
        }
        return false;
    }
    if (traffic == BondTraffic::resolution) [[unlikely]] {
        show_keeper(member, false, frame);
    }
    const bool is_active = member == state_.active.load(std::memory_order_relaxed);
    if (!is_for_many(frame.data())) {
        return is_active || mac_number(frame.data()) == own;
    }
    // The switches flood what one member has sent to the other, too. And another host's report on one network must not
    // replace ours on both.
    if (from == own || from == others || traffic == BondTraffic::report) {
        return false;
    }
    if (traffic == BondTraffic::query && state_.marks_queries.load(std::memory_order_relaxed)) {
        wire::MemberMark{.member = static_cast<std::uint8_t>(member)}.mac().store(frame.data() + RTE_ETHER_ADDR_LEN);
    }
    return traffic == BondTraffic::udp ? is_first_copy(member, frame) : is_active || traffic == BondTraffic::query;
}

inline bool BondQueue::is_first_copy(bond::Member member, std::span<const std::byte> frame) {
    const std::size_t ip_at = wire::ip_offset(frame.data());
    const std::byte* const ip = frame.data() + ip_at;
    const std::size_t udp_at = ip_at + (is_ipv6_header(ip) ? wire::kIpv6Bytes : ipv4_header_bytes(ip));
    const std::uint16_t port = wire::load_be16(frame.data() + udp_at + 2);
    if ((state_.filtered_ports[port / 64U].load(std::memory_order_relaxed) >> (port % 64U) & 1U) == 0) {
        return true;
    }
    // From the addresses on: routers change what comes before them, and padding may follow the datagram.
    const std::size_t end = std::min(frame.size(), udp_at + wire::load_be16(frame.data() + udp_at + 4));
    const std::size_t begin = std::min(end, ip_at + (is_ipv6_header(ip) ? 8 : 12));
    const std::uint64_t hash =
        std::hash<std::string_view>()({reinterpret_cast<const char*>(frame.data() + begin), end - begin});
    const std::uint64_t vlan = ip_at == wire::kEthernetBytes ? 0 : wire::load_be16(ip - 4) & 0x0FFFU;
    const std::uint64_t id = wire::load_be16(ip + 4);  // in IPv6, the length
    return state_.copies.admit(hash + (vlan << 16U | id) * 0x9E37'79B9'7F4A'7C15U, member,
                               state_.polled_ms.load(std::memory_order_relaxed));
}

void BondQueue::show_keeper(bond::Member member, bool is_from_node, std::span<const std::byte> frame) {
    static_cast<void>(seen_.try_push(frame_of(member, is_from_node, frame)));
}

// — sending —

[[gnu::always_inline]] inline std::uint16_t BondQueue::send_through(bond::Member member, rte_mbuf** packets,
                                                                    std::uint16_t count) {
    PortGate& gate = *members_[member].gate;
    if (!gate.open()) [[unlikely]] {
        gate.stand_aside();
        return 0;
    }
    return rte_eth_tx_burst(members_[member].port_id, queue_, packets, count);
}

std::uint16_t BondQueue::send(rte_mbuf** packets, std::uint16_t count) {
    for (const rte_mbuf* const packet : std::span(packets, count)) {
        const std::byte* const frame = bytes_of_packet(packet).data();
        if ((is_for_many(frame) || packet->data_len <= kArpFrameMax) && traffic_of(frame) != BondTraffic::udp)
            [[unlikely]] {
            return send_singly({packets, count});
        }
    }
    return send_through(state_.active.load(std::memory_order_relaxed), packets, count);
}

std::uint16_t BondQueue::send_singly(std::span<rte_mbuf*> packets) {
    const bond::Member active = state_.active.load(std::memory_order_relaxed);
    std::uint16_t sent = 0;
    for (rte_mbuf*& packet : packets) {
        const std::span<const std::byte> frame = bytes_of_packet(packet);
        const BondTraffic traffic = traffic_of(frame.data());
        if (traffic == BondTraffic::resolution) {
            show_keeper(active, true, frame);
        }
        const bool is_held = traffic == BondTraffic::resolution && hold_arp(frame_of(active, true, frame));
        if (!is_held &&
            (traffic == BondTraffic::report ? !send_report(frame) : send_through(active, &packet, 1) == 0)) {
            break;
        }
        if (is_held || traffic == BondTraffic::report) {
            rte_pktmbuf_free(packet);
        }
        ++sent;
    }
    return sent;
}

/// False if the active member refuses it, so that it is offered again.
bool BondQueue::send_report(std::span<const std::byte> report) {
    const auto mark = wire::MemberMark::of(wire::MacAddress::load(report.data() + RTE_ETHER_ADDR_LEN));
    const auto send_copy = [&](bond::Member member) {
        if ((mark && mark->member != member) || !state_.has_link[member].load(std::memory_order_relaxed)) {
            return true;
        }
        rte_mbuf* const copy = copy_of(report);
        if (copy == nullptr) {
            return true;  // the packets that wait behind it may be the pool's last
        }
        // With the member's own address, or the switches would send the node's packets there.
        std::byte* const frame = rte_pktmbuf_mtod(copy, std::byte*);
        const std::uint64_t mac = state_.macs[member].load(std::memory_order_relaxed);
        std::memcpy(frame + RTE_ETHER_ADDR_LEN, &mac, RTE_ETHER_ADDR_LEN);
        if (!(mark && mark->keeps_source) && !state_.is_at_home[member].load(std::memory_order_relaxed)) {
            clear_igmp_source(frame);
        }
        return send_or_free(member, copy);
    };
    const bond::Member active = state_.active.load(std::memory_order_relaxed);
    if (!send_copy(active)) {
        return false;
    }
    send_copy(bond::other(active));
    return true;
}

/// A member that is merely busy takes a probe soon. One that does not has a dead path.
void BondQueue::send_probes() {
    using Verdict = bond::ArpLimiter::Verdict;
    constexpr std::uint32_t kPatienceMs = 20;
    const std::uint32_t now_ms = state_.now_ms.load(std::memory_order_relaxed);
    for (const bond::Frame* probe = nullptr; (probe = probes_.front()) != nullptr; probes_.pop()) {
        if (probe->length == 0 || (probe->is_from_node && hold_arp(*probe))) {
            continue;
        }
        const Verdict verdict = arp_limiter_.judge(*probe, bond_time());
        if (verdict == Verdict::wait) {
            return;
        }
        if (verdict == Verdict::drop) {
            continue;
        }
        rte_mbuf* const packet = copy_of(probe->view());
        if (packet == nullptr) {
            return;  // which holds up the rounds, too
        }
        if (send_or_free(probe->member, packet)) {
            arp_limiter_.on_sent(*probe, bond_time());
        } else {
            refused_at_ms_ = refused_at_ms_.value_or(now_ms);
            if (now_ms - *refused_at_ms_ < kPatienceMs) {
                return;
            }
        }
    }
    refused_at_ms_.reset();
    if (arp_limiter_.waiting() != 0) {
        release_arp();
    }
}

/// False if the frame is not limited.
bool BondQueue::hold_arp(const bond::Frame& frame) {
    if (!arp_limiter_.hold(frame, bond_time())) {
        return false;
    }
    release_arp();
    return true;
}

void BondQueue::release_arp() {
    arp_limiter_.release(state_.active.load(std::memory_order_relaxed), bond_time(), [this](const bond::Frame& frame) {
        rte_mbuf* const packet = copy_of(frame.view());
        return packet != nullptr && send_or_free(frame.member, packet);
    });
    state_.waiting_arp.store(arp_limiter_.waiting(), std::memory_order_relaxed);
}

rte_mbuf* BondQueue::copy_of(std::span<const std::byte> frame) const {
    rte_mbuf* const packet = rte_pktmbuf_alloc(pool_);
    if (packet != nullptr) {
        packet->data_len = std::min(static_cast<std::uint16_t>(frame.size()), rte_pktmbuf_tailroom(packet));
        packet->pkt_len = packet->data_len;
        std::memcpy(rte_pktmbuf_mtod(packet, void*), frame.data(), packet->data_len);
    }
    return packet;
}

bool BondQueue::send_or_free(bond::Member member, rte_mbuf* packet) {
    const bool is_sent = send_through(member, &packet, 1) != 0;
    if (!is_sent) {
        rte_pktmbuf_free(packet);
    }
    return is_sent;
}

}  // namespace bowline::dataplane::dpdk
