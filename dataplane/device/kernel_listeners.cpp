#include "dataplane/device/kernel_listeners.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <string_view>

#include <netinet/in.h>

#include "dataplane/device/link_facts.hpp"
#include "dataplane/device/pci_device.hpp"
#include "os/text_file.hpp"
#include "protocol/wire/listeners.hpp"

namespace bowline::dataplane {
namespace {

using protocol::wire::Group;
using protocol::wire::IpAddress;

std::uint32_t number_in_table(std::string_view text, int base) {
    std::uint32_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number, base);
    return number;
}

/// Most tables print each word of an address as the processor reads it.
IpAddress address_in_table(std::string_view hex, bool is_swapped) {
    IpAddress::Words words{};
    for (std::size_t i = 0; i < std::min(words.size(), hex.size() / 8); ++i) {
        const std::uint32_t word = number_in_table(hex.substr(8 * i, 8), 16);
        words[i] = is_swapped ? ntohl(word) : word;
    }
    return hex.size() == 8 ? protocol::wire::Ipv4Address{words[0]} : IpAddress::from_words(words);
}

/// The first four words of each line.
std::vector<std::array<std::string, 4>> rows_of_table(const std::string& name) {
    std::vector<std::array<std::string, 4>> rows;
    std::istringstream table = os::read_text_file("/proc/thread-self/net/" + name);
    for (std::string line; std::getline(table, line);) {
        auto& row = rows.emplace_back();
        std::istringstream(line) >> row[0] >> row[1] >> row[2] >> row[3];
    }
    return rows;
}

std::map<udp::Membership, unsigned> read_group_members() {
    std::map<udp::Membership, unsigned> members;
    int index = 0;
    for (const auto& row : rows_of_table("igmp")) {  // the line of an interface, and then those of its groups
        if (row[0].size() == 8) {
            members[{address_in_table(row[0], true), index}] = number_in_table(row[1], 10);
        } else {
            index = static_cast<int>(number_in_table(row[0], 10));
        }
    }
    for (const auto& row : rows_of_table("igmp6")) {
        index = static_cast<int>(number_in_table(row[0], 10));
        members[{address_in_table(row[2], false), index}] = number_in_table(row[3], 10);
    }
    return members;
}

std::set<std::pair<IpAddress, std::uint16_t>> read_bound_sockets() {
    std::set<std::pair<IpAddress, std::uint16_t>> bound;
    for (const char* const name : {"udp", "udp6"}) {
        for (const auto& row : rows_of_table(name)) {
            const std::string_view local = row[1];
            if (const std::size_t colon = local.find(':'); colon != std::string_view::npos) {
                bound.emplace(address_in_table(local.substr(0, colon), true),
                              static_cast<std::uint16_t>(number_in_table(local.substr(colon + 1), 16)));
            }
        }
    }
    return bound;
}

}  // namespace

int KernelListeners::index_for(const Group& group) {
    const auto [known, is_new] = indexes_.try_emplace(group.vlan, 0);
    if (!is_new) {
        return known->second;
    }
    const LinkFacts own = LinkFacts::of(interface_);
    const int top = own.master != 0 ? own.master : own.index;
    if (group.vlan == protocol::wire::kNoVlan) {
        return known->second = top;
    }
    for (const LinkFacts& link : LinkFacts::all()) {
        if (link.vlan == group.vlan && (link.lower == own.index || link.lower == top)) {
            known->second = link.index;
        }
    }
    return known->second;
}

const std::vector<udp::InterfaceAddress>& KernelListeners::addresses() {
    return addresses_ ? *addresses_ : addresses_.emplace(udp::interface_addresses());
}

bool KernelListeners::has_address_for(const Group& group) {
    const int index = index_for(group);
    std::string& name = names_[index];
    if (name.empty() && index != 0) {
        name = udp::interface_name(index);
    }
    return std::ranges::any_of(addresses(), [&](const udp::InterfaceAddress& held) {
        return held.interface == name && held.ip.is_v6() == group.ip.is_v6() && !held.ip.is_link_local();
    });
}

unsigned KernelListeners::members(const Group& group) {
    if (!members_) {
        members_ = read_group_members();
    }
    return (*members_)[{group.ip, index_for(group)}];
}

bool KernelListeners::is_received(const Group& group, bool has_joined) {
    const bool reaches_kernel = group.ip.is_multicast()
                                    ? members(group) > (has_joined ? 1U : 0U)
                                    : std::ranges::count(addresses(), group.ip, &udp::InterfaceAddress::ip) != 0;
    if (!reaches_kernel) {
        return false;
    }
    if (!bound_) {
        bound_ = read_bound_sockets();
    }
    // A socket on IPv6's wildcard may receive IPv4 too.
    return bound_->contains({group.ip, group.port}) || bound_->contains({IpAddress::from_words({}), group.port}) ||
           (!group.ip.is_v6() && bound_->contains({protocol::wire::Ipv4Address{0}, group.port}));
}

std::string kernel_interface_of(const DeviceSpec& port) {
    if (port.kind == DeviceKind::pci) {
        const PciDevice pci = PciDevice::read(port.target);
        return pci.interfaces.empty() ? "" : pci.interfaces.front();
    }
    return port.on_interface() && port.kind != DeviceKind::tap ? port.target : "";
}

bool leaves_kernels_group(const std::string& device, std::span<const std::byte> frame) {
    namespace wire = protocol::wire;
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
    const std::optional<wire::ListenerReport> report = wire::read_report(parsed);
    if (!report || report->records.front().kind != wire::ListenerRecord::Kind::left) {
        return false;
    }
    const Group group{.ip = report->records.front().group, .vlan = parsed.vlan == 0 ? wire::kNoVlan : parsed.vlan};
    const Result<DeviceSpec> spec = parse_device_spec(device);
    return spec && std::ranges::any_of(spec->ports(), [&](const DeviceSpec& port) {
               const std::string interface = kernel_interface_of(port);
               return !interface.empty() && KernelListeners(interface).members(group) != 0;
           });
}

bool kernel_has_address_on(const DeviceSpec& device) {
    return std::ranges::any_of(device.ports(), [](const DeviceSpec& port) {
        const int index = KernelListeners(kernel_interface_of(port)).index_for({});
        return index != 0 && std::ranges::any_of(udp::interface_addresses(), [&](const udp::InterfaceAddress& held) {
                   const LinkFacts link = LinkFacts::of(held.interface);
                   return !held.ip.is_link_local() && (link.index == index || link.lower == index);
               });
    });
}

std::string takes_from_others(std::span<const Group> groups) {
    constexpr std::size_t kNamedMost = 8;
    std::string names;
    for (const Group& group : groups.first(std::min(groups.size(), kNamedMost))) {
        names += (names.empty() ? "" : ", ") + protocol::wire::UdpAddress{group.ip, group.port}.to_string(0);
    }
    if (groups.size() > kNamedMost) {
        names += " and " + std::to_string(groups.size() - kNamedMost) + " more";
    }
    return "takes " + names + " away from another program on this machine";
}

std::string how_to_share_feeds(const std::string& interface) {
    return "for both to receive, use udp or af_packet:" + interface;
}

}  // namespace bowline::dataplane
