#include "engine/lifecycle/sizing.hpp"

#include <gtest/gtest.h>

#include "dataplane/worker/packet_budget.hpp"
#include "engine/config/keys.hpp"

namespace bowline::engine {
namespace {

Config with_peers(std::size_t peers) {
    Config config;
    config.peers.resize(peers);
    return config;
}

TEST(Sizing, GivesOnePeerWhatIsConfigured) {
    const Result<Sizing> sizing = size_engine(with_peers(1));
    ASSERT_TRUE(sizing);
    EXPECT_EQ(sizing->shares.window_pkts, Config().window);
    EXPECT_EQ(sizing->shares.send_queue_pkts, Config().send_queue);
    EXPECT_FALSE(sizing->warning.has_value());
}

TEST(Sizing, ThousandsOfPeersKeepTheWindowThatIsConfigured) {
    const Result<Sizing> sizing = size_engine(with_peers(4096));
    ASSERT_TRUE(sizing);
    EXPECT_EQ(sizing->shares.window_pkts, Config().window);
    EXPECT_EQ(sizing->shares.send_queue_pkts, Config().send_queue);
    EXPECT_FALSE(sizing->warning.has_value());
}

TEST(Sizing, TopicsAddNothingToAPoolWhoseMemoryIsFixed) {
    const auto expect_no_growth = [](const char* device, std::size_t peers, std::uint32_t pool, std::uint32_t mb) {
        Config config = with_peers(peers);
        config.device = device;
        config.packet_pool = pool;
        config.memory_mb = mb;
        const Result<Sizing> sizing = size_engine(config);
        ASSERT_TRUE(sizing);
        EXPECT_EQ(sizing->all_pkts(), sizing->shares.pool_pkts) << device << " " << peers;
        EXPECT_GE(sizing->topic_pkts, peers);
        EXPECT_LE(4 * sizing->topic_pkts, sizing->shares.data_pkts_max);
    };
    expect_no_growth("af_xdp:none", 1, 0, 0);
    expect_no_growth("ring:a", 2, 0, 64);
    expect_no_growth("ring:a", 2048, 16'384, 0);
    expect_no_growth("ring:a", 4096, 0, 0);
}

TEST(Sizing, MessagesLendPacketsOnlyOnceTopicsAreUsed) {
    dataplane::WorkerConfig config;
    config.lent_to_topics = 1000;
    dataplane::SendBudget budget;
    budget.share_among(1, config, false);
    EXPECT_EQ(budget.left_for(0), config.data_packets_max);
    budget.share_among(1, config, true);
    EXPECT_EQ(budget.left_for(0), config.data_packets_max - 1000);
}

TEST(Sizing, SaysSoWhereTheWindowIsSmallerThanConfigured) {
    Config config = with_peers(2);
    config.packet_pool = 4000;
    const Result<Sizing> sizing = size_engine(config);
    ASSERT_TRUE(sizing);
    EXPECT_EQ(sizing->shares.window_pkts, 256U);
    ASSERT_TRUE(sizing->warning.has_value());
    EXPECT_NE(sizing->warning->find("raise packet_pool"), std::string::npos);
}

TEST(ProtocolSettings, AreThoseOfTheConfigurationAndTheSameByDefault) {
    Config config = with_peers(1);
    const auto settings = [&config] { return protocol_settings(config, *size_engine(config)); };
    using protocol::CongestionAlgorithm;
    using protocol::Duration;
    const protocol::SwiftSettings defaults;
    EXPECT_EQ(settings().congestion, CongestionAlgorithm::automatic);
    EXPECT_EQ(settings().swift, defaults);
    config.congestion = Config::Congestion::swift;
    config.swift_base_target_ns = 1;
    config.swift_fs_range_ns = 2;
    config.swift_fs_min_cwnd_milli = 3;
    config.swift_fs_max_cwnd_milli = 4;
    config.swift_ai_milli = 5;
    config.swift_beta_milli = 6;
    config.swift_max_mdf_milli = 7;
    config.swift_min_cwnd_milli = 8;
    EXPECT_EQ(settings().congestion, CongestionAlgorithm::swift);
    EXPECT_EQ(settings().swift, (protocol::SwiftSettings{.base_target = Duration::ns(1),
                                                         .fs_range = Duration::ns(2),
                                                         .fs_min_cwnd_milli = 3,
                                                         .fs_max_cwnd_milli = 4,
                                                         .ai_milli = 5,
                                                         .beta_milli = 6,
                                                         .max_mdf_milli = 7,
                                                         .min_cwnd_milli = 8}));
}

TEST(ProtocolSettings, OnUdpSwiftFollowsThePathUnlessTheUserChoosesOtherwise) {
    Config config = with_peers(1);
    const auto settings = [&config] { return protocol_settings(config, *size_engine(config)); };
    const auto shown = [&config] { return value_text(config, *find_key("congestion")); };
    EXPECT_EQ(shown(), "fixed");
    ASSERT_TRUE(config.set("swift_queue_delay", "5ms"));
    EXPECT_EQ(settings().swift, protocol::SwiftSettings()) << "or it would choose Swift";
    ASSERT_TRUE(config.set("swift_queue_delay", "auto"));
    config.device = "udp,gso=off";
    EXPECT_EQ(shown(), "swift");
    EXPECT_EQ(settings().congestion, protocol::CongestionAlgorithm::automatic);
    EXPECT_EQ(settings().swift.queue_delay, protocol::Duration::ms(25));
    ASSERT_TRUE(config.set("swift_queue_delay", "5ms"));
    EXPECT_EQ(settings().swift.queue_delay, protocol::Duration::ms(5));
    config.congestion = Config::Congestion::fixed;
    EXPECT_EQ(shown(), "fixed");
    EXPECT_EQ(settings().congestion, protocol::CongestionAlgorithm::fixed);
    ASSERT_TRUE(config.set("congestion", "auto"));
    EXPECT_EQ(shown(), "swift");
}

TEST(Sizing, SaysWhichKeyToRaiseWhenThePoolIsTooSmall) {
    Config config = with_peers(100);
    config.packet_pool = 1500;
    const Result<Sizing> sizing = size_engine(config);
    ASSERT_FALSE(sizing);
    EXPECT_NE(sizing.error().message.find("packet_pool = 1500"), std::string::npos) << sizing.error().message;
    EXPECT_EQ(sizing.error().kind, Error::Kind::configuration);
}

TEST(Sizing, ADriverThatCopiesTakesFewHugePagesHoweverManyPeersMayCome) {
    const auto huge_mb = [](const char* device, std::uint16_t peers_max, Config::Hugepages hugepages) {
        Config config;
        config.device = device;
        config.mtu = 1500;
        config.peers_max = peers_max;
        config.hugepages = hugepages;
        return size_engine(config)->memory_mb;
    };
    EXPECT_EQ(huge_mb("af_packet:eth0", 1, Config::Hugepages::auto_), 27U);
    for (const char* device : {"af_packet:eth0", "pcap:eth0", "tap:t0", "null", "memif:/m"}) {
        EXPECT_EQ(huge_mb(device, 256, Config::Hugepages::auto_), 38U) << device;
        EXPECT_EQ(huge_mb(device, 256, Config::Hugepages::on), 340U) << device;
    }
    for (const char* device : {"pci:0000:3b:00.0", "af_xdp:none", "ring:r", "memif:/m,role=client,zero-copy=yes"}) {
        EXPECT_EQ(huge_mb(device, 256, Config::Hugepages::auto_), 340U) << device;
    }
}

}  // namespace
}  // namespace bowline::engine
