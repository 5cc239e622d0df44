#include "topics/publish/activity.hpp"

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

class ActivityTest : public PublisherPartsTest {
protected:
    /// Topics that have had a message and a look. The time is that of the next look.
    std::vector<Topic*> add_active(int count) {
        std::vector<Topic*> all;
        for (int i = 0; i < count; ++i) {
            all.push_back(&side.add(now, std::to_string(i), {.shape = kShape, .hold_for = {}},
                                    logs_.emplace_back(kShape.bytes()).bytes(), 7));
            EXPECT_EQ(send(*all.back()), Refusal::none);
        }
        side.activity.serve(now);
        now = now + Duration::ms(100);
        return all;
    }

private:
    std::deque<dataplane::LargeBuffer> logs_;
};

TEST_F(ActivityTest, RetiresATopicThatHasHadNoMessageBetweenTwoLooks) {
    Topic& topic = publish();
    ASSERT_EQ(send(topic), Refusal::none);
    const Time next_look = side.activity.serve(now);
    EXPECT_EQ(next_look, now + Duration::ms(100));
    EXPECT_TRUE(topic.writer.view().is_active());
    EXPECT_TRUE(side.activity.serve(next_look).is_never());
    EXPECT_FALSE(topic.writer.view().is_active());
}

// Guards R19.
TEST_F(ActivityTest, NamesATopicOnceToEachReaderThatAwaitsIt) {
    using Reader = dataplane::topics::ReadyTopics::Reader;
    Topic& topic = publish();
    shared.ready.await(Reader::scheduler, topic.id);
    shared.ready.await(Reader::subscriptions, topic.id);
    ASSERT_EQ(send(topic), Refusal::none);
    ASSERT_EQ(send(topic), Refusal::none);
    std::vector<TopicId> named;
    shared.ready.take(Reader::scheduler, [&](TopicId id) { named.push_back(id); });
    EXPECT_EQ(named, std::vector{topic.id});
    EXPECT_FALSE(shared.ready.has_any(Reader::scheduler) || shared.ready.has_any(Reader::multicast));
    EXPECT_TRUE(shared.ready.has_any(Reader::subscriptions));
}

// Guards R19.
TEST_F(ActivityTest, AQuietTopicStaysActiveAndIsAnnouncedAtItsNextMessage) {
    std::deque<dataplane::LargeBuffer> logs;
    std::vector<Topic*> all;
    for (int i = 0; i < 5; ++i) {
        EXPECT_FALSE(node.agenda.is_due(Task::quiet_topics, now));
        all.push_back(&side.add(now, std::to_string(i), {.shape = kShape, .hold_for = {}},
                                logs.emplace_back(kShape.bytes()).bytes(), 7));
        ASSERT_EQ(send(*all.back()), Refusal::none);
    }
    ASSERT_TRUE(node.agenda.is_due(Task::quiet_topics, now));
    side.activity.find_quiet(now);
    ASSERT_EQ(send(*all[0]), Refusal::none);
    const dataplane::topics::LogView& quiet = all[1]->writer.view();
    const std::uint32_t activity = quiet.activity();
    side.activity.find_quiet(now + Duration::us(50));
    EXPECT_TRUE(all[0]->writer.view().is_polled());
    EXPECT_FALSE(quiet.is_polled());
    EXPECT_EQ(quiet.activity(), activity);
    const dataplane::topics::ActivityReader reader(ring);
    ASSERT_EQ(send(*all[1]), Refusal::none);
    EXPECT_TRUE(quiet.is_polled() && reader.has_news());
}

TEST_F(ActivityTest, RetiresManyTopicsOverSeveralPollsButNotOneThatHasGotAMessage) {
    const std::vector<Topic*> all = add_active(130);
    EXPECT_EQ(side.activity.serve(now), Time());
    EXPECT_FALSE(all[127]->gate.is_active());
    ASSERT_EQ(send(*all[128]), Refusal::none);
    EXPECT_EQ(side.activity.serve(now), now + Duration::ms(100));
    EXPECT_TRUE(all[128]->gate.is_active());
    EXPECT_FALSE(all[129]->gate.is_active());
}

TEST_F(ActivityTest, LooksAtAllNewlyActiveTopicsInTheNextPoll) {
    const auto awaits_mark = [](const Topic* topic) { return !topic->gate.skips_activation(); };
    EXPECT_TRUE(std::ranges::all_of(add_active(500), awaits_mark));
}

TEST_F(ActivityTest, SpreadsALaterLookAtManyTopicsOverSeveralPolls) {
    const std::vector<Topic*> all = add_active(500);
    std::ranges::for_each(all, [this](Topic* topic) { EXPECT_EQ(send(*topic), Refusal::none); });
    side.activity.retire(*all[0]);
    EXPECT_EQ(side.activity.serve(now), Time());
    side.activity.retire(*all[499]);
    side.activity.check_invariants();
    EXPECT_EQ(side.activity.serve(now), Time());
    EXPECT_GT(side.activity.serve(now), now);
    side.activity.check_invariants();
    EXPECT_EQ(std::ranges::count_if(all, [](const Topic* topic) { return topic->gate.is_active(); }), 498);

    now = now + Duration::ms(100);
    while (side.activity.serve(now) == Time()) {
    }
    EXPECT_TRUE(std::ranges::none_of(all, [](const Topic* topic) { return topic->gate.is_active(); }));
}

}  // namespace
}  // namespace bowline::topics::test
