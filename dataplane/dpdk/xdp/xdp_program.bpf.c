// The XDP program. It passes a frame to the socket of its queue if the frame goes to one of `destinations`, and
// otherwise leaves it to the kernel.
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/udp.h>

// These need the kernel's types.
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

/// The same as in xdp_filter.hpp.
struct XdpDestination {
    __be32 ip[4];
    __be16 port;
    __u16 unused;
};

struct VlanTag {
    __be16 id;
    __be16 type;
};

// XdpFilter sets the sizes of both tables.
struct {
    __uint(type, BPF_MAP_TYPE_HASH);
    __uint(key_size, sizeof(struct XdpDestination));
    __uint(value_size, sizeof(__u16));  // the id of its VLAN, or 0
} destinations SEC(".maps");

struct {
    __uint(type, BPF_MAP_TYPE_XSKMAP);
    __uint(key_size, sizeof(__u32));
    __uint(value_size, sizeof(int));
} sockets SEC(".maps");

enum { echo_reply = 0, echo_request = 8, echo_request_v6 = 128, echo_reply_v6 = 129, fragment_bits = 0x3FFF };

// The next two return whether the packet is a whole UDP datagram or an echo. The header of an echo is as long as UDP's.

static __always_inline int read_ipv4(const struct iphdr* ip, const void* end, struct XdpDestination* to) {
    const struct udphdr* const udp = (const void*)(ip + 1);
    if ((const void*)(udp + 1) > end || ip->version != 4 || ip->ihl != sizeof(*ip) / 4 ||
        (ip->frag_off & bpf_htons(fragment_bits)) != 0) {
        return 0;
    }
    to->ip[2] = bpf_htonl(0xFFFF);
    to->ip[3] = ip->daddr;
    if (ip->protocol == IPPROTO_UDP) {
        to->port = udp->dest;
        return to->port != 0;
    }
    const __u8 type = *(const __u8*)udp;
    return ip->protocol == IPPROTO_ICMP && (type == echo_request || type == echo_reply);
}

static __always_inline int read_ipv6(const struct ipv6hdr* ip, const void* end, struct XdpDestination* to) {
    const struct udphdr* const udp = (const void*)(ip + 1);
    if ((const void*)(udp + 1) > end) {
        return 0;
    }
    for (int word = 0; word < 4; ++word) {
        to->ip[word] = ip->daddr.in6_u.u6_addr32[word];
    }
    if (ip->nexthdr == IPPROTO_UDP) {
        to->port = udp->dest;
        return to->port != 0;
    }
    const __u8 type = *(const __u8*)udp;
    return ip->nexthdr == IPPROTO_ICMPV6 && (type == echo_request_v6 || type == echo_reply_v6);
}

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "find_vlan() puts the first of two words into the low bits");

/// NULL if the destination is not ours. Without CAP_PERFMON, Linux 6.1 refuses a store to a part of a 64-bit word of
/// the stack that has been written before. So the destination stays in registers, and the key is written in whole
/// words.
static __always_inline const __u16* find_vlan(const struct XdpDestination* to) {
    volatile __u64 key[3];
    key[0] = to->ip[0] | (__u64)to->ip[1] << 32;
    key[1] = to->ip[2] | (__u64)to->ip[3] << 32;
    key[2] = to->port;
    return bpf_map_lookup_elem(&destinations, (const void*)key);
}

static __always_inline int insert_tag(struct xdp_md* frame, __u16 vlan) {
    if (bpf_xdp_adjust_head(frame, -(int)sizeof(struct VlanTag)) != 0) {
        return 0;
    }
    struct ethhdr* const ethernet = (void*)(long)frame->data;
    struct VlanTag* const tag = (void*)(ethernet + 1);
    if ((void*)(tag + 1) > (void*)(long)frame->data_end) {
        return 0;
    }
    __builtin_memmove(ethernet, (char*)ethernet + sizeof(*tag), 2 * sizeof(ethernet->h_dest));
    ethernet->h_proto = bpf_htons(ETH_P_8021Q);
    tag->id = bpf_htons(vlan);
    return 1;
}

SEC("xdp")
int bowline(struct xdp_md* frame) {
    const void* const end = (void*)(long)frame->data_end;
    const struct ethhdr* const ethernet = (void*)(long)frame->data;
    const struct VlanTag* const tag = (const void*)(ethernet + 1);
    if ((const void*)(tag + 1) > end) {
        return XDP_PASS;
    }
    const int has_tag = ethernet->h_proto == bpf_htons(ETH_P_8021Q);
    const __be16 type = has_tag ? tag->type : ethernet->h_proto;
    const void* const ip = has_tag ? tag + 1 : tag;
    struct XdpDestination to = {0};
    const int is_candidate = (type == bpf_htons(ETH_P_IP) && read_ipv4(ip, end, &to)) ||
                             (type == bpf_htons(ETH_P_IPV6) && read_ipv6(ip, end, &to));
    const __u16* const vlan = is_candidate ? find_vlan(&to) : NULL;
    if (vlan == NULL) {
        return XDP_PASS;
    }
    // Most cards take the tag off before XDP sees a frame.
    if (*vlan != 0 && !has_tag && !insert_tag(frame, *vlan)) {
        return XDP_DROP;
    }
    return (int)bpf_redirect_map(&sockets, frame->rx_queue_index, XDP_DROP);  // dropped if the queue has no socket
}

const char kLicense[] SEC("license") = "Apache-2.0";
