// The side of C++ in compare_rust.py. `ping` prints the median and the p99 of its round trips, in ns.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <iostream>
#include <span>
#include <string_view>
#include <vector>

#include "bowline/engine.hpp"

namespace {

constexpr std::size_t kWarmUp = 20'000;

void echo(bowline::Engine& engine, bowline::Peer peer) {
    for (bool has_ended = false; !has_ended;) {
        engine.poll([&](const bowline::Message& message) { has_ended = !peer.send(message.bytes()); },
                    [&](const bowline::Event& event) { has_ended = event.kind == bowline::Event::Kind::peer_down; });
    }
}

bool ping(bowline::Engine& engine, bowline::Peer peer, std::size_t count) {
    std::array<std::byte, 64> payload{};
    std::vector<std::chrono::nanoseconds> times(kWarmUp + count, std::chrono::nanoseconds::max());
    for (std::chrono::nanoseconds& time : times) {
        payload[0] = static_cast<std::byte>(std::to_integer<int>(payload[0]) + 1);
        const auto began = std::chrono::steady_clock::now();
        if (!peer.send(payload)) {
            return false;
        }
        for (bool is_answered = false; !is_answered;) {
            engine.poll([&](const bowline::Message& message) { is_answered = message.bytes()[0] == payload[0]; });
        }
        time = std::chrono::steady_clock::now() - began;
    }
    std::sort(times.begin() + kWarmUp, times.end());
    std::cout << times[kWarmUp + count / 2].count() << ' ' << times[kWarmUp + count * 99 / 100].count() << '\n';
    return true;
}

int fail(std::string_view why) {
    std::cerr << why << '\n';
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::span arguments(argv, static_cast<std::size_t>(argc));
    const std::size_t count = argc == 4 ? std::strtoul(arguments[3], nullptr, 10) : 0;
    if (count == 0) {
        return fail("give ping or echo, the device, and the number of round trips");
    }
    bowline::Config config;
    config.name = arguments[1];
    config.device = arguments[2];
    config.control_socket = "none";
    config.log_level = "error";
    bowline::Result<bowline::Engine> engine = bowline::Engine::start(config);
    const bowline::Result<bowline::Peer> peer =
        engine ? engine->peer(config.name == "echo" ? "ping" : "echo") : engine.error();
    if (!peer) {
        return fail(peer.error().message);
    }
    if (config.name == "echo") {
        echo(*engine, *peer);
        return 0;
    }
    return ping(*engine, *peer, count) ? 0 : fail("a message was rejected");
}
