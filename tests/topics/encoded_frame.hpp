#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <vector>

#include "protocol/topics/frame_codec.hpp"

namespace bowline::topics::test {

/// A frame of any kind, with a copy of its body.
struct EncodedFrame {
    [[nodiscard]] protocol::topics::Frame frame() const { return {header, body}; }
    /// As it is sent.
    [[nodiscard]] std::vector<std::byte> bytes() const {
        std::vector<std::byte> all(protocol::topics::kFrameHeaderBytes);
        encode_frame_header(header, body.size(), all.data());
        all.insert(all.end(), body.begin(), body.end());
        return all;
    }

    protocol::topics::FrameHeader header = {};
    std::vector<std::byte> body = {};
};

[[nodiscard]] inline EncodedFrame encoded(const protocol::topics::Frame& frame) {
    const protocol::topics::FrameHeader& header = frame;
    return {header, {frame.bytes.begin(), frame.bytes.end()}};
}
template <typename Typed>
[[nodiscard]] EncodedFrame encoded(const Typed& frame) {
    std::array<std::byte, 16'384> room;
    const auto body = std::span(room).first(protocol::topics::encode_frame_body(frame, room));
    return encoded(protocol::topics::Frame{frame.header(), body});
}

}  // namespace bowline::topics::test
