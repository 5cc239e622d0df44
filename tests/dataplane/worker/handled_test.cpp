// What the worker tells of its application, and what it withdraws.
#include <gtest/gtest.h>

#include "../worker_pair.hpp"

namespace bowline::dataplane {
namespace {

class WorkerHandling : public WorkerPair {
protected:
    std::uint64_t handled() { return a().peer().send.handled_message(); }
    std::uint64_t acknowledged() { return a().peer().send.acknowledged_message(); }
    void send(std::size_t count, std::size_t size = 10) {
        for (std::size_t i = 0; i < count; ++i) {
            ASSERT_TRUE(a().send(now_, size));
        }
    }
};

// Guards R12.
TEST_F(WorkerHandling, ARoundTripTellsItWithoutAPacketOfItsOwn) {
    associate_and_clear();
    for (std::uint64_t number = 1; number <= 200; ++number) {
        send(1);
        now_ = now_ + Duration::us(5);
        a().turn(now_);
        b().worker().receive(now_);
        b().read();
        ASSERT_TRUE(b().send(now_, 10));
        b().worker().send(now_);
        a().turn(now_);
        ASSERT_EQ(handled(), number);
    }
    EXPECT_EQ(a().worker().counters().tx_packets, 201U) << "a connection's first packet is acknowledged at once";
    EXPECT_EQ(b().worker().counters().tx_packets, 200U);
}

// Guards R12.
TEST_F(WorkerHandling, ProgressInsideAPacketIsToldByNumber) {
    associate_and_clear();
    b().reading = false;
    send(10);
    ASSERT_TRUE(settle());
    EXPECT_EQ(acknowledged(), 10U);
    EXPECT_EQ(handled(), 0U);
    b().read_limit = 4;
    b().read();
    turns(60);
    EXPECT_EQ(handled(), 4U);
    const std::uint64_t packets = b().worker().counters().tx_packets;
    turns(1000);
    EXPECT_EQ(b().worker().counters().tx_packets, packets) << "nothing new, nothing said";
}

// Guards R12.
TEST_F(WorkerHandling, AReleasedSenderIsSentNothingThatItWouldRefuse) {
    a_options_.takes_handled = false;
    start();
    associate_and_clear();
    b().reading = false;
    send(3);
    ASSERT_TRUE(settle());
    ASSERT_TRUE(b().send(now_, 10));
    b().give(Command::Kind::heartbeat);
    b().give(Command::Kind::send_close);
    b().turn(now_);
    std::size_t packets = 0;
    for (; ba_.front() != nullptr; ba_.pop(), ++packets) {
        constexpr std::size_t kFlagsAt = 42 + protocol::wire::offset::kFlags;
        EXPECT_LT(std::to_integer<int>(ba_.front()->bytes[kFlagsAt]), protocol::wire::kFlagUnhandled);
    }
    EXPECT_EQ(packets, 5U);
    EXPECT_EQ(handled(), 3U);
}

// Guards R13.
TEST_F(WorkerHandling, EverySecondMessageOfAFullQueueCanBeWithdrawn) {
    associate_and_clear();
    a().read_limit = b().read_limit = 100'000;
    while (a().send(now_, 100)) {
    }
    std::vector<Handed> reports;
    std::vector<Handed> arrivals;
    for (std::uint64_t number = 1; number < a().sent; number += 2) {
        ASSERT_TRUE(a().worker().withdraw(0, number));
        ASSERT_TRUE(a().worker().withdraw(0, number)) << "its report is still to come";
        reports.push_back(undelivered(number, number, true));
        arrivals.insert(arrivals.end(), {gap(number, number), message(number + 1, 100)});
    }
    ASSERT_TRUE(settle());
    EXPECT_EQ(a().take_handed(), reports);
    // B met A without a handshake that says where the stream begins, so it cannot know of the first gap.
    EXPECT_EQ(std::vector(b().handed.begin(), b().handed.begin() + std::ssize(arrivals) - 1),
              std::vector(arrivals.begin() + 1, arrivals.end()));
    EXPECT_FALSE(a().worker().withdraw(0, 1)) << "it has been reported";
    EXPECT_FALSE(a().worker().withdraw(0, 2)) << "it has left";
    EXPECT_FALSE(a().worker().withdraw(0, 0));
    EXPECT_FALSE(a().worker().withdraw(0, a().sent + 1));
}

}  // namespace
}  // namespace bowline::dataplane
