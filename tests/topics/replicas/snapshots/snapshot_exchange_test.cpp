#include "topics/replicas/snapshots/snapshot_exchange.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"
#include "sample_snapshot.hpp"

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
        return exchange.on_frame(peer, SnapshotListFrame{.newer = {newer, kHistory}, .older = {older, kHistory}});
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
        return exchange.on_frame(peer, it.piece<SnapshotPieceFrame>(std::move(answer)));
    }
    static std::vector<std::byte> file_of(SnapshotId id, std::size_t bytes) {
        return sample_snapshot(id, bytes - kSnapshotHeaderBytes);
    }
    void give_part(std::uint64_t serial, journal::Bytes file, std::size_t offset, std::size_t length) {
        Words answer(2 + (length + 7) / 8);
        answer[0] = file.size();
        answer[1] = length;
        std::ranges::copy(file.subspan(offset, length), std::as_writable_bytes(std::span(answer)).begin() + 16);
        EXPECT_TRUE(give(serial, std::move(answer)));
    }
    void finish_jobs() {
        while (it.run_jobs()) {
            exchange.serve();
        }
    }
    /// What "b" gets for a request.
    std::vector<std::byte> piece_of(std::uint64_t number, std::uint64_t offset) {
        EXPECT_TRUE(exchange.on_frame(LoneReplica::kB,
                                      SnapshotRequestFrame{.serial = 7, .id = {number, kHistory}, .offset = offset}));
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
    const std::string draft = fetched_snapshot_path(it.path());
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
    const std::vector<std::byte> file = file_of(kTen, 51);
    give_part(serial, file, 0, 8);
    EXPECT_EQ(it.take_sent().at(0).words, (Words{serial + 1, 10, kHistory, 8}));
    EXPECT_TRUE(give(serial, {11, 8, 99}));
    EXPECT_FALSE(exchange.take_fetched());
    give_part(serial + 1, file, 8, 43);
    EXPECT_TRUE(give(serial + 1, {11, 3, 99}));
    pass(wait);
    EXPECT_FALSE(exchange.fetched());
    finish_jobs();
    ASSERT_TRUE(exchange.take_fetched());
    ASSERT_TRUE(it.disk.sync_folder(it.path()));
    it.disk.crash(sim::SimDisk::Crash::power_cut);
    EXPECT_TRUE(it.disk.content(draft) == file);
    EXPECT_FALSE(exchange.is_fetching());
    EXPECT_TRUE(it.take_sent().empty());
}

TEST_F(SnapshotExchangeTest, WritesWhileItFetchesAndPausesForASlowDiskWithoutBlame) {
    const std::vector<std::byte> file = file_of(kTen, 6144);
    const std::uint64_t serial = fetch();
    const std::uint64_t syncs = it.disk.syncs();
    for (std::size_t piece = 0; piece != 5; ++piece) {
        give_part(serial + piece, file, 1024 * piece, 1024);
    }
    pass(wait);
    EXPECT_EQ(it.take_sent().size(), 4U);
    finish_jobs();
    EXPECT_EQ(it.disk.content(draft).size(), 5120U);
    EXPECT_EQ(it.disk.syncs() - syncs, 2U);
    EXPECT_EQ(it.take_sent().at(0).words, (Words{serial + 5, 10, kHistory, 5120}));
    give_part(serial + 5, file, 5120, 1024);
    finish_jobs();
    EXPECT_TRUE(exchange.fetched() == kTen && it.disk.content(draft) == file);
}

// Guards R44.
TEST_F(SnapshotExchangeTest, KeepsOnlyASoundFileOfThatSnapshot) {
    std::vector<std::byte> damaged = file_of(kTen, 100);
    damaged.back() = std::byte{6};
    for (const std::vector<std::byte>& file : {damaged, file_of({11, kHistory}, 100)}) {
        give_part(fetch(), file, 0, 100);
        finish_jobs();
        EXPECT_FALSE(exchange.is_fetching() || exchange.may_get(wants_any) || it.disk.examine(draft));
        pass(wait);
    }
}

TEST_F(SnapshotExchangeTest, AFailedSyncEndsTheFetchWithoutBlameAndLeavesNoFile) {
    it.disk.fail_sync_after(0);
    give_part(fetch(), file_of(kTen, 100), 0, 50);
    finish_jobs();
    EXPECT_FALSE(exchange.is_fetching() || it.disk.examine(draft));
    EXPECT_NE(exchange.take_fault(), "");
    EXPECT_EQ(exchange.take_fault(), "");
    EXPECT_EQ(newest(), 10U);
}

TEST_F(SnapshotExchangeTest, TheJobsOfADroppedFetchDoNotHarmTheNextOne) {
    give_part(fetch(), file_of(kTen, 200), 0, 200);
    exchange.drop_fetch();
    give_part(fetch(), file_of(kTen, 100), 0, 100);
    finish_jobs();
    EXPECT_TRUE(exchange.fetched() && it.disk.content(draft) == file_of(kTen, 100));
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

TEST_F(SnapshotExchangeTest, AFetchWaitsForItsSourceAndAsksForTheRestOnANewStream) {
    const std::vector<std::byte> file = file_of(kTen, 200);
    give_part(fetch(), file, 0, 80);
    it.take_sent();
    it.pass(wait);
    exchange.serve();
    exchange.forget(LoneReplica::kB);
    exchange.serve();
    EXPECT_TRUE(it.take_sent().empty());
    pass({});
    const Words request = it.take_sent().at(0).words;
    EXPECT_EQ(request.at(3), 80U);
    give_part(request.at(0), file, 80, 120);
    finish_jobs();
    EXPECT_EQ(exchange.fetched(), kTen);
}

TEST_F(SnapshotExchangeTest, AFetchEndsWithoutBlameOnceItWouldHaveBeenQuickerFromAnotherReplica) {
    fetch();
    EXPECT_TRUE(list(LoneReplica::kC, 10));
    pass(Duration::s(1));
    const auto hear_only_c_after = [this](Duration time) {
        it.pass(time);
        it.hear(set, LoneReplica::kC, LoneReplica::ack(0));
        exchange.serve();
        return exchange.is_fetching();
    };
    EXPECT_TRUE(hear_only_c_after(it.self.failover_after()));
    EXPECT_TRUE(hear_only_c_after(Duration::s(1)));
    EXPECT_FALSE(hear_only_c_after(it.self.failover_after()));
    EXPECT_EQ(it.logged.find("has not sent"), std::string::npos);
}

TEST_F(SnapshotExchangeTest, SendsAFileInBoundedPiecesAndAnEmptyOneForWhatItLacks) {
    std::vector<std::byte> file(1032);
    file[1024] = std::byte{9};
    it.disk.put(snapshot_path(it.path(), kTen), file);
    const auto words_of = [](const std::vector<std::byte>& piece) {
        const topics::Words words(piece);
        return Words{piece.size(), words[0], words[1], words[2]};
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
