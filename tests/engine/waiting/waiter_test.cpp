// Waiting, through wait(), poll(2) and Asio. tests/e2e/guest/embedded.sh covers epoll, af_packet and how promptly
// packets wake.
#include <atomic>
#include <functional>
#include <thread>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <poll.h>

#include "tests/engine/embedding.hpp"
#include "tests/engine/engine_counter.hpp"
#include "tests/test_clock.hpp"
#include "tests/timing.hpp"

namespace bowline::tests {
namespace {

using namespace std::chrono_literals;

bool readable(int fd, int timeout_ms = 0) {
    pollfd polled{.fd = fd, .events = POLLIN, .revents = 0};
    return ::poll(&polled, 1, timeout_ms) == 1;
}

TEST_P(Embedded, AnIdleEngineSleepsAndCountsNoStalls) {
    const auto stalls = [&] { return engine_counter(*engine, "turn_stalls"); };
    const std::uint64_t before = stalls();
    int wakes = 0;
    for (const Clock::time_point end = Clock::now() + 1s; Clock::now() < end; ++wakes) {
        ASSERT_TRUE(engine->wait(100ms));
        engine->poll(*this);
    }
    EXPECT_LT(wakes, 150) << "a timed poll would wake 1,000 times";
    if (checks_timing()) {  // on a busy machine there are real stalls
        EXPECT_LT(stalls() - before, 5U) << "of ten sleeps that exceed stall_after";
    }
}

TEST_P(Embedded, ItSleepsWhileItsPeerIsDeadAndWakesForTheNext) {
    const auto has_link = [&] { return engine_counter(*engine, kHasDpdk ? "device_link_up" : "host_links") != 0; };
    reflector->signal(SIGKILL);
    for (const Clock::time_point end = Clock::now() + kPatience; has_link(); engine->poll(*this)) {
        ASSERT_TRUE(engine->wait(10ms) && Clock::now() < end);
    }
    ASSERT_TRUE(b.send("the device refuses this") || !kHasDpdk);  // on host the peer has left the view by now
    int wakes = 0;
    for (const Clock::time_point end = Clock::now() + 1s; Clock::now() < end; ++wakes) {
        ASSERT_TRUE(engine->wait(100ms));
        engine->poll(*this);
    }
    EXPECT_LT(wakes, 150) << "retrying the device would wake 1,000 times";
    start_peer();
    EXPECT_TRUE(wait_until(*this, [&] { return ups == 2; }));
}

TEST_P(Embedded, TheDescriptorIsReadableUntilEverythingIsTaken) {
    const int fd = *engine->descriptor();
    ASSERT_TRUE(wait_until(*this, [&] { return !readable(fd); }));
    Peer self = *engine->peer("a");
    for (const bool by_claim : {false, true}) {
        heard.clear();
        for (int i = 0; i < 3; ++i) {
            ASSERT_TRUE(by_claim ? self.send_pieces({"x"}) : self.send("x"));
        }
        while (heard.size() < 3) {
            ASSERT_TRUE(readable(fd, GetParam() == Config::Mode::inline_ ? 0 : 15'000));
            engine->poll(*this, 1);
        }
        ASSERT_TRUE(wait_until(*this, [&] { return !readable(fd); }));
    }
    engine->stop(*this);
    EXPECT_TRUE(readable(fd));
    EXPECT_FALSE(engine->wait());
}

TEST_P(Embedded, AsioDrivesRoundTrips) {
    asio::io_context io;
    asio::posix::stream_descriptor ready(io, ::dup(*engine->descriptor()));
    int echoes = 0;
    std::function<void(asio::error_code)> turn = [&](asio::error_code /*error*/) {
        engine->poll([&](const Message& message) { EXPECT_TRUE(++echoes > 100 || b.send(message.bytes())); }, 1);
        if (echoes < 103) {
            ready.async_wait(asio::posix::stream_descriptor::wait_read, turn);
        }
    };
    turn({});
    ASSERT_TRUE(b.send("1") && b.send("2") && b.send("3"));
    io.run_for(kPatience);
    EXPECT_EQ(echoes, 103);
}

TEST_P(Embedded, WakesWhenThereIsRoomAgain) {
    const std::string block = std::string(Reflector::kNoEcho) + std::string(30'000, 'x');
    int accepted = 0;
    const auto fill = [&] {
        while (accepted < 300 && b.send(block)) {
            ++accepted;
        }
        return accepted == 300;
    };
    reflector->signal(SIGSTOP);
    reflector->await_pause();
    // The timer of a lent window expires during every pause of poll_until(), so only a second poll is idle.
    const auto is_asleep = [&] { return !fill() && engine->poll(*this) == 0 && !fill() && !*engine->wait(0s); };
    EXPECT_TRUE(poll_until(is_asleep)) << "no spinning while full";
    reflector->signal(SIGCONT);
    EXPECT_TRUE(wait_until(*this, fill));
    EXPECT_TRUE(heard.empty()) << "so room alone has woken us";
}

TEST_P(Embedded, ASignalEndsTheWait) {
    std::signal(SIGUSR1, [](int) {});
    const std::jthread other([owner = pthread_self()](const std::stop_token& stop) {
        for (; !stop.stop_requested(); std::this_thread::sleep_for(5ms)) {
            pthread_kill(owner, SIGUSR1);
        }
    });
    EXPECT_TRUE(wait_until(*this, [&] { return !*engine->wait(); }));
}

TEST_P(Embedded, OnlyTheOwnerWaitsAndNotInAHandler) {
    std::thread([&] { EXPECT_FALSE(engine->wait(0s) || engine->descriptor()); }).join();
    ASSERT_TRUE(b.send("x"));
    bool refused = false;
    EXPECT_TRUE(wait_until([&](const Message& /*message*/) { refused = !engine->wait(0s); }, [&] { return refused; }));
}

class Inline : public Embedded {};

TEST_P(Inline, TimeInAWaitIsNoStall) {
    const TestClock::Frozen frozen;
    do {  // until no timer is about to expire
        TestClock::advance(1ms);
        engine->poll(*this);
    } while (*engine->wait(0s));
    const std::uint64_t before = engine_counter(*engine, "turn_stalls");
    TestClock::advance(2 * config.stall_after());
    engine->poll(*this);
    EXPECT_EQ(engine_counter(*engine, "turn_stalls"), before);
}
INSTANTIATE_TEST_SUITE_P(Mode, Inline, testing::Values(Config::Mode::inline_));

// While the owner polls without pause, a Sender does not ring. Each message here races with the end of that.
TEST_P(Embedded, ASendersMessageWakesAnOwnerThatHasJustBegunToWait) {
    constexpr std::size_t kMessages = 100;
    std::atomic<std::size_t> wanted{0};
    const std::jthread thread([&, sender = *engine->open_sender(b)]() mutable {
        for (std::size_t sent = 0; sent != kMessages; ++sent) {
            wanted.wait(sent);
            EXPECT_TRUE(sender.send("x"));
        }
    });
    for (std::size_t round = 1; round <= kMessages; ++round) {
        for (int polls = 0; polls != 100; ++polls) {
            engine->poll(*this);
        }
        wanted = round;
        wanted.notify_one();
        EXPECT_TRUE(HasFailure() || wait_until(*this, [&] { return heard.size() == round; })) << round;
    }
}

class Dedicated : public Embedded {};

TEST_P(Dedicated, AGroupWakesForItsMessagesAndForTheStop) {
    Result<PeerGroup> group = engine->open_group(std::vector<std::string_view>{"b"});
    ASSERT_TRUE(group);
    EXPECT_FALSE(engine->open_sender(b));
    std::atomic<bool> echoed{false};
    const std::jthread desk([&] {
        const int fd = *group->descriptor();
        EXPECT_TRUE(b.send("x"));
        while (!group->is_over()) {
            EXPECT_TRUE(echoed ? *group->wait(kPatience) : readable(fd, 15'000));
            group->poll([&](const Message& /*message*/) {
                echoed = true;
                echoed.notify_one();
            });
        }
    });
    echoed.wait(false);
    engine->stop(*this);
}
INSTANTIATE_TEST_SUITE_P(Mode, Dedicated, testing::Values(Config::Mode::dedicated));

}  // namespace
}  // namespace bowline::tests
