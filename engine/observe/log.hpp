#pragma once

#include <memory>

#include "bowline/config.hpp"
#include "control/log.hpp"

namespace spdlog {
class logger;
}

namespace bowline::engine {

/// Creates the engine's logger on standard error or `on_log`, from `log_level` and `log_format`. DPDK's log goes there
/// too. Any thread may log; the workers never do.
std::shared_ptr<spdlog::logger> make_logger(const Config& config);

/// Reconfigures a logger in use, effective from the next line. For DPDK's log only the format changes. Any thread.
void configure_logger(spdlog::logger& logger, const Config& config);

/// After this, `on_log` is never called again, although DPDK lives on and may log.
void end_log_callback(spdlog::logger& logger);

/// For the control thread.
control::LogSink make_log_sink(std::shared_ptr<spdlog::logger> logger);

}  // namespace bowline::engine
