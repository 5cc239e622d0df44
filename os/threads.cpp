#include "os/threads.hpp"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <exception>
#include <mutex>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/cpus.hpp"
#include "os/memory_limit.hpp"

namespace bowline::os {
namespace {

// A thread that has been joined still counts against the limits until the kernel has cleared it away.
constexpr int kThreadAttempts = 50;
constexpr std::chrono::milliseconds kBetweenThreadAttempts{2};

class SignalsBlocked {
public:
    explicit SignalsBlocked(bool faults_too = false) {
        sigset_t blocked;
        sigfillset(&blocked);
        // A fault with its signal blocked kills the process without running a crash handler.
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) {
            if (!faults_too) {
                sigdelset(&blocked, fault);
            }
        }
        pthread_sigmask(SIG_BLOCK, &blocked, &before_);
    }
    ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
    SignalsBlocked(const SignalsBlocked&) = delete;
    SignalsBlocked& operator=(const SignalsBlocked&) = delete;

private:
    sigset_t before_{};
};

bool stack_fits() {
    std::size_t bytes = 0;
    if (pthread_attr_t defaults; pthread_getattr_default_np(&defaults) == 0) {
        pthread_attr_getstacksize(&defaults, &bytes);
        pthread_attr_destroy(&defaults);
    }
    bytes += std::size_t{64} << 10U;  // its guard, and what pthread_create() allocates
    void* const stack = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return stack != MAP_FAILED && munmap(stack, bytes) == 0;
}

/// pthread_create() says EAGAIN for every limit. `has_room`: a stack would have fitted.
std::string why_no_thread(int error, bool has_room) {
    if (!has_room) {
        return std::string("no memory for its stack: lower ulimit -s, or ") + kRaiseMemoryLimit;
    }
    if (error != EAGAIN) {
        return std::generic_category().message(error) + ": allow clone() in this process's sandbox";
    }
    rlimit limit{};
    const bool is_limited = getrlimit(RLIMIT_NPROC, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    return "no more threads are allowed: raise the limit (ulimit -u, which " +
           (is_limited ? "is " + std::to_string(limit.rlim_cur) : std::string("is not set")) +
           "; TasksMax= in a service; the container's pids limit)";
}

std::runtime_error refusal_of(int error, bool has_room) {
    return std::runtime_error("cannot start a thread: " + why_no_thread(error, has_room));
}

}  // namespace

bool& EngineScope::inside() {
    static thread_local bool flag = false;
    return flag;
}

std::span<const int>& ThreadCpusScope::current() {
    static thread_local std::span<const int> cpus;
    return cpus;
}

int create_without_signals(const std::function<int()>& create) {
    const SignalsBlocked blocked;
    int error = create();
    for (int attempt = 1; error == EAGAIN && attempt < kThreadAttempts; ++attempt) {
        std::this_thread::sleep_for(kBetweenThreadAttempts);
        error = create();
    }
    return error;
}

std::thread start_thread(std::function<void()> body) {
    std::thread thread;
    const int error = create_without_signals([&] {
        try {
            thread = std::thread([body, cpus = ThreadCpusScope::cpus()] {
                if (!cpus.empty()) {
                    confine_this_thread(cpus);
                }
                const EngineScope scope;
                body();
            });
            return 0;
        } catch (const std::system_error& refusal) {
            return refusal.code().value();
        }
    });
    if (error != 0) {
        throw refusal_of(error, stack_fits());
    }
    return thread;
}

/// Not with std::thread, whose use of the heap would make each thread reserve 64 MiB of address space.
void require_threads(unsigned count) {
    const auto pass = [](void* closed) -> void* {
        const std::lock_guard passed(*static_cast<std::mutex*>(closed));
        return reinterpret_cast<void*>(std::intptr_t{syscall(SYS_gettid)});  // glibc 2.28 has no gettid()
    };
    std::vector<pthread_t> threads(count);
    std::mutex gate;
    std::unique_lock closed(gate);
    std::size_t started = 0;
    const auto create = [&] { return pthread_create(&threads[started], nullptr, pass, &gate); };
    int error = 0;
    while (started < count && (error = create_without_signals(std::cref(create))) == 0) {
        ++started;
    }
    const bool has_room = error == 0 || stack_fits();
    closed.unlock();
    for (std::size_t i = 0; i < started; ++i) {
        void* result = nullptr;
        pthread_join(threads[i], &result);
        // The library will not try twice, so wait until the thread no longer counts against the limits.
        const auto id = static_cast<pid_t>(reinterpret_cast<std::intptr_t>(result));
        for (int attempt = 1; syscall(SYS_tgkill, getpid(), id, 0) == 0 && attempt < kThreadAttempts; ++attempt) {
            std::this_thread::sleep_for(kBetweenThreadAttempts);
        }
    }
    if (error != 0) {
        throw refusal_of(error, has_room);
    }
}

bool run_under_another_pid(const std::function<void()>& body) {
    std::exception_ptr thrown;
    std::function<void()> caught = [&] {
        try {
            body();
        } catch (...) {
            thrown = std::current_exception();
        }
    };
    const auto run = [](void* function) {
        (*static_cast<std::function<void()>*>(function))();
        return 0;
    };
    std::vector<std::byte> stack(std::size_t{1} << 20U);
    const SignalsBlocked blocked(true);
    // As in posix_spawn(), but without an exit signal.
    const pid_t child = clone(run, stack.data() + stack.size(), CLONE_VM | CLONE_FILES | CLONE_VFORK, &caught);
    if (child > 0) {
        waitpid(child, nullptr, __WALL);
    }
    if (thrown) {
        std::rethrow_exception(thrown);
    }
    return child > 0;
}

}  // namespace bowline::os
