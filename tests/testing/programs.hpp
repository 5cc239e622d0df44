#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bowline/testing.hpp"

namespace bowline::testing {

using namespace std::chrono_literals;
using Kind = Event::Kind;

inline Config node(const std::string& name) { return {.name = name, .device = "host"}; }

inline Config with_journal(Config config, std::vector<std::string> replicas = {}) {
    config.journal = "journal";
    config.replicas = std::move(replicas);
    return config;
}

inline Config dedicated(Config config) {
    config.mode = Config::Mode::dedicated;
    return config;
}

/// A handler that keeps all that it gets.
struct Recorded {
    void on_message(const Message& message) { texts.emplace_back(message.text()); }
    void on_event(const Event& event) { events.push_back(event); }
    [[nodiscard]] const Event* find(Kind kind) const {
        const auto found = std::ranges::find(events, kind, &Event::kind);
        return found != events.end() ? &*found : nullptr;
    }

    std::vector<std::string> texts;
    std::vector<Event> events;
};

inline Recorded record(Engine& /*engine*/) { return {}; }

inline auto reader_of(const std::string& pattern) {
    return [pattern](Engine& engine) {
        if (const auto subscribed = engine.subscribe(pattern, {.from = From::first}); !subscribed) {
            throw WorldError(subscribed.error().message);
        }
        return Recorded();
    };
}

/// A program whose step is a function.
struct Steps {
    std::function<void()> step;
};

/// Publishes or submits "1", "2" and so on.
struct Counting : Recorded {
    Counting(Engine& its_engine, const std::string& name, const PublishOptions& options, std::uint64_t how_many)
        : engine(its_engine), topic(*engine.publish(name, options)), count(how_many) {}

    void step() {
        static_cast<void>(engine.wait(sent < count ? 10ms : -1ms));
        engine.poll(*this);
        if (sent < count && steady_now() >= due && topic.send(std::to_string(sent + 1)).accepted()) {
            ++sent;
            due = steady_now() + 10ms;
        }
    }

    Engine& engine;
    Publisher topic;
    std::uint64_t count;
    std::uint64_t sent = 0;
    std::chrono::steady_clock::time_point due;
};

inline std::vector<std::string> numbers(std::uint64_t count) {
    std::vector<std::string> all;
    while (all.size() != count) {
        all.push_back(std::to_string(all.size() + 1));
    }
    return all;
}

/// Five nodes: three replicas of `orders`, a gateway that submits `count` of them, and a reader.
struct ReplicaSet {
    ReplicaSet(World& world, std::uint64_t count) {
        for (const char* const name : {"r1", "r2", "r3"}) {
            world.start(with_journal(node(name), {"orders=r1,r2,r3"}));
        }
        reader = world.start(node("reader"), reader_of("orders"));
        gateway = world.start(node("gateway"),
                              [count](Engine& engine) { return Counting(engine, "orders", {.submit = true}, count); });
    }

    Node<Recorded> reader;
    Node<Counting> gateway;
};

}  // namespace bowline::testing
