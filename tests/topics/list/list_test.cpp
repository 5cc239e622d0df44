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
#include "protocol/wire/topic_list.hpp"
#include "topics/list/list_answering.hpp"
#include "topics/list/list_asking.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::topics {
namespace {

class TopicList : public testing::Test {
protected:
    using Frame = protocol::topics::Frame;
    using Kind = protocol::topics::FrameKind;
    using State = ListAsking::State;
    struct Sent {
        Frame header;
        std::string bytes;
    };

    void SetUp() override { turns(4); }

    void receive(Frame frame, std::string_view bytes = {}) {
        frame.bytes = std::as_bytes(std::span(bytes));
        node.receive(frame);
        turn();
    }
    void receive(const protocol::wire::ListFrame& frame) { receive(frame.header, frame.bytes()); }
    void greet(std::uint8_t flags = protocol::topics::kHelloLists) { receive({.kind = Kind::hello, .flags = flags}); }
    void receive_topic(std::uint64_t serial, protocol::topics::TopicId id, std::string_view name) {
        receive({.kind = Kind::list_topic, .topic = id, .a = serial, .b = 7}, name);
        receive(protocol::wire::encode_topic_figures(serial, id, {.sent = 5}));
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
            node.receive({.kind = static_cast<Kind>(99)});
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
            const auto* const text = static_cast<const char*>(static_cast<const void*>(frame->bytes.data()));
            if (frame->kind >= Kind::list) {
                sent.push_back({*frame, std::string(text, frame->bytes.size())});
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
    receive({.kind = Kind::list, .a = 3}, ">");
    for (int left = 200; left > 0 && count(Kind::list_end) == 0; --left) {
        EXPECT_LE(turn(), 2 * ListAnswering::kStepsPerPoll);
    }
    EXPECT_EQ(count(Kind::list_topic), protocol::topics::kTopicsMax);
    EXPECT_EQ(count(Kind::list_figures), protocol::topics::kTopicsMax);
    EXPECT_EQ(sent.back().header.kind, Kind::list_end);
    EXPECT_EQ(sent.back().header.a, 3U);
    EXPECT_TRUE(node.manager.deadline().is_never());
    EXPECT_TRUE(figures_of(node.manager).published.at(0).subscribers.empty());
}

TEST_F(TopicList, TopicsThatDoNotMatchCountAsWorkAndAreNotSent) {
    publish_many(10 * ListAnswering::kStepsPerPoll + 1);
    receive({.kind = Kind::list, .a = 1}, "md.160");
    turns(9);
    EXPECT_TRUE(sent.empty());
    turns(2);
    ASSERT_EQ(sent.size(), 3U);
    EXPECT_EQ(sent.front().bytes, "md.160");
}

TEST_F(TopicList, APeerThatAsksAndTakesNothingQueuesLittleAndCausesFewPolls) {
    publish_many(protocol::topics::kTopicsMax);
    for (std::uint64_t serial = 1; serial <= 100; ++serial) {
        node.receive({.kind = Kind::list, .a = serial, .bytes = std::as_bytes(std::span(std::string_view(">")))});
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
    const auto is_stale = [](const Sent& it) { return it.header.a != 100; };
    EXPECT_LE(std::ranges::count_if(sent, is_stale), 4 * ListAnswering::kStepsPerPoll);
    EXPECT_EQ(sent.size() - static_cast<std::size_t>(std::ranges::count_if(sent, is_stale)),
              2 * protocol::topics::kTopicsMax + 1);
}

TEST_F(TopicList, AnAnswerEndsWithItsStreamAndWithTheStop) {
    publish_many(100);
    receive({.kind = Kind::list, .a = 1}, ">");
    node.associate(2);
    turns(20);
    receive({.kind = Kind::list, .a = 2}, ">");
    node.manager.begin_stop();
    receive({.kind = Kind::list, .a = 3}, ">");
    turns(20);
    EXPECT_EQ(count(Kind::list_end), 0U);
    EXPECT_TRUE(node.manager.deadline().is_never());
}

TEST_F(TopicList, ARequestWithABadPatternIsCountedAndNotAnswered) {
    receive({.kind = Kind::list, .a = 1}, "a..b");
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
    EXPECT_EQ(sent[0].bytes, "md.*");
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
    receive({.kind = Kind::list_end, .a = 1});
    EXPECT_EQ(list.state_of(0), State::pending);
    EXPECT_TRUE(list.topics_of(0).empty());
    ASSERT_EQ(sent.size(), 2U);
    EXPECT_EQ(sent[1].header.a, 50U);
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
    receive({.kind = Kind::list_end, .a = 1});
    EXPECT_EQ(list.state_of(0), State::answered);
    ASSERT_EQ(list.topics_of(0).size(), 1U);
    EXPECT_EQ(list.topics_of(0)[0].name, "new");
}

TEST_F(TopicList, ATopicThatWasNotAskedForIsLeftOutWithItsSubscribers) {
    greet();
    list.request("md.*");
    receive_topic(1, 0, "md.x");
    receive(protocol::wire::encode_subscriber_figures(1, 0, {.name = "reader"}));
    receive_topic(1, 1, "orders");
    receive(protocol::wire::encode_subscriber_figures(1, 1, {.name = "gateway"}));
    receive({.kind = Kind::list_end, .a = 1});
    EXPECT_EQ(list.state_of(0), State::answered);
    ASSERT_EQ(list.topics_of(0).size(), 1U);
    EXPECT_EQ(list.topics_of(0)[0].subscribers, std::vector{protocol::wire::SubscriberFigures{.name = "reader"}});
}

TEST_F(TopicList, AMalformedAnswerIsDiscardedAndTheNextRequestWorks) {
    const std::string reader = std::string(8, '\0') + "reader";
    const std::vector<std::vector<Sent>> endings = {
        {{{.kind = Kind::list_topic, .topic = 1}, "repeated.number"}},
        {{{.kind = Kind::list_topic, .topic = 2}, "a\x1b[2J"}},
        {{{.kind = Kind::list_topic, .topic = 2}, "without.figures"}},
        {{{.kind = Kind::list_topic, .topic = 2}, "short"}, {{.kind = Kind::list_figures, .topic = 2}, "x"}},
        {{{.kind = Kind::list_figures, .topic = 1}, std::string(33, '\0')}},
        {{{.kind = Kind::list_subscriber, .topic = 0}, reader}},
        {{{.kind = Kind::list_subscriber, .topic = 1}, reader + "\n"}}};
    greet();
    std::uint64_t serial = 0;
    for (const std::vector<Sent>& ending : endings) {
        list.request(">");
        receive_topic(++serial, 1, "good");
        EXPECT_EQ(list.topics_of(0).size(), 1U) << serial;
        for (Sent frame : ending) {
            frame.header.a = serial;
            receive(frame.header, frame.bytes);
        }
        receive({.kind = Kind::list_end, .a = serial});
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
    const protocol::wire::ListFrame one = protocol::wire::encode_subscriber_figures(1, 0, {.name = "r"});
    Frame frame = one.header;
    frame.bytes = std::as_bytes(std::span(one.bytes()));
    std::size_t taken = 0;
    for (; taken <= ListAsking::kSubscribersMax && list.on_answer(0, frame); ++taken) {
    }
    EXPECT_EQ(taken, ListAsking::kSubscribersMax);
    EXPECT_EQ(list.state_of(0), State::invalid);
}

}  // namespace
}  // namespace bowline::topics
