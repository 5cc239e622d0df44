#include "dataplane/dpdk/eal/eal.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>

#include <dlfcn.h>
#include <glob.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_hypervisor.h>
#include <rte_lcore.h>
#include <rte_log.h>
#include <rte_version.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/hugepage_info.hpp"
#include "dataplane/device/pci_device.hpp"
#include "dataplane/dpdk/cards/found_port.hpp"
#include "dataplane/dpdk/cards/port_io.hpp"
#include "dataplane/dpdk/dpdk_version.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "dataplane/dpdk/eal/driver_thread.hpp"
#include "dataplane/dpdk/eal/eal_reuse.hpp"
#include "dataplane/dpdk/eal/environment.hpp"
#include "dataplane/dpdk/eal/fork_guard.hpp"
#include "dataplane/dpdk/eal/library_calls.hpp"
#include "dataplane/dpdk/eal/slow_start.hpp"
#include "dataplane/dpdk/eal/telemetry_socket.hpp"
#include "os/cpus.hpp"
#include "os/limits.hpp"
#include "os/memory_limit.hpp"
#include "os/threads.hpp"
#include "protocol/check.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr std::uint32_t kDefaultMemoryMb = 256;     // without hugepages: address space, committed on demand
constexpr std::uint32_t kLeastHugeMemoryMb = 64;    // with hugepages: the useful minimum
constexpr std::chrono::seconds kStartTimeout{120};  // EAL clears its memory and probes the cards
constexpr const char* kMendHugepages = "reserve some with 'hugepage-setup --apply'";

struct Process {
    std::mutex mutex;
    std::atomic<bool> running = false;
    std::string failure;  // the error from DPDK's only start attempt
    EalInfo info;
    EalFootprint footprint;
    std::vector<std::string> arguments;  // EAL keeps pointers into them
    std::vector<char*> argv;
};

Process& this_process() {
    static Process* p = new Process;  // never destroyed: EAL's own threads may outlive static destruction
    return *p;
}

std::string cpus_allowed() {
    const std::string list = protocol::joined(os::allowed_cpus(), ",");
    return list.empty() ? "0" : list;
}

/// Ordinary pages or hugepages, and what to tell the user about it.
struct PageChoice {
    bool hugepages = false;
    std::string warning;
    std::string refusal;
};

std::string how_to_reserve(std::uint64_t bytes) {
    constexpr std::uint64_t kScriptsDefault = 256;
    const std::uint64_t pages = (bytes + hugepage_bytes_taken() + (2U << 20U) - 1) >> 21U;
    return pages <= kScriptsDefault
               ? kMendHugepages
               : "reserve more with 'hugepage-setup --apply --pages " + std::to_string(pages) + "'";
}

PageChoice choose_pages(const EalOptions& options) {
    if (options.hugepages == EalOptions::Hugepages::off) {
        return {};
    }
    const std::uint64_t needed = std::uint64_t{std::max(options.memory_mb, kLeastHugeMemoryMb)} << 20U;
    const std::uint64_t available = hugepage_bytes_available();
    std::string trouble;
    std::string remedy = how_to_reserve(needed);
    if (available < needed) {
        trouble = std::to_string(needed >> 20U) + " MB of hugepages are needed and " +
                  std::to_string(available >> 20U) + " MB are free";
    } else if (const std::string shortage = os::file_size_shortage(needed); !shortage.empty()) {
        return {.hugepages = false,
                .warning = "running without hugepages: " + shortage,
                .refusal = options.hugepages == EalOptions::Hugepages::on ? "hugepages: " + shortage : ""};
    } else {
        std::string why_not;
        if (can_get_hugepages(needed, why_not)) {
            return {.hugepages = true, .warning = {}, .refusal = {}};
        }
        trouble = "hugepages are free, but unavailable to this process (" + why_not + ")";
        if (why_not.contains("hugetlb limit")) {
            remedy = "raise that limit";
        } else if (why_not.contains("get_mempolicy")) {
            remedy = "allow that call";
        }
    }
    if (options.hugepages == EalOptions::Hugepages::on) {
        return {
            .hugepages = false, .warning = {}, .refusal = trouble + ": " + remedy + ", or use hugepages = \"auto\""};
    }
    return {.hugepages = false,
            .warning = "running without hugepages: " + trouble +
                       ". This adds a few tenths of a microsecond per round trip, lowers "
                       "throughput under load, and rules out PCI devices without an IOMMU; " +
                       remedy,
            .refusal = {}};
}

/// A run directory that this user can create. EAL needs one even if it writes nothing there, and its default under /tmp
/// belongs to the first user to create it.
class RuntimeDirectory {
public:
    /// `stays`: keep the directory where DPDK's tools expect it, so that others can find its contents.
    explicit RuntimeDirectory(bool stays) {
        if (stays || geteuid() == 0 || std::getenv("XDG_RUNTIME_DIR") != nullptr) {
            return;
        }
        std::error_code ignored;
        std::string path = (std::filesystem::temp_directory_path(ignored) / "bowline-XXXXXX").string();
        if (mkdtemp(path.data()) != nullptr) {
            path_ = path;
            set_libraries_runtime_folder(&path_);
        }
    }
    ~RuntimeDirectory() {
        if (!path_.empty()) {
            set_libraries_runtime_folder(nullptr);
            std::error_code ignored;
            std::filesystem::remove_all(path_, ignored);
        }
    }
    RuntimeDirectory(const RuntimeDirectory&) = delete;
    RuntimeDirectory& operator=(const RuntimeDirectory&) = delete;

private:
    std::string path_;
};

std::string shell_line(const std::vector<std::string>& arguments) {
    std::string line;
    for (const std::string& argument : arguments) {
        const bool plain = argument.find_first_of(" \t'\"\\$`(){}[]*?;&|<>") == std::string::npos;
        line += (line.empty() ? "" : " ") + (plain ? argument : "'" + argument + "'");
    }
    return line;
}

/// Derives the cause and a suggested fix from the captured log.
std::string mend(const std::string& log, int error, bool hugepages) {
    const auto said = [&log](const char* text) { return log.contains(text); };
    if (error == EMFILE || said("Too many open files")) {
        return "not enough file descriptors: raise the limit (ulimit -n)";
    }
    if (hugepages && (error == ENOMEM || said("hugepage") || said("Cannot allocate memory"))) {
        return std::string("not enough hugepages: ") + kMendHugepages + ", or use hugepages = \"off\"";
    }
    if (error == ENOMEM || said("Cannot allocate memory")) {
        return std::string("not enough memory: lower memory, or ") + os::kRaiseMemoryLimit;
    }
    if (error == EACCES || error == EPERM || said("Permission denied")) {
        return "a privilege is missing: run as root, or give this user access to what the log names; the devices udp "
               "and host need no privilege";
    }
    return "see the preceding DPDK messages";
}

std::uint32_t memory_mb_of(const EalOptions& options, bool use_hugepages) {
    const std::uint32_t asked_for = options.memory_mb_on(use_hugepages);
    return asked_for != 0 || use_hugepages ? asked_for : kDefaultMemoryMb;
}

/// Avoids wasting EAL's only start attempt on a mapping that the kernel refuses.
Result<void> check_address_space(std::uint32_t memory_mb) {
    const std::size_t bytes = std::size_t{memory_mb} << 20U;
    // In steps, so that it is not filled after mlockall().
    void* const room = mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    int error = errno;
    if (room != MAP_FAILED) {
        munlock(room, bytes);
        error = mprotect(room, bytes, PROT_READ | PROT_WRITE) == 0 ? 0 : errno;
        munmap(room, bytes);
    }
    if (error != 0) {
        return Error{Error::Kind::system, "memory: cannot reserve " + std::to_string(memory_mb) + " MB for DPDK (" +
                                              std::strerror(error) + "): lower it, or " + os::kRaiseMemoryLimit};
    }
    return {};
}

/// Redirects DPDK's calls of the C library, unless the user has turned that off or DPDK is linked statically. Returns
/// whether they are redirected.
Result<bool> install_hooks(std::vector<std::string>& warnings) {
    const char* const variable = std::getenv("BOWLINE_DPDK_HOOKS");
    const std::string_view setting = variable != nullptr && *variable != '\0' ? variable : "on";
    const bool is_off = protocol::same_word(setting, "off");
    if (!is_off && !protocol::same_word(setting, "on")) {
        return Error{Error::Kind::configuration, "environment variable BOWLINE_DPDK_HOOKS: expected on or off"};
    }
    Dl_info eal{};
    if (is_off || dladdr(rte_version(), &eal) == 0 || std::strstr(eal.dli_fname, "librte_eal") == nullptr) {
        return false;
    }
    const bool is_done = redirect_dpdk_calls();
    if (!is_done) {
        warnings.emplace_back(
            "child processes may inherit some of DPDK's descriptors: allow mprotect() in this "
            "process's sandbox, or accept that with BOWLINE_DPDK_HOOKS=off");
    }
    return is_done;
}

/// Calls rte_eal_init(), and undoes the changes to the process that no hook has prevented.
std::optional<int> init_and_restore(Process& p, bool has_hooks) {
    // The Mellanox drivers set these while they are being loaded. libibverbs reads them whenever it opens a card.
    const ExpectedVariables variables{"RDMAV_HUGEPAGES_SAFE=1", "MLX4_DEVICE_FATAL_CLEANUP=1",
                                      "MLX5_DEVICE_FATAL_CLEANUP=1"};
    const bool has_cards = std::ranges::count(p.arguments, "--no-pci") == 0;
    rlimit descriptors{};
    getrlimit(RLIMIT_NOFILE, &descriptors);
    const bool has_failed = rte_eal_init(static_cast<int>(p.arguments.size()), p.argv.data()) < 0;
    has_cards ? variables.remove_unused() : variables.remove_all();
    if (!has_hooks) {
        set_close_on_exec({});
        setrlimit(RLIMIT_NOFILE, &descriptors);
    }
    return has_failed ? std::optional(rte_errno) : std::nullopt;
}

/// DPDK's error number, or nothing if it has started. rte_eal_init() pins its caller, makes it an lcore and may hang in
/// a card's driver, so it does not run on the application's thread.
Result<std::optional<int>> initialize(Process& p, bool has_hooks) {
    const auto error = std::make_shared<std::optional<int>>();
    const auto start = [&p, error, has_hooks] { *error = init_and_restore(p, has_hooks); };
    DriverThread thread;
    BOWLINE_TRY(run_start_step(thread, start, "DPDK and its drivers", kStartTimeout,
                               std::ranges::count(p.arguments, "--no-pci") == 0));
    return *error;
}

/// On Hyper-V this driver starts unasked, and takes every NetVSC interface that has no route, with its virtual
/// function. Naming it where it is not installed would keep DPDK from starting.
bool netvsc_would_intrude() {
    glob_t found{};
    const bool would = rte_hypervisor_get() == RTE_HYPERVISOR_HYPERV &&
                       glob(RTE_EAL_PMD_PATH "/librte_net_vdev_netvsc.so*", 0, nullptr, &found) == 0;
    globfree(&found);
    return would;
}

/// DPDK would take its memory from the NUMA node of the first CPU. Returns the megabytes for each node that put it
/// beside the first card, such as "0,256". Empty if there is no choice, or that node has too few huge pages.
std::string memory_near(std::span<const DeviceSpec> devices, std::uint32_t memory_mb) {
    if (devices.empty() || devices.front().kind != DeviceKind::pci) {
        return {};
    }
    const PciDevice card = PciDevice::read(devices.front().target);
    if (card.numa_node < 0 || card.node_huge_bytes >> 20U < memory_mb) {
        return {};
    }
    std::string by_node;
    for (int node = 0; node < card.numa_node; ++node) {
        by_node += "0,";
    }
    return by_node + std::to_string(memory_mb);
}

unsigned dpdk_level(EalOptions::LogLevel level) {
    switch (level) {
        case EalOptions::LogLevel::error:
            return RTE_LOG_ERR;
        case EalOptions::LogLevel::warning:
            return RTE_LOG_WARNING;
        case EalOptions::LogLevel::info:
            return RTE_LOG_INFO;
        case EalOptions::LogLevel::debug:
            return RTE_LOG_DEBUG;
    }
    return RTE_LOG_WARNING;
}

}  // namespace

std::vector<std::string> eal_arguments(const EalOptions& options, std::span<const DeviceSpec> devices,
                                       bool use_hugepages) {
    std::vector<DeviceSpec> ports;
    for (const DeviceSpec& device : devices) {
        ports.insert(ports.end(), device.ports().begin(), device.ports().end());
    }
    std::vector<std::string> args{"bowline"};  // argv[0], which EAL skips
    const bool any_mac = std::ranges::any_of(ports, [](const DeviceSpec& d) { return d.kind == DeviceKind::mac; });
    const bool any_pci = std::ranges::any_of(ports, &DeviceSpec::on_pci);
    args.push_back("--lcores=0@(" + (options.cpu >= 0 ? std::to_string(options.cpu) : cpus_allowed()) + ")");
    // Never leave files behind. EAL supports --in-memory only with hugepages; without them it creates only the shared
    // configuration.
    args.emplace_back(use_hugepages ? "--in-memory" : "--no-shconf");
    if (options.telemetry && !options.file_prefix.empty()) {
        args.push_back("--file-prefix=" + options.file_prefix);
    }
    if (!options.telemetry) {
        args.emplace_back("--no-telemetry");
    }
    if (const std::uint32_t memory_mb = memory_mb_of(options, use_hugepages); memory_mb != 0) {
        const std::string by_node = use_hugepages ? memory_near(ports, memory_mb) : "";
        args.insert(args.end(),
                    {by_node.empty() ? "-m" : "--socket-mem", by_node.empty() ? std::to_string(memory_mb) : by_node});
    }
    if (use_hugepages) {
        // A memif shares its memory with the peer as a single file (required by zero-copy=yes).
        args.emplace_back("--single-file-segments");
        // The pages need no mount of hugetlbfs. EAL would still lock one that it finds, fail if it may not, and delete
        // others' files there. It finds none in this directory. Newer versions take the option only once.
        if (std::ranges::none_of(options.extra_args, [](const auto& it) { return it.starts_with("--huge-dir"); })) {
            args.emplace_back("--huge-dir=/");
        }
    } else {
        args.emplace_back("--no-huge");
    }
    if (!any_pci) {
        args.insert(args.end(), {"--no-pci", "--iova-mode=va"});
    } else if (!any_mac) {
        for (const DeviceSpec& device : ports) {
            if (device.kind == DeviceKind::pci) {
                args.insert(args.end(), {"-a", device.vdev(0, {})});
            }
        }
    }
    if (netvsc_would_intrude()) {
        args.emplace_back("--vdev=net_vdev_netvsc_off,ignore=1");
    }
    args.insert(args.end(), options.extra_args.begin(), options.extra_args.end());
    return args;
}

Result<EalInfo> start_eal(const EalOptions& options, std::span<const DeviceSpec> devices) {
    Process& p = this_process();
    const std::lock_guard lock(p.mutex);
    if (p.running) {
        BOWLINE_TRY(check_reuse(p.footprint, options, devices, hugepage_bytes_available()));
        set_dpdk_log_level(dpdk_level(options.log_level));
        return p.info;
    }
    if (!p.failure.empty()) {
        return Error{
            Error::Kind::system,
            "DPDK can start only once per process, and failed: restart the process. The error was: " + p.failure};
    }
    for (const DeviceSpec& device : devices) {
        // Fail with our own message before using up DPDK's only start attempt.
        BOWLINE_TRY(check_device(device, 0));
    }
    // The caller of rte_eal_init(), the interrupt thread and telemetry's two.
    os::require_threads(options.telemetry ? 4 : 2);
    std::optional<HugepageTurn> turn;  // held until EAL has taken the pages counted here
    if (options.hugepages != EalOptions::Hugepages::off) {
        turn.emplace();
    }
    PageChoice pages = choose_pages(options);
    if (!pages.refusal.empty()) {
        return Error{Error::Kind::system, pages.refusal};
    }
    const std::uint32_t memory_mb = memory_mb_of(options, pages.hugepages);
    BOWLINE_TRY(pages.hugepages ? Result<void>() : check_address_space(memory_mb));
    p.arguments = eal_arguments(options, devices, pages.hugepages);
    p.argv.clear();
    for (std::string& argument : p.arguments) {
        p.argv.push_back(argument.data());
    }
    p.argv.push_back(nullptr);
    p.info = EalInfo{.hugepages = pages.hugepages, .line = shell_line(p.arguments), .warnings = {}};
    if (!pages.warning.empty()) {
        p.info.warnings.push_back(std::move(pages.warning));
    }

    const Result<bool> has_hooks = install_hooks(p.info.warnings);
    BOWLINE_TRY(has_hooks);
    install_dpdk_log();
    std::optional<int> error;
    std::string log;
    {
        const RuntimeDirectory directory(options.telemetry);
        const TelemetrySocketKeeper keeper;
        const DpdkLogCapture capture;
        const Result<std::optional<int>> ended = initialize(p, *has_hooks);
        if (!ended) {
            p.failure = ended.error().message;
            return Error{Error::Kind::system, "DPDK did not start: " + p.failure};
        }
        error = *ended;
        log = DpdkLogCapture::text();
    }
    if (error) {
        p.failure = (log.empty() ? std::strerror(*error) : log) + ": " + mend(log, *error, pages.hugepages) + " [" +
                    p.info.line + "]";
        return Error{Error::Kind::system, "DPDK did not start: " + p.failure};
    }
    set_dpdk_log_level(dpdk_level(options.log_level));
    keep_probe_log(log);
    p.footprint = {.hugepages = pages.hugepages,
                   .memory_mb = memory_mb,
                   .telemetry = options.telemetry,
                   .file_prefix = options.file_prefix,
                   .pci = std::ranges::any_of(devices, &DeviceSpec::needs_pci)};
    // Never call rte_eal_cleanup(): it leaves DPDK's interrupt thread running and unmaps memory that the thread uses.
    p.running = true;
    return p.info;
}

bool eal_running() { return this_process().running; }

std::optional<EalFootprint> eal_footprint() {
    return eal_running() ? std::optional(this_process().footprint) : std::nullopt;
}

std::string dpdk_version_built() { return version::built(); }

std::string dpdk_version_found() {
    const std::string text = rte_version();  // "DPDK 22.11.11"
    return text.substr(text.find(' ') + 1);
}

WorkerThread::WorkerThread() {
    if (!eal_running()) {
        return;
    }
    allow_port_io();
    if (rte_lcore_id() == LCORE_ID_ANY) {
        const DpdkLogCapture capture;
        registered_ = rte_thread_register() == 0;
    }
    cached_ = rte_lcore_id() != LCORE_ID_ANY;
}

WorkerThread::~WorkerThread() {
    if (registered_) {
        rte_thread_unregister();
    }
}

}  // namespace bowline::dataplane::dpdk
