// Dry runs go the whole way, and leave no trace. In tests/bench/, lone_message_test.py and rare_order_test.py show what
// they keep in the cache.
#include "engine/warming/dry_run.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <thread>

#include "engine/state.hpp"
#include "engine/warming/warm_timer.hpp"
#include "tests/engine/reflector.hpp"
#include "tests/engine/warming/pair.hpp"

namespace bowline::tests {
namespace {

using Warming = AnyWay;

/// Whether most dry runs get their answer. One may not, if a timer has fired in its place.
bool dry_runs_are_answered(const Peer& peer, std::size_t size) {
    constexpr int kRuns = 400;  // more than fill the dry log's segments
    const detail::PeerState& state = detail::Access::state(peer);
    const std::vector<std::byte> bytes(size);
    int answered = 0;
    for (int run = 0; run < kRuns; ++run) {
        answered += state.poller->warm(state.index, bytes) ? 1 : 0;
    }
    return answered > kRuns * 3 / 4;
}

/// Whether most dry runs of that path bring their message to a handler.
bool dry_messages_arrive(const Engine& engine, engine::WarmPath path) {
    constexpr int kRuns = 2000;  // more than fill the dry topic's log
    engine::DryRun* const dry_run = detail::Access::state(engine).runtime->workers->dry_run();
    int arrived = 0;
    for (int run = 0; dry_run != nullptr && dry_run->has(path) && run < kRuns; ++run) {
        arrived += dry_run->run(path) ? 1 : 0;
    }
    return arrived > kRuns * 3 / 4;
}

/// Without those of the control thread, which goes on by itself.
std::map<std::string, std::uint64_t> counters_of(const Engine& engine) {
    std::map<std::string, std::uint64_t> found;
    for (const Counter& counter : engine.counters()) {
        const std::string& name = counter.name;
        if (name.find("packets") != std::string::npos || name.starts_with("tx_") || name.starts_with("rx_") ||
            name.starts_with("port_") || name == "turns") {
            found[name] = counter.value;
        }
    }
    return found;
}

TEST_P(Warming, ADryRunGoesTheWholeWayAndLeavesNoTrace) {
    on_each_way([&] {
        const auto before = counters_of(a->engine);
        for (const std::size_t size : {0U, 64U, 1000U, 100'000U}) {
            EXPECT_EQ(dry_runs_are_answered(a->peer, size), is_inline()) << size;
        }
        if (is_inline()) {
            EXPECT_EQ(counters_of(a->engine), before);
        }
        EXPECT_EQ(a->peer.status().sent, 1U);
        ASSERT_TRUE(a->send(32) && settle());
        EXPECT_EQ(b->received, 2U);
        EXPECT_EQ(a->received, 1U);
    });
}

TEST_P(Warming, ATopicsDryRunGoesTheWholeWayAndLeavesNoTrace) {
    on_each_way([&] {
        Publisher topic = *a->engine.publish("t");
        ASSERT_TRUE(b->engine.subscribe(">", {.from = From::first}));
        std::vector<std::string> heard;
        const auto hear = [&](const Message& message) { heard.emplace_back(message.text()); };
        ASSERT_TRUE(topic.send("before") && until([&] { return !heard.empty(); }, hear));
        for (const Engine* const engine : {&a->engine, &b->engine}) {
            const auto before = counters_of(*engine);
            EXPECT_EQ(dry_messages_arrive(*engine, engine::WarmPath::topics), is_inline());
            EXPECT_TRUE(!is_inline() || counters_of(*engine) == before);
        }
        EXPECT_EQ(topic.send("after").number, 2U);
        ASSERT_TRUE(until([&] { return heard.size() >= 2; }, hear));
        EXPECT_EQ(heard, (std::vector<std::string>{"before", "after"}));
    });
}

TEST_P(Warming, ADryRunDisturbsNeitherAClaimNorAHandler) {
    on_each_way([&] {
        const std::string text = numbered(++a->sent, 40);
        std::optional<Claim> claim = a->peer.try_claim(text.size());
        ASSERT_TRUE(claim);
        std::ranges::copy(std::as_bytes(std::span(text)), claim->bytes().begin());
        a->peer.warm("something else");
        ASSERT_TRUE(claim->commit() && a->send(32));
        const auto warm_and_read = [&](const Message& message) {
            message.peer().warm(message.bytes());
            b->on_message(message);
        };
        ASSERT_TRUE(until([&] { return b->received == a->sent; }, warm_and_read));
    });
}

TEST_P(Warming, WarmingDoesNothingWhereASendWouldBeRefused) {
    start();
    Peer().warm();
    a->engine.peer("a")->warm("to itself");
    std::thread([&] { a->peer.warm("from another thread"); }).join();
    EXPECT_EQ(a->peer.status().sent, 0U);
    a->engine.stop(*a, std::chrono::nanoseconds(0));
    a->peer.warm("after the stop");
    EXPECT_EQ(a->received, 0U);
}

INSTANTIATE_TEST_SUITE_P(Modes, Warming, kBothModes, mode_name);

TEST(DryRun, NeedsNoAnswerFromThePeerOnAnyKindOfAddress) {
    const std::map<std::string, std::function<void(Config&)>> changes = {
        {"none", [](Config& /*config*/) {}},
        {"VLAN", [](Config& config) { config.vlan = kHasDpdk ? 7 : 0; }},
        {"least MTU", [](Config& config) { config.mtu = 576; }},
        {"Swift", [](Config& config) { config.congestion = Config::Congestion::swift; }},
        {"IPv6",
         [](Config& config) {
             config.address = "fd00::1/64";
             config.peers = {{"b", "fd00::2", ""}};
         }},
    };
    for (const auto& [name, change] : changes) {
        Config config = config_of("a", lonely_device(), "10.0.0.1/24");
        config.peers = {{"b", "10.0.0.2", ""}};
        change(config);
        Result<Engine> engine = Engine::start(config);
        ASSERT_TRUE(engine) << name << ": " << engine.error().message;
        const auto before = counters_of(*engine);
        EXPECT_TRUE(dry_runs_are_answered(*engine->peer("b"), 64)) << name;
        EXPECT_TRUE(dry_runs_are_answered(*engine->peer("b"), 1000)) << name;
        EXPECT_EQ(counters_of(*engine).at("tx_packets"), before.at("tx_packets")) << name;
    }
}

TEST(DryRun, AnIngestsGoesTheWholeWayAndLeavesNoTrace) {
    for (const std::string format : {"pitch", "none"}) {
        Config config = config_of("a", "udp", "127.78.0.1/24");
        config.port = free_port();
        config.ingests = {{.topic = "feed", .format = format, .lines = {"127.78.0.1:" + std::to_string(free_port())}}};
        Result<Engine> engine = Engine::start(config);
        ASSERT_TRUE(engine && engine->subscribe(">"));
        const auto before = counters_of(*engine);
        EXPECT_TRUE(dry_messages_arrive(*engine, engine::WarmPath::ingest)) << format;
        EXPECT_EQ(counters_of(*engine), before);
        engine->poll([](const Message& /*message*/) { ADD_FAILURE(); },
                     [](const Event& event) { EXPECT_TRUE(event.topic().empty() || event.topic() == "feed"); });
    }
}

TEST(DryRun, AnIngestThatHasOnlySourcesHasNone) {
    Config config = config_of("a", "udp", "127.78.0.1/24");
    config.port = free_port();
    config.peers = {{"b", "127.78.0.2", ""}};
    config.ingests = {{.topic = "feed", .format = "pitch", .lines = {"feed@b"}}};
    Result<Engine> engine = Engine::start(config);
    ASSERT_TRUE(engine && engine->subscribe(">"));
    const Result<Publisher> topic = engine->publish("t");  // or no path of topics would be in use
    ASSERT_TRUE(topic);
    const engine::DryRun* const dry_run = detail::Access::state(*engine).runtime->workers->dry_run();
    ASSERT_NE(dry_run, nullptr) << "warming is on";
    EXPECT_FALSE(dry_run->has(engine::WarmPath::ingest));
    EXPECT_TRUE(dry_messages_arrive(*engine, engine::WarmPath::topics));
    EXPECT_TRUE(dry_runs_are_answered(*engine->peer("b"), 64));
    engine->poll([](const Message& /*message*/) { ADD_FAILURE(); }, [](const Event& /*event*/) {});
}

using engine::WarmPath;

/// How many dry runs of each path 120 intervals have.
std::map<WarmPath, int> runs_with(engine::WarmTimer::Traffic traffic, std::uint64_t packets_in_each, bool has_topics) {
    engine::WarmTimer timer(protocol::Duration::ns(50));
    std::map<WarmPath, int> runs;
    for (int interval = 0; interval < 120; ++interval) {
        traffic.packets += packets_in_each;
        const auto is_in_use = [&](WarmPath it) { return has_topics || it == WarmPath::unicast; };
        if (const std::optional<WarmPath> path = timer.on_due(protocol::Time(), traffic, is_in_use)) {
            ++runs[*path];
        }
    }
    return runs;
}

TEST(WarmTimer, IsDueInEachInterval) {
    using protocol::Time;
    engine::WarmTimer timer(protocol::Duration::ns(50));
    ASSERT_TRUE(timer.is_due(Time::at_ns(10)));
    EXPECT_FALSE(timer.on_due(Time::at_ns(10), {}, [](WarmPath /*path*/) { return false; }));
    EXPECT_FALSE(timer.is_due(Time::at_ns(59)));
    EXPECT_TRUE(timer.is_due(Time::at_ns(60)));
    EXPECT_FALSE(engine::WarmTimer(protocol::Duration()).is_due(Time::at_ns(INT64_MAX - 1)));
}

TEST(WarmTimer, ThePathsWithoutMessagesTakeTurns) {
    using Runs = std::map<WarmPath, int>;
    EXPECT_EQ(runs_with({}, 0, false), (Runs{{WarmPath::unicast, 120}}));
    EXPECT_EQ(runs_with({}, 0, true), (Runs{{WarmPath::unicast, 40}, {WarmPath::topics, 40}, {WarmPath::ingest, 40}}));
    EXPECT_EQ(runs_with({}, 1, false), (Runs{{WarmPath::unicast, 30}}));
    EXPECT_EQ(runs_with({.had_topics = true, .had_datagrams = true}, 1, true),
              (Runs{{WarmPath::unicast, 15}, {WarmPath::topics, 15}}));
    EXPECT_EQ(runs_with({.has_sent = true}, 0, true), (Runs{{WarmPath::topics, 15}, {WarmPath::ingest, 15}}));
    EXPECT_EQ(runs_with({.has_sent = true}, 1, false), Runs());
}

}  // namespace
}  // namespace bowline::tests
