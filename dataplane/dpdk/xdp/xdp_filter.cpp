#include "dataplane/dpdk/xdp/xdp_filter.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/if_link.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/utsname.h>

#include "os/limits.hpp"
#include "protocol/check.hpp"
#include "protocol/printable.hpp"

// From embed.sh.
extern "C" const unsigned char kBowlineXdpObject[];
extern "C" const unsigned kBowlineXdpObjectBytes;

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::size_t kVerifierLogBytes = 1U << 20U;

std::mutex libbpf_mutex;
std::atomic<libbpf_print_fn_t> applications_print{nullptr};
thread_local bool is_loading_program = false;

/// While it loads a program, libbpf prints through a handler of the whole process, which writes to stderr by default.
/// On Linux 5.10 it also lifts the limit on locked memory. This silences the calling thread, and puts both back.
class LibbpfAsGuest {
public:
    LibbpfAsGuest() : lock_(libbpf_mutex) {
        getrlimit(RLIMIT_MEMLOCK, &locked_memory_);
        is_loading_program = true;
        applications_print = libbpf_set_print(print);
    }
    ~LibbpfAsGuest() {
        libbpf_set_print(applications_print);
        is_loading_program = false;
        if (rlimit now{}; getrlimit(RLIMIT_MEMLOCK, &now) == 0 && now.rlim_cur != locked_memory_.rlim_cur) {
            setrlimit(RLIMIT_MEMLOCK, &locked_memory_);
        }
    }
    LibbpfAsGuest(const LibbpfAsGuest&) = delete;
    LibbpfAsGuest& operator=(const LibbpfAsGuest&) = delete;

private:
    static int print(libbpf_print_level level, const char* format, va_list arguments) {
        const libbpf_print_fn_t theirs = applications_print;
        return is_loading_program || theirs == nullptr ? 0 : theirs(level, format, arguments);
    }

    std::lock_guard<std::mutex> lock_;
    rlimit locked_memory_{};
};

/// libbpf and the kernel insist that even the padding is zero.
template <typename Options>
void clear_bpf_options(Options& options) {
    std::memset(&options, 0, sizeof(options));
    options.sz = sizeof(options);
}

void close_bpf_object(bpf_object* object) {
    const int error = errno;
    bpf_object__close(object);
    errno = error;
}

/// The verifier lists the instructions that it has followed, then its objection, and then statistics. Empty if it has
/// not run.
std::string_view verifiers_objection(std::string_view log) {
    log = log.substr(0, log.find('\0'));
    const std::size_t end = log.rfind("\nprocessed ");
    log = log.substr(0, end == std::string_view::npos ? 0 : end);
    return log.substr(log.rfind('\n') + 1);
}

/// Before Linux 5.11, the programs and tables of all of a user's processes count as locked memory.
bool is_bpf_memory_locked() {
    utsname kernel{};
    return uname(&kernel) == 0 && strverscmp(kernel.release, "5.11") < 0;
}

Error load_refusal(int error, std::string_view log) {
    std::string text = "the kernel refuses to load the XDP program (" + os::explain_errno(error) + "): ";
    rlimit locked{};
    if (const std::string_view objection = verifiers_objection(log); !objection.empty()) {
        text += "its verifier says '" + protocol::printable(objection) + "'";
        if (!os::has_capability(CAP_PERFMON) && !os::has_capability(CAP_SYS_ADMIN)) {
            text += ": on this kernel, also grant the privilege CAP_PERFMON";
        }
    } else if (error == EPERM && is_bpf_memory_locked() && getrlimit(RLIMIT_MEMLOCK, &locked) == 0 &&
               locked.rlim_cur != RLIM_INFINITY) {
        text += "on this kernel it counts against the limit on locked memory, which is " +
                std::to_string(locked.rlim_cur >> 10U) +
                " KiB, even with CAP_IPC_LOCK: lift the limit with 'ulimit -l unlimited' (LimitMEMLOCK=infinity in a "
                "service)";
    } else {
        text +=
            "that takes Linux 5.10, the privilege CAP_BPF or CAP_SYS_ADMIN outside of any user namespace, and the "
            "system call bpf, which a container or a service may forbid";
    }
    return {Error::Kind::system, text};
}

}  // namespace

XdpDestination XdpDestination::of(protocol::wire::IpAddress ip, std::uint16_t port) {
    const auto& words = ip.words();
    return {.ip = {htonl(words[0]), htonl(words[1]), htonl(words[2]), htonl(words[3])}, .port = htons(port)};
}

XdpFilter::~XdpFilter() {
    if (link_) {
        bpf_link_detach(link_.get());  // closing it would wait for a child that has yet to exec
    }
}

Result<void> XdpFilter::load(std::uint32_t queues) {
    const LibbpfAsGuest guest;
    bpf_object_open_opts options;
    clear_bpf_options(options);
    std::string log(kVerifierLogBytes, '\0');
    options.kernel_log_buf = log.data();
    options.kernel_log_size = log.size();
#if LIBBPF_MAJOR_VERSION > 1 || LIBBPF_MINOR_VERSION >= 4
    options.bpf_token_path = "";  // it would open /sys/fs/bpf without close-on-exec
#endif
    const std::unique_ptr<bpf_object, decltype(&close_bpf_object)> object(
        bpf_object__open_mem(kBowlineXdpObject, kBowlineXdpObjectBytes, &options), close_bpf_object);
    if (!object) {
        return load_refusal(errno, log);
    }
    bpf_map* const destinations = bpf_object__find_map_by_name(object.get(), "destinations");
    bpf_map* const sockets = bpf_object__find_map_by_name(object.get(), "sockets");
    BOWLINE_CHECK(bpf_map__key_size(destinations) == sizeof(XdpDestination));
    if (bpf_map__set_max_entries(destinations, kDestinationsMax) != 0 ||
        bpf_map__set_max_entries(sockets, queues) != 0 || bpf_object__load(object.get()) != 0) {
        return load_refusal(errno, log);
    }
    // A forked child would keep libbpf's own descriptors.
    const auto copy = [](int fd) { return os::Descriptor(fcntl(fd, F_DUPFD_CLOEXEC, 0)); };
    destinations_ = copy(bpf_map__fd(destinations));
    sockets_ = copy(bpf_map__fd(sockets));
    program_ = copy(bpf_program__fd(bpf_object__find_program_by_name(object.get(), "bowline")));
    return destinations_ && sockets_ && program_ ? Result<void>() : load_refusal(errno, {});
}

bool XdpFilter::attach(int interface_index, bool is_generic) {
    bpf_link_create_opts options;
    clear_bpf_options(options);
    options.flags = is_generic ? XDP_FLAGS_SKB_MODE : XDP_FLAGS_DRV_MODE;
    link_ = os::Descriptor(std::max(bpf_link_create(program_.get(), interface_index, BPF_XDP, &options), -1));
    return static_cast<bool>(link_);
}

bool XdpFilter::is_attached() const {
    bpf_link_info info;
    std::memset(&info, 0, sizeof(info));
    std::uint32_t bytes = sizeof(info);
    return link_ && bpf_obj_get_info_by_fd(link_.get(), &info, &bytes) == 0 && info.xdp.ifindex != 0;
}

bool XdpFilter::set_socket(std::uint32_t queue, int socket) const {
    return bpf_map_update_elem(sockets_.get(), &queue, &socket, BPF_ANY) == 0;
}

bool XdpFilter::take(const Destinations& wanted) {
    std::erase_if(taken_, [&](const auto& taken) {
        return !wanted.contains(taken.first) && bpf_map_delete_elem(destinations_.get(), &taken.first) == 0;
    });
    bool has_all = true;
    for (const auto& [destination, vlan] : wanted) {
        if (const auto known = taken_.find(destination); known != taken_.end() && known->second == vlan) {
            continue;
        }
        if (bpf_map_update_elem(destinations_.get(), &destination, &vlan, BPF_ANY) == 0) {
            taken_[destination] = vlan;
        } else {
            has_all = false;
        }
    }
    return has_all;
}

}  // namespace bowline::dataplane::dpdk
