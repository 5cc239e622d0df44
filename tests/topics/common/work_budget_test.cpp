#include "topics/common/work_budget.hpp"

#include <atomic>
#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::topics {
namespace {

int control_frames_at(WorkBudget& budget, protocol::Duration time, int wanted = 10'000) {
    budget.refill(protocol::Time() + time);
    int frames = 0;
    for (; frames != wanted && budget.spend(WorkBudget::kControl); ++frames) {
    }
    return frames;
}

TEST(WorkBudget, GrowsWithThePauseOnlyAfterWorkWasLeftOver) {
    WorkBudget budget;
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::s(1), 5), 5);
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::s(2)), 5);
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::s(2)), 5);
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::ms(2010)), 125);
}

TEST(WorkBudget, DoesNotGrowAfterSomePollsThatReadNoClock) {
    WorkBudget budget;
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::us(1000)), 5);
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::us(1400)), 5);
    EXPECT_EQ(control_frames_at(budget, protocol::Duration::us(2200)), 10);
}

/// One packet with the offers of that many topics.
std::vector<std::byte> offers(protocol::topics::TopicId count) {
    std::vector<std::byte> frames;
    for (protocol::topics::TopicId topic = 0; topic < count; ++topic) {
        const std::string name = "t" + std::to_string(100 + topic);
        const std::size_t at = frames.size();
        frames.resize(at + protocol::topics::kFrameHeaderBytes + name.size());
        std::ranges::copy(std::as_bytes(std::span(name)), frames.data() + at + protocol::topics::kFrameHeaderBytes);
        frames.resize(at + protocol::topics::encode_frame_header(OfferFrame{.topic = topic, .epoch = 7}.header(),
                                                                 name.size(), &frames[at]));
    }
    return frames;
}

TEST(WorkBudget, SpreadsTheFramesOfOnePacketOverSeveralPolls) {
    test::LoneManager node;
    node.poll();
    node.manager.subscribe(node.now, {.pattern = ">", .positions = {}});
    node.receive_bytes(offers(8));
    for (const std::size_t feeds : {2U, 4U, 6U, 8U}) {
        EXPECT_TRUE(node.manager.has_work());
        node.manager.confirm(node.now, node.manager.collect(node.now, SIZE_MAX).size());
        EXPECT_EQ(node.manager.subscribing().feeds.all().size(), feeds);
    }
    EXPECT_EQ(node.manager.subscribing().feeds.all().back().name, "t107");
    EXPECT_EQ(node.manager.mailboxes().malformed(), 0U);
}

TEST(WorkBudget, CountsAnOfferOfTheNodeItselfLikeOneOfAPeer) {
    constexpr auto kShape = test::LoneManager::kShape;
    std::deque<dataplane::LargeBuffer> logs;
    test::LoneManager node;
    node.poll();
    node.manager.subscribe(node.now, {.pattern = ">", .positions = {}});
    node.poll();
    for (int i = 0; i < 8; ++i) {
        node.manager.publish(node.now, std::to_string(i), {.shape = kShape, .hold_for = {}},
                             logs.emplace_back(kShape.bytes()).bytes(), 1);
    }
    node.manager.confirm(node.now, node.manager.collect(node.now, SIZE_MAX).size());
    EXPECT_EQ(node.manager.subscribing().feeds.all().size(), 2U);
}

TEST(FiguresLock, NoFrameIsLostWhileAnotherThreadCopiesTheFigures) {
    test::LoneManager node;
    node.poll();
    node.manager.subscribe(node.now, {.pattern = ">", .positions = {}});
    node.receive_bytes(offers(30));
    std::atomic<bool> has_seen_all = false;
    const std::jthread observer([&] {
        while (figures_of(node.manager).feeds.size() != 30) {
            std::this_thread::yield();
        }
        has_seen_all = true;
    });
    for (; !has_seen_all; std::this_thread::yield()) {
        node.poll();
    }
    EXPECT_EQ(node.manager.subscribing().feeds.all().back().name, "t129");
}

}  // namespace
}  // namespace bowline::topics
