#include "draft.hpp"

#include <algorithm>
#include <cstring>

#include "protocol/wire/ethernet.hpp"

namespace bowline::fuzz {

namespace wire = protocol::wire;

namespace {

/// What a device with the usual MTU takes.
constexpr std::size_t kDraftBytesMax = 1500 + wire::kEthernetBytes + wire::kVlanBytes;

wire::ParsedFrame parse_unverified(ByteView frame) {
    return wire::parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
}

}  // namespace

Draft::Draft(ByteView frame) : frame_(frame.begin(), frame.end()) {
    frame_.resize(std::min(frame_.size(), kDraftBytesMax));
    if (const wire::ParsedFrame parsed = parse_unverified(frame_); parsed.kind == wire::FrameClass::udp) {
        payload_at_ = static_cast<std::size_t>(parsed.payload.data() - frame_.data());
        frame_.resize(payload_at_ + parsed.payload.size());
    }
}

void Draft::resize(std::size_t payload_bytes) {
    const std::size_t before = frame_.size();
    frame_.resize(std::min(payload_at_ + payload_bytes, kDraftBytesMax));
    if (payload_at_ == 0) {
        return;
    }
    std::byte* const ip = &frame_[wire::ip_offset(frame_.data())];
    const bool is_v6 = wire::load_be16(ip - 2) == wire::kEtherTypeIpv6;
    for (std::byte* const length : {ip + (is_v6 ? 4 : 2), &frame_[payload_at_ - 4]}) {
        wire::store_be16(length, static_cast<std::uint16_t>(wire::load_be16(length) + frame_.size() - before));
    }
}

void Draft::write(std::size_t at, ByteView bytes) {
    resize(std::max(payload().size(), at + bytes.size()));
    write_headers(payload_at_ + at, bytes);
}

void Draft::write_headers(std::size_t at, ByteView bytes) {
    if (at < frame_.size()) {
        std::copy_n(bytes.begin(), std::min(bytes.size(), frame_.size() - at), &frame_[at]);
    }
}

void Draft::add(std::size_t at, std::uint64_t difference) {
    if (at < payload().size()) {
        std::uint64_t number = 0;
        const std::size_t bytes = std::min(sizeof number, payload().size() - at);
        std::memcpy(&number, &payload()[at], bytes);
        number += difference;
        std::memcpy(&payload()[at], &number, bytes);
    }
}

void Draft::mend_checksums() {
    const wire::ParsedFrame parsed = parse_unverified(frame_);
    const auto writable = [this](ByteView part) { return frame_.data() + (part.data() - frame_.data()); };
    const auto fill = [&](ByteView part, std::size_t at, std::uint64_t sum) {
        wire::store_le16(writable(part) + at, 0);
        const auto checksum = static_cast<std::uint16_t>(~wire::checksum_fold(wire::checksum_add(sum, part)));
        wire::store_le16(writable(part) + at, checksum != 0 ? checksum : std::uint16_t{0xFFFF});
    };
    const bool is_v6 = parsed.dst_ip.is_v6();
    if (!parsed.ip.empty() && !is_v6) {
        fill(parsed.ip, 10, 0);
    }
    if (parsed.kind == wire::FrameClass::udp) {
        fill(parsed.datagram, 6, wire::pseudo_header_sum(parsed.ip.data(), parsed.datagram.size()));
    } else if (parsed.stray == wire::Stray::bad_icmp_checksum) {
        fill(parsed.payload, 2,
             is_v6 ? wire::pseudo_header_sum(parsed.ip.data(), parsed.payload.size(), wire::kIpProtocolIcmpv6) : 0);
    }
}

}  // namespace bowline::fuzz
