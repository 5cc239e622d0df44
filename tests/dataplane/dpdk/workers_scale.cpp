// Measures how throughput scales with workers, as far as two CPUs can show. Both ends of a ring run in one process,
// with one thread per queue pair driving its two workers, and 64-byte messages both ways for every peer. Rounds are
// interleaved so that background load affects all cases alike. Run `ninja -C build benchmark` or
// build/tests/dataplane/dpdk/workers-scale.
#include <atomic>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include <sched.h>

#include "tests/dataplane/dpdk/several_workers.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr int kRounds = 9;
constexpr auto kRound = std::chrono::milliseconds(300);

using End = SeveralWorkers<DpdkPort>;

void pin(std::size_t cpu) {
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(cpu, &set);
    sched_setaffinity(0, sizeof set, &set);
}

std::size_t size_of(std::uint64_t /*number*/) { return 64; }

/// Messages per second received at both ends. `shift`: the offset between a peer's indices at the two ends. With 1 and
/// two workers, every packet arrives on the wrong queue.
double rate(std::uint16_t workers, PeerIndex shift) {
    static int number = 0;
    const std::string device = "ring:scale" + std::to_string(number++);
    End a(device, 1, workers, {UINT64_MAX, size_of});
    End b(device, 2, workers, {UINT64_MAX, size_of});
    for (PeerIndex peer = 0; peer < End::kPeers; ++peer) {
        const auto other = static_cast<PeerIndex>((peer + shift) % End::kPeers);
        a.associate(peer, other, 2);
        b.associate(other, peer, 1);
    }
    std::atomic<bool> stop{false};
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < workers; ++i) {
        threads.emplace_back([&, i] {
            pin(i);
            const WorkerThread registration;
            while (!stop.load(std::memory_order_relaxed)) {
                const auto since = std::chrono::steady_clock::now().time_since_epoch();
                const Time now = Time::at_ns(std::chrono::nanoseconds(since).count());
                a.turn(i, now);
                b.turn(i, now);
            }
        });
    }
    std::this_thread::sleep_for(kRound);
    stop.store(true);
    for (std::thread& thread : threads) {
        thread.join();
    }
    const auto received = static_cast<double>(a.received() + b.received());
    if (a.wrong() + b.wrong() != 0) {
        std::fprintf(stderr, "workers-scale: messages are missing or out of order\n");
        std::exit(1);
    }
    a.end();
    b.end();
    return received / std::chrono::duration<double>(kRound).count();
}

double median(std::vector<double> values) {
    std::ranges::sort(values);
    return values[values.size() / 2];
}

int run() {
    if (std::thread::hardware_concurrency() < 2) {
        std::puts("left out: needs two CPUs");
        return 77;
    }
    if (!test_eal()) {
        std::fprintf(stderr, "workers-scale: %s\n", test_eal().error().message.c_str());
        return 1;
    }
    std::vector<double> one;
    std::vector<double> sorted;
    std::vector<double> steered;
    for (int round = 0; round < kRounds; ++round) {
        const double alone = rate(1, 0);
        one.push_back(alone);
        sorted.push_back(rate(2, 0) / alone);
        steered.push_back(rate(2, 1) / alone);
    }
    std::printf(
        "{\"one_worker_msgs_per_s\":%.0f,\"two_workers_ratio\":%.2f,\"two_workers_all_handed_over_ratio\":%.2f}\n",
        median(one), median(sorted), median(steered));
    return 0;
}

}  // namespace
}  // namespace bowline::dataplane::dpdk

int main() { return bowline::dataplane::dpdk::run(); }
