#include "topics/replicas/snapshots/snapshot_exchange.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// Both other replicas are heard.
class SnapshotExchangeTest : public testing::Test {
public:
    using Words = LoneReplica::Words;
    static constexpr std::uint64_t kHistory = kEpochsPerHistory;
    static constexpr SnapshotId kTen{10, kHistory};

    void SetUp() override { pass({}); }

    static bool wants_any(SnapshotId /*id*/) { return true; }
    void pass(Duration time) {
        it.pass(time);
        it.hear(set, LoneReplica::kB, LoneReplica::ack(0));
        it.hear(set, LoneReplica::kC, LoneReplica::ack(0));
        exchange.serve();
    }
    bool list(PeerIndex peer, std::uint64_t newer, std::uint64_t older = 0) {
        return exchange.on_frame(peer, it.frame(FrameKind::snapshot_list, {newer, kHistory, older, kHistory}));
    }
    /// Begins to fetch kTen from "b", and returns the serial of the request.
    std::uint64_t fetch() {
        EXPECT_TRUE(list(LoneReplica::kB, 10) && list(LoneReplica::kC, 0));
        exchange.fetch({LoneReplica::kB, kTen});
        return it.take_sent().at(0).words.at(0);
    }
    /// `answer`: the file's size, the piece's size, and the piece.
    bool give(std::uint64_t serial, Words answer, PeerIndex peer = LoneReplica::kB) {
        answer.insert(answer.begin(), {serial, 8 * answer.size()});
        return exchange.on_frame(peer, it.frame(FrameKind::snapshot_piece, std::move(answer)));
    }
    /// What "b" gets for a request.
    std::vector<std::byte> piece_of(std::uint64_t number, std::uint64_t offset) {
        EXPECT_TRUE(
            exchange.on_frame(LoneReplica::kB, it.frame(FrameKind::snapshot_request, {7, number, kHistory, offset})));
        EXPECT_TRUE(exchange.is_busy());
        it.run_jobs();
        exchange.serve();
        EXPECT_FALSE(exchange.is_busy());
        return it.take_whole(LoneReplica::kB, FrameKind::snapshot_piece, 7);
    }
    [[nodiscard]] std::uint64_t newest() const { return exchange.newest(wants_any).id.number; }
    [[nodiscard]] std::string unanswering() const {
        const Other* const other = exchange.unanswering(wants_any);
        return other != nullptr ? other->name : "";
    }

    LoneReplica it;
    const Duration wait = it.self.settings().repair_wait;
    ReplicaSet set{it.self};
    SnapshotExchange exchange{it.self, set};
};

// Guards R44.
TEST_F(SnapshotExchangeTest, OffersTheNewestThatIsWantedOfAReplicaThatIsHeard) {
    EXPECT_TRUE(list(LoneReplica::kB, 30, 10));
    EXPECT_FALSE(list(LoneReplica::kC, 20, protocol::topics::kNumberLimit - 1));
    EXPECT_FALSE(exchange.has_heard_all());
    EXPECT_EQ(unanswering(), "c");
    EXPECT_TRUE(list(LoneReplica::kC, 20));
    EXPECT_TRUE(exchange.has_heard_all());
    EXPECT_EQ(unanswering(), "");
    EXPECT_EQ(newest(), 30U);
    const SnapshotExchange::Offer older = exchange.newest([](SnapshotId id) { return id.number < 30; });
    EXPECT_TRUE(older.peer == LoneReplica::kC && older.id.number == 20);
    it.pass(it.self.failover_after());
    it.hear(set, LoneReplica::kC, LoneReplica::ack(0));
    EXPECT_EQ(newest(), 20U);
    EXPECT_EQ(unanswering(), "b");
}

TEST_F(SnapshotExchangeTest, NeitherTellsNorAwaitsAReplicaOfAnOlderVersion) {
    it.node.outbox.set_hello(LoneReplica::kB, protocol::topics::kHelloReplicas);
    exchange.tell(std::array{SnapshotId{30, 3}, SnapshotId{20, 2}, SnapshotId{10, 1}});
    const std::vector<LoneReplica::Sent> sent = it.take_sent();
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].peer, LoneReplica::kC);
    EXPECT_EQ(sent[0].words, (Words{30, 3, 20, 2, 0, 0}));
    EXPECT_TRUE(list(LoneReplica::kC, 0));
    EXPECT_TRUE(exchange.has_heard_all());
    EXPECT_EQ(unanswering(), "");
}

TEST_F(SnapshotExchangeTest, FetchesPieceByPieceAndTakesOnlyTheOneThatIsDue) {
    const std::uint64_t serial = fetch();
    EXPECT_TRUE(give(serial, {11, 8, 99}, LoneReplica::kC));
    EXPECT_TRUE(give(serial, {11, 8, 1}));
    EXPECT_EQ(it.take_sent().at(0).words, (Words{serial + 1, 10, kHistory, 8}));
    EXPECT_TRUE(give(serial, {11, 8, 99}));
    EXPECT_FALSE(exchange.take_fetched());
    EXPECT_TRUE(give(serial + 1, {11, 3, 2}));
    EXPECT_TRUE(give(serial + 1, {11, 3, 99}));
    pass(wait);
    const std::optional<SnapshotExchange::Fetched> fetched = exchange.take_fetched();
    ASSERT_TRUE(fetched);
    ASSERT_EQ(fetched->content.size(), 11U);
    EXPECT_TRUE(fetched->content[0] == std::byte{1} && fetched->content[8] == std::byte{2});
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_TRUE(it.take_sent().empty());
}

TEST_F(SnapshotExchangeTest, APieceThatIsEmptyCutShortOrOfTooLargeAFileEndsTheFetch) {
    EXPECT_TRUE(give(fetch(), {0, 0}));
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_TRUE(give(fetch(), {kSnapshotHeaderBytes + kSnapshotStateMax + 1, 8, 1}));
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_FALSE(give(fetch(), {16, 9, 1}));
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_FALSE(give(fetch(), {16}));
    EXPECT_FALSE(exchange.is_fetching());
}

// Guards R44.
TEST_F(SnapshotExchangeTest, ASnapshotThatIsNotSentIsAwaitedAndADamagedOneIsShunnedForLonger) {
    fetch();
    pass(wait / 4 - Duration::ns(1));
    EXPECT_TRUE(exchange.is_fetching());
    pass(Duration::ns(1));
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_EQ(newest(), 0U);
    EXPECT_EQ(unanswering(), "b");
    pass(wait / 4);
    EXPECT_EQ(newest(), 10U);

    exchange.distrust({LoneReplica::kB, kTen}, true);
    pass(wait - Duration::ns(1));
    EXPECT_EQ(newest(), 0U);
    EXPECT_EQ(unanswering(), "");
    pass(Duration::ns(1));
    EXPECT_EQ(newest(), 10U);
}

TEST_F(SnapshotExchangeTest, AFetchEndsWithoutBlameIfItsReplicaGoesAway) {
    fetch();
    it.pass(it.self.failover_after());
    exchange.serve();
    EXPECT_FALSE(exchange.is_fetching());
    pass({});
    EXPECT_EQ(newest(), 10U);
    fetch();
    exchange.forget(LoneReplica::kC);
    EXPECT_TRUE(exchange.is_fetching());
    exchange.forget(LoneReplica::kB);
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_EQ(newest(), 0U);
}

TEST_F(SnapshotExchangeTest, SendsAFileInBoundedPiecesAndAnEmptyOneForWhatItLacks) {
    std::vector<std::byte> file(1032);
    file[1024] = std::byte{9};
    it.disk.put(snapshot_path(it.path(), kTen), file);
    const auto words_of = [](const std::vector<std::byte>& piece) {
        return Words{piece.size(), word_in(piece, 0), word_in(piece, 1), word_in(piece, 2)};
    };
    EXPECT_TRUE(list(LoneReplica::kB, 0));
    EXPECT_EQ(words_of(piece_of(11, 0)), (Words{16, 0, 0, 0}));
    EXPECT_EQ(words_of(piece_of(10, 0)), (Words{16 + 1024, 1032, 1024, 0}));
    EXPECT_EQ(words_of(piece_of(10, 1024)), (Words{16 + 8, 1032, 8, 9}));
    EXPECT_EQ(words_of(piece_of(10, UINT64_MAX)), (Words{16, 1032, 0, 0}));
    EXPECT_TRUE(exchange.is_sending(kTen));
    EXPECT_FALSE(exchange.is_sending({11, kHistory}));
    pass(wait / 4);
    EXPECT_FALSE(exchange.is_sending(kTen));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
