#pragma once

#include <span>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "control/controller.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "dataplane/transport.hpp"
#include "engine/api/batch.hpp"
#include "engine/members/discovery.hpp"
#include "engine/members/host_group.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/records.hpp"
#include "engine/observe/report.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_thread.hpp"
#include "engine/threads/workers.hpp"
#include "engine/topics/topics_slot.hpp"

namespace bowline::engine {

/// Gathers what the parts of an engine know into a Report. All of them outlive it.
struct Reporter {
    /// Control thread. `figures`: the workers' statistics, or nullptr for a report without them.
    [[nodiscard]] Report report(const dataplane::WorkerSnapshot* figures) const;
    /// Control thread, inline mode: a report without the worker's help.
    [[nodiscard]] Report peek() const;
    /// Owner: the named counters of the whole engine.
    [[nodiscard]] std::vector<Counter> counters() const;
    [[nodiscard]] std::vector<Counter> counters_with(const dataplane::WorkerSnapshot& figures) const;

    const Config& config;
    const Roster& roster;
    detail::PeerStates peers;
    const Clock& clock;
    const Records& records;
    const dataplane::Transport& transport;
    const control::Controller& controller;
    const ControlThread& control;
    Workers& workers;
    const TopicsSlot& topics;
    const HostGroup* host;  ///< nullptr: none, like the next
    Discovery* discovery;
};

}  // namespace bowline::engine
