#include "protocol/wire/header.hpp"

#include <array>
#include <set>
#include <string>

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include "test_bytes.hpp"

namespace bowline::protocol::wire {
namespace {

Header golden_header() {
    return {.type = Type::data,
            .flags = kFlagAck | kFlagEcho | kFlagBoundary,
            .slot = 0x0201,
            .tag = 0x1413'1211,
            .conn_id = 0x2423'2221,
            .seqno = 0x3433'3231,
            .ack_conn_id = 0x4443'4241,
            .cum_ack = 0x5453'5251,
            .timestamp = 0x6463'6261,
            .echo = 0x7473'7271,
            .window = 0x8281};
}

constexpr const char* kGoldenHeader =
    "b1 04 0102 11121314 21222324 31323334 41424344 51525354 61626364 71727374 8182 29 00";

Bytes encoded(const Header& header) {
    Bytes bytes(kHeaderBytes);
    encode(header, bytes.data());
    return bytes;
}

Bytes packet(Type type, std::uint8_t flags, const Bytes& rest) {
    Header header;
    header.type = type;
    header.flags = flags;
    header.seqno = 1000;
    return encoded(header) + rest;
}

Bytes first_extension(std::uint64_t seqno, std::uint64_t message) {
    Bytes bytes(kFirstExtensionBytes);
    encode_first_extension({seqno, message}, bytes.data());
    return bytes;
}

const Bytes kOneFrame = from_hex("0300 616263");

/// A valid packet of each type and with each extension.
std::vector<Bytes> valid_packets() {
    return {
        packet(Type::hello, 0, Bytes(100)),
        packet(Type::hello_ack, kFlagEcho, Bytes(224)),
        packet(Type::hello_done, kFlagEcho | kFlagAck, Bytes(16)),
        packet(Type::data, kFlagBoundary, kOneFrame),
        packet(Type::data, kFlagBoundary | kFlagFirst | kFlagAck | kFlagEcho, first_extension(1000, 7) + kOneFrame),
        packet(Type::data, 0, from_hex("0280 6162")),
        packet(Type::ack, kFlagAck | kFlagEcho | kFlagDrained, {}),
        packet(Type::ack, kFlagAck | kFlagSack, from_hex("0200 0000 efcdab8967452301 0100000000000080")),
        packet(Type::ack, kFlagAck | kFlagFirst | kFlagSack,
               first_extension(999, 1) + from_hex("0100 0000 0100000000000000")),
        packet(Type::need_first, 0, Bytes(8)),
        packet(Type::close, kFlagDrained, Bytes(20)),
        packet(Type::probe, kFlagFirst, first_extension(1, 1)),
        packet(Type::heartbeat, kFlagAck, {}),
        packet(Type::reset, 0, {}),
        packet(Type::topic_data, kFlagAck | kFlagEcho, Bytes(24)),
        packet(Type::topic_ack, kFlagAck | kFlagEcho | kFlagSack, from_hex("0100 0000 0100000000000000")),
        packet(Type::topic_probe, kFlagAck, {}),
    };
}

TEST(WireHeader, EncodesGoldenBytes) { EXPECT_EQ(to_hex(encoded(golden_header())), packed(kGoldenHeader)); }

TEST(WireHeader, DecodesGoldenBytes) {
    const Bytes bytes = from_hex(kGoldenHeader) + kOneFrame;
    const Decoded<Segment> segment = decode(bytes);
    ASSERT_TRUE(segment) << name_of(segment.error());
    EXPECT_EQ(segment->header, golden_header());
    EXPECT_EQ(segment->content.data(), bytes.data() + kHeaderBytes);
    EXPECT_EQ(segment->content.size(), kOneFrame.size());
    EXPECT_TRUE(segment->sack.empty());
    EXPECT_EQ(load_header(bytes.data()), golden_header());
}

TEST(WireHeader, EncodesAndDecodesTheFirstExtension) {
    const Bytes extension = first_extension(0x0807'0605'0403'0201, 0x1817'1615'1413'1211);
    EXPECT_EQ(to_hex(extension), packed("0102030405060708 1112131415161718"));
    Header header = golden_header();
    header.flags = kFlagFirst | kFlagBoundary;
    header.seqno = 0x0403'0201;
    const Decoded<Segment> segment = decode(encoded(header) + extension + kOneFrame);
    ASSERT_TRUE(segment) << name_of(segment.error());
    EXPECT_EQ(segment->first, (First{0x0807'0605'0403'0201, 0x1817'1615'1413'1211}));
    EXPECT_EQ(segment->content.size(), kOneFrame.size());
}

TEST(WireHeader, DecodesFirstThenSack) {
    const Bytes bytes = packet(Type::ack, kFlagAck | kFlagFirst | kFlagSack,
                               first_extension(900, 5) + from_hex("0200 0000 efcdab8967452301 0100000000000080"));
    const Decoded<Segment> segment = decode(bytes);
    ASSERT_TRUE(segment) << name_of(segment.error());
    EXPECT_EQ(segment->first, (First{900, 5}));
    ASSERT_EQ(segment->sack.count(), 2U);
    EXPECT_EQ(segment->sack.word(0), 0x0123'4567'89AB'CDEFU);
    EXPECT_EQ(segment->sack.word(1), 0x8000'0000'0000'0001U);
    EXPECT_TRUE(segment->content.empty());
}

TEST(WireHeader, RoundTripsEveryValueOfEveryField) {
    EXPECT_TRUE(rc::check([](std::uint64_t seed) {
        Random random(seed);
        const Header header = {.type = Type::heartbeat,
                               .flags = kFlagAck | kFlagEcho,
                               .slot = static_cast<std::uint16_t>(random.next()),
                               .tag = static_cast<std::uint32_t>(random.next()),
                               .conn_id = static_cast<std::uint32_t>(random.next()),
                               .seqno = static_cast<std::uint32_t>(random.next()),
                               .ack_conn_id = static_cast<std::uint32_t>(random.next()),
                               .cum_ack = static_cast<std::uint32_t>(random.next()),
                               .timestamp = static_cast<std::uint32_t>(random.next()),
                               .echo = static_cast<std::uint32_t>(random.next()),
                               .window = static_cast<std::uint16_t>(random.next())};
        const Bytes bytes = encoded(header);
        const Decoded<Segment> segment = decode(bytes);
        RC_ASSERT(segment.has_value());
        RC_ASSERT(segment->header == header);
    }));
}

TEST(Decode, AcceptsEveryTypeAndExtension) {
    for (const Bytes& bytes : valid_packets()) {
        const Decoded<Segment> segment = decode(bytes);
        EXPECT_TRUE(segment) << to_hex(bytes) << ": " << name_of(segment.error());
    }
}

TEST(Decode, RefusesWhatIsShorterThanAHeader) {
    const Bytes bytes = encoded(golden_header());
    for (std::size_t size = 0; size < kHeaderBytes; ++size) {
        EXPECT_EQ(decode(prefix(bytes, size)).error(), DecodeError::too_short) << size;
    }
}

TEST(Decode, TellsAnotherProtocolFromAnotherVersion) {
    Bytes bytes = packet(Type::reset, 0, {});
    for (unsigned value = 0; value < 256; ++value) {
        store_u8(bytes.data(), static_cast<std::uint8_t>(value));
        const DecodeError expected = value == kMagicVersion ? DecodeError::none
                                     : value >> 4U == 0xBU  ? DecodeError::bad_version
                                                            : DecodeError::bad_magic;
        EXPECT_EQ(decode(bytes).error(), expected) << value;
    }
}

TEST(Decode, RefusesUnknownTypes) {
    for (const unsigned type : {0U, 17U, 18U, 127U, 255U}) {
        Bytes bytes = packet(Type::reset, 0, {});
        store_u8(bytes.data() + offset::kType, static_cast<std::uint8_t>(type));
        EXPECT_EQ(decode(bytes).error(), DecodeError::bad_type) << type;
    }
}

TEST(Decode, TakesAnAckDelayInAnAckThatEchoesAndNowhereElse) {
    int taken = 0;
    for (Bytes bytes : valid_packets()) {
        const Header header = load_header(bytes.data());
        store_u8(bytes.data() + offset::kAckDelay, 7);
        if ((header.type == Type::ack || header.type == Type::topic_ack) && header.has(kFlagEcho)) {
            ++taken;
            ASSERT_TRUE(decode(bytes));
            EXPECT_EQ(decode(bytes)->header.ack_delay, 7);
        } else {
            EXPECT_EQ(decode(bytes).error(), DecodeError::reserved_set);
        }
    }
    EXPECT_EQ(taken, 2);
}

TEST(WireHeader, AnAckDelayIsRoundedDownAndEndsWhereTheByteEnds) {
    EXPECT_EQ(encode_ack_delay(0), 0);
    EXPECT_EQ(encode_ack_delay(1023), 0);
    EXPECT_EQ(encode_ack_delay(1024), 1);
    EXPECT_EQ(encode_ack_delay(25'000), 24);
    EXPECT_EQ(encode_ack_delay(255 * 1024 - 1), 254);
    EXPECT_EQ(encode_ack_delay(255 * 1024), 255);
    EXPECT_EQ(encode_ack_delay(INT64_MAX), 255);
    EXPECT_EQ(decode_ack_delay(24), 24'576);
    EXPECT_EQ(decode_ack_delay(255), 261'120);
}

// Guards R12.
TEST(Decode, ReadsHowFarTheApplicationHasGot) {
    const auto packet = [](Type type, unsigned flags, std::size_t bytes) {
        Bytes out(kHeaderBytes + bytes);
        encode({.type = type, .flags = static_cast<std::uint8_t>(flags)}, out.data());
        return out;
    };
    for (const auto& [type, body] :
         {std::pair(Type::ack, 0U), std::pair(Type::heartbeat, 0U), std::pair(Type::close, 20U)}) {
        Bytes bytes = packet(type, kFlagAck | kFlagUnhandled | kFlagHandled, kHandledExtensionBytes + body);
        encode_handled_extension(0x0807060504030201, &bytes[kHeaderBytes]);
        EXPECT_EQ(bytes[kHeaderBytes], std::byte{1});
        ASSERT_TRUE(decode(bytes));
        EXPECT_EQ(decode(bytes)->handled, 0x0807060504030201U);
        EXPECT_EQ(decode(bytes)->content.size(), body);
        EXPECT_EQ(decode(packet(type, kFlagHandled, kHandledExtensionBytes - 1)).error(), DecodeError::bad_extension);
    }
    for (const Type type : {Type::data, Type::probe, Type::need_first, Type::hello_done, Type::hello, Type::reset}) {
        EXPECT_EQ(decode(packet(type, kFlagHandled, 100)).error(), DecodeError::bad_flags);
    }
    for (const Type type : {Type::hello, Type::hello_ack, Type::reset}) {
        EXPECT_EQ(decode(packet(type, kFlagUnhandled, 100)).error(), DecodeError::bad_flags);
    }
}

TEST(Decode, RefusesFlagsThatATypeCannotCarry) {
    const auto error = [](Type type, unsigned flags, const Bytes& rest) {
        return decode(packet(type, static_cast<std::uint8_t>(flags), rest)).error();
    };
    EXPECT_EQ(error(Type::hello, kFlagAck, Bytes(100)), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::hello_ack, kFlagDrained, Bytes(100)), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::reset, kFlagAck, {}), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::need_first, kFlagFirst, Bytes(8)), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::close, kFlagSack, Bytes(20)), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::need_first, kFlagDeaf, {}), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::ack, kFlagBoundary, {}), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::probe, kFlagSack, {}), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::data, kFlagSack | kFlagBoundary, kOneFrame), DecodeError::bad_flags);
    EXPECT_EQ(error(Type::data, kFlagDrained | kFlagBoundary, kOneFrame), DecodeError::bad_flags);
}

TEST(Decode, RefusesASackWithoutAnAck) {
    const Bytes bytes = packet(Type::ack, kFlagSack, from_hex("0100 0000 0100000000000000"));
    EXPECT_EQ(decode(bytes).error(), DecodeError::bad_flags);
}

TEST(Decode, RefusesABoundaryFlagThatTheFramesContradict) {
    EXPECT_EQ(decode(packet(Type::data, 0, kOneFrame)).error(), DecodeError::bad_flags);
    EXPECT_EQ(decode(packet(Type::data, kFlagBoundary, from_hex("0280 6162"))).error(), DecodeError::bad_flags);
    EXPECT_EQ(decode(packet(Type::data, kFlagBoundary, from_hex("02c0 6162"))).error(), DecodeError::bad_flags);
    EXPECT_EQ(decode(packet(Type::data, 0, from_hex("0240 03000000 6162"))).error(), DecodeError::bad_flags);
}

// Guards R3.
TEST(Decode, RefusesATruncatedOrImpossibleFirstExtension) {
    const Bytes extension = first_extension(1000, 1);
    for (std::size_t size = 0; size < extension.size(); ++size) {
        const Bytes bytes = packet(Type::heartbeat, kFlagFirst, prefix(extension, size));
        EXPECT_EQ(decode(bytes).error(), DecodeError::bad_extension) << size;
    }
    // The packet (1000) would precede its connection's first seqno.
    EXPECT_EQ(decode(packet(Type::heartbeat, kFlagFirst, first_extension(1001, 1))).error(),
              DecodeError::bad_extension);
    // Valid if the wire seqno has wrapped in between.
    EXPECT_TRUE(decode(packet(Type::heartbeat, kFlagFirst, first_extension(0xFFFF'FFF0, 1))));
}

TEST(Decode, RefusesAMalformedSackExtension) {
    const auto error = [](const Bytes& extension) {
        return decode(packet(Type::ack, kFlagAck | kFlagSack, extension)).error();
    };
    EXPECT_EQ(error({}), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("0100 00")), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("0000 0000")), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("0100 0000 01000000000000")), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("8000 0000") + Bytes(8 * 128)), DecodeError::none);
    EXPECT_EQ(error(from_hex("8100 0000") + Bytes(8 * 129)), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("ffff 0000") + Bytes(8 * 128)), DecodeError::bad_extension);
    EXPECT_EQ(error(from_hex("0100 0100") + Bytes(8)), DecodeError::reserved_set);
    EXPECT_EQ(error(from_hex("0100 0000") + Bytes(9)), DecodeError::bad_body);
}

TEST(Decode, RefusesControlContentOfTheWrongSize) {
    struct Case {
        Type type;
        std::size_t min;
        std::size_t max;
    };
    const std::array<Case, 12> cases = {{{Type::hello, 100, 224},
                                         {Type::hello_ack, 100, 224},
                                         {Type::hello_done, 16, 16},
                                         {Type::ack, 0, 0},
                                         {Type::need_first, 8, 8},
                                         {Type::close, 20, 20},
                                         {Type::probe, 0, 0},
                                         {Type::heartbeat, 0, 0},
                                         {Type::reset, 0, 0},
                                         {Type::topic_data, 24, UINT16_MAX},
                                         {Type::topic_ack, 0, 0},
                                         {Type::topic_probe, 0, 0}}};
    for (const Case& c : cases) {
        for (std::size_t size = 0; size < 300; ++size) {
            const DecodeError expected = size >= c.min && size <= c.max ? DecodeError::none : DecodeError::bad_body;
            EXPECT_EQ(decode(packet(c.type, 0, Bytes(size))).error(), expected) << name_of(c.type) << ' ' << size;
        }
    }
}

TEST(Decode, RefusesDataWithoutOrWithBrokenFrames) {
    EXPECT_EQ(decode(packet(Type::data, kFlagBoundary, {})).error(), DecodeError::empty_data);
    EXPECT_EQ(decode(packet(Type::data, kFlagBoundary, from_hex("0300 6162"))).error(), DecodeError::bad_frame);
    EXPECT_EQ(decode(packet(Type::data, kFlagBoundary, from_hex("00"))).error(), DecodeError::bad_frame);
}

TEST(Decode, RefusesAMessageLongerThanThisSideTakes) {
    const Bytes whole = packet(Type::data, kFlagBoundary, kOneFrame);
    EXPECT_TRUE(decode(whole, 3));
    EXPECT_EQ(decode(whole, 2).error(), DecodeError::bad_frame);
    const Bytes first = packet(Type::data, kFlagBoundary, from_hex("0240 00010000 6162"));
    EXPECT_TRUE(decode(first, 256));
    EXPECT_EQ(decode(first, 255).error(), DecodeError::bad_frame);
}

TEST(Decode, RefusesEveryTruncationOfAValidPacketOrAFrameThatIsWhole) {
    for (const Bytes& valid : valid_packets()) {
        const Decoded<Segment> whole = decode(valid);
        for (std::size_t size = 0; size < valid.size(); ++size) {
            const Decoded<Segment> segment = decode(prefix(valid, size));
            // A shorter HELLO may still have room for two names: its body decoder compares the lengths.
            const bool is_hello = whole->header.type == Type::hello || whole->header.type == Type::hello_ack;
            if (is_hello && size >= kHeaderBytes + 100) continue;
            EXPECT_FALSE(segment) << to_hex(valid) << " cut to " << size;
        }
    }
}

/// For any input, decoding does not crash and the accepted views stay within the buffer.
void expect_contained(const Bytes& bytes) {
    const Decoded<Segment> segment = decode(bytes);
    if (!segment) {
        ASSERT_NE(std::string(name_of(segment.error())), "none");
        return;
    }
    const std::byte* const end = bytes.data() + bytes.size();
    ASSERT_EQ(segment->content.data() + segment->content.size(), end);
    ASSERT_GE(segment->content.data(), bytes.data() + kHeaderBytes);
    std::uint64_t sink = 0;
    for (std::size_t i = 0; i < segment->sack.count(); ++i) sink ^= segment->sack.word(i);
    if (segment->header.type == Type::data) {
        for (FrameReader reader(segment->content); !reader.done();) {
            const Frame frame = reader.next();
            ASSERT_LE(frame.bytes + frame.length, end);
            for (std::uint32_t i = 0; i < frame.length; ++i) sink ^= load_u8(frame.bytes + i);
        }
    }
    volatile std::uint64_t keep = sink;  // so that the reads are not optimised away
    static_cast<void>(keep);
}

TEST(Decode, SurvivesFlippedBytesAndCuts) {
    Random random(4);
    const std::vector<Bytes> valid = valid_packets();
    for (int round = 0; round < 50'000; ++round) {
        Bytes bytes = valid[random.below(valid.size())];
        for (std::uint64_t flips = 1 + random.below(4); flips != 0; --flips) {
            bytes[random.below(bytes.size())] = static_cast<std::byte>(random.next());
        }
        if (random.below(4) == 0) bytes = prefix(bytes, random.below(bytes.size() + 1));
        if (random.below(4) == 0) bytes = bytes + random_bytes(random, random.below(20));
        ASSERT_NO_FATAL_FAILURE(expect_contained(bytes)) << to_hex(bytes);
    }
}

TEST(Decode, SurvivesGarbageBehindAPlausibleStart) {
    Random random(5);
    for (int round = 0; round < 50'000; ++round) {
        Bytes bytes = random_bytes(random, kHeaderBytes + random.below(64));
        store_u8(bytes.data(), kMagicVersion);
        store_u8(bytes.data() + offset::kType, static_cast<std::uint8_t>(1 + random.below(13)));
        store_u8(bytes.data() + offset::kAckDelay, 0);
        ASSERT_NO_FATAL_FAILURE(expect_contained(bytes)) << to_hex(bytes);
    }
}

TEST(DecodeErrors, HaveDistinctNames) {
    std::set<std::string> names;
    for (std::size_t i = 0; i < kDecodeErrors; ++i) names.insert(name_of(static_cast<DecodeError>(i)));
    EXPECT_EQ(names.size(), kDecodeErrors);
}

TEST(Types, HaveDistinctNames) {
    std::set<std::string> names;
    for (unsigned i = 0; i <= 13; ++i) names.insert(name_of(static_cast<Type>(i)));
    EXPECT_EQ(names.size(), 14U);
    EXPECT_EQ(std::string(name_of(static_cast<Type>(0))), "unknown");
}

}  // namespace
}  // namespace bowline::protocol::wire
