#include "bowline/recorder.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/topics/nodes.hpp"

namespace bowline::tests {
namespace {

class RecordedTopics : public Topics {
protected:
    /// Records until the publisher knows that all its messages are stored.
    void record_all(std::vector<TopicPosition> positions = {}) {
        Result<JournalRecorder> recorder = JournalRecorder::open(disk.path());
        ASSERT_TRUE(recorder) << recorder.error().message;
        EXPECT_FALSE(JournalRecorder::open(disk.path())) << "the directory is locked";
        const std::vector<TopicPosition> recorded = *recorder->positions();
        positions.insert(positions.end(), recorded.begin(), recorded.end());
        subscription = *b->engine.subscribe(">", {.from = From::first, .positions = positions});
        ASSERT_TRUE(recorder->attach(subscription));
        ASSERT_TRUE(until([&] {
            b->engine.poll(*recorder);
            EXPECT_TRUE(recorder->write() && recorder->mark_stored());
            return !topic.subscribers().empty() && topic.subscribers().front().handled == topic.status().sent;
        }));
        EXPECT_EQ(JournalReader::open(disk.path(), topic.name())->log().synced, topic.status().sent);
        EXPECT_TRUE(recorder->has_stored_all() && recorder->close() && subscription.cancel());
        EXPECT_FALSE(recorder->write());
    }

    tools::ScratchFolder disk;
};
INSTANTIATE_TEST_SUITE_P(Ways, RecordedTopics, testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log)),
                         name_of_way);

TEST_P(RecordedTopics, ASecondRecorderContinuesTheRecording) {
    b->limit = 0;
    topic = *a->engine.publish("md.x", {.hold_for_all = true});
    for (int run = 0; run < 2; ++run) {
        ASSERT_TRUE(publish(20, 1000));
        ASSERT_NO_FATAL_FAILURE(record_all());
    }
    JournalReader reader = *JournalReader::open(disk.path(), "md.x");
    JournalTimeline timeline = *JournalTimeline::open(reader.log());
    EXPECT_EQ(reader.log().state, JournalLog::State::closed);
    for (std::uint64_t number = 1; number <= 40; ++number) {
        const JournalEntry entry = *reader.next();
        EXPECT_EQ(entry.text(), numbered(number, 1000));
        EXPECT_EQ(timeline.time_of(entry), entry.time);
    }
    EXPECT_EQ(reader.next()->kind, JournalEntry::Kind::end);
}

TEST_P(RecordedTopics, OnlyAResumedRecordingHasAGapForTheLostBeginningOfATopic) {
    b->limit = 0;
    for (const char* const name : {"md.mon", "md.tue"}) {
        topic = *a->engine.publish(name, {.history_bytes = 64U << 10U});
        ASSERT_TRUE(publish(200, 1000));
        ASSERT_NO_FATAL_FAILURE(record_all());
    }
    const JournalEntry kept = *JournalReader::open(disk.path(), "md.mon")->next();
    ASSERT_EQ(kept.kind, JournalEntry::Kind::message);
    ASSERT_GT(kept.number, 1U);
    JournalReader reader = *JournalReader::open(disk.path(), "md.tue");
    const JournalEntry gap = *reader.next();
    EXPECT_EQ(std::tuple(gap.kind, gap.number, gap.last), std::tuple(JournalEntry::Kind::gap, 1U, kept.number - 1));
    EXPECT_EQ(reader.next()->text(), numbered(kept.number, 1000));
}

TEST_P(RecordedTopics, ALostFirstWantedMessageIsAGap) {
    struct FromFifth {
        void on_message(const Message& message) const { recorder->on_message(message); }
        void on_event(const Event& event) const { recorder->on_event(event, 5); }
        JournalRecorder* recorder;
    };
    b->limit = 0;
    topic = *a->engine.publish("md.x", {.history_bytes = 64U << 10U});
    ASSERT_TRUE(publish(200, 1000));
    JournalRecorder recorder = *JournalRecorder::open(disk.path());
    subscription = *b->engine.subscribe(">", {.from = From::first});
    ASSERT_TRUE(recorder.attach(subscription));
    FromFifth handler{&recorder};
    ASSERT_TRUE(until([&] {
        b->engine.poll(handler);
        return recorder.write() && !recorder.positions()->empty() && recorder.positions()->front().next == 201;
    }));
    ASSERT_TRUE(recorder.close());
    JournalReader reader = *JournalReader::open(disk.path(), "md.x");
    const JournalEntry gap = *reader.next();
    EXPECT_EQ(std::tuple(gap.kind, gap.number, gap.last),
              std::tuple(JournalEntry::Kind::gap, 5U, topic.status().oldest - 1));
}

TEST_P(RecordedTopics, WhatLiesBeforeAGivenPositionIsNoGap) {
    b->limit = 0;
    topic = *a->engine.publish("md.mon");
    ASSERT_TRUE(publish(20, 1000));
    ASSERT_NO_FATAL_FAILURE(record_all());
    topic = *a->engine.publish("md.tue");
    ASSERT_TRUE(publish(20, 1000));
    ASSERT_NO_FATAL_FAILURE(record_all({{"a", "md.tue", topic.epoch(), 11}}));
    const JournalEntry first = *JournalReader::open(disk.path(), "md.tue")->next();
    EXPECT_EQ(std::tuple(first.kind, first.number), std::tuple(JournalEntry::Kind::message, 11U));
}

TEST_P(RecordedTopics, IngestEventsThatAProgramRelaysAreRecordedAtTheirPlace) {
    b->limit = 0;
    const Event gap{.kind = Event::Kind::ingest_gap, .first = 7, .last = 9};
    EXPECT_FALSE(a->engine.publish("plain")->send_with_ingest_events({}, {&gap, 1})) << "it has no timestamps";
    topic = *a->engine.publish("md.x", {.hold_for_all = true, .timestamps = true});
    for (const auto& wrong : {std::vector<Event>(), std::vector<Event>(1), std::vector(5, gap)}) {
        EXPECT_FALSE(topic.send_with_ingest_events({}, wrong));
    }
    EXPECT_EQ(topic.send_with_ingest_events(std::vector<std::byte>(topic.message_max()), {&gap, 1})->status,
              SendStatus::too_large);
    EXPECT_EQ(topic.send_with_ingest_events({}, {&gap, 1})->number, 1U);
    ASSERT_NO_FATAL_FAILURE(record_all());
    JournalReader reader = *JournalReader::open(disk.path(), "md.x");
    ASSERT_TRUE(reader.report_ingest_events());
    const JournalEntry entry = *reader.next();
    EXPECT_EQ(std::tuple(entry.kind, entry.number, entry.last), std::tuple(JournalEntry::Kind::ingest_gap, 7U, 9U));
    EXPECT_EQ(reader.next()->kind, JournalEntry::Kind::message);
}

TEST_P(RecordedTopics, ASubscriptionMustContinueTheRecording) {
    b->limit = 0;
    topic = *a->engine.publish("md.x", {.hold_for_all = true});
    ASSERT_TRUE(publish(20, 1000));
    ASSERT_NO_FATAL_FAILURE(record_all());
    JournalRecorder recorder = *JournalRecorder::open(disk.path());
    EXPECT_FALSE(recorder.attach(subscription)) << "it is cancelled";
    EXPECT_TRUE(recorder.attach(*b->engine.subscribe("other")));
    const Result<void> attached = recorder.attach(*b->engine.subscribe(">", {.from = From::first}));
    ASSERT_FALSE(attached);
    EXPECT_NE(attached.error().message.find("the recording of 'md.x'"), std::string::npos);
    EXPECT_FALSE(recorder.write());
    EXPECT_EQ(list_journal(disk.path())->at(0).synced, 20U);
}

TEST_P(RecordedTopics, AnEarlierSubscriptionMustContinueItToo) {
    b->limit = 0;
    topic = *a->engine.publish("md.x", {.hold_for_all = true});
    ASSERT_TRUE(publish(20, 1000));
    ASSERT_NO_FATAL_FAILURE(record_all());
    JournalRecorder recorder = *JournalRecorder::open(disk.path());
    ASSERT_TRUE(b->engine.subscribe("md.*", {.from = From::first}));
    const Result<void> attached =
        recorder.attach(*b->engine.subscribe(">", {.from = From::first, .positions = *recorder.positions()}));
    ASSERT_FALSE(attached);
    EXPECT_NE(attached.error().message.find("the earlier subscription to 'md.*'"), std::string::npos);
    EXPECT_EQ(list_journal(disk.path())->at(0).synced, 20U);
}

TEST_P(RecordedTopics, MisuseIsAnError) {
    EXPECT_FALSE(JournalRecorder::open(""));
    EXPECT_FALSE(JournalRecorder::open(disk.path(), {.segment_bytes = 1}));
    JournalRecorder recorder = *JournalRecorder::open(disk.path());
    EXPECT_FALSE(recorder.attach({}));
    ASSERT_TRUE(join());
    b->limit = 0;
    ASSERT_TRUE(send(8));
    ASSERT_TRUE(until([&] { return b->engine.poll(recorder), !recorder.write(); }));
    EXPECT_NE(recorder.close().error().message.find("no topic_started event"), std::string::npos);
}

}  // namespace
}  // namespace bowline::tests
