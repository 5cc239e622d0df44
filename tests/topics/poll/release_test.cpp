// Freeing feeds, and the indexes of peers. Guards R49.
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "topics/calls/publisher_calls.hpp"
#include "topics/calls/subscriber_calls.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::topics {
namespace {

class Releasing : public testing::Test {
protected:
    using Kind = Item::Kind;

    void SetUp() override {
        node.manager.context().guard.hooks.log = [this](protocol::LogLevel /*level*/, std::string_view line) {
            log += line;
        };
        id = node.manager.subscribe(node.now, {.pattern = "md.*", .from_first = true, .positions = {}});
        meet("peer", 1);
    }
    void meet(std::string_view name, std::uint64_t incarnation) {
        node.peer_name = name;
        node.associate(incarnation);
        node.poll();
        node.sent_kinds.clear();
        node.receive(HelloFrame{.features = protocol::topics::kHelloSymbols});
        node.poll();
    }
    std::vector<Item> offer(std::string_view name, std::uint64_t epoch, TopicId topic = 0) {
        node.receive(OfferFrame{.topic = topic, .epoch = epoch, .name = name});
        return node.poll();
    }
    /// Starts topic 0 with that message.
    void start(std::uint64_t number) {
        static constexpr std::array kRecord = {protocol::topics::RecordWord::of(0, false).value};
        node.receive(StartFrame{.serial = feeds.feed_of(0, 0)->position.serial(), .first = number});
        node.receive(RecordsFrame{.number = number, .bytes = std::as_bytes(std::span(kRecord))});
    }
    std::vector<Item> end(std::uint64_t epoch, std::uint64_t next) {
        node.receive(EndFrame{.flags = protocol::topics::kEndGone, .epoch = epoch, .end = next});
        std::vector<Item> items = node.poll();
        pass(Duration::ms(200));
        return items;
    }
    void pass(Duration time) {
        node.now = node.now + time;
        node.poll();
    }
    bool is_released() {
        bool is_done = false;
        for (int tries = 0; tries < 3 && !is_done; ++tries) {
            is_done = node.manager.release_peer(0);
            node.poll();
        }
        return is_done;
    }
    void read_and_lose_peer() {
        offer("md.a", 7);
        start(1);
        node.worker.toggle_liveness(0);
        node.send();
        EXPECT_FALSE(node.manager.release_peer(0));
        EXPECT_EQ(node.poll().size(), 2U);
        ASSERT_TRUE(is_released());
        EXPECT_EQ(feeds.size(), 0U);
    }
    Topic& lose_subscriber(bool holds) {
        Topic& topic = node.publish(holds);
        node.receive(OpenFrame{.serial = 5, .from = 1});
        node.poll();
        node.worker.toggle_liveness(0);
        node.poll();
        return topic;
    }
    [[nodiscard]] bool has_sent(FrameKind kind) const { return std::ranges::count(node.sent_kinds, kind) != 0; }

    test::LoneManager node;
    FeedTable& feeds = node.manager.subscribing().feeds;
    SubscriberCalls calls{node.manager};
    std::uint64_t id = 0;
    std::string log;
};

TEST_F(Releasing, APositionStaysWithItsNameAndNotWithTheIndex) {
    read_and_lose_peer();
    meet("other", 2);
    offer("md.a", 7);
    EXPECT_EQ(feeds.feed_of(0, 0)->opening.from(), 1U);
    node.worker.toggle_liveness(0);
    ASSERT_TRUE(is_released());
    EXPECT_EQ(calls.positions(id).back().publisher, "peer");
    meet("peer", 1);
    offer("md.a", 7);
    EXPECT_EQ(feeds.feed_of(0, 0)->opening.from(), 2U);
}

TEST_F(Releasing, ATopicThatHasEndedMeanwhileIsReported) {
    read_and_lose_peer();
    meet("peer", 1);
    const std::vector<Item> items = end(7, 10);
    ASSERT_EQ(items.size(), 2U) << "its start has been told already";
    EXPECT_TRUE(items[0].kind == Kind::gap && items[0].number == 2 && items[0].second == 9);
    EXPECT_EQ(items[1].kind, Kind::ended);
}

TEST_F(Releasing, ADroppedPositionIsReportedAndRepeatsNothing) {
    feeds.limits.positions = 0;
    read_and_lose_peer();
    EXPECT_NE(log.find("'md.a' of 'peer': this node forgets that it has read up to message 1"), std::string::npos);
    meet("peer", 1);
    offer("md.a", 7);
    EXPECT_EQ(feeds.feed_of(0, 0)->opening.from(), protocol::topics::kFromNow);
    start(5);
    const Item gap = node.poll().at(1);
    EXPECT_TRUE(gap.kind == Kind::gap && gap.number == 1 && gap.second == 4);
}

TEST_F(Releasing, AFarewellAloneLeavesThePosition) {
    feeds.limits.final_positions = 0;
    offer("md.a", 7);
    start(1);
    node.poll();
    node.worker.hear_farewell(0);
    ASSERT_TRUE(is_released());
    EXPECT_EQ(calls.positions(id).size(), 1U);
    meet("peer", 1);
    offer("md.a", 7);
    EXPECT_EQ(feeds.feed_of(0, 0)->opening.from(), 2U);
}

TEST_F(Releasing, AStoppedPublishersPositionIsDroppedSilently) {
    feeds.limits = {.final_positions = 0, .positions = 0};
    offer("md.a", 7);
    start(1);
    node.receive(AskFrame{.end = 2});
    node.poll();
    node.worker.hear_farewell(0);
    ASSERT_TRUE(is_released());
    EXPECT_TRUE(calls.positions(id).empty());
    EXPECT_EQ(log, "");
    meet("peer", 2);
    offer("md.a", 9);
    EXPECT_EQ(feeds.feed_of(0, 0)->opening.from(), 1U) << "the next process is read whole";
}

TEST_F(Releasing, ASharedLogIsReadToItsEndAfterAStopAndThenFreed) {
    feeds.limits.idle_feeds = 0;
    const dataplane::LargeBuffer memory(test::LoneManager::kShape.bytes());
    dataplane::topics::TopicWriter writer(memory.bytes(), test::LoneManager::kShape, 7);
    const dataplane::topics::ActivityRing activity_ring{};
    node.shared = SharedLog{writer.view(), &activity_ring, nullptr};
    offer("md.a", 7);
    node.receive(StartFrame{.serial = feeds.feed_of(0, 0)->position.serial(), .first = 1});
    node.poll();
    writer.commit(protocol::topics::RecordWord::of(0, false));
    node.worker.hear_farewell(0);
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 1U);
    EXPECT_TRUE(items[0].is_message());
    pass(Duration::s(1));
    EXPECT_EQ(feeds.size(), 0U);
    EXPECT_EQ(calls.positions(id).at(0).next, 2U);
}

TEST_F(Releasing, APeerIsKeptOutUntilItsOpenIsAnswered) {
    Topic& topic = node.publish(false);
    topic.peers.kept_out.insert(0);
    node.now = node.now + Duration::ms(10);
    const PublisherCalls publisher(node.manager);
    ASSERT_EQ(publisher.make_room(topic, 0, std::nullopt), Refusal::none);
    ASSERT_EQ(publisher.commit(topic, 0, std::nullopt, 0), 1U);
    pass(Duration::ms(10));
    pass(Duration::ms(10));
    const auto open_from_now = [&](bool may_repeat) {
        node.receive(OpenFrame{.serial = 5,
                               .from = protocol::topics::kFromBirth,
                               .offer_epoch = topic.epoch,
                               .timing = protocol::topics::OpenTiming(),
                               .may_repeat = may_repeat});
        node.poll();
    };
    open_from_now(true);
    ASSERT_TRUE(has_sent(FrameKind::age));
    EXPECT_TRUE(topic.peers.kept_out.contains(0));
    open_from_now(false);
    EXPECT_TRUE(topic.peers.kept_out.empty());
}

TEST_F(Releasing, AReturningPublisherHearsOfACancel) {
    read_and_lose_peer();
    node.manager.cancel(id);
    meet("peer", 1);
    offer("md.a", 7);
    EXPECT_TRUE(has_sent(FrameKind::close));
}

TEST_F(Releasing, OnlyTheReturningSubscriberIsToldOfAnEnd) {
    Topic& topic = lose_subscriber(false);
    ASSERT_TRUE(is_released());
    EXPECT_TRUE(topic.subscribers.empty());
    node.manager.publishing().table.close(topic);
    pass(Duration::s(2));
    meet("other", 2);
    EXPECT_FALSE(has_sent(FrameKind::end));
    node.worker.toggle_liveness(0);
    ASSERT_TRUE(is_released());
    meet("peer", 1);
    EXPECT_TRUE(has_sent(FrameKind::end));
}

TEST_F(Releasing, AnotherPeerAtTheIndexInheritsNoDenial) {
    const Topic& topic = lose_subscriber(false);
    ASSERT_TRUE(is_released());
    node.manager.set_permissions(protocol::topics::Permissions({{"own", {"self"}, {"self"}}}));
    meet("peer", 1);
    EXPECT_TRUE(topic.peers.kept_out.contains(0));
    node.worker.toggle_liveness(0);
    ASSERT_TRUE(is_released());
    meet("other", 2);
    EXPECT_TRUE(topic.peers.kept_out.empty());
}

TEST_F(Releasing, AFreedFeedIsDeniedFromItsPosition) {
    read_and_lose_peer();
    meet("peer", 1);
    const auto withdraw = [this](std::uint64_t epoch) {
        node.receive(WithdrawnFrame{.epoch = epoch, .denial = Denial::subscriber});
        return node.poll();
    };
    EXPECT_TRUE(withdraw(0).empty()) << "a release up to 0.5.0 names no epoch";
    const Item denial = withdraw(7).at(0);
    EXPECT_TRUE(denial.kind == Kind::subscription_denied && denial.number == 2);
    EXPECT_EQ(calls.text_of(calls.name_id_of(denial)), "md.a");
    pass(Duration::s(1));
    EXPECT_TRUE(withdraw(7).empty());
}

TEST_F(Releasing, AnEndedFeedLeavesTheFiguresAtTheFarewell) {
    offer("md.a", 7);
    start(1);
    node.receive(EndFrame{.epoch = 7, .end = 2});
    EXPECT_EQ(node.poll().back().kind, Kind::ended);
    EXPECT_EQ(figures_of(node.manager).feeds.size(), 1U);
    node.worker.hear_farewell(0);
    node.poll();
    EXPECT_EQ(feeds.size(), 1U) << "it has not been freed yet";
    EXPECT_TRUE(figures_of(node.manager).feeds.empty());
}

TEST_F(Releasing, APositionThatIsStoredBeforeTheNewStartCounts) {
    node.manager.subscribing().progress.hold_until_stored(id);
    offer("md.a", 7);
    start(1);
    node.poll();
    feeds.feed_of(0, 0)->values.begin(true);
    node.worker.toggle_liveness(0);
    ASSERT_TRUE(is_released());
    meet("peer", 1);
    offer("md.a", 7);
    Feed& feed = *feeds.feed_of(0, 0);
    ASSERT_FALSE(feed.has_started()) << "it is still owed its initial values";
    EXPECT_FALSE(calls.mark_stored(id, {"peer", "md.a", 7, 3}));
    EXPECT_TRUE(calls.mark_stored(id, {"peer", "md.a", 7, 2}));
    EXPECT_EQ(feed.position.stored(), 1U);
}

TEST_F(Releasing, AHolderKeepsItsIndexUntilItsHoldExpires) {
    const Topic& topic = lose_subscriber(true);
    EXPECT_FALSE(is_released());
    pass(topic.settings.hold_limit);
    EXPECT_TRUE(is_released());
}

TEST_F(Releasing, ANumberIsReadAgainThoughItsEndWasForgotten) {
    offer("md.a", 7);
    start(1);
    node.poll();
    meet("peer", 1);
    offer("md.b", 9);
    EXPECT_EQ(feeds.feed_of(0, 0)->name, "md.b");
    EXPECT_NE(log.find("any messages from 2 on are lost"), std::string::npos);
}

TEST_F(Releasing, TheLimitCountsOnlyLiveFeeds) {
    feeds.limits = {.feeds = 1, .final_positions = 2};
    for (std::uint64_t day = 1; day != 10; ++day) {
        ASSERT_TRUE(offer("md." + std::to_string(day), day).empty());
        start(1);
        ASSERT_EQ(end(day, 2).size(), 3U);
    }
    EXPECT_EQ(calls.positions(id).size(), 2U);
    offer("md.a", 11);
    const Item refusal = offer("md.b", 13, 1).at(0);
    EXPECT_TRUE(refusal.kind == Kind::refused && refusal.number == 1 && refusal.second == 1);
    EXPECT_EQ(calls.text_of(calls.name_id_of(refusal)), "md.b");
    EXPECT_TRUE(has_sent(FrameKind::close));
    end(11, 1);
    EXPECT_NE(feeds.feed_of(0, 1), nullptr);
}

TEST_F(Releasing, AReplicatedTopicCountsUntilItsSubscriptionIsCancelled) {
    feeds.limits = {.feeds = 1};
    Subscribing& side = node.manager.subscribing();
    side.replicas.expect("md.orders");
    node.poll();
    EXPECT_TRUE(feeds.is_full());
    side.cancel(id);
    node.poll();
    node.poll();
    EXPECT_EQ(feeds.size(), 0U);
    EXPECT_EQ(feeds.find_replicated("md.orders"), nullptr);
}

TEST_F(Releasing, APublisherLogsItsSubscribersLimit) {
    node.publish(false);
    node.receive(CloseFrame{.feeds_max = 65'536});
    node.poll();
    EXPECT_NE(log.find("'own' is not read by 'peer', because that node reads 65536 topics"), std::string::npos);
}

TEST_F(Releasing, ANameIsKeptOnceAndNeverMoves) {
    NameTable& names = node.manager.context().names;
    const auto name_of = [](std::size_t i) { return std::to_string(i) + std::string(i % 124, 'x'); };
    std::vector<std::string_view> kept(2000);
    for (std::size_t i = 0; i != kept.size(); ++i) {
        kept[i] = names.text(names.add(name_of(i)));
    }
    for (std::size_t i = 0; i != kept.size(); ++i) {
        ASSERT_TRUE(kept[i] == name_of(i) && names.text(names.add(name_of(i))).data() == kept[i].data());
    }
}

}  // namespace
}  // namespace bowline::topics
