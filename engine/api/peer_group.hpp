#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "engine/api/thread_end.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/remote_poller.hpp"
#include "engine/waiting/waiter.hpp"

namespace bowline::detail {

/// The state behind a PeerGroup.
struct Group {
    Group(std::shared_ptr<EngineState> of, engine::DedicatedWorkers& workers, std::vector<dataplane::PeerIndex> peers)
        : engine(std::move(of)), members(std::move(peers)), poller(workers, batch) {
        batch.group = this;
    }

    std::shared_ptr<EngineState> engine;
    const std::vector<dataplane::PeerIndex> members;
    Batch batch;  ///< owner: the peer group's thread, like the next
    engine::RemotePoller poller;
    std::atomic<const void*> thread{nullptr};  ///< owning thread; nullptr until the first poll
    std::atomic<bool> is_over{false};
    const std::shared_ptr<engine::Alarm> alarm = std::make_shared<engine::Alarm>();  ///< any thread may ring
    std::unique_ptr<engine::Waiter> waiter;
    std::int64_t polled_ns = 0;  ///< as in EngineState
    ThreadEnd threads_end{[this] { on_threads_end(); }};

private:
    void on_threads_end();
};

/// Whether the caller is the peer group's thread, which the first to ask becomes.
bool enter_group(Group& group);

/// As for an engine (state.hpp).
const Batch* collect(Group& group, std::size_t limit);
void confirm(Group& group);
std::size_t put_back_collected(Group& group, std::size_t had = 0);

}  // namespace bowline::detail
