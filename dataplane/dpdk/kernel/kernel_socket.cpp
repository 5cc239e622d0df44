#include "dataplane/dpdk/kernel/kernel_socket.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "dataplane/bond/frames.hpp"
#include "dataplane/device/kernel_listeners.hpp"
#include "dataplane/dpdk/cards/receive_filters.hpp"

namespace bowline::dataplane::dpdk {

KernelSocket::KernelSocket(const std::string& interface)
    : interface_(interface),
      index_(static_cast<int>(if_nametoindex(interface.c_str()))),
      // Without a free descriptor, if_nametoindex() reports ENOENT. socket() then gives the real reason.
      socket_(index_ != 0 || errno != ENODEV ? socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1),
      open_error_(errno) {
    if (index_ == 0) {
        socket_.reset();
    }
    holder_v4_.address = protocol::wire::Ipv4Address{0};
    holder_v6_.address = protocol::wire::IpAddress::from_words({});
}

bool KernelSocket::is_open() const {
    if (!socket_) {
        errno = open_error_;
    }
    return static_cast<bool>(socket_);
}

bool KernelSocket::change(int option, unsigned short type, const MacBytes& mac) const {
    packet_mreq request{.mr_ifindex = index_, .mr_type = type, .mr_alen = ETH_ALEN, .mr_address = {}};
    std::ranges::copy(mac, request.mr_address);
    return setsockopt(socket_.get(), SOL_PACKET, option, &request, sizeof request) == 0;
}

void KernelSocket::join_in_kernel(const std::vector<protocol::wire::Group>& groups) {
    KernelListeners kernel(interface_);
    std::set<udp::Membership> wanted;
    for (const protocol::wire::Group& group : groups) {
        if (!group.ip.is_multicast() || !kernel.has_address_for(group)) {
            continue;
        }
        wanted.insert({group.ip, kernel.index_for(group), group.source});
        if (os::Descriptor& holder = (group.ip.is_v6() ? holder_v6_ : holder_v4_).fd; !holder) {
            holder = os::Descriptor(socket(group.ip.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        }
    }
    // Joining for one source would narrow a socket's membership for all.
    std::erase_if(wanted, [&](const udp::Membership& one) {
        return !one.source.is_unspecified() && wanted.contains({one.group, one.interface});
    });
    // A group that is refused still arrives, because the node sends reports of its own.
    static_cast<void>(groups_v4_.set(wanted));
    static_cast<void>(groups_v6_.set(wanted));
}

// A kernel driver whose card has no room for a group opens the filter for all by itself.
bool KernelSocket::join(const DeviceOptions& options) {
    join_in_kernel(options.groups);
    if (!is_open() || (options.promiscuous && !is_promiscuous_ && !change(PACKET_ADD_MEMBERSHIP, PACKET_MR_PROMISC))) {
        return false;
    }
    is_promiscuous_ = is_promiscuous_ || options.promiscuous;
    const std::vector<MacBytes> wanted = multicast_macs(options);
    std::erase_if(joined_, [&](const MacBytes& mac) {
        return std::ranges::count(wanted, mac) == 0 && change(PACKET_DROP_MEMBERSHIP, PACKET_MR_MULTICAST, mac);
    });
    const auto add = [this](const MacBytes& mac) {
        if (std::ranges::count(joined_, mac) == 0) {
            if (!change(PACKET_ADD_MEMBERSHIP, PACKET_MR_MULTICAST, mac)) {
                return false;
            }
            joined_.push_back(mac);
        }
        return true;
    };
    if (takes_all_multicast_ || (!options.all_multicast && std::ranges::all_of(wanted, add))) {
        return true;
    }
    takes_all_multicast_ = change(PACKET_ADD_MEMBERSHIP, PACKET_MR_ALLMULTI);
    return takes_all_multicast_;
}

bool KernelSocket::listen() const {
    // "arp or icmp or igmp or icmp6", the last also behind the hop-by-hop header of MLD. The kernel has taken a VLAN
    // tag out by the time this runs.
    sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 12),
        BPF_JUMP(BPF_JMP | BPF_JEQ, bond::kEtherTypeBeacon, 10, 0),  // from the other member of a bond
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_ARP, 9, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IP, 0, 3),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + 9),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMP, 6, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_IGMP, 5, 6),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IPV6, 0, 5),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + 6),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_HOPOPTS, 0, 1),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + 40),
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
    return is_open() && setsockopt(socket_.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0 &&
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
