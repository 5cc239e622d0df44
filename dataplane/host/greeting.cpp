#include "dataplane/host/greeting.hpp"

#include <cerrno>
#include <cstddef>
#include <cstring>

#include <sys/socket.h>

#include "protocol/handshake.hpp"

namespace bowline::dataplane::host {
namespace {

using Outcome = ReceivedGreeting::Outcome;

/// A greeting with room for two descriptors, as the kernel wants it.
struct Envelope {
    explicit Envelope(Greeting& greeting) : body{&greeting, sizeof greeting} {
        header.msg_iov = &body;
        header.msg_iovlen = 1;
        header.msg_control = control.data();
        header.msg_controllen = control.size();
    }

    iovec body;
    alignas(cmsghdr) std::array<std::byte, CMSG_SPACE(2 * sizeof(int))> control{};
    msghdr header{};
};

Outcome judge(const ReceivedGreeting& received, std::size_t bytes, bool lost_descriptors) {
    const Greeting& greeting = received.greeting;
    if (bytes < offsetof(Greeting, bell_class) || greeting.magic != Greeting::kMagic) {
        return Outcome::malformed;
    }
    if (greeting.version != Greeting::kVersion) {
        return Outcome::other_version;
    }
    const std::size_t memories = greeting.kind == Greeting::Kind::call     ? 1
                                 : greeting.kind == Greeting::Kind::accept ? 2
                                                                           : 0;
    if (lost_descriptors && received.memories.size() < memories) {
        return Outcome::no_descriptors;
    }
    const bool is_valid = bytes == sizeof greeting && received.memories.size() == memories &&
                          greeting.address_count <= greeting.address.size() &&
                          greeting.packet_bytes_max >= protocol::Handshake::kPacketBytesMin;
    return is_valid ? Outcome::valid : Outcome::malformed;
}

}  // namespace

std::string socket_name(const protocol::wire::IpAddress& address, std::uint16_t port) {
    return address.to_string() + "@" + std::to_string(port);
}

std::vector<std::string> Greeting::names() const {
    std::vector<std::string> all;
    for (const protocol::wire::IpAddress& own : addresses()) {
        all.push_back(socket_name(own, port));
    }
    return all.empty() ? std::vector<std::string>{kShareSocket} : all;
}

bool send_greeting(const os::Descriptor& socket, const Greeting& greeting, std::initializer_list<int> memories) {
    Greeting copy = greeting;
    Envelope envelope(copy);
    if (const std::size_t bytes = memories.size() * sizeof(int); bytes != 0) {
        cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(bytes);
        std::memcpy(CMSG_DATA(rights), memories.begin(), bytes);
    } else {
        envelope.header.msg_controllen = 0;
    }
    return ::sendmsg(socket.get(), &envelope.header, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof greeting;
}

ReceivedGreeting receive_greeting(const os::Descriptor& socket) {
    ReceivedGreeting received;
    Envelope envelope(received.greeting);
    const ssize_t bytes = ::recvmsg(socket.get(), &envelope.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (bytes < 0) {
        received.outcome = errno == EAGAIN || errno == EINTR ? Outcome::not_yet : Outcome::hung_up;
        return received;
    }
    if (const cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
        rights != nullptr && rights->cmsg_type == SCM_RIGHTS) {
        for (std::size_t at = 0; CMSG_LEN(at + sizeof(int)) <= rights->cmsg_len; at += sizeof(int)) {
            int fd = -1;
            std::memcpy(&fd, CMSG_DATA(rights) + at, sizeof fd);
            received.memories.emplace_back(fd);
        }
    }
    const bool lost_descriptors = (envelope.header.msg_flags & MSG_CTRUNC) != 0;
    received.outcome =
        bytes == 0 ? Outcome::hung_up : judge(received, static_cast<std::size_t>(bytes), lost_descriptors);
    return received;
}

}  // namespace bowline::dataplane::host
