#include "topics/replicas/repair/repair_server.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(RepairAnswer, IsMalformedUnlessItHasExactlyItsRecords) {
    static constexpr std::array kRecord = {protocol::topics::RecordWord::of(4, false).value, 77U};
    const auto record = std::as_bytes(std::span(kRecord));
    const RepairAnswer answer{RepairAnswer::Kind::messages, {0, 0, 1, 99, {record.begin(), record.end()}}};
    const std::vector<std::byte> bytes = answer.encode();
    const std::optional<RepairAnswer> decoded = RepairAnswer::decode(bytes, 3, 4);
    ASSERT_TRUE(decoded);
    const journal::Patch& patch = decoded->patch;
    EXPECT_TRUE(patch.epoch == 3 && patch.first == 4 && patch.count == 1 && patch.time_ns == 99);
    EXPECT_TRUE(decoded->kind == answer.kind && patch.records == answer.patch.records);
    for (std::size_t size = 0; size != bytes.size(); ++size) {
        EXPECT_FALSE(RepairAnswer::decode(std::span(bytes).first(size), 3, 4)) << size;
    }
    const auto is_sound_with = [&bytes](std::size_t word, std::uint64_t value) {
        std::vector<std::byte> changed = bytes;
        protocol::wire::store_le64(&changed[8 * word], value);
        return RepairAnswer::decode(changed, 3, 4).has_value();
    };
    EXPECT_FALSE(is_sound_with(0, 4));                                  // the kind
    EXPECT_FALSE(is_sound_with(1, 0) || is_sound_with(1, 2));           // the count
    EXPECT_FALSE(is_sound_with(3, 4) || is_sound_with(3, UINT64_MAX));  // the size
}

/// An answer is to have about as many bytes as five messages.
class RepairServerTest : public testing::Test {
public:
    void SetUp() override { it.write_three_batches(); }

    bool request(std::uint64_t first, std::uint64_t end, std::uint64_t epoch = LoneReplica::kEpoch) {
        return server.on_request(LoneReplica::kB, {.epoch = epoch, .serial = ++serial, .first = first, .end = end});
    }
    /// The kind and the count of the answer to the last request.
    std::string answer() {
        it.run_jobs();
        server.serve();
        const std::optional<RepairAnswer> got =
            RepairAnswer::decode(it.take_whole(LoneReplica::kB, FrameKind::repair, serial), 0, 0);
        constexpr std::array kKinds = {"messages ", "lacks ", "retired ", "damaged "};
        return got ? kKinds.at(static_cast<std::size_t>(got->kind)) + std::to_string(got->patch.count) : "none";
    }
    std::string answer_to(std::uint64_t first, std::uint64_t end, std::uint64_t epoch = LoneReplica::kEpoch) {
        return request(first, end, epoch) ? answer() : "malformed";
    }

    LoneReplica it{100'000};
    RepairServer server{it.files(), it.self.key(), 100};
    std::uint64_t serial = 0;
};

TEST_F(RepairServerTest, AnAnswerEndsWithTheRangeTheLogOrTheBatchThatFillsIt) {
    EXPECT_EQ(answer_to(2, 6), "messages 4");
    EXPECT_EQ(answer_to(8, 20), "messages 2");
    EXPECT_EQ(answer_to(1, 10), "messages 6");
    EXPECT_EQ(answer_to(10, 20), "lacks 10");
}

// Guards R41.
TEST_F(RepairServerTest, GivesNoMessageOfAnotherEpoch) {
    it.self.log().change({{LoneReplica::kEpoch + 1, 9}});
    it.settle();
    it.append(2);
    it.settle();
    EXPECT_EQ(answer_to(7, 11), "messages 2");
    EXPECT_EQ(answer_to(9, 11), "lacks 2");
    EXPECT_EQ(answer_to(9, 11, LoneReplica::kEpoch + 1), "messages 2");
}

// Guards R37.
TEST_F(RepairServerTest, SaysWhyItLacksTheFirstMessages) {
    it.damage(5);
    EXPECT_EQ(answer_to(2, 10), "messages 2");
    EXPECT_EQ(answer_to(5, 10), "damaged 2");
    it.flood();
    ASSERT_GT(it.retire(), 10U);
    EXPECT_EQ(answer_to(5, 10), "retired 5");
}

TEST_F(RepairServerTest, RefusesARangeThatNoLogHas) {
    EXPECT_FALSE(request(0, 5) || request(5, 5) || request(5, 4) || request(5, protocol::topics::kNumberLimit + 1));
    EXPECT_FALSE(it.run_jobs());
}

TEST_F(RepairServerTest, AnswersOnlyTheLatestRequestOfAPeerThatIsNotForgotten) {
    EXPECT_TRUE(request(1, 3));
    EXPECT_EQ(answer_to(1, 2), "messages 1");
    EXPECT_EQ(answer(), "none");
    EXPECT_TRUE(request(1, 3));
    server.forget(LoneReplica::kB);
    EXPECT_EQ(answer(), "none");
}

// Guards R37.
TEST_F(RepairServerTest, ABusyDiskIsNoReasonToSayThatItLacksMessages) {
    it.disk.refuse_after(0, journal::Fault::Kind::busy);
    EXPECT_EQ(answer_to(1, 3), "none");
    it.disk.stop_refusing();
    EXPECT_EQ(answer_to(1, 3), "messages 2");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
