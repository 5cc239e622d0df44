#include "os/threads.hpp"

#include <csignal>

#include <gtest/gtest.h>
#include <pthread.h>

namespace bowline::os {
namespace {

bool is_blocked(int signal) {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return sigismember(&blocked, signal) == 1;
}

TEST(Threads, TheEnginesLeaveSignalsToTheApplicationButForTheirOwnFaults) {
    const bool was_blocked = is_blocked(SIGTERM);
    start_thread([] {
        EXPECT_TRUE(is_blocked(SIGTERM));
        EXPECT_FALSE(is_blocked(SIGSEGV));
        EXPECT_TRUE(EngineScope::is_inside());
    }).join();
    EXPECT_EQ(is_blocked(SIGTERM), was_blocked);
    EXPECT_FALSE(EngineScope::is_inside());
}

}  // namespace
}  // namespace bowline::os
