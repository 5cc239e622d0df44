#include "dataplane/device/device_spec.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <charconv>
#include <filesystem>
#include <optional>
#include <utility>

#include "dataplane/device/bond_options.hpp"
#include "dataplane/device/device_spelling.hpp"
#include "dataplane/device/pci_device.hpp"
#include "dataplane/host/group_name.hpp"
#include "os/kernel_release.hpp"
#include "os/pages.hpp"
#include "protocol/check.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane {
namespace {

struct Prefix {
    std::string_view text;
    DeviceKind kind;
    std::string_view expects;  ///< for messages: what follows the colon
};

constexpr std::array kPrefixes{
    Prefix{"pci", DeviceKind::pci, "a PCI address such as 0000:3b:00.0"},
    Prefix{"af_packet", DeviceKind::af_packet, "the name of a kernel interface"},
    Prefix{"af_xdp", DeviceKind::af_xdp, "the name of a kernel interface"},
    Prefix{"tap", DeviceKind::tap, "the name of the interface to create"},
    Prefix{"memif", DeviceKind::memif, "the path of a socket"},
    Prefix{"ring", DeviceKind::ring, "a name that both ends use"},
    Prefix{"pcap", DeviceKind::pcap, "the name of a kernel interface"},
};

constexpr std::string_view kForms =
    "udp, host[:GROUP], pci:ADDRESS, af_packet:IFACE, af_xdp:IFACE, tap:IFACE, pcap:IFACE, "
    "memif:PATH[,role=server|client], bond:DEVICE+DEVICE, "
    "ring:NAME, null, a DPDK device such as net_af_packet0,iface=eth0, a PCI address or a MAC address";

constexpr std::size_t kInterfaceNameMax = 15;  // IFNAMSIZ less the terminator
constexpr std::size_t kSocketPathMax = 107;    // sun_path less the terminator
constexpr std::size_t kRingNameMax = 20;       // 32 characters less the rest of the DPDK ring name

Error wrong(std::string_view text, const std::string& what) {
    return {Error::Kind::configuration, "device '" + std::string(text) + "': " + what};
}

bool is_hex(std::string_view s) {
    return !s.empty() && std::ranges::all_of(s, [](unsigned char c) { return std::isxdigit(c) != 0; });
}

/// The full, lower-case form of [DDDD:]BB:DD.F, or nothing.
std::optional<std::string> pci_address(std::string_view s) {
    std::string full = std::ranges::count(s, ':') == 1 ? "0000:" : "";
    full += protocol::lower_case(s);
    const std::string_view f = full;
    const bool right = f.size() == 12 && is_hex(f.substr(0, 4)) && f[4] == ':' && is_hex(f.substr(5, 2)) &&
                       f[7] == ':' && is_hex(f.substr(8, 2)) && f[10] == '.' && f[11] >= '0' && f[11] <= '7';
    return right ? std::optional(full) : std::nullopt;
}

bool is_mac(std::string_view s) { return protocol::wire::MacAddress::parse(s) && s[2] == ':'; }

bool is_interface_name(std::string_view s) {
    return !s.empty() && s.size() <= kInterfaceNameMax && s != "." && s != ".." &&
           std::ranges::all_of(s, [](unsigned char c) { return std::isgraph(c) != 0 && c != '/' && c != ':'; });
}

/// The memif driver silently ignores all options if one of them is unknown.
Result<void> check_memif_options(const DeviceSpec& spec) {
    constexpr std::array<std::string_view, 7> known = {"role", "bsize", "rsize", "zero-copy", "secret", "mac", "id"};
    for (const auto& [key, value] : spec.options) {
        if (key == "socket" || key == "socket-abstract") {
            return wrong(spec.text, "'" + key + "' is set by the path after 'memif:'; leave it out");
        }
        if (key == "owner-uid" || key == "owner-gid") {
            continue;  // whether this DPDK has them shows when the device is opened
        }
        if (std::ranges::find(known, key) == known.end()) {
            return wrong(spec.text, "a memif has no option '" + key + "'; it has " + protocol::joined(known, ", "));
        }
    }
    return {};
}

Result<void> check_udp(const DeviceSpec& spec, std::string_view head) {
    if (head != "udp") {
        return wrong(spec.text,
                     "write 'udp' alone: the kernel chooses the interface, and the keys address and port say where "
                     "this node listens");
    }
    for (const auto& [key, value] : spec.options) {
        if (key != "gso" && key != "gro") {
            return wrong(spec.text, "udp has no option '" + key + "'; it has gso and gro");
        }
        if (value != "on" && value != "off") {
            return wrong(spec.text, key + " is 'on' or 'off', not '" + value + "'");
        }
        if (spec.option(key) != &value) {
            return wrong(spec.text, key + " is given twice");
        }
    }
    return {};
}

/// Removes the memif role from the options: we resolve it, not the driver.
Result<void> take_role(DeviceSpec& spec) {
    const auto role = std::ranges::find(spec.options, "role", &std::pair<std::string, std::string>::first);
    if (role == spec.options.end()) {
        return {};
    }
    if (role->second == "server") {
        spec.role = MemifRole::server;
    } else if (role->second == "client") {
        spec.role = MemifRole::client;
    } else if (role->second != "auto") {
        return wrong(spec.text, "role is 'server', 'client' or 'auto', not '" + role->second + "'");
    }
    spec.options.erase(role);
    return {};
}

/// DPDK's driver arguments have no quoting: '=' and ',' separate, and '[' opens a list that runs to the next ']'.
Result<void> check_separators(const DeviceSpec& spec) {
    std::size_t at = spec.target.find_first_of("=,");
    if (const std::size_t last = spec.target.find_last_of("[]");
        last != std::string::npos && spec.target[last] == '[') {
        at = last;
    }
    if (at == std::string::npos) {
        return {};
    }
    return wrong(spec.text, "'" + spec.target + "' contains '" + spec.target[at] +
                                "', which DPDK cannot pass to a driver: choose a name without it");
}

Result<void> check_target(DeviceSpec& spec, const Prefix& prefix) {
    const std::string expected =
        "expected " + std::string(prefix.expects) + " after '" + std::string(prefix.text) + ":'";
    if (spec.target.empty()) {
        return wrong(spec.text, expected);
    }
    switch (spec.kind) {
        case DeviceKind::pci: {
            const auto address = pci_address(spec.target);
            if (!address) {
                return wrong(spec.text, expected + ", not '" + spec.target + "'");
            }
            spec.target = *address;
            return {};
        }
        case DeviceKind::memif: {
            std::error_code error;
            spec.target = std::filesystem::absolute(spec.target, error).lexically_normal().string();
            if (error) {
                return wrong(spec.text, "the working directory is gone: give the socket's whole path");
            }
            if (spec.target.size() > kSocketPathMax) {
                return wrong(spec.text, "the socket's path has " + std::to_string(spec.target.size()) +
                                            " characters and the system limit is " + std::to_string(kSocketPathMax));
            }
            BOWLINE_TRY(check_separators(spec));
            BOWLINE_TRY(check_memif_options(spec));
            return take_role(spec);
        }
        case DeviceKind::ring:
            if (spec.target.size() > kRingNameMax) {
                return wrong(spec.text, "a ring's name has at most " + std::to_string(kRingNameMax) + " characters");
            }
            return {};
        default:
            if (!is_interface_name(spec.target)) {
                return wrong(spec.text, expected + " (1 to 15 characters), not '" + spec.target + "'");
            }
            return check_separators(spec);
    }
}

void add_default(std::vector<std::pair<std::string, std::string>>& args, std::string_view key, std::string value) {
    if (std::ranges::find(args, key, &std::pair<std::string, std::string>::first) == args.end()) {
        args.emplace_back(key, std::move(value));
    }
}

std::uint32_t number_option(const DeviceSpec& spec, std::string_view key, std::uint32_t otherwise) {
    const std::uint32_t value = spec.number(key, 0);
    return value != 0 ? value : otherwise;
}

/// The kernel maps af_packet's ring in blocks of whole pages, and the driver walks it as one array, so slots must fill
/// a block exactly. Their size is a multiple of 128, so one slot for each 128 bytes of a page does.
void add_af_packet_defaults(std::vector<std::pair<std::string, std::string>>& args, const DeviceSpec& spec,
                            const DriverNeeds& needs) {
    constexpr std::uint32_t kBlock = 64U << 10U;
    const std::uint32_t frame = af_packet_slot_bytes(spec, needs.frame_bytes);
    const std::uint32_t block = number_option(
        spec, "blocksz", kBlock % frame == 0 ? kBlock : static_cast<std::uint32_t>(os::page_bytes() / 128) * frame);
    const std::uint32_t per_block = std::max(1U, block / frame);
    const std::uint32_t frames = std::max<std::uint32_t>(per_block, needs.descriptors / per_block * per_block);
    add_default(args, "blocksz", std::to_string(block));
    add_default(args, "framesz", std::to_string(frame));
    add_default(args, "framecnt", std::to_string(frames));
    add_default(args, "qpairs", std::to_string(needs.queue_pairs));
    add_default(args, "qdisc_bypass", "1");
}

void add_vdev_defaults(std::vector<std::pair<std::string, std::string>>& args, const DeviceSpec& spec,
                       const DriverNeeds& needs) {
    if (spec.is_vdev("net_virtio_user")) {
        constexpr std::uint32_t kRingMost = 1024;  // more than QEMU's limit may be untried in a switch
        add_default(args, "queues", std::to_string(needs.queue_pairs));
        add_default(args, "queue_size", std::to_string(std::min(needs.descriptors, kRingMost)));
        if (!needs.mac.empty()) {
            add_default(args, "mac", needs.mac);
        }
    } else if (spec.is_vdev("net_af_xdp") && needs.queue_pairs > 1) {
        add_default(args, "queue_count", std::to_string(needs.queue_pairs));
    }
}

/// Any other option is about a program or sockets of the user's own, which only DPDK's driver can use.
/// That driver also runs on kernels that cannot share one pool among the queues of an interface.
Result<void> check_xdp_options(DeviceSpec& spec) {
    constexpr std::array<std::string_view, 5> kNumbers = {"busy_budget", "force_copy", "start_queue", "queue_count",
                                                          "shared_umem"};
    bool needs_dpdks_driver = !os::is_linux_at_least("5.10") && !spec.wants_generic_xdp();
    for (const auto& [key, value] : spec.options) {
        if (key == "xdp_mode" && value != "native" && value != "generic") {
            return wrong(spec.text, "xdp_mode is 'native' or 'generic', not '" + value + "'");
        }
        const bool is_number = std::ranges::count(kNumbers, key) != 0;
        if (is_number && (value.empty() || value.size() > 5 || value.find_first_not_of("0123456789") != value.npos)) {
            return wrong(spec.text, key + " is a number of up to five digits, not '" + value + "'");
        }
        needs_dpdks_driver = needs_dpdks_driver || (!is_number && key != "xdp_mode");
    }
    if (needs_dpdks_driver) {
        std::erase_if(spec.options, [](const auto& option) { return option.first == "xdp_mode"; });
        spec.options.emplace(spec.options.begin(), "iface", std::exchange(spec.target, "net_af_xdp0"));
        spec.kind = DeviceKind::vdev;
    }
    return {};
}

Result<void> take_bond_members(DeviceSpec& spec, std::string_view both) {
    const std::size_t plus = both.find('+');
    if (std::ranges::count(both, '+') != 1 || plus == 0 || plus + 1 == both.size()) {
        return wrong(spec.text, "expected two devices after 'bond:', such as bond:pci:0000:3b:00.0+pci:0000:3b:00.1");
    }
    for (const std::string_view text : {both.substr(0, plus), both.substr(plus + 1)}) {
        Result<DeviceSpec> member = parse_device_spec(take_bond_options(spec, text));
        BOWLINE_TRY(member);
        for (const DeviceKind kind : {DeviceKind::udp, DeviceKind::host, DeviceKind::ring, DeviceKind::bond}) {
            if (member->kind == kind) {
                return wrong(spec.text, "'" + member->text + "' cannot be a member of a bond" +
                                            (kind == DeviceKind::udp ? ": use 'udp' on a bond of the kernel" : ""));
            }
        }
        spec.members.push_back(*std::move(member));
    }
    const DeviceSpec& first = spec.members.front();
    const DeviceSpec& second = spec.members.back();
    if (first.kind != second.kind || first.copies_packets() != second.copies_packets()) {
        return wrong(spec.text, "the members of a bond must be of one kind, such as two 'pci:' or two 'af_xdp:'" +
                                    (first.uses_xdp() && second.uses_xdp()
                                         ? "; an unknown option selects DPDK's own driver, and the bond's are " +
                                               std::string(kBondOptions)
                                         : ""));
    }
    if (first.target == second.target) {
        return wrong(spec.text, "both members are '" + first.target + "': name two different ones");
    }
    BOWLINE_TRY(bond_settings(spec));
    return {};
}

/// DPDK renamed the option in 23.11.
void take_pci_members(DeviceSpec& spec) {
    for (const auto& [key, value] : spec.options) {
        if (const auto address = pci_address(value); address && (key == "member" || key == "slave")) {
            spec.members.push_back({.kind = DeviceKind::pci,
                                    .text = "pci:" + *address,
                                    .target = *address,
                                    .role = MemifRole::automatic,
                                    .options = {}});
        }
    }
}

}  // namespace

std::uint32_t af_packet_slot_bytes(const DeviceSpec& spec, std::uint32_t frame_bytes) {
    constexpr std::uint32_t kKernelHeader = 80;  // 66 bytes precede a received frame
    const std::uint32_t bytes = std::max(2048U, (frame_bytes + kKernelHeader + 127U) & ~127U);
    return number_option(spec, "framesz", spec.option("blocksz") != nullptr ? std::bit_ceil(bytes) : bytes);
}

std::string_view to_string(DeviceKind kind) {
    for (const Prefix& prefix : kPrefixes) {
        if (prefix.kind == kind) {
            return prefix.text;
        }
    }
    return kind == DeviceKind::host   ? "host"
           : kind == DeviceKind::udp  ? "udp"
           : kind == DeviceKind::bond ? "bond"
           : kind == DeviceKind::null ? "null"
           : kind == DeviceKind::mac  ? "mac"
                                      : "vdev";
}

bool DeviceSpec::has_wire() const {
    if (kind == DeviceKind::bond) {
        return first_port().has_wire();
    }
    if (kind == DeviceKind::vdev) {
        return !target.starts_with("net_memif") && !target.starts_with("net_ring") && !target.starts_with("net_null");
    }
    return !shares_memory() && kind != DeviceKind::null;
}

const std::string* DeviceSpec::option(std::string_view key) const {
    const auto it = std::ranges::find(options, key, &std::pair<std::string, std::string>::first);
    return it == options.end() ? nullptr : &it->second;
}

std::uint32_t DeviceSpec::number(std::string_view key, std::uint32_t otherwise) const {
    if (const std::string* const value = option(key)) {
        std::from_chars(value->data(), value->data() + value->size(), otherwise);
    }
    return otherwise;
}

std::string DeviceSpec::driver_name(unsigned number) const {
    if (kind == DeviceKind::pci || kind == DeviceKind::vdev) {
        return target;
    }
    const bool is_virtual = on_interface() || kind == DeviceKind::memif || kind == DeviceKind::null;
    return is_virtual ? std::string("net_").append(to_string(kind)).append(std::to_string(number)) : "";
}

std::string DeviceSpec::driver_args(const DriverNeeds& needs) const {
    std::vector<std::pair<std::string, std::string>> args;
    if (on_interface()) {
        args.emplace_back("iface", target);
    } else if (kind == DeviceKind::memif) {
        args.emplace_back(
            "role", (role == MemifRole::automatic ? needs.role : role) == MemifRole::client ? "client" : "server");
        args.emplace_back("socket", target);
        args.emplace_back("socket-abstract", "no");
    }
    args.insert(args.end(), options.begin(), options.end());
    if (kind == DeviceKind::af_packet) {
        add_af_packet_defaults(args, *this, needs);
    } else if (kind == DeviceKind::pcap) {
        add_default(args, "phy_mac", "1");  // otherwise every process makes up the same address
    } else if (kind == DeviceKind::tap && !needs.mac.empty()) {
        add_default(args, "mac", needs.mac);
    } else if (kind == DeviceKind::memif) {
        // The driver copies a burst in bulk only if its buffers and ours are the same size.
        add_default(args, "bsize", std::to_string(needs.buffer_bytes));
        add_default(args, "rsize", std::to_string(std::bit_width(needs.descriptors) - 1));
        if (!needs.mac.empty()) {
            add_default(args, "mac", needs.mac);
        }
    } else if (kind == DeviceKind::pci) {
        for (auto& [key, value] : PciDevice::read(target).low_latency_options()) {
            add_default(args, key, std::move(value));
        }
    } else if (kind == DeviceKind::vdev) {
        add_vdev_defaults(args, *this, needs);
    } else if (kind == DeviceKind::null && options.empty()) {
        add_default(args, "no-rx", "1");  // otherwise the driver generates zero-filled packets on every poll
    }
    return protocol::joined(args, ",", [](const auto& arg) { return arg.first + "=" + arg.second; });
}

std::string DeviceSpec::vdev(unsigned number, const DriverNeeds& needs) const {
    const std::string args = driver_args(needs);
    return driver_name(number) + (args.empty() ? "" : "," + args);
}

Result<DeviceSpec> parse_device_spec(std::string_view text) {
    DeviceSpec spec;
    const std::string normalized = normalized_device(text);
    spec.text = std::string(text);
    text = normalized;
    if (text.empty()) {
        return wrong(text, "no device given; expected " + std::string(kForms));
    }
    if (text == "host" || text.starts_with("host:")) {
        spec.kind = DeviceKind::host;
        spec.target = text == "host" ? host::kDefaultGroup : text.substr(5);
        return host::is_group(spec.target) ? Result<DeviceSpec>(spec)
                                           : wrong(text, "after 'host:', expected " + std::string(host::kGroupForms));
    }
    if (text == "bond" || text.starts_with("bond:")) {
        spec.kind = DeviceKind::bond;
        BOWLINE_TRY(take_bond_members(spec, text.substr(std::min<std::size_t>(text.size(), 5))));
        return spec;
    }
    if (text.starts_with("host,")) {
        return wrong(text, "'host' takes no options");
    }
    const std::string_view head = text.substr(0, text.find(','));
    for (std::string_view rest = text.substr(head.size()); !rest.empty();) {
        const std::string_view option = rest.substr(1, rest.find(',', 1) - 1);
        rest.remove_prefix(1 + option.size());
        const std::size_t equals = option.find('=');
        if (equals == 0 || equals == std::string_view::npos) {
            return wrong(text, "expected key=value after a comma, not '" + std::string(option) +
                                   "'; a path or a name cannot contain ','");
        }
        spec.options.emplace_back(option.substr(0, equals), option.substr(equals + 1));
    }
    for (const Prefix& prefix : kPrefixes) {
        if (head.starts_with(prefix.text) && head.substr(prefix.text.size()).starts_with(':')) {
            spec.kind = prefix.kind;
            spec.target = std::string(head.substr(prefix.text.size() + 1));
            BOWLINE_TRY(check_target(spec, prefix));
            BOWLINE_TRY(spec.kind == DeviceKind::af_xdp ? check_xdp_options(spec) : Result<void>());
            return spec;
        }
        if (head == prefix.text) {
            return wrong(text, "expected " + std::string(prefix.text) + ":, then " + std::string(prefix.expects));
        }
    }
    if (head == "udp" || head.starts_with("udp:")) {
        spec.kind = DeviceKind::udp;
        BOWLINE_TRY(check_udp(spec, head));
    } else if (head == "null") {
        spec.kind = DeviceKind::null;
    } else if (const auto address = pci_address(head)) {
        spec.kind = DeviceKind::pci;
        spec.target = *address;
    } else if (is_mac(head)) {
        spec.kind = DeviceKind::mac;
        spec.target = protocol::lower_case(head);
    } else if (head.starts_with("net_") && head.size() > 4 &&
               std::isdigit(static_cast<unsigned char>(head.back())) != 0) {
        spec.kind = DeviceKind::vdev;
        spec.target = std::string(head);
        if (spec.is_vdev("net_bonding")) {
            take_pci_members(spec);
        }
    } else if (head.starts_with("net_")) {
        return wrong(text, "a DPDK device's name ends in a number, such as '" + std::string(head) + "0'");
    } else if (!head.contains(':') && is_interface_name(head)) {
        return wrong(text, "no such kind of device; for the kernel interface of that name write 'af_packet:" +
                               std::string(head) + "', otherwise use one of " + std::string(kForms));
    } else {
        return wrong(text, "expected " + std::string(kForms));
    }
    return spec;
}

}  // namespace bowline::dataplane
