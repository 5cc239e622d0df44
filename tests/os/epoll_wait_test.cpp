#include "os/epoll_wait.hpp"

#include <chrono>
#include <cstddef>
#include <iterator>
#include <thread>

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>

namespace bowline::os {
namespace {

/// From here on the kernel answers this thread's epoll_pwait2() with `error`.
void refuse_epoll_pwait2(unsigned error) {
    sock_filter filter[] = {
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, kEpollPwait2},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    };
    const sock_fprog program{std::size(filter), filter};
    ASSERT_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ASSERT_EQ(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
    ASSERT_EQ(syscall(kEpollPwait2, -1, nullptr, 0, nullptr, nullptr, 0), -1);
    ASSERT_EQ(errno, static_cast<int>(error));
}

void expect_timeout_then_event() {
    const int epoll = epoll_create1(EPOLL_CLOEXEC);
    const int bell = eventfd(0, EFD_CLOEXEC);
    epoll_event event{.events = EPOLLIN, .data = {}};
    ASSERT_EQ(epoll_ctl(epoll, EPOLL_CTL_ADD, bell, &event), 0);
    const timespec limit{.tv_sec = 0, .tv_nsec = 300'000};
    const std::chrono::steady_clock::time_point start = std::chrono::steady_clock::now();
    EXPECT_EQ(wait_in_epoll(epoll, &limit), 0);
    EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::microseconds(300));
    std::thread ringer([bell] { eventfd_write(bell, 1); });
    EXPECT_EQ(wait_in_epoll(epoll, nullptr), 1);
    ringer.join();
    close(bell);
    close(epoll);
}

TEST(EpollWait, EndsWithItsTimeOrAnEvent) { expect_timeout_then_event(); }

TEST(EpollWait, DoesSoWhereTheKernelOrASandboxLacksTheCall) {
    for (const int error : {ENOSYS, EPERM}) {
        std::thread([error] {
            ASSERT_NO_FATAL_FAILURE(refuse_epoll_pwait2(static_cast<unsigned>(error)));
            expect_timeout_then_event();
        }).join();
    }
}

}  // namespace
}  // namespace bowline::os
