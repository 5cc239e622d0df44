#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "input.hpp"

namespace bowline::fuzz {

/// A frame that an input works on before it is delivered. Chance finds no tag, nonce or checksum, so a draft usually
/// starts as a genuine frame, and its checksums are mended in the end. Every edit is safe on any frame.
class Draft {
public:
    Draft() = default;
    explicit Draft(ByteView frame);

    [[nodiscard]] ByteView frame() const { return frame_; }
    /// That of UDP, if the frame began as a datagram; otherwise all of it.
    [[nodiscard]] std::span<std::byte> payload() { return std::span(frame_).subspan(payload_at_); }

    /// Cuts the payload or fills it with zeros, and has the IP and UDP lengths follow.
    void resize(std::size_t payload_bytes);
    /// Overwrites the payload from `at` on. It grows if it must.
    void write(std::size_t at, ByteView bytes);
    /// The same from the Ethernet header on, within the frame as it is.
    void write_headers(std::size_t at, ByteView bytes);
    /// Adds to the little-endian number at `at` of the payload, so that an input can say "three seqnos ahead".
    void add(std::size_t at, std::uint64_t difference);
    /// Those of IPv4, UDP, ICMP and ICMPv6.
    void mend_checksums();

private:
    Bytes frame_;
    std::size_t payload_at_ = 0;
};

}  // namespace bowline::fuzz
