// Topics with a journal, on real files. A crash is a copy of the folder that is taken while its publisher runs.
#include "bowline/journal.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/await.hpp"
#include "tests/engine/engine_counter.hpp"
#include "tests/engine/topics/nodes.hpp"
#include "tests/test_clock.hpp"

namespace bowline::tests {
namespace {

using testing::HasSubstr;

class JournaledTopics : public Topics {
protected:
    void SetUp() override {
        Topics::SetUp();
        restart("journal");
    }
    [[nodiscard]] std::string path_of(const std::string& name) const { return disk.path() + "/" + name; }
    [[nodiscard]] Config journaling(const std::string& name) const {
        Config config = config_of("a");
        config.journal = path_of(name);
        config.journal_segment_bytes = 256U << 10U;
        return config;
    }
    void restart(const Config& config) {
        a->engine.stop([](const Message& /*message*/) {}, {});
        a.reset();
        a.emplace(config);
    }
    void restart(const std::string& name) { restart(journaling(name)); }
    void restart_subscriber_with_small_window() {
        b->engine.stop(*b, {});
        b.emplace(small_window_config_of("b"));
    }
    /// A link that is being made needs several descriptors for a moment.
    [[nodiscard]] bool await_link() {
        return until([&] { return a->engine.peer("b")->status().up && b->engine.peer("a")->status().up; });
    }
    [[nodiscard]] bool open(PublishOptions options = {}) {
        options.history_bytes = kSmallHistory;
        const Result<Publisher> opened = a->engine.publish("md.x", options);
        EXPECT_TRUE(opened) << opened.error().message;
        topic = opened ? *opened : Publisher();
        return opened.has_value();
    }
    [[nodiscard]] bool sync() {
        return until([&] { return topic.status().synced == topic.status().sent; });
    }
    void copy_journal_to(const std::string& name) const {
        std::filesystem::copy(path_of("journal"), path_of(name), std::filesystem::copy_options::recursive);
    }
    /// Takes the log's folder away, so that no further file can be made in it.
    void break_journal() const { std::filesystem::rename(path_of("journal"), path_of("elsewhere")); }
    [[nodiscard]] const TopicNode::Log& read() { return b->logs["a:md.x"]; }

    tools::ScratchFolder disk;
};

INSTANTIATE_TEST_SUITE_P(Ways, JournaledTopics,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::dedicated, TopicWay::udp)),
                         name_of_way);

TEST_P(JournaledTopics, HistoryOfEverySizeRunsIntoLiveMessages) {
    ASSERT_TRUE(open());
    for (const std::size_t size : {0UL, 1UL, 64UL, topic.message_max()}) {
        ASSERT_TRUE(publish(500, size));
    }
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}));
    ASSERT_TRUE(a->engine.subscribe("md.x", {.from = From::first}));
    ASSERT_TRUE(until([&] { return send(100), read().messages > 2100; }));
    ASSERT_TRUE(catch_up(*b) && catch_up(*a));
    EXPECT_EQ(read().messages, topic.status().sent);
    EXPECT_EQ(a->logs["a:md.x"].messages, topic.status().sent);
    EXPECT_EQ(topic.status().oldest, 1U);
    // A neighbour goes back to reading the log itself.
    ASSERT_TRUE(until([&] {
        const std::vector<SubscriberStatus> all = topic.subscribers();
        const auto sharing = std::ranges::count(all, true, &SubscriberStatus::shares_log);
        return sharing == (shares_logs() ? 2 : 1);
    }));
}

TEST_P(JournaledTopics, MessagesLongerThanAPacketAreReplayedAlsoIntoASmallerLog) {
    topic = *a->engine.publish("md.x");
    ASSERT_TRUE(publish(4, topic.message_max()) && publish(4, 1500));
    restart("journal");
    ASSERT_TRUE(open() && publish(1, 10));
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}));
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(read().messages, 9U);
}

TEST_P(JournaledTopics, ASlowSubscriberFallsBackOnTheFilesUnlessItWantsGaps) {
    c.emplace(small_window_config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x", {.when_behind = Behind::gap}));
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}));
    for (int round = 0; round < 3; ++round) {
        b->limit = c->limit = 0;
        ASSERT_TRUE(publish(1000, 900));
        b->limit = c->limit = 256;
        ASSERT_TRUE(catch_up(*b) && catch_up(*c));
    }
    EXPECT_EQ(read().messages, 3000U);
    EXPECT_GT(c->logs["a:md.x"].missed, 0U);
}

TEST_P(JournaledTopics, AfterAnOrderlyStopNumbersAndEpochGoOn) {
    restart_subscriber_with_small_window();
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}) && publish(10, 20) && catch_up(*b));
    const std::uint64_t epoch = topic.epoch();
    b->limit = 0;
    ASSERT_TRUE(publish(1000, 900));
    a->engine.stop([](const Message& /*message*/) {}, {});
    EXPECT_EQ(topic.status().synced, 1010U);
    b->limit = 256;
    ASSERT_TRUE(until([&] { return b->has_heard("topic_deferred a:md.x"); }));
    EXPECT_EQ(b->news.back(), "topic_deferred a:md.x " + std::to_string(read().next + 1010));

    restart("journal");
    ASSERT_TRUE(open());
    EXPECT_EQ(topic.epoch(), epoch);
    EXPECT_EQ(topic.send(numbered(1011, 20)).number, 1011U);
    ASSERT_TRUE(catch_up(*b));
    EXPECT_EQ(read().messages, 1011U);
}

TEST_P(JournaledTopics, ACrashTakesBackWhatWasNotSyncedAndSaysSo) {
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}) && publish(100, 20) && sync());
    copy_journal_to("crashed");
    ASSERT_TRUE(publish(50, 20) && catch_up(*b));
    const std::uint64_t epoch = topic.epoch();

    restart("crashed");
    ASSERT_TRUE(open());
    EXPECT_NE(topic.epoch(), epoch);
    EXPECT_EQ(topic.status().synced, 100U);
    ASSERT_TRUE(publish(70, 30) && catch_up(*b));
    EXPECT_THAT(b->news, testing::ElementsAre("topic_rewound a:md.x " + std::to_string(101 + 150)));
    EXPECT_EQ(read().first, 101U);
    EXPECT_EQ(read().epoch, topic.epoch());

    // A position of the old epoch holds as far as that epoch does, and one of another log not at all.
    for (const auto& [known, next, first] : {std::tuple(epoch, 40U, 40U), {epoch, 140U, 101U}, {epoch + 2, 40U, 1U}}) {
        ASSERT_TRUE(subscription.cancel());
        b->logs.clear();
        subscription = *b->engine.subscribe("md.x", {.positions = {{"a", "md.x", known, next}}});
        ASSERT_TRUE(catch_up(*b));
        EXPECT_EQ(read().first, first);
        EXPECT_EQ(read().missed, 0U);
    }
}

TEST_P(JournaledTopics, ABackupOrAMarkedSnapshotGoesOnInANewEpoch) {
    ASSERT_TRUE(join({.history_bytes = kSmallHistory}) && publish(10, 20));
    a->engine.stop([](const Message& /*message*/) {}, {});
    copy_journal_to("copy");
    restart("journal");
    ASSERT_TRUE(open() && publish(5, 20) && catch_up(*b));
    const std::uint64_t epoch = topic.epoch();

    // It has passed the subscriber's position before the two meet.
    restart("copy");
    ASSERT_TRUE(open());
    EXPECT_NE(topic.epoch(), epoch);
    for (int i = 0; i < 8; ++i) {
        ASSERT_TRUE(send(30));
    }
    ASSERT_TRUE(catch_up(*b));
    EXPECT_TRUE(b->has_heard("topic_rewound a:md.x " + std::to_string(11 + 15)));
    EXPECT_EQ(read().first, 11U);

    for (const auto& log : std::filesystem::directory_iterator(path_of("journal"))) {
        if (log.is_directory()) {
            std::filesystem::last_write_time(log.path() / "mark", std::filesystem::file_time_type::clock::now());
        }
    }
    restart("journal");
    ASSERT_TRUE(open());
    EXPECT_NE(topic.epoch(), epoch);
}

TEST_P(JournaledTopics, ASubscriberFromNowGetsThisRunAndOneFromATimeWhatCameSince) {
    ASSERT_TRUE(open() && publish(300, 900) && sync());
    const auto between = std::chrono::system_clock::now();
    ASSERT_TRUE(publish(300, 900));
    restart("journal");
    ASSERT_TRUE(b->engine.subscribe("md.x") && open() && publish(5, 20) && catch_up(*b));
    EXPECT_EQ(read().first, 601U);

    c.emplace(config_of("c"));
    ASSERT_TRUE(c->engine.subscribe("md.x", {.from = From::time, .since = between}));
    ASSERT_TRUE(catch_up(*c));
    EXPECT_EQ(c->logs["a:md.x"].first, 301U);
    EXPECT_EQ(c->logs["a:md.x"].messages, 305U);
}

TEST_P(JournaledTopics, WhatIsNotSyncedIsNotDeliveredAndAFailedJournalRefuses) {
    ASSERT_TRUE(join(
        {.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience, .deliver = Deliver::synced},
        {.when_behind = Behind::latest}));
    ASSERT_TRUE(topic.send_keyed(7, numbered(1, 20)) && publish(500, 900) && catch_up(*b));
    EXPECT_EQ(read().messages, 501U);
    EXPECT_EQ(read().newest.at(7), 1U);

    break_journal();
    ASSERT_TRUE(until([&] {
        EXPECT_LE(read().next - 1, topic.status().synced);
        return send(900), a->has_heard("journal_failed a:md.x");
    }));
    const PublisherStatus status = topic.status();
    EXPECT_TRUE(status.has_journal_failed);
    EXPECT_LT(status.synced, status.sent);
    EXPECT_EQ(a->news.back(), "journal_failed a:md.x " + std::to_string(status.synced + 1));
    EXPECT_THAT(topic.journal_error(), HasSubstr(path_of("journal")));
    EXPECT_EQ(topic.send("x").status, SendStatus::journal_failed);
    ASSERT_TRUE(until([&] { return read().next == status.synced + 1; }));
}

TEST_P(JournaledTopics, AFailedJournalThatHasRefusedAMessageTakesNoShorterOne) {
    ASSERT_TRUE(open());
    break_journal();
    // Without a poll, which would tell the topic of the failure.
    ASSERT_TRUE(await_true([&] { return topic.send(numbered(1, 900)).status == SendStatus::journal_failed; }));
    EXPECT_EQ(topic.send("x").status, SendStatus::journal_failed);
    EXPECT_EQ(topic.send_keyed(7, numbered(1, 20)).status, SendStatus::journal_failed);
    SendStatus why = SendStatus::accepted;
    EXPECT_FALSE(topic.try_claim(1, &why));
    EXPECT_EQ(why, SendStatus::journal_failed);
}

TEST_P(JournaledTopics, AClaimIsRefusedOnceAPollHasToldThatTheJournalHasFailed) {
    ASSERT_TRUE(open());
    a->engine.poll(*a);  // or the send would do that work, and could find the failure
    break_journal();
    ASSERT_TRUE(send(100));
    std::optional<TopicClaim> claim = topic.try_claim(100);
    ASSERT_TRUE(claim);
    ASSERT_TRUE(until([&] { return a->has_heard("journal_failed a:md.x"); }));
    EXPECT_EQ(claim->commit().status, SendStatus::journal_failed);
    EXPECT_EQ(topic.status().sent, 1U);
}

TEST_P(JournaledTopics, ATopicThatMayHaveGapsGoesOnWithoutItsJournal) {
    Config config = journaling("journal");
    config.journal_when_full = Config::WhenFull::gap;
    restart(config);
    ASSERT_TRUE(join({.history_bytes = kSmallHistory, .hold_for = {"b"}, .hold_limit = kTopicPatience}));
    break_journal();
    ASSERT_TRUE(publish(1000, 900) && catch_up(*b));
    EXPECT_TRUE(topic.status().has_journal_failed);
    EXPECT_EQ(read().messages, 1000U);
}

TEST_P(JournaledTopics, AFileReaderHasAllSyncedMessagesBeforeTheTopicIsPublishedAgain) {
    ASSERT_TRUE(open({.deliver = Deliver::synced}));
    ASSERT_TRUE(publish(3, 10) && sync());
    copy_journal_to("crashed");
    std::filesystem::resize_file(list_journal(path_of("crashed"))->front().path + "/mark", 0);  // it is never synced
    restart("crashed");
    Result<JournalReader> reader = JournalReader::open(path_of("crashed"), "md.x");
    ASSERT_TRUE(reader);
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(reader->next()->kind, JournalEntry::Kind::message);
    }
    EXPECT_EQ(reader->next()->kind, JournalEntry::Kind::end);
}

TEST_P(JournaledTopics, ALargeJournalGetsItsMarksAfterTheStart) {
    ASSERT_TRUE(open({.deliver = Deliver::synced}));
    ASSERT_TRUE(publish(3, 10) && sync());
    copy_journal_to("crashed");
    const JournalLog log = list_journal(path_of("crashed"))->front();
    std::filesystem::resize_file(log.path + "/mark", 0);
    for (std::uint64_t id = 1'000'000'000'000'000; id != 1'000'000'000'001'500; ++id) {
        std::filesystem::create_directory(path_of("crashed") + "/old@a." + std::to_string(id));
    }
    restart("crashed");
    Result<JournalReader> reader = JournalReader::open(log);
    ASSERT_TRUE(reader);
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(reader->next(kTopicPatience)->kind, JournalEntry::Kind::message);
    }
}

class BlockedPublish : public JournaledTopics {};
INSTANTIATE_TEST_SUITE_P(Ways, BlockedPublish,
                         testing::Combine(testing::Values(Config::Mode::inline_),
                                          testing::Values(TopicWay::shared_log, TopicWay::udp)),
                         name_of_way);

TEST_P(BlockedPublish, SendsHeartbeatsFromAHandlerAndKeepsAClaim) {
    ASSERT_TRUE(open());
    Config config = journaling("journal");
    config.set_heartbeat(std::chrono::milliseconds(2));
    restart(config);
    int leased = -1;
    for (const auto& file : std::filesystem::recursive_directory_iterator(config.journal)) {
        leased = file.path().filename() == "head.0" ? ::open(file.path().c_str(), O_RDONLY | O_CLOEXEC) : leased;
    }
    ASSERT_EQ(::fcntl(leased, F_SETSIG, SIGURG), 0);  // which is ignored by default
    ASSERT_EQ(::fcntl(leased, F_SETLEASE, F_RDLCK), 0);

    // The lease blocks publish() until `c` has heard from `a` many times.
    std::atomic<bool> is_done = false;
    const std::jthread peer([&] {
        TopicNode node(config_of("c"));
        const auto poll_until = [&](const auto& holds) {
            EXPECT_TRUE(await_true([&] { return node.engine.poll(node), holds(); }));
        };
        poll_until([&] { return node.engine.peer("a") && node.engine.peer("a")->send(numbered(1, 8)).accepted(); });
        poll_until([&] { return ::fcntl(leased, F_GETLEASE) == F_UNLCK; });
        const std::uint64_t before = engine_counter(node.engine, "rx_packets");
        poll_until([&] { return engine_counter(node.engine, "rx_packets") > before + 30; });
        ::close(leased);
        poll_until([&] { return node.unicasts == 1; });
        node.engine.stop([](const Message& /*message*/) {}, {});
        is_done = true;
    });
    const auto on_message = [&](const Message& message) {
        std::optional<Claim> claim = message.peer().try_claim(8);
        ASSERT_TRUE(claim);
        EXPECT_TRUE(open());
        std::ranges::transform(numbered(1, 8), claim->bytes().begin(),
                               [](char it) { return static_cast<std::byte>(it); });
        EXPECT_TRUE(claim->commit().accepted());
    };
    EXPECT_TRUE(await_true([&] { return a->engine.poll(on_message), is_done.load(); }));
}

/// Lets the process open only so many more descriptors, until it is destroyed.
class SpareDescriptors {
public:
    explicit SpareDescriptors(rlim_t spare) {
        getrlimit(RLIMIT_NOFILE, &before_);
        const auto used = std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
        const rlimit limit = {static_cast<rlim_t>(used) + spare, before_.rlim_max};
        EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
    }
    ~SpareDescriptors() { setrlimit(RLIMIT_NOFILE, &before_); }

private:
    rlimit before_ = {};
};

TEST_P(JournaledTopics, MoreReplaysThanDescriptorsNeitherFailTheJournalNorCauseGaps) {
    std::vector<Publisher> all;
    for (int i = 0; i < 16; ++i) {
        topic = *a->engine.publish(std::string("md.").append(std::to_string(i)), {.history_bytes = kSmallHistory});
        ASSERT_TRUE(publish(100, 900));
        all.push_back(topic);
    }
    restart("journal");
    for (std::size_t i = 0; i < all.size(); ++i) {
        all[i] = *a->engine.publish(std::string("md.").append(std::to_string(i)), {.history_bytes = kSmallHistory});
    }
    ASSERT_TRUE(await_link());
    const SpareDescriptors spare(12);
    ASSERT_TRUE(a->engine.subscribe("md.*", {.from = From::first}));
    for (const Publisher& publisher : all) {
        topic = publisher;
        ASSERT_TRUE(publish(1, 10));
    }
    for (const Publisher& publisher : all) {
        topic = publisher;
        const TopicNode::Log& log = a->logs[std::string("a:").append(topic.name())];
        ASSERT_TRUE(until([&] { return log.next == 102; }));
        EXPECT_EQ(log.messages, 101U);
        ASSERT_TRUE(!topic.status().has_journal_failed && sync()) << topic.journal_error();
    }
}

TEST_P(JournaledTopics, ANodeCanPublishMoreTopicsThanItHasDescriptors) {
    ASSERT_TRUE(a->engine.publish("first") && await_link());
    {
        const SpareDescriptors spare(16);
        for (int i = 0; i < 16; ++i) {
            ASSERT_TRUE(a->engine.publish(std::to_string(i), {.history_bytes = kSmallHistory}));
        }
        ASSERT_TRUE(open() && publish(100, 900) && sync());
    }
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}) && catch_up(*b));
    EXPECT_EQ(read().messages, 100U);
}

TEST_P(JournaledTopics, WhatRetentionHasRemovedIsAGap) {
    Config config = journaling("journal");
    config.journal_retain_bytes = 512U << 10U;
    restart(config);
    ASSERT_TRUE(open() && publish(2000, 900));
    ASSERT_TRUE(until([&] { return topic.status().oldest > 500; }));
    ASSERT_TRUE(b->engine.subscribe("md.x", {.positions = {{"a", "md.x", topic.epoch(), 1}}}));
    ASSERT_TRUE(catch_up(*b));
    EXPECT_GE(read().missed, 500U);
    EXPECT_GE(read().messages, 300U);
}

TEST_P(JournaledTopics, ReplayKeepsToItsRate) {
    Config config = journaling("journal");
    config.journal_replay_rate = 2'000'000;
    restart(config);
    ASSERT_TRUE(open() && publish(600, 1000) && sync());
    const auto begun = std::chrono::steady_clock::now();
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}) && catch_up(*b));
    EXPECT_GT(std::chrono::steady_clock::now() - begun, std::chrono::milliseconds(200));
}

TEST_P(JournaledTopics, AWaitEndsWhenAMessageIsSynced) {
    ASSERT_TRUE(open() && send(20));
    while (topic.status().synced == 0) {
        ASSERT_TRUE(a->engine.wait_for(kTopicPatience));
        a->engine.poll(*a);
    }
    EXPECT_EQ(topic.status().written, 1U);
}

/// A journal whose next round is an hour away. Its files are looked at, because reading the status asks for a sync.
class JournalRounds : public JournaledTopics {
protected:
    void begin(const PublishOptions& options = {}) {
        Config config = journaling("journal");
        config.set_journal_write_delay(std::chrono::hours(1));
        config.set_journal_sync_delay(std::chrono::hours(1));
        if (!b) {
            config.peers.clear();
        }
        restart(config);
        ASSERT_TRUE(open(options) && append(1) && await_synced(1));
    }
    [[nodiscard]] bool append(int count, std::size_t size = 20) {
        for (; count != 0 && topic.send(numbered(sent + 1, size)); --count) {
            ++sent;
        }
        a->engine.poll(*a);
        return count == 0;
    }
    [[nodiscard]] JournalLog files() const {
        const Result<std::vector<JournalLog>> logs = list_journal(path_of("journal"));
        return logs && !logs->empty() ? logs->front() : JournalLog();
    }
    [[nodiscard]] bool await_synced(std::uint64_t number) {
        return until([&] { return files().synced >= number; });
    }

    std::uint64_t sent = 0;
};

INSTANTIATE_TEST_SUITE_P(Ways, JournalRounds,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::dedicated, TopicWay::udp)),
                         name_of_way);

TEST_P(JournalRounds, SubscribersAndOneLookAtTheStatusDoNotHurryTheDisk) {
    begin();
    ASSERT_TRUE(append(5));
    EXPECT_EQ(topic.status().sent, 6U);
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}) && until([&] { return read().messages == 6; }));
    EXPECT_EQ(files().newest, 1U);
    topic.request_sync();
    EXPECT_TRUE(await_synced(6));
}

TEST_P(JournalRounds, AProgramThatKeepsReadingTheStatusIsWaiting) {
    begin();
    ASSERT_TRUE(append(5));
    EXPECT_TRUE(sync());
}

TEST_P(JournalRounds, AProgramThatReadsTheStatusAndSleepsIsWaiting) {
    begin();
    ASSERT_TRUE(append(5));
    EXPECT_EQ(topic.status().synced, 1U);
    while (files().synced != 6) {
        ASSERT_TRUE(a->engine.wait_for(kTopicPatience));
        a->engine.poll(*a);
    }
}

TEST_P(JournalRounds, ASenderThatAsksWhatIsHandledIsWaiting) {
    begin();
    Sender sender = *topic.open_sender();
    ASSERT_TRUE(sender.send(numbered(2, 20)));
    EXPECT_TRUE(until([&] { return sender.handled() == 1; }));
}

TEST_P(JournalRounds, ATopicThatDeliversWhatIsSyncedAwaitsNoRound) {
    begin({.deliver = Deliver::synced});
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}));
    for (int i = 0; i < 3; ++i) {
        ASSERT_TRUE(append(1) && until([&] { return read().messages == sent; }));
    }
}

TEST_P(JournalRounds, ALogIsSyncedBeforeItIsFull) {
    begin();
    ASSERT_TRUE(append(20, 500));
    EXPECT_TRUE(await_synced(2));
}

TEST_P(JournalRounds, ClosingATopicAwaitsNoRound) {
    begin();
    ASSERT_TRUE(b->engine.subscribe("md.x", {.from = From::first}) && until([&] { return read().messages == 1; }));
    b->limit = 0;  // so the topic waits for this subscriber
    ASSERT_TRUE(append(5) && topic.close() && await_synced(6));
    EXPECT_FALSE(a->has_heard("topic_closed"));
}

TEST_P(JournalRounds, AStopAwaitsNoRound) {
    b.reset();  // a stop may wait for a peer
    begin();
    ASSERT_TRUE(append(5));
    const auto begun = std::chrono::steady_clock::now();
    a->engine.stop(*a, 2 * kTopicPatience);
    EXPECT_LT(std::chrono::steady_clock::now() - begun, kTopicPatience);
    EXPECT_EQ(files().synced, 6U);
}

TEST_P(JournaledTopics, TheRoundsNeedNobodyToAsk) {
    ASSERT_TRUE(open());
    for (std::uint64_t number = 1; number <= 3; ++number) {
        ASSERT_TRUE(topic.send(numbered(number, 20)));
        ASSERT_TRUE(until([&] {
            const Result<std::vector<JournalLog>> logs = list_journal(path_of("journal"));
            return logs && !logs->empty() && logs->front().synced == number;
        }));
    }
}

TEST_P(JournaledTopics, TheRoundsNeedNoPollAfterAPause) {
    using namespace std::chrono_literals;
    b.reset();
    ASSERT_TRUE(open());
    const auto written = [&] {
        const Result<std::vector<JournalLog>> logs = list_journal(path_of("journal"));
        return logs && !logs->empty() ? logs->front().newest : 0;
    };
    std::chrono::steady_clock::duration shortest = 1h;
    for (std::uint64_t number = 1; number <= 20 && shortest > 300ms; ++number) {
        TestClock::advance(2s);
        std::this_thread::sleep_for(200ms);  // nothing shows that the journal's thread has ended its rounds
        const auto sent_at = std::chrono::steady_clock::now();
        ASSERT_TRUE(topic.send(numbered(number, 20)));
        while (written() != number) {
            ASSERT_LT(std::chrono::steady_clock::now() - sent_at, kTopicPatience);
            std::this_thread::sleep_for(1ms);
        }
        shortest = std::min(shortest, std::chrono::steady_clock::now() - sent_at);
    }
    EXPECT_LE(shortest, 300ms);  // a thread that waited for a poll would look once a second
}

TEST_P(JournaledTopics, BackgroundThreadsRunOnTheCpusThatAreNamed) {
    b.reset();
    Config config = journaling("journal");
    config.background_cpus = std::to_string(sched_getcpu());
    config.metrics = "127.0.0.1:" + std::to_string(free_port());
    restart(config);
    ASSERT_TRUE(open());
    const auto threads_there = [&] {
        std::set<std::string> names;
        for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
            cpu_set_t cpus{};
            std::string name;
            if (sched_getaffinity(std::stoi(task.path().filename()), sizeof cpus, &cpus) == 0 &&
                CPU_COUNT(&cpus) == 1 && CPU_ISSET(std::stoul(config.background_cpus), &cpus) &&
                std::ifstream(task.path() / "comm") >> name) {
                names.insert(name);
            }
        }
        return names;
    };
    const std::set<std::string> wanted = {"bowline-journal", "bowline-pages", "bowline-replay", "civetweb-master",
                                          "civetweb-worker"};
    EXPECT_TRUE(until([&] { return std::ranges::includes(threads_there(), wanted); }));
    EXPECT_GT(threads_there().size(), wanted.size());  // the control thread has the name of the process

    config = config_of("c");
    config.background_cpus = "1023";
    EXPECT_THAT(Engine::start(config).error().message, HasSubstr("background_cpus = 1023"));
}

TEST_P(JournaledTopics, AHandlerThatThrowsOrStopsLosesNothingOfAReplay) {
    ASSERT_TRUE(open() && publish(1000, 900));
    subscription = *b->engine.subscribe("md.x", {.from = From::first});
    b->limit = 0;
    const auto on_message = [&](const Message& message) {
        b->on_message(message);
        if (message.number() == 600) {
            b->engine.stop();
            TestClock::advance(std::chrono::seconds(1));  // ends the stop's wait for `a`, which is not polled meanwhile
        } else if (message.number() % 50 == 0 && message.number() < 600) {
            throw std::runtime_error("the handler's own");
        }
    };
    ASSERT_TRUE(until([&] {
        try {
            b->engine.poll(
                on_message, [&](const Event& event) { b->on_event(event); }, 1);
        } catch (const std::runtime_error&) {  // NOLINT(bugprone-empty-catch): its message counts as handled
        }
        return read().next > 600;
    }));
    const std::vector<TopicPosition> positions = subscription.positions();
    b.emplace(config_of("b"));
    ASSERT_TRUE(b->engine.subscribe("md.x", {.positions = positions}) && catch_up(*b));
    EXPECT_EQ(read().first, 601U);
    EXPECT_EQ(read().messages, 400U);
}

TEST_P(JournaledTopics, OnlyChosenTopicsAreKeptAndMistakesAreNamed) {
    Config second = config_of("c");
    second.journal = path_of("journal");
    const Result<Engine> refused = Engine::start(second);
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().message, HasSubstr(second.journal));

    EXPECT_THAT(b->engine.publish("x", {.deliver = Deliver::synced}).error().message, HasSubstr("key 'journal'"));
    Config config = journaling("journal");
    config.journal_topics = {"orders.>"};
    restart(config);
    EXPECT_THAT(a->engine.publish("x", {.deliver = Deliver::synced}).error().message, HasSubstr("'journal_topics'"));
    EXPECT_FALSE(a->engine.publish("x")->status().is_journaled);
    EXPECT_TRUE(a->engine.publish("orders.new")->status().is_journaled);
}

}  // namespace
}  // namespace bowline::tests
