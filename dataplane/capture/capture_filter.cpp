#include "dataplane/capture/capture_filter.hpp"

#include <optional>

#include "protocol/wire/bytes.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane {

bool CaptureFilter::passes(std::span<const std::byte> frame) const {
    namespace wire = protocol::wire;
    if (peer_ip.is_unspecified() && types == 0) {
        return true;
    }
    constexpr wire::Verify nothing = {.ip_checksum = false, .udp_checksum = false, .demand_udp_checksum = false};
    const wire::ParsedFrame parsed = wire::parse_frame(frame, nothing);
    if (!peer_ip.is_unspecified()) {
        const std::optional<wire::Arp> arp = wire::parse_arp(parsed);
        const auto is_peer = [&](wire::IpAddress ip, std::uint16_t port) {
            return ip == peer_ip && (peer_port == 0 || parsed.kind != wire::FrameClass::udp || port == peer_port);
        };
        const bool is_peers = arp ? arp->sender_ip == peer_ip || arp->target_ip == peer_ip
                                  : is_peer(parsed.src_ip, parsed.src_port) || is_peer(parsed.dst_ip, parsed.dst_port);
        if (!is_peers) {
            return false;
        }
    }
    if (types == 0) {
        return true;
    }
    const std::span<const std::byte> bowline = wire::skip_key_message(parsed.payload);
    if (parsed.kind != wire::FrameClass::udp || bowline.size() < wire::kHeaderBytes) {
        return false;
    }
    const std::uint32_t type = wire::load_u8(bowline.data() + wire::offset::kType);
    return type < 32 && ((types >> type) & 1U) != 0;
}

}  // namespace bowline::dataplane
