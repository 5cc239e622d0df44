#include "dataplane/message_ages.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "protocol/random.hpp"

namespace bowline::dataplane {
namespace {

// Guards R13.
TEST(MessageAges, NoMessageExpiresLateOrMoreThanAnEighthEarly) {
    using protocol::Duration;
    constexpr Duration kLimit = Duration::ms(8);
    protocol::Random random(3);
    MessageAges ages;
    std::vector<protocol::Time> sent_at;
    protocol::Time now = protocol::Time::at_ns(1);
    for (int step = 0; step < 3000; ++step) {
        now = now + Duration::us(static_cast<std::int64_t>(random.below(step % 500 == 0 ? 30'000 : 700)));
        if (random.below(3) != 0) {
            sent_at.push_back(now);
            ages.stamp(now, sent_at.size(), kLimit);
        }
        const MessageAges::Verdict verdict = ages.judge(now, 1, sent_at.size(), kLimit);
        if (verdict.expired != 0) {
            ASSERT_GT(now - sent_at[verdict.expired - 1], kLimit - kLimit / 8);
        }
        if (verdict.expired != sent_at.size()) {
            ASSERT_GT(verdict.next, now);
            ASSERT_LE(verdict.next, sent_at[verdict.expired] + kLimit);
        }
    }
}

}  // namespace
}  // namespace bowline::dataplane
