#include "dataplane/dpdk/device_keeper.hpp"

#include <algorithm>
#include <utility>

#include <rte_ethdev.h>

#include "dataplane/device/ethtool.hpp"
#include "dataplane/dpdk/bond/dpdk_bond.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kPauseUp{100};
constexpr milliseconds kPauseDown{10};
constexpr milliseconds kPauseConnecting{1};  // a memif's peer is waiting
constexpr milliseconds kPauseShared{10};     // neighbours are waiting for answers
constexpr milliseconds kPauseAfterFailure{1000};
constexpr std::size_t kNewsKept = 16;

}  // namespace

Result<void> DeviceKeeper::open(const DeviceSpec& spec, const DeviceOptions& options) {
    port_.emplace(spec, options);
    BOWLINE_TRY(port_->open());
    is_open_ = true;
    link_.mac = published_.mac = port_->info.mac.bytes;
    if (!port_->memif) {  // whose first step connects, which start-up must not wait for
        step();
    }
    return {};
}

milliseconds DeviceKeeper::step() {
    const bool was_retiring = retiring_;
    if (retiring_) {
        retire_port();
    } else if (!port_->have_port) {
        reopen_port();
    } else if (port_->memif) {
        look_at_memif();
    } else if (port_->interface) {
        look_at_interface();
    } else {
        look_at_card();
    }
    if (port_->have_port && !retiring_) {
        port_->tend();
        if (port_->is_join_due()) {
            join_groups();
        }
    }
    publish(retiring_ && !was_retiring);
    if (!port_->info.shared_interface.empty() || !link_.bond.empty()) {
        return kPauseShared;
    }
    return link_.up ? kPauseUp : port_->memif ? kPauseConnecting : kPauseDown;
}

void DeviceKeeper::look_at_card() {
    if (std::optional<CardEvents>& events = port_->events; events && (events->removed() || events->wants_reset())) {
        retiring_ = true;
        link_.up = false;
        link_.trouble = events->removed() ? "the card has been removed: waiting for it to come back"
                                          : "the card's driver asks for a reset";
        return;
    }
    const DeviceSpec& spec = port_->spec;
    std::optional<DpdkLogCapture> capture;
    if (spec.is_vdev("net_virtio_user")) {
        capture.emplace();  // without its switch, the driver logs an error at every look
    }
    rte_eth_link link{};
    link_.up = rte_eth_link_get_nowait(port_->port_id, &link) != 0 || link.link_status == RTE_ETH_LINK_UP;
    if (!link_.up && spec.is_vdev("net_virtio_user") && link_.epoch != 0) {
        // As a client, the driver never connects again.
        retiring_ = spec.number("server", 0) == 0;
        link_.trouble = "the switch has closed its vhost socket: waiting for it to come back";
        return;
    }
    look_at_dpdk_bond();
    // A card takes seconds to negotiate its first link, which is no cause for a warning.
    link_.trouble = link_.up || link_.epoch == 0 ? "" : "the link is down: check the cable and the switch";
}

void DeviceKeeper::look_at_dpdk_bond() {
    if (port_->spec.members.empty()) {
        return;
    }
    link_.bond = members_of_dpdk_bond(port_->spec, port_->port_id);
    const auto active = std::ranges::find(link_.bond, true, &BondMember::active);
    if (active == link_.bond.end() || active->device == bond_active_) {
        return;
    }
    if (!bond_active_.empty()) {
        ++link_.switch_overs;
        ++link_.epoch;
        port_->news = "switched over from '" + bond_active_ + "' to '" + active->device + "'";
    }
    bond_active_ = active->device;
}

void DeviceKeeper::look_at_memif() {
    const DpdkLogCapture capture;
    MemifLink& memif = *port_->memif;
    link_.reopened += memif.restore_socket() ? 1U : 0U;
    link_.up = memif.tend();
    link_.trouble = memif.trouble();
    retiring_ = !link_.up && memif.displaced();
}

void DeviceKeeper::look_at_interface() {
    const DeviceSpec& spec = port_->spec;
    const std::string name = "interface '" + spec.target + "'";
    InterfaceWatch& watch = *port_->interface;
    const InterfaceState state = watch.state();
    if (watch.gone()) {
        retiring_ = true;
        link_.up = false;
        link_.trouble =
            name + " is gone: " + (spec.kind == DeviceKind::tap ? "creating it again" : "waiting for it to come back");
        return;
    }
    watch.unblock_senders();
    if (!state.exists) {
        if (spec.kind == DeviceKind::tap) {  // it works on in another namespace
            link_.up = true;
            link_.trouble.clear();
        }
        return;
    }
    if (std::string defect = port_->defect(); !defect.empty()) {
        retiring_ = true;
        link_.up = false;
        link_.trouble = std::move(defect);
        return;
    }
    const std::string* phy_mac = spec.option("phy_mac");
    if (spec.kind != DeviceKind::tap && (phy_mac == nullptr || *phy_mac != "0") && state.mac != InterfaceState().mac) {
        link_.mac = state.mac;
    }
    // These drivers report "up" regardless of the kernel's state.
    link_.up = state.running && !(port_->options.is_bond_member && ethtool::has_lost_link(spec.target));
    if (!state.up) {
        link_.trouble = name + " is down: run 'ip link set dev " + spec.target + " up'";
    } else if (!link_.up) {
        link_.trouble = name + " has no carrier";
    } else if (state.mtu < port_->info.mtu) {
        link_.trouble = name + " has an MTU of " + std::to_string(state.mtu) +
                        ", so larger packets are lost: run 'ip link set dev " + spec.target + " mtu " +
                        std::to_string(port_->info.mtu) + "'";
    } else {
        link_.trouble.clear();
    }
}

void DeviceKeeper::retire_port() {
    for (const std::unique_ptr<PortGate>& gate : port_->gates) {
        gate->close();
    }
    if (!std::ranges::all_of(port_->gates, &PortGate::aside)) {
        return;
    }
    const DeviceStats total = stats();
    {
        const std::lock_guard lock(mutex_);
        earlier_ = total;
        is_open_ = false;
    }
    if (port_->events && port_->events->wants_reset() && !port_->events->removed() && port_->reset()) {
        resume();
    } else {
        port_->close();
    }
    retiring_ = false;
}

void DeviceKeeper::reopen_port() {
    const DeviceSpec& spec = port_->spec;
    // Until it is up, whoever has created the interface is still configuring it.
    const bool absent = spec.on_interface() && spec.kind != DeviceKind::tap && !interface_state(spec.target).up;
    if (absent || steady_clock::now() < retry_at_) {
        return;
    }
    if (const Result<void> opened = port_->open(); !opened) {
        // DPDK's text differs from one attempt to the next, and the first is enough.
        constexpr std::string_view prefix = "cannot reopen it, retrying every second: ";
        if (!link_.trouble.starts_with(prefix)) {
            link_.trouble = std::string(prefix) + opened.error().message;
        }
        retry_at_ = steady_clock::now() + kPauseAfterFailure;
        return;
    }
    resume();
}

void DeviceKeeper::resume() {
    if (!rules_.empty()) {
        sort_by_sender(udp_port_, rules_);
    }
    ++link_.reopened;
    link_.mac = port_->info.mac.bytes;
    const std::lock_guard lock(mutex_);
    is_open_ = true;
}

void DeviceKeeper::publish(bool has_just_failed) {
    const std::lock_guard lock(mutex_);
    if (link_.up && (!published_.up || link_.mac != published_.mac)) {
        ++link_.epoch;
    }
    if (!port_->news.empty()) {
        news_.push_back(std::exchange(port_->news, {}));
    }
    // A port can fail again before any step has seen it work. The text is then the same, but the failure is new.
    if (link_.trouble != published_.trouble || (has_just_failed && !link_.trouble.empty())) {
        news_.push_back(!link_.trouble.empty() ? link_.trouble : link_.up ? "the link is up" : "ready for its peer");
        if (news_.size() > kNewsKept) {
            news_.erase(news_.begin());
        }
    }
    published_ = link_;
}

std::size_t DeviceKeeper::sort_by_sender(std::uint16_t udp_port, std::vector<Steering> rules) {
    udp_port_ = udp_port;
    rules_ = std::move(rules);
    const DpdkLogCapture capture;  // lack of flow rule support is not an error
    return port_->have_port ? add_flow_rules(port_->port_id, udp_port_, rules_) : 0;
}

Result<void> DeviceKeeper::take_from_kernel(const std::vector<UdpEndpoint>& endpoints) {
    return port_->take_from_kernel(endpoints);
}

bool DeviceKeeper::want_groups(std::span<const protocol::wire::Group> groups) {
    const std::lock_guard lock(mutex_);
    return !std::exchange(wanted_groups_, std::vector(groups.begin(), groups.end())).has_value();
}

void DeviceKeeper::join_groups() {
    // There are none if the driver's thread repeats this call because memory ran out.
    if (const std::lock_guard lock(mutex_); wanted_groups_) {
        port_->options.groups = *std::exchange(wanted_groups_, std::nullopt);
    }
    // A port that is closed, or about to be, joins them when it comes back.
    if (port_->have_port && !retiring_) {
        const DpdkLogCapture capture;
        tell_refusals(port_->join_groups());
    }
}

void DeviceKeeper::tell_refusals(std::vector<std::string> refusals) {
    const std::lock_guard lock(mutex_);
    for (const std::string& line : refusals) {
        if (std::ranges::count(refusals_, line) == 0 && news_.size() < kNewsKept) {
            news_.push_back("it " + line);
        }
    }
    refusals_ = std::move(refusals);
}

LinkStatus DeviceKeeper::status() const {
    const std::lock_guard lock(mutex_);
    return published_;
}

std::vector<std::string> DeviceKeeper::take_news() {
    const std::lock_guard lock(mutex_);
    return std::exchange(news_, {});
}

DeviceStats DeviceKeeper::stats() const {
    const std::lock_guard lock(mutex_);
    return is_open_ ? earlier_ + port_->stats() : earlier_;
}

}  // namespace bowline::dataplane::dpdk
