#pragma once

#include <chrono>
#include <future>
#include <string>
#include <thread>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"

namespace bowline::tools {

/// Warns once of the peers that have never come up: a few seconds after the start, or when the command ends if that is
/// sooner. It has a thread of its own, so that no command's loop has to watch the time.
///
/// Thread: the engine's owner. The engine outlives this object and is not moved, but may be stopped.
class AbsenceWarning {
public:
    /// `only`: the one peer that the command works with, or empty.
    AbsenceWarning(Engine& engine, const Config& config, std::string only);
    ~AbsenceWarning() { end(true); }
    AbsenceWarning(const AbsenceWarning&) = delete;
    AbsenceWarning& operator=(const AbsenceWarning&) = delete;

    /// For a command whose own error explains the absence.
    void cancel() { end(false); }

private:
    void end(bool warns);
    void warn() const;

    const Engine& engine_;
    const std::string only_;
    const std::string advice_;
    const bool expects_company_;
    const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
    std::promise<bool> warns_at_end_;
    std::thread thread_;
};

}  // namespace bowline::tools
