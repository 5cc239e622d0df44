#include "topics/replicas/frames.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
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
        it.node.send_in_pieces(LoneReplica::kB, RepairFrame{.serial = 5}, bytes);
        std::optional<std::vector<std::byte>> joined;
        for (const LoneReplica::Sent& sent : it.take_sent()) {
            EXPECT_FALSE(joined) << size;
            joined = pieces.take(it.piece<RepairFrame>(sent.words));
        }
        bytes.resize((size + 7) / 8 * 8);
        EXPECT_TRUE(joined == bytes) << size;
    }
}

TEST(Pieces, KeepsNothingOfAFrameWithoutAPlausibleSize) {
    LoneReplica it;
    Pieces pieces;
    for (const LoneReplica::Words& words : {LoneReplica::Words{}, {5}, {5, 0, 1}, {5, (4U << 20U) + 1, 1}}) {
        EXPECT_FALSE(pieces.take(it.piece<RepairFrame>(words)));
    }
    EXPECT_TRUE(pieces.take(it.piece<RepairFrame>({5, 8, 0})) == std::vector<std::byte>(8));
}

TEST(ReplicaFrames, TheHashOfANameIsFnv1a) {
    EXPECT_EQ(hash_of("foobar"), 0x8594'4171'F739'67E8U);
    EXPECT_EQ(hash_of("bar", hash_of("foo")), hash_of("foobar"));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
