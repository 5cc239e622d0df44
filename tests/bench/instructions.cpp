// Runs two workers without a device, for instructions_test.py to count.
// Usage: instructions round-trip[-ipv6|-sealed]|many-peers|flood[-ipv6] MESSAGES
#include <cstdlib>
#include <memory>
#include <string_view>
#include <vector>

#include "bench/micro/worker_pair.hpp"
#include "dataplane/worker/key_table.hpp"
#include "protocol/security/session.hpp"

namespace bowline::bench {
namespace {

constexpr std::uint16_t kManyPeers = 1024;
constexpr auto kIgnore = [](const std::byte* /*bytes*/, std::size_t /*size*/) {};

/// Returns the number of answers.
std::size_t round_trips(WorkerPair& pair, const std::vector<std::byte>& message, std::size_t count) {
    std::size_t answers = 0;
    for (std::size_t i = 0; i < count; ++i) {
        pair.send(0, message.data(), message.size());
        pair.turn(0, kIgnore);
        pair.turn(1, [&](const std::byte* bytes, std::size_t size) { pair.send(1, bytes, size); });
        answers += pair.turn(0, kIgnore);
    }
    return answers;
}

/// Each peer has its turn so seldom that the last ack finds no data to go with, and takes a third packet.
std::size_t many_peers(WorkerPair& pair, const std::vector<std::byte>& message, std::size_t count) {
    std::size_t answers = 0;
    for (std::size_t i = 0; i < count; ++i) {
        const auto peer = static_cast<dataplane::PeerIndex>(i % kManyPeers);
        pair.send(0, message.data(), message.size(), peer);
        pair.turn(0, kIgnore);
        pair.turn(1, [&](const std::byte* bytes, std::size_t size) { pair.send(1, bytes, size, peer); });
        answers += pair.turn(0, kIgnore);
    }
    return answers;
}

/// Returns the number of messages received.
std::size_t flood(WorkerPair& pair, const std::vector<std::byte>& message, std::size_t count) {
    constexpr std::size_t kPerTurn = 64;
    std::size_t received = 0;
    for (std::size_t sent = 0; sent < count; sent += kPerTurn) {
        for (std::size_t i = 0; i < kPerTurn; ++i) {
            pair.send(0, message.data(), message.size());
        }
        pair.turn(0, kIgnore);
        received += pair.turn(1, [](const std::byte* bytes, std::size_t) { asm volatile("" : : "r"(*bytes)); });
    }
    return received;
}

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    namespace bench = bowline::bench;
    if (argc != 3) {
        return 2;
    }
    const volatile std::size_t size = 64;  // an application's sizes are not known when the library is compiled
    const std::vector<std::byte> message(size);
    const std::size_t count = std::strtoul(argv[2], nullptr, 10);
    const std::string_view pattern = argv[1];
    using bowline::protocol::Security;
    const auto pair = std::make_unique<bench::WorkerPair>(
        pattern == "many-peers" ? bench::kManyPeers : 1, pattern.ends_with("-ipv6"),
        pattern.ends_with("-sealed") ? Security::sealed : Security::none,
        pattern.ends_with("-sealed") ? bowline::dataplane::make_key_table : nullptr);
    const auto run = pattern.starts_with("flood") ? bench::flood
                     : pattern == "many-peers"    ? bench::many_peers
                                                  : bench::round_trips;
    return run(*pair, message, count) == count ? 0 : 1;
}
