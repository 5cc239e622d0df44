#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/dpdk/cards/card_events.hpp"
#include "dataplane/dpdk/cards/card_traits.hpp"
#include "dataplane/dpdk/cards/flow_isolation.hpp"
#include "dataplane/dpdk/cards/receive_filters.hpp"
#include "dataplane/dpdk/cards/rx_timestamps.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/kernel/interface_watch.hpp"
#include "dataplane/dpdk/kernel/kernel_socket.hpp"
#include "dataplane/dpdk/memif/memif_link.hpp"
#include "dataplane/dpdk/queue_hooks.hpp"
#include "dataplane/dpdk/ring_pair.hpp"
#include "dataplane/dpdk/tap_hooks.hpp"

struct rte_eth_conf;
struct rte_eth_dev_info;

namespace bowline::dataplane::dpdk {

class XdpPort;

/// The driver's side of a Device: DPDK's port, which can be closed and opened again, and what workers keep across that:
/// the port's number, the pool and the gates.
///
/// Thread: the device's; any call may block.
struct DriverPort {
    DriverPort(DeviceSpec device, const DeviceOptions& wanted);
    ~DriverPort();
    DriverPort(const DriverPort&) = delete;
    DriverPort& operator=(const DriverPort&) = delete;

    /// Creates, configures and starts the port. After an error it is closed.
    Result<void> open();
    /// No worker may be using the port.
    void close();
    /// Resets a card and starts it again. No worker may be using the port. False: it must be closed instead.
    [[nodiscard]] bool reset();
    /// The periodic work of an open port.
    void tend();
    /// See Device::take_from_kernel().
    Result<void> take_from_kernel(const std::vector<UdpEndpoint>& endpoints);
    /// Has an open port receive the multicast groups of `options`. Returns what it will not receive all the same, as
    /// the rest of a sentence about the device.
    [[nodiscard]] std::vector<std::string> join_groups();
    /// Whether an open port wants that call although its groups are the same.
    [[nodiscard]] bool is_join_due() const;
    /// See Device::set_tap().
    Result<void> set_tap(FrameTap* tap);
    /// Why an open port has to be replaced although its interface is there; empty: it works.
    [[nodiscard]] std::string defect() const;
    /// Any thread, while the port is open.
    [[nodiscard]] DeviceStats stats() const;

    DeviceSpec spec;
    DeviceOptions options;
    DeviceInfo info;
    std::uint16_t port_id = 0;
    std::uint32_t buffer_bytes = 0;
    rte_mempool* pool = nullptr;
    std::vector<std::unique_ptr<PortGate>> gates;
    bool have_port = false;
    std::string news;                         ///< for the log: a fallback that open() or tend() has taken
    std::optional<MemifLink> memif;           ///< while a memif is open
    std::optional<InterfaceWatch> interface;  ///< while a port on a kernel interface is open
    std::optional<CardEvents> events;         ///< while a card is open
    RxTimestamps timestamps;

private:
    [[nodiscard]] Error failed(const std::string& what, Error::Kind kind = Error::Kind::system) const;
    /// `what` with DPDK's reason and its log.
    [[nodiscard]] Error failed_with_log(const std::string& what, int error) const;

    /// Whether to ask the driver for what software can do too: checksums, timestamps, filters, RSS and interrupts.
    enum class Offloads : bool { none, wanted };

    Result<void> try_open();
    Result<void> bring_up();
    Result<void> check();
    Result<void> find_port();
    Result<void> create_vdev();
    Result<void> find_card();
    Result<void> fit(const rte_eth_dev_info& dev, Offloads offloads);
    Result<void> configure(Offloads offloads);
    void ask_for_offloads(const rte_eth_dev_info& dev, rte_eth_conf& conf) const;
    Result<void> make_pool();
    Result<void> make_queues(const rte_eth_dev_info& dev, const rte_eth_conf& conf);
    void discard_early_frames() const;
    Result<void> open_xdp();
    Result<void> identify();
    Result<void> start();
    void hook_tap();
    void open_filters();

    Result<void> prepare_card(const rte_eth_dev_info& dev);
    Result<void> isolate_from(const std::string& name);
    Result<void> fit_card_mtu(const rte_eth_dev_info& dev);
    void configure_card(const rte_eth_dev_info& dev, rte_eth_conf& conf) const;
    void announce_mtu();
    Result<void> add_hooks();
    /// Adds the hook that any kind of device may need, and checks that all have been added.
    Result<void> finish_hooks(QueueHooks& hooks);
    Result<void> give_own_queues();

    CardTraits traits_;
    std::uint32_t card_mtu_ = 0;  ///< of a shared card: the kernel's, since the driver would give it ours
    bool offloads_tx_checksums_ = false;
    std::optional<WorkerThread> timer_thread_;
    std::optional<FlowIsolation> isolation_;
    std::optional<ReceiveFilters> filters_;
    std::optional<EndpointRules> own_queues_;  ///< without isolation
    std::optional<QueueHooks> hooks_;
    FrameTap* tap_ = nullptr;
    std::optional<TapHooks> tap_hooks_;  ///< after `hooks_`, so that the tap sees what those have done

    RingEnd ring_;
    std::unique_ptr<XdpPort> xdp_;                  ///< stays while the port is closed
    std::optional<KernelSocket> multicast_socket_;  ///< keeps a kernel interface in our multicast groups
    std::string vdev_name_;                         ///< the vdev we created; empty: none
    std::string mac_;                               ///< for a device that has none of its own
    std::uint32_t mtu_wanted_;
    bool started_ = false;
    bool has_run_ = false;  ///< workers may have the port's number and its `info`
};

}  // namespace bowline::dataplane::dpdk
