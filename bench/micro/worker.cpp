// Per-message worker cost without a device: two workers on one thread.
#include <vector>

#include <benchmark/benchmark.h>

#include "bench/micro/worker_pair.hpp"

namespace bowline::bench {
namespace {

/// `security`: 0 none, 1 authenticated, 2 sealed.
WorkerPair pair_with(std::int64_t security) {
    return WorkerPair(1, false, static_cast<protocol::Security>(security),
                      security != 0 ? dataplane::make_key_table : nullptr);
}

/// A round trip: two sends and two receives, everything but the device.
void worker_ping_pong(benchmark::State& state) {
    WorkerPair pair = pair_with(state.range(1));
    const auto size = static_cast<std::size_t>(state.range(0));
    const std::vector<std::byte> message(size, std::byte{1});
    std::size_t answers = 0;
    for (auto _ : state) {
        pair.send(0, message.data(), size);
        pair.turn(0, [](const std::byte*, std::size_t) {});
        pair.turn(1, [&](const std::byte* bytes, std::size_t n) { pair.send(1, bytes, n); });
        answers += pair.turn(0, [](const std::byte*, std::size_t) {});
    }
    if (answers != static_cast<std::size_t>(state.iterations())) {
        state.SkipWithError("answers are missing");
    }
}
BENCHMARK(worker_ping_pong)->ArgNames({"message", "security"})->ArgsProduct({{64, 1344}, {0, 1, 2}});

/// Round-robin ping-pong on a worker with `peers` peers: measures the cost of idle peers and of many active ones. With
/// many peers each is heard rarely, so its last reply needs a standalone ack; here it always gets one.
void worker_ping_pong_among(benchmark::State& state) {
    const auto peers = static_cast<std::uint16_t>(state.range(0));
    const auto active = static_cast<std::uint16_t>(state.range(1));
    WorkerPair pair(peers);
    const std::vector<std::byte> message(64, std::byte{1});
    std::size_t answers = 0;
    std::uint16_t peer = 0;
    for (auto _ : state) {
        pair.send(0, message.data(), message.size(), peer);
        pair.turn(0, [](const std::byte*, std::size_t) {});
        pair.turn(1, [&](const std::byte* bytes, std::size_t n) { pair.send(1, bytes, n, peer); });
        answers += pair.turn(0, [](const std::byte*, std::size_t) {});
        pair.pass(Duration::us(30));
        pair.turn(0, [](const std::byte*, std::size_t) {});
        pair.turn(1, [](const std::byte*, std::size_t) {});
        peer = peer + 1 == active ? 0 : static_cast<std::uint16_t>(peer + 1);
    }
    if (answers != static_cast<std::size_t>(state.iterations())) {
        state.SkipWithError("answers are missing");
    }
}
BENCHMARK(worker_ping_pong_among)
    ->ArgNames({"peers", "active"})
    ->Args({1, 1})
    ->Args({4096, 1})
    ->Args({4096, 64})
    ->Args({4096, 1024});

/// One way, 64 messages per turn: packing, windows and acks.
void worker_flood(benchmark::State& state) {
    WorkerPair pair = pair_with(state.range(1));
    const auto size = static_cast<std::size_t>(state.range(0));
    const std::vector<std::byte> message(size, std::byte{1});
    std::size_t received = 0;
    for (auto _ : state) {
        for (int i = 0; i < 64; ++i) {
            pair.send(0, message.data(), size);
        }
        pair.turn(0, [](const std::byte*, std::size_t) {});
        received +=
            pair.turn(1, [](const std::byte* bytes, std::size_t) { benchmark::DoNotOptimize(std::byte{*bytes}); });
    }
    state.SetItemsProcessed(static_cast<std::int64_t>(received));
}
BENCHMARK(worker_flood)->ArgNames({"message", "security"})->ArgsProduct({{32, 64, 1344}, {0, 1, 2}});

}  // namespace
}  // namespace bowline::bench
