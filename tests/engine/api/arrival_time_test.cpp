// Message::arrival_time() on each path of a message. tests/dataplane/dpdk/card_test.cpp has a NIC's clock.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>

#include "bowline/bowline.hpp"
#include "engine/security/key_files.hpp"
#include "os/descriptor.hpp"
#include "protocol/security/primitives.hpp"
#include "tests/await.hpp"
#include "tests/engine/devices.hpp"
#include "tests/engine/free_port.hpp"
#include "tests/engine/reflector.hpp"
#include "tests/rights.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests::arrivals {
namespace {

/// The first engine that starts DPDK decides this for the whole process.
constexpr std::uint32_t kDpdkMemoryMb = 128;
/// In a network namespace of the test's own.
constexpr std::uint16_t kMulticastPort = 7000;

std::int64_t ns_of(std::chrono::system_clock::time_point time) {
    return std::chrono::nanoseconds(time.time_since_epoch()).count();
}
std::int64_t now_ns() { return ns_of(std::chrono::system_clock::now()); }

/// A handler that keeps the times of its messages.
struct Times {
    struct Seen {
        std::optional<std::int64_t> arrival;
        std::int64_t handled = 0;
    };

    void on_message(const Message& message) {
        const std::optional<std::chrono::system_clock::time_point> arrival = message.arrival_time();
        seen.push_back({arrival ? std::optional(ns_of(*arrival)) : std::nullopt, now_ns()});
        EXPECT_EQ(message.arrival_time(), arrival);
    }
    void on_event(const Event& event) { has_topic = has_topic || event.kind == Event::Kind::topic_started; }

    /// Whether message `index` arrived in that span, which ends at its handler if `latest` is missing.
    [[nodiscard]] testing::AssertionResult arrived(std::size_t index, std::int64_t earliest,
                                                   std::optional<std::int64_t> latest = std::nullopt) const {
        const std::int64_t arrival = seen.at(index).arrival.value_or(0);
        const std::int64_t end = latest.value_or(seen.at(index).handled);
        return testing::AssertionResult(earliest <= arrival && arrival <= end)
               << "message " << index << " arrived at " << arrival - earliest << " ns of " << end - earliest;
    }

    std::vector<Seen> seen;
    bool has_topic = false;
};

std::uint64_t counter_of(const Engine& engine, std::string_view name) {
    const std::vector<Counter> counters = engine.counters();
    const auto found = std::ranges::find(counters, name, &Counter::name);
    EXPECT_NE(found, counters.end()) << name;
    return found != counters.end() ? found->value : 0;
}

enum class Way : std::uint8_t { log, log_in_place, rings, rings_beside_a_driver, udp, encrypted, multicast };

/// Node `a` sends to `b`, which has the setting.
class ArrivalTime : public testing::TestWithParam<std::tuple<Config::Mode, Way>> {
protected:
    void SetUp() override {
        if (way() == Way::multicast) {
            if (!enter_own_network()) {
                GTEST_SKIP() << kNeedsOwnNetwork;
            }
        }
        Config of_a = config_of("a", "host:" + folder_.path(), "10.0.0.1/24");
        Config of_b = config_of("b", of_a.device, "10.0.0.2/24");
        of_a.peers = {{"b", "10.0.0.2", ""}};
        of_b.peers = {{"a", "10.0.0.1", ""}};
        of_a.window = of_b.window = 16;
        of_a.message_max = of_b.message_max = 512 << 10;
        of_b.mode = std::get<Config::Mode>(GetParam());
        of_b.arrival_times = Config::ArrivalTimes::on;
        choose_way(of_a, of_b);
        for (const auto& [node, config] : {std::pair(&a, &of_a), std::pair(&b, &of_b)}) {
            Result<Engine> started = Engine::start(*config);
            ASSERT_TRUE(started) << started.error().message;
            node->emplace(*std::move(started));
        }
        to_b = *a->peer("b");
        ASSERT_TRUE(to_b.send("hello") && receive(1));
        got.seen.clear();
    }
    void TearDown() override {
        for (std::optional<Engine>* const node : {&a, &b}) {
            if (*node) {
                (*node)->stop([](const Message& /*message*/) {}, {});
            }
        }
        setns(home_.get(), CLONE_NEWNET);
    }

    [[nodiscard]] static Way way() { return std::get<Way>(GetParam()); }
    [[nodiscard]] static bool shares_topic_logs() { return way() == Way::log || way() == Way::log_in_place; }

    /// Polls both nodes, and `b` with that limit.
    template <typename IsDone>
    [[nodiscard]] bool until(IsDone is_done, std::size_t limit = 256) {
        return await_true([&] {
            a->poll(got_by_a);
            b->poll(got, limit);
            return is_done();
        });
    }
    [[nodiscard]] bool receive(std::size_t count, std::size_t limit = 256) {
        return until([&] { return got.seen.size() >= count; }, limit);
    }
    /// Sends a message, and waits until `b` has it. The handler of `b` does not get it.
    [[nodiscard]] bool send_unread(std::size_t size) {
        const SendResult sent = to_b.send(std::string(size, 'x'));
        return sent && until([&] { return to_b.status().acknowledged >= sent.number; }, 0);
    }
    /// Has `b` read a topic of `a`.
    [[nodiscard]] bool join(const SubscribeOptions& options = {}) {
        topic = *a->publish("prices");
        if (!b->subscribe("prices", options) || !until([&] { return got.has_topic; })) {
            return false;
        }
        std::size_t sent = 0;
        while (way() == Way::multicast && counter_of(*b, "multicast_a_first") == 0) {
            if (!topic.send("x") || !receive(++sent)) {
                return false;
            }
        }
        got.seen.clear();
        return true;
    }
    /// Like send_unread(), on the topic. A unicast message follows, whose acknowledgement shows that `b` has both.
    [[nodiscard]] bool publish_unread(std::size_t size) {
        const auto bytes_sent = [&] {
            return counter_of(*a, "topic_tx_bytes") + 1400 * counter_of(*a, "multicast_tx_packets");
        };
        const std::uint64_t before = bytes_sent();
        return topic.send(std::string(size, 'x')) &&
               until([&] { return shares_topic_logs() || bytes_sent() >= before + size; }, 0) && send_unread(0);
    }

    std::optional<Engine> a;
    std::optional<Engine> b;
    Peer to_b;
    Publisher topic;
    Times got;
    Times got_by_a;

private:
    void choose_way(Config& of_a, Config& of_b) const {
        if (way() == Way::log_in_place) {
            of_b.host_reads = Config::HostReads::in_place;
        } else if (way() == Way::rings || way() == Way::rings_beside_a_driver) {
            of_b.integrity = Config::Integrity::always;  // a link with checksums has no logs
        }
        if (way() == Way::rings_beside_a_driver) {
            of_b.device = "null";
            of_b.host = folder_.path();
            of_b.memory_mb = kDpdkMemoryMb;
        }
        if (way() < Way::udp) {
            return;
        }
        of_a.port = free_port();
        do {
            of_b.port = free_port();
        } while (of_b.port == of_a.port);
        for (const auto& [own, other] : {std::pair(&of_a, &of_b), std::pair(&of_b, &of_a)}) {
            own->device = "udp";
            own->address = "127.0.0.1";
            own->peers = {{other->name, "127.0.0.1:" + std::to_string(other->port), ""}};
            own->multicast = way() == Way::multicast ? "239.9.0.0/24" : "";
            own->multicast_port = way() == Way::multicast ? kMulticastPort : 0;
            if (way() == Way::encrypted) {
                own->key = folder_.path() + "/" + own->name + ".key";
                other->public_keys[own->name] = protocol::to_hex(engine::create_key_file(own->key)->bytes);
            }
        }
    }

    tools::ScratchFolder folder_;
    os::Descriptor home_{open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
};

std::string name_of_case(const testing::TestParamInfo<ArrivalTime::ParamType>& test) {
    constexpr std::array kWays{"Log", "LogInPlace", "Rings", "RingsBesideADriver", "Udp", "Encrypted", "Multicast"};
    return std::string(std::get<Config::Mode>(test.param) == Config::Mode::inline_ ? "Inline" : "Dedicated") +
           kWays.at(static_cast<std::size_t>(std::get<Way>(test.param)));
}

std::vector<Way> ways_of_this_build() {
    std::vector ways{Way::log, Way::log_in_place, Way::rings, Way::udp, Way::encrypted, Way::multicast};
    if (kHasDpdk) {
        ways.push_back(Way::rings_beside_a_driver);
    }
    return ways;
}

INSTANTIATE_TEST_SUITE_P(Ways, ArrivalTime,
                         testing::Combine(testing::Values(Config::Mode::dedicated, Config::Mode::inline_),
                                          testing::ValuesIn(ways_of_this_build())),
                         name_of_case);

TEST_P(ArrivalTime, LiesBetweenTheSendAndTheHandler) {
    ASSERT_TRUE(join());
    Peer self = *b->peer("b");
    for (const std::size_t size : {0UL, 64UL, 1400UL, 20'000UL}) {
        SCOPED_TRACE(size);
        const std::string text(size, 'x');
        const auto expect_in_between = [&](auto& to) {
            got.seen.clear();
            const std::int64_t sent = now_ns();
            ASSERT_TRUE(to.send(text) && receive(1));
            EXPECT_TRUE(got.arrived(0, sent));
        };
        expect_in_between(to_b);
        expect_in_between(topic);
        expect_in_between(self);
    }

    ASSERT_TRUE(b->peer("a")->send("back") && until([&] { return !got_by_a.seen.empty(); }));
    EXPECT_EQ(got_by_a.seen[0].arrival, std::nullopt) << "that node lacks the setting";
}

TEST_P(ArrivalTime, OfAUnicastMessageIsKeptWhileItWaits) {
    const std::vector<std::size_t> sizes{64, 3000, 64, 3000, 0};
    std::vector<std::int64_t> times{now_ns()};
    for (const std::size_t size : sizes) {
        ASSERT_TRUE(send_unread(size));
        times.push_back(now_ns());
    }
    ASSERT_TRUE(receive(sizes.size()));
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        EXPECT_TRUE(way() == Way::log_in_place ? got.arrived(i, times.back()) : got.arrived(i, times[i], times[i + 1]));
    }
}

TEST_P(ArrivalTime, OfATopicMessageIsKeptWhileItWaits) {
    ASSERT_TRUE(join());
    const std::vector<std::size_t> sizes{1000, 1000, 4000, 1000};
    std::vector<std::int64_t> times{now_ns()};
    for (const std::size_t size : sizes) {
        ASSERT_TRUE(publish_unread(size));
        times.push_back(now_ns());
    }
    Times of_topic;
    ASSERT_TRUE(await_true([&] {
        a->poll(got_by_a);
        b->poll([&](const Message& message) { (message.topic().empty() ? got : of_topic).on_message(message); });
        return of_topic.seen.size() == sizes.size();
    }));
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        // A node does not read on in a shared topic log while the first message waits.
        EXPECT_TRUE(shares_topic_logs() && i != 0 ? of_topic.arrived(i, times.back())
                                                  : of_topic.arrived(i, times[i], times[i + 1]));
    }
}

TEST_P(ArrivalTime, OfAMessageThatConflationHasCopiedIsTheSameAtEachCall) {
    ASSERT_TRUE(join({.conflate_after = std::chrono::minutes(1)}));
    const std::int64_t sent = now_ns();
    ASSERT_TRUE(publish_unread(1000));
    Times of_topic;
    ASSERT_TRUE(await_true([&] {
        a->poll(got_by_a);
        b->poll([&](const Message& message) { (message.topic().empty() ? got : of_topic).on_message(message); });
        return !of_topic.seen.empty();
    }));
    EXPECT_TRUE(of_topic.arrived(0, sent));
}

TEST_P(ArrivalTime, OfALongMessageIsThatOfItsLastFragment) {
    // The message does not fit the window, so its end has to wait until `b` reads.
    const std::uint64_t packets = counter_of(*b, "rx_packets");
    ASSERT_TRUE(to_b.send(std::string(400'000, 'x')));
    ASSERT_TRUE(until([&] { return counter_of(*b, "rx_packets") >= packets + 4; }, 0));
    const std::int64_t window_opens = now_ns();
    ASSERT_TRUE(receive(1));
    EXPECT_TRUE(got.arrived(0, window_opens));

    got.seen.clear();
    ASSERT_TRUE(b->peer("a")->deliver_fragments());
    const std::int64_t sent = now_ns();
    ASSERT_TRUE(to_b.send(std::string(20'000, 'x')) && receive(2));
    EXPECT_TRUE(got.arrived(0, sent, got.seen[1].arrival));
    EXPECT_TRUE(got.arrived(1, sent));
}

class ArrivalTimeInAPeerGroup : public ArrivalTime {};
INSTANTIATE_TEST_SUITE_P(Ways, ArrivalTimeInAPeerGroup,
                         testing::Combine(testing::Values(Config::Mode::dedicated),
                                          testing::Values(Way::log, Way::log_in_place, Way::udp)),
                         name_of_case);

TEST_P(ArrivalTimeInAPeerGroup, IsTheSameAsForTheOwner) {
    Result<PeerGroup> group = b->open_group(std::array<std::string_view, 1>{"a"});
    ASSERT_TRUE(group) << group.error().message;
    for (const std::size_t size : {64UL, 20'000UL}) {
        got.seen.clear();
        const std::int64_t sent = now_ns();
        ASSERT_TRUE(send_unread(size));
        const std::int64_t received = now_ns();
        ASSERT_TRUE(await_true([&] { return group->poll(got), !got.seen.empty(); }));
        EXPECT_TRUE(way() == Way::log_in_place ? got.arrived(0, received) : got.arrived(0, sent, received));
    }
}

class ArrivalTimeOnUdp : public ArrivalTime {};
INSTANTIATE_TEST_SUITE_P(Ways, ArrivalTimeOnUdp, testing::Values(std::tuple(Config::Mode::inline_, Way::udp)),
                         name_of_case);

TEST_P(ArrivalTimeOnUdp, IsFromBeforeTheNodeReadsItsSocket) {
    // The kernel starts to take timestamps a moment after the first socket has asked for them.
    EXPECT_TRUE(await_true([&] {
        got.seen.clear();
        const std::int64_t sent = now_ns();
        const bool has_left = to_b.send_now("x").accepted();
        const std::int64_t before_poll = now_ns();
        return has_left && receive(1) && got.arrived(0, sent, before_poll);
    }));
}

class ArrivalTimeByMulticast : public ArrivalTime {
protected:
    /// Makes this process's sockets for multicast groups drop what they get. Returns how many there are.
    static int drop_multicast() {
        sock_filter drop{.code = BPF_RET | BPF_K, .jt = 0, .jf = 0, .k = 0};
        const sock_fprog filter{.len = 1, .filter = &drop};
        int count = 0;
        for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
            const int fd = std::stoi(entry.path().filename().string());
            sockaddr_in own{};
            socklen_t size = sizeof own;
            if (getsockname(fd, static_cast<sockaddr*>(static_cast<void*>(&own)), &size) == 0 &&
                own.sin_family == AF_INET && ntohs(own.sin_port) == kMulticastPort) {
                count += setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 ? 1 : 0;
            }
        }
        return count;
    }
};
INSTANTIATE_TEST_SUITE_P(Ways, ArrivalTimeByMulticast,
                         testing::Values(std::tuple(Config::Mode::inline_, Way::multicast)), name_of_case);

TEST_P(ArrivalTimeByMulticast, OfALostMessageIsThatOfItsRepair) {
    ASSERT_TRUE(join());
    ASSERT_EQ(drop_multicast(), 2);
    const std::int64_t sent = now_ns();
    ASSERT_TRUE(topic.send("x") && receive(1));
    EXPECT_TRUE(got.arrived(0, sent));
    EXPECT_GT(counter_of(*b, "multicast_rx_repairs") + counter_of(*a, "multicast_fallbacks"), 0U);
}

TEST(ArrivalTimeOnAPairedDevice, IsThatOfTheBurst) {
    const tools::ScratchFolder folder;
    const std::string device = paired_device(folder.path());
    const Reflector other(device, 2);
    for (const Config::Mode mode : {Config::Mode::dedicated, Config::Mode::inline_}) {
        Config config = config_of("a", device, "10.0.0.1/24");
        config.peers = {{"b", "10.0.0.2", ""}};
        config.mode = mode;
        config.memory_mb = kDpdkMemoryMb;
        config.arrival_times = Config::ArrivalTimes::on;
        if (!kHasDpdk) {
            // Then `host` has no logs. An echo in a log can be overtaken by the packet that confirms its message.
            config.integrity = Config::Integrity::always;
        }
        Result<Engine> engine = Engine::start(config);
        ASSERT_TRUE(engine) << engine.error().message;
        Peer peer = *engine->peer("b");
        for (const std::size_t size : {64UL, 20'000UL}) {
            // The reflector confirms a message after its echo has left.
            Times got;
            const auto poll_unread_until_handled = [&](std::string_view text) {
                const SendResult sent = peer.send(text);
                return sent && await_true([&] {
                           engine->poll(got, 0);
                           return peer.status().handled >= sent.number;
                       });
            };
            ASSERT_TRUE(poll_unread_until_handled(Reflector::kNoEcho));
            const std::int64_t sent = now_ns();
            ASSERT_TRUE(poll_unread_until_handled(std::string(size, 'x')));
            const std::int64_t confirmed = now_ns();
            ASSERT_TRUE(await_true([&] { return engine->poll(got), !got.seen.empty(); }));
            // A long echo may wait for the congestion window.
            EXPECT_TRUE(size == 64 ? got.arrived(0, sent, confirmed) : got.arrived(0, sent));
        }
    }
    EXPECT_TRUE(other.wait());
}

}  // namespace
}  // namespace bowline::tests::arrivals
