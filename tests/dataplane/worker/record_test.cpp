#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../worker_pair.hpp"
#include "dataplane/event_names.hpp"
#include "dataplane/remote_application.hpp"

namespace bowline::dataplane {
namespace {

using Durations = FlightRecorder::Durations;

Durations copy(const auto& recording) {
    Durations durations;
    recording.add_to(durations);
    return durations;
}

class WorkerRecordTest : public WorkerPair {
protected:
    /// The node's log records since the last call, as text.
    static std::string noted(Node& node, std::uint64_t& from) {
        std::string text;
        from = node.recorder.log().read(from, [&](std::uint64_t, const LogRecord& record) {
            text += (text.empty() ? "" : " ") + std::string(name_of(record.kind).name);
        });
        return text;
    }
    static std::vector<LogRecord> records(Node& node, LogKind kind) {
        std::vector<LogRecord> found;
        node.recorder.log().read(0, [&](std::uint64_t, const LogRecord& record) {
            if (record.kind == kind) {
                found.push_back(record);
            }
        });
        return found;
    }
    std::uint64_t seen_at_a_ = 0;
    std::uint64_t seen_at_b_ = 0;
};

TEST_F(WorkerRecordTest, NotesWhatBecomesOfAConnection) {
    associate();
    ASSERT_TRUE(a().send(now_, 10));
    ASSERT_TRUE(settle());
    EXPECT_EQ(noted(a(), seen_at_a_), "associated opened");
    EXPECT_EQ(noted(b(), seen_at_b_), "associated opened peer_opened");
    a().give(Command::Kind::rotate);
    ASSERT_TRUE(a().send(now_, 10));
    turns(1);
    ASSERT_TRUE(settle());
    EXPECT_EQ(noted(a(), seen_at_a_), "rotated opened");
    EXPECT_EQ(noted(b(), seen_at_b_), "peer_opened");
    EXPECT_EQ(records(a(), LogKind::opened).back().first, a().peer().send.conn_id());
    EXPECT_EQ(records(b(), LogKind::peer_opened).back().first, a().peer().send.conn_id());
    EXPECT_EQ(records(b(), LogKind::peer_opened).back().second, 2U) << "the number of its first message";
    a().give(Command::Kind::exclude, DownReason::excluded);
    turns(1);
    EXPECT_EQ(noted(a(), seen_at_a_), "excluded");
    ASSERT_TRUE(b().send(now_, 10));
    turns(2);
    EXPECT_EQ(noted(a(), seen_at_a_), "stale_ack excluded_data") << "an exclusion suspends what the ack is of";
    a().give(Command::Kind::dissociate, DownReason::silent);
    turns(1);
    EXPECT_EQ(records(a(), LogKind::dissociated).back().first, static_cast<std::uint64_t>(DownReason::silent));
}

TEST_F(WorkerRecordTest, NotesLossesAndTimeouts) {
    associate_and_clear();
    ASSERT_TRUE(a().send(now_, 10));
    ASSERT_TRUE(settle());
    a().port.fault = [](std::span<std::byte>) { return Fate::drop; };
    const Time lost_at = now_;
    ASSERT_TRUE(a().send(now_, 10));
    turns(2000);
    a().port.fault = nullptr;
    ASSERT_TRUE(settle());
    const std::vector<LogRecord> timeouts = records(a(), LogKind::timeout);
    ASSERT_FALSE(timeouts.empty());
    EXPECT_GT(timeouts[0].time_ns, lost_at.ns());
    EXPECT_GT(timeouts[0].first, 0U) << "the next timeout, in ns";
    ASSERT_FALSE(records(a(), LogKind::lost).empty());
    EXPECT_EQ(records(a(), LogKind::lost)[0].first, 1U);
}

TEST_F(WorkerRecordTest, MeasuresRoundTripsAndTheWaitInTheQueue) {
    a_options_.settings.window_pkts = b_options_.settings.window_pkts = 4;
    start();
    associate_and_clear();
    for (int i = 0; i < 12; ++i) {
        ASSERT_TRUE(a().send(now_, kTestClaimMax));  // three windows
    }
    ASSERT_TRUE(settle());
    const Durations rtt = copy(a().recorder.rtt(0));
    EXPECT_GT(rtt.count(), 0U);
    EXPECT_GE(rtt.min(), static_cast<std::uint64_t>(kTurn.ns()) * 15 / 16);
    const Durations queue = copy(a().recorder.send_queue());
    EXPECT_EQ(queue.count(), 12U) << "once a packet";
    EXPECT_LE(queue.min(), static_cast<std::uint64_t>(kTurn.ns()));
    EXPECT_GE(queue.max(), static_cast<std::uint64_t>(2 * kTurn.ns())) << "the third window had to wait for two acks";
    EXPECT_EQ(copy(b().recorder.send_queue()).count(), 0U);
}

TEST_F(WorkerRecordTest, MeasuresTheWaitInTheRingOfAnotherThread) {
    a_options_.settings.send_queue_pkts = 2;
    a_options_.settings.window_pkts = b_options_.settings.window_pkts = 2;
    start();
    ASSERT_TRUE(a().worker().open_inboxes(1U << 16U));
    Doorbells to_worker(1);
    Doorbells from_worker(1);
    RemoteApplication application({{&a().peer(), &to_worker}}, from_worker);
    associate_and_clear();
    const Bytes bytes = make_message(1, kTestClaimMax);
    std::uint64_t number = 0;
    for (int i = 0; i < 10; ++i) {
        ASSERT_EQ(application.offer(0, bytes.data(), bytes.size(), number), Offer::accepted);
    }
    for (int i = 0; i < 200; ++i) {
        now_ = now_ + kTurn;
        a().worker().receive(now_);
        to_worker.answer([&](PeerIndex peer) { a().worker().on_doorbell(peer); });
        a().worker().send(now_);
        b().turn(now_);
    }
    EXPECT_EQ(a().peer().send.acknowledged_message(), 10U);
    const Durations ring = copy(a().recorder.send_ring());
    EXPECT_GT(ring.count(), 0U);
    EXPECT_GE(ring.max(), static_cast<std::uint64_t>(2 * kTurn.ns())) << "the last one had to wait for windows";
    // No backlog now: the message is taken in the turn that first sees it.
    const std::uint64_t before = ring.count_up_to(16);
    ASSERT_EQ(application.offer(0, bytes.data(), bytes.size(), number), Offer::accepted);
    to_worker.answer([&](PeerIndex peer) { a().worker().on_doorbell(peer); });
    a().worker().send(now_);
    EXPECT_EQ(copy(a().recorder.send_ring()).count_up_to(16), before + 1);
}

TEST(FlightRecorder, RecordsTurnsWithoutWorkOnlyIfTheyAreStalls) {
    FlightRecorder recorder(1, Duration::us(100));
    const Time start = Time::at_ns(5'000'000'000);
    recorder.on_turn(start, false);
    recorder.on_turn(start + Duration::us(1), false);
    EXPECT_EQ(copy(recorder.turns()).count(), 0U);
    recorder.on_turn(start + Duration::us(500), true);
    recorder.on_turn(start + Duration::us(501), false);
    recorder.on_turn(start + Duration::us(502), false);
    EXPECT_EQ(recorder.stalls(), 1U);
    EXPECT_EQ(copy(recorder.turns()).count(), 2U) << "the stall, and the turn with work";
}

TEST(FlightRecorder, MeasuresTurnsAndCountsStalls) {
    FlightRecorder recorder(1, Duration::us(100));
    Time now = Time::at_ns(5'000'000'000);
    recorder.on_turn(now, true);
    EXPECT_EQ(recorder.stalls(), 0U) << "before the first turn there was none to be late";
    for (int i = 0; i < 100; ++i) {
        now = now + Duration::ns(500);
        recorder.on_turn(now, true);
    }
    now = now + Duration::us(101);
    recorder.on_turn(now, true);
    EXPECT_EQ(recorder.stalls(), 1U);
    const Durations turns = copy(recorder.turns());
    EXPECT_EQ(turns.count(), 101U);
    EXPECT_EQ(turns.max(), 101'000U);
    std::uint64_t stalls = 0;
    recorder.log().read(0, [&](std::uint64_t, const LogRecord& record) {
        EXPECT_EQ(record.kind, LogKind::stalled);
        EXPECT_EQ(record.first, 101'000U);
        ++stalls;
    });
    EXPECT_EQ(stalls, 1U);
}

}  // namespace
}  // namespace bowline::dataplane
