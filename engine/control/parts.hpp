#pragma once

#include <functional>
#include <string>

#include "control/controller.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "dataplane/transport.hpp"
#include "engine/observe/report.hpp"
#include "engine/threads/channels.hpp"

namespace bowline::engine {

class Discovery;
class HostGroup;
class HostNames;
class SlotReclaimer;

/// What the control thread works with. All of it lasts until the thread has ended.
struct ControlParts {
    control::Controller& controller;
    dataplane::Transport& transport;
    std::string device;  ///< names the transport in the log
    const Channels& channels;
    HostGroup* host;       ///< nullptr: none
    Discovery* discovery;  ///< likewise
    HostNames& host_names;
    SlotReclaimer& slots;
    control::LogSink log;
    /// Builds an operator's report. `figures` holds the workers' statistics, or is nullptr.
    std::function<Report(const dataplane::WorkerSnapshot* figures)> make_report;
    std::function<Report()> peek;    ///< makes a report without the help of an inline worker
    std::function<void()> trim;      ///< called every few seconds, to give back memory that has been idle meanwhile
    std::function<void()> prefault;  ///< called before a new peer's commands reach a worker
    std::function<void(protocol::Time)> watch_polls;  ///< see UnpolledSends::watch()
};

}  // namespace bowline::engine
