#include "os/library_calls.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <new>
#include <string_view>
#include <thread>

#include <fcntl.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "os/import_table.hpp"
#include "os/threads.hpp"

namespace bowline::os {
namespace {

constexpr std::array<std::string_view, 10> kLibraries = {"librte_", "libnuma.",    "libpcap.", "libxdp.",
                                                         "libbpf.", "libibverbs.", "libmlx",   "libcivetweb.",
                                                         "libcurl", "libcrypto."};
// The Mellanox drivers set these to 1 for libibverbs while they are being loaded, before they can be redirected.
constexpr std::array<const char*, 3> kDriversVariables = {"RDMAV_HUGEPAGES_SAFE", "MLX4_DEVICE_FATAL_CLEANUP",
                                                          "MLX5_DEVICE_FATAL_CLEANUP"};

std::atomic<std::string*> runtime_folder{nullptr};
thread_local bool is_interface_untouched = false;

/// The function that a replacement stands for. Set before any call is redirected.
template <auto replacement>
decltype(replacement) real = nullptr;

int ours(int flag) { return EngineScope::is_inside() ? flag : 0; }

bool redirect_loaded_libraries(const void* also);

// — descriptors —

mode_t mode_argument(int flags, va_list rest) {
    return (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
}

int guest_open(const char* path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    const mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return real<guest_open>(path, flags | ours(O_CLOEXEC), mode);
}

int guest_openat(int folder, const char* path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    const mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return real<guest_openat>(folder, path, flags | ours(O_CLOEXEC), mode);
}

std::FILE* guest_fopen(const char* path, const char* mode) {
    if (!EngineScope::is_inside()) {
        return real<guest_fopen>(path, mode);
    }
    std::array<char, 8> with_flag{};
    std::snprintf(with_flag.data(), with_flag.size(), "%.6se", mode);
    return real<guest_fopen>(path, with_flag.data());
}

int guest_socket(int domain, int type, int protocol) {
    return real<guest_socket>(domain, type | ours(SOCK_CLOEXEC), protocol);
}

int guest_socketpair(int domain, int type, int protocol, int* ends) {
    return real<guest_socketpair>(domain, type | ours(SOCK_CLOEXEC), protocol, ends);
}

int guest_accept(int listener, sockaddr* from, socklen_t* bytes) {
    return EngineScope::is_inside() ? accept4(listener, from, bytes, SOCK_CLOEXEC)
                                    : real<guest_accept>(listener, from, bytes);
}

ssize_t guest_recvmsg(int socket, msghdr* message, int flags) {
    // Only where descriptors can arrive: packet sockets refuse the flag.
    int domain = 0;
    socklen_t bytes = sizeof domain;
    const bool is_local = EngineScope::is_inside() && message->msg_controllen != 0 &&
                          getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == AF_UNIX;
    const ssize_t received = real<guest_recvmsg>(socket, message, flags | (is_local ? MSG_CMSG_CLOEXEC : 0));
    message->msg_flags &= is_local ? ~MSG_CMSG_CLOEXEC : ~0;  // the kernel echoes it
    return received;
}

int guest_pipe(int* ends) { return EngineScope::is_inside() ? pipe2(ends, O_CLOEXEC) : real<guest_pipe>(ends); }

int guest_dup(int fd) { return EngineScope::is_inside() ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : real<guest_dup>(fd); }

int guest_eventfd(unsigned count, int flags) { return real<guest_eventfd>(count, flags | ours(EFD_CLOEXEC)); }

int guest_timerfd_create(int clock, int flags) { return real<guest_timerfd_create>(clock, flags | ours(TFD_CLOEXEC)); }

int guest_memfd_create(const char* name, unsigned flags) {
    return real<guest_memfd_create>(name, flags | (EngineScope::is_inside() ? MFD_CLOEXEC : 0U));
}

/// DPDK's interrupt thread makes a new one whenever a source comes or goes, and aborts the process if it cannot.
int guest_epoll_create(int size) {
    if (!EngineScope::is_inside()) {
        return real<guest_epoll_create>(size);
    }
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
        if (const int fd = epoll_create1(EPOLL_CLOEXEC); fd >= 0 || (errno != EMFILE && errno != ENFILE)) {
            return fd;
        }
    }
}

// — threads and drivers —

struct ThreadStart {
    void* (*body)(void*);
    void* argument;
};

void* run_library_thread(void* argument) {
    const ThreadStart start = *std::unique_ptr<ThreadStart>(static_cast<ThreadStart*>(argument));
    const EngineScope scope;
    return start.body(start.argument);
}

int guest_pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*body)(void*), void* argument) {
    if (!EngineScope::is_inside()) {
        return real<guest_pthread_create>(thread, attributes, body, argument);
    }
    auto* const start = new (std::nothrow) ThreadStart{body, argument};
    const auto create = [&] { return real<guest_pthread_create>(thread, attributes, run_library_thread, start); };
    const int error = start != nullptr ? create_without_signals(std::cref(create)) : EAGAIN;
    if (error != 0) {
        delete start;
    }
    return error;
}

char* guest_getenv(const char* name) {
    if (EngineScope::is_inside()) {
        if (std::string* const folder = runtime_folder;
            folder != nullptr && std::string_view(name) == "XDG_RUNTIME_DIR") {
            return folder->data();
        }
        if (std::ranges::find(kDriversVariables, std::string_view(name)) != kDriversVariables.end()) {
            static std::array<char, 2> one = {'1', '\0'};
            return one.data();
        }
    }
    return real<guest_getenv>(name);
}

void* guest_dlopen(const char* path, int flags) {
    if (!EngineScope::is_inside()) {
        return real<guest_dlopen>(path, flags);
    }
    std::array<bool, kDriversVariables.size()> was_set{};
    std::ranges::transform(kDriversVariables, was_set.begin(),
                           [](const char* name) { return real<guest_getenv>(name) != nullptr; });
    void* const library = real<guest_dlopen>(path, flags);
    for (std::size_t i = 0; i < was_set.size(); ++i) {
        if (!was_set.at(i)) {
            unsetenv(kDriversVariables.at(i));
        }
    }
    redirect_loaded_libraries(nullptr);
    return library;
}

// — the state of the process and the machine —

/// Every signal looks taken. The HTTP server need not ignore SIGPIPE, which its threads block, and the tap driver polls
/// if it finds no signal with which to interrupt the application for each packet. EAL needs SIGBUS while it touches a
/// new huge page, and puts the handler back.
int guest_sigaction(int signal, const struct sigaction* action, struct sigaction* before) {
    if (!EngineScope::is_inside() || signal == SIGBUS) {
        return real<guest_sigaction>(signal, action, before);
    }
    if (before != nullptr) {
        *before = {};
        before->sa_handler = SIG_IGN;
    }
    return 0;
}

/// EAL raises the limit of descriptors, which breaks a program that uses select().
int guest_setrlimit(int resource, const void* limit) {
    return EngineScope::is_inside() ? 0 : real<guest_setrlimit>(resource, limit);
}

void guest_openlog(const char* name, int options, int facility) {
    if (!EngineScope::is_inside()) {
        real<guest_openlog>(name, options, facility);
    }
}

int guest_ioctl(int fd, unsigned long request, ...) {
    va_list rest;
    va_start(rest, request);
    void* const argument = va_arg(rest, void*);
    va_end(rest);
    const bool is_left_out = is_interface_untouched && (request == SIOCSIFFLAGS || request == SIOCSIFHWADDR);
    return is_left_out ? 0 : real<guest_ioctl>(fd, request, argument);
}

template <auto replacement>
Redirection replace(const char* symbol) {
    real<replacement> = reinterpret_cast<decltype(replacement)>(imported_function(symbol));
    return {symbol, reinterpret_cast<void*>(replacement)};
}

bool redirect_loaded_libraries(const void* also) {
    // On x86-64 a function and its twin with 64 in the name are the same.
    static const std::array redirections = {
        replace<guest_open>("open"),
        replace<guest_open>("open64"),
        replace<guest_openat>("openat"),
        replace<guest_openat>("openat64"),
        replace<guest_fopen>("fopen"),
        replace<guest_fopen>("fopen64"),
        replace<guest_socket>("socket"),
        replace<guest_socketpair>("socketpair"),
        replace<guest_accept>("accept"),
        replace<guest_recvmsg>("recvmsg"),
        replace<guest_pipe>("pipe"),
        replace<guest_dup>("dup"),
        replace<guest_eventfd>("eventfd"),
        replace<guest_timerfd_create>("timerfd_create"),
        replace<guest_memfd_create>("memfd_create"),
        replace<guest_epoll_create>("epoll_create"),
        replace<guest_pthread_create>("pthread_create"),
        replace<guest_dlopen>("dlopen"),
        replace<guest_sigaction>("sigaction"),
        replace<guest_setrlimit>("setrlimit"),
        replace<guest_setrlimit>("setrlimit64"),
        replace<guest_openlog>("openlog"),
        replace<guest_getenv>("getenv"),
        replace<guest_ioctl>("ioctl"),
    };
    const auto is_chosen = [](std::string_view file) {
        return std::ranges::any_of(kLibraries, [&](std::string_view name) { return file.starts_with(name); });
    };
    return redirect_imports(redirections, is_chosen, also);
}

}  // namespace

bool redirect_library_calls(const void* in_dpdk) { return redirect_loaded_libraries(in_dpdk); }

void set_libraries_runtime_folder(std::string* folder) { runtime_folder = folder; }

InterfaceUntouched::InterfaceUntouched() { is_interface_untouched = true; }
InterfaceUntouched::~InterfaceUntouched() { is_interface_untouched = false; }

}  // namespace bowline::os
