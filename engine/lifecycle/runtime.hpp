#pragma once

#include <memory>

#include "control/controller.hpp"
#include "engine/members/discovery.hpp"
#include "engine/members/host_group.hpp"
#include "engine/members/host_names.hpp"
#include "engine/members/slot_reclaimer.hpp"
#include "engine/observe/crash_dump.hpp"
#include "engine/observe/reporter.hpp"
#include "engine/threads/workers.hpp"
#include "engine/transport/factory.hpp"

namespace bowline::engine {

/// What a stop frees. Each part may use those above it: a start makes them in this order, and they go in reverse.
struct Runtime {
    OpenedTransport opened;
    dataplane::WorkerConfig node;                     ///< as if there were one worker
    std::unique_ptr<HostGroup> host;                  ///< if the engine has joined one
    std::unique_ptr<control::Controller> controller;  ///< owner: the control thread
    std::unique_ptr<Workers> workers;
    std::unique_ptr<HostNames> host_names;
    std::unique_ptr<Discovery> discovery;  ///< with `views = "etcd"`
    std::unique_ptr<SlotReclaimer> slot_reclaimer;
    std::unique_ptr<Reporter> reporter;
    std::unique_ptr<CrashDump> crash_dump;
    std::shared_ptr<void> telemetry;
    std::shared_ptr<void> ingest_threads;  ///< see start_ingests()
    std::shared_ptr<void> request_sender;  ///< likewise, but it outlives the control thread

    [[nodiscard]] dataplane::Transport& transport() const { return *opened.transport; }
};

}  // namespace bowline::engine
