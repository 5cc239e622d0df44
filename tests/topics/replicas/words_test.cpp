#include "topics/replicas/words.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

#include <gtest/gtest.h>

namespace bowline::topics::replicas {
namespace {

TEST(WordReader, ReadsWhatWasWrittenAndNoticesEveryMissingByte) {
    WordWriter out;
    out.add(UINT64_MAX);
    out.add("gateway");
    out.add(Epochs{{3, 1}, {5, 40}});
    WordReader in(out.bytes);
    EXPECT_EQ(in.word(), UINT64_MAX);
    EXPECT_EQ(in.name(), "gateway");
    const Epochs epochs = in.epochs();
    ASSERT_EQ(epochs.size(), 2U);
    EXPECT_TRUE(epochs[1].epoch == 5 && epochs[1].first == 40);
    EXPECT_EQ(in.word_if_any(), 0U);
    EXPECT_TRUE(in.is_sound());
    for (std::size_t size = 0; size != out.bytes.size(); ++size) {
        WordReader cut(std::span(out.bytes).first(size));
        static_cast<void>(cut.word());
        static_cast<void>(cut.name());
        static_cast<void>(cut.epochs());
        EXPECT_FALSE(cut.is_sound()) << size;
    }
}

TEST(WordReader, GivesOnlyZerosAfterANumberThatIsTooHigh) {
    WordWriter out;
    out.add(protocol::topics::kNumberLimit - 1);
    out.add(protocol::topics::kNumberLimit);
    out.add("gateway");
    WordReader in(out.bytes);
    EXPECT_EQ(in.number(), protocol::topics::kNumberLimit - 1);
    EXPECT_EQ(in.number(), 0U);
    EXPECT_EQ(in.word(), 0U);
    in.require(true);
    EXPECT_FALSE(in.is_sound());
}

TEST(WordReader, BelievesNoLengthBeyondItsBytes) {
    WordWriter out;
    out.add(UINT64_MAX);
    WordReader as_name(out.bytes);
    EXPECT_EQ(as_name.name(), "");
    WordReader as_epochs(out.bytes);
    EXPECT_LE(as_epochs.epochs().size(), 1U);
    EXPECT_FALSE(as_name.is_sound() || as_epochs.is_sound());
}

TEST(WordReader, RefusesEpochsThatDoNotRiseOrBeginAtZero) {
    for (const Epochs& epochs : {Epochs{{3, 1}, {3, 2}}, Epochs{{3, 1}, {2, 2}}, Epochs{{0, 1}}, Epochs{{3, 0}}}) {
        WordWriter out;
        out.add(epochs);
        WordReader in(out.bytes);
        static_cast<void>(in.epochs());
        EXPECT_FALSE(in.is_sound()) << epochs.back().epoch << ' ' << epochs.back().first;
    }
}

}  // namespace
}  // namespace bowline::topics::replicas
