// Tests successive engines in one process, which initializes DPDK once and keeps it.
#include <algorithm>
#include <array>
#include <barrier>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <rte_malloc.h>
#include <rte_mempool.h>

#include "bowline/bowline.hpp"
#include "engine/observe/admin.hpp"
#include "tests/await.hpp"
#include "tests/engine/reflector.hpp"

namespace bowline {
namespace {

constexpr std::uint64_t kMessages = 200;

Config lonely_config() { return tests::config_of("a", "null", "10.0.0.1/24"); }

/// Sends kMessages numbers to a peer that echoes them: this node or another process.
struct Exchange {
    Peer peer;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t wrong = 0;

    bool run(Engine& engine) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
        while (received < kMessages && std::chrono::steady_clock::now() < deadline) {
            const std::uint64_t next = sent + 1;
            if (sent < kMessages && peer.send(std::as_bytes(std::span(&next, 1)))) {
                sent = next;
            }
            if (engine.poll(*this) == 0 && sent != next) {
                tests::sleep_briefly();
            }
        }
        return received == kMessages && wrong == 0;
    }
    void on_message(const Message& message) {
        std::uint64_t number = 0;
        std::memcpy(&number, message.bytes().data(), std::min(sizeof number, message.bytes().size()));
        wrong += number != ++received ? 1U : 0U;
    }
    void on_event(const Event& /*event*/) {}
};

std::string failure_of(const Config& config) {
    const Result<Engine> started = Engine::start(config);
    return started ? "" : started.error().message;
}

std::ptrdiff_t entries(const char* folder) {
    return std::distance(std::filesystem::directory_iterator(folder), std::filesystem::directory_iterator());
}

/// Threads of this process that have not begun to exit. A thread stays in /proc for a moment after join() has returned,
/// since the kernel wakes the joiner first. By then it carries PF_EXITING.
std::ptrdiff_t live_threads() {
    constexpr std::uint64_t kExiting = 0x4;
    constexpr int kFieldsBeforeFlags = 6;  // after the name: proc_pid_stat(5)
    std::ptrdiff_t live = 0;
    for (const std::filesystem::directory_entry& task : std::filesystem::directory_iterator("/proc/self/task")) {
        std::string line;
        std::getline(std::ifstream(task.path() / "stat"), line);
        std::istringstream fields(line.substr(line.rfind(')') + 1));
        std::string skipped;
        for (int i = 0; i < kFieldsBeforeFlags; ++i) {
            fields >> skipped;
        }
        std::uint64_t flags = 0;
        live += fields >> flags && (flags & kExiting) == 0 ? 1 : 0;
    }
    return live;
}

/// Process resources used by engines.
struct InUse {
    std::ptrdiff_t bytes = 0;  ///< DPDK memory
    std::ptrdiff_t pools = 0;  ///< pools in DPDK memory
    std::ptrdiff_t descriptors = 0;
    std::ptrdiff_t threads = 0;

    static InUse now() {
        InUse taken;
        rte_malloc_socket_stats heap{};
        rte_malloc_get_socket_stats(0, &heap);
        taken.bytes = static_cast<std::ptrdiff_t>(heap.heap_allocsz_bytes);
        rte_mempool_walk([](rte_mempool* /*pool*/, void* count) { ++*static_cast<std::ptrdiff_t*>(count); },
                         &taken.pools);
        taken.descriptors = entries("/proc/self/fd");
        taken.threads = live_threads();
        return taken;
    }
};

/// Resources that DPDK 22.11's drivers leak when a device is closed.
struct Residue {
    std::ptrdiff_t bytes;
    std::ptrdiff_t descriptors;
};
constexpr Residue kNullResidue{.bytes = 256 + 2 * RTE_CACHE_LINE_SIZE, .descriptors = 0};
constexpr Residue kMemifClientResidue{.bytes = 28'000, .descriptors = 0};
constexpr Residue kMemifServerResidue{.bytes = 56'000, .descriptors = 1};

/// Starts an engine, calls talk() and stops the engine, `engines` times.
template <typename DoTalk>
void start_again_and_again(int engines, Config config, const Residue& residue, DoTalk&& talk) {
    std::optional<InUse> first;
    for (int i = 0; i < engines; ++i) {
        config.mode = i % 2 == 0 ? Config::Mode::inline_ : Config::Mode::dedicated;
        {
            Result<Engine> engine = Engine::start(config);
            ASSERT_TRUE(engine) << "engine " << i << ": " << engine.error().message;
            ASSERT_TRUE(talk(*engine)) << "engine " << i;
        }
        const InUse now = InUse::now();
        if (!first.has_value()) {
            first = now;  // DPDK and its drivers have made their one-time allocations
        }
        EXPECT_LE(now.bytes, first->bytes + i * residue.bytes) << "engine " << i;
        EXPECT_LE(now.descriptors, first->descriptors + i * residue.descriptors) << "engine " << i;
        EXPECT_EQ(now.pools, first->pools) << "engine " << i;
        if (std::getenv("QEMU_LD_PREFIX") == nullptr) {  // qemu-user wakes a joiner before the thread begins to exit
            EXPECT_EQ(now.threads, first->threads) << "engine " << i;
        }
    }
}

TEST(LiveThreads, AThreadCountsUntilItIsJoinedAndNoLonger) {
    const std::ptrdiff_t before = live_threads();
    for (int i = 0; i < 2000; ++i) {
        std::barrier counted(2);
        std::thread other([&] { counted.arrive_and_wait(); });
        EXPECT_EQ(live_threads(), before + 1);
        counted.arrive_and_wait();
        other.join();
        ASSERT_EQ(live_threads(), before) << "thread " << i;
    }
}

TEST(Restart, AFailedStartLeavesRoomForAnother) {
    Config config = lonely_config();
    for (const char* device : {"af_packet:nonesuch0", "net_nonesuch0", "null,no-such-option=1"}) {
        config.device = device;
        const std::string failure = failure_of(config);
        EXPECT_NE(failure.find("nonesuch0"), failure.find("no-such-option")) << device << ": " << failure;
    }
    Result<Engine> good = Engine::start(lonely_config());
    ASSERT_TRUE(good) << good.error().message;
    EXPECT_TRUE(Exchange{.peer = *good->peer("a")}.run(*good));
}

TEST(Restart, AFailedStartEscapesTheDeviceName) {
    Config config;
    config.name = "a";
    config.address = "10.0.0.1/24";
    config.device = "no\x1b:such";
    const std::string failure = failure_of(config);
    EXPECT_NE(failure.find("no\\x1b"), std::string::npos) << failure;
}

TEST(Restart, TwentyEnginesLeaveNothing) {
    start_again_and_again(20, lonely_config(), kNullResidue,
                          [](Engine& engine) { return Exchange{.peer = *engine.peer("a")}.run(engine); });
}

/// The peer process keeps running. Either end may be the listener.
void talk_again_and_again(const std::string& role, const std::string& others_role, const Residue& residue) {
    constexpr int engines = 6;
    char folder[] = "/tmp/bowline-restart.XXXXXX";
    ASSERT_NE(mkdtemp(folder), nullptr);
    const std::string device = "memif:" + std::string(folder) + "/s,role=";
    Config config = tests::config_of("a", device + role, "10.0.0.1/24");
    config.peers = {{"b", "10.0.0.2", ""}};
    const tests::Reflector other(device + others_role, engines);
    start_again_and_again(engines, config, residue,
                          [](Engine& engine) { return Exchange{.peer = *engine.peer("b")}.run(engine); });
    EXPECT_TRUE(other.wait());
    std::filesystem::remove_all(folder);
}

TEST(Restart, EnginesTalkWithAPeerThatStays) { talk_again_and_again("client", "server", kMemifClientResidue); }
TEST(Restart, EnginesTalkWithAPeerThatConnectsAgain) { talk_again_and_again("server", "client", kMemifServerResidue); }

TEST(Restart, WhatAMemifPeerHasSentBeforeHangingUpIsRead) {
    for (const auto& [role, others_role] : {std::pair("server", "client"), std::pair("client", "server")}) {
        const tools::ScratchFolder folder;
        const tests::Reflector other(tests::paired_device(folder.path(), others_role), 1);
        Config config = tests::config_of("a", tests::paired_device(folder.path(), role), "10.0.0.1/24");
        config.peers = {{"b", "10.0.0.2", ""}};
        Result<Engine> engine = Engine::start(config);
        ASSERT_TRUE(engine) << engine.error().message;
        Peer b = *engine->peer("b");
        std::string events;
        const auto poll = [&] {
            engine->poll([](const Message& /*message*/) {},
                         [&](const Event& event) { events += std::string(Event::name_of(event.down)) + " "; });
        };
        ASSERT_TRUE(Exchange{.peer = b}.run(*engine));
        // The other waits up to a second for the ack of its last echo, and then leaves all the same.
        ASSERT_TRUE(b.send(tests::Reflector::kStop));
        poll();
        ASSERT_TRUE(other.wait());
        const auto is_link_up = [&] {
            const std::vector<Counter> counters = engine->counters();
            return std::ranges::find(counters, "device_link_up", &Counter::name)->value != 0;
        };
        while (is_link_up()) {
            tests::sleep_briefly();
        }
        while (b.status().up) {
            poll();
        }
        EXPECT_TRUE(events.starts_with("stopped ")) << role << ": " << events;
        EXPECT_EQ(b.status().handled, kMessages + 1) << role;
    }
}

TEST(Restart, ASecondEngineIsRefusedOnDpdkAndStartsBesideIt) {
    Result<Engine> first = Engine::start(lonely_config());
    ASSERT_TRUE(first) << first.error().message;
    const Result<Engine> second = Engine::start(tests::config_of("second", "null", "10.0.0.9/24"));
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().kind, Error::Kind::misuse);
    EXPECT_NE(second.error().message.find("this process has an engine already"), std::string::npos);

    const tools::ScratchFolder folder;
    Result<Engine> beside = Engine::start(tests::config_of("a", "host:" + folder.path(), "10.0.0.1/24"));
    ASSERT_TRUE(beside) << beside.error().message;
    EXPECT_TRUE(Exchange{.peer = *beside->peer("a")}.run(*beside));
    beside->stop();
    EXPECT_NE(failure_of(lonely_config()), "") << "the first still has DPDK";
    EXPECT_TRUE(Exchange{.peer = *first->peer("a")}.run(*first));
}

TEST(Restart, OfTwoThatStartAtOnceOneIsTold) {
    for (int round = 0; round < 10; ++round) {
        std::array<std::string, 2> failures;
        std::barrier together(2);
        const auto start = [&](std::string& failure) {
            together.arrive_and_wait();
            const Result<Engine> engine = Engine::start(lonely_config());
            failure = engine ? "" : engine.error().message;
            together.arrive_and_wait();  // neither exits until both have tried
        };
        std::thread other(start, std::ref(failures[0]));
        start(failures[1]);
        other.join();
        ASSERT_NE(failures[0].empty(), failures[1].empty()) << failures[0] << failures[1];
        EXPECT_NE((failures[0] + failures[1]).find("this process has an engine already"), std::string::npos);
    }
}

TEST(Restart, WhatIsLeftOfAStoppedEngineDoesNotTouchTheNext) {
    char folder[] = "/tmp/bowline-restart.XXXXXX";
    ASSERT_NE(mkdtemp(folder), nullptr);
    std::optional<Result<Engine>> first(Engine::start(lonely_config()));
    ASSERT_TRUE(*first);
    Exchange unheard{.peer = *(*first)->peer("a")};
    (*first)->stop(unheard);
    Result<Engine> second = Engine::start(lonely_config());
    ASSERT_TRUE(second) << second.error().message;
    first.reset();
    const Result<void> captures = engine::admin_of(*second).capture().start(std::string(folder) + "/x.pcapng", "", 0);
    EXPECT_TRUE(captures) << captures.error().message;
    EXPECT_TRUE(Exchange{.peer = *second->peer("a")}.run(*second));
    std::filesystem::remove_all(folder);
}

TEST(Restart, WhatDpdkCannotBecomeIsRefusedByKey) {
    ASSERT_EQ(failure_of(lonely_config()), "");
    Config hugepages = lonely_config();
    hugepages.hugepages = Config::Hugepages::on;
    EXPECT_TRUE(failure_of(hugepages).starts_with("hugepages: on is requested")) << failure_of(hugepages);
    Config memory = lonely_config();
    memory.memory_mb = 60'000;
    EXPECT_TRUE(failure_of(memory).starts_with("memory: 60000 MB are needed")) << failure_of(memory);
    Config telemetry = lonely_config();
    telemetry.telemetry = Config::Telemetry::on;
    EXPECT_TRUE(failure_of(telemetry).starts_with("telemetry: on is requested")) << failure_of(telemetry);
    EXPECT_EQ(failure_of(lonely_config()), "") << "and what it can goes on";
}

TEST(FreshEngine, DoesNotCallAClaimTooLargeBecauseThePeerIsNotUp) {
    for (const Config::Mode mode : {Config::Mode::inline_, Config::Mode::dedicated}) {
        Config config = lonely_config();
        config.mode = mode;
        config.peers = {{"b", "10.0.0.2", ""}};
        Result<Engine> engine = Engine::start(config);
        ASSERT_TRUE(engine) << engine.error().message;
        SendStatus why = SendStatus::accepted;
        const bool granted = engine->peer("b")->try_claim(600, &why).has_value();
        EXPECT_EQ(granted, mode == Config::Mode::dedicated);
        EXPECT_EQ(why, granted ? SendStatus::accepted : SendStatus::back_pressured);
    }
}

}  // namespace
}  // namespace bowline
