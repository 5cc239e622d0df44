#include "dataplane/device/device_check.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>

#include <linux/capability.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/device/link_facts.hpp"
#include "dataplane/device/pci_device.hpp"
#include "os/descriptor.hpp"
#include "os/limits.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {
namespace {

// What DPDK itself, or a device with one queue pair, opens at most.
constexpr unsigned kDescriptorsNeeded = 10;
// AF_XDP locks the whole pool, and no engine's is smaller.
constexpr std::uint64_t kXdpLockedLeast = 12U << 20U;

Error failed(const DeviceSpec& spec, const std::string& what) {
    return {Error::Kind::system, "device '" + spec.text + "': " + what};
}

Error lacks(const DeviceSpec& spec, unsigned capability, const std::string& privilege) {
    // Neither root nor a file's capabilities get past the bounding set.
    const char* const first =
        prctl(PR_CAPBSET_READ, std::uintptr_t{capability}, 0, 0, 0) == 0
            ? "the container or service withholds it, so allow it there (--cap-add, CapabilityBoundingSet=); then "
            : "";
    return failed(spec, privilege + ": " + first + "run as root, or once 'sudo " + setcap_command(spec.kind) + "'; " +
                            kWithoutPrivilege);
}

std::string interfaces() {
    std::string names;
    if (struct if_nameindex* list = if_nameindex(); list != nullptr) {
        for (const struct if_nameindex* i = list; i->if_index != 0; ++i) {
            names += (names.empty() ? "" : ", ") + std::string(i->if_name);
        }
        if_freenameindex(list);
    }
    return names.empty() ? "none" : names;
}

Result<void> check_interface(const DeviceSpec& spec, std::uint32_t mtu) {
    const InterfaceState state = interface_state(spec.target);
    if (!state.exists) {
        return failed(spec, "there is no interface '" + spec.target + "' here; there are: " + interfaces());
    }
    if (const std::string why = spec.kind == DeviceKind::af_xdp ? why_xdp_is_deaf(spec.target) : ""; !why.empty()) {
        return failed(spec, why);
    }
    if (state.mtu < mtu) {
        return failed(spec, "mtu = " + std::to_string(mtu) + " is too large for interface '" + spec.target +
                                "', whose MTU is " + std::to_string(state.mtu) +
                                "; set mtu = " + std::to_string(state.mtu) + ", or run 'ip link set dev " +
                                spec.target + " mtu " + std::to_string(mtu) + "'");
    }
    if (!os::Descriptor(socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0))) {
        const std::string why_not = std::strerror(errno);
        return lacks(spec, CAP_NET_RAW, "raw packets need the privilege CAP_NET_RAW (" + why_not + ")");
    }
    if (spec.kind == DeviceKind::af_xdp && !os::has_capability(CAP_NET_ADMIN)) {
        return lacks(spec, CAP_NET_ADMIN, "AF_XDP needs the privilege CAP_NET_ADMIN");
    }
    if (const std::string shortage = os::locked_memory_shortage(kXdpLockedLeast);
        spec.kind == DeviceKind::af_xdp && !shortage.empty()) {
        return failed(spec, shortage);
    }
    if (spec.kind == DeviceKind::af_xdp && !os::has_capability(CAP_BPF) && !os::has_capability(CAP_SYS_ADMIN)) {
        return lacks(spec, CAP_SYS_ADMIN, "loading an XDP program needs the privilege CAP_BPF or CAP_SYS_ADMIN");
    }
    return {};
}

Result<void> check_tap(const DeviceSpec& spec) {
    if (interface_state(spec.target).running) {
        return failed(spec, "interface '" + spec.target + "' exists and is in use: choose another name");
    }
    if (access("/dev/net/tun", R_OK | W_OK) != 0) {
        const char* const remedy = errno == ENOENT ? "run 'modprobe tun' as root, or pass the device to the container"
                                                   : "run as root, or let this user read and write it";
        return failed(spec, std::string("cannot use /dev/net/tun (") + std::strerror(errno) + "): " + remedy + "; " +
                                kWithoutPrivilege);
    }
    if (!os::has_capability(CAP_NET_ADMIN)) {
        return lacks(spec, CAP_NET_ADMIN, "creating an interface needs the privilege CAP_NET_ADMIN");
    }
    return {};
}

Result<void> check_pci(const DeviceSpec& spec) {
    const PciDevice pci = PciDevice::read(spec.target);
    if (!pci.exists) {
        return failed(spec, "there is no PCI device " + spec.target + "; 'bowline devices' lists the available ones");
    }
    if (!pci.usable()) {
        return failed(spec, (pci.driver.empty() ? std::string("it is not bound to a driver")
                                                : "it is bound to the kernel's driver " + pci.driver) +
                                ": " + pci.warning() + "run '" + pci.bind_command() + "' (" + pci.prerequisites() +
                                ")" +
                                (pci.interfaces.empty()
                                     ? ""
                                     : ", which takes interface " + pci.interfaces.front() +
                                           " away from the kernel, or use udp or af_packet:" + pci.interfaces.front()));
    }
    const std::string node = "/dev/vfio/" + pci.iommu_group;
    if (pci.driver == "vfio-pci" && !pci.iommu_group.empty() && access(node.c_str(), R_OK | W_OK) != 0 &&
        errno != ENOENT) {
        return failed(spec,
                      "no permission for " + node + ": run as root, or 'chown' it to this user; " + kWithoutPrivilege);
    }
    return {};
}

}  // namespace

std::string setcap_command(DeviceKind kind) {
    // No more than is needed: a program does not even start with a capability that its container lacks.
    const char* const capabilities = kind == DeviceKind::af_xdp ? "cap_net_raw,cap_net_admin,cap_ipc_lock,cap_sys_admin"
                                     : kind == DeviceKind::tap  ? "cap_net_admin"
                                                                : "cap_net_raw";
    std::error_code error;
    const std::string program = std::filesystem::read_symlink("/proc/self/exe", error);
    const bool is_plain = program.find_first_of(" \t$&()*;<>?[]`|") == std::string::npos;
    return std::string("setcap ") + capabilities + "+ep " +
           (error      ? "PROGRAM"
            : is_plain ? program
                       : '"' + program + '"');
}

InterfaceState interface_state(const std::string& name) {
    InterfaceState state;
    if (name.size() >= IFNAMSIZ) {
        return state;
    }
    const os::Descriptor probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!probe) {
        return state;
    }
    ifreq request{};
    std::memcpy(request.ifr_name, name.c_str(), name.size() + 1);
    if (ioctl(probe.get(), SIOCGIFFLAGS, &request) == 0) {
        state.exists = true;
        const auto flags = static_cast<unsigned short>(request.ifr_flags);
        state.up = (flags & IFF_UP) != 0;
        state.running = state.up && (flags & IFF_RUNNING) != 0;
    }
    if (ioctl(probe.get(), SIOCGIFMTU, &request) == 0) {
        state.mtu = static_cast<std::uint32_t>(request.ifr_mtu);
    }
    if (ioctl(probe.get(), SIOCGIFHWADDR, &request) == 0) {
        std::memcpy(state.mac.data(), request.ifr_hwaddr.sa_data, state.mac.size());
    }
    if (ioctl(probe.get(), SIOCGIFINDEX, &request) == 0) {
        state.index = request.ifr_ifindex;
    } else {
        state = {};  // deleted while we were asking
    }
    return state;
}

bool set_interface_mac(const std::string& name, const std::array<std::uint8_t, 6>& mac) {
    const os::Descriptor probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!probe) {
        return false;
    }
    ifreq request{};
    name.copy(request.ifr_name, IFNAMSIZ - 1);
    request.ifr_hwaddr.sa_family = ARPHRD_ETHER;
    std::memcpy(request.ifr_hwaddr.sa_data, mac.data(), mac.size());
    return ioctl(probe.get(), SIOCSIFHWADDR, &request) == 0;
}

std::uint32_t choose_mtu(const std::string& device, std::uint32_t configured) {
    if (configured != 0) {
        return configured;
    }
    const Result<DeviceSpec> spec = parse_device_spec(device);
    if (spec && spec->kind == DeviceKind::bond) {
        return std::min(choose_mtu(spec->members.front().text, 0), choose_mtu(spec->members.back().text, 0));
    }
    if (spec && spec->shares_memory()) {
        return 9000;
    }
    const bool on_interface = spec && spec->on_interface() && spec->kind != DeviceKind::tap;
    InterfaceState state = on_interface ? interface_state(spec->target) : InterfaceState();
    if (spec && spec->kind == DeviceKind::pci) {
        const PciDevice pci = PciDevice::read(spec->target);
        state = pci.interfaces.empty() ? state : interface_state(pci.interfaces.front());
    }
    return state.exists ? std::clamp(state.mtu, 576U, 9216U) : 1500;
}

Result<void> check_device(const DeviceSpec& spec, std::uint32_t mtu) {
    if (const std::string shortage = os::descriptor_shortage(kDescriptorsNeeded); !shortage.empty()) {
        return failed(spec, shortage);
    }
    for (const DeviceSpec& member : spec.members) {
        BOWLINE_TRY(check_device(member, mtu));
    }
    if (spec.on_interface()) {
        return spec.kind == DeviceKind::tap ? check_tap(spec) : check_interface(spec, mtu);
    }
    return spec.kind == DeviceKind::pci ? check_pci(spec) : Result<void>();
}

}  // namespace bowline::dataplane
