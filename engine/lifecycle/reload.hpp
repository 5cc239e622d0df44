#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/operate/reloaded.hpp"

namespace bowline::detail {

struct EngineState;

/// What reloads share. Any thread may reload, so that an operator does not depend on the program's polls.
struct Reloading {
    explicit Reloading(const Config& config)
        : given(config.origin != nullptr ? std::make_unique<Config>(config) : nullptr) {}

    /// Held throughout a reload. It guards these members, the engine's secrets, and the keys that a reload changes.
    std::mutex mutex;
    std::unique_ptr<Config> given;                 ///< the program's latest word; nullptr if it has named no file
    std::optional<Result<engine::Reloaded>> news;  ///< of the latest `ctl reload`
    std::atomic<bool> has_news{false};
};

/// `ctl reload`: Engine::reload_file(), and a line in the log. Any thread.
Result<engine::Reloaded> reload_for_operator(EngineState& engine);

}  // namespace bowline::detail
