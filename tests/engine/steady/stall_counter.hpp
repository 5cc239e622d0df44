#pragma once

// Counts what can stall a thread. It replaces functions of the C library, so include it in one source of a program.
#include <array>
#include <bit>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <ucontext.h>
#include <unistd.h>

namespace bowline::tests {

struct Stalls {
    long page_faults = 0;
    long allocations = 0;  ///< calls of the heap, also to free
    long locks = 0;
    long system_calls = 0;  ///< at most one for each count_system_calls()
};

/// One thread may use these functions.
class StallCounter {
public:
    /// False if the kernel cannot report system calls, which needs Linux 5.11.
    static bool prepare() {
        std::array<void*, 1> frames{};
        backtrace(frames.data(), frames.size());  // loads a library
        struct sigaction action {};
        action.sa_sigaction = on_system_call;
        action.sa_flags = SA_SIGINFO;
        const bool is_ready = sigaction(SIGSYS, &action, nullptr) == 0 &&
                              prctl(PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, 0, 0, &selector) == 0;
        touch_stack();
        return is_ready;
    }
    /// Keeps the kernel from reclaiming the pages of the program's and its libraries' files, as a machine that pages
    /// out idle memory does. It touches no page. False if the limit on locked memory is too low.
    static bool lock_code() {
        const auto lock = [](dl_phdr_info* object, std::size_t /*size*/, void* /*unused*/) {
            for (const ElfW(Phdr) & header : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
                const bool is_vdso = object->dlpi_addr == getauxval(AT_SYSINFO_EHDR);
                if (header.p_type == PT_LOAD && !is_vdso &&
                    mlock2(std::bit_cast<void*>(object->dlpi_addr + header.p_vaddr), header.p_filesz, MLOCK_ONFAULT) !=
                        0) {
                    return 1;
                }
            }
            return 0;
        };
        return dl_iterate_phdr(lock, nullptr) == 0;
    }
    /// With `traces`, the first few stalls print where they happened.
    static void begin(bool traces) {
        traces_left = traces ? 4 : 0;
        stalls = {.page_faults = -page_faults()};
        is_counting = true;
    }
    /// Counts the next system call. Call it often.
    static void count_system_calls() { selector = SYSCALL_DISPATCH_FILTER_BLOCK; }
    static Stalls end() {
        selector = SYSCALL_DISPATCH_FILTER_ALLOW;
        is_counting = false;
        stalls.page_faults += page_faults();
        return stalls;
    }

    static void count(long Stalls::*kind) {
        if (!is_counting) {
            return;
        }
        ++(stalls.*kind);
        if (traces_left > 0) {
            --traces_left;
            is_counting = false;
            selector = SYSCALL_DISPATCH_FILTER_ALLOW;
            std::array<void*, 24> frames{};
            backtrace_symbols_fd(frames.data(), backtrace(frames.data(), frames.size()), STDERR_FILENO);
            is_counting = true;
        }
    }

private:
    static long page_faults() {
        rusage usage{};
        getrusage(RUSAGE_THREAD, &usage);
        return usage.ru_minflt + usage.ru_majflt;
    }
    /// The stack is the program's matter.
    [[gnu::noinline]] static void touch_stack() {
        std::array<std::byte, 256U << 10U> bytes{};
        asm volatile("" : : "r"(bytes.data()) : "memory");
    }
    /// The call has not been made. This lets it through, and returns to its instruction.
    static void on_system_call(int /*signal*/, siginfo_t* call, void* context) {
        selector = SYSCALL_DISPATCH_FILTER_ALLOW;
        count(&Stalls::system_calls);
#ifdef __aarch64__
        mcontext_t& registers = static_cast<ucontext_t*>(context)->uc_mcontext;
        registers.regs[8] = static_cast<unsigned>(call->si_syscall);
        registers.pc -= sizeof(std::uint32_t);
#else
        constexpr greg_t kInstructionBytes = 2;
        greg_t* const registers = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
        registers[REG_RAX] = call->si_syscall;
        registers[REG_RIP] -= kInstructionBytes;
#endif
    }

    static inline thread_local bool is_counting = false;
    static inline volatile char selector = SYSCALL_DISPATCH_FILTER_ALLOW;
    static inline Stalls stalls;
    static inline int traces_left = 0;
};

}  // namespace bowline::tests

// NOLINTBEGIN(misc-definitions-in-headers,readability-identifier-naming): these are the C library's
extern "C" {

void* __libc_malloc(std::size_t bytes);
void* __libc_calloc(std::size_t count, std::size_t bytes);
void* __libc_realloc(void* block, std::size_t bytes);
void* __libc_memalign(std::size_t alignment, std::size_t bytes);
void __libc_free(void* block);

void* malloc(std::size_t bytes) noexcept {
    bowline::tests::StallCounter::count(&bowline::tests::Stalls::allocations);
    return __libc_malloc(bytes);
}
void* calloc(std::size_t count, std::size_t bytes) noexcept {
    bowline::tests::StallCounter::count(&bowline::tests::Stalls::allocations);
    return __libc_calloc(count, bytes);
}
void* realloc(void* block, std::size_t bytes) noexcept {
    bowline::tests::StallCounter::count(&bowline::tests::Stalls::allocations);
    return __libc_realloc(block, bytes);
}
void* aligned_alloc(std::size_t alignment, std::size_t bytes) noexcept {
    bowline::tests::StallCounter::count(&bowline::tests::Stalls::allocations);
    return __libc_memalign(alignment, bytes);
}
void free(void* block) noexcept {
    if (block != nullptr) {
        bowline::tests::StallCounter::count(&bowline::tests::Stalls::allocations);
    }
    __libc_free(block);
}
int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
    static const auto kNext = reinterpret_cast<int (*)(pthread_mutex_t*)>(dlsym(RTLD_NEXT, "pthread_mutex_lock"));
    bowline::tests::StallCounter::count(&bowline::tests::Stalls::locks);
    return kNext(mutex);
}
}
// NOLINTEND(misc-definitions-in-headers,readability-identifier-naming): the C library's
