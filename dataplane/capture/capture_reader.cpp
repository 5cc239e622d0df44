#include "dataplane/capture/capture_reader.hpp"

namespace bowline::dataplane {

namespace {

/// The numbers are those of draft-ietf-opsawg-pcaplinktype.
std::optional<LinkType> link_of(int number) {
    switch (number) {
        case 1:
            return LinkType::ethernet;
        case 113:
            return LinkType::cooked;
        case 276:
            return LinkType::cooked2;
        case 0:
        case 108:
            return LinkType::loopback;
        case 12:  // as older programs have written 101
        case 101:
        case 228:
        case 229:
            return LinkType::raw_ip;
        default:
            return std::nullopt;
    }
}

std::string unreadable_link(int number) {
    return "a capture of link type " + std::to_string(number) +
           "; Ethernet, IP, loopback and Linux cooked captures can be read";
}

}  // namespace

Result<std::optional<CaptureReader::Datagram>> CaptureReader::next(const OnPartial& on_partial) {
    for (;;) {
        const Result<std::optional<CapturedPacket>> read = source_->next();
        if (!read) {
            return read.error();
        }
        if (!read->has_value()) {
            if (unknown_link_ && !saw_known_link_) {
                return capture_error(path_, unreadable_link(*unknown_link_));
            }
            reassembly_.finish(on_partial);
            return std::optional<Datagram>();
        }
        const CapturedPacket& packet = **read;
        UdpPayload udp = {PacketSkip::other, {}};
        if (const std::optional<LinkType> link = link_of(packet.link)) {
            saw_known_link_ = true;
            udp = find_udp_payload(packet.bytes, *link, packet.whole);
        } else {
            unknown_link_ = packet.link;
        }
        while (udp.skip == PacketSkip::fragment) {  // a mirrored fragment may itself have come in fragments
            const std::optional<UdpPayload> complete = reassembly_.add(packet.time_ns, udp, on_partial);
            if (!complete) {
                break;
            }
            udp = *complete;
        }
        if (udp.skip == PacketSkip::truncated && on_partial) {
            on_partial(udp.flow, udp.skip);
        }
        if (udp.skip == PacketSkip::none) {
            return std::optional(Datagram{packet.time_ns, udp.bytes, udp.flow});
        }
        ++skipped_[static_cast<std::size_t>(udp.skip)];
    }
}

}  // namespace bowline::dataplane
