#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "bowline/testing.hpp"

namespace bowline::sick {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace): every test here states times
using ::testing::HasSubstr;
using ::testing::Not;
using Duration = std::chrono::nanoseconds;
using Kind = Event::Kind;
using Names = std::set<std::string>;

/// A node's program. It reads what it has subscribed to, and the gateway also submits orders at a steady rate.
struct Program {
    struct Seen {
        Kind kind;
        std::uint64_t first;
        std::uint64_t last;
    };
    struct Order {
        std::uint64_t number;
        Duration sent;
    };

    void on_message(const Message& message) { numbers[std::string(message.topic())].push_back(message.number()); }
    void on_event(const Event& event) { events.push_back({event.kind, event.first, event.last}); }
    void step();
    [[nodiscard]] std::size_t count(Kind kind) const;

    testing::World& world;
    Engine& engine;
    std::size_t poll_limit = 256;
    std::map<std::string, std::vector<std::uint64_t>> numbers = {};  ///< of the messages that it has had, by topic
    std::vector<Seen> events = {};
    std::optional<Publisher> orders = {};
    Duration order_every = {};  ///< 0: it sends none
    std::size_t order_bytes = 64;
    Duration next_order = {};
    std::deque<Order> uncommitted = {};
    Duration longest_wait = {};
};

/// The replicas r1, r2 and so on of the topic `orders`, and a gateway, on UDP with the default settings.
class Desk {
public:
    using Adjust = std::function<void(Config&)>;

    /// Returns once r1 leads, all are in sync, and the gateway sends an order every 10 ms.
    explicit Desk(std::size_t replicas, Adjust adjust = {}, std::uint64_t seed = 1);

    [[nodiscard]] Config config_of(const std::string& name);
    Program& start(const Config& config);
    Program& start(const std::string& name) { return start(config_of(name)); }
    Program& operator[](const std::string& name) { return *nodes_.at(name); }

    /// Runs the world, and returns the longest time in milliseconds for which an order has waited meanwhile.
    double longest_wait_in(Duration time);
    nlohmann::json ctl(const std::string& node, const nlohmann::json& request);
    /// The row of `orders` in that node's answer to `bowline ctl replicas`.
    nlohmann::json view(const std::string& node) { return ctl(node, {{"command", "replicas"}}).at("topics").at(0); }
    /// The replicas for which that column is true.
    Names those(const std::string& node, const char* column);
    Names in_sync(const std::string& node) { return those(node, "in_sync"); }
    std::string leader(const std::string& node);
    /// How many lines of that node's diagnostic log have the words.
    [[nodiscard]] std::size_t count_logged(const std::string& node, const std::string& words) const;
    std::uint64_t begin(bowline_fault kind, const std::string& node, Duration time = {}) {
        return world.begin_fault({.kind = kind, .nodes = {node}, .time = time});
    }
    /// Suspends the node for that time, and returns longest_wait_in() it.
    double pause(const std::string& node, Duration time);

    std::map<std::string, std::string> logs;
    testing::World world;
    std::string replicas_setting = "orders=";

private:
    Adjust adjust_;
    std::map<std::string, std::size_t> hosts_;
    std::map<std::string, testing::Node<Program>> nodes_;
};

/// Whether those are the numbers from `first` on, without a gap or a repeat.
[[nodiscard]] bool are_consecutive(const std::vector<std::uint64_t>& numbers, std::uint64_t first = 1);

}  // namespace bowline::sick
