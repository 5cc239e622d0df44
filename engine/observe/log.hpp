#pragma once

#include <memory>

#include "bowline/config.hpp"
#include "control/log.hpp"

namespace spdlog {
class logger;
}

namespace bowline::engine {

/// Creates the engine's logger on standard error or `on_log`, from `log_level` and `log_format`.
/// Any thread may log; the workers never do.
std::shared_ptr<spdlog::logger> make_logger(const Config& config);

/// Reconfigures a logger in use, effective from the next line. Any thread.
void configure_logger(spdlog::logger& logger, const Config& config);

/// After this, `on_log` is never called again, although DPDK lives on and may log.
void end_log_callback(spdlog::logger& logger);

/// For DPDK's lines: to the same place and in the same format, whatever the level.
control::LogSink make_driver_log_sink(const spdlog::logger& logger, const Config& config);

/// For the control thread.
control::LogSink make_log_sink(std::shared_ptr<spdlog::logger> logger);

}  // namespace bowline::engine
