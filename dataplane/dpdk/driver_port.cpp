#include "dataplane/dpdk/driver_port.hpp"

#include <algorithm>
#include <bit>
#include <cstdio>
#include <cstring>
#include <optional>
#include <random>
#include <utility>

#include <rte_bus_vdev.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <rte_memory.h>
#include <rte_mempool.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/device_rings.hpp"
#include "dataplane/device/pci_device.hpp"
#include "dataplane/dpdk/cards/found_port.hpp"
#include "dataplane/dpdk/cards/receive_filters.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "dataplane/dpdk/eal/fork_guard.hpp"
#include "dataplane/dpdk/eal/interrupt_thread.hpp"
#include "dataplane/dpdk/eal/library_calls.hpp"
#include "dataplane/dpdk/kernel/fanout.hpp"
#include "dataplane/dpdk/memif/memif_link.hpp"
#include "dataplane/dpdk/memif/memif_socket.hpp"
#include "dataplane/dpdk/pool/mbuf_pool.hpp"
#include "dataplane/dpdk/ring_pair.hpp"
#include "dataplane/dpdk/xdp/xdp_memory.hpp"
#include "dataplane/dpdk/xdp/xdp_port.hpp"
#include "dataplane/port.hpp"
#include "os/limits.hpp"
#include "os/pages.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::uint32_t kMtuLeast = 576;    // RFC 791: every host must accept this size
constexpr std::uint32_t kMtuMost = 16'000;  // frame plus headroom easily fits a packet buffer's 16-bit sizes
constexpr std::uint32_t kEthernetBytes = RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN;
constexpr std::uint32_t kBufferLeast = 2048;  // some drivers refuse less
constexpr std::uint32_t kSlotMost = 32'768;
constexpr std::uint16_t kDescriptorsLeast = 64;
constexpr std::uint64_t kPacketRingsMost = 2ULL << 30U;  // af_packet's driver counts their bytes in 32 bits
constexpr const char* kPortNumberTaken = "another device of this process has taken its port number: close that one";

/// The largest frame plus headroom for any header, rounded up to whole cache lines.
std::uint32_t buffer_bytes_for(const DeviceSpec& spec, std::uint32_t mtu) {
    const std::uint32_t frame = mtu + kEthernetBytes;
    std::uint32_t bytes = frame + static_cast<std::uint32_t>(kTxHeadroom);
    if (spec.kind == DeviceKind::af_packet) {
        bytes = std::max(bytes, std::min(af_packet_slot_bytes(spec, frame), kSlotMost));  // the driver insists
    } else if (spec.uses_xdp()) {
        // On ordinary pages each packet takes a page anyway.
        const std::uint32_t needed = ((frame_room_bytes(spec, mtu) + 127U) & ~127U) + kXdpHeadroom;
        bytes = rte_eal_has_hugepages() != 0 ? std::min(needed, kXdpBufferMost) : kXdpBufferMost;
    }
    return std::max(kBufferLeast, (bytes + 63U) & ~63U);
}

/// The largest IP packet that the driver carries, whatever the interface could.
std::uint32_t driver_mtu(const DeviceSpec& spec) {
    return spec.uses_xdp()                ? kXdpBufferMost - kXdpHeadroom - kEthernetBytes
           : spec.kind == DeviceKind::tap ? RTE_ETHER_MTU
                                          : kMtuMost;
}

/// Open devices in this process. A memif may hold DPDK's interrupt thread only if it is the sole device.
std::atomic<int> devices_open{0};

unsigned next_number() {
    static std::atomic<unsigned> number{0};
    return number.fetch_add(1);
}

/// Workers keep their port's number, but DPDK hands out the lowest free one. This occupies the free ones below it.
class LowerPorts {
public:
    explicit LowerPorts(std::uint16_t port_id) {
        for (std::uint16_t lower = 0; lower < port_id; ++lower) {
            if (rte_eth_dev_is_valid_port(lower) == 0) {
                names_.push_back("net_null" + std::to_string(next_number()));
                rte_vdev_init(names_.back().c_str(), "");
            }
        }
    }
    ~LowerPorts() {
        for (const std::string& name : names_) {
            rte_vdev_uninit(name.c_str());
        }
    }
    LowerPorts(const LowerPorts&) = delete;
    LowerPorts& operator=(const LowerPorts&) = delete;

private:
    std::vector<std::string> names_;
};

/// A locally administered address from system entropy. DPDK seeds its generator at load time, so two processes forked
/// after that would get the same address and could not reach each other.
std::string random_mac() {
    std::random_device entropy;
    const std::uint32_t high = entropy();
    const std::uint32_t low = entropy();
    char text[RTE_ETHER_ADDR_FMT_SIZE] = {};
    std::snprintf(text, sizeof(text), "02:%02x:%02x:%02x:%02x:%02x", high & 0xFFU, (high >> 8U) & 0xFFU, low & 0xFFU,
                  (low >> 8U) & 0xFFU, (low >> 16U) & 0xFFU);
    return text;
}

/// From 23.11 on, DPDK has vfio map each ordinary page by itself. Empty if that cannot be why a card has no port.
std::string vfio_advice(const DeviceSpec& spec) {
    const PciDevice pci = PciDevice::read(spec.target);
    if (rte_eal_has_hugepages() != 0 || (spec.kind == DeviceKind::pci && pci.driver != "vfio-pci") ||
        rte_eal_get_physmem_size() <= pci.vfio_mappings_max * os::page_bytes()) {
        return {};
    }
    return "; without huge pages, vfio may map only " +
           std::to_string(pci.vfio_mappings_max * os::page_bytes() >> 20U) + " MB of DPDK's " +
           std::to_string(rte_eal_get_physmem_size() >> 20U) + " MB: reserve huge pages with 'hugepage-setup --apply'";
}

}  // namespace

DriverPort::DriverPort(DeviceSpec device, const DeviceOptions& wanted)
    : spec(std::move(device)), options(wanted), pool(wanted.pool), mac_(random_mac()), mtu_wanted_(wanted.mtu) {
    options.rx_descriptors = std::min(options.rx_descriptors, rx_descriptors_most(spec));
    devices_open.fetch_add(1);
}

DriverPort::~DriverPort() {
    close();
    devices_open.fetch_sub(1);
    if (options.pool != nullptr) {
        return;
    }
    if (ring_.close()) {
        free_packet_pool(pool);  // messages that the application still holds end with the engine
    } else {
        retire_packet_pool(pool);
    }
}

Error DriverPort::failed(const std::string& what, Error::Kind kind) const {
    return {kind, "device '" + spec.text + "': " + what};
}

Error DriverPort::failed_with_log(const std::string& what, int error) const {
    const std::string log = DpdkLogCapture::text();
    return failed(what + ": " + rte_strerror(error < 0 ? -error : error) + (log.empty() ? "" : " (" + log + ")"));
}

Result<void> DriverPort::open() {
    Result<void> opened = try_open();
    // The other member of a bond needs the pool as it is.
    const bool may_fall_back = !opened && xdp_ && xdp_->was_refused() && !options.is_bond_member;
    const std::uint32_t interface_mtu = may_fall_back ? interface_state(spec.target).mtu : 0;
    if (interface_mtu <= kXdpSafeMtu) {
        return opened;
    }
    spec.kind = DeviceKind::af_packet;
    spec.options.clear();
    xdp_->reclaim_packets();
    xdp_.reset();
    if (!has_run_) {
        free_packet_pool(std::exchange(pool, nullptr));
        gates.clear();
        options.mtu = mtu_wanted_;
    }
    opened = try_open();
    news = "the kernel refuses AF_XDP on this interface, whose MTU is " + std::to_string(interface_mtu) +
           ": running on af_packet instead; for AF_XDP, lower the MTU to " + std::to_string(kXdpSafeMtu);
    return opened;
}

Result<void> DriverPort::try_open() {
    const DpdkLogCapture capture;
    info.warnings.clear();
    if (spec.target == "net_af_xdp0" && spec.option("xdp_prog") == nullptr) {
        info.warnings.push_back("device '" + spec.text +
                                "' runs on DPDK's driver, which takes whole queues from the kernel: sharing an "
                                "interface needs Linux 5.10, and af_xdp:IFACE without options of that driver");
    }
    info.shared_interface.clear();
    if (spec.on_interface()) {
        interface.emplace(spec);
    }
    Result<void> done;
    for (const auto step : {&DriverPort::check, &DriverPort::find_port, &DriverPort::bring_up, &DriverPort::identify}) {
        if (done) {
            done = (this->*step)();
        }
    }
    set_close_on_exec(spec);
    if (interface) {
        interface->attach();
        if (done && spec.kind == DeviceKind::af_packet && interface->descriptors().size() == 1) {
            gates.front()->packet_socket = interface->descriptors().front();
            ++gates.front()->openings;  // the gate has opened already
        }
    }
    if (done) {
        open_filters();  // after attach(), which would take the socket for the driver's
        has_run_ = true;
    } else {
        close();
    }
    return done;
}

void DriverPort::close() {
    tap_hooks_.reset();
    hooks_.reset();
    isolation_.reset();
    own_queues_.reset();
    events.reset();
    if (xdp_) {
        xdp_->close();
    }
    if (!gates.empty()) {
        gates.front()->packet_socket = -1;
    }
    if (std::exchange(have_port, false)) {
        const DpdkLogCapture capture;
        // A virtual driver's handler must not see a half-closed device. Cards (ena, iavf) need theirs in order to
        // close.
        std::optional<InterruptHold> still;
        if (!spec.on_pci()) {
            still.emplace();
        }
        if (std::exchange(started_, false) || (memif && memif->started())) {
            rte_eth_dev_stop(port_id);
        }
        if (vdev_name_.empty()) {
            close_found_port(port_id);
        } else {
            rte_vdev_uninit(vdev_name_.c_str());
        }
        memif.reset();  // while interrupts are still held
    }
    memif.reset();
    interface.reset();
    multicast_socket_.reset();
}

void DriverPort::hook_tap() {
    // A capture that misses packets is no reason to stay down.
    static_cast<void>(tap_hooks_.emplace(port_id, options.queue_pairs).set(tap_));
}

Result<void> DriverPort::set_tap(FrameTap* tap) {
    tap_ = tap;
    return !tap_hooks_ || tap_hooks_->set(tap)
               ? Result<void>()
               : failed(std::string("cannot capture on its queues: ") + rte_strerror(rte_errno));
}

/// Of a port that has just been started.
void DriverPort::open_filters() {
    filters_.emplace(port_id, traits_);
    for (const std::string& missing : join_groups()) {
        info.warnings.push_back("device '" + spec.text + "' " + missing);
    }
}

std::vector<std::string> DriverPort::join_groups() {
    if (isolation_) {
        return isolation_->join(options);  // the filters are the kernel's
    }
    if (xdp_) {
        return xdp_->follow_options();
    }
    if (spec.on_pci() || spec.kind == DeviceKind::vdev || spec.kind == DeviceKind::tap) {
        return filters_->open(options);
    }
    const bool is_asked = options.promiscuous || options.all_multicast || !multicast_macs(options).empty();
    if (spec.on_interface() && is_asked && !multicast_socket_) {
        multicast_socket_.emplace(spec.target);
    }
    if (!multicast_socket_ || multicast_socket_->join(options)) {
        return {};
    }
    return {std::string("cannot join multicast groups (") + std::strerror(errno) + "): " +
            (options.groups.empty() ? "if IPv6 peers do not find this node, give them its 'mac'"
                                    : "their topics come by unicast")};
}

Result<void> DriverPort::check() {
    if (options.mtu < kMtuLeast || options.mtu > kMtuMost) {
        return failed("mtu = " + std::to_string(options.mtu) + " is out of range: use " + std::to_string(kMtuLeast) +
                          " to " + std::to_string(kMtuMost),
                      Error::Kind::configuration);
    }
    if (options.queue_pairs == 0 ||
        std::min<std::uint32_t>(options.rx_descriptors, options.tx_descriptors) < kDescriptorsLeast) {
        return failed("at least one queue pair and 64 descriptors are needed", Error::Kind::configuration);
    }
    if (const std::uint32_t most = driver_mtu(spec); options.mtu > most) {
        info.warnings.push_back("device '" + spec.text +
                                "': its driver cannot carry mtu = " + std::to_string(options.mtu) +
                                ": running with packets of up to " + std::to_string(most) + " bytes");
        options.mtu = most;
    }
    if (!has_run_) {
        buffer_bytes = buffer_bytes_for(spec, options.mtu);
    }
    if (const std::string shortage = os::descriptor_shortage(spec.on_interface() ? 2U * options.queue_pairs + 4 : 0);
        !shortage.empty()) {
        return failed(shortage);
    }
    // An interface that comes back with a smaller MTU still carries the small packets.
    return check_device(spec, has_run_ ? 0 : options.mtu);
}

Result<void> DriverPort::create_vdev() {
    DriverNeeds needs;
    needs.frame_bytes = options.mtu + kEthernetBytes;
    needs.buffer_bytes = buffer_bytes;
    needs.queue_pairs = options.queue_pairs;
    needs.descriptors = std::bit_floor(options.rx_descriptors);
    needs.role = info.memif_role;
    needs.mac = mac_;
    if (spec.kind == DeviceKind::af_packet) {
        // The rings are locked in memory, and with jumbo frames they outgrow the usual limit.
        const std::uint64_t each = std::uint64_t{2} * needs.queue_pairs * af_packet_slot_bytes(spec, needs.frame_bytes);
        while (needs.descriptors > kDescriptorsLeast &&
               each * needs.descriptors > std::min(os::lockable_bytes(), kPacketRingsMost)) {
            needs.descriptors /= 2;
            options.rx_descriptors = needs.descriptors;
            options.tx_descriptors =
                static_cast<std::uint16_t>(std::min<std::uint32_t>(options.tx_descriptors, needs.descriptors));
        }
        if (const std::string shortage = os::locked_memory_shortage(each * needs.descriptors);
            !shortage.empty() && spec.option("framecnt") == nullptr) {
            return failed(shortage);
        }
    }
    if (spec.kind == DeviceKind::memif && needs.role == MemifRole::client && spec.option("zero-copy") == nullptr) {
        // The client makes the memory of both rings. A buffer's descriptor takes less than a cache line.
        const std::uint64_t bytes = std::uint64_t{2} * needs.descriptors * (needs.buffer_bytes + RTE_CACHE_LINE_SIZE);
        if (const std::string shortage = os::file_size_shortage(bytes);
            !shortage.empty() && spec.option("rsize") == nullptr && spec.option("bsize") == nullptr) {
            return failed(shortage);
        }
    }
    const DeviceSpec no_driver;  // XdpPort only needs a port number
    const DeviceSpec& driven = spec.kind == DeviceKind::af_xdp ? no_driver : spec;
    const std::string name = driven.driver_name(next_number());
    const std::string args = driven.driver_args(needs);
    info.arguments = spec.driver_args(needs);
    const LowerPorts lower(port_id);
    int result = 0;
    const auto create = [&] { result = rte_vdev_init(name.c_str(), args.c_str()); };
    if (spec.kind != DeviceKind::af_packet) {
        create();
    } else if (const Result<void> made = with_own_fanout(interface_state(spec.target), create); !made) {
        return failed(made.error().message);
    }
    if (result < 0) {
        if (result == -EEXIST) {
            return failed("a device named " + name + " is already open in this process");
        }
        const std::string log = DpdkLogCapture::text();
        if (driven.kind == DeviceKind::null && driven.options.empty() && log.empty()) {
            return failed(
                "DPDK's driver net/null is missing, which af_xdp, bond: and null need: install it "
                "(librte_net_null.so), or use udp or af_packet");
        }
        if (log.contains("no driver") || (spec.kind == DeviceKind::vdev && log.empty())) {
            return failed("DPDK has no driver for '" + name + "'", Error::Kind::configuration);
        }
        // Drivers do not report why they reject their options.
        const std::string hint = log.empty() && !spec.options.empty() ? ": are the options correct?" : "";
        return failed_with_log("the driver refuses it" + hint + " [" + name + "," + args + "]", result);
    }
    vdev_name_ = name;
    std::uint16_t new_id = 0;
    if (rte_eth_dev_get_port_by_name(name.c_str(), &new_id) != 0) {
        return failed("the driver did not create a network port for it", Error::Kind::configuration);
    }
    if (has_run_ && new_id != port_id) {
        rte_vdev_uninit(name.c_str());
        return failed(kPortNumberTaken);
    }
    port_id = new_id;
    have_port = true;
    return {};
}

Result<void> DriverPort::find_card() {
    const LowerPorts lower(port_id);
    info.arguments = spec.kind == DeviceKind::pci ? spec.driver_args({}) : "";
    const Result<std::uint16_t> found =
        spec.kind == DeviceKind::mac ? find_port_with(spec.target) : find_port_of(spec.target, spec.vdev(0, {}));
    if (!found) {
        return failed(found.error().message + vfio_advice(spec));
    }
    if (has_run_ && *found != port_id) {
        close_found_port(*found);
        return failed(kPortNumberTaken);
    }
    port_id = *found;
    have_port = true;
    return {};
}

Result<void> DriverPort::find_port() {
    switch (spec.kind) {
        case DeviceKind::ring: {
            const auto end = ring_.open(spec.target, options.queue_pairs,
                                        static_cast<std::uint16_t>(std::bit_floor(options.rx_descriptors)));
            BOWLINE_TRY(end);
            port_id = *end;
            have_port = true;
            if (char name[RTE_ETH_NAME_MAX_LEN] = {}; rte_eth_dev_get_name_by_port(port_id, name) == 0) {
                vdev_name_ = name;
            }
            return {};
        }
        case DeviceKind::mac:
        case DeviceKind::pci:
            return find_card();
        case DeviceKind::memif: {
            if (options.queue_pairs > 1) {
                // If the other end has fewer queue pairs, the driver writes to nonexistent memory, and it does not
                // expose that end's count.
                return failed(std::to_string(options.queue_pairs) +
                                  " workers need a queue pair each, but a memif has only one: set workers = 1",
                              Error::Kind::configuration);
            }
            auto socket = MemifSocket::claim(spec.target, spec.role);
            BOWLINE_TRY(socket);
            info.memif_role = socket->role();
            memif.emplace(std::move(*socket), spec.target, devices_open, options.prefaults);
            return create_vdev();
        }
        default:
            return create_vdev();
    }
}

Result<void> DriverPort::open_xdp() {
    if (!xdp_) {
        xdp_ = std::make_unique<XdpPort>(spec, options, pool);
    }
    if (const Result<void> opened = xdp_->open(info.warnings); !opened) {
        return failed(opened.error().message, opened.error().kind);
    }
    info.shared_interface = spec.target;
    return {};
}

std::string DriverPort::defect() const { return xdp_ ? xdp_->defect() : ""; }

DeviceStats DriverPort::stats() const {
    if (spec.kind == DeviceKind::af_xdp) {
        return xdp_->stats();
    }
    rte_eth_stats counted{};
    if (rte_eth_stats_get(port_id, &counted) != 0) {
        return {};
    }
    return {.rx_packets = counted.ipackets,
            .rx_bytes = counted.ibytes,
            .tx_packets = counted.opackets,
            .tx_bytes = counted.obytes,
            .rx_missed = counted.imissed + (interface ? interface->count_drops() : 0),
            .rx_errors = counted.ierrors,
            .tx_errors = counted.oerrors,
            .rx_no_buffer = counted.rx_nombuf};
}

/// After the start, which sets a tap's address again.
Result<void> DriverPort::identify() {
    rte_eth_dev_info dev{};
    char name[RTE_ETH_NAME_MAX_LEN] = {};
    rte_ether_addr mac{};
    if (rte_eth_dev_info_get(port_id, &dev) == 0 && dev.driver_name != nullptr) {
        info.driver = dev.driver_name;
    }
    if (rte_eth_dev_get_name_by_port(port_id, name) == 0) {
        info.name = name;
    }
    if (rte_eth_macaddr_get(port_id, &mac) == 0) {
        info.mac.bytes = std::bit_cast<MacBytes>(mac);
    }
    info.numa_node = rte_eth_dev_socket_id(port_id);
    info.mtu = options.mtu;
    info.mode = xdp_ ? xdp_->description() : "";
    if (xdp_) {
        info.driver = "net_af_xdp";
        info.mac.bytes = interface_state(spec.target).mac;
    }
    if (spec.kind == DeviceKind::pcap && rte_is_zero_ether_addr(&mac) != 0) {
        rte_ether_unformat_addr(mac_.c_str(), &mac);  // loopback has no address
        info.mac.bytes = std::bit_cast<MacBytes>(mac);
    }
    if (spec.kind == DeviceKind::tap && spec.option("remote") == nullptr) {
        // The driver gives both ends one address, and a bridge keeps frames to its own ports' addresses for itself.
        // The kernel's end gets a high one, since a bridge adopts the lowest.
        std::array<std::uint8_t, 6> kernel_end = info.mac.bytes;
        kernel_end[0] = kernel_end[0] == 0xFE ? 0xFA : 0xFE;
        if (!set_interface_mac(spec.target, kernel_end)) {
            info.warnings.push_back("device '" + spec.text +
                                    "': the kernel's end has the engine's MAC address: change it with 'ip link set' "
                                    "before it joins a bridge");
        }
    }
    return {};
}

Result<void> DriverPort::start() {
    if (memif) {
        BOWLINE_TRY(finish_hooks(hooks_.emplace(port_id, options.queue_pairs)));
        hook_tap();
        auto begun = memif->start(port_id, gates);
        return begun ? begun : failed(begun.error().message);
    }
    // DPDK would set the interface's address anew and end its promiscuous mode, which takes CAP_NET_ADMIN.
    std::optional<InterfaceUntouched> untouched;
    BOWLINE_TRY(spec.kind == DeviceKind::af_xdp ? open_xdp() : Result<void>());
    if (spec.kind == DeviceKind::af_packet) {
        untouched.emplace();  // open_filters() asks for promiscuous mode
    }
    if (const int result = rte_eth_dev_start(port_id); result != 0) {
        if (untouched && result == -EPERM) {
            return failed(
                "af_packet also needs CAP_NET_ADMIN if DPDK is linked statically or BOWLINE_DPDK_HOOKS is off: "
                "grant it, or use the device 'pcap:" +
                spec.target + "'");
        }
        return failed_with_log("failed to start", result);
    }
    started_ = true;
    if (spec.kind == DeviceKind::af_packet || spec.is_vdev("net_af_packet")) {
        discard_early_frames();
    }
    BOWLINE_TRY(add_hooks());
    hook_tap();
    if (options.promiscuous && !isolation_ && !xdp_ && rte_eth_promiscuous_enable(port_id) != 0) {
        info.warnings.push_back("device '" + spec.text +
                                "' has no promiscuous mode: frames to other addresses are lost");
    }
    for (const auto& gate : gates) {
        gate->reopen();
    }
    return {};
}

}  // namespace bowline::dataplane::dpdk
