#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <unistd.h>

#include "bowline/bowline.hpp"

/// Each measurement prints its figures as lines of `NAME VALUE`, for run.py. It throws if messages are missing.
namespace bowline::bench {

void measure_bytes();
void count_instructions();
void measure_memory(std::size_t keys);
void measure_age(const std::string& device);

using Clock = std::chrono::steady_clock;

inline constexpr std::string_view kMarketTopic = "md";
inline constexpr std::array<std::byte, 64> kQuote{};
inline constexpr auto kIgnoreMessage = [](const Message& /*message*/) {};

inline void require(bool is_true, const std::string& complaint) {
    if (!is_true) {
        throw std::runtime_error(complaint);
    }
}

template <typename Value>
Value take(Result<Value> result) {
    require(result.has_value(), result ? "" : result.error().message);
    return *std::move(result);
}

/// The keys of `count` symbols, from the one with the number `first` on.
inline std::vector<std::uint64_t> symbol_keys(std::size_t first, std::size_t count) {
    std::vector<std::uint64_t> keys(count);
    for (std::size_t i = 0; i < count; ++i) {
        keys[i] = symbol_key(std::to_string(first + i).append(".X"));
    }
    return keys;
}

/// For the node "feed" or "reader". On `udp`, each process has a loopback address of its own.
inline Config config_of(const std::string& name, const std::string& device) {
    const bool is_feed = name == "feed";
    Config config{.name = name, .device = device, .control_socket = "none"};
    config.set_suspect_after(std::chrono::seconds(50));
    if (device == "udp") {
        const int pid = getpid();
        const std::string address = "127." + std::to_string(64 + pid / 65536) + '.' + std::to_string(pid / 256 % 256) +
                                    '.' + std::to_string(pid % 256);
        config.address = address + (is_feed ? ":7737" : ":7738");
        config.peers.push_back(
            {.name = is_feed ? "reader" : "feed", .address = address + (is_feed ? ":7738" : ":7737")});
    }
    return config;
}

inline std::uint64_t counter_of(const Engine& engine, std::string_view name) {
    for (const Counter& counter : engine.counters()) {
        if (counter.name == name) {
            return counter.value;
        }
    }
    throw std::runtime_error("there is no counter " + std::string(name));
}

/// Calls `step` until it returns true.
template <typename Step>
void repeat_until(const std::string& what, Step step) {
    for (const Clock::time_point end = Clock::now() + std::chrono::minutes(2); !step();) {
        require(Clock::now() < end, "waited in vain for " + what);
    }
}

/// Polls both engines until the reader has started the topic.
inline void await_start(Engine& feed, Engine& reader) {
    bool has_started = false;
    repeat_until("the subscription", [&] {
        usleep(100);  // Valgrind runs one thread at a time, and might never leave one that spins
        feed.poll(kIgnoreMessage);
        reader.poll(kIgnoreMessage,
                    [&](const Event& event) { has_started = has_started || event.kind == Event::Kind::topic_started; });
        return has_started;
    });
}

}  // namespace bowline::bench
