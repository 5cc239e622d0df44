#pragma once

#include <chrono>
#include <future>
#include <stdexcept>
#include <thread>

#include "engine/state.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

/// Returns the result of `work`, which may wait for a disk. In inline mode it runs on a second thread, so that the
/// owner can send heartbeats. The owner must not poll instead: a poll would end the program's claims and its open
/// batch.
template <typename Work>
auto run_with_heartbeats(detail::EngineState& engine, Work work) {
    if (engine.config.mode == Config::Mode::dedicated || engine.machine() != nullptr) {
        return work();
    }
    const protocol::Duration interval = protocol::Duration::ns(engine.config.heartbeat_ns);
    std::packaged_task<decltype(work())()> task(work);
    auto result = task.get_future();
    std::thread thread;
    try {
        thread = os::start_thread([&task] { task(); });
    } catch (const std::runtime_error&) {
        return work();  // the process may have no more threads
    }
    do {
        engine.runtime->workers->keep_alive(interval);
    } while (result.wait_for(std::chrono::nanoseconds(interval.ns() / 4)) != std::future_status::ready);
    thread.join();
    return result.get();
}

}  // namespace bowline::engine
