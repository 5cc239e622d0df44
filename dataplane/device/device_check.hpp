#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "bowline/result.hpp"
#include "dataplane/device/device_spec.hpp"

namespace bowline::dataplane {

/// Ends every message about a missing privilege.
inline constexpr const char* kWithoutPrivilege = "the devices udp and host need no privilege";

/// Looks for what would make the driver fail, before it does and in words of our own: no such interface, no
/// privilege, an interface whose MTU is too small, a PCI device that is absent or bound to a kernel driver.
/// All of these can pass, as on a machine that is still booting, so none is an error of the configuration.
Result<void> check_device(const DeviceSpec& spec, std::uint32_t mtu);

/// `configured`, or for 0 ("auto") the largest MTU that is known to work: 9000 in shared memory, where longer packets
/// gain nothing, and that of a kernel interface, a shared card's included. Any other card cannot tell what its switch
/// takes, so it gets 1500, or its own limit once it is open (DeviceOptions::mtu_may_shrink).
std::uint32_t choose_mtu(const std::string& device, std::uint32_t configured);

/// An interface's kernel state, in the caller's network namespace.
struct InterfaceState {
    bool exists = false;
    bool up = false;        ///< administratively up
    bool running = false;   ///< up, with a carrier
    std::uint32_t mtu = 0;  ///< bytes
    int index = 0;
    std::array<std::uint8_t, 6> mac{};
};
InterfaceState interface_state(const std::string& name);

/// False: the kernel refuses.
bool set_interface_mac(const std::string& name, const std::array<std::uint8_t, 6>& mac);

/// The command that gives this program the privileges of such a device.
std::string setcap_command(DeviceKind kind);

}  // namespace bowline::dataplane
