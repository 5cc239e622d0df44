#include "dataplane/udp/receiver.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <utility>

#include <netinet/udp.h>
#include <sys/epoll.h>

#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/udp/padding.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {
namespace {

/// A datagram lands this far before the packet's payload, on a cache line.
constexpr std::uint32_t kLeadBytes = kTxHeadroom % kCacheLine;
/// Beside a socket that has delivered this often in a row, the others are polled about every 3 microseconds.
constexpr std::size_t kBusyInARow = 8;
constexpr std::uint64_t kBesideBusyCycles = 1U << 13U;
/// One that has been silent for a second or two has no living peer, and is polled about every 50 microseconds.
constexpr std::uint64_t kSilentCycles = std::uint64_t{1} << 32U;
constexpr std::uint64_t kWhileSilentCycles = 1U << 17U;
/// Enough bursts for the largest window.
constexpr std::size_t kDrainsMax = 1024;

std::byte* landing_of(Packet* packet) { return PoolCache::payload(packet) - kLeadBytes; }

template <typename T>
T value_of(const cmsghdr* control) {
    T value;
    std::memcpy(&value, CMSG_DATA(control), sizeof value);
    return value;
}

/// Puts the address that was asked into `headers`, and a timestamp into `packet`. Returns the length of a train's
/// datagrams, or 0 if it is none.
std::size_t read_control(msghdr& message, MadeUpHeaders& headers, Packet* packet) {
    std::size_t each_bytes = 0;
    for (cmsghdr* control = CMSG_FIRSTHDR(&message); control != nullptr; control = CMSG_NXTHDR(&message, control)) {
        if (control->cmsg_level == SOL_UDP && control->cmsg_type == UDP_GRO) {
            each_bytes = static_cast<std::size_t>(value_of<int>(control));
        } else if (control->cmsg_level == SOL_IP && control->cmsg_type == IP_PKTINFO) {
            headers.set_destination(value_of<in_pktinfo>(control).ipi_addr);
        } else if (control->cmsg_level == SOL_IPV6 && control->cmsg_type == IPV6_PKTINFO) {
            headers.set_destination(value_of<in6_pktinfo>(control).ipi6_addr);
        } else if (control->cmsg_level == SOL_SOCKET && control->cmsg_type == SCM_TIMESTAMPNS) {
            const auto time = value_of<timespec>(control);
            PoolCache::set_arrival(packet, time.tv_sec * 1'000'000'000 + time.tv_nsec);
        }
    }
    return each_bytes;
}

}  // namespace

Receiver::Receiver(Families& families, LargeBuffer sidings) : sidings_(std::move(sidings)), families_(families) {
    for (Families::Family& family : families.both) {
        if (family.socket != nullptr) {
            add_inlet(*family.socket, family.hotline, family.socket->address);
        }
        if (family.groups != nullptr) {
            add_inlet(*family.groups, family.hotline, family.groups->address);
        }
    }
    for (std::size_t i = 0; i < kReadsMax; ++i) {
        messages_[i].msg_hdr.msg_name = &reads_[i].source;
        messages_[i].msg_hdr.msg_iov = reads_[i].places.data();
        messages_[i].msg_hdr.msg_control = controls_[i].bytes.data();
    }
}

void Receiver::add_inlet(const Socket& socket, Hotline& hotline, protocol::wire::IpAddress address) {
    readers_[reader_count_++] = {
        .socket = &socket,
        .hotline = &hotline,
        .headers = MadeUpHeaders(address, socket.port),
        .has_control = socket.offloads.gro || socket.has_timestamps || address.is_unspecified()};
}

bool Receiver::watch_lines() {
    if (families_.lines.empty()) {
        return true;
    }
    line_epoll_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC));
    for (const Socket* const socket : families_.lines) {
        epoll_event event{.events = EPOLLIN, .data = {.u64 = lines_.size()}};
        if (!line_epoll_ || epoll_ctl(line_epoll_.get(), EPOLL_CTL_ADD, socket->fd.get(), &event) != 0) {
            return false;
        }
        lines_.push_back({.socket = socket,
                          .hotline = &families_.of(socket->address).hotline,
                          .headers = MadeUpHeaders(socket->address, socket->port),
                          .has_control = socket->has_timestamps});
        lines_.back().headers.set_segment(*socket->line_segment);
    }
    return true;
}

std::size_t Receiver::receive(PoolCache& pool, std::span<Packet*> packets) {
    std::size_t count = has_parked() ? unpark(pool, packets) : 0;
    was_cut_short_ = has_parked() || count == packets.size();
    if (!was_cut_short_) {
        count += line_epoll_ ? read_with_lines(pool, packets.subspan(count)) : read_own(pool, packets.subspan(count));
    }
    if (has_parked()) {
        count += unpark(pool, packets.subspan(count));
        was_cut_short_ = was_cut_short_ || has_parked();
    }
    return count;
}

/// The node's own sockets come first, so that no flood on a line starves them. They leave half of the burst, which the
/// lines share evenly. epoll reports those in turn if there are more.
[[gnu::noinline]] std::size_t Receiver::read_with_lines(PoolCache& pool, std::span<Packet*> packets) {
    std::size_t count = read_own(pool, packets.first((packets.size() + 1) / 2));
    if (has_parked()) {
        count += unpark(pool, packets.first((packets.size() + 1) / 2).subspan(count));
    }
    bool has_more = was_cut_short_ || has_parked();
    std::array<epoll_event, kReadsMax / 2> events;  // NOLINT(cppcoreguidelines-pro-type-member-init): the kernel's
    const auto most = static_cast<int>(std::min(events.size(), packets.size() - count));
    const int ready = most != 0 && !has_parked() ? epoll_wait(line_epoll_.get(), events.data(), most, 0) : 0;
    for (int i = 0; i < ready; ++i) {
        SocketReader& line = lines_[events[static_cast<std::size_t>(i)].data.u64];
        const std::size_t share = (packets.size() - count) / static_cast<std::size_t>(ready - i);
        line.reads = line.socket->offloads.batches ? kReadsMax : 1;
        count += read(line, pool, packets.subspan(count, share));
        has_more = has_more || was_cut_short_;
    }
    was_cut_short_ = has_more || ready == most;
    return count;
}

/// The socket that has delivered last comes last, so that it starves no other.
std::size_t Receiver::read_any(PoolCache& pool, std::span<Packet*> packets) {
    now_ = processor::read_rough_cycles();
    if (SocketReader* const old = draining_; old != nullptr) [[unlikely]] {
        const std::size_t count = read(*old, pool, packets);
        if (draining_ == old && (was_empty_ || --drains_left_ == 0)) {
            draining_ = nullptr;
        }
        was_cut_short_ = true;
        if (count != 0 || has_parked() || draining_ != nullptr) {
            return count;
        }
    }
    for (std::size_t left = reader_count_, index = latest_; left != 0; --left) {
        index = index + 1 < reader_count_ ? index + 1 : 0;
        if (!is_due(index, now_)) {
            continue;
        }
        readers_[index].polled_at = now_;
        if (const std::size_t count = read(readers_[index], pool, packets);
            count != 0 || has_parked() || was_cut_short_) {
            latest_in_a_row_ = std::exchange(latest_, index) == index ? latest_in_a_row_ + 1 : 1;
            was_cut_short_ = true;
            return count;
        }
    }
    return 0;
}

/// Each poll of an idle socket delays the busy one by a system call. Polls are spaced by time and not by count, since
/// an application may poll seldom.
bool Receiver::is_due(std::size_t index, std::uint64_t now) const {
    const SocketReader& reader = readers_[index];
    if (index == latest_) {
        return true;
    }
    if (reader.heard_at == 0 || now - reader.heard_at >= kSilentCycles) {
        return now - reader.polled_at >= kWhileSilentCycles;
    }
    return latest_in_a_row_ < kBusyInARow || now - reader.polled_at >= kBesideBusyCycles;
}

std::size_t Receiver::read(SocketReader& reader, PoolCache& pool, std::span<Packet*> packets) {
    const std::size_t asked = prepare(reader, pool, packets.first(std::min(packets.size(), reader.reads)));
    was_empty_ = false;
    const std::size_t got = asked != 0 ? call_kernel(reader, asked) : 0;
    for (std::size_t i = asked; i > got; --i) {
        pool.free(packets[i - 1]);
    }
    std::size_t kept = 0;
    for (std::size_t i = 0; i < got; ++i) {
        if (accept(reader, i, packets[i])) {
            packets[kept++] = packets[i];
        } else {
            pool.free(packets[i]);
        }
    }
    was_cut_short_ = got != 0 && got == asked;
    // Asking for more than has come costs a second look into the socket before the first datagram is seen. Trains come
    // one at a time, so that each is still in the cache when it is taken apart.
    reader.reads = got == 0 || has_parked() || !reader.socket->offloads.batches ? 1 : std::min(4 * got, kReadsMax);
    tend_hotline(reader, got);
    return kept;
}

void Receiver::tend_hotline(SocketReader& reader, std::size_t got) {
    Hotline& hotline = *reader.hotline;
    bool has_switched = false;
    reader.heard_at = got != 0 ? now_ : reader.heard_at;
    if (reader.socket->is_for_groups) {
        return;
    }
    if (reader.is_hotline()) {
        has_switched = got != 0 && hotline.on_datagrams(now_, got);
        if (was_empty_) {
            hotline.on_empty(now_);
        }
    } else if (got > 1 || has_parked()) {
        hotline.on_crowd();
    } else if (got == 1 && hotline.on_lone_datagram(reader.headers.way())) [[unlikely]] {
        has_switched = true;
        if (std::ranges::find(readers_, hotline.socket(), &SocketReader::socket) == readers_.end()) {
            add_inlet(*hotline.socket(), hotline, hotline.way().own);
        }
    }
    if (has_switched) [[unlikely]] {
        reader.heard_at = 0;
        draining_ = &reader;
        drains_left_ = kDrainsMax;
    }
}

/// Returns for how many reads there are packets.
std::size_t Receiver::prepare(const SocketReader& reader, PoolCache& pool, std::span<Packet*> packets) {
    const std::size_t room = pool.payload_capacity() + kLeadBytes;
    const bool takes_trains = reader.socket->offloads.gro;
    for (std::size_t i = 0; i < packets.size(); ++i) {
        packets[i] = pool.alloc();
        if (packets[i] == nullptr) [[unlikely]] {
            return i;
        }
        reads_[i].places[0] = {landing_of(packets[i]), room};
        if (takes_trains) {
            reads_[i].places[1] = {siding(i) + room, kSidingBytes - room};
        }
        msghdr& message = messages_[i].msg_hdr;
        message.msg_namelen = sizeof(SocketAddress);
        message.msg_iovlen = takes_trains ? 2 : 1;
        message.msg_controllen = reader.has_control ? sizeof(Control) : 0;
    }
    return packets.size();
}

/// The cheapest call that will do. MSG_TRUNC makes each report the whole length of what it has cut.
std::size_t Receiver::call_kernel(const SocketReader& reader, std::size_t count) {
    const int fd = reader.socket->fd.get();
    if (count > 1) {
        if (const int got = recvmmsg(fd, messages_.data(), static_cast<unsigned>(count), MSG_TRUNC, nullptr);
            got >= 0) {
            was_empty_ = static_cast<std::size_t>(got) < count;
            return static_cast<std::size_t>(got);
        }
    } else {
        msghdr& message = messages_[0].msg_hdr;
        const iovec& place = reads_[0].places[0];
        ssize_t bytes = 0;
        if (reader.has_control) {
            bytes = recvmsg(fd, &message, MSG_TRUNC);
        } else if (reader.is_hotline() && reader.hotline->is_settled()) {
            reads_[0].source = reader.hotline->peer();
            bytes = recv(fd, place.iov_base, place.iov_len, MSG_TRUNC);
        } else {
            bytes = recvfrom(fd, place.iov_base, place.iov_len, MSG_TRUNC, &reads_[0].source.any, &message.msg_namelen);
        }
        if (bytes >= 0) {
            messages_[0].msg_len = static_cast<unsigned>(bytes);
            return 1;
        }
    }
    was_empty_ = errno == EAGAIN;
    // The errors of a connected socket are what ICMP has said about its own datagrams.
    if (!was_empty_ && errno != EINTR && !reader.is_hotline()) [[unlikely]] {
        counters_.errors.add();
    }
    return 0;
}

/// True if the packet is a frame now. Otherwise what it holds has been parked or dropped.
bool Receiver::accept(SocketReader& reader, std::size_t index, Packet* packet) {
    Read& got = reads_[index];
    const std::size_t bytes = messages_[index].msg_len;
    const std::size_t room = got.places[0].iov_len;
    const std::size_t train_each = read_control(messages_[index].msg_hdr, reader.headers, packet);
    const std::size_t each_bytes = train_each != 0 ? std::min(train_each, bytes) : bytes;
    if (bytes == 0 || each_bytes > room || bytes > kSidingBytes) [[unlikely]] {
        counters_.errors.add(bytes == 0 ? 1 : (bytes + each_bytes - 1) / each_bytes);
        return false;
    }
    reader.headers.set_source(got.source);
    families_.heard.add(reader.headers.way().peer);
    if (each_bytes == bytes && !has_parked()) [[likely]] {
        std::span<const std::byte> datagram(landing_of(packet), bytes);
        if (datagram.front() == std::byte{} && reader.socket->takes_padding) [[unlikely]] {
            datagram = unpad(datagram);
            std::memmove(landing_of(packet), datagram.data(), datagram.size());
        }
        make_frame(reader.headers, packet, datagram.size());
        return true;
    }
    std::memcpy(siding(index), landing_of(packet), std::min(bytes, room));
    parking_[parked_end_++] = {reader.headers, {siding(index), bytes}, each_bytes, reader.socket->takes_padding};
    return false;
}

std::size_t Receiver::unpark(PoolCache& pool, std::span<Packet*> packets) {
    std::size_t count = 0;
    while (has_parked() && count < packets.size()) {
        Packet* const packet = pool.alloc();
        if (packet == nullptr) [[unlikely]] {
            break;
        }
        Parked& oldest = parking_[parked_];
        const std::size_t bytes = std::min(oldest.each_bytes, oldest.rest.size());
        const std::span datagram = oldest.may_be_padded ? unpad(oldest.rest.first(bytes)) : oldest.rest.first(bytes);
        std::memcpy(landing_of(packet), datagram.data(), datagram.size());
        make_frame(oldest.headers, packet, datagram.size());
        packets[count++] = packet;
        oldest.rest = oldest.rest.subspan(bytes);
        parked_ += oldest.rest.empty() ? 1U : 0U;
    }
    if (!has_parked()) {
        parked_ = parked_end_ = 0;
    }
    return count;
}

std::span<const std::byte> Receiver::unpad(std::span<const std::byte> datagram) {
    const std::span<const std::byte> packet = without_padding(datagram);
    counters_.bytes.add(datagram.size() - packet.size());
    return packet;
}

void Receiver::make_frame(const MadeUpHeaders& headers, Packet* packet, std::size_t bytes) {
    headers.write_before(landing_of(packet), static_cast<std::uint32_t>(bytes));
    PoolPacket& frame = *PoolPacket::of(packet);
    frame.frame_at = static_cast<std::uint32_t>(kTxHeadroom) - kLeadBytes - headers.size();
    frame.frame_bytes = headers.size() + static_cast<std::uint32_t>(bytes);
    counters_.packets.add();
    counters_.bytes.add(frame.frame_bytes);
}

}  // namespace bowline::dataplane::udp
