#include "sim/multicast/groups.hpp"

#include <algorithm>
#include <optional>

#include "protocol/wire/listeners.hpp"

namespace bowline::sim {

namespace wire = protocol::wire;

namespace {

// The third byte from the end of a group's address.
constexpr std::uint32_t kByteOfA = 9;
constexpr std::uint32_t kByteOfB = 10;

}  // namespace

wire::IpAddress MulticastConfig::prefix(std::size_t line, bool ipv6) const {
    const std::uint32_t low = (line == 1 && b != B::vlan ? kByteOfB : kByteOfA) << 16U;
    const std::uint32_t alias = a == A::aliased ? 1 : 0;
    return ipv6 ? wire::IpAddress::from_words({0xFF15'0000, 0, alias, low})
                : wire::Ipv4Address{0xEF00'0000 | alias << 23U | low};
}

void GroupTable::snoop(NodeId from, const wire::ParsedFrame& frame) {
    const std::optional<wire::ListenerReport> report = wire::read_report(frame);
    if (!report) {
        return;
    }
    for (const wire::ListenerRecord& record : report->said()) {
        if (record.kind == wire::ListenerRecord::Kind::left) {
            joined_[from].erase({record.group, frame.vlan});
        } else {
            joined_[from].emplace(record.group, frame.vlan);
        }
    }
}

void GroupTable::set(NodeId node, std::span<const wire::Group> groups) {
    joined_[node].clear();
    for (const wire::Group& group : groups) {
        joined_[node].emplace(group.ip, group.vlan);
    }
}

bool GroupTable::forwards(NodeId to, const wire::ParsedFrame& datagram) const {
    return std::ranges::any_of(joined_[to], [&](const auto& group) {
        return group.second == datagram.vlan && wire::multicast_mac(group.first) == datagram.dst_mac;
    });
}

std::size_t line_of(const wire::ParsedFrame& datagram) {
    return datagram.vlan == MulticastConfig::kVlanB || datagram.dst_mac.bytes[3] == kByteOfB ? 1 : 0;
}

}  // namespace bowline::sim
