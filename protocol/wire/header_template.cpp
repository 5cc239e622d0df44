#include "protocol/wire/header_template.hpp"

#include "protocol/wire/host_mac.hpp"
#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/kernel_mac.hpp"

namespace bowline::protocol::wire {

HeaderTemplate::HeaderTemplate(const Endpoints& endpoints) : stays_on_host_(is_host_mac(endpoints.dst_mac)) {
    const bool tagged = endpoints.vlan != kNoVlan;
    BOWLINE_CHECK(!tagged || endpoints.vlan <= kVlanIdMax);
    BOWLINE_CHECK(endpoints.dscp < 64);
    const bool ipv6 = endpoints.dst_ip.is_v6();
    BOWLINE_CHECK(endpoints.src_ip.is_v6() == ipv6);
    size_ = static_cast<std::uint16_t>(kEthernetBytes + (tagged ? kVlanBytes : 0) + ip_udp_bytes(ipv6));

    std::byte* const ip = encode_ethernet(endpoints.dst_mac, endpoints.src_mac, endpoints.vlan,
                                          ipv6 ? kEtherTypeIpv6 : kEtherTypeIpv4, &bytes_[kWriteBytes - size_]);
    if (ipv6) {
        encode_ipv6({.src = endpoints.src_ip,
                     .dst = endpoints.dst_ip,
                     .next_header = kIpProtocolUdp,
                     .hop_limit = endpoints.hop_limit,
                     .dscp = endpoints.dscp},
                    ip);
    } else {
        constexpr std::uint16_t dont_fragment = 0x4000;
        store_u8(ip, 0x45);
        store_u8(ip + 1, static_cast<std::uint8_t>(endpoints.dscp << 2U));
        store_be16(ip + 6, dont_fragment);
        store_u8(ip + 8, endpoints.hop_limit);
        store_u8(ip + 9, kIpProtocolUdp);
        endpoints.src_ip.store(ip + 12);
        endpoints.dst_ip.store(ip + 16);
        ip_checksum_ = internet_checksum({ip, kIpv4Bytes});
    }

    std::byte* const udp = &bytes_[kWriteBytes - kUdpBytes];
    store_be16(udp, endpoints.src_port);
    store_be16(udp + 2, endpoints.dst_port);
    pseudo_sum_ = pseudo_header_sum(ip, 0);
}

void HeaderTemplate::allow_padding(bool is_allowed) {
    if (size_ == 0) return;
    std::byte* const destination = &bytes_[kWriteBytes - size_];
    if (const MacAddress mac = MacAddress::load(destination); mac == kKernelMac || mac == kPaddedMac) {
        (is_allowed ? kPaddedMac : kKernelMac).store(destination);
    }
}

}  // namespace bowline::protocol::wire
