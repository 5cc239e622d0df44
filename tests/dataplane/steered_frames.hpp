#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/port.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/header_template.hpp"
#include "test_port.hpp"

namespace bowline::dataplane {

/// A frame for a slot, with an identifying mark in the header's seqno.
inline WireFrame steered_frame(protocol::wire::Type type, std::uint16_t slot, std::uint32_t mark,
                               std::uint32_t source = 0) {
    namespace wire = protocol::wire;
    const wire::HeaderTemplate headers(wire::Endpoints{});
    wire::Header header;
    header.type = type;
    header.slot = slot;
    header.seqno = mark;
    header.conn_id = source;
    std::array<std::byte, wire::HeaderTemplate::kWriteBytes + wire::kHeaderBytes> buffer{};
    std::byte* const payload = buffer.data() + wire::HeaderTemplate::kWriteBytes;
    wire::encode(header, payload);
    const std::byte* const start = headers.write(payload, wire::kHeaderBytes);
    WireFrame frame;
    frame.length = static_cast<std::uint32_t>(headers.size() + wire::kHeaderBytes);
    std::copy_n(start, frame.length, frame.bytes.begin());
    return frame;
}

inline std::uint32_t mark_of(const RxFrame& frame) {
    return protocol::wire::load_le32(frame.data + frame.length - protocol::wire::kHeaderBytes +
                                     protocol::wire::offset::kSeqno);
}

}  // namespace bowline::dataplane
