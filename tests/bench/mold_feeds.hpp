#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_udp.h>

namespace bowline::tests {

/// An exchange that sends MoldUDP64 datagrams of 64 bytes through DPDK's first port, which an engine has opened.
class MoldFeeds {
public:
    static std::string line_of(std::size_t feed) { return "239.1.0." + std::to_string(feed + 1) + ":5000"; }

    /// Sends the feed's next datagram.
    [[nodiscard]] bool send(std::size_t feed) {
        constexpr std::uint16_t kBytes = 64;
        constexpr std::uint16_t kUdpBytes = sizeof(rte_udp_hdr) + kBytes;
        rte_mbuf* frame = pool_ != nullptr ? rte_pktmbuf_alloc(pool_) : nullptr;
        if (frame == nullptr) {
            return false;
        }
        const auto append = [frame](const auto& field) {
            std::copy_n(reinterpret_cast<const char*>(&field), sizeof field, rte_pktmbuf_append(frame, sizeof field));
        };
        const auto group = static_cast<std::uint8_t>(feed + 1);
        rte_ipv4_hdr ip{};
        ip.version_ihl = RTE_IPV4_VHL_DEF;
        ip.total_length = htons(sizeof ip + kUdpBytes);
        ip.time_to_live = 1;
        ip.next_proto_id = IPPROTO_UDP;
        ip.src_addr = htonl(0x0A000009U);
        ip.dst_addr = htonl(0xEF010000U + group);
        ip.hdr_checksum = rte_ipv4_cksum(&ip);
        append(std::array<std::uint8_t, RTE_ETHER_HDR_LEN>{1, 0, 0x5E, 1, 0, group, 2, 0, 0, 0, 0, 9, 8, 0});
        append(ip);
        append(rte_udp_hdr{htons(5000), htons(5000), htons(kUdpBytes), 0});
        append(std::array<char, 10>{"session 1"});
        append(std::byteswap(++sent_.at(feed)));
        append(std::array<std::uint16_t, 2>{htons(1), htons(kBytes - 22)});  // one message, and its length
        append(std::array<char, kBytes - 22>{});
        return rte_eth_tx_burst(0, 0, &frame, 1) == 1;
    }

private:
    rte_mempool* pool_ = rte_pktmbuf_pool_create("feeds", 63, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
    std::array<std::uint64_t, 254> sent_{};
};

}  // namespace bowline::tests
