#include "engine/api/sender_queue.hpp"

#include <cstring>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <poll.h>

namespace bowline::detail {
namespace {

/// The numbers in all reports so far.
std::vector<std::uint64_t> reported(SenderQueue& queue) {
    std::vector<std::uint64_t> numbers;
    while (const std::optional<Sender::Report> report = queue.take_report()) {
        for (std::uint64_t number = report->first; number <= report->last; ++number) {
            numbers.push_back(number);
        }
    }
    return numbers;
}

TEST(SenderQueue, TranslatesReportsIntoTheSendersNumbers) {
    SenderQueue queue(4096, 100, std::make_shared<engine::Alarm>());
    EXPECT_EQ(queue.push(std::vector<std::byte>(101)).status, SendStatus::too_large);
    for (const std::uint64_t number : {10U, 11U, 15U, 0U, 16U, 17U}) {
        ASSERT_TRUE(queue.push({}));
        queue.feed(1, [&](std::span<const std::byte>, std::chrono::nanoseconds) {
            return SendResult{number != 0 ? SendStatus::accepted : SendStatus::excluded, number};
        });
    }
    queue.on_progress(10, 10);
    queue.on_undelivered(11, 16, Certainty::uncertain);
    EXPECT_EQ(reported(queue), (std::vector<std::uint64_t>{4, 2, 3, 5}));
}

// Guards R12.
TEST(SenderQueue, AHoldLastsUntilAllThatWasPushedIsReportedAndTaken) {
    SenderQueue queue(4096, 100, std::make_shared<engine::Alarm>());
    queue.hold_after_reports();
    queue.set_status(SendStatus::accepted);
    ASSERT_TRUE(queue.push({}) && queue.push({}));
    queue.feed(1, [](auto&&...) { return SendResult{SendStatus::accepted, 10}; });
    queue.on_undelivered(9, 9, Certainty::undelivered, true);
    EXPECT_FALSE(queue.report_if_held()) << "that was somebody else's";
    queue.on_undelivered(10, 10, Certainty::undelivered, true);
    EXPECT_EQ(reported(queue), std::vector<std::uint64_t>{1});
    EXPECT_EQ(queue.push({}).status, SendStatus::back_pressured);
    EXPECT_TRUE(queue.report_if_held());
    queue.set_owner(nullptr);
    EXPECT_EQ(queue.push_within({}, std::chrono::nanoseconds(-1)).status, SendStatus::back_pressured);
    EXPECT_EQ(reported(queue), std::vector<std::uint64_t>{2});

    ASSERT_TRUE(queue.push({}) && queue.push({}));
    queue.feed(1, [](auto&&...) { return SendResult{SendStatus::excluded, 0}; });
    EXPECT_FALSE(queue.push({}));
    EXPECT_EQ(reported(queue), (std::vector<std::uint64_t>{3, 4}));
    EXPECT_TRUE(queue.push({}));
}

TEST(SenderQueue, AHandledSubmissionThatIsTakenBackIsReportedHoweverOldItIs) {
    SenderQueue queue(4096, 100, std::make_shared<engine::Alarm>());
    for (std::uint64_t own = 1; own <= 2000; ++own) {  // somebody else sends the odd numbers
        ASSERT_TRUE(queue.push({}));
        queue.feed(1, [&](std::span<const std::byte>, std::chrono::nanoseconds) {
            return SendResult{SendStatus::accepted, 2 * own};
        });
        queue.on_progress(2 * own, 2 * own, true);
    }
    ASSERT_EQ(queue.handled(), 2000U);
    queue.on_undelivered(3997, 4000, Certainty::uncertain);
    EXPECT_EQ(reported(queue), (std::vector<std::uint64_t>{1999, 2000}));
    queue.on_undelivered(1, 4000, Certainty::uncertain);
    EXPECT_EQ(reported(queue).size(), 2000U);
}

TEST(SenderQueue, WatermarksAreInTheSendersNumbersAndWaitForReportsToBeTaken) {
    SenderQueue queue(4096, 100, std::make_shared<engine::Alarm>());
    for (const std::uint64_t number : {10U, 11U, 15U, 16U, 20U}) {
        ASSERT_TRUE(queue.push({}));
        queue.feed(1, [&](std::span<const std::byte>, std::chrono::nanoseconds) {
            return SendResult{SendStatus::accepted, number};
        });
    }
    queue.on_progress(14, 10);
    EXPECT_EQ(queue.acknowledged(), 2U);
    EXPECT_EQ(queue.handled(), 1U);
    queue.on_undelivered(16, 16, Certainty::undelivered);
    queue.on_progress(20, 20);
    EXPECT_EQ(queue.acknowledged(), 3U);
    EXPECT_EQ(queue.handled(), 3U);
    EXPECT_EQ(reported(queue), (std::vector<std::uint64_t>{4}));
    EXPECT_EQ(queue.handled(), 5U);
}

TEST(SenderQueue, EveryMessageIsFedInOrderOrReportedAndNoWakeUpIsLost) {
    constexpr std::uint64_t kFed = 20'000;
    const auto alarm = std::make_shared<engine::Alarm>();
    ASSERT_TRUE(alarm->open());
    alarm->set_may_sleep(true);
    struct Thread {
        SenderQueue queue;
        std::uint64_t pushed = 0;
        std::uint64_t lost = 0;
        std::uint64_t seen = 0;
        std::thread thread = {};
    };
    Thread threads[] = {{{16384, 100, alarm}}, {{16384, 100, alarm}}, {{16384, 100, alarm}}};
    for (Thread& t : threads) {
        t.thread = std::thread([&t] {
            for (SendResult sent{SendStatus::accepted}; sent.status != SendStatus::closed;) {
                sent = t.queue.push(std::as_bytes(std::span(&t.pushed, 1)));
                t.pushed += sent ? 1U : 0U;
                t.lost += reported(t.queue).size();
                if (!sent) {
                    std::this_thread::yield();
                }
            }
        });
    }
    std::uint64_t fed = 0;
    while (fed < kFed) {
        alarm->arm();
        if (std::ranges::all_of(threads, [](const Thread& t) { return t.queue.empty(); })) {
            pollfd polled{.fd = alarm->fd(), .events = POLLIN, .revents = 0};
            EXPECT_EQ(::poll(&polled, 1, 20'000), 1);
        }
        for (Thread& t : threads) {
            t.queue.feed(64, [&](std::span<const std::byte> bytes, std::chrono::nanoseconds) {
                EXPECT_EQ(std::memcmp(bytes.data(), &t.seen, sizeof t.seen), 0);
                return ++t.seen % 100 == 0 ? SendResult{SendStatus::excluded} : SendResult{SendStatus::accepted, ++fed};
            });
        }
    }
    std::uint64_t not_reported = 0;
    for (Thread& t : threads) {
        t.queue.end();
        t.thread.join();
        not_reported += t.pushed - t.lost - reported(t.queue).size();
    }
    EXPECT_EQ(not_reported, fed);
}

}  // namespace
}  // namespace bowline::detail
