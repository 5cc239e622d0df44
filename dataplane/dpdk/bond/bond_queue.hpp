#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/bond/arp_limiter.hpp"
#include "dataplane/bond/copy_filter.hpp"
#include "dataplane/bond/frames.hpp"
#include "dataplane/bond/settings.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/spsc_ring.hpp"
#include "processor/processor.hpp"
#include "protocol/time.hpp"

struct rte_mbuf;

namespace bowline::dataplane::dpdk {

[[nodiscard]] protocol::Time bond_time();

/// What a bond's keeper and its workers share.
struct BondState {
    static constexpr std::size_t kPortWords = 1024;

    // From the keeper.
    alignas(processor::kLineBytesMax) std::atomic<bond::Member> active{0};
    std::array<std::atomic<std::uint64_t>, bond::kMembers> macs{};  ///< the bytes, in the order of memory
    std::array<std::atomic<bool>, bond::kMembers> has_link{};
    std::array<std::atomic<bool>, bond::kMembers> is_at_home{};  ///< see bond::Monitor
    std::atomic<bool> marks_queries{false};                      ///< see MemberMark
    std::atomic<bool> has_filtered_ports{false};
    bond::CopyFilter copies;
    /// A bit for each UDP port whose multicast goes through `copies`.
    std::array<std::atomic<std::uint64_t>, kPortWords> filtered_ports{};
    alignas(processor::kLineBytesMax) std::atomic<std::uint32_t> now_ms{0};
    std::atomic<std::uint32_t> polled_ms{0};  ///< the clock of `copies`, which stands still while a worker does

    // From the workers.
    std::array<std::atomic<bool>, bond::kMembers> has_heard_beacon{};
    std::atomic<std::size_t> waiting_arp{0};  ///< frames of the node, in the first queue's ArpLimiter
};

/// One worker's queue pair on each member of a bond. The node sends through the active member, and receives through
/// both. Reports of groups leave through both, so a feed can come on either, and a topic's packets are already there
/// when the members change roles.
///
/// Thread: that worker, except for the keeper's ends of the rings.
class alignas(processor::kLineBytesMax) BondQueue {
public:
    struct Member {
        std::uint16_t port_id;
        PortGate* gate;
    };

    BondQueue(BondState& state, std::array<Member, bond::kMembers> members, std::uint16_t queue, rte_mempool* pool,
              std::uint32_t arp_rate_max)
        : state_(state),
          members_(members),
          queue_(queue),
          pool_(pool),
          probes_(queue == 0 ? kRingFrames : 1),
          arp_limiter_(queue == 0 ? arp_rate_max : 0) {}
    /// See use_own_bursts(). `queues` points to objects of this class.
    static void serve(std::uint16_t port_id, void** queues);

    std::uint16_t receive(rte_mbuf** packets, std::uint16_t room);
    std::uint16_t send(rte_mbuf** packets, std::uint16_t count);

    /// What the keeper wants sent. Only the first queue gets any but empty frames, which are not sent.
    [[nodiscard]] SpscRing<bond::Frame>& probes() { return probes_; }
    /// Copies of ARP and neighbour discovery, for the keeper.
    [[nodiscard]] SpscRing<bond::Frame>& seen() { return seen_; }

private:
    static constexpr std::size_t kRingFrames = 256;

    std::uint16_t receive_from(bond::Member member, rte_mbuf** packets, std::uint16_t room);
    [[gnu::noinline]] std::uint16_t sort_out(bond::Member member, std::span<rte_mbuf*> packets);
    [[nodiscard]] bool is_plainly_wanted(bond::Member member, const std::byte* frame) const;
    [[nodiscard]] bool is_wanted(bond::Member member, std::span<std::byte> frame);
    [[nodiscard]] bool is_first_copy(bond::Member member, std::span<const std::byte> frame);
    [[gnu::cold]] void show_keeper(bond::Member member, bool is_from_node, std::span<const std::byte> frame);

    std::uint16_t send_through(bond::Member member, rte_mbuf** packets, std::uint16_t count);
    [[gnu::cold, gnu::noinline]] std::uint16_t send_singly(std::span<rte_mbuf*> packets);
    [[gnu::cold]] bool send_report(std::span<const std::byte> report);
    [[gnu::cold, gnu::noinline]] void send_probes();
    [[gnu::cold]] bool hold_arp(const bond::Frame& frame);
    [[gnu::cold]] void release_arp();
    [[gnu::cold]] rte_mbuf* copy_of(std::span<const std::byte> frame) const;
    [[gnu::cold]] bool send_or_free(bond::Member member, rte_mbuf* packet);

    BondState& state_;
    std::array<Member, bond::kMembers> members_;
    std::uint16_t queue_;
    bond::Member first_ = 0;  ///< the member that is read first
    rte_mempool* pool_;
    std::optional<std::uint32_t> refused_at_ms_;  ///< when a member began to refuse the waiting probes
    SpscRing<bond::Frame> probes_;
    SpscRing<bond::Frame> seen_{kRingFrames};
    bond::ArpLimiter arp_limiter_;  ///< the control thread's ARP takes the first queue, as the probes do
};

}  // namespace bowline::dataplane::dpdk
