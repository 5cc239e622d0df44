// The commands work these facts out from the documented settings and limits. The engine must agree.
#include "tools/session/node_kind.hpp"

#include <gtest/gtest.h>

#include "dataplane/topics/layout.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "protocol/topics/frames.hpp"
#include "tools/traffic/capture_addresses.hpp"
#include "tools/traffic/topic_limits.hpp"

namespace bowline::tools {
namespace {

TEST(NodeKind, AgreesWithTheEngine) {
    for (const char* const device : {"host", "HOST:desk", "udp", "UDP", "null", "memif:/run/host"}) {
        for (const char* const address : {"", "10.0.0.1/24"}) {
            const Config config{.name = "a", .device = device, .address = address};
            EXPECT_EQ(uses_device(config, "host"), engine::has_host_device(config)) << device;
            EXPECT_EQ(uses_device(config, "udp"), engine::has_udp_device(config)) << device;
            EXPECT_EQ(discovers_peers(config), engine::views_of(config) == Config::Views::host) << device;
        }
    }
}

TEST(CaptureAddresses, AreThoseOfTheEngine) {
    const auto expect = [](const Config& config, const char* peer, const char* source) {
        CaptureWriter::Flow flow;
        set_addresses(flow, config, peer);
        EXPECT_EQ(flow.src_ip.to_string(), source);
        EXPECT_EQ(flow.dst_ip, engine::own_address(config).source_for(flow.src_ip)) << peer;
    };
    expect({.device = "host"}, "", "0.0.0.0");
    expect({.device = "udp"}, "[fd00::2]:7728", "fd00::2");
    expect({.device = "udp", .address = "::1"}, "web:7728", "::");
    expect({.device = "null", .address = "fd00::1/64,10.0.0.1/24"}, "10.0.0.2:7728", "10.0.0.2");
    expect({.device = "null", .address = "10.0.0.1/24,fd00::1/64"}, "fd00::2", "fd00::2");
}

TEST(TopicLimits, AreThoseOfTheEngine) {
    EXPECT_EQ(kTopicsPerNode, protocol::topics::kTopicsMax);
    EXPECT_EQ(kTopicHistoryMax, dataplane::topics::kHistoryBytesMax);
    EXPECT_EQ(kTopicKeysMax, dataplane::topics::kKeysMax);
    EXPECT_EQ(kTopicKeyedMessageMax, dataplane::topics::kKeyedMessageMax);
    EXPECT_EQ(topic_message_max(kTopicHistoryMin),
              dataplane::topics::LogShape{.history_bytes = kTopicHistoryMin}.message_max());
}

}  // namespace
}  // namespace bowline::tools
