#include "os/unix_socket.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace bowline::os {
namespace {

static_assert(kUnixPathBytesMax == sizeof(sockaddr_un::sun_path) - 1);

using AddressCall = int (*)(int, const sockaddr*, socklen_t);

/// bind() or connect().
bool call_at(AddressCall call, const Descriptor& socket, std::string path) {
    Descriptor folder;
    if (const std::size_t slash = path.rfind('/'); path.size() > kUnixPathBytesMax && slash != std::string::npos) {
        if (folder = Descriptor(::open(path.substr(0, slash + 1).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)); !folder) {
            return false;
        }
        path = "/proc/self/fd/" + std::to_string(folder.get()) + path.substr(slash);
    }
    if (path.size() > kUnixPathBytesMax) {
        errno = ENAMETOOLONG;
        return false;
    }
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, kUnixPathBytesMax);
    return TEMP_FAILURE_RETRY(call(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address)) == 0;
}

Descriptor unix_socket(int type, bool blocks) {
    return Descriptor(::socket(AF_UNIX, type | SOCK_CLOEXEC | (blocks ? 0 : SOCK_NONBLOCK), 0));
}

std::string unix_path_of(int fd, int (*get_name)(int, sockaddr*, socklen_t*)) {
    sockaddr_un address{};
    socklen_t size = sizeof address;
    if (get_name(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0 || address.sun_family != AF_UNIX) {
        return {};
    }
    return {address.sun_path, strnlen(address.sun_path, sizeof address.sun_path)};
}

/// A message with room for descriptors, as the kernel wants it.
struct MessageHeader {
    MessageHeader(void* data, std::size_t bytes) : body{data, bytes} {
        header.msg_iov = &body;
        header.msg_iovlen = 1;
        header.msg_control = control.data();
        header.msg_controllen = control.size();
    }

    iovec body;
    alignas(cmsghdr) std::array<std::byte, CMSG_SPACE(kPassedDescriptorsMax * sizeof(int))> control{};
    msghdr header{};
};

}  // namespace

Descriptor listen_unix(const std::string& path, const UnixListening& how) {
    Descriptor socket = unix_socket(how.type, how.blocks);
    // The file inherits the socket's mode.
    const bool listens = socket && (!how.mode || ::fchmod(socket.get(), *how.mode) == 0) &&
                         call_at(::bind, socket, path) && ::listen(socket.get(), how.backlog) == 0;
    return listens ? std::move(socket) : Descriptor();
}

Descriptor connect_unix(const std::string& path, int type, std::chrono::milliseconds patience) {
    const bool waits = patience.count() > 0;
    Descriptor socket = unix_socket(type, waits);
    const timeval timeout{.tv_sec = patience.count() / 1000, .tv_usec = patience.count() % 1000 * 1000};
    const bool connected =
        socket && (!waits || ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0) &&
        call_at(::connect, socket, path) && (!waits || ::fcntl(socket.get(), F_SETFL, O_NONBLOCK) == 0);
    return connected ? std::move(socket) : Descriptor();
}

Descriptor claim_abstract_name(const std::string& name) {
    Descriptor socket = unix_socket(SOCK_STREAM, false);
    return socket && call_at(::bind, socket, '\0' + name) ? std::move(socket) : Descriptor();
}

std::string local_path(int fd) { return unix_path_of(fd, getsockname); }
std::string remote_path(int fd) { return unix_path_of(fd, getpeername); }

std::optional<ucred> credentials_behind(const Descriptor& socket) {
    ucred credentials{};
    socklen_t bytes = sizeof credentials;
    const bool is_known = ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &credentials, &bytes) == 0;
    return is_known ? std::optional(credentials) : std::nullopt;
}

bool send_with_descriptors(const Descriptor& socket, std::span<const std::byte> message,
                           std::span<const int> descriptors) {
    if (descriptors.size() > kPassedDescriptorsMax) {
        errno = EINVAL;
        return false;
    }
    MessageHeader sent(const_cast<std::byte*>(message.data()), message.size());
    if (descriptors.empty()) {
        sent.header.msg_controllen = 0;
    } else {
        cmsghdr* const rights = CMSG_FIRSTHDR(&sent.header);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(descriptors.size_bytes());
        std::memcpy(CMSG_DATA(rights), descriptors.data(), descriptors.size_bytes());
    }
    return ::sendmsg(socket.get(), &sent.header, MSG_DONTWAIT | MSG_NOSIGNAL) == std::ssize(message);
}

UnixMessage receive_with_descriptors(const Descriptor& socket, std::span<std::byte> buffer) {
    UnixMessage message;
    MessageHeader received(buffer.data(), buffer.size());
    message.bytes = ::recvmsg(socket.get(), &received.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (message.bytes < 0) {
        return message;
    }
    if (const cmsghdr* const rights = CMSG_FIRSTHDR(&received.header);
        rights != nullptr && rights->cmsg_type == SCM_RIGHTS) {
        for (std::size_t at = 0; CMSG_LEN(at + sizeof(int)) <= rights->cmsg_len; at += sizeof(int)) {
            int fd = -1;
            std::memcpy(&fd, CMSG_DATA(rights) + at, sizeof fd);
            message.descriptors.emplace_back(fd);
        }
    }
    message.lost_descriptors = (received.header.msg_flags & MSG_CTRUNC) != 0;
    return message;
}

}  // namespace bowline::os
