#pragma once

#include <atomic>
#include <memory>

#include "bowline/config.hpp"
#include "engine/api/batch.hpp"
#include "engine/api/batch_pace.hpp"
#include "engine/api/ownership.hpp"
#include "engine/api/send_detour.hpp"
#include "engine/api/sender.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/poller.hpp"
#include "engine/waiting/waiter.hpp"

namespace bowline::detail {

/// What belongs to the thread that has started an engine. It outlives the stop, so that handles stay safe to use.
struct Owner {
    explicit Owner(const Config& config)
        : expires(config.expire_after_ns > 0),
          holds_after_report(config.on_undelivered == Config::OnUndelivered::hold),
          needs_slow_polls(config.arrival_times == Config::ArrivalTimes::on) {}

    [[nodiscard]] bool is_caller() const { return thread == thread_token(); }
    /// Polls need nothing but the worker.
    [[nodiscard]] bool polls_plainly() const { return plain_thread.load(std::memory_order_relaxed) == thread_token(); }
    /// There is waiting, a Sender, a kept answer or a stop. Any thread.
    void end_plain_polls() {
        needs_full_polls.store(true, std::memory_order_relaxed);
        plain_thread.store(nullptr, std::memory_order_relaxed);
    }
    void add_topics_to_polls() { plain_thread.store(nullptr, std::memory_order_relaxed); }

    /// `thread`, for other threads that may run while the owner ends.
    [[nodiscard]] std::atomic_ref<const void*> shared_thread() { return std::atomic_ref(thread); }

    /// Changes only when that thread ends. As an atomic, it would cost each message of a topic an instruction.
    const void* thread = thread_token();
    const bool expires;
    const bool holds_after_report;
    /// Polls note their time for Message::arrival_time(), or a stop has had no handler. One test serves for both.
    bool needs_slow_polls;
    /// Polls need more than the worker and the topics.
    std::atomic<bool> needs_full_polls{expires || needs_slow_polls};
    /// `thread` or nullptr, so that a poll's thread check also tests for all that polls_plainly() excludes.
    std::atomic<const void*> plain_thread{expires || needs_slow_polls ? nullptr : thread};
    SendDetour sends{expires || holds_after_report};
    engine::Poller* poller = nullptr;  ///< until the engine has stopped
    Batch batch;
    BatchPace pace;
    const std::shared_ptr<engine::Alarm> alarm = std::make_shared<engine::Alarm>();  ///< any thread may ring
    std::unique_ptr<engine::Waiter> waiter;                                          ///< once the thread has waited
    Senders senders;
};

}  // namespace bowline::detail
