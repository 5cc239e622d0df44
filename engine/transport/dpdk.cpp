// The engine on DPDK.
#include <atomic>
#include <optional>
#include <utility>

#include <unistd.h>

#include "dataplane/dpdk/device.hpp"
#include "dataplane/dpdk/dpdk_port.hpp"
#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/dpdk/eal/eal_reuse.hpp"
#include "dataplane/dpdk/eal/fork_guard.hpp"
#include "dataplane/dpdk/eal/telemetry.hpp"
#include "engine/errors.hpp"
#include "engine/transport/dpdk_options.hpp"
#include "engine/transport/dpdk_workers.hpp"
#include "engine/transport/driver.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

std::shared_ptr<void> serve_telemetry(std::vector<dataplane::TelemetryCommand> commands) {
    return std::make_shared<dataplane::dpdk::Telemetry>(std::move(commands));
}

namespace driver {
namespace {

namespace dpdk = dataplane::dpdk;

std::atomic<bool> is_leased{false};
std::atomic<pid_t> started_by{0};

Error leased_error() {
    return {Error::Kind::misuse,
            "this process has an engine already that uses DPDK, and can have one of those at a time. Stop that one "
            "first, run the second node in a process of its own, or give it the device 'udp' or 'host'"};
}

/// DPDK's state is process-wide, so it serves one engine at a time.
struct Lease {
    Lease() = default;
    ~Lease() {
        fork_guard.reset();
        if (is_ours) {
            is_leased.store(false, std::memory_order_release);
        }
    }
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    const bool is_ours = !is_leased.exchange(true, std::memory_order_acq_rel);
    bool has_hugepages = false;
    std::optional<dpdk::ForkGuard> fork_guard;
};

Result<std::shared_ptr<Lease>> start(const dpdk::EalOptions& options, const dataplane::DeviceSpec& spec,
                                     const control::LogSink& log) {
    auto lease = std::make_shared<Lease>();
    if (!lease->is_ours) {
        return leased_error();
    }
    lease->fork_guard.emplace(spec);
    const Result<dpdk::EalInfo> eal = dpdk::start_eal(options, {&spec, 1});
    BOWLINE_TRY(eal);
    started_by = getpid();
    for (const std::string& warning : eal->warnings) {
        log(control::LogLevel::warning, warning);
    }
    log(control::LogLevel::info, "EAL: " + eal->line);
    lease->has_hugepages = eal->hugepages;
    return lease;
}

std::string describe(const Config& config, const dpdk::Device& transport, bool hugepages, bool checksums) {
    const dpdk::DeviceInfo& info = transport.info();
    std::string text = info.description + (hugepages ? ", hugepages, " : ", no hugepages, ");
    text += config.workers > 1 ? std::to_string(config.workers) + " workers, " : "";
    text += "UDP checksums ";
    text += !checksums ? "skipped" : info.tx_checksum_offload ? "by the device" : "in software";
    text += info.rx_timestamps ? ", timestamps by the device" : "";
    text += info.shared_interface.empty() ? "" : ", shared with " + info.shared_interface;
    return text + (info.arguments.empty() ? "" : ", driver arguments " + protocol::printable(info.arguments));
}

}  // namespace

Result<void> check_is_free(const Config& /*config*/) {
    if (const pid_t starter = started_by; starter != 0 && starter != getpid()) {
        return Error{Error::Kind::misuse,
                     "this process was forked from one that had started an engine, and DPDK does not survive fork(): "
                     "fork before the first engine starts, or exec (in Python, use the \"spawn\" start method)"};
    }
    return is_leased.load(std::memory_order_acquire) ? Result<void>(leased_error()) : Result<void>();
}

Result<std::shared_ptr<void>> start_without_device(const Config& config, const control::LogSink& log) {
    constexpr std::uint32_t kMemoryMb = 64;  // it holds no packets
    dpdk::EalOptions options = eal_options(config, {});
    options.hugepages = dpdk::EalOptions::Hugepages::off;
    options.memory_mb = config.memory_mb != 0 ? config.memory_mb : kMemoryMb;
    Result<std::shared_ptr<Lease>> lease = start(options, {}, log);
    return lease ? Result<std::shared_ptr<void>>(std::shared_ptr<void>(*lease)) : lease.error();
}

Result<OpenedTransport> open(const Config& config, const dataplane::DeviceSpec& spec, const Sizing& sizing,
                             const control::LogSink& log) {
    const Result<std::shared_ptr<Lease>> lease = start(eal_options(config, sizing), spec, log);
    BOWLINE_TRY(lease);
    auto transport = dpdk::Device::open(spec, device_options(config, sizing));
    BOWLINE_TRY(transport);
    dpdk::Device& device = **transport;
    OpenedTransport opened;
    opened.lease = *lease;
    opened.payload_capacity = dpdk::DpdkPort(device).payload_capacity();
    opened.needs_checksums = config.integrity == Config::Integrity::auto_
                                 ? !spec.shares_memory()
                                 : config.integrity == Config::Integrity::always;
    opened.description = describe(config, **transport, (*lease)->has_hugepages, opened.needs_checksums);
    opened.transport = *std::move(transport);
    opened.make_workers = [&device](const WorkerSetup& setup) { return make_dpdk_workers(setup, device); };
    return opened;
}

std::optional<Memory> running_memory() {
    const std::optional<dpdk::EalFootprint> running = dpdk::eal_footprint();
    return running ? std::optional(Memory{running->hugepages, running->memory_mb}) : std::nullopt;
}

void route_log(const control::LogSink& sink) {
    using Level = dpdk::DpdkLogLevel;
    dpdk::set_dpdk_log_writer([sink](Level level, std::string_view line) {
        sink(level == Level::error     ? control::LogLevel::error
             : level == Level::warning ? control::LogLevel::warning
             : level == Level::info    ? control::LogLevel::info
                                       : control::LogLevel::debug,
             std::string(line));
    });
}

}  // namespace driver

}  // namespace bowline::engine
