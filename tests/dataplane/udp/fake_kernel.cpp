#include "tests/dataplane/udp/fake_kernel.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <span>

#include <linux/sockios.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace bowline::dataplane::test {
namespace {

thread_local FakeKernel* fake = nullptr;

int refuse(int error) {
    errno = error;
    return -1;
}

/// Padding has pieces of its own.
std::size_t datagrams_in(const msghdr& message) {
    const auto is_packet = [](const iovec& piece) {
        return piece.iov_len == 0 || *static_cast<const std::byte*>(piece.iov_base) != std::byte{};
    };
    return static_cast<std::size_t>(std::ranges::count_if(std::span(message.msg_iov, message.msg_iovlen), is_packet));
}

int error_of_sending(const void* to, std::size_t datagrams) {
    if (fake == nullptr) {
        return 0;
    }
    sockaddr_in address{};  // the port has the same place in both families
    if (to != nullptr) {
        std::memcpy(&address, to, sizeof address);
    }
    const int error = fake->send_error ? fake->send_error(ntohs(address.sin_port), datagrams) : 0;
    if (error == 0) {
        fake->trains.push_back(datagrams);
    }
    return error;
}

template <typename Count>
Count noted(const char* call, Count result) {
    if (fake != nullptr && result >= 0) {
        fake->calls.emplace_back(call);
    }
    return result;
}

template <typename Call>
auto receiving(const char* name, Call call) -> decltype(call()) {
    if (fake != nullptr && fake->receive_error != 0) {
        return refuse(std::exchange(fake->receive_error, 0));
    }
    const auto result = noted(name, call());
    if (fake != nullptr && result < 0) {
        ++fake->empty_polls;
    }
    return result;
}

}  // namespace

FakeKernel::FakeKernel() { fake = this; }
FakeKernel::~FakeKernel() { fake = nullptr; }

extern "C" {

int __real_socket(int family, int type, int protocol);
int __real_bind(int fd, const sockaddr* address, socklen_t size);
int __real_setsockopt(int fd, int level, int name, const void* value, socklen_t size);
int __real_ioctl(int fd, unsigned long request, void* argument);
ssize_t __real_sendto(int fd, const void* bytes, std::size_t size, int flags, const sockaddr* to, socklen_t to_size);
ssize_t __real_sendmsg(int fd, const msghdr* message, int flags);
int __real_sendmmsg(int fd, mmsghdr* messages, unsigned count, int flags);
ssize_t __real_recv(int fd, void* bytes, std::size_t size, int flags);
ssize_t __real_recvfrom(int fd, void* bytes, std::size_t size, int flags, sockaddr* from, socklen_t* from_size);
ssize_t __real_recvmsg(int fd, msghdr* message, int flags);
int __real_recvmmsg(int fd, mmsghdr* messages, unsigned count, int flags, timespec* timeout);

int __wrap_socket(int family, int type, int protocol) {
    return fake != nullptr && !fake->has_ipv6 && family == AF_INET6 ? refuse(EAFNOSUPPORT)
                                                                    : __real_socket(family, type, protocol);
}

int __wrap_bind(int fd, const sockaddr* address, socklen_t size) {
    int is_free = 0;
    socklen_t option_size = sizeof is_free;
    getsockopt(fd, SOL_IP, IP_FREEBIND, &is_free, &option_size);
    return fake != nullptr && !fake->has_addresses && is_free == 0 ? refuse(EADDRNOTAVAIL)
                                                                   : __real_bind(fd, address, size);
}

int __wrap_setsockopt(int fd, int level, int name, const void* value, socklen_t size) {
    if (fake != nullptr && fake->unknown_options.contains({level, name})) {
        return refuse(ENOPROTOOPT);
    }
    if (fake != nullptr && fake->rmem_max && level == SOL_SOCKET && name == SO_RCVBUF) {
        const int granted = std::min(*static_cast<const int*>(value), *fake->rmem_max);
        return __real_setsockopt(fd, level, name, &granted, sizeof granted);
    }
    return __real_setsockopt(fd, level, name, value, size);
}

int __wrap_ioctl(int fd, unsigned long request, void* argument) {
    if (fake != nullptr && fake->waiting_bytes && request == SIOCOUTQ) {
        *static_cast<int*>(argument) = *fake->waiting_bytes;
        return 0;
    }
    return __real_ioctl(fd, request, argument);
}

ssize_t __wrap_sendto(int fd, const void* bytes, std::size_t size, int flags, const sockaddr* to, socklen_t to_size) {
    const int error = error_of_sending(to, 1);
    return error != 0 ? refuse(error)
                      : noted(to != nullptr ? "sendto" : "send", __real_sendto(fd, bytes, size, flags, to, to_size));
}

ssize_t __wrap_sendmsg(int fd, const msghdr* message, int flags) {
    const int error = error_of_sending(message->msg_name, datagrams_in(*message));
    return error != 0 ? refuse(error) : noted("sendmsg", __real_sendmsg(fd, message, flags));
}

/// Like the kernel, it reports an error only if that is the first message's.
int __wrap_sendmmsg(int fd, mmsghdr* messages, unsigned count, int flags) {
    if (fake != nullptr && !fake->has_batches) {
        return refuse(ENOSYS);
    }
    for (unsigned i = 0; i < count; ++i) {
        if (const int error = error_of_sending(messages[i].msg_hdr.msg_name, datagrams_in(messages[i].msg_hdr))) {
            return i == 0 ? refuse(error) : noted("sendmmsg", __real_sendmmsg(fd, messages, i, flags));
        }
    }
    return noted("sendmmsg", __real_sendmmsg(fd, messages, count, flags));
}

ssize_t __wrap_recv(int fd, void* bytes, std::size_t size, int flags) {
    return receiving("recv", [&] { return __real_recv(fd, bytes, size, flags); });
}

ssize_t __wrap_recvfrom(int fd, void* bytes, std::size_t size, int flags, sockaddr* from, socklen_t* from_size) {
    return receiving("recvfrom", [&] { return __real_recvfrom(fd, bytes, size, flags, from, from_size); });
}

ssize_t __wrap_recvmsg(int fd, msghdr* message, int flags) {
    return receiving("recvmsg", [&] { return __real_recvmsg(fd, message, flags); });
}

int __wrap_recvmmsg(int fd, mmsghdr* messages, unsigned count, int flags, timespec* timeout) {
    if (fake != nullptr && !fake->has_batches) {
        return refuse(ENOSYS);
    }
    return receiving("recvmmsg", [&] { return __real_recvmmsg(fd, messages, count, flags, timeout); });
}

}  // extern "C"

}  // namespace bowline::dataplane::test
