#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "tools/cli/options.hpp"

namespace bowline::tools {

/// Rereads the configuration on a thread of its own, so that a slow disk or a long file does not hold up polling.
/// Create it before the polling thread is pinned, or the two share a CPU. One thread calls it.
class ConfigReader {
public:
    /// `options` outlives the reader.
    explicit ConfigReader(const CommonOptions& options);

    /// Requests that arrive during a read lead to one more read.
    void request();
    /// The latest result, once. One load while there is none.
    [[nodiscard]] std::optional<Result<Config>> take();

private:
    void serve(const std::stop_token& stop);

    const CommonOptions& options_;
    std::mutex mutex_;
    std::condition_variable_any wake_;
    bool requested_ = false;
    std::optional<Result<Config>> result_;
    std::atomic<bool> ready_{false};
    std::jthread thread_;  ///< last: it ends before what it uses
};

}  // namespace bowline::tools
