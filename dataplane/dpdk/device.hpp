#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/device/device_rings.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/dpdk/cards/flow_rules.hpp"
#include "dataplane/dpdk/memif/memif_rings.hpp"
#include "dataplane/frame_tap.hpp"
#include "dataplane/transport.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/group.hpp"

struct rte_mempool;

namespace bowline::dataplane::dpdk {

class RxTimestamps;

using MacBytes = std::array<std::uint8_t, 6>;

/// What is wanted of a device. Everything is cut down to what the driver can do; an MTU above the interface's or the
/// card's is refused.
struct DeviceOptions {
    std::uint32_t mtu = 1500;  ///< bytes, the largest IP packet
    std::uint16_t queue_pairs = 1;
    std::uint32_t rx_descriptors = kUsualDescriptors;  ///< per queue
    std::uint16_t tx_descriptors = kUsualDescriptors;
    std::uint32_t pool_packets = 16384;    ///< total for all queue pairs; the rings' packets are extra
    bool checksum_offload = true;          ///< if the device supports it
    bool promiscuous = false;              ///< for addresses not configured on the device
    bool rx_interrupts = false;            ///< network cards only
    bool tx_checksum_offload = true;       ///< false: `checksum_offload` applies to received packets only
    bool rx_timestamps = false;            ///< if the device has them
    bool mtu_may_shrink = false;           ///< a card that takes less than `mtu` runs at its own limit
    std::uint16_t vlan = 0;                ///< for a card's filter; 0: none
    std::vector<MacBytes> multicast = {};  ///< to receive; a device that cannot list multicast groups gets all
    bool all_multicast = false;
    std::vector<protocol::wire::Group> groups = {};  ///< at first; see Device::set_groups()
    std::vector<UdpEndpoint> endpoints = {};         ///< at first; see Device::take_from_kernel()
    bool prefaults = false;                          ///< the pool and a memif's memory are touched before they are used
    bool arrival_times = false;                      ///< see DpdkPort::arrival_ns()
    bool is_bond_member = false;
    bool may_span_networks = false;  ///< a bond without options may have a line's own network on its second member
    rte_mempool* pool = nullptr;     ///< of another port, which outlives this one; nullptr: it makes its own
};

/// The properties of an opened device.
struct DeviceInfo : TransportInfo {
    std::string name;       ///< DPDK's device name
    std::string driver;     ///< net_memif, net_ixgbe, ...
    std::string arguments;  ///< that the driver was given
    std::string mode;       ///< for a person: how af_xdp runs
    int numa_node = -1;     ///< -1: unknown or none
    std::uint16_t queue_pairs = 0;
    std::uint32_t rx_descriptors = 0;
    std::uint16_t tx_descriptors = 0;
    std::uint32_t pool_packets = 0;
    bool tx_checksum_offload = false;  ///< UDP
    bool rx_checksum_offload = false;  ///< UDP, and on most devices IPv4
    bool rx_timestamps = false;
    std::string shared_interface;                 ///< the kernel's: gets all that is not for our endpoints
    MemifRole memif_role = MemifRole::automatic;  ///< memif only: the resolved role
};

/// Whether a worker may touch the device at this moment. The device's thread asks the worker to stand aside while a
/// device is started again; the worker does so between bursts.
class alignas(processor::kLineBytesMax) PortGate {
public:
    /// Worker: one load per burst.
    [[nodiscard]] bool open() const { return state_.load(std::memory_order_acquire) == State::open; }
    /// Worker, when open() is false: promises not to touch the device until open() is true again.
    void stand_aside() {
        State asked = State::asked;
        state_.compare_exchange_strong(asked, State::aside, std::memory_order_acq_rel);
    }

    /// Worker, when open() is false: whether it is to receive what the device still has, before it stands aside.
    [[nodiscard]] bool drains() const { return state_.load(std::memory_order_acquire) == State::draining; }
    /// Worker, after a burst while drains(). A peer that writes on after hanging up is heard for one ring's worth.
    void on_drained(std::uint16_t packets) {
        constexpr std::uint32_t kLargestRing = 1U << 14U;
        if (drained_ += packets; packets == 0 || drained_ > kLargestRing) {
            drained_ = 0;
            state_.store(State::aside, std::memory_order_release);
        }
    }

    /// The device's thread: asks; aside() tells when the worker has heard.
    void close() { ask(State::asked); }
    /// The same for a device that can still be read.
    void close_when_drained() { ask(State::draining); }
    [[nodiscard]] bool aside() const { return state_.load(std::memory_order_acquire) == State::aside; }
    void reopen() {
        openings.fetch_add(1, std::memory_order_relaxed);
        state_.store(State::open, std::memory_order_release);
    }

    MemifRings memif_rings;  ///< set before reopen(), and only if they stay until the worker stands aside

    // For QueueAlarm.
    std::atomic<std::uint32_t> openings{0};  ///< each may come with new rings and descriptors
    std::atomic<int> packet_socket{-1};      ///< of an af_packet port with one queue

private:
    enum class State : std::uint8_t { open, draining, asked, aside };

    void ask(State next) {
        State was = State::open;
        state_.compare_exchange_strong(was, next, std::memory_order_acq_rel);
    }

    std::atomic<State> state_{State::aside};  // closed until the device has started
    std::uint32_t drained_ = 0;               // the worker's
};

/// An open, started device with its queues and packet pool. Its ports are DpdkPorts. EAL must be running.
///
/// One pool serves all queues: a packet received on one queue may be freed, or held for a long time, by another queue's
/// worker.
///
/// A thread of its own opens, reconnects, reopens and closes the port, so no call here waits for a driver without a
/// time limit. DpdkPorts on its queues are used by their workers, and are gone or idle before it is destroyed. Every
/// packet is back by then: those that a worker still holds die with the pool.
class Device final : public Transport {
public:
    /// Opens and starts the device. An error names the missing capability (requested versus supported), or the obstacle
    /// (no such interface, no privilege, in use) and its fix.
    static Result<std::unique_ptr<Device>> open(const DeviceSpec& spec, const DeviceOptions& options);
    ~Device() override;

    [[nodiscard]] const DeviceInfo& info() const override;
    [[nodiscard]] const DeviceSpec& spec() const;

    [[nodiscard]] LinkStatus link() const override;
    [[nodiscard]] std::vector<std::string> take_news() override;
    [[nodiscard]] std::unique_ptr<AnyPort> make_port(std::uint16_t queue) override;
    [[nodiscard]] std::unique_ptr<DeviceAlarm> make_alarm(int epoll) override;
    [[nodiscard]] std::unique_ptr<PortThread> enter_thread() override;
    [[nodiscard]] std::optional<CardTime> card_time() const override;
    /// True when packets can pass. A device that reports no link state counts as up.
    [[nodiscard]] bool link_up() const;
    [[nodiscard]] DeviceStats stats() const override;
    /// See add_flow_rules().
    std::size_t steer(std::uint16_t udp_port, std::span<const Steering> rules) override;
    /// Replaces the endpoints whose datagrams a card takes from the kernel, if the two share it. Those that stay lose
    /// no packet. ARP, ICMP and ICMPv6 reach both. Other devices receive everything anyway, and only heed `queue`. Any
    /// thread; waits for the driver. After an error, only the endpoints that the card has refused are missing.
    Result<void> take_from_kernel(std::vector<UdpEndpoint> endpoints);
    /// See Transport::set_groups(). They are received beside `DeviceOptions::multicast`, which is where the queries'
    /// own group belongs.
    void set_groups(std::span<const protocol::wire::Group> groups) override;
    void prepare_groups(std::span<const protocol::wire::Group> groups) override;
    /// From now on, a bond passes one copy of each multicast datagram to that port. Any thread; takes no lock.
    void pair_copies(std::uint16_t udp_port);
    Result<void> switch_over(std::string_view member, bool is_forced) override;
    /// See Transport::set_tap(). The tap stays when the port is reopened. While the driver is stuck it takes effect
    /// late.
    Result<void> set_tap(FrameTap* tap) override;
    /// Any thread.
    [[nodiscard]] const RxTimestamps& timestamps() const;
    /// Free packets in the pool, including those in caches. Slow: for tests and metrics.
    [[nodiscard]] std::uint32_t pool_available() const;

    // For DpdkPort.
    [[nodiscard]] std::uint16_t port_id() const;
    [[nodiscard]] rte_mempool* pool() const;
    [[nodiscard]] PortGate& gate(std::uint16_t queue);
    /// Frame capacity of one packet buffer, in bytes.
    [[nodiscard]] std::uint32_t buffer_bytes() const;

private:
    struct State;
    explicit Device(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace bowline::dataplane::dpdk
