// Replication does not wait behind the messages that an application has not read.
#include <algorithm>
#include <utility>

#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

/// `reader` subscribes to the prices of `publisher`, and then takes no more items.
Publisher stick_behind_prices(Desk& desk, const std::string& publisher, const std::string& reader) {
    Publisher prices = *desk[publisher].engine.publish("prices", {.history_bytes = 32U << 20U});
    EXPECT_TRUE(desk[reader].engine.subscribe("prices", {.from = From::first}));
    desk.world.run_for(100ms);
    desk[reader].poll_limit = 0;
    desk.begin(BOWLINE_FAULT_SLOW_PROGRAM, reader, 1ms);
    return prices;
}

/// Returns the longest wait of an order meanwhile.
double send_prices(Desk& desk, Publisher& prices, std::size_t count) {
    double longest_ms = 0;
    for (std::size_t sent = 0; sent < count; sent += 20) {
        for (int each = 0; each < 20; ++each) {
            EXPECT_TRUE(prices.send(std::string(1000, 'p')).accepted());
        }
        longest_ms = std::max(longest_ms, desk.longest_wait_in(2ms));
    }
    return longest_ms;
}

void expect_all_prices(Desk& desk, const std::string& reader, std::size_t count) {
    desk[reader].poll_limit = 256;
    desk.world.heal();
    EXPECT_TRUE(desk.world.run_until([&] { return desk[reader].numbers["prices"].size() == count; }, 5s));
    EXPECT_TRUE(are_consecutive(desk[reader].numbers["prices"]));
}

// Guards R52.
TEST(Unread, OrdersOvertakeThePricesThatFillSeveralWindows) {
    for (const auto& [publisher, reader] :
         {std::pair("gateway", "r1"), {"r1", "r2"}, {"r2", "r1"}, {"r1", "gateway"}}) {
        SCOPED_TRACE(std::string(publisher) + " to " + reader);
        Desk desk(2);
        Publisher prices = stick_behind_prices(desk, publisher, reader);
        EXPECT_LE(send_prices(desk, prices, 3000), 15);
        EXPECT_LE(desk.longest_wait_in(1s), 15);
        EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
        expect_all_prices(desk, reader, 3000);
    }
}

// Guards R52.
TEST(Unread, ItemsThatFillAWholeWindowDoNotCloseIt) {
    for (const auto& [publisher, reader] :
         {std::pair("gateway", "r1"), {"r1", "r2"}, {"r2", "r1"}, {"r1", "gateway"}}) {
        SCOPED_TRACE(std::string(publisher) + " to " + reader);
        Desk desk(2, [](Config& config) {
            EXPECT_TRUE(config.set("window", "16"));
            EXPECT_TRUE(config.set("congestion", "fixed"));
        });
        Publisher prices = stick_behind_prices(desk, publisher, reader);
        const std::uint64_t pause = desk.begin(BOWLINE_FAULT_PAUSE, reader);  // so that one poll reads them all
        for (int each = 0; each < 100; ++each) {
            EXPECT_TRUE(prices.send(std::string(1000, 'p')).accepted());
        }
        desk.world.run_for(2ms);
        desk.world.end_fault(pause);
        desk.world.run_for(100ms);
        EXPECT_LE(desk.longest_wait_in(1s), 15);
        EXPECT_EQ(desk.leader("r2"), "r1");
        EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
        expect_all_prices(desk, reader, 100);
    }
}

TEST(Unread, AStuckLeaderServesAFollowerThatRestartsAndANewSubmitter) {
    Desk desk(2);
    Publisher prices = stick_behind_prices(desk, "gateway", "r1");
    send_prices(desk, prices, 100);
    desk.world.crash("r2");
    desk.world.restart("r2");
    Program& second = desk.start("second");
    second.orders = *second.engine.publish("orders", {.submit = true});
    desk.world.run_for(2s);
    EXPECT_EQ(second.count(Kind::submitter_ready), 1U);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
    EXPECT_EQ(desk.leader("r2"), "r1");
}

// Guards R52.
TEST(Unread, AStuckReplicaGoesOnWithOneThatRestartsBehindItsUnreadPrices) {
    for (const auto& [publisher, reader] : {std::pair("r2", "r1"), {"r1", "r2"}}) {
        SCOPED_TRACE(std::string(publisher) + " to " + reader);
        Desk desk(2);
        Publisher prices = stick_behind_prices(desk, publisher, reader);
        send_prices(desk, prices, 2000);
        desk.world.run_for(100ms);
        for (int restart = 0; restart < 3; ++restart) {
            desk.world.crash(publisher);
            desk.world.restart(publisher);
            prices = *desk[publisher].engine.publish("prices");
            desk.world.run_for(3s);
            EXPECT_LE(desk.longest_wait_in(1s), 15);
            EXPECT_EQ(desk.in_sync(reader), (Names{"r1", "r2"}));
            EXPECT_THAT(desk.view(reader).at("error").dump(), Not(HasSubstr("unread")));
        }
        expect_all_prices(desk, reader, 2000);

        EXPECT_TRUE(prices.send("of the last process").accepted());
        EXPECT_TRUE(
            desk.world.run_until([&, name = reader] { return desk[name].numbers["prices"].size() == 2001; }, 1s));
        EXPECT_EQ(desk[reader].numbers["prices"].back(), 1U);
        EXPECT_EQ(desk[reader].count(Kind::gap), 0U);
    }
}

TEST(Unread, ASubscriberWhoseOpenWasKeptLeavesWhenItDies) {
    Desk desk(2);
    Publisher fills = *desk["r1"].engine.publish("fills");
    Publisher prices = stick_behind_prices(desk, "gateway", "r1");
    send_prices(desk, prices, 100);
    ASSERT_TRUE(desk["gateway"].engine.subscribe("fills"));
    desk.world.run_for(100ms);
    const std::size_t left = desk["r1"].count(Kind::subscriber_left);
    desk.world.crash("gateway");
    desk.world.run_for(5s);
    desk["r1"].poll_limit = 256;
    desk.world.run_for(1s);
    EXPECT_EQ(desk["r1"].numbers["prices"].size(), 100U);
    EXPECT_EQ(desk["r1"].count(Kind::subscriber_left), left + 1);
    EXPECT_EQ(fills.subscribers().size(), 0U);
}

// Guards R52, R53.
TEST(Unread, BeyondTheLimitAFollowerLeavesTheSetAndDoesNotClaim) {
    Desk desk(2);
    Publisher prices = stick_behind_prices(desk, "r1", "r2");
    send_prices(desk, prices, 8000);
    desk.world.run_for(3s);
    EXPECT_LE(desk.longest_wait_in(1s), 15);
    EXPECT_EQ(desk.leader("r1"), "r1");
    EXPECT_THAT(desk.view("r2").at("error").dump(), HasSubstr("leaves too many messages unread"));
    expect_all_prices(desk, "r2", 8000);
    desk.world.run_for(1s);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
}

TEST(Unread, BeyondTheLimitALeaderHandsOverAndEvictsNobody) {
    for (const char* const publisher : {"r2", "gateway"}) {
        SCOPED_TRACE(publisher);
        Desk desk(2);
        Publisher prices = stick_behind_prices(desk, publisher, "r1");
        send_prices(desk, prices, 8000);
        desk.world.run_for(3s);
        EXPECT_LE(desk.longest_wait_in(1s), 15);
        EXPECT_EQ(desk.leader("r2"), "r2");
        EXPECT_EQ(desk.count_logged("r1", "leaves the in-sync set"), 0U);
        expect_all_prices(desk, "r1", 8000);
    }
}

}  // namespace
}  // namespace bowline::sick
