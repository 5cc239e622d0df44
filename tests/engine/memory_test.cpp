// Measures the memory per idle peer, across all layers, by doubling the peer count and taking the difference. DPDK
// starts once per process, so each engine runs in its own.
#include <cstdint>
#include <fstream>
#include <string>

#include <gtest/gtest.h>
#include <malloc.h>
#include <rte_config.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/engine.hpp"

namespace bowline {
namespace {

constexpr std::uint32_t kPeers = 1024;
// Bytes, as documented in docs/reference/LIMITS.md.
constexpr bool kHasLongLines = RTE_CACHE_LINE_SIZE == 128;
constexpr std::size_t kIdlePeerMost = kHasLongLines ? 4640 : 4400;
constexpr std::size_t kIdlePeerMostDedicated = kHasLongLines ? 5550 : 4900;
constexpr std::size_t kHandshakes = 32;  // slack: the first ones race with the measurement
// Slack: regions are rounded to whole pages, and the control thread's first steps, which race with the measurement,
// touch 400 KiB with either number of peers.
constexpr std::size_t kPages = 128 + 400;

struct Taken {
    std::size_t heap = 0;      ///< bytes requested
    std::size_t resident = 0;  ///< resident bytes, however allocated; 0: the engine did not start
};

Taken taken_now() {
    malloc_trim(0);  // or what the start has freed again would count as resident
    const struct mallinfo2 info = mallinfo2();
    std::ifstream status("/proc/self/status");
    std::string word;
    std::size_t kilobytes = 0;
    while (status >> word && word != "RssAnon:") {
    }
    status >> kilobytes;
    return {.heap = info.uordblks + info.hblkhd, .resident = kilobytes * 1024};
}

/// Memory used by an engine with `peers` idle peers. A `packet_pool` of 0 selects the default for that count.
Taken taken_by_engine(std::uint32_t peers, Config::Mode mode, std::uint32_t packet_pool = 16'384) {
    int ends[2] = {};
    if (pipe(ends) != 0) {
        return {};
    }
    const pid_t child = fork();
    if (child == 0) {
        Config config;
        config.name = "a";
        config.device = "ring:memory";  // its packets are resident from the start, however many the handshakes take
        config.address = "10.0.0.1/8";
        config.hugepages = Config::Hugepages::off;
        config.packet_pool = packet_pool;
        config.log_level = "error";
        config.mode = mode;
        for (std::uint32_t i = 0; i < peers; ++i) {
            config.peers.push_back({"peer-" + std::to_string(i),
                                    "10.1." + std::to_string(i / 250) + "." + std::to_string(1 + i % 250),
                                    "02:00:00:00:00:02"});
        }
        const Taken before = taken_now();
        Taken taken;
        if (const Result<Engine> engine = Engine::start(config); engine) {
            const Taken after = taken_now();
            taken = {.heap = after.heap - before.heap, .resident = after.resident - before.resident};
        }
        _exit(write(ends[1], &taken, sizeof taken) == sizeof taken ? 0 : 1);
    }
    close(ends[1]);
    Taken taken;
    const bool told = child > 0 && read(ends[0], &taken, sizeof taken) == sizeof taken;
    close(ends[0]);
    if (child > 0) {
        waitpid(child, nullptr, 0);
    }
    return told ? taken : Taken();
}

void expect_at_most(std::size_t most, Config::Mode mode) {
    const Taken some = taken_by_engine(kPeers, mode);
    const Taken twice = taken_by_engine(2 * kPeers, mode);
    ASSERT_GT(some.resident, 0U);
    ASSERT_GT(twice.heap, some.heap);
    ASSERT_GT(twice.resident, some.resident);
    const std::size_t heap = (twice.heap - some.heap) / kPeers;
    const std::size_t resident = (twice.resident - some.resident) / kPeers;
    testing::Test::RecordProperty("heap", static_cast<int>(heap));
    testing::Test::RecordProperty("resident", static_cast<int>(resident));
    EXPECT_LE(heap, most + kHandshakes);
    EXPECT_LE(resident, most + kPages);
}

TEST(Memory, AnIdlePeerTakesLittleInline) { expect_at_most(kIdlePeerMost, Config::Mode::inline_); }

TEST(Memory, ThePacketsOfManyPeersFitInWhatIsAskedForOnOrdinaryPages) {
    EXPECT_GT(taken_by_engine(kPeers, Config::Mode::inline_, 0).resident, 0U) << "it does not start";
}

TEST(Memory, AnIdlePeerTakesLittleInDedicatedMode) { expect_at_most(kIdlePeerMostDedicated, Config::Mode::dedicated); }

}  // namespace
}  // namespace bowline
