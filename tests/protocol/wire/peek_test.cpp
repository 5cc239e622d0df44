#include "protocol/wire/peek.hpp"

#include <array>
#include <cstring>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/wire/header_template.hpp"

namespace bowline::protocol::wire {
namespace {

using Frame = std::vector<std::byte>;

Endpoints endpoints(std::uint16_t vlan) {
    return {.src_mac = {{2, 0, 0, 0, 0, 1}},
            .dst_mac = {{2, 0, 0, 0, 0, 2}},
            .src_ip = Ipv4Address{0x0A00'0001},
            .dst_ip = Ipv4Address{0x0A00'0002},
            .src_port = 7727,
            .dst_port = 7727,
            .vlan = vlan,
            .dscp = 0};
}

/// Builds a complete frame that holds only a header with this type and slot.
Frame make_frame(Type type, std::uint16_t slot, std::uint16_t vlan = kNoVlan) {
    Header header;
    header.type = type;
    header.slot = slot;
    const HeaderTemplate headers(endpoints(vlan));
    std::array<std::byte, HeaderTemplate::kWriteBytes + kHeaderBytes> buffer{};
    std::byte* const payload = buffer.data() + HeaderTemplate::kWriteBytes;
    encode(header, payload);
    const std::byte* const start = headers.write(payload, kHeaderBytes);
    return {start, start + headers.size() + kHeaderBytes};
}

TEST(PeekSlot, FindsItInEveryPacketOfAnAssociation) {
    for (const Type type :
         {Type::hello_done, Type::data, Type::ack, Type::need_first, Type::close, Type::probe, Type::heartbeat,
          Type::topic_data, Type::topic_ack, Type::topic_probe, Type::cast_repair, Type::cast_report}) {
        EXPECT_EQ(peek_slot(make_frame(type, 0xBEEF)), 0xBEEFU) << name_of(type);
        EXPECT_EQ(peek_slot(make_frame(type, 7, 100)), 7U) << name_of(type) << " with a VLAN tag";
    }
}

TEST(PeekSlot, FindsItBehindIpOptions) {
    Frame frame = make_frame(Type::data, 12);
    frame.insert(frame.begin() + kEthernetBytes + kIpv4Bytes, 8, std::byte{1});  // NOP options
    frame[kEthernetBytes] = std::byte{0x47};
    EXPECT_EQ(peek_slot(frame), 12U);
}

TEST(PeekSlot, SaysNoneWhereThereIsNone) {
    for (const Type type : {Type::hello, Type::hello_ack, Type::reset, Type::cast_data, Type{0}, Type{17}, Type{255}}) {
        EXPECT_EQ(peek_slot(make_frame(type, 3)), kNoSlot) << static_cast<int>(type);
    }
    const auto changed = [](std::size_t at, int value) {
        Frame frame = make_frame(Type::data, 3);
        frame[at] = static_cast<std::byte>(value);
        return peek_slot(frame);
    };
    EXPECT_EQ(changed(13, 0x06), kNoSlot) << "ARP";
    EXPECT_EQ(changed(kEthernetBytes + 9, kIpProtocolIcmp), kNoSlot);
    EXPECT_EQ(changed(kEthernetBytes + kIpv4Bytes + kUdpBytes, 0xB2), kNoSlot) << "another version";
    EXPECT_EQ(peek_slot({}), kNoSlot);
}

RC_GTEST_PROP(PeekSlot, ReadsNothingBehindAShortenedFrame, (std::uint16_t vlan)) {
    // Each length gets its own allocation, so that AddressSanitizer catches overreads.
    Frame frame = make_frame(Type::data, 3, *rc::gen::element(kNoVlan, static_cast<std::uint16_t>(vlan % 4095)));
    frame[frame.size() - kHeaderBytes - kUdpBytes - kIpv4Bytes] =
        static_cast<std::byte>(0x40 | *rc::gen::inRange(0, 16));
    const auto length = *rc::gen::inRange<std::size_t>(0, frame.size());
    RC_ASSERT(peek_slot(Frame(frame.begin(), frame.begin() + static_cast<std::ptrdiff_t>(length))) == kNoSlot);
}

}  // namespace
}  // namespace bowline::protocol::wire
