// Part of DriverPort: what only network cards need.
#include <algorithm>

#include <net/if.h>
#include <rte_dev.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_timer.h>

#include "dataplane/device/pci_device.hpp"
#include "dataplane/dpdk/arrival_stamps.hpp"
#include "dataplane/dpdk/cards/checksum_hooks.hpp"
#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/driver_port.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "dataplane/dpdk/xdp/xdp_port.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// The interface through which the kernel runs the same port; empty: none.
std::string kernel_interface_of(std::uint16_t port_id, const rte_eth_dev_info& dev, const PciDevice& pci) {
    if (char name[IF_NAMESIZE] = {}; dev.if_index != 0 && if_indextoname(dev.if_index, name) != nullptr) {
        return name;
    }
    rte_ether_addr mac{};  // mana gives no index
    rte_eth_macaddr_get(port_id, &mac);
    for (const std::string& name : pci.interfaces) {
        if (std::ranges::equal(interface_state(name).mac, mac.addr_bytes)) {
            return name;
        }
    }
    return pci.interfaces.empty() ? "" : pci.interfaces.front();
}

}  // namespace

Result<void> DriverPort::prepare_card(const rte_eth_dev_info& dev) {
    traits_ = CardTraits::of(dev);
    const PciDevice pci = PciDevice::read(rte_dev_name(dev.device));
    if (!traits_.refusal.empty()) {
        return failed(traits_.refusal, Error::Kind::configuration);
    }
    if (traits_.needs_timers && !timer_thread_) {
        timer_thread_.emplace();  // a timer runs on the lcore that has set it
    }
    if (!events) {
        events.emplace(port_id, pci.address);
    }
    if (const std::string name = kernel_interface_of(port_id, dev, pci); !name.empty()) {
        BOWLINE_TRY(isolate_from(name));
    }
    return fit_card_mtu(dev);
}

/// Before the port is configured, which already reaches into the kernel's interface.
Result<void> DriverPort::isolate_from(const std::string& name) {
    if (rte_flow_error error{}; rte_flow_isolate(port_id, 1, &error) == 0) {
        info.shared_interface = name;
    } else if (const std::string user = interface_in_use(name); !user.empty()) {
        return failed("its driver has no flow isolation, so it would take interface '" + user +
                      "' and the kernel's addresses there off the network: use a card of its own without addresses, "
                      "or af_packet:" +
                      user);
    }
    return {};
}

Result<void> DriverPort::fit_card_mtu(const rte_eth_dev_info& dev) {
    const std::string& shared = info.shared_interface;
    const std::uint32_t most = shared.empty() ? traits_.mtu_max : interface_state(shared).mtu;
    if (options.mtu_may_shrink && !has_run_) {
        options.mtu = std::min(options.mtu, most);
    }
    const std::string mtu = std::to_string(options.mtu);
    if (!shared.empty() && options.mtu > most) {
        return failed("mtu = " + mtu + " is too large for interface '" + shared + "', whose MTU is " +
                      std::to_string(most) + "; set mtu = \"auto\", or run 'ip link set dev " + shared + " mtu " + mtu +
                      "'");
    }
    if (options.mtu < dev.min_mtu || options.mtu > most) {
        return failed("mtu = " + mtu + " is out of this device's range: use " + std::to_string(dev.min_mtu) + " to " +
                          std::to_string(most),
                      Error::Kind::configuration);
    }
    card_mtu_ = shared.empty() ? options.mtu : most;
    return {};
}

void DriverPort::configure_card(const rte_eth_dev_info& dev, rte_eth_conf& conf) const {
    conf.rxmode.mtu = card_mtu_;
    conf.intr_conf.rmv = (*dev.dev_flags & RTE_ETH_DEV_INTR_RMV) != 0 ? 1U : 0U;
    if (traits_.buffer_bytes(card_mtu_) > buffer_bytes && card_mtu_ > options.mtu) {
        conf.rxmode.offloads |= dev.rx_offload_capa & RTE_ETH_RX_OFFLOAD_SCATTER;
    }
}

/// Some drivers (ena, gve) pass the MTU on to their card only here, not from the configuration.
void DriverPort::announce_mtu() {
    const int result =
        info.shared_interface.empty() ? rte_eth_dev_set_mtu(port_id, static_cast<std::uint16_t>(card_mtu_)) : 0;
    if (result != 0 && result != -ENOTSUP && card_mtu_ > RTE_ETHER_MTU) {
        info.warnings.push_back(
            failed_with_log("jumbo frames may be lost: the driver refuses to set the MTU", result).message);
    }
}

/// After the start, when the driver has chosen its functions.
Result<void> DriverPort::add_hooks() {
    QueueHooks& hooks = hooks_.emplace(port_id, options.queue_pairs);
    if (info.tx_checksum_offload && !offloads_tx_checksums_) {
        checksum_before_sending(hooks);
    } else if (info.tx_checksum_offload && version::prepares_packets(port_id)) {
        prepare_before_sending(hooks);
    }
    if (traits_.partial_checksums && info.rx_checksum_offload) {
        finish_received_checksums(hooks);
    }
    if (xdp_) {
        if (const Result<void> served = xdp_->start(port_id, hooks); !served) {
            return failed(served.error().message);
        }
    } else if (!info.shared_interface.empty()) {
        if (const Result<void> shared = isolation_.emplace(port_id, info.shared_interface, pool).start(options, hooks);
            !shared) {
            return failed(shared.error().message);
        }
    } else {
        own_queues_.emplace(port_id, options.queue_pairs);
        static_cast<void>(give_own_queues());  // a refusal was reported when they were asked for
    }
    if (info.rx_timestamps) {
        timestamps.attach(port_id, hooks);
    }
    return finish_hooks(hooks);
}

Result<void> DriverPort::finish_hooks(QueueHooks& hooks) {
    if (options.arrival_times && !arrival_stamps::attach(hooks, info.rx_timestamps)) {
        return failed("DPDK's packets have no room left for a time of arrival: set 'arrival_times' to 'off'");
    }
    return hooks.complete() ? Result<void>() : failed("DPDK's memory is exhausted: raise 'memory'");
}

Result<void> DriverPort::take_from_kernel(const std::vector<UdpEndpoint>& endpoints) {
    options.endpoints = endpoints;
    if (xdp_) {
        const std::vector<std::string> missing = have_port ? xdp_->follow_options() : std::vector<std::string>();
        return missing.empty() ? Result<void>() : failed("it " + missing.front());
    }
    const DpdkLogCapture capture;
    const Result<void> taken = isolation_ ? isolation_->take(endpoints) : give_own_queues();
    return taken ? taken : failed(taken.error().message);
}

Result<void> DriverPort::give_own_queues() {
    std::vector<UdpEndpoint> wanting = options.endpoints;
    std::erase_if(wanting, [](const UdpEndpoint& endpoint) { return endpoint.queue == 0; });
    const Result<void> given = own_queues_ ? own_queues_->replace(wanting) : Result<void>();
    return given ? given : Error{Error::Kind::system, given.error().message + ": its packets arrive on any queue"};
}

bool DriverPort::is_join_due() const { return isolation_ ? isolation_->is_due() : xdp_ && xdp_->is_due(); }

void DriverPort::tend() {
    if (timer_thread_ && timer_thread_->cached()) {
        rte_timer_manage();
        rte_mempool_cache_flush(nullptr, pool);  // as an lcore, this thread would keep packets from the workers
    }
    if (isolation_) {
        isolation_->pass_copies();
    }
    if (xdp_) {
        xdp_->tend();
    }
    if (info.rx_timestamps && timestamps.compare_clocks()) {
        news =
            "the clock that its driver reads does not fit the packets' timestamps: comparing the clocks by means of "
            "packets instead, which needs a worker that polls without sleeping";
    }
}

bool DriverPort::reset() {
    const DpdkLogCapture capture;
    tap_hooks_.reset();
    hooks_.reset();
    isolation_.reset();
    own_queues_.reset();
    info.warnings.clear();
    if (rte_eth_dev_reset(port_id) != 0) {
        return false;
    }
    events->reset_done();
    rte_eth_stats_reset(port_id);
    if (!bring_up() || !identify()) {
        return false;
    }
    open_filters();
    return true;
}

}  // namespace bowline::dataplane::dpdk
