#include "dataplane/dpdk/kernel/kernel_socket.hpp"

#include <algorithm>
#include <cstring>

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace bowline::dataplane::dpdk {

KernelSocket::KernelSocket(const std::string& interface)
    : index_(static_cast<int>(if_nametoindex(interface.c_str()))),
      socket_(index_ != 0 ? socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1) {}

bool KernelSocket::join(const DeviceOptions& options) const {
    const auto add = [this](unsigned short type, const MacBytes& mac) {
        packet_mreq request{.mr_ifindex = index_, .mr_type = type, .mr_alen = ETH_ALEN, .mr_address = {}};
        std::ranges::copy(mac, request.mr_address);
        return setsockopt(socket_.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, &request, sizeof request) == 0;
    };
    const auto add_multicast = [&](const MacBytes& mac) { return add(PACKET_MR_MULTICAST, mac); };
    if (!socket_ || (options.promiscuous && !add(PACKET_MR_PROMISC, {}))) {
        return false;
    }
    return (!options.all_multicast && std::ranges::all_of(options.multicast, add_multicast)) ||
           add(PACKET_MR_ALLMULTI, {});
}

bool KernelSocket::listen() const {
    // "arp or icmp or icmp6". The kernel has taken a VLAN tag out by the time this runs.
    sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 12),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_ARP, 6, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IP, 0, 2),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + 9),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMP, 3, 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IPV6, 0, 3),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + 6),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMPV6, 0, 1),
        BPF_STMT(BPF_RET, UINT16_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    const sock_fprog program{.len = std::size(code), .filter = code};
    const int on = 1;
    sockaddr_ll address{};
    address.sll_family = AF_PACKET;
    address.sll_protocol = htons(ETH_P_ALL);
    address.sll_ifindex = index_;
    return socket_ && setsockopt(socket_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0 &&
           setsockopt(socket_.get(), SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) == 0 &&
           setsockopt(socket_.get(), SOL_PACKET, PACKET_AUXDATA, &on, sizeof on) == 0 &&
           bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

std::size_t KernelSocket::receive(std::span<std::uint8_t> frame) const {
    constexpr std::size_t kTagAt = 2 * ETH_ALEN;
    constexpr std::size_t kTagBytes = 4;
    iovec data{frame.data(), frame.size() - kTagBytes};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(tpacket_auxdata))] = {};
    msghdr message{};
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    const ssize_t received = recvmsg(socket_.get(), &message, 0);
    if (received < ETH_HLEN || (message.msg_flags & MSG_TRUNC) != 0) {
        return 0;
    }
    const auto length = static_cast<std::size_t>(received);
    tpacket_auxdata extra{};
    std::memcpy(&extra, control + CMSG_LEN(0), sizeof extra);
    if ((extra.tp_status & TP_STATUS_VLAN_VALID) == 0) {
        return length;
    }
    const std::uint16_t tag[] = {htons(extra.tp_vlan_tpid), htons(extra.tp_vlan_tci)};
    std::memmove(&frame[kTagAt + kTagBytes], &frame[kTagAt], length - kTagAt);
    std::memcpy(&frame[kTagAt], tag, kTagBytes);
    return length + kTagBytes;
}

}  // namespace bowline::dataplane::dpdk
