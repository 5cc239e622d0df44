#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/kernel/kernel_copies.hpp"
#include "dataplane/dpdk/queue_hooks.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::dataplane::dpdk {

/// Shares a started, isolated port with the kernel: rules take our UDP endpoints, and the kernel keeps everything else.
///
/// That includes ARP, neighbour discovery, IGMP and MLD. These cards cannot match the address that is asked for, so a
/// rule would take the kernel's too and leave it deaf once its neighbours' caches expire. See KernelCopies.
///
/// Thread: the device's.
class FlowIsolation {
public:
    FlowIsolation(std::uint16_t port_id, const std::string& interface, rte_mempool* pool);

    Result<void> start(const DeviceOptions& options, QueueHooks& hooks);
    /// See Device::take_from_kernel().
    Result<void> take(std::span<const UdpEndpoint> endpoints);
    /// See DriverPort::join_groups(). Each group gets a rule. If the card has no room for that, one rule takes all
    /// groups at their UDP port.
    [[nodiscard]] std::vector<std::string> join(const DeviceOptions& options);
    void pass_copies() { copies_.pass(); }
    /// Whether join() should be called again.
    [[nodiscard]] bool is_due() const { return copies_.is_due(); }

private:
    [[nodiscard]] Result<void> install();
    [[nodiscard]] Result<void> install_with(bool has_rule_for_each_group);

    std::uint16_t port_id_;
    KernelCopies copies_;
    std::optional<EndpointRules> rules_;
    std::vector<UdpEndpoint> endpoints_;
    std::vector<protocol::wire::Group> groups_;
    std::size_t rules_refused_ = SIZE_MAX;  ///< so many endpoints and groups have been too many
};

/// The name of an interface with an IP address that depends on `interface`: itself, or a VLAN, bond, bridge or NetVSC
/// on top of it. Empty if there is none. Link-local addresses, which every interface gets, do not count.
std::string interface_in_use(const std::string& interface);

}  // namespace bowline::dataplane::dpdk
