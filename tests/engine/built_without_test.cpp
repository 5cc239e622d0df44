// What a build says when it is asked for something that was left out.
#include <string>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/reflector.hpp"

namespace bowline::tests {

namespace {

/// What a start says, in its error or its log.
[[maybe_unused]] std::string said_by_start(Config config) {
    std::string said;
    config.log_level = "warning";
    config.on_log = [&](Config::LogLevel /*level*/, std::string_view line) { said += line; };
    const Result<Engine> engine = Engine::start(config);
    return engine ? said : engine.error().message;
}

[[maybe_unused]] Config plain_config() { return config_of("a", lonely_device(), "10.0.0.1/24"); }

#ifndef BOWLINE_DPDK
TEST(BuiltWithout, DpdkItsDevicesAndTelemetrySaySo) {
    for (const std::string device : {"null", "af_packet:eth0", "pci:0000:3b:00.0"}) {
        EXPECT_EQ(said_by_start(config_of("a", device, "10.0.0.1/24")),
                  "device '" + device +
                      "' needs DPDK, and this Bowline was built without it (-Ddpdk=disabled): use the "
                      "device 'udp' or 'host', or a build with DPDK");
    }
    Config config = plain_config();
    config.telemetry = Config::Telemetry::on;
    EXPECT_TRUE(said_by_start(config).starts_with("telemetry = on needs DPDK")) << said_by_start(config);
}
#endif

#ifndef BOWLINE_ETCD
TEST(BuiltWithout, EtcdAStartWithItFails) {
    Config config = plain_config();
    config.views = Config::Views::etcd;
    config.cluster = "test";
    ASSERT_TRUE(config.set("etcd", "http://127.0.0.1:1"));
    EXPECT_NE(said_by_start(config).find("built without etcd (-Detcd=disabled)"), std::string::npos)
        << said_by_start(config);
}
#endif

#ifndef BOWLINE_METRICS
TEST(BuiltWithout, MetricsTheEngineRunsAndSaysSo) {
    Config config = plain_config();
    config.metrics = "127.0.0.1:9464";
    EXPECT_NE(said_by_start(config).find("built without metrics (-Dmetrics=disabled)"), std::string::npos)
        << said_by_start(config);
}
#endif

}  // namespace

}  // namespace bowline::tests
