#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/udp/udp_port.hpp"
#include "tests/dataplane/udp/fake_kernel.hpp"
#include "tests/dataplane/udp/udp_end.hpp"

namespace bowline::dataplane::test {

/// A UdpEnd with the port of its first queue.
struct UdpNode : UdpEnd {
    explicit UdpNode(const std::string& device = "udp", const udp::Options& options = options_on({kLoopback4}))
        : UdpEnd(device, options) {}

    /// In one burst, all of which must be taken.
    void send(std::vector<Packet*> packets) {
        EXPECT_EQ(port.tx_burst(packets.data(), static_cast<std::uint16_t>(packets.size())), packets.size());
    }
    void send(const wire::Endpoints& way, const std::vector<Bytes>& datagrams) {
        std::vector<Packet*> packets;
        for (const Bytes& datagram : datagrams) {
            packets.push_back(packet_of(port, way, datagram));
        }
        send(packets);
    }
    /// Waits for at least this many.
    std::vector<Arrival> receive(std::size_t count) {
        std::vector<Arrival> arrivals;
        EXPECT_TRUE(eventually([&] {
            take_burst(port, arrivals);
            return arrivals.size() >= count;
        }));
        arrivals.resize(std::max(arrivals.size(), count));
        return arrivals;
    }
    [[nodiscard]] std::string news() const {
        std::string all;
        for (const std::string& line : transport->take_news()) {
            all += line + "\n";
        }
        return all;
    }

    udp::UdpPort port{transport->pool(), transport->queue(0)};
};

inline std::vector<Bytes> run_of(std::uint32_t count, std::size_t size) {
    std::vector<Bytes> run;
    for (std::uint32_t number = 0; number < count; ++number) {
        run.push_back(numbered(number, size));
    }
    return run;
}

class UdpFixture : public testing::Test {
protected:
    using Calls = std::vector<std::string>;
    using Trains = std::vector<std::size_t>;

    StayOnCore stay;
    FakeKernel kernel;
};

}  // namespace bowline::dataplane::test
