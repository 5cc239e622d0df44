#include "topics/replicas/frames.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Pieces, GivesAllBytesPaddedWithTheLastPieceAndThenBeginsAnew) {
    LoneReplica it;
    Pieces pieces;
    for (const std::size_t size : {1U, 104U, 105U, 1000U}) {  // a piece has 104
        std::vector<std::byte> bytes(size, std::byte{7});
        bytes.back() = std::byte{9};
        it.node.send_in_pieces(LoneReplica::kB, FrameKind::repair, 0, 0, 5, bytes);
        std::optional<std::vector<std::byte>> joined;
        for (const LoneReplica::Sent& sent : it.take_sent()) {
            EXPECT_FALSE(joined) << size;
            joined = pieces.take(it.frame(sent.kind, sent.words));
        }
        bytes.resize((size + 7) / 8 * 8);
        EXPECT_TRUE(joined == bytes) << size;
    }
}

TEST(Pieces, KeepsNothingOfAFrameWithoutAPlausibleSize) {
    LoneReplica it;
    Pieces pieces;
    for (const LoneReplica::Words& words : {LoneReplica::Words{}, {5}, {5, 0, 1}, {5, (4U << 20U) + 1, 1}}) {
        EXPECT_FALSE(pieces.take(it.frame(FrameKind::repair, words)));
    }
    EXPECT_TRUE(pieces.take(it.frame(FrameKind::repair, {5, 8, 0})) == std::vector<std::byte>(8));
}

TEST(ReplicaFrames, AStatusHasACommitPointOnlyIfAllItsWordsAreThere) {
    const Status status{1, 2, 3, 4, 5, 6, 7, 8, 9};
    const auto words = status.words_with({.history = 10, .number = 11, .epoch = 12});
    Frame frame{.b = status.epoch, .bytes = std::as_bytes(std::span(words))};
    const std::optional<CommitPoint> point = Status::commit_point_in(frame);
    EXPECT_TRUE(point && point->history == 10 && point->number == 11 && point->epoch == 12);
    frame.bytes = frame.bytes.first(frame.bytes.size() - 1);
    EXPECT_FALSE(Status::commit_point_in(frame));
    EXPECT_TRUE(Status::of(frame).epoch == 1 && Status::of(frame).bytes() == status.bytes());
}

TEST(ReplicaFrames, ANameOfAnyLengthFollowsTheWords) {
    for (const std::size_t length : {0U, 1U, 8U, 9U, 64U}) {
        const std::string name(length, 'n');
        std::vector<std::uint64_t> words{UINT64_MAX};
        add_name(words, name);
        EXPECT_EQ(words.size(), 1 + (length + 7) / 8);
        const Frame frame{.bytes = std::as_bytes(std::span(words))};
        EXPECT_EQ(name_in(frame, 1), name);
        EXPECT_EQ(name_in(frame, 20), "");
    }
}

TEST(ReplicaFrames, TheHashOfANameIsFnv1a) {
    EXPECT_EQ(hash_of("foobar"), 0x8594'4171'F739'67E8U);
    EXPECT_EQ(hash_of("bar", hash_of("foo")), hash_of("foobar"));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
