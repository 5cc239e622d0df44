#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/result.hpp"

namespace bowline::dataplane {

enum class DeviceKind : std::uint8_t {
    pci,
    af_packet,
    af_xdp,
    tap,
    memif,
    ring,
    pcap,
    null,
    vdev,
    mac,
    host,
    udp,
    bond
};

/// This process's end of a memif. The roles differ only in which end listens and whose memory holds the rings.
enum class MemifRole : std::uint8_t {
    automatic,  ///< server unless the socket already has a listener
    server,
    client,
};

/// Port parameters that a driver needs besides the device name.
struct DriverNeeds {
    std::uint32_t frame_bytes = 1518;   ///< largest frame, with Ethernet header and VLAN tag, without FCS
    std::uint32_t buffer_bytes = 2048;  ///< frame capacity of one packet buffer
    std::uint16_t queue_pairs = 1;
    std::uint32_t descriptors = 2048;       ///< per ring, a power of two
    MemifRole role = MemifRole::automatic;  ///< the resolved role, if the specification leaves it open
    std::string mac;                        ///< for a device that has none; empty: the driver draws one
};

/// A parsed device specification. A plain value that does not need DPDK.
///
///   pci:0000:3b:00.0   af_packet:IFACE   af_xdp:IFACE   tap:IFACE   pcap:IFACE
///   memif:PATH[,role=server|client]      ring:NAME      null        host[:GROUP]
///   net_af_packet0,iface=eth0            0000:3b:00.0   aa:bb:cc:dd:ee:ff
///   udp[,gso=off][,gro=off]              bond:DEVICE+DEVICE
///
/// DPDK's may be followed by `,key=value` pairs, which go to the driver unchanged and override our defaults.
struct DeviceSpec {
    DeviceKind kind = DeviceKind::null;
    std::string text;    ///< as the user wrote it; for messages
    std::string target;  ///< interface, socket path, ring, group, PCI address, MAC or DPDK name; empty for null
    MemifRole role = MemifRole::automatic;
    std::vector<std::pair<std::string, std::string>> options;  ///< for the driver, in the user's order
    std::vector<DeviceSpec> members = {};  ///< the two of a bond, or the PCI devices that a `net_bonding` names

    /// True when packets pass between processes or threads through memory and cannot be corrupted in transit.
    /// `integrity = auto` then skips checksums.
    [[nodiscard]] bool shares_memory() const {
        return first_port().kind == DeviceKind::memif || kind == DeviceKind::ring;
    }
    /// True when packets may cross a wire, whose rules then hold: at most 9216 bytes, and checksums in IPv6. That
    /// includes `host`, through `bowline share`.
    [[nodiscard]] bool has_wire() const;
    /// True when the port sits on a kernel interface, which can be deleted under it.
    [[nodiscard]] bool on_interface() const {
        return kind == DeviceKind::af_packet || kind == DeviceKind::af_xdp || kind == DeviceKind::pcap ||
               kind == DeviceKind::tap;
    }
    /// True when DPDK's driver only copies packets, so that they can lie in any memory.
    [[nodiscard]] bool copies_packets() const {
        if (kind == DeviceKind::bond) {
            return first_port().copies_packets();
        }
        const std::string* const zero_copy = option("zero-copy");
        return kind == DeviceKind::af_packet || kind == DeviceKind::pcap || kind == DeviceKind::tap ||
               kind == DeviceKind::null || (kind == DeviceKind::memif && (zero_copy == nullptr || *zero_copy != "yes"));
    }
    /// True when the driver keeps packets of the pool in its rings. tap's keeps empty ones ready.
    [[nodiscard]] bool holds_packets() const { return !copies_packets() || kind == DeviceKind::tap; }
    /// True for `af_xdp:IFACE,xdp_mode=generic`.
    [[nodiscard]] bool wants_generic_xdp() const {
        const std::string* const mode = option("xdp_mode");
        return kind == DeviceKind::af_xdp && mode != nullptr && *mode == "generic";
    }
    /// True for a card on the PCI bus.
    [[nodiscard]] bool on_pci() const { return kind == DeviceKind::pci || kind == DeviceKind::mac; }
    /// True when EAL must scan the PCI bus.
    [[nodiscard]] bool needs_pci() const { return on_pci() || (!members.empty() && members.front().on_pci()); }
    /// True for a DPDK device whose name begins with that of this driver, such as "net_virtio_user".
    [[nodiscard]] bool is_vdev(std::string_view driver) const {
        return kind == DeviceKind::vdev && target.starts_with(driver);
    }
    [[nodiscard]] bool uses_xdp() const { return kind == DeviceKind::af_xdp || is_vdev("net_af_xdp"); }
    /// True when the port is configured as a card is: with an MTU, a VLAN filter and its driver's traits.
    [[nodiscard]] bool acts_as_card() const { return on_pci() || is_vdev("net_virtio_user") || is_vdev("net_bonding"); }
    /// The members, or else the device itself.
    [[nodiscard]] std::span<const DeviceSpec> ports() const {
        return members.empty() ? std::span(this, 1) : std::span(members);
    }
    /// A bond's first member, or else the device itself. The members of a bond are of one kind.
    [[nodiscard]] const DeviceSpec& first_port() const { return kind == DeviceKind::bond ? members.front() : *this; }
    /// The driver's instance name: `prefix` and `number` for a device that DPDK creates (net_memif0), otherwise the
    /// given name or address. Empty for a ring, which no driver argument creates, and for a MAC, which is looked up.
    [[nodiscard]] std::string driver_name(unsigned number) const;
    /// The driver's arguments (`iface=eth0,blocksz=...`), with defaults filled in.
    [[nodiscard]] std::string driver_args(const DriverNeeds& needs) const;
    /// Name and arguments in `--vdev` syntax.
    [[nodiscard]] std::string vdev(unsigned number, const DriverNeeds& needs) const;
    /// The value of a driver option that the user gave, or nullptr.
    [[nodiscard]] const std::string* option(std::string_view key) const;
    /// The same as a number.
    [[nodiscard]] std::uint32_t number(std::string_view key, std::uint32_t otherwise) const;
};

/// Parses a device specification. An error gives the expected and the actual text.
Result<DeviceSpec> parse_device_spec(std::string_view text);

/// The size of a slot in af_packet's rings (the driver's `framesz`) for frames of up to `frame_bytes`.
std::uint32_t af_packet_slot_bytes(const DeviceSpec& spec, std::uint32_t frame_bytes);

/// "af_packet", "memif", ...: the short form's prefix.
std::string_view to_string(DeviceKind kind);

}  // namespace bowline::dataplane
