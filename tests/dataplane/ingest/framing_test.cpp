#include "dataplane/ingest/framing.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/ingest/read_header.hpp"
#include "encoded.hpp"

namespace bowline::dataplane::ingest::test {
namespace {

/// Empty if it cannot be trimmed.
std::vector<std::byte> bytes_from(std::uint64_t first, Format::Kind kind, const std::vector<std::byte>& bytes) {
    std::array<std::byte, kDatagramMax> out{};
    const std::optional<Header> header = read_header({kind}, bytes);
    EXPECT_TRUE(header);
    const std::optional<Datagram> rest = header ? trimmed({kind}, {bytes, *header, {}}, first, out) : std::nullopt;
    return rest ? std::vector(rest->bytes.begin(), rest->bytes.end()) : std::vector<std::byte>();
}

TEST(Framing, ATrimmedDatagramIsTheOneThatTheExchangeWouldHaveSent) {
    using enum Format::Kind;
    for (const Format::Kind kind : {moldudp64, iex_tp, pitch, xdp, miax, memx}) {
        const std::vector<std::byte> whole = Encoder::encode(kind, {.number = 254, .count = 40, .sent_ns = 7});
        for (std::uint32_t cut = 1; cut != 40; ++cut) {
            EXPECT_EQ(bytes_from(254 + cut, kind, whole),
                      Encoder::encode(kind, {.number = 254 + cut, .count = 40 - cut, .sent_ns = 7}));
        }
    }
}

TEST(Framing, MiaxLosesTheOtherPacketsBeforeTheCutToo) {
    std::vector<std::byte> bytes = Encoder::encode(Format::Kind::miax, {.number = 5, .count = 0});
    const std::vector<std::byte> data = Encoder::encode(Format::Kind::miax, {.number = 5, .count = 2});
    bytes.insert(bytes.end(), data.begin(), data.end());
    EXPECT_EQ(bytes_from(6, Format::Kind::miax, bytes), Encoder::encode(Format::Kind::miax, {.number = 6}));
}

TEST(Framing, WrongLengthsAndWrappedNumbersLeaveADatagramWhole) {
    for (const int length : {0, 200}) {
        std::vector<std::byte> bytes = Encoder::encode(Format::Kind::pitch, {.count = 2});
        bytes[8] = static_cast<std::byte>(length);
        EXPECT_TRUE(bytes_from(2, Format::Kind::pitch, bytes).empty());
    }
    const std::vector<std::byte> last = Encoder::encode(Format::Kind::xdp, {.number = UINT32_MAX, .count = 3});
    EXPECT_TRUE(bytes_from(std::uint64_t{UINT32_MAX} + 2, Format::Kind::xdp, last).empty());
}

}  // namespace
}  // namespace bowline::dataplane::ingest::test
