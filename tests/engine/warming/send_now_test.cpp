// Messages that leave before the call returns.
#include <algorithm>
#include <stdexcept>
#include <thread>

#include "tests/engine/warming/pair.hpp"

namespace bowline::tests {
namespace {

using SendNow = AnyWay;

TEST_P(SendNow, AMessageSentNowArrivesWithoutItsSendersPoll) {
    on_each_way([&] {
        for (const std::size_t size : {32U, 32U, 1000U, 5000U, 32U}) {
            ++a->sent;
            ASSERT_EQ(a->peer.send_now(numbered(a->sent, size)).number, a->sent);
            ASSERT_TRUE(receives(*b, a->sent));
        }
        ASSERT_TRUE(settle());
        EXPECT_EQ(a->reported, 0U);
    });
}

TEST_P(SendNow, TransmitTakesEarlierMessagesAndClaims) {
    on_each_way([&] {
        ASSERT_TRUE(a->send(32));
        const std::string text = numbered(++a->sent, 40);
        std::optional<Claim> claim = a->peer.try_claim(text.size());
        ASSERT_TRUE(claim);
        std::ranges::copy(std::as_bytes(std::span(text)), claim->bytes().begin());
        ASSERT_TRUE(claim->commit());
        a->peer.transmit();
        a->peer.transmit();
        ASSERT_TRUE(receives(*b, a->sent));
    });
}

TEST_P(SendNow, AReplySentNowArrivesWhileItsHandlerRunsAndConfirmsNothing) {
    on_each_way([&] {
        for (const std::uint64_t questions : {1U, 3U, 1U}) {
            const std::uint64_t handled = a->sent;
            for (std::uint64_t i = 0; i < questions; ++i) {
                ASSERT_TRUE(a->send(32));
            }
            const auto answer = [&](const Message& question) {
                b->on_message(question);
                if (question.number() == handled + 1) {
                    ASSERT_TRUE(b->peer.send_now(numbered(++b->sent, 32)));
                    ASSERT_TRUE(receives(*a, b->sent));
                    EXPECT_EQ(a->peer.status().handled, handled);
                    EXPECT_TRUE(is_numbered(question.text(), question.number()));
                }
            };
            ASSERT_TRUE(until([&] { return b->received == a->sent; }, answer));
            ASSERT_TRUE(settle());
        }
    });
}

TEST_P(SendNow, AHandlerThatThrowsAfterSendingNowKeepsTheRest) {
    on_each_way([&] {
        ASSERT_TRUE(a->send(32) && a->send(32) && a->send(32));
        const auto answer_and_throw = [&](const Message& question) {
            b->on_message(question);
            ASSERT_TRUE(b->peer.send_now(numbered(++b->sent, 32)));
            throw std::runtime_error("after the answer");
        };
        EXPECT_THROW(static_cast<void>(until([] { return false; }, answer_and_throw)), std::runtime_error);
        ASSERT_TRUE(settle());
        EXPECT_EQ(b->received, a->sent);
        EXPECT_EQ(a->received, b->sent);
    });
}

TEST_P(SendNow, SendingNowIsRefusedLikeAnySend) {
    start();
    EXPECT_EQ(Peer().send_now("x").status, SendStatus::closed);
    Peer().transmit();
    std::thread([&] {
        EXPECT_EQ(a->peer.send_now("x").status, SendStatus::wrong_thread);
        a->peer.transmit();
    }).join();
    EXPECT_EQ(a->peer.send_now(std::string(of_a.message_max + 1, 'x')).status, SendStatus::too_large);
    ASSERT_TRUE(a->engine.peer("a")->send_now(numbered(1, 32)));
    ASSERT_TRUE(receives(*a, 1));
    a->engine.stop(*a, std::chrono::nanoseconds(0));
    EXPECT_EQ(a->peer.send_now("x").status, SendStatus::closed);
    a->peer.transmit();
}

INSTANTIATE_TEST_SUITE_P(Modes, SendNow, kBothModes, mode_name);

}  // namespace
}  // namespace bowline::tests
