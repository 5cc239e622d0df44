// What a process says when it dies in a world.
#include <csignal>
#include <cstdlib>
#include <thread>

#include <sys/resource.h>

#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

void die_in_a_world(int signal) {
    const rlimit no_core{};
    setrlimit(RLIMIT_CORE, &no_core);
    World world({.seed = 4711});
    std::thread([] { const World other({.seed = 5}); }).join();
    refusal_of([] { const World refused({.seed = 6}); });
    world.start(node("desk"), [=](Engine& /*engine*/) { return Steps{[=] { std::raise(signal); }}; });
    world.set_disk_full("desk");
    world.run_for(1s);
}

constexpr const char* kLastWords = "BOWLINE_SEEDS=4711\n.*open fault: desk has a full disk\n.*on the node desk";

void exit_with_seven(int /*signal*/) { std::_Exit(7); }

TEST(WorldDeathTest, AFatalSignalPrintsTheSeedAndTheFaults) {
    EXPECT_EXIT(die_in_a_world(SIGABRT), ::testing::KilledBySignal(SIGABRT), kLastWords);
    const auto for_fault = std::signal(SIGILL, SIG_DFL);  // a sanitizer may have a handler
    EXPECT_EXIT(die_in_a_world(SIGILL), ::testing::KilledBySignal(SIGILL), kLastWords);
    std::signal(SIGILL, for_fault);
}

TEST(World, AnExceptionThatEndsTheTestPrintsTheSeed) {
    ::testing::internal::CaptureStderr();
    { const World quiet({.seed = 5}); }
    refusal_of([] { World({.seed = 4711}).crash("nobody"); });
    EXPECT_EQ(::testing::internal::GetCapturedStderr(),
              "seed 4711 at 0.000000 s; to repeat it, set BOWLINE_SEEDS=4711\n");
}

TEST(WorldDeathTest, TheProcessKeepsItsOwnHandlers) {
    const auto for_abort = std::signal(SIGABRT, exit_with_seven);
    const auto for_fault = std::signal(SIGILL, exit_with_seven);
    EXPECT_EXIT(die_in_a_world(SIGABRT), ::testing::ExitedWithCode(7), kLastWords);
    {
        const World world;
        EXPECT_EQ(std::signal(SIGILL, for_fault), &exit_with_seven);
    }
    EXPECT_EQ(std::signal(SIGABRT, for_abort), &exit_with_seven);
}

}  // namespace
}  // namespace bowline::testing
