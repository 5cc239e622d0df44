#include "engine/transport/host_transport.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataplane/udp/udp_port.hpp"
#include "engine/errors.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::engine {

namespace {

constexpr std::uint32_t kHostPacketBytes = 8400;  // between neighbours, whatever `mtu` says: 8 KiB with its headers

}  // namespace

Result<std::unique_ptr<HostTransport>> HostTransport::open(std::uint32_t mtu, std::uint32_t pool_packets,
                                                           std::uint16_t queues, std::uint64_t random) {
    const std::size_t frame = mtu + protocol::wire::kEthernetBytes + protocol::wire::kVlanBytes;
    const std::size_t bytes = std::max<std::size_t>(frame, kHostPacketBytes) + dataplane::kTxHeadroom;
    auto pool = dataplane::PacketPool::make(pool_packets, static_cast<std::uint32_t>((bytes + 63U) & ~63U), queues);
    BOWLINE_TRY(pool);
    std::unique_ptr<HostTransport> transport(new HostTransport);
    transport->pool_ = *std::move(pool);
    transport->info_.mtu = mtu;
    transport->info_.mac.bytes[0] = 0x02;  // unicast, locally administered
    std::memcpy(&transport->info_.mac.bytes[1], &random, transport->info_.mac.bytes.size() - 1);
    return transport;
}

dataplane::LinkStatus HostTransport::link() const {
    return {.up = true, .mac = info_.mac.bytes, .epoch = 1, .reopened = 0, .trouble = {}};
}

std::unique_ptr<dataplane::AnyPort> HostTransport::make_port(std::uint16_t /*queue*/) {
    return std::make_unique<dataplane::AnyPortOf<dataplane::udp::UdpPort>>(*pool_, nullptr);
}

std::unique_ptr<dataplane::DeviceAlarm> HostTransport::make_alarm(int /*epoll*/) {
    return std::make_unique<dataplane::NoDeviceAlarm>();
}

}  // namespace bowline::engine
