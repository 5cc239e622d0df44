#include "protocol/wire/prepared_header.hpp"

#include <array>

#include <gtest/gtest.h>

namespace bowline::protocol::wire {
namespace {

constexpr Header kHeader{.type = Type::data,
                         .flags = kFlagAck | kFlagEcho | kFlagBoundary,
                         .slot = 0x0102,
                         .tag = 0x0304'0506,
                         .conn_id = 0x0708'090A,
                         .seqno = 0x0B0C'0D0E,
                         .ack_conn_id = 0x0F10'1112,
                         .cum_ack = 0x1314'1516,
                         .timestamp = 0x1718'191A,
                         .echo = 0x1B1C'1D1E,
                         .window = 0x1F20};

TEST(PreparedHeader, WritesEveryByteThatEncodeDoes) {
    Header earlier = kHeader;
    earlier.seqno = earlier.cum_ack = earlier.timestamp = earlier.echo = earlier.window = 1;
    const PreparedHeader prepared(earlier);
    EXPECT_EQ(prepared, PreparedHeader(kHeader));

    std::array<std::byte, kHeaderBytes> written;
    written.fill(std::byte{0xFF});
    prepared.write(written.data(), kHeader.seqno, kHeader.timestamp);
    prepared.write_ack(written.data(), kHeader.cum_ack, kHeader.echo, kHeader.window);
    std::array<std::byte, kHeaderBytes> encoded;
    encode(kHeader, encoded.data());
    EXPECT_EQ(written, encoded);
}

TEST(PreparedHeader, AcknowledgesOnlyWithTheFlag) {
    EXPECT_TRUE(PreparedHeader(kHeader).acknowledges());
    EXPECT_FALSE(PreparedHeader(Header{.flags = kFlagBoundary}).acknowledges());
}

}  // namespace
}  // namespace bowline::protocol::wire
