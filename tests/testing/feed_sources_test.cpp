// An ingest whose lines are other nodes' ingests, and what the readers of any ingest are told besides its gaps.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs.hpp"

namespace bowline::testing {
namespace {

/// Keeps the exchange's numbers of the topic `itch`, and a line for each event about them.
struct ItchReader {
    void on_message(const Message& message) {
        EXPECT_EQ(message.topic(), "itch");
        for (std::string_view rest = message.text().substr(20); !rest.empty(); rest.remove_prefix(8)) {
            numbers.push_back(std::stoull(std::string(rest.substr(2, 6))));
        }
    }
    void on_event(const Event& event) {
        const std::string name = event.name();
        if (name.starts_with("ingest_") || name.starts_with("feed_") || event.kind == Kind::topic_gap) {
            events.push_back(name + " " + std::to_string(event.first) + "-" + std::to_string(event.last));
        }
    }

    std::vector<std::uint64_t> numbers;
    std::vector<std::string> events;
};

ItchReader read_itch(Engine& engine) {
    EXPECT_TRUE(engine.subscribe(">", {.from = From::first}));
    return {};
}

std::vector<std::uint64_t> itch_numbers(std::uint64_t first, std::uint64_t last) {
    std::vector<std::uint64_t> all;
    for (; first <= last; ++first) {
        all.push_back(first);
    }
    return all;
}

/// The nodes `feed1` and `feed2` each have a line of one MoldUDP64 feed. `desk` merges them. All three name their
/// topic `itch`.
struct TwoHandlers {
    explicit TwoHandlers(std::uint64_t seed = 1) : world({.seed = seed}) {}

    static Config itch_node(const std::string& name, const std::string& lines, bool has_journal) {
        Config config{
            .name = name, .device = "udp", .address = name == "desk" ? "10.0.0.3" : "10.0.0." + name.substr(4)};
        for (const auto& [peer, address] :
             {std::pair("feed1", "10.0.0.1"), {"feed2", "10.0.0.2"}, {"desk", "10.0.0.3"}}) {
            if ((name == "desk") != (peer == std::string("desk"))) {
                config.peers.push_back({.name = peer, .address = address});
            }
        }
        EXPECT_TRUE(lines.empty() || config.set("ingest", "itch format=moldudp64 lines=" + lines));
        return has_journal ? with_journal(config) : config;
    }
    static std::string line_of(int handler) { return "233.0.0." + std::to_string(handler) + ":5000"; }

    void start(bool have_journals = false, const std::string& desks_lines = "itch@feed1,itch@feed2") {
        world.start(itch_node("feed1", line_of(1), have_journals));
        world.start(itch_node("feed2", line_of(2), have_journals));
        desk = world.start(itch_node("desk", desks_lines, have_journals), read_itch);
        world.run_for(1s);
    }
    void send_to(int handler, std::uint64_t first, std::uint64_t count) {
        std::string bytes = "SESSION001";
        for (unsigned shift = 64; shift != 0; shift -= 8) {
            bytes += static_cast<char>(first >> (shift - 8));
        }
        bytes += {'\0', static_cast<char>(count)};
        for (std::uint64_t number = first; number != first + count; ++number) {
            bytes += std::string{'\0', '\6'} + std::to_string(1'000'000 + number).substr(1);
        }
        world.send_datagram(line_of(handler), std::as_bytes(std::span(bytes)));
    }
    /// A message each millisecond, to both.
    void send(std::uint64_t first, std::uint64_t last) {
        for (; first <= last; ++first) {
            send_to(1, first, 1);
            send_to(2, first, 1);
            world.run_for(1ms);
        }
    }
    std::string lines_of_desk() { return world.ctl("desk", R"({"command":"ingests"})"); }

    World world;
    Node<ItchReader> desk;
};

struct FeedSources : TwoHandlers, ::testing::Test {};

TEST_F(FeedSources, TheDeathOfOneCostsNoTimeAndIsShown) {
    start();
    send(1, 100);
    EXPECT_THAT(lines_of_desk(), ::testing::Not(::testing::HasSubstr(R"("down":true)")));
    world.crash("feed1");
    for (std::uint64_t number = 101; number <= 500; ++number) {
        send(number, number);
        ASSERT_EQ(desk->numbers.size(), number) << "within a millisecond";
    }
    send(502, 523);  // each of the two ingests waits 10 ms
    EXPECT_THAT(desk->events, ::testing::ElementsAre("feed_started 1-0", "ingest_gap 501-501"));
    world.run_for(1min);
    EXPECT_THAT(lines_of_desk(), ::testing::HasSubstr(R"("source":true,"down":true)"));
}

TEST_F(FeedSources, AHoleOfOneWaitsForTheOtherWhileThatIsPaused) {
    start();
    send(1, 10);
    world.pause("feed2");
    send_to(2, 11, 1);
    send(12, 150);
    world.resume("feed2");
    world.run_for(100ms);
    EXPECT_EQ(desk->numbers, itch_numbers(1, 150));
}

TEST_F(FeedSources, ARestartedMergerGetsFromItsSourcesWhatItHasMissed) {
    start(true);
    send(1, 2000);
    world.crash("desk");
    send(2001, 2500);
    world.restart("desk");
    world.run_for(2s);
    send(2501, 2510);
    EXPECT_EQ(desk->numbers, itch_numbers(1, 2510));
    EXPECT_THAT(desk->events, ::testing::ElementsAre("feed_started 1-0"));
}

TEST_F(FeedSources, AnIngestCanHaveALineOfItsOwnBesideASource) {
    world.start(itch_node("feed1", line_of(1), false));
    desk = world.start(itch_node("desk", line_of(2) + ",itch@feed1", false), read_itch);
    world.run_for(1s);
    for (std::uint64_t number = 1; number <= 200; ++number) {
        send_to(number % 3 == 0 ? 1 : 2, number, 1);
        world.run_for(1ms);
    }
    world.run_for(20ms);  // `feed1` waits at each of its holes
    EXPECT_EQ(desk->numbers, itch_numbers(1, 200));
}

TEST_F(FeedSources, EachReaderIsToldOfEachSilenceOnce) {
    const auto handler = world.start(itch_node("feed1", line_of(1), false), [](Engine&) { return ItchReader(); });
    const auto own = world.start(itch_node("feed2", line_of(2), false), read_itch);
    world.run_for(1s);
    send(700, 720);
    world.run_for(4s);
    EXPECT_THAT(own->events, ::testing::ElementsAre("feed_started 700-0"));
    world.run_for(4s);
    EXPECT_THAT(own->events, ::testing::ElementsAre("feed_started 700-0", "feed_silent 721-0"));
    world.crash("feed2");
    desk = world.start(itch_node("desk", "", false), read_itch);
    world.run_for(1min);
    send_to(1, 721, 1);
    world.run_for(1min);
    const auto told = ::testing::ElementsAre("feed_started 700-0", "feed_silent 721-0", "feed_silent 722-0");
    EXPECT_THAT(handler->events, told) << "it does not subscribe";
    EXPECT_THAT(desk->events, told) << "it has joined during the first silence";
}

TEST_F(FeedSources, TheDropsOfDatagramsWithoutNumbersAreReported) {
    Config config = itch_node("feed1", "", true);
    ASSERT_TRUE(config.set("ingest", "raw format=none history=64KiB lines=" + line_of(1)));
    const auto handler = world.start(config, reader_of("raw"));
    world.run_for(1s);
    world.set_disk_full("feed1");
    constexpr std::uint64_t kSent = 400;
    for (std::uint64_t sent = 0; sent != kSent; ++sent) {
        if (sent + 1 == kSent) {
            world.set_disk_full("feed1", false);
            world.run_for(10s);
        }
        send_to(1, 1, 100);
        world.run_for(1ms);
    }
    std::uint64_t dropped = 0;
    for (const Event& event : handler->events) {
        dropped += event.kind == Kind::feed_incomplete && event.first == 0 ? event.last : 0;
    }
    EXPECT_GT(dropped, 0U);
    EXPECT_EQ(handler->texts.size() + dropped, kSent);
}

TEST_F(FeedSources, ARefusalOfASourceIsNoEventAndOtherPeersAreNotAsked) {
    const auto with_rule = [](Config config, const std::string& reader) {
        config.permissions = {{.topics = "itch", .publish = {"*"}, .subscribe = {reader}}};
        return config;
    };
    const auto source = world.start(with_rule(itch_node("feed1", line_of(1), false), "risk"), record);
    const auto other = world.start(with_rule(itch_node("feed2", line_of(2), false), "risk"), record);
    const auto merger = world.start(itch_node("desk", "itch@feed1", false), record);
    world.run_for(2s);
    EXPECT_EQ(merger->find(Kind::subscription_denied), nullptr);
    EXPECT_THAT(lines_of_desk(), ::testing::HasSubstr(R"("source":true,"down":true)"));
    EXPECT_THAT(world.report(), ::testing::HasSubstr("this node may not subscribe to 'itch'"));
    EXPECT_NE(source->find(Kind::subscriber_denied), nullptr);
    EXPECT_EQ(other->find(Kind::subscriber_denied), nullptr);
}

/// Keeps each datagram of the topic `cboe` as its number, or as its text if it is unsequenced, and the events among
/// them.
struct PitchReader {
    void on_message(const Message& message) {
        const std::string_view text = message.text();
        std::uint32_t number = 0;
        for (std::size_t at = 8; at-- != 4;) {
            number = number << 8U | static_cast<unsigned char>(text[at]);
        }
        seen.push_back(number == 0 ? std::string(text.substr(8)) : std::to_string(number) + (text[2] == 0 ? "+" : ""));
    }
    void on_event(const Event& event) {
        if (const std::string name = event.name();
            name.starts_with("ingest_") || event.kind == Kind::feed_incomplete || event.kind == Kind::topic_gap) {
            seen.push_back(name + " " + std::to_string(event.first) + "-" + std::to_string(event.last));
        }
    }

    std::vector<std::string> seen;
};

/// The same nodes with a feed that has neither send times nor ends of sessions, but unsequenced datagrams.
struct PitchSources : TwoHandlers, ::testing::Test {
    static Config pitch_node(const std::string& name, const std::string& keys, bool has_journal) {
        Config config = itch_node(name, "", has_journal);
        EXPECT_TRUE(config.set("ingest", "cboe format=pitch lines=" + keys));
        return config;
    }
    void start_handler(int handler, bool has_journal, const std::string& keys = "") {
        world.start(pitch_node("feed" + std::to_string(handler), line_of(handler) + keys, has_journal));
    }
    void start_desk(bool has_journal, const std::string& keys = "cboe@feed1,cboe@feed2") {
        reader = world.start(pitch_node("desk", keys, has_journal), [](Engine& engine) {
            EXPECT_TRUE(engine.subscribe("cboe", {.from = From::first}));
            return PitchReader();
        });
        world.run_for(1s);
    }
    /// The second handler gets it a little later. With `is_due`, the reader is expected to get it next.
    void bring(std::uint32_t number, std::uint8_t count, const std::string& body, bool is_due = true) {
        const std::size_t size = 8 + body.size();
        std::string bytes = {static_cast<char>(size), static_cast<char>(size >> 8U), static_cast<char>(count), '\1'};
        for (unsigned shift = 0; shift != 32; shift += 8) {
            bytes += static_cast<char>(number >> shift);
        }
        bytes += body;
        for (const int handler : {1, 2}) {
            if (handler != deaf_handler) {
                world.send_datagram(line_of(handler), std::as_bytes(std::span(bytes)));
            }
            world.run_for(200us);
        }
        if (is_due) {
            due.push_back(number == 0 ? body : std::to_string(number) + (count == 0 ? "+" : ""));
        }
    }
    /// Datagrams of so many messages, for the numbers from `first` to before `end`.
    void bring_numbers(std::uint32_t first, std::uint32_t end, std::uint8_t count = 1, bool is_due = true) {
        for (; first < end; first += count) {
            bring(first, count, std::string(std::size_t{2} * count, '\2'), is_due);
        }
    }

    /// Empty if the reader has got just what is due.
    [[nodiscard]] std::string first_difference() const {
        const auto [seen, expected] = std::ranges::mismatch(reader->seen, due);
        const std::string got = seen != reader->seen.end() ? *seen : "nothing";
        return seen == reader->seen.end() && expected == due.end()
                   ? ""
                   : got + " in place of " + (expected != due.end() ? *expected : "nothing");
    }

    Node<PitchReader> reader;
    std::vector<std::string> due;
    int deaf_handler = 0;  ///< its line loses everything
};

TEST_F(PitchSources, AMergerThatRestartsInAnOpeningBurstRepeatsNothing) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(true);
    bring_numbers(1, 20'001, 200);
    world.run_for(2s);
    bring_numbers(20'001, 50'001, 200);
    world.run_for(200ms);
    world.crash("desk");
    bring_numbers(50'001, 52'001, 200);
    world.restart("desk");
    world.run_for(2s);
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, ARestartedMergerRepeatsNoDatagramWithoutANumber) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(true);
    bring_numbers(1, 10);
    bring(0, 1, "first definition");
    bring(10, 0, "");
    bring(0, 1, "second definition");
    world.run_for(200ms);
    world.crash("feed1");  // the other's copies have arrived later than those in the journal
    world.crash("desk");
    bring(0, 1, "third definition");
    world.restart("desk");
    world.run_for(2s);
    bring(10, 0, "");
    world.run_for(1s);
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, AReturningSourceRepeatsNoDatagramWithoutANumber) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(false);
    bring_numbers(1, 10);
    world.partition({"feed2"}, {"desk"});
    for (int definition = 0; definition != 5000; ++definition) {
        bring(0, 1, "definition " + std::to_string(definition));
    }
    world.run_for(40s);
    world.crash("feed1");
    bring(0, 1, "only the second has this");
    world.heal();
    world.run_for(20s);
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, ASourceThatReturnsHoursLaterBeginsNoNewDay) {
    start_handler(1, true);
    start_desk(false, line_of(2) + ",cboe@feed1");
    bring_numbers(1, 100);
    world.partition({"feed1"}, {"desk"});
    bring(0, 1, "definition");
    for (std::uint32_t number = 100; number != 1300; number += 100) {
        world.run_for(10s);
        bring_numbers(number, number + 100, 10);
    }
    world.run_for(61min);
    world.heal();
    world.run_for(20s);
    EXPECT_THAT(lines_of_desk(), ::testing::HasSubstr(R"("duplicates":220)")) << "all of the source has been read";
    bring_numbers(1300, 1310);
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, AMergerWhoseJournalIsSlowerThanItsSourcesHasNoGap) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(true, "cboe@feed1,cboe@feed2 history=64KiB buffer=64KiB");
    bring_numbers(1, 10);
    world.run_for(200ms);
    world.crash("desk");
    bring_numbers(10, 300'010, 200);
    world.restart("desk");
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"desk"}, .time = 100ms});
    world.run_for(5s);
    world.heal();  // the reader has fallen behind, and reads the journal
    world.run_for(1s);
    EXPECT_EQ(first_difference(), "");
    EXPECT_THAT(lines_of_desk(), ::testing::HasSubstr(R"("dropped":0)"));
}

/// The first source has holes that only the second can fill, and the merger's disk is full now and then.
TEST_F(PitchSources, AFullDiskOfTheMergerLosesNothingThatASourceHas) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(true, "cboe@feed1,cboe@feed2 history=64KiB buffer=64KiB");
    world.set_link("feed2", "desk", {.delay = 20ms});
    std::uint32_t number = 1;
    for (const auto full_for : {100ms, 15'000ms, 1000ms}) {
        bring_numbers(number, number + 200, 200);
        number += 200;
        world.run_for(100ms);
        world.set_disk_full("desk");
        for (int datagram = 1; datagram <= 600; ++datagram, number += 200) {
            deaf_handler = datagram % 7 == 0 ? 1 : 0;
            bring_numbers(number, number + 200, 200);
            world.run_for(1ms);
        }
        world.run_for(full_for);
        EXPECT_THAT(lines_of_desk(), ::testing::Not(::testing::HasSubstr(R"("down":true)")));
        world.set_disk_full("desk", false);
        world.run_for(15s);
    }
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, AHoleWaitsForASourceWhoseBacklogIsPassedOver) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(false);
    bring_numbers(1, 10);
    world.partition({"feed2"}, {"desk"});
    bring_numbers(10, 300'010, 200);
    world.run_for(70s);
    bring_numbers(300'010, 300'020);
    world.heal();
    world.set_link("feed2", "desk", {.delay = 1ms});
    world.begin_fault(
        {.kind = BOWLINE_FAULT_SLOW_LINK, .nodes = {"feed2"}, .bits_per_second = 2'000'000, .buffer_bytes = 20'000});
    for (int left = 3000; lines_of_desk().find(R"("down":true)") != std::string::npos; world.run_for(10ms)) {
        ASSERT_NE(--left, 0) << "the backlog does not begin";
    }
    deaf_handler = 1;
    bring_numbers(300'020, 300'021);
    deaf_handler = 0;
    bring_numbers(300'021, 300'030);
    world.run_for(10s);
    EXPECT_EQ(first_difference(), "");
}

/// While the merger's disk is full, its sources restart or are cut off. One of them is an ingest of its own node.
TEST_F(PitchSources, ASourceThatIsNotBeingReadMayRestartOrBeOnTheSameNode) {
    start_handler(1, true);
    Config config = pitch_node("desk", "cboe@feed1,own@desk history=64KiB buffer=64KiB", true);
    config.ingests.push_back({.topic = "own", .format = "pitch", .lines = {line_of(2)}});
    reader = world.start(config, [](Engine& engine) {
        EXPECT_TRUE(engine.subscribe("cboe", {.from = From::first}));
        return PitchReader();
    });
    world.run_for(1s);
    bring_numbers(1, 201, 200);
    std::uint32_t number = 201;
    for (int round = 0; round != 4; ++round, number += 120'000) {
        world.run_for(1s);
        world.set_disk_full("desk");
        deaf_handler = round == 0 ? 1 : 2;
        bring_numbers(number, number + 120'000, 200);
        world.run_for(1s);
        if (round == 3) {
            world.partition({"feed1"}, {"desk"});
        } else if (round != 0) {
            round == 1 ? world.crash("feed1") : world.stop("feed1");
        }
        world.run_for(10s);
        world.heal();
        world.run_for(20s);
        ASSERT_EQ(first_difference(), "") << round;
    }
}

/// The source has no journal. It is asked to stop while it is paused, and the merger has room again within its linger.
TEST_F(PitchSources, ASourceThatStopsWaitsForAMergerThatHasNoRoom) {
    start_handler(1, false);
    start_desk(true, "cboe@feed1 history=64KiB buffer=64KiB");
    deaf_handler = 2;
    bring_numbers(1, 201, 200);
    world.run_for(1s);
    world.begin_fault({.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"desk"}, .time = 20ms});
    world.pause("desk");
    bring_numbers(201, 240'201, 200);
    world.resume("desk");
    world.run_for(10ms);
    ASSERT_LT(reader->seen.size(), due.size() / 2);
    world.stop("feed1");
    world.heal();
    world.run_for(5s);
    EXPECT_EQ(first_difference(), "");
}

/// Each source lacks datagrams that only the other has. They are paused often, also while their links lose packets and
/// while one of them stops.
TEST_F(PitchSources, PausesAtAnyMomentLoseAndRepeatNothing) {
    start_handler(1, false);
    start_handler(2, false);
    start_desk(true, "cboe@feed1,cboe@feed2 history=64KiB buffer=64KiB");
    bring_numbers(1, 201, 200);
    std::uint32_t number = 201;
    for (int round = 0; round != 20; ++round) {
        world.run_for(3s);
        for (const char* const handler : {"feed1", "feed2"}) {
            world.set_link(handler, "desk", {.loss = 0.01, .delay = 1us * (10 + world.random() % 500)});
        }
        world.begin_fault(
            {.kind = BOWLINE_FAULT_SLOW_DISK, .nodes = {"desk"}, .time = 1ms * (5 + world.random() % 20)});
        for (std::uint64_t left = 400 + world.random() % 400; left != 0; --left, number += 200) {
            deaf_handler = left > 1 && left % 9 < 2 ? static_cast<int>(1 + left % 9) : 0;
            bring_numbers(number, number + 200, 200);
        }
        const std::string victim = round % 2 == 0 ? "feed1" : "feed2";
        world.run_for(1ms * (world.random() % 50));
        world.stop(victim);
        world.heal();
        world.run_for(10s);
        ASSERT_EQ(first_difference(), "") << round;
        bring_numbers(number, number + 200, 200);
        number += 200;
    }
}

TEST_F(PitchSources, AStopOnAFullDiskIsToldToOtherNodesAfterTheLastMessage) {
    start_handler(1, true, " history=64KiB");
    reader = world.start(itch_node("desk", "", false), [](Engine& engine) {
        EXPECT_TRUE(engine.subscribe("cboe", {.from = From::first}));
        return PitchReader();
    });
    world.run_for(1s);
    deaf_handler = 2;
    world.set_disk_full("feed1");
    bring_numbers(1, 120'001, 200);
    bring(0, 1, std::string(800, '.'));
    world.run_for(1s);
    const std::size_t published = reader->seen.size();
    ASSERT_LT(published, 600U);
    world.stop("feed1");
    world.run_for(5s);
    due.resize(published);
    due.insert(due.end(), {"feed_incomplete " + std::to_string(published * 200 + 1) + "-0", "feed_incomplete 0-1"});
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, TheLogSaysWhenTheLastSourceDiesAndGivesAdviceForSources) {
    start_handler(1, false);
    start_handler(2, false);
    start_desk(false);
    world.run_for(10s);
    EXPECT_THAT(world.report(), ::testing::HasSubstr("is sending, check that the sources' nodes run"));
    world.crash("feed1");
    world.run_for(1min);
    EXPECT_THAT(world.report(), ::testing::HasSubstr("has only one working source"));
    world.crash("feed2");
    world.run_for(1min);
    EXPECT_THAT(world.report(), ::testing::HasSubstr("has no working source"));
    world.restart("feed1");
    world.run_for(1min);
    EXPECT_THAT(world.report(), ::testing::Not(::testing::ContainsRegex("warning[^\n]*working source again")));
}

TEST_F(PitchSources, TheDropsOfASourceAreReportedUnlessAnotherIsWhole) {
    const auto handler = world.start(pitch_node("feed1", line_of(1) + " history=64KiB buffer=64KiB", true), record);
    start_handler(2, false);
    start_desk(false);
    std::uint32_t number = 1;
    int definitions = 0;
    const auto overflow_first = [&] {
        bring(0, 1, "definition " + std::to_string(++definitions));
        world.set_disk_full("feed1");
        for (int left = 400; left != 0; --left) {
            bring(0, 1, std::to_string(++definitions) + std::string(800, '.'));
        }
        world.set_disk_full("feed1", false);
        for (int second = 0; second != 20; ++second, ++number) {
            bring_numbers(number, number + 1);
            world.run_for(1s);
        }
    };
    overflow_first();
    ASSERT_NE(handler->find(Kind::feed_incomplete), nullptr);
    EXPECT_EQ(first_difference(), "");

    world.crash("feed2");
    world.run_for(1min);
    reader->seen.clear();
    due.clear();
    overflow_first();
    std::size_t accounted = 0;
    for (const std::string& it : reader->seen) {
        accounted += it.starts_with("feed_incomplete 0-") ? std::stoull(it.substr(18)) : 1;
    }
    EXPECT_LT(reader->seen.size(), due.size());
    EXPECT_EQ(accounted, due.size());
}

TEST_F(PitchSources, AGapInTheTopicOfTheLastSourceIsReported) {
    start_handler(1, false, " history=64KiB");
    start_desk(false, "cboe@feed1");
    deaf_handler = 2;
    bring_numbers(1, 100);
    world.partition({"feed1"}, {"desk"});
    world.run_for(1min);
    bring_numbers(100, 110, 1, false);
    for (int left = 400; left != 0; --left) {
        bring(0, 1, std::to_string(left) + std::string(800, '.'), false);
    }
    world.heal();
    world.run_for(20s);
    due.insert(due.end(), {"feed_incomplete 0-410", "feed_incomplete 100-0", "ingest_restarted 1-99"});
    bring(1, 1, "\2b");
    bring(2, 1, "\2b");
    world.run_for(1s);
    EXPECT_EQ(first_difference(), "");
}

TEST_F(PitchSources, ASourceThatWasDownAtARestartIsReportedUnlessAnotherWasUp) {
    start_handler(1, true);
    start_handler(2, true);
    start_desk(false);
    bring_numbers(1, 100);
    for (const bool is_last_source : {false, true}) {
        world.run_for(5s);
        world.crash("feed1");
        world.run_for(2min);
        world.restart("feed1");
        world.run_for(5s);
        if (is_last_source) {
            due.emplace_back("feed_incomplete 100-0");
        }
        due.emplace_back("ingest_restarted 1-99");
        for (std::uint32_t number = 1; number != 100; ++number) {
            bring(number, 1, is_last_source ? "\2c" : "\2b");
        }
        world.run_for(1s);
        EXPECT_EQ(first_difference(), "");
        if (!is_last_source) {
            world.crash("feed2");
        }
    }
}

/// Each handler's line has its own framing and losses, and the links lose packets. The handlers are killed in turn.
TEST(SourceSeeds, GiveEachMessageOnceAndAGapOnlyWhereAllHaveOne) {
    for (const std::uint64_t seed : seeds(30)) {
        TwoHandlers nodes(seed);
        World& world = nodes.world;
        nodes.start(seed % 2 == 0);
        for (const char* const handler : {"feed1", "feed2"}) {
            world.set_link(handler, "desk", {.loss = 0.01, .delay = 1us * (10 + world.random() % 2000)});
        }
        std::set<std::uint64_t> due;  // what a handler has had that was not about to die or just starting
        std::uint64_t next = 1;
        const auto play = [&](int bursts, int unreliable) {
            for (; bursts != 0; --bursts, next += 12) {
                for (const int handler : {1, 2}) {
                    for (std::uint64_t first = next, count = 0; first != next + 12; first += count) {
                        count = std::min(1 + world.random() % 5, next + 12 - first);
                        if (first == 1 || first + count == next + 12 || world.random() % 5 != 0) {
                            nodes.send_to(handler, first, count);
                            const auto numbers = itch_numbers(first, handler != unreliable ? first + count - 1 : 0);
                            due.insert(numbers.begin(), numbers.end());
                        }
                    }
                }
                world.run_for(50ms);
            }
        };
        for (const int victim : {1, 2, 1}) {
            const std::string name = "feed" + std::to_string(victim);
            play(10, 0);
            play(5, victim);
            world.random() % 2 == 0 ? world.crash(name) : world.cut_power(name);
            play(static_cast<int>(world.random() % 20), victim);
            world.restart(name);
            play(40, victim);
        }
        world.run_for(1s);

        std::vector<std::uint64_t> accounted = nodes.desk->numbers;
        EXPECT_TRUE(std::ranges::is_sorted(accounted)) << world.report();
        EXPECT_TRUE(std::ranges::includes(accounted, due)) << world.report();
        for (const std::string& event : std::span(nodes.desk->events).subspan(1)) {
            ASSERT_THAT(event, ::testing::StartsWith("ingest_gap ")) << world.report();
            const auto gap =
                itch_numbers(std::stoull(event.substr(11)), std::stoull(event.substr(event.find('-') + 1)));
            accounted.insert(accounted.end(), gap.begin(), gap.end());
        }
        std::ranges::sort(accounted);
        EXPECT_EQ(accounted, itch_numbers(1, next - 1)) << world.report();
    }
}

}  // namespace
}  // namespace bowline::testing
