#pragma once

#include <cerrno>
#include <cstdint>
#include <ctime>

#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

namespace bowline::os {

/// glibc has a function for this call only from 2.35 on, and the kernel's headers a name only from 5.11.
inline constexpr long kEpollPwait2 = 441;

inline timespec timespec_of(std::int64_t ns) { return {.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000}; }

/// Has an epoll instance watch for `fd` to become readable. False with errno.
inline bool add_to_epoll(int epoll, int fd) {
    epoll_event event{.events = EPOLLIN, .data = {}};
    return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

/// Waits until an epoll instance has an event, with a timeout (nullptr: none) finer than epoll_wait()'s milliseconds.
/// Returns 1, or 0 when the time is up, or -1 with errno.
inline int wait_in_epoll(int epoll, const timespec* timeout) {
    epoll_event event{};
    const long ready = syscall(kEpollPwait2, epoll, &event, 1, timeout, nullptr, 0);
    if (ready >= 0 || errno == EINTR) {
        return static_cast<int>(ready);
    }
    // Before Linux 5.11, or in a sandbox of that age.
    pollfd polled{.fd = epoll, .events = POLLIN, .revents = 0};
    return ppoll(&polled, 1, timeout, nullptr);
}

}  // namespace bowline::os
