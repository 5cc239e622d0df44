#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/transport.hpp"

namespace bowline::dataplane::dpdk {

/// How DPDK's environment (EAL) is started.
struct EalOptions {
    enum class Hugepages : std::uint8_t {
        automatic,  ///< if enough are free and mappable; otherwise ordinary pages and one warning
        on,         ///< or fail
        off,
    };
    enum class LogLevel : std::uint8_t { error, warning, info, debug };

    Hugepages hugepages = Hugepages::automatic;
    std::uint32_t memory_mb = 0;             ///< DPDK's memory; 0: on demand with hugepages, 256 without
    std::uint32_t ordinary_memory_mb = 0;    ///< used without hugepages, where packets need more; 0: memory_mb
    int cpu = -1;                            ///< CPU of EAL's main lcore, which we do not use; -1: any allowed CPU
    bool telemetry = false;                  ///< DPDK's telemetry socket, in the run directory
    std::string file_prefix;                 ///< with telemetry: names the run directory
    std::vector<std::string> extra_args;     ///< appended verbatim to EAL's arguments
    LogLevel log_level = LogLevel::warning;  ///< for DPDK's log on standard error, after start-up

    /// The memory to request for the page type in use.
    [[nodiscard]] std::uint32_t memory_mb_on(bool hugepages_used) const {
        return hugepages_used || ordinary_memory_mb == 0 ? memory_mb : ordinary_memory_mb;
    }
};

/// The result of start_eal().
struct EalInfo {
    bool hugepages = false;
    std::string line;                   ///< the effective arguments, shell-quoted
    std::vector<std::string> warnings;  ///< for the user, once each: fallbacks and their cost
};

/// Builds EAL's arguments, program name first, without starting anything. `use_hugepages` is the resolved value of
/// `automatic`.
std::vector<std::string> eal_arguments(const EalOptions& options, std::span<const DeviceSpec> devices,
                                       bool use_hugepages);

/// Starts EAL for these devices; each is then opened by Device::open().
///
/// DPDK starts once per process and runs until exit, which frees its memory; it leaves no files. Later calls check that
/// the running instance suits the caller (check_reuse) and return the first call's result. Thread: any; its CPU
/// affinity is unchanged. The first call blocks for tens of milliseconds. An error includes DPDK's log. Throws as
/// os::start_thread() does, which leaves DPDK untouched.
Result<EalInfo> start_eal(const EalOptions& options, std::span<const DeviceSpec> devices);

[[nodiscard]] bool eal_running();

/// The DPDK version (e.g. "22.11.11") of the build's headers and of the loaded library. Any thread.
[[nodiscard]] std::string dpdk_version_built();
[[nodiscard]] std::string dpdk_version_found();

/// Registers the calling thread with DPDK for the object's lifetime. An unregistered thread has no pool cache, so every
/// allocation or free, including the driver's, hits the pool's shared ring. The worker's thread creates one first; this
/// is harmless on an EAL thread or one that is already registered. Create and destroy on the same thread.
class WorkerThread final : public PortThread {
public:
    WorkerThread();
    ~WorkerThread() override;
    WorkerThread(const WorkerThread&) = delete;
    WorkerThread& operator=(const WorkerThread&) = delete;

    /// False when DPDK had no free slot: everything still works, but more slowly.
    [[nodiscard]] bool cached() const { return cached_; }

private:
    bool cached_ = false;
    bool registered_ = false;
};

}  // namespace bowline::dataplane::dpdk
