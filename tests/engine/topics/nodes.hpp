#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/free_port.hpp"
#include "tests/engine/numbered.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests {

inline constexpr std::chrono::seconds kTopicPatience{60};

/// An engine that holds whatever it reads to the contract: from the first number, each once and in order, or a gap.
class TopicNode {
public:
    struct Log {
        std::uint64_t first = 0;
        std::uint64_t epoch = 0;
        std::uint64_t next = 0;
        std::uint64_t messages = 0;
        std::uint64_t missed = 0;
        std::map<std::uint64_t, std::uint64_t> newest;  ///< by key
    };
    struct Taken {
        std::uint64_t number;
        std::optional<std::uint64_t> key;
        bool is_initial;
        std::optional<std::chrono::system_clock::time_point> sent_at;
    };

    explicit TopicNode(const Config& config) : engine(start(config)) {}

    void on_message(const Message& message) {
        EXPECT_TRUE(is_numbered(message.text(), message.number())) << message.number();
        if (message.topic().empty()) {
            ++unicasts;
            return;
        }
        Log& log = logs[std::string(message.peer().name()) + ":" + std::string(message.topic())];
        if (selects) {
            taken.push_back({message.number(), message.key(), message.is_initial_value(), message.send_time()});
        }
        if (message.is_initial_value()) {
            return;
        }
        EXPECT_EQ(message.number(), selects ? std::max(log.next, message.number()) : log.next);
        log.next = message.number() + 1;
        EXPECT_EQ(message.epoch(), log.epoch);
        ++log.messages;
        if (const std::optional<std::uint64_t> key = message.key()) {
            log.newest[*key] = message.number();
        }
    }
    void on_event(const Event& event) {
        const std::string name = std::string(event.peer.name()) + ":" + std::string(event.topic());
        if (event.kind == Event::Kind::topic_started) {
            logs[name] = {.first = event.first, .epoch = event.last, .next = event.first, .newest = {}};
        } else if (event.kind == Event::Kind::topic_gap) {
            const std::uint64_t due = std::exchange(logs[name].next, event.last + 1);
            EXPECT_EQ(event.first, selects ? std::max(due, event.first) : due);
            logs[name].missed += event.last - event.first + 1;
        } else if (!event.topic().empty()) {
            news.push_back(event.name() + (" " + name) + " " + std::to_string(event.first + event.last));
        }
    }
    [[nodiscard]] bool has_heard(std::string_view start) const {
        return std::ranges::any_of(news, [&](const std::string& line) { return line.starts_with(start); });
    }

    std::map<std::string, Log> logs;  ///< by "publisher:topic"
    std::vector<std::string> news;
    bool selects = false;  ///< numbers may be passed over, and `taken` has each message
    std::vector<Taken> taken;
    std::uint64_t unicasts = 0;
    std::size_t limit = 256;  ///< of its polls; 0 keeps it running, and reads nothing
    Engine engine;

private:
    static Engine start(const Config& config) {
        Result<Engine> started = Engine::start(config);
        if (!started) {
            throw std::runtime_error(started.error().message);
        }
        return *std::move(started);
    }
};

/// How messages get to a subscriber.
enum class TopicWay : std::uint8_t { shared_log, host_stream, udp };

/// The nodes a, b and c, of which `a` usually publishes.
class Topics : public testing::TestWithParam<std::tuple<Config::Mode, TopicWay>> {
protected:
    void SetUp() override {
        for (const char* name : {"a", "b", "c"}) {
            do {
                ports[name] = free_port();
            } while (std::ranges::count(ports, ports[name], [](const auto& entry) { return entry.second; }) > 1);
        }
        a.emplace(config_of("a"));
        b.emplace(config_of("b"));
    }
    void TearDown() override {
        for (std::optional<TopicNode>* node : {&a, &b, &c}) {
            if (*node) {
                (*node)->engine.stop([](const Message& /*message*/) {}, {});
            }
        }
    }
    [[nodiscard]] static bool shares_logs() { return std::get<TopicWay>(GetParam()) == TopicWay::shared_log; }
    [[nodiscard]] Config config_of(const std::string& name) const {
        Config config;
        config.name = name;
        config.device = "host:" + folder.path();
        config.control_socket = "none";
        config.log_level = "error";
        config.mode = std::get<Config::Mode>(GetParam());
        config.peers_max = 3;
        config.set_idle_sleep(std::chrono::microseconds(200));
        config.set_suspect_after(std::chrono::minutes(2));
        config.set_give_up(std::chrono::minutes(2));
        if (std::get<TopicWay>(GetParam()) == TopicWay::host_stream) {
            config.integrity = Config::Integrity::always;  // a link with checksums has no logs
        } else if (!shares_logs()) {
            config.device = "udp";
            config.address = "127.0.0.1";
            config.port = ports.at(name);
            for (const auto& [other, port] : ports) {
                if (other != name) {
                    config.peers.push_back({other, "127.0.0.1:" + std::to_string(port)});
                }
            }
        }
        return config;
    }
    /// For a subscriber that must fall behind when it does not read. The default window holds 1024 packets.
    [[nodiscard]] Config small_window_config_of(const std::string& name) const {
        Config config = config_of(name);
        config.window = 32;
        return config;
    }

    /// Polls the nodes. False if it takes absurdly long.
    template <typename IsDone>
    [[nodiscard]] bool until(IsDone&& is_done) {
        const auto latest = std::chrono::steady_clock::now() + kTopicPatience;
        for (int idle_polls = 0; !is_done();) {
            std::size_t items = 0;
            for (std::optional<TopicNode>* node : {&a, &b, &c}) {
                items += *node ? (*node)->engine.poll(**node, (*node)->limit) : 0;
            }
            idle_polls = items == 0 ? idle_polls + 1 : 0;
            if (idle_polls % 8 == 7) {  // a long wait is for a timer
                std::this_thread::sleep_for(std::chrono::microseconds(idle_polls < 2000 ? 20 : 1000));
            }
            if (std::chrono::steady_clock::now() > latest || HasFailure()) {
                return false;
            }
        }
        return true;
    }
    /// Has `a` publish "md.x" as `topic`, and `b` read it.
    [[nodiscard]] bool join(const PublishOptions& publishing = {}, const SubscribeOptions& subscribing = {}) {
        topic = *a->engine.publish("md.x", publishing);
        subscription = *b->engine.subscribe("md.*", subscribing);
        return until([&] { return b->logs.contains("a:md.x") && a->has_heard("subscriber_joined b:md.x"); });
    }
    /// Waits until `b` knows the topics that `a` has now. Otherwise a delayed offer can make such a topic seem younger
    /// than a later subscription, which then reads it from its first message.
    [[nodiscard]] bool await_offers() {
        return b->engine.subscribe("met") && a->engine.publish("met") &&
               until([&] { return b->logs.contains("a:met"); });
    }
    bool send(std::size_t size) { return topic.send(numbered(topic.status().sent + 1, size)).accepted(); }
    /// Sends without a poll, unless it is held.
    [[nodiscard]] bool publish(std::uint64_t count, std::size_t size) {
        const std::uint64_t last = topic.status().sent + count;
        return until([&] {
            while (topic.status().sent < last && send(size)) {
            }
            return topic.status().sent == last;
        });
    }
    [[nodiscard]] bool catch_up(TopicNode& node) {
        return until([&] { return node.logs["a:md.x"].next == topic.status().sent + 1; });
    }

    tools::ScratchFolder folder;
    std::map<std::string, std::uint16_t> ports;
    std::optional<TopicNode> a;
    std::optional<TopicNode> b;
    std::optional<TopicNode> c;
    Publisher topic;
    Subscription subscription;
};

inline std::string name_of_way(const testing::TestParamInfo<Topics::ParamType>& way) {
    constexpr std::array kNames{"SharedLog", "HostStream", "Udp"};
    return std::string(std::get<Config::Mode>(way.param) == Config::Mode::inline_ ? "Inline" : "Dedicated") +
           kNames.at(static_cast<std::size_t>(std::get<TopicWay>(way.param)));
}

inline constexpr std::size_t kSmallHistory = 64U << 10U;

}  // namespace bowline::tests
