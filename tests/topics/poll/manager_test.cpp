#include "topics/poll/manager.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline::topics {
namespace {

using protocol::topics::RecordWord;
using test::encoded;

std::span<const std::byte> name_bytes(std::string_view text) { return std::as_bytes(std::span(text)); }

constexpr std::array kEmptyRecord = {RecordWord::of(0, false).value};

/// It reads the peer's topic 0, "md", from number 1.
class ManagerTest : public testing::Test {
protected:
    void SetUp() override {
        node.poll();
        node.manager.subscribe(node.now, {.pattern = "md", .positions = {}});
        node.receive(HelloFrame{});
        node.receive(OfferFrame{.epoch = 7, .name = "md"});
        node.poll();
        node.receive(StartFrame{.serial = node.manager.subscribing().feeds.all().at(0).position.serial(), .first = 1});
        ASSERT_EQ(node.poll().size(), 1U);
    }
    void receive_message(std::uint64_t number) {
        node.receive(RecordsFrame{.number = number, .bytes = std::as_bytes(std::span(kEmptyRecord))});
    }
    /// The process with this epoch takes the peer's name, and starts "md" at 1. Returns the number that was asked for.
    std::uint64_t meet_process(std::uint64_t epoch, std::uint8_t offer_flags = 0) {
        node.associate(epoch);
        node.poll();
        node.receive(OfferFrame{
            .epoch = epoch, .name = "md", .is_journaled = (offer_flags & protocol::topics::kOfferJournaled) != 0});
        node.poll();
        const Feed& feed = node.manager.subscribing().feeds.all().at(0);
        node.receive(StartFrame{.serial = feed.position.serial(), .first = 1});
        return feed.opening.from();
    }
    /// Returns how many messages the topic took.
    int fill(Topic& topic) {
        int taken = 0;
        for (; node.manager.publishing().writer.make_room(topic, 1000, {}) == Refusal::none; ++taken) {
            node.manager.publishing().writer.commit(topic, 1000, {});
        }
        return taken;
    }

    test::LoneManager node;
};

TEST_F(ManagerTest, CountsBadFramesAndGoesOn) {
    node.publish(false);
    constexpr std::array kCutRecord = {RecordWord::of(8, false).value};
    const std::vector<test::EncodedFrame> frames = {
        encoded(OfferFrame{.topic = 1, .name = "a..b"}),
        encoded(OfferFrame{.topic = 0, .epoch = 8, .name = "md"}),
        encoded(OfferFrame{.topic = 1, .epoch = 7, .name = "md"}),
        encoded(RecordsFrame{.number = 1, .bytes = std::as_bytes(std::span(kCutRecord))}),
        encoded(RecordsFrame{.number = protocol::topics::kNumberLimit}),
        encoded(PartFrame{.number = 1, .record_size = 2, .bytes = name_bytes("long")}),
        encoded(PartFrame{.number = 1, .record_size = UINT32_MAX}),
        encoded(OpenFrame{.topic = 1}),
        encoded(ProgressFrame{.handled = 1}),
        encoded(CloseFrame{.topic = 1})};
    std::uint64_t malformed = 0;
    for (const test::EncodedFrame& frame : frames) {
        node.receive(frame.frame());
        EXPECT_TRUE(node.poll().empty()) << malformed;
        EXPECT_EQ(node.manager.mailboxes().malformed(), ++malformed);
    }
    node.receive(Frame{{.kind = static_cast<FrameKind>(99)}, name_bytes("of a later version")});
    receive_message(1);
    EXPECT_EQ(node.poll().size(), 1U);
    EXPECT_EQ(node.manager.mailboxes().malformed(), malformed);
}

// Guards R15.
TEST_F(ManagerTest, HandsOutEachNumberOnceWhateverComes) {
    for (const std::uint64_t number : {1U, 1U, 4U, 2U}) {
        receive_message(number);
    }
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 3U);
    EXPECT_EQ(items[1].kind, Item::Kind::gap);
    EXPECT_EQ(items[1].number, 2U);
    EXPECT_EQ(items[1].second, 3U);
    EXPECT_EQ(items[2].number, 4U);
}

TEST(TopicPackets, ExceedTheMtuOnlyForANeighbourWhoseWindowShowsThatItTakesThem) {
    constexpr std::size_t kDeviceBytes = 640;
    for (const bool is_old : {true, false}) {
        test::LoneManager node(std::nullopt, kDeviceBytes);
        node.window = is_old ? 128 : 256;
        node.poll();
        Topic& topic = node.publish(false);
        node.receive(HelloFrame{});
        node.receive(OpenFrame{.serial = 1, .from = 1});
        node.poll();
        ASSERT_EQ(node.manager.publishing().writer.make_room(topic, 1000, {}), Refusal::none);
        node.manager.publishing().writer.commit(topic, 1000, {});
        node.poll();
        EXPECT_GT(node.longest_sent, kDeviceBytes / 2);
        EXPECT_EQ(node.longest_sent <= kDeviceBytes, is_old);
    }
}

/// A worker whose two peers share 16 packets. The test takes the place of the topic manager.
class TopicBudget : public testing::Test {
protected:
    void SetUp() override {
        for (PeerIndex peer = 0; peer < 2; ++peer) {
            worker.associate(now, peer, 1);
            ASSERT_NE(shared_state.open_mailbox(peer), nullptr);
        }
        send();
    }
    /// The peer sends 32 packets, whatever its window is. Returns how many the worker has kept.
    std::uint64_t flood_from(PeerIndex peer) {
        namespace wire = protocol::wire;
        const std::uint64_t before = shared_state.mailbox(peer)->published();
        std::array<std::byte, wire::kHeaderBytes + protocol::topics::kFrameHeaderBytes> packet{};
        for (std::uint64_t seqno = before + 1; seqno <= before + 32; ++seqno) {
            wire::encode({.type = wire::Type::topic_data,
                          .flags = wire::kFlagAck | wire::kFlagEcho,
                          .seqno = static_cast<std::uint32_t>(seqno),
                          .cum_ack = 1},
                         packet.data());
            worker.receive(now, peer, packet);
            send();
        }
        return shared_state.mailbox(peer)->published() - before;
    }
    void read_all_of(PeerIndex peer) {
        shared_state.mailbox(peer)->release(shared_state.mailbox(peer)->published());
        shared_state.ring_worker(peer);
        send();
    }
    void send() {
        worker.send(now, [this](PeerIndex peer, std::span<const std::byte> packet) {
            windows.at(peer) = protocol::wire::load_header(packet.data()).window;
        });
        scheduler.check_invariants();
    }

    protocol::Time now = protocol::Time() + protocol::Duration::s(1);
    std::array<int, 2> windows{-1, -1};  ///< as last advertised
    dataplane::topics::ActivityRing activity_ring{};
    dataplane::topics::SharedState shared_state{dataplane::Spread(1, 2), test::TopicWorker::kPacketBytes,
                                                activity_ring};
    dataplane::topics::TopicScheduler scheduler{shared_state, 0, test::TopicWorker::settings()};
    test::TopicWorker worker{scheduler, shared_state.spread, 0, 8};
};

TEST_F(TopicBudget, LeavesRoomForAnotherPeerWhileAPublisherIsUnread) {
    EXPECT_EQ(flood_from(0), 12U);
    EXPECT_EQ(windows[0], 0);
    for (int round = 0; round < 3; ++round) {
        EXPECT_EQ(flood_from(1), 2U);
        read_all_of(1);
        EXPECT_EQ(windows[1], 2);
        EXPECT_EQ(flood_from(0), 0U);
    }
    read_all_of(0);
    EXPECT_EQ(windows[0], 12);
}

TEST_F(ManagerTest, DropsAPacketFromBeforeTheSeqnosWrapped) {
    const auto is_admitted = [&](std::uint64_t number, std::int64_t sent_s) {
        node.timestamp = protocol::wire_timestamp(protocol::Time() + protocol::Duration::s(sent_s));
        receive_message(number);
        return !node.poll().empty();
    };
    EXPECT_TRUE(is_admitted(1, 60));
    EXPECT_TRUE(is_admitted(2, 51));  // it has only been overtaken
    EXPECT_FALSE(is_admitted(3, 49));
    --node.seqno;
    EXPECT_TRUE(is_admitted(3, 60));
    // After a silence of more than half their range, a fresh timestamp looks old.
    node.now = node.now + protocol::Duration::s(600);
    EXPECT_TRUE(is_admitted(4, 660));
    EXPECT_EQ(node.worker.figures().topic_receive.counters.too_old, 1U);
}

// Guards R23.
TEST_F(ManagerTest, TellsOfARollbackThatAnOlderPublisherDoesNotFlag) {
    node.manager.subscribe(node.now, {.pattern = "orders", .positions = {{"peer", "orders", 5, 201}}});
    node.receive(OfferFrame{.topic = 1, .epoch = 9, .name = "orders", .is_journaled = true});
    node.poll();
    node.receive(
        StartFrame{.topic = 1, .serial = node.manager.subscribing().feeds.all().at(1).position.serial(), .first = 1});
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 2U);
    EXPECT_EQ(items[0].kind, Item::Kind::rewound);
    EXPECT_EQ(items[0].second, 200U);
}

// Guards R15.
TEST_F(ManagerTest, ResumesWithinARunAfterTheLastMessageThatWasHandled) {
    const std::uint32_t plain = RecordWord::of(4, false).value;
    const std::uint32_t keyed = RecordWord::of(4, true).value;
    const std::array records = {plain, 1U, plain, 2U, keyed, 30U, 0U, 3U, keyed, 40U, 0U, 4U, plain, 5U};
    receive_message(1);
    node.poll();
    node.receive(RecordsFrame{.number = 1, .bytes = std::as_bytes(std::span(records))});
    for (std::uint64_t next = 2; next <= 5; ++next) {
        const std::span<const Item> items = node.manager.collect(node.now, 2);
        ASSERT_EQ(items.size(), next == 5 ? 1U : 2U);
        for (std::uint64_t number = next; const Item& item : items) {
            EXPECT_EQ(item.number, number);
            EXPECT_EQ(protocol::wire::load_le32(item.bytes), number);
            EXPECT_EQ(item.second, number == 3 || number == 4 ? 10 * number : 0);
            ++number;
        }
        node.manager.confirm(node.now, 1);
        EXPECT_EQ(node.manager.subscribing().feeds.all().at(0).progress.handled(), next);
    }
    EXPECT_FALSE(node.manager.has_items());
}

TEST_F(ManagerTest, KeepsALoneMessageUntilItIsHandled) {
    receive_message(1);
    for (const std::size_t handled : {0U, 1U}) {
        ASSERT_EQ(node.manager.collect(node.now, 8).size(), 1U);
        node.manager.confirm(node.now, handled);
        EXPECT_EQ(node.manager.subscribing().feeds.all().at(0).progress.handled(), handled);
        EXPECT_EQ(node.shared_state.mailbox(0)->published() - node.shared_state.mailbox(0)->consumed(), 1 - handled);
    }
    EXPECT_FALSE(node.manager.has_items());
}

TEST_F(ManagerTest, CancelsWhenALoneMessageIsConfirmed) {
    receive_message(1);
    ASSERT_EQ(node.manager.collect(node.now, 8).size(), 1U);
    node.manager.cancel(node.manager.subscribing().feeds.all().at(0).subscription());
    node.manager.confirm(node.now, 1);
    EXPECT_TRUE(node.manager.subscribing().subscriptions.all().empty());
}

TEST_F(ManagerTest, NoticesANewStreamBehindALoneMessage) {
    receive_message(1);
    meet_process(8);
    EXPECT_EQ(node.manager.subscribing().feeds.all().at(0).epoch(), 8U);
}

// Guards R23.
TEST_F(ManagerTest, KeepsItsPositionUntilARollbackWithinTheEpochIsHandled) {
    const Feed& feed = node.manager.subscribing().feeds.all().at(0);
    const auto next = [&] { return node.manager.subscribing().progress.positions(feed.subscription()).at(0).next; };
    receive_message(5);
    node.poll();
    node.associate(2);
    node.poll();
    node.receive(OfferFrame{.epoch = 7, .name = "md", .is_journaled = true});
    node.receive(StartFrame{.serial = feed.position.serial(), .first = 3, .is_rewound = true});
    ASSERT_EQ(node.manager.collect(node.now, SIZE_MAX).size(), 2U);
    EXPECT_EQ(next(), 6U);
    node.manager.confirm(node.now, 1);
    EXPECT_EQ(next(), 3U);
}

// Guards R23.
TEST_F(ManagerTest, AsksAReturningPublisherForTheMessagesThatWereRolledBack) {
    receive_message(1);
    node.poll();
    meet_process(8, protocol::topics::kOfferJournaled);
    ASSERT_EQ(node.poll().at(0).kind, Item::Kind::rewound);
    EXPECT_EQ(meet_process(7), 1U);
}

// Guards R15.
TEST_F(ManagerTest, UsesAStoredPositionWhenItsPublisherReturns) {
    node.manager.cancel(node.manager.subscribing().feeds.all().at(0).subscription());
    node.manager.subscribe(node.now, {.pattern = "md", .positions = {{"peer", "md", 5, 201}}});
    EXPECT_EQ(meet_process(8), 1U);
    ASSERT_EQ(node.poll().at(0).kind, Item::Kind::started);
    EXPECT_EQ(meet_process(5), 201U);
}

TEST_F(ManagerTest, ReadsANameOnceThatIsOfferedUnderTwoNumbers) {
    node.receive(OfferFrame{.topic = 1, .epoch = 8, .name = "twice"});
    node.receive(OfferFrame{.topic = 2, .epoch = 9, .name = "twice"});
    node.poll();
    node.manager.subscribe(node.now, {.pattern = "twice", .positions = {}});
    EXPECT_EQ(node.manager.subscribing().feeds.all().at(1).epoch(), 8U);
}

// Guards R16.
// Guards R15.
TEST_F(ManagerTest, ReadsAYoungTopicWholeThoughThePollsTimeIsOld) {
    const protocol::Time present = node.now + protocol::Duration::s(1);
    node.manager.set_clock(ExactClock([present] { return present; }));
    node.manager.subscribe(present - protocol::Duration::ms(2), {.pattern = "young", .positions = {}});
    node.receive(OfferFrame{.topic = 1, .epoch = 8, .age_ns = 1'000'000, .name = "young"});
    node.poll();
    EXPECT_EQ(node.manager.subscribing().feeds.all().at(1).opening.from(), 1U);
}

// Guards R17.
TEST_F(ManagerTest, TimesAHoldFromThePresentThoughThePollsTimeIsOld) {
    Topic& topic = node.publish(true);
    const protocol::Time present = node.now + topic.settings.hold_limit * 2;
    node.manager.set_clock(ExactClock([present] { return present; }));
    node.receive(OpenFrame{.serial = 1, .from = 1});
    node.poll();
    fill(topic);
    node.poll();
    node.now = present;
    EXPECT_TRUE(node.poll().empty());
    node.now = present + topic.settings.hold_limit;
    EXPECT_EQ(node.poll().at(0).kind, Item::Kind::hold_expired);
}

TEST_F(ManagerTest, ProgressCreatesNoSubscriber) {
    Topic& topic = node.publish(true);
    node.receive(ProgressFrame{.serial = 1});
    EXPECT_TRUE(node.poll().empty());
    EXPECT_TRUE(topic.subscribers.empty());
}

// Guards R17.
TEST_F(ManagerTest, HearsAHolderWhileItemsAreLeftUnread) {
    Topic& topic = node.publish(true);
    node.receive(OpenFrame{.serial = 1, .from = 1, .shares_log = true});
    static_cast<void>(node.manager.collect(node.now, 0));
    node.manager.confirm(node.now, 0);
    ASSERT_TRUE(node.manager.has_items());  // that it has joined
    EXPECT_EQ(fill(topic), 64);
    for (std::uint64_t handled = 1; handled <= std::uint64_t{2} * test::TopicWorker::kWindow; ++handled) {
        node.receive(ProgressFrame{.serial = 1, .handled = handled});
        static_cast<void>(node.manager.collect(node.now, 0));
        node.manager.confirm(node.now, 0);
        ASSERT_EQ(fill(topic), 1) << handled;
    }
}

TEST_F(ManagerTest, TakesAListOfEpochsOnlyInOrderAndWellFormed) {
    node.manager.subscribing().opener.ask_for_epochs();
    node.associate(2);
    node.poll();
    node.receive(OfferFrame{.epoch = 8, .name = "md", .is_journaled = true});
    node.poll();
    const Feed& feed = node.manager.subscribing().feeds.all().at(0);
    const auto receive = [&](std::uint64_t before, const std::vector<std::uint64_t>& words) {
        node.receive(EpochsFrame{.serial = feed.position.serial(), .offset = before, .entries = Words(words)});
        node.poll();
    };
    receive(0, {7, 1});
    receive(2, {8, 5});
    receive(1, {8});
    receive(1, {8, 0});
    receive(1, {8, UINT64_MAX});
    EXPECT_EQ(node.manager.mailboxes().malformed(), 4U);
    receive(1, {8, 9});
    ASSERT_EQ(feed.epochs.list().size(), 2U);
    EXPECT_EQ(feed.epochs.list()[1].first, 9U);
}

TEST_F(ManagerTest, AsksForPacketsWhenASharedLogHoldsRubbish) {
    const dataplane::LargeBuffer memory(test::LoneManager::kShape.bytes());
    dataplane::topics::TopicWriter writer(memory.bytes(), test::LoneManager::kShape, 7);
    const dataplane::topics::ActivityRing activity_ring{};
    node.shared = SharedLog{writer.view(), &activity_ring, nullptr};
    writer.commit(RecordWord::of(0, false));
    writer.commit(RecordWord{0x1800'0000});
    const Feed& feed = node.manager.subscribing().feeds.all().at(0);
    node.associate(1);
    node.poll();
    node.receive(OfferFrame{.epoch = 7, .name = "md"});
    node.receive(StartFrame{.serial = feed.position.serial(), .first = 1});
    EXPECT_EQ(node.poll().size(), 1U);
    EXPECT_FALSE(feed.log.is_shared());
    node.receive(StartFrame{.serial = feed.position.serial(), .first = 2});
    receive_message(2);
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 1U);
    EXPECT_EQ(items[0].number, 2U);
}

/// It reads "md" from a shared log, and has just collected message 1 by itself.
class LoneInSharedLog : public ManagerTest {
protected:
    void SetUp() override {
        ManagerTest::SetUp();
        writer.begin_segment();
        writer.activate(activity_ring, 0);
        node.shared = SharedLog{writer.view(), &activity_ring, nullptr};
        node.associate(1);
        node.poll();
        node.receive(OfferFrame{.epoch = 7, .name = "md"});
        node.receive(StartFrame{.serial = feed().position.serial(), .first = 1});
        node.poll();
        collect_lone(RecordWord::of(5, false));
    }
    void TearDown() override { node.manager.check_invariants(); }

    const Feed& feed() { return node.manager.subscribing().feeds.all().at(0); }
    void collect_lone(RecordWord word) {
        const std::uint64_t number = writer.commit(word);
        std::vector<Item> items;
        ASSERT_TRUE(node.manager.is_up_to_date() && node.manager.has_only_logs(node.now));
        ASSERT_TRUE(node.manager.collect_lone([&](const Item& message) { items.push_back(message); }));
        ASSERT_EQ(items.size(), 1U);
        EXPECT_EQ(items[0].number, number);
        EXPECT_EQ(items[0].size, word.length());
        EXPECT_EQ(items[0].kind, word.is_keyed() ? Item::Kind::keyed_message : Item::Kind::message);
        EXPECT_EQ(node.manager.collected(0).label, feed().label);
        node.manager.check_invariants();
    }

    const dataplane::LargeBuffer memory{test::LoneManager::kShape.bytes()};
    dataplane::topics::TopicWriter writer{memory.bytes(), test::LoneManager::kShape, 7};
    dataplane::topics::ActivityRing activity_ring{};
};

TEST_F(LoneInSharedLog, CountsAsHandledOnlyOnceItIsConfirmed) {
    std::uint64_t handled = 0;
    for (const RecordWord word : {RecordWord::of(0, false), RecordWord::of(255, false), RecordWord::of(256, false),
                                  RecordWord::of(3, true), RecordWord::of(3, false, true)}) {
        EXPECT_EQ(feed().progress.handled(), handled);
        node.manager.confirm(node.now, 1);
        EXPECT_EQ(feed().progress.handled(), ++handled);
        EXPECT_TRUE(node.poll().empty());
        collect_lone(word);
    }
}

TEST_F(LoneInSharedLog, ComesAgainIfItWasNotHandedOut) {
    node.manager.confirm(node.now, 0);
    EXPECT_EQ(feed().progress.handled(), 0U);
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 1U);
    EXPECT_EQ(items[0].number, 1U);
}

TEST_F(LoneInSharedLog, IsHandledOnceIfItsHandlerSubscribes) {
    node.manager.subscribe(node.now, {.pattern = "other", .positions = {}});
    EXPECT_EQ(node.manager.collected(0).label, feed().label);
    node.manager.confirm(node.now, 1);
    EXPECT_EQ(feed().progress.handled(), 1U);
    EXPECT_TRUE(node.poll().empty());
}

// Guards R29.
TEST_F(LoneInSharedLog, IsTheLastIfItsHandlerForbidsItsPublisher) {
    node.manager.set_permissions(Permissions({{"md", {}, {"self"}}}));
    node.manager.apply_permissions(node.now);
    EXPECT_EQ(node.manager.collected(0).first_message().size, 5U);
    writer.commit(RecordWord::of(6, false));
    node.manager.confirm(node.now, 1);
    EXPECT_EQ(feed().progress.handled(), 1U);
    const std::vector<Item> items = node.poll();
    ASSERT_EQ(items.size(), 1U);
    EXPECT_EQ(items[0].kind, Item::Kind::publisher_denied);
    EXPECT_EQ(items[0].number, 2U);
    EXPECT_FALSE(feed().log.is_shared());
}

TEST_F(LoneInSharedLog, KeepsItsFeedUntilItsHandlerHasEnded) {
    node.manager.cancel(feed().subscription());
    EXPECT_EQ(feed().state(), Feed::State::open);
    node.manager.confirm(node.now, 1);
    EXPECT_TRUE(node.manager.subscribing().subscriptions.all().empty());
}

}  // namespace
}  // namespace bowline::topics
