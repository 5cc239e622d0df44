#include "tools/session/peer_watch.hpp"

#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tools {
namespace {

TEST(Describe, NamesTheTopicAndTheNumbersOfItsEvents) {
    const ScratchFolder folder;
    Result<Engine> engine = Engine::start({.name = "a", .device = "host:" + folder.path()});
    ASSERT_TRUE(engine) << engine.error().message;
    ASSERT_TRUE(engine->publish("md.x") && engine->subscribe("md.x"));
    Event event;
    while (event.kind != Event::Kind::topic_started) {
        ASSERT_TRUE(engine->wait_for(std::chrono::minutes(1)));
        engine->poll([](const Message& /*message*/) {}, [&](const Event& next) { event = next; }, 1);
    }
    EXPECT_EQ(describe(event), "reading 'md.x' of 'a' from message 1");

    event.first = 3;
    event.last = 7;
    event.kind = Event::Kind::topic_gap;
    EXPECT_EQ(describe(event), "messages 3..7 of 'md.x' from 'a' are skipped");
    for (auto kind = static_cast<int>(Event::Kind::topic_gap);
         kind <= static_cast<int>(Event::Kind::publication_denied); ++kind) {
        event.kind = static_cast<Event::Kind>(kind);
        EXPECT_NE(describe(event).find("'md.x'"), std::string::npos) << event.name();
    }
}

}  // namespace
}  // namespace bowline::tools
