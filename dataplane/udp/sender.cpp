#include "dataplane/udp/sender.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <linux/sockios.h>
#include <netinet/udp.h>
#include <sys/ioctl.h>

#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/udp/padding.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "protocol/wire/peek.hpp"

namespace bowline::dataplane::udp {
namespace {

namespace wire = protocol::wire;

/// To the kernel a train is one IP packet.
constexpr std::size_t kTrainBytesMax = 0xFFFF - wire::ip_udp_bytes(true);

/// Only read. It is not const, because iovec is not, and so that it takes no room in the library's file.
std::array<std::byte, kTrainBytesMax / kBytesPerPadding> zeros;

template <typename T>
void add_control(msghdr& message, int level, int type, const T& value) {
    std::byte* const at = static_cast<std::byte*>(message.msg_control) + message.msg_controllen;
    const cmsghdr header{CMSG_LEN(sizeof value), level, type};
    std::memcpy(at, &header, sizeof header);
    std::memcpy(at + CMSG_LEN(0), &value, sizeof value);
    message.msg_controllen += CMSG_SPACE(sizeof value);
}

/// The kernel chooses an unspecified source, and the interface 0.
void add_origin(msghdr& message, wire::IpAddress source, int interface) {
    if (source.is_v6()) {
        in6_pktinfo from{};
        source.store(bytes_of(from.ipi6_addr));
        from.ipi6_ifindex = static_cast<unsigned>(interface);
        add_control(message, SOL_IPV6, IPV6_PKTINFO, from);
    } else {
        add_control(message, SOL_IP, IP_PKTINFO, in_pktinfo{interface, {htonl(source.v4().value)}, {}});
    }
}

/// The port and the end of the address, which stand at the same place before the payload in both families.
std::uint64_t destination_of(Packet* packet) {
    const RxFrame frame = PoolCache::rx_frame(packet);
    const std::size_t payload_at = wire::peek_payload({frame.data, frame.length});
    if (payload_at == 0) {
        return 0;
    }
    const std::byte* const udp = frame.data + payload_at - wire::kUdpBytes;
    return std::uint64_t{wire::load_le32(udp - 4)} << 16U | wire::load_le16(udp + 2);
}

/// Packets move only to the back, and only towards another for their destination. So a lone packet never leaves later.
[[gnu::noinline]] void group_by_destination(std::span<Packet*> packets) {
    std::array<std::uint64_t, 64> keys;  // NOLINT(cppcoreguidelines-pro-type-member-init): each is set before its use
    for (std::size_t next = 0; next != std::min(packets.size(), keys.size()); ++next) {
        keys[next] = destination_of(packets[next]);
        std::size_t end = next;
        while (end != 0 && keys[end - 1] != keys[next]) {
            --end;
        }
        if (end != 0 && end != next) {
            const auto begin = static_cast<std::size_t>(std::ranges::find(keys, keys[next]) - keys.begin());
            std::rotate(&keys[begin], &keys[end], &keys[next]);
            std::rotate(&packets[begin], &packets[end], &packets[next]);
        }
    }
}

bool is_full(int error) { return error == EAGAIN || error == EINTR; }

/// What kernels answer for a route through IPsec or a device without checksum offload.
bool may_be_about_trains(int error) {
    return error == EIO || error == EINVAL || error == EOPNOTSUPP || error == ENOPROTOOPT;
}

}  // namespace

/// All datagrams of a way take the same socket, since a card may give each socket another of its queues.
const Socket* Sender::socket_for(const wire::ParsedFrame& frame) const {
    const auto& [socket, hotline, groups] = families_.of(frame.dst_ip);
    const Way& way = hotline.way();
    const bool is_its_way = hotline.is_up() && frame.dst_ip == way.peer && frame.dst_port == way.peer_port &&
                            (frame.src_ip == way.own || socket->address == way.own);
    return is_its_way ? hotline.socket() : socket;
}

std::size_t Sender::send(std::span<Packet*> packets) {
    if (packets.size() > 2) {
        group_by_destination(packets);
    }
    std::size_t done = 0;
    while (done < packets.size()) {
        const std::span<Train> trains = gather(packets.subspan(done, std::min(packets.size() - done, kPacketsMax)));
        if (trains.empty()) [[unlikely]] {
            counters_.errors.add();
            ++done;
        }
        for (std::size_t next = 0; next < trains.size();) {
            const std::size_t sent = call_kernel(next, trains.size() - next);
            for (const Train& train : trains.subspan(next, sent)) {
                count_sent(train);
                done += train.datagrams.size();
            }
            next += sent;
            if (sent == 0) [[unlikely]] {
                const std::size_t length = trains[next].datagrams.size();
                const std::optional<std::size_t> settled = on_failure(trains[next++], errno);
                if (!settled) {
                    return done;
                }
                done += *settled;
                if (*settled < length) {
                    break;  // the rest is gathered anew
                }
            }
        }
    }
    return done;
}

bool Sender::Train::takes(const wire::ParsedFrame& frame) const {
    const std::size_t padded = datagrams.size() * std::max(each_bytes, frame.payload.size());
    const std::size_t padding_max = may_pad && frame.dst_mac == wire::kPaddedMac ? bytes / kBytesPerPadding : 0;
    return frame.dst_ip == destination && frame.dst_port == port && frame.src_ip == source &&
           padded <= bytes + padding_max && !frame.payload.empty() && padded + frame.payload.size() <= kTrainBytesMax;
}

/// Makes messages of the first packets, as far as one socket takes them. None if the very first is to be dropped.
std::span<Sender::Train> Sender::gather(std::span<Packet* const> packets) {
    std::size_t count = 0;
    for (std::size_t i = 0; i < packets.size(); ++i) {
        const RxFrame bytes = PoolCache::rx_frame(packets[i]);
        const wire::ParsedFrame frame =
            wire::parse_frame({bytes.data, bytes.length}, {.ip_checksum = false, .udp_checksum = false});
        const Socket* const socket = socket_for(frame);
        if ((i != 0 && socket != socket_) || !may_send(socket, frame, bytes, i == 0)) {
            break;
        }
        socket_ = socket;
        datagrams_[i] = {bytes.data + (frame.payload.data() - bytes.data), frame.payload.size()};
        if (i == 0 || !socket->offloads.gso || !trains_[count - 1].takes(frame) || refuses_trains_.has(frame.dst_ip)) {
            Train& train = trains_[count++];
            train.source = frame.src_ip;
            train.destination = frame.dst_ip;
            train.port = frame.dst_port;
            train.hop_limit = wire::load_u8(frame.ip.data() + (frame.dst_ip.is_v6() ? 7 : 8));
            train.datagrams = {&datagrams_[i], 0};
            train.bytes = train.each_bytes = 0;
            train.may_pad = true;
        }
        Train& train = trains_[count - 1];
        train.datagrams = {train.datagrams.data(), train.datagrams.size() + 1};
        train.bytes += frame.payload.size();
        train.may_pad = train.may_pad && frame.dst_mac == wire::kPaddedMac;
        train.each_bytes = std::max(train.each_bytes, frame.payload.size());
    }
    for (std::size_t i = 0; i < count; ++i) {
        address(trains_[i], messages_[i].msg_hdr);
        if (trains_[i].padded_bytes() != trains_[i].bytes) {
            pad(trains_[i], messages_[i].msg_hdr);
        }
    }
    return std::span(trains_).first(count);
}

/// A packet that is refused here is dropped if it `is_next`, and otherwise asked about again when it is.
bool Sender::may_send(const Socket* socket, const wire::ParsedFrame& frame, const RxFrame& bytes, bool is_next) {
    if (frame.kind != wire::FrameClass::udp) [[unlikely]] {
        return false;
    }
    if (socket == nullptr) [[unlikely]] {
        if (is_next) {
            (void)failures_.try_push(
                {.source = frame.src_ip, .destination = frame.dst_ip, .port = frame.dst_port, .error = EAFNOSUPPORT});
        }
        return false;
    }
    return wire::peek_slot({bytes.data, bytes.length}) != wire::kNoSlot || frame.dst_ip.is_multicast() ||
           may_knock(*socket, frame.dst_ip);
}

/// A datagram for a machine that is off waits for ARP, and counts against the socket's buffer for seconds. The kernel
/// limits that for each address, but handshakes with many such machines would fill the buffer and silence the node.
/// So they get half of it. Beyond that, only an address that has been heard since its last handshake gets another.
bool Sender::may_knock(const Socket& socket, wire::IpAddress destination) {
    if (families_.heard.has(destination)) {
        families_.heard.remove(destination);
        return true;
    }
    int waiting_bytes = 0;
    return ioctl(socket.fd.get(), SIOCOUTQ, &waiting_bytes) != 0 ||
           static_cast<std::uint32_t>(waiting_bytes) < socket.wmem_bytes;
}

void Sender::address(Train& train, msghdr& message) const {
    const bool is_connected = socket_->is_spare;
    if (!is_connected) {
        train.to = SocketAddress::of(train.destination, train.port);
    }
    message.msg_name = is_connected ? nullptr : &train.to;
    message.msg_namelen = is_connected ? 0 : train.to.size();
    message.msg_iov = train.datagrams.data();
    message.msg_iovlen = train.datagrams.size();
    message.msg_control = train.control.data();
    message.msg_controllen = 0;
    if (train.destination.is_multicast()) [[unlikely]] {
        const GroupRoutes* const routes = families_.group_routes;
        add_origin(message, train.source, routes != nullptr ? routes->interface_of(train.destination) : 0);
        const bool is_v6 = train.destination.is_v6();
        add_control(message, is_v6 ? SOL_IPV6 : SOL_IP, is_v6 ? IPV6_HOPLIMIT : IP_TTL, int{train.hop_limit});
    } else if (!is_connected && !train.source.is_unspecified() && socket_->address.is_unspecified()) {
        add_origin(message, train.source, 0);
    }
    if (train.datagrams.size() > 1) {
        add_control(message, SOL_UDP, UDP_SEGMENT, static_cast<std::uint16_t>(train.each_bytes));
    }
}

void Sender::pad(const Train& train, msghdr& message) {
    message.msg_iov = &pieces_[2 * static_cast<std::size_t>(train.datagrams.data() - datagrams_.data())];
    message.msg_iovlen = 0;
    for (const iovec& datagram : train.datagrams) {
        if (datagram.iov_len != train.each_bytes && &datagram != &train.datagrams.back()) {
            message.msg_iov[message.msg_iovlen++] = {zeros.data(), train.each_bytes - datagram.iov_len};
        }
        message.msg_iov[message.msg_iovlen++] = datagram;
    }
}

/// The cheapest call that will do. Returns how many trains have left; if none, errno says why the first has not.
std::size_t Sender::call_kernel(std::size_t first, std::size_t count) {
    const Train& train = trains_[first];
    const Socket& socket = *socket_;
    const msghdr& message = messages_[first].msg_hdr;
    if (count > 1 && socket.offloads.batches) {
        const int sent = sendmmsg(socket.fd.get(), &messages_[first], static_cast<unsigned>(count), 0);
        return static_cast<std::size_t>(std::max(sent, 0));
    }
    const ssize_t sent = message.msg_controllen != 0
                             ? sendmsg(socket.fd.get(), &message, 0)
                             : sendto(socket.fd.get(), train.datagrams.front().iov_base, train.bytes, 0,
                                      static_cast<const sockaddr*>(message.msg_name), message.msg_namelen);
    return sent >= 0 ? 1 : 0;
}

/// Returns how many of the train's datagrams have been sent or dropped, or nullopt if the socket is full.
[[gnu::noinline]] std::optional<std::size_t> Sender::on_failure(Train& train, int error) {
    const std::size_t length = train.datagrams.size();
    if (socket_->is_spare && !is_full(error)) {
        // The error may be about an earlier datagram, of which a connected socket hears by ICMP. The main socket tells.
        families_.of(train.destination).hotline.hang_up();
        return 0;
    }
    const bool is_first_padded = train.datagrams.front().iov_len != train.each_bytes;
    if (length > 1 && (may_be_about_trains(error) || (error == EMSGSIZE && is_first_padded))) {
        // The same errors have other causes, which a single datagram meets too, unless it is shorter than the others.
        const auto index = static_cast<std::size_t>(&train - trains_.data());
        train.datagrams = train.datagrams.first(1);
        train.bytes = train.each_bytes = train.datagrams.front().iov_len;
        address(train, messages_[index].msg_hdr);
        if (call_kernel(index, 1) == 1) {
            count_sent(train);
            if (!is_first_padded) {
                refuses_trains_.add(train.destination);
                report(train, error, true);
            }
            return 1;
        }
        error = errno;
    }
    if (is_full(error)) {
        return std::nullopt;
    }
    report(train, error, false);
    // The last of a train may be short enough for a path that the others are too long for.
    const bool spares_last = error == EMSGSIZE && length > 1;
    counters_.errors.add(length - (spares_last ? 1 : 0));
    return length - (spares_last ? 1 : 0);
}

void Sender::count_sent(const Train& train) {
    const std::size_t header_bytes = wire::kEthernetBytes + wire::ip_udp_bytes(train.destination.is_v6());
    counters_.packets.add(train.datagrams.size());
    counters_.bytes.add(train.padded_bytes() + train.datagrams.size() * header_bytes);
}

void Sender::report(const Train& train, int error, bool only_as_train) {
    const std::size_t packet_bytes = wire::ip_udp_bytes(train.destination.is_v6()) + train.each_bytes;
    (void)failures_.try_push({.source = train.source,
                              .destination = train.destination,
                              .port = train.port,
                              .packet_bytes = static_cast<std::uint32_t>(packet_bytes),
                              .error = error,
                              .only_as_train = only_as_train});
}

}  // namespace bowline::dataplane::udp
