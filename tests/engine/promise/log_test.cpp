// What only shows when a log's reader is another process: its death, and its user.
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "tests/engine/host_mappings.hpp"
#include "tests/engine/promise/fixture.hpp"
#include "tests/rights.hpp"

namespace bowline::tests {
namespace {

TEST_P(Promise, AKilledReadersCursorSaysWhatItNeverSaw) {
    start();
    send(10);
    EXPECT_EQ(ask("read", 4), "1..4");
    ASSERT_TRUE(poll_until([&] { return b.status().handled == 4 && b.status().acknowledged == 10; }));
    partner->pause();
    send(10);
    ASSERT_TRUE(poll_until([&] { return b.status().in_flight_packets != 0; }));
    meet();  // its successor
    ASSERT_TRUE(poll_until([&] { return b.status().handled == 20; }));
    EXPECT_EQ(story.take(), "uncertain 5..10 undelivered 11..20");
    ASSERT_TRUE(poll_until([&] { return b.send("order").accepted(); }));
    EXPECT_EQ(ask("read", 1), "21");
}

TEST_P(Promise, OnThePacketRingsWhatHasLeftForAKilledReaderIsUncertain) {
    config.integrity = Config::Integrity::always;
    start();
    partner->pause();
    send(1);
    ASSERT_TRUE(poll_until([&] { return b.status().in_flight_packets != 0; }));
    partner.reset();
    ASSERT_TRUE(poll_until([&] { return b.status().handled == 1; }));
    EXPECT_EQ(story.take(), "uncertain 1");
}

TEST_P(Promise, AStoppedReaderThatGoesOnMissesNothing) {
    start();
    partner->pause();
    std::uint64_t sent = 0;
    ASSERT_TRUE(poll_until([&] {
        const bool is_accepted = b.send(std::string(1000, 'x')).accepted();
        sent += is_accepted ? 1 : 0;
        return !is_accepted;
    }));
    partner->signal(SIGCONT);
    EXPECT_EQ(ask("read", sent), "1.." + std::to_string(sent));
    EXPECT_EQ(b.status().retransmits, 0U);
}

TEST_P(Promise, WhatAKilledWriterHasPublishedStaysReadable) {
    start();
    fill_ring(100);
    partner.reset();
    ASSERT_TRUE(poll_until([&] { return story.downs == 1; }, 1));
    EXPECT_EQ(story.take(), "1..100");
}

TEST_P(Promise, AnotherUsersMessagesAreCopiedBeforeTheHandlerSeesThem) {
    if (!may_be_another_user()) {
        GTEST_SKIP() << kNeedsOtherUsers;
    }
    std::filesystem::permissions(folder.path(), std::filesystem::perms::all);
    start_engine();
    for (const char* const user : {"65534", "0"}) {
        meet(user);
        ASSERT_EQ(ask("send", 1), "");
        std::string place;
        poll_message([&](const Message& message) { place = place_of(message.bytes().data()); });
        EXPECT_EQ(place, user == std::string("0") ? "r--s" : "private");
        EXPECT_EQ(ask("settle"), "");
    }
}

}  // namespace
}  // namespace bowline::tests
