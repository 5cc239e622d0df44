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

TEST(IngestFormat, OpraNumbersItsBlocks) {
    const Format opra{Format::Kind::opra};
    const std::string rest = "00 00000102 03 1111111111111111 0000";
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20" + rest + "436b20"), "258+1");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 56" + rest + "436b20"), "258+1 again");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20" + rest + "4f484e"), "259+0");
    EXPECT_EQ(numbers_in(opra, "06 0018 4f 20" + rest + "4f484b"), "258+1 reset");
    EXPECT_EQ(numbers_in(opra, "06 0019 4f 20" + rest + "436b20"), "malformed");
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
