#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/interface_watch.hpp"
#include "dataplane/dpdk/kernel_socket.hpp"
#include "dataplane/dpdk/memif_link.hpp"
#include "dataplane/dpdk/ring_pair.hpp"

struct rte_eth_conf;
struct rte_eth_dev_info;

namespace bowline::dataplane::dpdk {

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

    DeviceSpec spec;
    DeviceOptions options;
    DeviceInfo info;
    std::uint16_t port_id = 0;
    std::uint32_t buffer_bytes = 0;
    rte_mempool* pool = nullptr;
    std::vector<std::unique_ptr<PortGate>> gates;
    bool have_port = false;
    std::string fallback;                     ///< for the log: why open() has taken another driver than was asked for
    std::optional<MemifLink> memif;           ///< while a memif is open
    std::optional<InterfaceWatch> interface;  ///< while a port on a kernel interface is open

private:
    [[nodiscard]] Error failed(const std::string& what, Error::Kind kind = Error::Kind::system) const;
    /// `what` with DPDK's reason and its log.
    [[nodiscard]] Error failed_with_log(const std::string& what, int error) const;

    Result<void> try_open();
    Result<void> check();
    Result<void> find_port();
    Result<void> create_vdev();
    Result<void> find_by_mac();
    Result<void> fit(const rte_eth_dev_info& dev);
    Result<void> configure();
    Result<void> make_pool();
    Result<void> make_queues(const rte_eth_dev_info& dev, const rte_eth_conf& conf);
    Result<void> identify();
    Result<void> start();
    void join_groups();

    RingEnd ring_;
    std::optional<KernelSocket> groups_;  ///< keeps a kernel interface in our multicast groups
    std::string vdev_name_;               ///< the vdev we created; empty: none
    std::string mac_;                     ///< for a device that has none of its own
    std::uint32_t mtu_wanted_;
    bool started_ = false;
    bool xdp_refused_ = false;  ///< the last attempt could not set up an AF_XDP socket
};

}  // namespace bowline::dataplane::dpdk
