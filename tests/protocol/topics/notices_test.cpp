#include "protocol/topics/notices.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::protocol::topics {
namespace {

class NoticesTest : public testing::Test {
public:
    void SetUp() override {
        notices.add({Notice::Kind::restart, 1, 900});
        notices.add({Notice::Kind::gap, 1, 4});
        wire::store_le32(record.data(), kWord.value);
        notices.store(&record[kAt]);
    }

    static constexpr RecordWord kWord = RecordWord::of_submission(3, false, Notices::kBytes);
    static constexpr std::size_t kAt = 4 + 3 + 8;
    std::array<std::byte, kWord.size()> record{};
    Notices notices;
};

TEST_F(NoticesTest, TheyHaveTheDocumentedBytes) {
    EXPECT_EQ(Notices::of(record.data()), notices);
    std::vector<std::uint64_t> words;
    for (std::size_t at = 0; at != Notices::kBytes; at += 8) {
        words.push_back(wire::load_le64(&record[kAt + at]));
    }
    EXPECT_EQ(words, (std::vector<std::uint64_t>{0, 0, 0, 0x0102, 1, 900, 1, 4, 0, 0, 0, 0}));
}

TEST_F(NoticesTest, AnEarlierReleaseFindsAMessageWithoutASubmitter) {
    EXPECT_TRUE(is_one_record(record));
    EXPECT_FALSE(is_one_record(record, false));
    EXPECT_EQ(kWord.length(), 3U);
    const Submission submission = submission_behind(&record[4], false);
    EXPECT_TRUE(submission.name.empty() && submission.node.empty() && submission.number == 0);
}

TEST_F(NoticesTest, ASubmissionAnUnknownKindAndAnEmptyGapAreNone) {
    record[kAt + Submission::kNameOffset] = std::byte{'a'};
    EXPECT_TRUE(Notices::of(record.data()).empty());
    record[kAt + Submission::kNameOffset] = {};
    record[kAt + 24] = std::byte{99};
    EXPECT_EQ(Notices::of(record.data()).size(), 1U);
    record[kAt + 48] = std::byte{5};
    EXPECT_TRUE(Notices::of(record.data()).empty());
}

TEST_F(NoticesTest, TheFirstAndTheLatestStayIfThereAreTooMany) {
    for (std::uint64_t last = 5; last != 10; ++last) {
        notices.add({Notice::Kind::restart, 1, last});
    }
    std::vector<std::uint64_t> lasts;
    for (const Notice& notice : notices) {
        lasts.push_back(notice.last);
    }
    EXPECT_EQ(lasts, (std::vector<std::uint64_t>{900, 7, 8, 9}));
}

}  // namespace
}  // namespace bowline::protocol::topics
