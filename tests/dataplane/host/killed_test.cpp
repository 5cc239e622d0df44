#include <csignal>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../tools/scratch_folder.hpp"
#include "protocol/random.hpp"
#include "station.hpp"

namespace bowline::dataplane::host {
namespace {

constexpr int kKills = 3000;

/// Joins and streams until it is killed: `delay` after its birth, or after it has linked.
[[noreturn]] void live(const std::string& folder, bool links_first, long delay_ns) {
    const auto doom = [delay_ns] {
        sigevent kill{};
        kill.sigev_signo = SIGKILL;
        timer_t timer{};
        const itimerspec once{.it_interval = {}, .it_value = {.tv_sec = 0, .tv_nsec = delay_ns}};
        BOWLINE_CHECK(timer_create(CLOCK_MONOTONIC, &kill, &timer) == 0 &&
                      timer_settime(timer, 0, &once, nullptr) == 0);
    };
    if (!links_first) {
        doom();
    }
    Member victim(folder, 2, {0});
    static_cast<void>(victim.mesh->await(0, std::chrono::seconds(1)));
    BOWLINE_CHECK(turn_until({&victim}, [&] { return !victim.links.empty(); }));
    doom();
    for (;; victim.turn()) {
        if (!victim.station.port.has_backlog()) {
            victim.station.send(0);
        }
    }
}

/// Runs the victims one after the other, from a process that has no threads. True if each died of SIGKILL.
bool bury_victims(const std::string& folder) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    protocol::Random random(1);
    for (int life = 0; life < kKills; ++life) {
        const auto delay_ns = static_cast<long>(1 + random.below(1'500'000));
        if (fork() == 0) {
            live(folder, life % 2 == 0, delay_ns);
        }
        if (int status = 0; wait(&status) < 0 || !WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL) {
            return false;
        }
    }
    return true;
}

/// Descriptors, and mappings of shared memory.
std::pair<std::ptrdiff_t, int> resources() {
    int mappings = 0;
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        mappings += line.find("memfd:bowline-host") != std::string::npos ? 1 : 0;
    }
    return {std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}), mappings};
}

TEST(Killed, NeighboursLeaveNoTornPacketNoLeakAndNoTraceOnOthers) {
    const tools::ScratchFolder folder;
    const pid_t undertaker = fork();
    if (undertaker == 0) {
        _exit(bury_victims(folder.path()) ? 0 : 1);
    }
    const std::pair<std::ptrdiff_t, int> before = resources();
    Member survivor(folder.path(), 0, {1, 2});
    Member bystander(folder.path(), 1, {0});
    ASSERT_TRUE(
        turn_until({&survivor, &bystander}, [&] { return survivor.links.contains(1) && bystander.links.contains(0); }));

    int status = 0;
    while (waitpid(undertaker, &status, WNOHANG) == 0) {
        bystander.station.send(0);
        survivor.station.send(2);
        survivor.turn();
        if (!survivor.turn()) {
            std::this_thread::sleep_for(std::chrono::microseconds(50));  // leaves the CPUs to the victim's threads
        }
    }
    EXPECT_EQ(status, 0);
    EXPECT_TRUE(
        turn_until({&survivor, &bystander}, [&] { return survivor.station.received[1] == bystander.station.sent[0]; }));
    EXPECT_EQ(bystander.links_made, 1U);
    EXPECT_GT(survivor.links_made, 100U);
    EXPECT_EQ(survivor.station.wrong[2], 0U);
    EXPECT_EQ(survivor.news, "");
    // Each of the two has bells, an epoll instance, an eventfd, a listener and a link, and maps two bells and the
    // rings.
    EXPECT_TRUE(turn_until({&survivor}, [&] { return resources() == std::pair(before.first + 10, 6); }));
    EXPECT_TRUE(survivor.station.leaves_no_packet());
}

TEST(Killed, AForkedChildKeepsNothingOfItsParentsLinks) {
    const tools::ScratchFolder folder;
    Member a(folder.path(), 0, {1});
    std::optional<Member> b(std::in_place, folder.path(), 1, std::initializer_list<PeerIndex>{0});
    ASSERT_TRUE(turn_until({&a, &*b}, [&] { return !a.links.empty() && !b->links.empty(); }));
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        pause();
    }
    b.reset();
    EXPECT_TRUE(turn_until({&a}, [&] { return a.links.empty(); }));
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
}

}  // namespace
}  // namespace bowline::dataplane::host
