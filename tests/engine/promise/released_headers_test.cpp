// Compiled with the headers of version 0.2.0, whose loops the library cannot change.
#include <array>
#include <stdexcept>
#include <thread>

#include "tests/engine/promise/fixture.hpp"

namespace bowline::tests {
namespace {

using namespace std::chrono_literals;

/// Polls `source` until message `last` has come or is in a gap. The handler throws at messages 3 and 500.
template <typename Source>
void read_with_throws(Source& source, Story& story, std::uint64_t last) {
    for (std::uint64_t latest = 0; latest < last;) {
        ASSERT_TRUE(source.wait(1ms));
        try {
            source.poll(
                [&](const Message& message) {
                    story.on_message(message);
                    if (latest = message.number(); latest == 3 || latest == 500) {
                        throw std::runtime_error("bad tick");
                    }
                },
                [&](const Event& event) { story.on_event(event); }, 100);
        } catch (const std::runtime_error&) {
        }
    }
}

TEST_P(Promise, TheFirstThrowLeavesAGapAndLaterOnesLoseNothing) {
    std::string log;
    config.on_log = [&](Config::LogLevel, std::string_view line) { log += line; };
    start();
    ASSERT_TRUE(poll_until([&] { return engine->poll(story) == 0; }));
    fill_ring(1000);
    read_with_throws(*engine, story, 1000);
    EXPECT_EQ(story.take(), "1..3 gap 2..100 101..1000");
    engine.reset();
    EXPECT_NE(log.find("messages 2 to 100 from 'b' may not have reached it: compile"), std::string::npos) << log;
}

TEST_P(Promise, AStopInAHandlerTellsTheSenderWhatWasNotRead) {
    start();
    ASSERT_TRUE(poll_until([&] { return engine->poll(story) == 0; }));
    fill_ring(1000);
    engine->poll(
        [&](const Message& message) {
            story.on_message(message);
            if (message.number() == 3) {
                engine->stop([](const Message&) { ADD_FAILURE() << "out of order"; });
            }
        },
        100);
    EXPECT_EQ(story.take(), "1..100");
    EXPECT_EQ(partner->ask("settle"), "undelivered 101..1000");
}

TEST_P(Promise, AnEngineThatAHandlerDestroysEndsWithThePoll) {
    start();
    ASSERT_TRUE(poll_until([&] { return engine->poll(story) == 0; }));
    fill_ring(1000);
    engine->poll([&](const Message& /*message*/) { engine.reset(); }, 100);
    EXPECT_EQ(partner->ask("settle"), "undelivered 101..1000");
}

TEST_P(Promise, AHandlerMayPollAnotherEngineAndDestroyItsOwn) {
    start();
    const tools::ScratchFolder elsewhere;
    Result<Engine> other = Engine::start(promise_config(elsewhere.path(), "a"));
    ASSERT_TRUE(other) << other.error().message;
    ASSERT_TRUE(poll_until([&] { return engine->poll(story) == 0; }));
    fill_ring(1000);
    engine->poll(
        [&](const Message& /*message*/) {
            engine.reset();
            other->poll([](const Message&) {});
        },
        100);
    EXPECT_EQ(partner->ask("settle"), "undelivered 101..1000");
}

TEST_P(Promise, AStopAfterACaughtThrowHandsOutTheRest) {
    start();
    ASSERT_TRUE(poll_until([&] { return engine->poll(story) == 0; }));
    fill_ring(1000);
    try {
        engine->poll([](const Message&) { throw std::runtime_error("bad tick"); }, 100);
    } catch (const std::runtime_error&) {
        engine->stop(story);
    }
    EXPECT_EQ(story.take(), "gap 2..100 101..1000");
}

class GroupPromise : public Promise {};

TEST_P(GroupPromise, AGroupRecoversFromAThrow) {
    start();
    fill_ring(1000);
    PeerGroup group = *engine->open_group(std::array<std::string_view, 1>{"b"});
    read_with_throws(group, story, 1000);
    EXPECT_EQ(story.take(), "1..3 gap 2..100 101..1000");
}

INSTANTIATE_TEST_SUITE_P(Modes, GroupPromise, testing::Values(Config::Mode::dedicated), name_of_mode);

}  // namespace

INSTANTIATE_TEST_SUITE_P(Modes, Promise, testing::Values(Config::Mode::inline_, Config::Mode::dedicated), name_of_mode);

}  // namespace bowline::tests
