#include "control/liveness.hpp"

#include <algorithm>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/random.hpp"

namespace bowline::control {
namespace {

using dataplane::PeerActivity;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::Time;
using Verdict = Liveness::Verdict;

class LivenessTest : public testing::Test {
protected:
    static protocol::Settings settings() {
        protocol::Settings settings;
        settings.heartbeat = Duration::ms(200);
        settings.suspect_after = Duration::s(1);
        return settings;
    }

    void heard(PeerIndex peer) { activity_[peer].last_heard_ns = now_.ns(); }
    void sent(PeerIndex peer) { activity_[peer].last_sent_ns = now_.ns(); }

    struct Seen {
        Time at;
        PeerIndex peer;
        Verdict verdict;
    };
    /// Runs until `end`; `on_due` plays the worker.
    template <typename OnDue>
    std::vector<Seen> run_until(Time end, OnDue on_due) {
        std::vector<Seen> seen;
        while (liveness_.next_deadline() <= end) {
            now_ = std::max(now_, liveness_.next_deadline());
            Liveness::Due due;
            while (liveness_.poll(now_, due)) {
                seen.push_back({now_, due.peer, due.verdict});
                on_due(due);
            }
        }
        now_ = end;
        return seen;
    }

    static std::size_t count(const std::vector<Seen>& seen, Verdict verdict) {
        std::size_t n = 0;
        for (const Seen& s : seen) n += s.verdict == verdict ? 1U : 0U;
        return n;
    }

    static constexpr std::size_t kPeers = 4096;
    Time now_ = Time::at_ns(5'000'000'000);
    std::vector<PeerActivity> activity_{kPeers};
    Counters counters_;
    Liveness liveness_{settings(), activity_, counters_};
};

TEST_F(LivenessTest, BeatsOnlyWhenNothingElseWasSent) {
    liveness_.watch(now_, 3);
    const Time begin = now_;
    // The worker sends data continuously for one second, then stops.
    while (now_ < begin + Duration::s(1)) {
        sent(3);
        heard(3);
        EXPECT_TRUE(run_until(now_ + Duration::ms(50), [](const auto&) {}).empty());
    }
    const auto seen = run_until(now_ + Duration::s(2), [&](const Liveness::Due& due) {
        sent(due.peer);
        heard(due.peer);
    });
    EXPECT_GE(seen.size(), 9U);
    EXPECT_LE(seen.size(), 11U);
    EXPECT_EQ(count(seen, Verdict::heartbeat), seen.size());
}

TEST_F(LivenessTest, NeverExcludesAPeerThatAnswersItsProbes) {
    liveness_.watch(now_, 0);
    // The peer only answers probes. Some are lost, but never enough to declare it silent.
    std::uint64_t probes = 0;
    const auto seen = run_until(now_ + Duration::s(120), [&](const Liveness::Due& due) {
        sent(due.peer);
        if (due.verdict == Verdict::probe && ++probes % Liveness::kProbes == 0) heard(due.peer);
    });
    EXPECT_GT(count(seen, Verdict::probe), 100U);
    EXPECT_EQ(count(seen, Verdict::silent), 0U);
    EXPECT_TRUE(liveness_.watches(0));
    EXPECT_GT(counters_.get(Counter::suspicions_refuted), 50U);
}

TEST_F(LivenessTest, DeclaresSilenceOnlyAfterSeveralSpacedProbes) {
    liveness_.watch(now_, 7);
    const Time begin = now_;
    const auto seen = run_until(now_ + Duration::s(10), [&](const Liveness::Due& due) { sent(due.peer); });
    std::vector<Time> probes;
    Time silent = Time::never();
    for (const Seen& s : seen) {
        if (s.verdict == Verdict::probe) probes.push_back(s.at);
        if (s.verdict == Verdict::silent) silent = s.at;
    }
    ASSERT_EQ(probes.size(), Liveness::kProbes);
    static_assert(Liveness::kProbes >= 2);
    EXPECT_EQ(probes[0], begin + Duration::s(1));
    for (std::size_t i = 1; i < probes.size(); ++i) EXPECT_GE(probes[i] - probes[i - 1], Duration::ms(100));
    EXPECT_GE(silent - probes.back(), Duration::ms(100));
    EXPECT_LE(silent - begin, Duration::ms(1'500));
    EXPECT_EQ(count(seen, Verdict::silent), 1U);
    EXPECT_FALSE(liveness_.watches(7));
    EXPECT_TRUE(liveness_.next_deadline().is_never());
}

TEST_F(LivenessTest, DoesNotBlameThePeerForProbesThatTheWorkerHasNotSent) {
    liveness_.watch(now_, 1);
    // The worker stalls for three seconds and hears from the peer as soon as it resumes.
    const Time turns_again = now_ + Duration::s(3);
    auto seen = run_until(turns_again, [](const auto&) {});
    EXPECT_EQ(count(seen, Verdict::silent), 0U);
    EXPECT_EQ(count(seen, Verdict::probe), 1U);
    sent(1);
    heard(1);
    seen = run_until(now_ + Duration::ms(900), [&](const Liveness::Due& due) { sent(due.peer); });
    EXPECT_EQ(count(seen, Verdict::silent), 0U);
}

TEST_F(LivenessTest, DoesNotWaitForEverForAWorkerThatCannotSend) {
    liveness_.watch(now_, 1);
    const auto seen = run_until(now_ + Duration::s(6), [](const auto&) {});
    EXPECT_EQ(count(seen, Verdict::silent), 1U);
    EXPECT_GE(seen.back().at - Time::at_ns(5'000'000'000), Duration::s(1) * Liveness::kUnsentPatience);
}

TEST_F(LivenessTest, JudgesNobodyWhileTheWorkerIsBehind) {
    liveness_.watch(now_, 1);
    liveness_.set_worker_behind(true);
    EXPECT_EQ(count(run_until(now_ + Duration::s(60), [](const auto&) {}), Verdict::silent), 0U);
    liveness_.set_worker_behind(false);
    EXPECT_EQ(count(run_until(now_ + Duration::s(1), [](const auto&) {}), Verdict::silent), 1U);
}

TEST_F(LivenessTest, ALateLookIsNotTakenForSilence) {
    liveness_.watch(now_, 1);
    sent(1);
    heard(1);
    // The control thread stalled for a minute; the peer was active for all but the last second.
    now_ = now_ + Duration::s(59);
    heard(1);
    now_ = now_ + Duration::s(1) + Duration::ms(1);
    Liveness::Due due;
    ASSERT_TRUE(liveness_.poll(now_, due));
    EXPECT_EQ(due.verdict, Verdict::probe);
    sent(1);
    heard(1);
    const auto seen = run_until(now_ + Duration::ms(900), [&](const Liveness::Due& d) { sent(d.peer); });
    EXPECT_EQ(count(seen, Verdict::silent), 0U);
}

TEST_F(LivenessTest, IdlePeersCostAHeartbeatEachAndNoMore) {
    protocol::Random random(1);
    for (PeerIndex i = 0; i < kPeers; ++i) {
        now_ = Time::at_ns(5'000'000'000 + static_cast<std::int64_t>(random.below(200'000'000)));
        liveness_.watch(now_, i);
    }
    now_ = Time::at_ns(5'200'000'000);
    const std::uint64_t before = liveness_.looks();
    const auto seen = run_until(now_ + Duration::s(2), [&](const Liveness::Due& due) {
        sent(due.peer);
        heard(due.peer);  // the peer sends heartbeats at the same rate
    });
    EXPECT_EQ(count(seen, Verdict::heartbeat), seen.size());
    EXPECT_LE(seen.size(), kPeers * 11);
    EXPECT_LE(liveness_.looks() - before, kPeers * 11) << "a look is a deadline that was due";
}

TEST_F(LivenessTest, HeartbeatsOfThousandsThatCameUpTogetherAreSpread) {
    for (PeerIndex i = 0; i < kPeers; ++i) liveness_.watch(now_, i);
    const auto answer = [&](const Liveness::Due& due) {
        sent(due.peer);
        heard(due.peer);
    };
    const auto most_in_a_ms = [](const std::vector<Seen>& seen) {
        std::vector<std::size_t> counts(1000);
        for (const Seen& s : seen) ++counts[static_cast<std::size_t>(s.at.ns() / 1'000'000) % counts.size()];
        return *std::ranges::max_element(counts);
    };
    const auto first = run_until(now_ + Duration::ms(200), answer);
    EXPECT_EQ(first.size(), kPeers);
    EXPECT_LE(most_in_a_ms(first), kPeers / 20);
    run_until(now_ + Duration::s(2), answer);
    EXPECT_LE(most_in_a_ms(run_until(now_ + Duration::ms(200), answer)), kPeers / 80);
}

TEST_F(LivenessTest, NobodyIsLookedAtThatIsNotDue) {
    for (PeerIndex i = 0; i < kPeers; ++i) liveness_.watch(now_, i);
    Liveness::Due due;
    EXPECT_FALSE(liveness_.poll(now_ + Duration::ms(174), due));
    EXPECT_EQ(liveness_.looks(), 0U);
    for (PeerIndex i = 0; i < kPeers; ++i) liveness_.unwatch(i);
    EXPECT_TRUE(liveness_.next_deadline().is_never());
}

}  // namespace
}  // namespace bowline::control
