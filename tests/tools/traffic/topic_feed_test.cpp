#include "tools/traffic/topic_feed.hpp"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tests/tools/scratch_folder.hpp"
#include "tools/session/nap.hpp"
#include "tools/traffic/sub_options.hpp"

namespace bowline::tools {
namespace {

struct FeedReader {
    TopicFeed& feed;
    std::string texts = {};
    int ends = 0;

    void on_message(const Message& message) { texts += feed.take(message) ? message.text() : ""; }
    void on_event(const Event& event) {
        feed.on_event(event);
        ends += event.kind == Event::Kind::topic_ended ? 1 : 0;
    }

    /// Returns false after --timeout.
    template <typename Predicate>
    bool read_until(Predicate is_enough) {
        while (!is_enough() && !feed.is_done()) {
            const Result<bool> has_items = feed.poll(*this);
            if (!has_items || (!*has_items && !feed.rest(kNoDescriptor))) {
                return false;
            }
        }
        return true;
    }
};

TEST(TopicFeed, FailsAndNamesTheLimitIfATopicWasRefused) {
    const ScratchFolder folder;
    Result<Engine> engine = Engine::start({.name = "feed", .device = "host:" + (folder / "group")});
    ASSERT_TRUE(engine) << engine.error().message;
    const SubOptions options;
    for (const std::uint64_t is_own : {0U, 1U}) {
        TopicFeed feed(*engine, options, *Beginning::of(options));
        feed.on_event(
            {.kind = Event::Kind::topic_refused, .peer = *engine->peer("other"), .first = 77, .last = is_own});
        EXPECT_EQ(feed.is_done(), is_own != 0);
        EXPECT_NE(feed.finish({}, {}).error().message.find(is_own != 0 ? "reads 77 topics" : "subscribers_max is 77"),
                  std::string::npos);
    }
}

TEST(TopicFeed, EndsWhenTheLastTopicIsClosedAlthoughItsPublisherStays) {
    const ScratchFolder folder;
    Result<Engine> engine = Engine::start({.name = "feed", .device = "host:" + (folder / "group")});
    ASSERT_TRUE(engine) << engine.error().message;
    SubOptions options;
    options.patterns = {"md.*"};
    options.until_end = true;
    options.timeout = Duration::s(60);
    TopicFeed feed(*engine, options, *Beginning::of(options));
    ASSERT_TRUE(feed.subscribe());
    Publisher march = *engine->publish("md.march");
    Publisher june = *engine->publish("md.june");
    FeedReader reader{feed};
    ASSERT_TRUE(march.send("a") && june.send("a"));
    ASSERT_TRUE(reader.read_until([&] { return reader.texts == "aa"; }));

    ASSERT_TRUE(march.close());
    ASSERT_TRUE(reader.read_until([&] { return reader.ends == 1; }));
    int turns = 0;  // enough for the silence after which `sub` looks for the end
    ASSERT_TRUE(reader.read_until([&] { return ++turns > 12; }));
    EXPECT_FALSE(feed.is_done());

    ASSERT_TRUE(june.send("b") && june.close());
    ASSERT_TRUE(reader.read_until([] { return false; }));
    EXPECT_EQ(reader.texts, "aab");
    EXPECT_TRUE(feed.finish({}, {}));
}

}  // namespace
}  // namespace bowline::tools
