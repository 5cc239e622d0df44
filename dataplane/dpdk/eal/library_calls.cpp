#include "dataplane/dpdk/eal/library_calls.hpp"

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
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/vfs.h>
#include <syslog.h>
#include <unistd.h>

#include "dataplane/dpdk/eal/import_table.hpp"
#include "os/cpus.hpp"
#include "os/memory_limit.hpp"
#include "os/open_descriptors.hpp"
#include "os/reserve.hpp"
#include "os/threads.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::atomic<std::string*> runtime_folder{nullptr};
thread_local bool is_interface_untouched = false;

int ours(int flag) { return os::EngineScope::is_inside() ? flag : 0; }

// — descriptors —

mode_t mode_argument(int flags, va_list rest) {
    return (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
}

int guest_open(const char* path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    const mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return ::open(path, flags | ours(O_CLOEXEC), mode);
}

int guest_openat(int folder, const char* path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    const mode_t mode = mode_argument(flags, rest);
    va_end(rest);
    return ::openat(folder, path, flags | ours(O_CLOEXEC), mode);
}

std::FILE* guest_fopen(const char* path, const char* mode) {
    if (!os::EngineScope::is_inside()) {
        return ::fopen(path, mode);
    }
    std::array<char, 8> with_flag{};
    std::snprintf(with_flag.data(), with_flag.size(), "%.6se", mode);
    return ::fopen(path, with_flag.data());
}

int guest_socket(int domain, int type, int protocol) { return ::socket(domain, type | ours(SOCK_CLOEXEC), protocol); }

int guest_socketpair(int domain, int type, int protocol, int* ends) {
    return ::socketpair(domain, type | ours(SOCK_CLOEXEC), protocol, ends);
}

int guest_accept(int listener, sockaddr* from, socklen_t* bytes) {
    return accept4(listener, from, bytes, ours(SOCK_CLOEXEC));
}

ssize_t guest_recvmsg(int socket, msghdr* message, int flags) {
    // Only where descriptors can arrive: packet sockets refuse the flag.
    int domain = 0;
    socklen_t bytes = sizeof domain;
    const bool is_local = os::EngineScope::is_inside() && message->msg_controllen != 0 &&
                          getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == AF_UNIX;
    const ssize_t received = ::recvmsg(socket, message, flags | (is_local ? MSG_CMSG_CLOEXEC : 0));
    message->msg_flags &= is_local ? ~MSG_CMSG_CLOEXEC : ~0;  // the kernel echoes it
    return received;
}

/// If the memif driver cannot greet a client that has already gone, it closes the descriptor but keeps polling it, and
/// DPDK aborts the process. So the message counts as sent, and the driver learns of the hang-up when it reads.
ssize_t guest_sendmsg(int socket, const msghdr* message, int flags) {
    const ssize_t sent = ::sendmsg(socket, message, flags);
    const bool has_client_gone = sent < 0 && (errno == EPIPE || errno == ECONNRESET) && os::EngineScope::is_inside() &&
                                 message->msg_iovlen == 1 && os::socket_option(socket, SO_TYPE) == SOCK_SEQPACKET;
    return has_client_gone ? static_cast<ssize_t>(message->msg_iov->iov_len) : sent;
}

int guest_pipe(int* ends) { return pipe2(ends, ours(O_CLOEXEC)); }

int guest_dup(int fd) { return os::EngineScope::is_inside() ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : ::dup(fd); }

int guest_eventfd(unsigned count, int flags) { return ::eventfd(count, flags | ours(EFD_CLOEXEC)); }

int guest_timerfd_create(int clock, int flags) { return ::timerfd_create(clock, flags | ours(TFD_CLOEXEC)); }

int guest_memfd_create(const char* name, unsigned flags) {
    return ::memfd_create(name, flags | (os::EngineScope::is_inside() ? MFD_CLOEXEC : 0U));
}

/// DPDK's interrupt thread makes a new one whenever a source comes or goes, and aborts the process if it cannot.
int guest_epoll_create(int size) {
    if (!os::EngineScope::is_inside()) {
        return ::epoll_create(size);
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
    std::vector<int> cpus;
};

void* run_library_thread(void* argument) {
    const ThreadStart start = std::move(*std::unique_ptr<ThreadStart>(static_cast<ThreadStart*>(argument)));
    if (!start.cpus.empty()) {
        os::confine_this_thread(start.cpus);
    }
    const os::EngineScope scope;
    return start.body(start.argument);
}

int guest_pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*body)(void*), void* argument) {
    if (!os::EngineScope::is_inside()) {
        return ::pthread_create(thread, attributes, body, argument);
    }
    ThreadStart* start = nullptr;
    os::try_allocating([&] { start = new ThreadStart{body, argument, os::ThreadCpusScope::cpus()}; });
    const auto create = [&] { return ::pthread_create(thread, attributes, run_library_thread, start); };
    const int error = start != nullptr ? os::create_without_signals(std::cref(create)) : EAGAIN;
    if (error != 0) {
        delete start;
    }
    return error;
}

char* guest_getenv(const char* name) {
    std::string* const folder = os::EngineScope::is_inside() ? runtime_folder.load() : nullptr;
    return folder != nullptr && std::string_view(name) == "XDG_RUNTIME_DIR" ? folder->data() : std::getenv(name);
}

void* guest_dlopen(const char* path, int flags) {
    void* const library = dlopen(path, flags);
    if (os::EngineScope::is_inside()) {
        static_cast<void>(redirect_dpdk_calls());  // the first call has reported whether the system allows it
    }
    return library;
}

// — the state of the process and the machine —

/// Every signal looks taken, so the tap driver polls and does not interrupt the application for each packet. EAL needs
/// SIGBUS while it touches a new huge page, and puts the handler back.
int guest_sigaction(int signal, const struct sigaction* action, struct sigaction* before) {
    if (!os::EngineScope::is_inside() || signal == SIGBUS) {
        return ::sigaction(signal, action, before);
    }
    if (before != nullptr) {
        *before = {};
        before->sa_handler = SIG_IGN;
    }
    return 0;
}

/// EAL raises the limit of descriptors, which breaks a program that uses select().
int guest_setrlimit(int resource, const rlimit* limit) {
    return os::EngineScope::is_inside() ? 0 : ::setrlimit(resource, limit);
}

void guest_openlog(const char* name, int options, int facility) {
    if (!os::EngineScope::is_inside()) {
        ::openlog(name, options, facility);
    }
}

int guest_ioctl(int fd, unsigned long request, ...) {
    va_list rest;
    va_start(rest, request);
    void* const argument = va_arg(rest, void*);
    va_end(rest);
    const bool is_left_out = is_interface_untouched && (request == SIOCSIFFLAGS || request == SIOCSIFHWADDR);
    return is_left_out ? 0 : ::ioctl(fd, request, argument);
}

/// Without huge pages, EAL maps all of its memory at once, over address space that it has reserved.
void* guest_mmap(void* place, std::size_t bytes, int protection, int flags, int fd, off_t offset) {
    constexpr std::size_t kMemoryBytesMin = std::size_t{16} << 20U;
    struct statfs system {};
    if (!os::EngineScope::is_inside() || bytes < kMemoryBytesMin || flags != (MAP_SHARED | MAP_FIXED) || offset != 0 ||
        ::fstatfs(fd, &system) != 0 || system.f_type != TMPFS_MAGIC) {
        return ::mmap(place, bytes, protection, flags, fd, offset);
    }
    void* const start = os::reserve(bytes, protection, MAP_SHARED, fd);
    if (start != MAP_FAILED && ::mremap(start, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, place) == place) {
        return place;
    }
    if (start != MAP_FAILED) {
        ::munmap(start, bytes);
    }
    return ::mmap(place, bytes, protection, flags, fd, offset);
}

template <typename Function>
Redirection replace(const char* symbol, Function* replacement) {
    return {symbol, reinterpret_cast<void*>(replacement)};
}

}  // namespace

bool redirect_dpdk_calls() {
    // On a 64-bit system a function and its variant with 64 in the name are the same.
    static const std::array redirections = {
        replace("open", guest_open),
        replace("open64", guest_open),
        replace("openat", guest_openat),
        replace("openat64", guest_openat),
        replace("fopen", guest_fopen),
        replace("fopen64", guest_fopen),
        replace("socket", guest_socket),
        replace("socketpair", guest_socketpair),
        replace("accept", guest_accept),
        replace("recvmsg", guest_recvmsg),
        replace("sendmsg", guest_sendmsg),
        replace("pipe", guest_pipe),
        replace("dup", guest_dup),
        replace("eventfd", guest_eventfd),
        replace("timerfd_create", guest_timerfd_create),
        replace("memfd_create", guest_memfd_create),
        replace("epoll_create", guest_epoll_create),
        replace("pthread_create", guest_pthread_create),
        replace("dlopen", guest_dlopen),
        replace("sigaction", guest_sigaction),
        replace("setrlimit", guest_setrlimit),
        replace("setrlimit64", guest_setrlimit),
        replace("openlog", guest_openlog),
        replace("getenv", guest_getenv),
        replace("ioctl", guest_ioctl),
        replace("mmap", guest_mmap),
        replace("mmap64", guest_mmap),
    };
    return redirect_imports(redirections, "librte_");
}

void set_libraries_runtime_folder(std::string* folder) { runtime_folder = folder; }

InterfaceUntouched::InterfaceUntouched() { is_interface_untouched = true; }
InterfaceUntouched::~InterfaceUntouched() { is_interface_untouched = false; }

}  // namespace bowline::dataplane::dpdk
