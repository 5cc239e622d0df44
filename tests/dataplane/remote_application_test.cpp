#include "dataplane/remote_application.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "worker_pair.hpp"

namespace bowline::dataplane {
namespace {

/// A's application uses the rings, though on the same thread here; B's is inline.
class RemoteApplicationTest : public WorkerPair {
protected:
    static constexpr std::size_t kRingBytes = 4096;  // messages of more than 1 KiB are large

    void SetUp() override {
        start();
        make_remote();
    }
    void make_remote() {
        a().reading = false;
        EXPECT_TRUE(a().worker().open_inboxes(kRingBytes));
        remote_ = std::make_unique<RemoteApplication>(
            std::vector<RemoteApplication::PeerEntry>{{&a().peer(), &to_worker_}}, from_worker_);
    }
    /// One iteration of a dedicated worker's loop.
    void worker_turn() {
        now_ = now_ + kTurn;
        a().worker().receive(now_);
        to_worker_.answer([this](PeerIndex peer) { a().worker().on_doorbell(peer); });
        a().worker().send(now_);
        a().worker().take_ready([this](PeerIndex peer) { from_worker_.ring(peer); });
        a().worker().check_invariants();
        b().turn(now_);
    }
    void worker_turns(int count) {
        for (int i = 0; i < count; ++i) {
            worker_turn();
        }
    }
    Offer offer(std::size_t size) {
        std::uint64_t number = 0;
        const Bytes bytes = make_message(remote_->last_message(0) + 1, size);
        const Offer offer = remote_->offer(0, bytes.data(), bytes.size(), number);
        EXPECT_TRUE(offer != Offer::accepted || number == remote_->last_message(0));
        return offer;
    }
    /// Claims room and writes the stream's next message there.
    std::byte* claim_and_fill(std::size_t size) {
        std::byte* at = nullptr;
        EXPECT_EQ(remote_->try_claim(0, size, at), Offer::accepted);
        const Bytes bytes = make_message(remote_->last_message(0) + 1, size);
        std::copy(bytes.begin(), bytes.end(), at);
        return at;
    }
    std::vector<Handed> read(std::size_t limit = 1000) {
        std::vector<Handed> handed;
        remote_->read(
            limit,
            [&](PeerIndex, const std::byte* bytes, std::uint32_t size, std::uint64_t number, Packet*) {
                handed.push_back({.kind = Handed::Kind::message,
                                  .first = number,
                                  .last = number,
                                  .bytes = Bytes(bytes, bytes + size)});
            },
            [&](PeerIndex, const PeerEvent& event) { handed.push_back(as_handed(event)); });
        remote_->finish_batch();
        return handed;
    }

    Doorbells to_worker_{1};
    Doorbells from_worker_{1};
    std::unique_ptr<RemoteApplication> remote_;
};

TEST_F(RemoteApplicationTest, BeforeTheHandshakeAnOfferIsTakenAndAsksForAGreeting) {
    EXPECT_EQ(offer(10), Offer::accepted);
    worker_turn();
    Notice notice;
    ASSERT_TRUE(a().take_notice(notice));
    EXPECT_EQ(notice.kind, Notice::Kind::wanted);
    EXPECT_EQ(remote_->last_message(0), 1U);
    associate();
    worker_turns(10);
    EXPECT_EQ(b().take_handed(), (std::vector<Handed>{up(), message(1, 10)}));
}

TEST_F(RemoteApplicationTest, OnlyAnInboxThatAsksForTheBellRings) {
    a().peer().inbox->ask_for_bell(false);
    EXPECT_EQ(offer(10), Offer::accepted);
    EXPECT_FALSE(to_worker_.may_have_rung());
    EXPECT_TRUE(a().worker().has_news(0));
    a().peer().inbox->ask_for_bell(true);
    EXPECT_EQ(offer(10), Offer::accepted);
    EXPECT_TRUE(to_worker_.only(0));
}

TEST_F(RemoteApplicationTest, MessagesOfEverySizePassInOrderAndNumbered) {
    associate();
    worker_turn();
    EXPECT_EQ(read(), std::vector<Handed>{up()});
    b().take_handed();
    std::vector<Handed> expected;
    for (const std::size_t size : {0U, 1U, 1024U, 1025U, 500U, 1U << 20U, 7U, 30'000U, 3000U, 1024U, 1U << 20U, 0U}) {
        for (int i = 0; offer(size) != Offer::accepted; ++i) {
            ASSERT_LT(i, 10'000);
            worker_turn();
        }
        expected.push_back(message(remote_->last_message(0), size));
    }
    for (int i = 0; !a().worker().drained() && i < 10'000; ++i) {
        worker_turn();
    }
    EXPECT_EQ(b().take_handed(), expected);
    // The reverse direction.
    expected.clear();
    std::vector<Handed> handed;
    for (const std::size_t size : {5U, 100'000U, 1400U, 2000U, 0U}) {
        ASSERT_TRUE(b().send(now_, size));
        expected.push_back(message(b().sent, size));
        for (int i = 0; i < 40; ++i) {
            worker_turn();
            for (Handed& one : read(2)) {
                handed.push_back(std::move(one));
            }
        }
    }
    worker_turns(100);
    EXPECT_EQ(handed, expected);
}

TEST_F(RemoteApplicationTest, AFullRingIsBackPressureAndWhatIsInItWaits) {
    associate();
    worker_turn();
    b().take_handed();
    b().reading = false;
    std::vector<Handed> expected;
    for (int i = 0; i < 1000; ++i) {
        if (offer(1000) == Offer::accepted) {
            expected.push_back(message(remote_->last_message(0), 1000));
        }
        worker_turn();
    }
    EXPECT_LT(expected.size(), 140U);
    EXPECT_EQ(offer(1000), Offer::back_pressured);
    EXPECT_FALSE(a().worker().drained());
    b().reading = true;
    for (int i = 0; !a().worker().drained() && i < 10'000; ++i) {
        worker_turn();
    }
    EXPECT_EQ(b().take_handed(), expected);
}

TEST_F(RemoteApplicationTest, OnlyOneLargeMessageAtATime) {
    associate();
    worker_turn();
    EXPECT_EQ(offer(1U << 20U), Offer::accepted);
    EXPECT_EQ(offer(1U << 20U), Offer::back_pressured);
    EXPECT_EQ(offer(100), Offer::accepted);
    EXPECT_EQ(offer((1U << 20U) + 1), Offer::too_large);
    for (int i = 0; offer(2000) != Offer::accepted; ++i) {
        ASSERT_LT(i, 10'000);
        worker_turn();
    }
}

TEST_F(RemoteApplicationTest, AnAbandonedClaimLeavesNoTrace) {
    associate();
    worker_turn();
    b().take_handed();
    std::byte* at = nullptr;
    ASSERT_EQ(remote_->try_claim(0, 500, at), Offer::accepted);
    std::memset(at, 0x77, 500);
    ASSERT_EQ(remote_->try_claim(0, 50'000, at), Offer::accepted);
    std::memset(at, 0x77, 50'000);
    ASSERT_EQ(offer(20), Offer::accepted);
    ASSERT_EQ(offer(40'000), Offer::accepted);
    worker_turns(100);
    EXPECT_EQ(b().take_handed(), (std::vector<Handed>{message(1, 20), message(2, 40'000)}));
}

TEST_F(RemoteApplicationTest, AClaimIsFilledInThePacketThatCarriesIt) {
    associate();
    ASSERT_EQ(offer(10), Offer::accepted);  // the first message marks this peer as a destination
    worker_turns(5);
    b().take_handed();
    for (const std::size_t size : {250U, 700U}) {  // of a shorter packet, the window keeps a copy
        const protocol::Seqno next = a().peer().send.window().nxt();
        std::byte* const at = claim_and_fill(size);
        remote_->commit_claim(0, size);
        a().worker().receive(now_);
        a().worker().on_doorbell(0);
        a().worker().send(now_);
        EXPECT_EQ(a().port.payload(a().peer().send.packet(next).packet) + protocol::wire::kFrameHeaderBytes, at);
        worker_turns(5);
        EXPECT_EQ(b().take_handed(), std::vector<Handed>{message(remote_->last_message(0), size)});
    }
}

TEST_F(RemoteApplicationTest, ClaimsThatAreThereTogetherShareAPacket) {
    associate();
    ASSERT_EQ(offer(10), Offer::accepted);
    worker_turns(5);
    b().take_handed();
    const std::uint64_t packets = a().peer().send.counters().packets;
    std::vector<Handed> expected;
    for (const std::size_t size : {400U, 30U, 400U, 400U}) {
        static_cast<void>(claim_and_fill(size));
        remote_->commit_claim(0, size);
        expected.push_back(message(remote_->last_message(0), size));
    }
    worker_turns(5);
    EXPECT_EQ(b().take_handed(), expected);
    EXPECT_EQ(a().peer().send.counters().packets, packets + 1);
}

TEST_F(RemoteApplicationTest, AClaimThatFitsInNoPacketAnyMoreIsCutUp) {
    associate();
    ASSERT_EQ(offer(10), Offer::accepted);
    worker_turns(5);
    b().take_handed();
    static_cast<void>(claim_and_fill(1300));
    a().peer().frames_bytes_max = 500;  // as after associating with a peer that has a smaller MTU
    remote_->commit_claim(0, 1300);
    static_cast<void>(claim_and_fill(20));
    remote_->commit_claim(0, 20);
    worker_turns(5);
    EXPECT_EQ(b().take_handed(), (std::vector<Handed>{message(2, 1300), message(3, 20)}));
}

TEST_F(RemoteApplicationTest, WhatLiesInTheRingsWhenThePeerRestartsIsReportedWithTheRest) {
    associate();
    worker_turn();
    read();
    ASSERT_EQ(offer(100), Offer::accepted);
    worker_turns(10);  // 1 acknowledged
    a().port.fault = [](std::span<std::byte>) { return Fate::drop; };
    ASSERT_EQ(offer(100), Offer::accepted);
    worker_turn();  // 2 sent
    ASSERT_EQ(offer(100), Offer::accepted);
    ASSERT_EQ(offer(50'000), Offer::accepted);
    static_cast<void>(claim_and_fill(100));
    remote_->commit_claim(0, 100);  // 3..5 in the rings, and in a packet
    restart_b();
    a().port.fault = nullptr;
    associate();
    worker_turn();
    EXPECT_EQ(read(), (std::vector<Handed>{down(DownReason::restarted), undelivered(2, 2, false),
                                           undelivered(3, 5, true), up()}));
    EXPECT_NE(a().peer().inbox->try_claim_blank(1), nullptr) << "the application has a packet to fill again";
    ASSERT_EQ(offer(60'000), Offer::accepted);  // the large buffer is free again
    worker_turns(200);
    EXPECT_EQ(b().take_handed(), (std::vector<Handed>{up(), message(6, 60'000)}));
}

class RemoteHoldTest : public RemoteApplicationTest {
protected:
    RemoteHoldTest() { a_options_.settings.holds_after_report = true; }
};

// Guards R12.
TEST_F(RemoteHoldTest, ASendThatRacesWithAReportIsReportedToo) {
    associate();
    worker_turn();
    read();
    ASSERT_EQ(offer(100), Offer::accepted);
    ASSERT_TRUE(a().peer().try_end_hold());
    restart_b();
    associate();
    worker_turn();
    EXPECT_FALSE(a().peer().try_end_hold());
    ASSERT_EQ(offer(100), Offer::accepted);  // as if it had asked just before the restart
    EXPECT_EQ(read(), (std::vector<Handed>{down(DownReason::restarted), undelivered(1, 1, true), up()}));
    EXPECT_FALSE(a().peer().try_end_hold());
    worker_turns(10);
    EXPECT_FALSE(a().peer().try_end_hold());
    EXPECT_EQ(read(), std::vector<Handed>{undelivered(2, 2, true)});
    ASSERT_TRUE(a().peer().try_end_hold());
    ASSERT_EQ(offer(100), Offer::accepted);
    worker_turns(10);
    EXPECT_EQ(b().take_handed(), (std::vector<Handed>{up(), message(3, 100)}));
}

TEST_F(RemoteHoldTest, ARestartThatLosesNothingHoldsNothing) {
    associate();
    restart_b();
    associate();
    worker_turn();
    EXPECT_FALSE(a().peer().shared.hold.is_on());
}

TEST_F(RemoteApplicationTest, APeerThatIsDownIsExcludedAndOneThatStopsIsClosed) {
    associate();
    worker_turn();
    a().give(Command::Kind::exclude, DownReason::silent);
    worker_turn();
    EXPECT_EQ(offer(10), Offer::excluded);
    remote_->begin_stop();
    EXPECT_EQ(offer(10), Offer::closed);
}

TEST_F(RemoteApplicationTest, WhatWasCommittedAsThePeerWentDownIsReportedAfterTheGiveUpTime) {
    associate();
    worker_turn();
    read();
    std::byte* at = nullptr;
    ASSERT_EQ(remote_->try_claim(0, 10, at), Offer::accepted);
    a().give(Command::Kind::dissociate, DownReason::silent);
    worker_turn();
    EXPECT_EQ(remote_->commit_claim(0, 10), 1U);  // the application checked just before
    worker_turn();
    now_ = now_ + Duration::s(3);
    worker_turns(2);
    EXPECT_EQ(read(), (std::vector<Handed>{down(DownReason::silent), undelivered(1, 1, true)}));
}

TEST_F(RemoteApplicationTest, OneMessageThatWasReadIsToldWithTheNextOneSentOrTheNextLook) {
    const auto rung = [this] { return to_worker_.answer([](PeerIndex) {}) != 0; };
    const auto receive_one = [&] {
        b().send(now_, 10);
        b().turn(now_);
        worker_turn();
        static_cast<void>(rung());
        return read().size();
    };
    associate();
    worker_turns(3);
    EXPECT_EQ(receive_one(), 2U) << "with the news that the peer is up";
    EXPECT_TRUE(rung());

    EXPECT_EQ(receive_one(), 1U);
    EXPECT_FALSE(rung());
    EXPECT_EQ(offer(10), Offer::accepted);
    EXPECT_TRUE(rung());
    EXPECT_TRUE(read().empty());
    EXPECT_FALSE(rung()) << "that has been told";

    EXPECT_EQ(receive_one(), 1U);
    EXPECT_FALSE(rung());
    EXPECT_TRUE(read().empty());
    EXPECT_TRUE(rung());
}

TEST_F(RemoteApplicationTest, MessagesOfSeveralPacketsAreAllRead) {
    a_options_.settings.window_pkts =
        2;  // so that a packet often arrives alone, with the end of one message and part of the next
    start();
    make_remote();
    associate();
    worker_turns(3);
    read();
    std::vector<std::uint64_t> numbers;
    for (int i = 0; i < 40; ++i) {
        b().send(now_, 1000 + 397 * static_cast<std::size_t>(i));  // they end at varying packet offsets
    }
    for (int i = 0; i < 2000; ++i) {
        worker_turn();
        for (const Handed& handed : read()) {
            numbers.push_back(handed.first);
        }
    }
    ASSERT_EQ(numbers.size(), b().sent);
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        EXPECT_EQ(numbers[i], i + 1);
    }
}

TEST_F(RemoteApplicationTest, ReadingOpensTheWindowAgain) {
    associate();
    worker_turn();
    read();
    for (int i = 0; i < 400; ++i) {
        b().send(now_, 1000);
        worker_turn();
    }
    const std::uint64_t probes = b().peer().send.counters().window_probes;
    std::size_t handed = read().size();
    EXPECT_EQ(handed, 64U);  // one full ring
    for (int i = 0; i < 1000; ++i) {
        worker_turn();
        handed += read().size();
    }
    EXPECT_EQ(handed, b().sent);
    EXPECT_EQ(b().peer().send.counters().window_probes, probes);  // B got a window update
}

}  // namespace
}  // namespace bowline::dataplane
