// Both ends of a list of topics, each against a peer whose frames the test makes up.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "protocol/topics/list_frames.hpp"
#include "topics/list/list_answering.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::topics {
namespace {

using protocol::topics::ListEndFrame;
using protocol::topics::ListFiguresFrame;
using protocol::topics::ListFrame;
using protocol::topics::ListSubscriberFrame;
using protocol::topics::ListTopicFrame;
using test::encoded;

class TopicList : public testing::Test {
protected:
    using Frame = protocol::topics::Frame;
    using Kind = protocol::topics::FrameKind;
    using State = ListAsking::State;
    using Sent = test::EncodedFrame;

    void SetUp() override { turns(4); }

    template <typename Typed>
    void receive(const Typed& frame) {
        node.receive(frame);
        turn();
    }
    void greet(std::uint8_t flags = protocol::topics::kHelloLists) { receive(HelloFrame{.features = flags}); }
    void receive_topic(std::uint64_t serial, protocol::topics::TopicId id, std::string_view name) {
        receive(ListTopicFrame{.topic = id, .serial = serial, .epoch = 7, .name = name});
        receive(ListFiguresFrame{.topic = id, .serial = serial, .figures = {.sent = 5}});
    }
    void publish_many(std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) {
            node.manager.publish(node.now, "md." + std::to_string(i),
                                 {.shape = test::LoneManager::kShape, .hold_for = {}},
                                 logs.emplace_back(test::LoneManager::kShape.bytes()).bytes(), 1);
        }
    }

    void poll() { node.manager.confirm(node.now, node.manager.collect(node.now, SIZE_MAX).size()); }
    /// A poll and the worker's turn. The peer acknowledges everything. Returns how many frames of lists it has got.
    std::size_t turn() {
        const std::size_t before = sent.size();
        const std::uint32_t acknowledged = node.cum_ack;
        poll();
        while (node.worker.send(node.now, [this](PeerIndex /*peer*/, auto packet) { take(packet); })) {
        }
        if (node.cum_ack != acknowledged) {
            node.receive(Frame{{.kind = static_cast<Kind>(99)}});
        }
        node.now = node.now + protocol::Duration::us(100);
        return sent.size() - before;
    }
    void turns(int count) {
        for (; count > 0; --count) {
            turn();
        }
    }
    void take(std::span<const std::byte> packet) {
        const auto segment = protocol::wire::decode(packet);
        if (segment->header.type != protocol::wire::Type::topic_data || segment->header.seqno != node.cum_ack) {
            return;
        }
        ++node.cum_ack;
        std::span<const std::byte> frames = segment->content;
        while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
            if (frame->kind >= Kind::list) {
                sent.push_back(encoded(*frame));
            }
        }
    }
    [[nodiscard]] std::size_t count(Kind kind) const {
        return static_cast<std::size_t>(
            std::ranges::count_if(sent, [kind](const Sent& it) { return it.header.kind == kind; }));
    }

    std::deque<dataplane::LargeBuffer> logs;
    test::LoneManager node;
    ListAsking& list = node.manager.list_asking();
    std::vector<Sent> sent;
};

// — answering —

TEST_F(TopicList, APollAnswersForAFewTopicsAndThenNothingIsDue) {
    publish_many(protocol::topics::kTopicsMax);
    turns(2);
    EXPECT_TRUE(node.manager.deadline().is_never());
    receive(ListFrame{.serial = 3, .pattern = ">"});
    for (int left = 200; left > 0 && count(Kind::list_end) == 0; --left) {
        EXPECT_LE(turn(), 2 * ListAnswering::kStepsPerPoll);
    }
    EXPECT_EQ(count(Kind::list_topic), protocol::topics::kTopicsMax);
    EXPECT_EQ(count(Kind::list_figures), protocol::topics::kTopicsMax);
    EXPECT_EQ(sent.back().header.kind, Kind::list_end);
    EXPECT_EQ(ListEndFrame::decode(sent.back().frame()).serial, 3U);
    EXPECT_TRUE(node.manager.deadline().is_never());
    EXPECT_TRUE(figures_of(node.manager).published.at(0).subscribers.empty());
}

TEST_F(TopicList, TopicsThatDoNotMatchCountAsWorkAndAreNotSent) {
    publish_many(10 * ListAnswering::kStepsPerPoll + 1);
    receive(ListFrame{.serial = 1, .pattern = "md.160"});
    turns(9);
    EXPECT_TRUE(sent.empty());
    turns(2);
    ASSERT_EQ(sent.size(), 3U);
    EXPECT_EQ(ListTopicFrame::decode(sent.front().frame()).name, "md.160");
}

TEST_F(TopicList, APeerThatAsksAndTakesNothingQueuesLittleAndCausesFewPolls) {
    publish_many(protocol::topics::kTopicsMax);
    for (std::uint64_t serial = 1; serial <= 100; ++serial) {
        node.receive(ListFrame{.serial = serial, .pattern = ">"});
        poll();
    }
    int polls = 0;
    for (const protocol::Time end = node.now + protocol::Duration::s(5); node.now < end && polls < 100; ++polls) {
        node.now = std::max(node.now, node.manager.deadline());
        poll();
    }
    EXPECT_LT(polls, 30);

    node.now = node.manager.deadline();
    turns(4);
    node.now = std::max(node.now, node.manager.deadline());
    turns(200);
    // Every frame of an answer has its serial where `list_end` has it.
    const auto is_stale = [](const Sent& it) { return ListEndFrame::decode(it.frame()).serial != 100; };
    EXPECT_LE(std::ranges::count_if(sent, is_stale), 4 * ListAnswering::kStepsPerPoll);
    EXPECT_EQ(sent.size() - static_cast<std::size_t>(std::ranges::count_if(sent, is_stale)),
              2 * protocol::topics::kTopicsMax + 1);
}

TEST_F(TopicList, AnAnswerEndsWithItsStreamAndWithTheStop) {
    publish_many(100);
    receive(ListFrame{.serial = 1, .pattern = ">"});
    node.associate(2);
    turns(20);
    receive(ListFrame{.serial = 2, .pattern = ">"});
    node.manager.begin_stop();
    receive(ListFrame{.serial = 3, .pattern = ">"});
    turns(20);
    EXPECT_EQ(count(Kind::list_end), 0U);
    EXPECT_TRUE(node.manager.deadline().is_never());
}

TEST_F(TopicList, ARequestWithABadPatternIsCountedAndNotAnswered) {
    receive(ListFrame{.serial = 1, .pattern = "a..b"});
    turns(2);
    EXPECT_EQ(node.manager.mailboxes().malformed(), 1U);
    EXPECT_TRUE(sent.empty());
}

// — asking —

TEST_F(TopicList, AReleasedPeerIsNeverAsked) {
    list.request(">");
    turns(2);
    EXPECT_EQ(list.state_of(0), State::pending);
    greet(0);
    list.request("md.*");
    turns(2);
    EXPECT_EQ(list.state_of(0), State::too_old);
    EXPECT_TRUE(sent.empty());

    node.associate(2);
    turns(2);
    greet();
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(ListFrame::decode(sent[0].frame()).pattern, "md.*");
    node.associate(3);
    turns(2);
    list.request(">");
    greet(0);
    EXPECT_EQ(sent.size(), 1U);
}

TEST_F(TopicList, APeerIsAskedAgainOnlyWhenItsAnswerHasEnded) {
    greet();
    for (int i = 0; i < 50; ++i) {
        list.request(">");
        turn();
    }
    ASSERT_EQ(sent.size(), 1U);
    receive_topic(1, 0, "stale");
    receive(ListEndFrame{.serial = 1});
    EXPECT_EQ(list.state_of(0), State::pending);
    EXPECT_TRUE(list.topics_of(0).empty());
    ASSERT_EQ(sent.size(), 2U);
    EXPECT_EQ(ListFrame::decode(sent[1].frame()).serial, 50U);
    EXPECT_EQ(node.manager.mailboxes().malformed(), 0U);
}

TEST_F(TopicList, ANewStreamDiscardsHalfAnAnswer) {
    greet();
    list.request(">");
    receive_topic(1, 5, "old");
    EXPECT_EQ(list.topics_of(0).size(), 1U);
    node.associate(2);
    turns(2);
    greet();
    receive_topic(1, 0, "new");
    receive(ListEndFrame{.serial = 1});
    EXPECT_EQ(list.state_of(0), State::answered);
    ASSERT_EQ(list.topics_of(0).size(), 1U);
    EXPECT_EQ(list.topics_of(0)[0].name, "new");
}

TEST_F(TopicList, ATopicThatWasNotAskedForIsLeftOutWithItsSubscribers) {
    greet();
    list.request("md.*");
    receive_topic(1, 0, "md.x");
    receive(ListSubscriberFrame{.topic = 0, .serial = 1, .name = "reader"});
    receive_topic(1, 1, "orders");
    receive(ListSubscriberFrame{.topic = 1, .serial = 1, .name = "gateway"});
    receive(ListEndFrame{.serial = 1});
    EXPECT_EQ(list.state_of(0), State::answered);
    ASSERT_EQ(list.topics_of(0).size(), 1U);
    EXPECT_EQ(list.topics_of(0)[0].subscribers, std::vector{protocol::topics::SubscriberFigures{.name = "reader"}});
}

TEST_F(TopicList, AMalformedAnswerIsDiscardedAndTheNextRequestWorks) {
    Sent cut = encoded(ListFiguresFrame{.topic = 2, .serial = 4});
    cut.body.resize(1);
    const std::vector<std::vector<Sent>> endings = {
        {encoded(ListTopicFrame{.topic = 1, .serial = 1, .name = "repeated.number"})},
        {encoded(ListTopicFrame{.topic = 2, .serial = 2, .name = "a\x1b[2J"})},
        {encoded(ListTopicFrame{.topic = 2, .serial = 3, .name = "without.figures"})},
        {encoded(ListTopicFrame{.topic = 2, .serial = 4, .name = "short"}), cut},
        {encoded(ListFiguresFrame{.topic = 1, .serial = 5})},
        {encoded(ListSubscriberFrame{.topic = 0, .serial = 6, .name = "reader"})},
        {encoded(ListSubscriberFrame{.topic = 1, .serial = 7, .name = "reader\n"})}};
    greet();
    std::uint64_t serial = 0;
    for (const std::vector<Sent>& ending : endings) {
        list.request(">");
        receive_topic(++serial, 1, "good");
        EXPECT_EQ(list.topics_of(0).size(), 1U) << serial;
        for (const Sent& it : ending) {
            receive(it.frame());
        }
        receive(ListEndFrame{.serial = serial});
        EXPECT_EQ(list.state_of(0), State::invalid) << serial;
        EXPECT_TRUE(list.topics_of(0).empty()) << serial;
        EXPECT_EQ(node.manager.mailboxes().malformed(), serial);
    }
}

TEST_F(TopicList, AnAnswerThatNobodyAskedForIsCountedAndNotKept) {
    greet();
    receive_topic(0, 0, "md");
    EXPECT_EQ(node.manager.mailboxes().malformed(), 2U);
    EXPECT_TRUE(list.topics_of(0).empty());
}

TEST_F(TopicList, AnAnswerHasALimitedNumberOfSubscribers) {
    greet();
    list.request("other");
    receive_topic(1, 0, "md");
    const ListSubscriberFrame frame{.serial = 1, .name = "r"};
    std::size_t taken = 0;
    for (; taken <= ListAsking::kSubscribersMax && list.on_answer(0, frame); ++taken) {
    }
    EXPECT_EQ(taken, ListAsking::kSubscribersMax);
    EXPECT_EQ(list.state_of(0), State::invalid);
}

}  // namespace
}  // namespace bowline::topics
