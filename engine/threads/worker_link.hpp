#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "dataplane/spsc_ring.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// The channel between the control thread and one worker.
struct WorkerLink {
    /// Capacities are element counts and must be powers of two.
    WorkerLink(std::size_t command_count, std::size_t notice_count) : commands(command_count), notices(notice_count) {}

    dataplane::SpscRing<dataplane::Command> commands;
    dataplane::SpscRing<dataplane::Notice> notices;
    /// Number of commands that the worker has executed and whose effects it has published to the application. A
    /// dedicated worker writes this after its turn.
    alignas(dataplane::kCacheLine) std::atomic<std::uint64_t> told{0};
    /// With security on, control writes this for the worker's PauseGuard.
    alignas(dataplane::kCacheLine) std::atomic<protocol::Time> vouched{};
};

}  // namespace bowline::engine
