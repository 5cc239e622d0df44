#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "control/controller.hpp"
#include "engine/observe/progress_watchdog.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/channels.hpp"
#include "engine/threads/control_inbox.hpp"
#include "engine/threads/joined_groups.hpp"

namespace bowline::engine {

class RequestSender;

/// What the control thread shares with the others.
struct ControlShared {
    ControlShared(Channels& channels, control::View first_view)
        : watchdog(channels.activity), view(std::move(first_view)) {}

    /// Control thread. Does nothing in dedicated mode.
    void wake_worker() const {
        if (worker_alarm != nullptr) {
            worker_waits->store(true, std::memory_order_relaxed);
            worker_alarm->ring();
        }
    }
    /// Control thread: call before the reply and the worker commands, so that a view is readable by the time it is
    /// announced.
    void publish(const control::View& latest) {
        if (view.id != latest.id) {
            const std::lock_guard lock(mutex);
            view = latest;
        }
    }

    // — set before the thread starts —
    bool polls_notices = false;
    Alarm* worker_alarm = nullptr;
    std::atomic<bool>* worker_waits = nullptr;

    ControlInbox inbox;
    JoinedGroups groups;
    ProgressWatchdog watchdog;
    std::atomic<RequestSender*> request_sender{nullptr};
    std::atomic<bool> stop_asked{false};
    std::atomic<bool> farewell_said{false};
    mutable std::mutex mutex;  ///< for the next two
    control::View view;
    std::string device_trouble;
};

}  // namespace bowline::engine
