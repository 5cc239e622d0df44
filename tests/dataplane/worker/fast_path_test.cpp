#include <algorithm>
#include <array>
#include <vector>

#include <gtest/gtest.h>

#include "../worker_pair.hpp"
#include "dataplane/worker/worker.hpp"
#include "protocol/mutant_list.hpp"

namespace bowline::dataplane {
namespace {

Duration microseconds(std::uint64_t n) { return Duration::us(static_cast<std::int64_t>(n)); }

/// Two nodes driven by a seed, which determines their traffic, their turns and each frame's fate.
class Run : public WorkerPair {
public:
    struct Trace {
        std::vector<Bytes> frames;             ///< from both nodes, in transmit order
        std::vector<std::int64_t> sent_at_ns;  ///< of each frame
        std::vector<Handed> handed_a;
        std::vector<Handed> handed_b;
        std::vector<bool> accepted;
        std::size_t quiet_turns = 0;
        std::size_t lazy_turns = 0;     ///< in which no deadline was computed
        std::size_t cleared_turns = 0;  ///< after which the next packet was known to be free to leave
        std::size_t quiet_floods = 0;   ///< turns in which a peer stayed quiet with packets queued
        std::size_t blocked_turns = 0;  ///< after which only an open packet waited for room
    };

    /// What holds the sender back. Unless that is nothing, only A sends, so that bare acks make the room.
    enum class Limit : std::uint8_t { none, receive_window, congestion_window };

    Run(bool short_cuts, std::uint64_t seed, unsigned faults_percent, Limit limit = Limit::none)
        : network_(seed),
          script_(seed + 1),
          faults_percent_(faults_percent),
          is_chatty_(seed % 2 == 0),
          floods_(seed % 5 == 0),
          limit_(limit) {
        if (limit == Limit::receive_window) {
            b_options_.settings.window_pkts = 2;
        } else if (limit == Limit::congestion_window) {
            a_options_.settings.congestion = protocol::CongestionAlgorithm::swift;
        }
        a_options_.short_cuts = b_options_.short_cuts = short_cuts;
        a_options_.data_packets_max = b_options_.data_packets_max = floods_ ? 100 : 40;  // small enough to be used up
        start();
        for (Node* node : {a_.get(), b_.get()}) {
            node->port.fault = [this](std::span<std::byte> frame) { return on_frame(frame); };
        }
        associate();
    }

    const Trace& run(int steps) {
        for (int step = 0; step < steps; ++step) {
            const Duration pause = is_chatty_ ? microseconds(script_.below(100)) : Duration::ms(30);
            now_ = now_ + (script_.below(50) == 0 ? pause : microseconds(1 + script_.below(is_chatty_ ? 4 : 80)));
            if (limit_ == Limit::none) {
                turn(*a_);
                turn(*b_);
            } else {
                turn_one_way(step);
            }
            if (script_.below(400) == 0) {
                associate();  // a new connection, which retransmits all unacknowledged data
            }
        }
        faults_percent_ = 0;
        EXPECT_TRUE(protocol::any_mutant() || settle());
        trace_.handed_a = a_->take_handed();
        trace_.handed_b = b_->take_handed();
        return trace_;
    }

    [[nodiscard]] Node& node(int which) { return which == 0 ? *a_ : *b_; }

private:
    void TestBody() override {}

    Fate on_frame(std::span<std::byte> frame) {
        trace_.frames.emplace_back(frame.begin(), frame.end());
        trace_.sent_at_ns.push_back(now_.ns());
        if (network_.below(100) >= faults_percent_) {
            return Fate::pass;
        }
        switch (network_.below(4)) {
            case 0:
                return Fate::twice;
            case 1:
                return Fate::behind_the_next;
            case 2:
                frame[network_.below(frame.size())] ^= std::byte{1};
                return Fate::pass;
            default:
                return Fate::drop;
        }
    }

    /// Models an application that replies while reading, later, or never.
    void turn(Node& node) {
        node.worker().receive(now_);
        if (script_.below(8) != 0) {
            node.read();
        }
        static constexpr std::array<std::size_t, 6> kSizes = {0, 8, 64, 64, 900, 4000};
        const bool is_burst = script_.below(is_chatty_ ? 200 : 4) == 0;
        for (std::uint64_t left = script_.below(is_burst ? 12 : 2); left > 0; --left) {
            const std::size_t size = kSizes[script_.below(is_chatty_ && !is_burst ? 5 : 6)];
            trace_.accepted.push_back(script_.below(4) == 0 ? claim(node, size) : node.send(now_, size));
        }
        if (floods_ && script_.below(40) == 0) {
            const std::size_t size = script_.below(2) == 0 ? 64 : 900;
            for (std::uint64_t left = script_.below(90); left > 0; --left) {
                trace_.accepted.push_back(node.send(now_, size));
            }
        }
        node.worker().check_invariants();
        trace_.quiet_floods += node.peer().is_quiet() && node.peer().send.window().queued_pkts() > 0 ? 1U : 0U;
        node.worker().send(now_);
        node.worker().check_invariants();
        trace_.quiet_turns += node.peer().is_quiet() ? 1U : 0U;
        trace_.lazy_turns += node.peer().timer_is_near ? 1U : 0U;
        trace_.cleared_turns += node.peer().clear_to_send ? 1U : 0U;
    }

    /// A sends a few messages while B pauses. Then it is silent, so that no later message takes an earlier one along.
    void turn_one_way(int step) {
        const bool is_sending = step % 30 < 5;
        if (is_sending && script_.below(4) != 0) {
            trace_.accepted.push_back(a_->send(now_, 64));
        }
        a_->turn(now_);
        trace_.blocked_turns += a_->peer().open.has_frames() && a_->peer().send.window().queued_pkts() == 0 ? 1U : 0U;
        if (!is_sending) {
            b_->turn(now_);
        }
    }

    /// Abandons some of the claims.
    bool claim(Node& node, std::size_t size) {
        std::byte* at = nullptr;
        if (node.worker().try_claim(0, now_, size, at) != Offer::accepted || script_.below(10) == 0) {
            return false;
        }
        std::ranges::copy(make_message(node.sent + 1, size), at);
        node.sent = node.worker().commit_claim(0, size);
        return true;
    }

    protocol::Random network_;
    protocol::Random script_;
    unsigned faults_percent_;
    bool is_chatty_;  ///< single packets microseconds apart, rather than bursts and pauses
    bool floods_;     ///< now and then, more packets than a turn sends or receives
    Limit limit_;
    Trace trace_;
};

template <typename T>
std::size_t first_difference(const std::vector<T>& x, const std::vector<T>& y) {
    return static_cast<std::size_t>(std::mismatch(x.begin(), x.end(), y.begin(), y.end()).first - x.begin());
}

void expect_same(std::uint64_t seed, unsigned faults_percent, Run::Limit limit = Run::Limit::none) {
    SCOPED_TRACE(testing::Message() << "seed " << seed << ", faults " << faults_percent << "%");
    Run with(true, seed, faults_percent, limit);
    Run without(false, seed, faults_percent, limit);
    const Run::Trace& x = with.run(600);
    const Run::Trace& y = without.run(600);
    ASSERT_EQ(x.accepted, y.accepted);
    ASSERT_EQ(x.sent_at_ns, y.sent_at_ns) << "differ from frame " << first_difference(x.sent_at_ns, y.sent_at_ns);
    ASSERT_EQ(x.frames, y.frames) << "differ from frame " << first_difference(x.frames, y.frames);
    ASSERT_EQ(x.handed_a, y.handed_a);
    ASSERT_EQ(x.handed_b, y.handed_b);
    for (const int which : {0, 1}) {
        const Peer& p = with.node(which).peer();
        const Peer& q = without.node(which).peer();
        EXPECT_EQ(p.send.acknowledged_message(), q.send.acknowledged_message());
        EXPECT_EQ(p.send.counters().acks, q.send.counters().acks);
        EXPECT_EQ(p.send.counters().stale_acks, q.send.counters().stale_acks);
        EXPECT_EQ(p.send.counters().retransmits, q.send.counters().retransmits);
        EXPECT_EQ(p.send.rtt().srtt(), q.send.rtt().srtt());
        EXPECT_EQ(p.receive.counters().packets, q.receive.counters().packets);
        EXPECT_EQ(p.receive.counters().duplicates, q.receive.counters().duplicates);
        EXPECT_EQ(p.receive.counters().acks_sent, q.receive.counters().acks_sent);
    }
}

TEST(WorkerFastPath, TheComparisonExercisesIt) {
    dataplane::Run with(true, 2, 0);
    const dataplane::Run::Trace& trace = with.run(600);
    EXPECT_GT(trace.quiet_turns, 900U);
    EXPECT_GT(trace.lazy_turns, 100U);
    EXPECT_GT(trace.cleared_turns, 100U);
    EXPECT_GT(dataplane::Run(true, 10, 0).run(600).quiet_floods, 5U);
    EXPECT_EQ(dataplane::Run(false, 2, 0).run(600).quiet_turns, 0U);
}

TEST(WorkerFastPath, AClaimWhoseSizeWrapsAroundIsTooLarge) {
    dataplane::Run run(true, 2, 0);
    run.run(10);
    std::byte* at = nullptr;
    for (const std::size_t size : {SIZE_MAX, SIZE_MAX - 1}) {
        EXPECT_EQ(run.node(0).worker().try_claim(0, Time(), size, at), Offer::too_large);
    }
}

TEST(WorkerFastPath, SendsAndHandsOutTheSameToTheByteAsWithoutIt) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        expect_same(seed, 0);
        expect_same(seed, 1);
        expect_same(seed, 5);
        expect_same(seed, 30);
        if (testing::Test::HasFailure()) {
            return;
        }
    }
}

// Guards R9.
TEST(WorkerFastPath, SendsAtTheSameTimesWhenAnAckMakesRoom) {
    using Limit = dataplane::Run::Limit;
    for (const Limit limit : {Limit::receive_window, Limit::congestion_window}) {
        SCOPED_TRACE(limit == Limit::receive_window ? "receive window" : "congestion window");
        EXPECT_GT(dataplane::Run(true, 1, 0, limit).run(600).blocked_turns, 5U);
        for (std::uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
            expect_same(seed, 0, limit);
            expect_same(seed, 5, limit);
        }
    }
}

#ifdef BOWLINE_MUTANTS
TEST(WorkerFastPath, TheComparisonNoticesALatePacket) {
    const auto times = [] {
        return dataplane::Run(true, 1, 0, dataplane::Run::Limit::receive_window).run(600).sent_at_ns;
    };
    const std::vector<std::int64_t> prompt = times();
    protocol::activate(protocol::Mutant::short_ack_leaves_unsent);
    const std::vector<std::int64_t> late = times();
    protocol::activate(protocol::Mutant::none);
    const std::size_t frame = first_difference(late, prompt);
    ASSERT_LT(frame, std::min(late.size(), prompt.size()));
    EXPECT_GT(late[frame], prompt[frame]);
}
#endif

}  // namespace
}  // namespace bowline::dataplane
