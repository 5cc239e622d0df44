#include "protocol/topics/frames.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include <gtest/gtest.h>

namespace bowline::protocol::topics {
namespace {

constexpr std::array<std::uint8_t, 26> kOfferBytes = {2, 1, 0xFF, 3, 2, 0, 0, 0, 5, 0, 0, 0,   0,
                                                      0, 0, 0,    6, 0, 0, 0, 0, 0, 0, 7, 'm', 'd'};

TEST(TopicFrames, HaveTheLayoutOfTheProtocol) {
    std::span<const std::byte> rest = std::as_bytes(std::span(kOfferBytes));
    const Frame frame = take_frame(rest).value_or(Frame());
    EXPECT_TRUE(rest.empty());
    EXPECT_EQ(frame.kind, FrameKind::offer);
    EXPECT_EQ(frame.flags, 1);
    EXPECT_EQ(frame.topic, 1023);
    EXPECT_EQ(frame.a, 5U);
    EXPECT_EQ(frame.b, 0x0700'0000'0000'0006U);
    EXPECT_EQ(frame.bytes.size(), 2U);

    auto again = kOfferBytes;
    std::byte* const out = std::as_writable_bytes(std::span(again)).data();
    std::span(out, kFrameHeaderBytes).front() = std::byte{0};
    EXPECT_EQ(encode_frame_header(frame, 2, out), kOfferBytes.size());
    EXPECT_EQ(again, kOfferBytes);
}

TEST(TopicFrames, OneThatIsCutShortOrOutOfRangeIsLeftInPlace) {
    for (std::size_t size = 0; size < kOfferBytes.size(); ++size) {
        std::span<const std::byte> rest = std::as_bytes(std::span(kOfferBytes)).first(size);
        EXPECT_FALSE(take_frame(rest)) << size;
        EXPECT_EQ(rest.size(), size);
    }
    for (const std::size_t at : {3U, 6U}) {  // the topic; the zeros behind the length
        auto bytes = kOfferBytes;
        bytes[at] = 4;
        std::span<const std::byte> rest = std::as_bytes(std::span(bytes));
        EXPECT_FALSE(take_frame(rest)) << at;
    }
}

TEST(TopicFrames, RecordsArePaddedToFourBytes) {
    EXPECT_EQ(RecordWord::of(0, false).value, 0x0800'0000U);
    EXPECT_EQ(RecordWord::of(5, true).value, 0x8800'0005U);
    EXPECT_EQ(RecordWord::of(0, false).size(), 4U);
    EXPECT_EQ(RecordWord::of(5, false).size(), 12U);
    EXPECT_EQ(RecordWord::of(5, true).size(), 20U);
    EXPECT_FALSE(RecordWord{0}.is_record());
    EXPECT_FALSE(RecordWord{0x1800'0000}.is_record());
    EXPECT_GT(RecordWord{RecordWord::kNextSegment}.size(), kRecordBytesMax);
}

}  // namespace
}  // namespace bowline::protocol::topics
