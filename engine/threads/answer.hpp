#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "bowline/result.hpp"
#include "engine/observe/report.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// Carries the reply to one request from the control thread to the waiting thread.
class Answer {
public:
    /// Control thread, once.
    void give(Result<Report> report) {
        {
            const std::lock_guard lock(mutex_);
            report_ = std::move(report);
        }
        given_.notify_one();
    }

    /// Requester, once. Returns the reply, or nullopt after `patience`; a late reply is discarded.
    std::optional<Result<Report>> wait(protocol::Duration patience) {
        std::unique_lock lock(mutex_);
        if (!given_.wait_for(lock, std::chrono::nanoseconds(patience.ns()), [this] { return report_.has_value(); })) {
            abandoned_ = true;
            return std::nullopt;
        }
        return std::move(report_);
    }
    /// Control thread: true if the requester has stopped waiting.
    [[nodiscard]] bool abandoned() const {
        const std::lock_guard lock(mutex_);
        return abandoned_;
    }

private:
    mutable std::mutex mutex_;
    std::condition_variable given_;
    std::optional<Result<Report>> report_;
    bool abandoned_ = false;
};

}  // namespace bowline::engine
