#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "dataplane/udp/udp_transport.hpp"
#include "tests/dataplane/conformance/conformance.hpp"
#include "tests/dataplane/udp/udp_end.hpp"

namespace bowline::dataplane::test {
namespace {

class UdpRig final : public Rig {
public:
    UdpRig(const std::string& device, const udp::Options& options, wire::IpAddress address)
        : ends_{UdpEnd(device, options), UdpEnd(device, options)}, address_(address) {}

    AnyPort& port(std::size_t end) override { return *ports_[end]; }
    [[nodiscard]] wire::Endpoints way_from(std::size_t end) const override {
        return ends_[end].way_to(ends_[1 - end], address_, address_);
    }
    Transport* transport(std::size_t end) override { return ends_[end].transport.get(); }

private:
    StayOnCore stay_;
    std::array<UdpEnd, 2> ends_;
    std::array<std::unique_ptr<AnyPort>, 2> ports_{ends_[0].transport->make_port(0), ends_[1].transport->make_port(0)};
    wire::IpAddress address_;
};

RigKind udp_kind(const std::string& name, const std::string& device, wire::IpAddress address, bool wildcard = false) {
    const udp::Options options = wildcard ? options_on({kAny4, kAny6}) : options_on({address});
    return {name, [=] { return std::make_unique<UdpRig>(device, options, address); }, true};
}

auto udp_kinds() {
    return testing::Values(
        udp_kind("Ipv4", "udp", kLoopback4), udp_kind("Ipv6", "udp", kLoopback6),
        udp_kind("Ipv4OnAWildcard", "udp", kLoopback4, true), udp_kind("Ipv6OnAWildcard", "udp", kLoopback6, true),
        udp_kind("Ipv4WithoutGso", "udp,gso=off", kLoopback4), udp_kind("Ipv4WithoutGro", "udp,gro=off", kLoopback4),
        udp_kind("Ipv4WithNeither", "udp,gso=off,gro=off", kLoopback4),
        udp_kind("Ipv6WithNeither", "udp,gso=off,gro=off", kLoopback6));
}

INSTANTIATE_TEST_SUITE_P(Udp, PortConformance, udp_kinds(), testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Udp, TransportConformance, udp_kinds(), testing::PrintToStringParamName());

}  // namespace
}  // namespace bowline::dataplane::test
