#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

#include "bowline/config.hpp"
#include "engine/api/batch.hpp"
#include "engine/api/batch_pace.hpp"
#include "engine/api/discarded_events.hpp"
#include "engine/api/ownership.hpp"
#include "engine/api/send_detour.hpp"
#include "engine/api/sender.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/poller.hpp"
#include "engine/waiting/waiter.hpp"

namespace bowline::engine {
class TopicsPoller;
}

namespace bowline::detail {

/// What belongs to the thread that has started an engine. It outlives the stop, so that handles stay safe to use.
struct Owner {
    Owner(EngineState* its_engine, const Config& config)
        : expires(config.expire_after_ns > 0),
          holds_after_report(config.on_undelivered == Config::OnUndelivered::hold),
          state(its_engine) {
        batch.reasons.set(polling::Reason::unpolled);
        if (expires) {
            batch.reasons.set(polling::Reason::expiry);
        }
        if (config.arrival_times == Config::ArrivalTimes::on) {
            batch.reasons.set(polling::Reason::arrival_times);
        }
    }
    /// For a DryRun, whose polls have at most `most` items.
    Owner(EngineState* its_engine, std::size_t most) : batch(most), state(its_engine) {}

    [[nodiscard]] bool is_caller() const { return thread == thread_token(); }
    /// `thread`, for other threads that may run while the owner ends.
    [[nodiscard]] std::atomic_ref<const void*> shared_thread() { return std::atomic_ref(thread); }

    /// Changes only when that thread ends. As an atomic, it would cost each message of a topic an instruction.
    const void* thread = thread_token();
    const bool expires = false;
    const bool holds_after_report = false;
    SendDetour sends{expires || holds_after_report};
    engine::Poller* poller = nullptr;        ///< until the engine has stopped
    engine::TopicsPoller* topics = nullptr;  ///< with Reason::topics
    Batch batch;
    BatchPace pace;
    const std::shared_ptr<engine::Alarm> alarm = std::make_shared<engine::Alarm>();  ///< any thread may ring
    std::unique_ptr<engine::Waiter> waiter;                                          ///< once the thread has waited
    Senders senders;
    DiscardedEvents discarded;
    EngineState* const state;
};

/// begin_turn() and end_turn() for the owner of a DryRun.
Turn* begin_dry_turn(Owner& owner);
void end_dry_turn(Owner& owner);

}  // namespace bowline::detail
