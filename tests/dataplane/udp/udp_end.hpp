#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/device/device_spec.hpp"
#include "dataplane/udp/udp_transport.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "tests/dataplane/conformance/datagrams.hpp"

namespace bowline::dataplane::test {

inline constexpr wire::IpAddress kAny4;
inline constexpr wire::IpAddress kAny6 = wire::IpAddress::from_words({});
inline constexpr wire::IpAddress kLoopback4 = wire::Ipv4Address{0x7F00'0001};
inline constexpr wire::IpAddress kOtherLoopback4 = wire::Ipv4Address{0x7F00'0002};
inline constexpr wire::IpAddress kLoopback6 = wire::IpAddress::from_words({0, 0, 0, 1});

/// On a port that the kernel chooses.
inline udp::Options options_on(std::vector<wire::IpAddress> addresses) {
    return {.addresses = std::move(addresses), .pool_packets = 1023, .window_pkts = 64};
}

/// An open UdpTransport.
struct UdpEnd {
    UdpEnd(const std::string& device, const udp::Options& options) {
        auto opened = udp::UdpTransport::open(*parse_device_spec(device), options);
        if (!opened) {
            throw std::runtime_error(opened.error().message);
        }
        transport = std::move(*opened);
    }
    [[nodiscard]] wire::Endpoints way_to(const UdpEnd& other, wire::IpAddress from = kLoopback4,
                                         wire::IpAddress to = kLoopback4) const {
        return {wire::kOwnMac, wire::kKernelMac, from, to, transport->port(), other.transport->port()};
    }

    std::unique_ptr<udp::UdpTransport> transport;
};

}  // namespace bowline::dataplane::test
