#include <cstdint>

#include <gtest/gtest.h>

#include "../worker_pair.hpp"
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {
namespace {

/// B has answered A's message, and A owes the ack of that answer.
class WorkerLastAck : public WorkerPair {
protected:
    void SetUp() override {
        start();
        associate_and_clear();
        for (int i = 0; i < 3; ++i) {
            ASSERT_TRUE(settle());
            ASSERT_TRUE(a().send(now_, 64));
            a().turn(now_);
            now_ = now_ + Duration::us(10);
            b().worker().receive(now_);
            b().read();
            ASSERT_TRUE(b().send(now_, 64));
            b().worker().send(now_);
            now_ = now_ + Duration::us(10);
            a().turn(now_);
        }
        ASSERT_TRUE(a().peer().is_quiet() && b().peer().is_quiet());
        ASSERT_TRUE(ab_.empty());
    }
    void let_a_acknowledge() {
        now_ = now_ + Duration::us(30);
        a().turn(now_);
    }
};

TEST_F(WorkerLastAck, LeavesAfterTheDelayAndSettlesThePeer) {
    const std::uint64_t acks = a().peer().receive.counters().acks_sent;
    a().turn(now_ = now_ + Duration::us(24));
    EXPECT_TRUE(ab_.empty());
    a().turn(now_ = now_ + Duration::us(6));
    EXPECT_FALSE(ab_.empty());
    EXPECT_EQ(a().peer().receive.counters().acks_sent, acks + 1);
    EXPECT_EQ(a().activity[0].last_sent_ns.load(), now_.ns());
    EXPECT_EQ(a().activity[0].acknowledged.load(), 3U);
    EXPECT_TRUE(a().activity[0].settled.load());
    EXPECT_TRUE(a().worker().drained());
}

TEST_F(WorkerLastAck, NeedsNoTurnAtTheOtherEnd) {
    let_a_acknowledge();
    b().worker().receive(now_);
    EXPECT_FALSE(b().worker().has_to_send());
    EXPECT_EQ(b().peer().send.acknowledged_message(), 3U);
    EXPECT_EQ(b().activity[0].last_heard_ns.load(), now_.ns());
    EXPECT_EQ(b().activity[0].acknowledged.load(), 3U);
    EXPECT_TRUE(b().activity[0].settled.load());
}

TEST_F(WorkerLastAck, LeavesTheNextMessageItsTimer) {
    let_a_acknowledge();
    b().turn(now_);
    const std::uint64_t probes = b().peer().send.counters().tail_probes;
    ASSERT_TRUE(b().send(now_, 64));
    b().turn(now_);
    b().turn(now_ + Duration::us(400));
    EXPECT_EQ(b().peer().send.counters().tail_probes, probes + 1);
}

}  // namespace
}  // namespace bowline::dataplane
