// Dedicated mode's overhead per round trip, compared with two bare handoffs between the same two threads.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

#include <benchmark/benchmark.h>

#include "bench/micro/other_cpu.hpp"
#include "bench/micro/worker_pair.hpp"
#include "dataplane/doorbell_listener.hpp"
#include "dataplane/remote_application.hpp"

namespace bowline::bench {
namespace {

using dataplane::DoorbellListener;
using dataplane::Doorbells;
using dataplane::PeerIndex;
using dataplane::RemoteApplication;

constexpr std::size_t kMessage = 64;  // bytes
constexpr int kTrips = 20'000;        // per sample
/// Similar to memif. Work that a worker does this soon after transmitting is off the critical path.
constexpr std::chrono::nanoseconds kWireDelay(500);

/// Returns the mean time of `kTrips` calls in nanoseconds, or 0 as soon as one returns false.
template <typename Trip>
double time_of(Trip&& trip) {
    for (int i = 0; i < kTrips / 10; ++i) {
        trip();
    }
    const auto start = std::chrono::steady_clock::now();
    for (int i = 0; i < kTrips; ++i) {
        trip();
    }
    return std::chrono::duration<double, std::nano>(std::chrono::steady_clock::now() - start).count() / kTrips;
}

/// Keeps what one thread uses off the cache lines of its neighbours on the stack, as it is in an engine.
template <typename T>
struct alignas(2 * dataplane::kCacheLine) Apart : T {
    using T::T;
};

/// Round trip to another thread through bare send rings.
double raw_crossings() {
    dataplane::SendRing there(1U << 18U);
    dataplane::SendRing back(1U << 18U);
    const auto pass = [](dataplane::SendRing& ring, const std::byte* bytes) {
        std::memcpy(ring.try_claim(kMessage), bytes, kMessage);
        ring.commit(kMessage);
    };
    const OtherCpu other([&, message = std::array<std::byte, kMessage>()]() mutable {
        if (dataplane::SendRing::Record record; there.poll() && there.front(record)) {
            std::memcpy(message.data(), record.bytes, kMessage);
            there.pop(record);
            pass(back, message.data());
        }
    });
    std::array<std::byte, kMessage> message{};
    return time_of([&] {
        pass(there, message.data());
        dataplane::SendRing::Record record;
        while (!back.poll() || !back.front(record)) {
        }
        std::memcpy(message.data(), record.bytes, kMessage);
        back.pop(record);
    });
}

/// Round trip between two nodes, with the application on the worker's thread. It runs on the CPU that
/// dedicated_trip() gives the worker, since two CPUs need not be equally fast.
double inline_trip() {
    const Pinned pinned(1);
    WorkerPair pair;
    pair.set_wire_delay(kWireDelay);
    std::array<std::byte, kMessage> message{};
    return time_of([&] {
        pair.send(0, message.data(), kMessage);
        pair.turn(0, [](const std::byte*, std::size_t) {});
        for (bool answered = false; !answered;) {
            if (pair.has_arrived(1)) {
                pair.turn(1, [&](const std::byte* bytes, std::size_t size) { pair.send(1, bytes, size); });
            }
            if (pair.has_arrived(0)) {
                pair.turn(0, [&](const std::byte* bytes, std::size_t size) {
                    std::memcpy(message.data(), bytes, size);
                    answered = true;
                });
            }
        }
    });
}

/// Round trip with the application on its own thread. The worker's thread also runs the other node.
double dedicated_trip() {
    Apart<WorkerPair> pair;
    pair.set_wire_delay(kWireDelay);
    dataplane::Worker<BenchPort>& worker = pair.worker(0);
    static_cast<void>(worker.open_inboxes(1U << 18U));
    Apart<Doorbells> to_worker(worker.peer_count());
    Apart<Doorbells> to_application(worker.peer_count());
    RemoteApplication application({{&worker.peer(0), &to_worker}, {&worker.peer(1), &to_worker}}, to_application);
    Apart<DoorbellListener> listener;
    const OtherCpu other([&, now = pair.tick()]() mutable {
        worker.receive(now);
        listener.turn(
            to_worker, [&](PeerIndex peer) { return worker.has_news(peer); },
            [&](PeerIndex peer) { worker.on_doorbell(peer); });
        worker.send(now);
        worker.take_ready([&](PeerIndex peer) { to_application.ring(peer); });
        if (pair.has_arrived(1)) {
            pair.turn(1, [&](const std::byte* bytes, std::size_t size) { pair.send(1, bytes, size); });
            // The clock goes as in inline_trip(). A tick in every idle turn would make timers fire in each round trip.
            pair.tick();
            now = pair.tick();
        }
    });
    std::array<std::byte, kMessage> message{};
    return time_of([&] {
        std::uint64_t number = 0;
        application.offer(0, message.data(), kMessage, number);
        for (bool answered = false; !answered; application.finish_batch()) {
            application.read(
                16,
                [&](PeerIndex, const std::byte* bytes, std::uint32_t size, std::uint64_t, Packet*) {
                    std::memcpy(message.data(), bytes, size);
                    answered = true;
                },
                [](PeerIndex, const dataplane::PeerEvent&) {});
        }
    });
}

double median(std::vector<double> values) {
    std::ranges::nth_element(values, values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2));
    return values[values.size() / 2];
}

/// Interleaves the three measurements so that system noise affects them equally. `added_per_raw` is the median of the
/// per-round ratios.
void dedicated_mode_adds(benchmark::State& state) {
    std::vector<double> raw;
    std::vector<double> in_line;
    std::vector<double> dedicated;
    std::vector<double> ratio;
    for (auto _ : state) {
        raw.push_back(raw_crossings());
        in_line.push_back(inline_trip());
        dedicated.push_back(dedicated_trip());
        ratio.push_back((dedicated.back() - in_line.back()) / raw.back());
        state.SetIterationTime(dedicated.back() * 1e-9);
    }
    state.counters["raw_ns"] = median(raw);
    state.counters["inline_ns"] = median(in_line);
    state.counters["dedicated_ns"] = median(dedicated);
    state.counters["added_per_raw"] = median(ratio);
}

// Both threads spin, so on a single CPU this would measure the scheduler.
[[maybe_unused]] const bool kCrossingsRegistered = [] {
    cpu_set_t set;
    if (cpus(set) < 2) {
        return false;
    }
    benchmark::RegisterBenchmark("dedicated_mode_adds", dedicated_mode_adds)->UseManualTime()->Iterations(15);
    return true;
}();

}  // namespace
}  // namespace bowline::bench
