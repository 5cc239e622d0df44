#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "protocol/random.hpp"
#include "topics/calls/ingest_calls.hpp"

namespace bowline::topics::test {
namespace {

/// A node that reads its own ingest. The test stands in for the inline worker.
class OwnReaderTest : public testing::Test {
public:
    void SetUp() override {
        const IngestCalls calls(node.manager);
        Topic& topic = node.manager.publish(node.now, "feed", {.shape = kShape, .hold_for = {}, .has_timestamps = true},
                                            memory.bytes(), 1);
        node.shared = SharedLog{topic.writer.view(), &node.activity_ring, nullptr};
        IngestSettings settings;
        settings.format.kind = dataplane::ingest::Format::Kind::mdp3;
        settings.wait = Duration::s(60);
        settings.lines = {"a"};
        Ingests::Parts parts;
        parts.ingests.push_back(calls.make_ingest(
            node.now, topic, settings, dataplane::LargeBuffer(dataplane::ingest::Arbiter::bytes_for(1, 1U << 20U))));
        ingest = parts.live.emplace_back(parts.ingests.back().get());
        parts.lines = {{ingest, 0}};
        inbox = parts.inboxes.emplace_back(calls.make_inbox({.entries = {}, .lines = 1}, true)).get();
        calls.begin({.wall_ns = [] { return std::int64_t{1} << 60U; }, .on_published = [] {}, .close = {}},
                    std::move(parts));
        subscribe();
    }

    void subscribe() {
        Interest interest;
        interest.pattern = "feed";
        subscription = node.manager.subscribe(node.now, interest);
    }
    void arrive(std::uint32_t number) {
        std::vector<std::byte>& bytes = datagrams.emplace_back(size_of(number));
        protocol::wire::store_le32(bytes.data(), number);
        EXPECT_TRUE(inbox->arrivals().try_push({.bytes = bytes.data(), .at = node.now, .size = size_of(number)}));
        static_cast<void>(inbox->end_burst());
    }
    /// Checks each item that the program gets, and returns their number.
    std::size_t poll(std::size_t limit = SIZE_MAX) {
        node.now = node.now + Duration::us(10);
        const std::span<const Item> items = node.manager.collect(node.now, limit);
        for (const Item& item : items) {
            EXPECT_NE(item.kind, Item::Kind::gap);
            next = item.kind == Item::Kind::started ? item.number : next;
            if (item.is_message()) {
                EXPECT_EQ(item.number, next++);
                EXPECT_EQ(protocol::wire::load_le32(item.bytes), item.number);
                EXPECT_EQ(item.size, size_of(item.number));
            }
        }
        node.manager.confirm(node.now, items.size());
        node.manager.check_invariants();
        datagrams.clear();
        return items.size();
    }
    void catch_up() {
        while (poll() != 0 || node.manager.has_work()) {
        }
    }
    static std::uint32_t size_of(std::uint64_t number) { return static_cast<std::uint32_t>(12 + number * 7 % 150); }

    static constexpr dataplane::topics::LogShape kShape{.history_bytes = 256U << 10U, .keyed_message_max = 8};
    const dataplane::LargeBuffer memory{kShape.bytes()};
    LoneManager node;
    Ingest* ingest = nullptr;
    dataplane::ingest::Inbox* inbox = nullptr;
    std::deque<std::vector<std::byte>> datagrams;
    std::uint64_t subscription = 0;
    std::uint64_t next = 0;
    std::uint32_t sent = 0;
};

TEST_F(OwnReaderTest, EachDatagramIsDeliveredByThePollThatPublishesIt) {
    catch_up();
    while (sent != 500) {
        arrive(++sent);
        ASSERT_EQ(poll(), 1U);
        ASSERT_NE(ingest->reader, nullptr);
    }
}

// Guards R46.
TEST_F(OwnReaderTest, EachGapComesOnceRightBeforeTheNextDatagram) {
    protocol::Random random(81);
    catch_up();
    std::uint64_t due = 1;
    std::uint64_t gaps = 0;
    for (int step = 0; step < 1100 && !HasFailure(); ++step) {
        for (std::uint64_t left = step < 1000 ? random.below(step % 16 == 0 ? 60 : 3) : 0; left != 0; --left) {
            sent += sent != 0 && random.below(20) == 0 ? 3U : 1U;
            arrive(sent);
        }
        node.now = node.now + Duration::s(40);
        const std::span<const Item> items = node.manager.collect(node.now, random.below(3) == 0 ? 1 : SIZE_MAX);
        for (const Item& item : items) {
            EXPECT_EQ(item.is_message() ? protocol::wire::load_le32(item.bytes) : item.number, due);
            due = item.is_message() ? due + 1 : item.second + 1;
            gaps += item.kind == Item::Kind::ingest_gap ? 1 : 0;
        }
        node.manager.confirm(node.now, items.size());
    }
    EXPECT_EQ(due, sent + 1);
    EXPECT_GT(gaps, 100U);
}

TEST_F(OwnReaderTest, AStopReportsEachGapAmongTheUnreadMessagesOnce) {
    catch_up();
    std::vector<std::uint64_t> due;
    std::vector<std::uint64_t> told;
    const auto take = [&](std::size_t limit) {
        node.now = node.now + Duration::s(100);
        const std::span<const Item> items = node.manager.collect(node.now, limit);
        for (const Item& item : items) {
            if (item.kind == Item::Kind::ingest_gap) {
                told.push_back(item.number);
            }
        }
        node.manager.confirm(node.now, items.size());
    };
    for (int step = 0; step != 30; ++step) {  // the program reads less than arrives
        for (int left = 20; left != 0; --left) {
            arrive(++sent);
        }
        due.push_back(++sent);
        take(3);
    }
    arrive(++sent);
    take(1);
    node.manager.begin_stop();
    take(SIZE_MAX);
    EXPECT_EQ(told, due);
}

TEST_F(OwnReaderTest, BurstsHolesShortPollsAndNewSubscriptionsLoseNothing) {
    protocol::Random random(80);
    catch_up();
    for (int step = 0; step < 5000 && !HasFailure(); ++step) {
        for (std::uint64_t left = random.below(step % 16 == 0 ? 80 : 4); left != 0; --left) {
            if (sent > 100 && random.below(30) == 0) {
                arrive(sent + 2);
                arrive(++sent);
            }
            arrive(++sent);
        }
        if (random.below(40) == 0) {
            node.manager.cancel(subscription);
            subscribe();
        }
        poll(random.below(3) == 0 ? random.below(3) : SIZE_MAX);
        if (step % 25 == 0) {
            catch_up();
            EXPECT_EQ(next, sent + 1);
        }
    }
}

}  // namespace
}  // namespace bowline::topics::test
