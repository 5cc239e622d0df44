#include "engine/threads/futex_alarm.hpp"

#include <ctime>

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace bowline::engine {

static_assert(sizeof(std::atomic<std::uint32_t>) == sizeof(std::uint32_t), "what futex(2) compares");

void FutexAlarm::wait(protocol::Duration most) {
    if (std::uint32_t expected = kArmed; most.ns() > 0 && state_.compare_exchange_strong(expected, kSleeping)) {
        const timespec timeout{.tv_sec = most.ns() / 1'000'000'000, .tv_nsec = most.ns() % 1'000'000'000};
        syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, kSleeping, &timeout, nullptr, 0);
        expected = kSleeping;
        state_.compare_exchange_strong(expected, kArmed);
    }
}

void FutexAlarm::ring() {
    if (state_.exchange(kDisarmed, std::memory_order_seq_cst) == kSleeping) {
        syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
    }
}

}  // namespace bowline::engine
