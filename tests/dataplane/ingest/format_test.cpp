#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/ingest/read_header.hpp"

namespace bowline::dataplane::ingest {
namespace {

/// `digits` are hexadecimal, with any spaces.
std::optional<Header> header_in(const Format& format, std::string digits) {
    std::erase(digits, ' ');
    std::vector<std::byte> bytes;
    for (std::size_t at = 0; at < digits.size(); at += 2) {
        bytes.push_back(static_cast<std::byte>(std::stoi(digits.substr(at, 2), nullptr, 16)));
    }
    return read_header(format, bytes);
}

std::string numbers_in(const Format& format, const std::string& digits) {
    const std::optional<Header> header = header_in(format, digits);
    return !header ? "malformed"
           : header->is_unsequenced
               ? "unsequenced"
               : std::to_string(header->number) + "+" + std::to_string(header->count) +
                     (header->is_reset ? " reset" : "") + (header->is_retransmission ? " again" : "");
}

TEST(IngestFormat, MoldUdp64) {
    const Format mold{Format::Kind::moldudp64};
    const std::string start = "30303030303030303031 0000000000000102";
    EXPECT_EQ(numbers_in(mold, start + "0002 0001 41 0002 4242"), "258+2");
    EXPECT_EQ(numbers_in(mold, start + "0000"), "258+0");
    EXPECT_EQ(numbers_in(mold, start + "ffff"), "258+0");
    EXPECT_EQ(numbers_in(mold, start + "0002 0001 41 0002 42"), "malformed");
    EXPECT_EQ(numbers_in(mold, start + "0002 0001 41 00"), "malformed");
    EXPECT_EQ(numbers_in(mold, start + "00"), "malformed");
    EXPECT_EQ(numbers_in(mold, "30303030303030303031 ffffffffffffffff 0000"), "malformed");
    EXPECT_NE(header_in(mold, start + "0000").value_or(Header()).session,
              header_in(mold, "30303030303030303032 0000000000000102 0000").value_or(Header()).session);
}

TEST(IngestFormat, IexTp) {
    const Format iex{Format::Kind::iex_tp};
    const std::string rest = "0000000000000000 0201000000000000 1111111111111111";
    EXPECT_EQ(numbers_in(iex, "01000380 01000000 aabbccdd 0300 0100" + rest + "0100 41"), "258+1");
    EXPECT_EQ(numbers_in(iex, "01000380 01000000 aabbccdd 0000 0000" + rest), "258+0");
    EXPECT_EQ(numbers_in(iex, "01000380 01000000 aabbccdd 0400 0100" + rest + "0100 41"), "malformed");
    EXPECT_EQ(numbers_in(iex, "01000380 01000000 aabbccdd 0300 0200" + rest + "0100 41"), "malformed");
    EXPECT_EQ(numbers_in(iex, "02000380 01000000 aabbccdd 0000 0000" + rest), "malformed");
}

TEST(IngestFormat, Mdp3AndEobiNumberTheirPackets) {
    EXPECT_EQ(numbers_in({Format::Kind::mdp3}, "02010000 1111111111111111"), "258+1");
    EXPECT_EQ(numbers_in({Format::Kind::mdp3}, "02010000 11111111111111"), "malformed");
    const std::string eobi = "2000ca32ffffffff 02010000 01000000 0101000000000000 11111111111111";
    EXPECT_EQ(numbers_in({Format::Kind::eobi}, eobi + "11"), "258+1");
    EXPECT_EQ(numbers_in({Format::Kind::eobi}, eobi), "malformed");
}

TEST(IngestFormat, OnlyTheFirstPacketOfAnEobiSenderIsAReset) {
    const std::string rest = "01000000 0101010000000000 1111111111111111";
    EXPECT_EQ(numbers_in({Format::Kind::eobi}, "2000ca32ffffffff 01000000" + rest), "1+1 reset");
    EXPECT_EQ(numbers_in({Format::Kind::eobi}, "2000ca32ffffffff 03000000" + rest), "3+1");
}

TEST(IngestFormat, OpraNumbersItsMessagesSinceVersion6) {
    const Format opra{Format::Kind::opra};
    const std::string rest = "1111111111111111 0000";
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20 00 00000102 03" + rest + "436b20"), "258+3");
    EXPECT_EQ(numbers_in(opra, "05 0018 4f 20 00 00000102 03" + rest + "436b20"), "258+1");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 56 00 00000102 03" + rest + "436b20"), "258+3 again");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20 00 00000102 01" + rest + "4f484e"), "259+0");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20 00 00000102 01" + rest + "4f484b"), "258+1 reset");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20 00 00000000 01" + rest + "4f4843"), "0+1 reset");
    EXPECT_EQ(numbers_in(opra, "06 0019 4f 20 00 00000102 03" + rest + "436b20"), "malformed");
    // At night, byte 5 changes within one sequence.
    EXPECT_EQ(header_in(opra, "06 0015 4f 20 58 00000102 01" + rest).value_or(Header{.session = 1}).session, 0U);
}

TEST(IngestFormat, Pitch) {
    const Format pitch{Format::Kind::pitch};
    EXPECT_EQ(numbers_in(pitch, "0c00 02 01 02010000 0220 0220"), "258+2");
    EXPECT_EQ(numbers_in(pitch, "0800 00 01 02010000"), "258+0");
    EXPECT_EQ(numbers_in(pitch, "0a00 01 01 00000000 02bb"), "unsequenced");
    EXPECT_EQ(numbers_in(pitch, "0800 00 00 00000000"), "unsequenced");
    EXPECT_EQ(numbers_in(pitch, "0a00 02 01 02010000 0220"), "malformed");
    EXPECT_EQ(numbers_in(pitch, "0b00 01 01 02010000 0220"), "malformed");
}

TEST(IngestFormat, Xdp) {
    const Format xdp{Format::Kind::xdp};
    const std::string time = "1111111111111111";
    EXPECT_EQ(numbers_in(xdp, "1800 0b 02 02010000" + time + "04006400 04006400"), "258+2");
    EXPECT_EQ(numbers_in(xdp, "1000 01 00 02010000" + time), "258+0");
    EXPECT_EQ(numbers_in(xdp, "1400 0a 01 01000000" + time + "04000100"), "1+1 reset");
    EXPECT_EQ(numbers_in(xdp, "1400 0a 01 02000000" + time + "04000300"), "2+1");
    EXPECT_EQ(numbers_in(xdp, "1400 0f 01 02010000" + time + "04006400"), "258+1 again");
    EXPECT_EQ(numbers_in(xdp, "1400 13 01 02010000" + time + "04002300"), "258+1") << "a refresh";
    EXPECT_EQ(numbers_in(xdp, "1400 15 01 02010000" + time + "04001f00"), "unsequenced");
    EXPECT_EQ(numbers_in(xdp, "1000 0b 01 02010000" + time), "malformed");
}

TEST(IngestFormat, MiaxHasAHeaderForEachMessage) {
    const Format miax{Format::Kind::miax};
    const std::string data = "0201000000000000 0d00 03 01 41";
    EXPECT_EQ(numbers_in(miax, data + "0301000000000000 0d00 03 01 42"), "258+2");
    EXPECT_EQ(numbers_in(miax, data + "0201000000000000 0c00 02 01"), "258+1");
    EXPECT_EQ(numbers_in(miax, "0201000000000000 0c00 00 01"), "259+0");
    EXPECT_EQ(numbers_in(miax, "0000000000000000 0c00 01 01"), "1+0");
    EXPECT_EQ(numbers_in(miax, "0000000000000000 0c00 00 00"), "unsequenced");
    EXPECT_EQ(numbers_in(miax, data + data), "malformed");
    EXPECT_EQ(numbers_in(miax, data + "0301000000000000 0000 03 01"), "malformed");
    EXPECT_EQ(numbers_in(miax, "ffffffffffffffff 0c00 00 01"), "malformed");
}

TEST(IngestFormat, Memx) {
    const Format memx{Format::Kind::memx};
    const std::string rest = "12 0000000000000007 0000000000000102";
    EXPECT_EQ(numbers_in(memx, "02" + rest + "0002 0001 41 0001 42"), "258+2");
    EXPECT_EQ(numbers_in(memx, "00" + rest), "259+0");
    EXPECT_EQ(numbers_in(memx, "01" + rest), "259+0");
    EXPECT_EQ(numbers_in(memx, "02" + rest), "malformed");
    EXPECT_EQ(numbers_in(memx, "02" + rest + "0002 0001 41"), "malformed");
    EXPECT_EQ(numbers_in(memx, "00 12 0000000000000007 ffffffffffffffff"), "malformed");
}

TEST(IngestFormat, ACustomZeroIsANumberUnlessTheFeedCountsFromOne) {
    EXPECT_EQ(numbers_in({Format::Kind::custom, {0, 2, true}}, "0000"), "0+1");
    EXPECT_EQ(numbers_in({Format::Kind::custom, {0, 2, true, true}}, "0000"), "unsequenced");
    EXPECT_EQ(numbers_in({Format::Kind::custom, {0, 2, true}, {2, 1}}, "0000 00"), "unsequenced");
}

TEST(IngestFormat, CustomFields) {
    const Format format{Format::Kind::custom, {4, 3, false}, {2, 2, true}, {0, 1, false}};
    EXPECT_EQ(numbers_in(format, "07 00 0002 020100"), "258+2");
    EXPECT_EQ(numbers_in(format, "07 00 0002 0201"), "malformed");
    EXPECT_EQ(numbers_in(format, "07 00 0100 020100"), "malformed");
    EXPECT_EQ(header_in(format, "07 00 0002 020100").value_or(Header()).session, 7U);
    EXPECT_EQ(numbers_in({Format::Kind::custom, {0, 2, true}}, "0102"), "258+1");
}

}  // namespace
}  // namespace bowline::dataplane::ingest
