#include "testing/device.hpp"

#include <algorithm>
#include <utility>

#include "dataplane/udp/udp_port.hpp"
#include "engine/config/ingest.hpp"
#include "protocol/wire/kernel_mac.hpp"

namespace bowline::simulated {

namespace wire = protocol::wire;
using dataplane::PoolCache;

Device::Device(sim::Network& network, NodeId node, const Config& config, std::unique_ptr<dataplane::PacketPool> pool,
               Transmit transmit)
    : network_(&network),
      transmit_(std::move(transmit)),
      node_(node),
      received_max_(config.rx_descriptors),
      pool_(std::move(pool)) {
    info_.routing = dataplane::Routing::kernel;
    info_.mac = wire::kOwnMac;
    info_.mtu = config.mtu;
    for (const dataplane::ingest::Line& line : engine::live_lines(config)) {
        lines_.push_back({.ip = line.ip, .port = line.port});
    }
    network.groups().set(node_, lines_);
}

void Device::disconnect() {
    std::exchange(network_, nullptr)->groups().set(node_, {});
    received_.clear();
}

void Device::set_groups(std::span<const wire::Group> groups) {
    std::vector<wire::Group> all = lines_;
    all.insert(all.end(), groups.begin(), groups.end());
    if (network_ != nullptr) {
        network_->groups().set(node_, all);
    }
}

void Device::receive(std::span<const std::byte> frame, std::int64_t unix_time_ns) {
    if (received_.size() == received_max_) {
        ++stats_.rx_missed;
        return;
    }
    received_.push_back({{frame.begin(), frame.end()}, unix_time_ns});
    if (!lines_.empty() && wire::parse_frame(frame, {}).src_ip == sim::Network::ip_of(kDatagrams)) {
        wire::store_be16(&received_.back().frame[4], 0);  // all lines are in one segment: see ingest::Inbox
    }
}

std::uint16_t Device::rx_burst(protocol::Packet** packets, std::uint16_t most) noexcept {
    constexpr auto kHeaderBytes = static_cast<std::uint32_t>(wire::kEthernetBytes + wire::ip_udp_bytes(false));
    std::uint16_t count = 0;
    for (; count != most && !received_.empty(); received_.pop_front()) {
        protocol::Packet* const packet = cache_.alloc();
        if (packet == nullptr) {
            ++stats_.rx_no_buffer;
            continue;
        }
        const auto& [frame, arrival_ns] = received_.front();
        std::ranges::copy(frame, PoolCache::payload(packet) - kHeaderBytes);
        cache_.seal(packet, kHeaderBytes, static_cast<std::uint32_t>(frame.size()) - kHeaderBytes);
        PoolCache::set_arrival(packet, arrival_ns);
        ++stats_.rx_packets;
        stats_.rx_bytes += frame.size();
        packets[count++] = packet;
    }
    return count;
}

std::uint16_t Device::tx_burst(protocol::Packet** packets, std::uint16_t count) noexcept {
    for (protocol::Packet* const packet : std::span(packets, count)) {
        const dataplane::RxFrame frame = PoolCache::rx_frame(packet);
        if (network_ != nullptr) {
            transmit_({frame.data, frame.length});
        }
        ++stats_.tx_packets;
        stats_.tx_bytes += frame.length;
        cache_.free(packet);
    }
    return count;
}

std::unique_ptr<dataplane::AnyPort> Device::make_port(std::uint16_t /*queue*/) {
    return std::make_unique<dataplane::AnyPortOf<dataplane::udp::UdpPort>>(*pool_, *this);
}

}  // namespace bowline::simulated
