#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace bowline::dataplane::dpdk {

/// Intercepts DPDK's log: messages up to the log level (RTE_LOG_*) go to standard error, and routine ones are dropped.
/// Thread: any, once, before EAL starts.
void install_dpdk_log();

/// Sets the highest level that reaches standard error (RTE_LOG_*).
void set_dpdk_log_level(unsigned level);

enum class DpdkLogLevel : std::uint8_t { error, warning, info, debug };

/// Called for each line, without its newline, from any DPDK thread, one call at a time. Must not call into DPDK.
using DpdkLogWriter = std::function<void(DpdkLogLevel, std::string_view)>;

/// Sets the writer for log lines. Without one, they go to standard error unchanged. Any thread.
void set_dpdk_log_writer(DpdkLogWriter writer);

/// Writes a warning of ours, even during a capture. Any thread.
void warn_in_dpdk_log(const std::string& line);

/// While an instance exists, DPDK's log lines are buffered instead of printed: they explain a failure but are otherwise
/// noise.
class DpdkLogCapture {
public:
    DpdkLogCapture();
    ~DpdkLogCapture();
    DpdkLogCapture(const DpdkLogCapture&) = delete;
    DpdkLogCapture& operator=(const DpdkLogCapture&) = delete;

    /// The captured lines joined by "; "; only the last ones if there are many.
    [[nodiscard]] static std::string text();
};

}  // namespace bowline::dataplane::dpdk
