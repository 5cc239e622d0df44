#pragma once

#include <memory>

#include "engine/topics/publishers.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::engine {

/// The memory, the disk and the record store of replicated topics. Thread: the owner, unless noted.
class Replicas {
public:
    Replicas(detail::EngineState& engine, Topics& topics) : engine_(engine), topics_(topics) {}

    /// Opens the replicas that the configuration gives this node, of which there is at least one.
    Result<void> start();
    Result<topics::Topic*> add_submissions(Publishers::Wanted wanted, Publishers::Memories& memories);
    /// Before the journal is closed.
    void end();
    /// Any thread but the owner. Waits for the outcome.
    Result<void> carry_out(const std::shared_ptr<topics::replicas::Command>& command);

private:
    struct Threads;

    topics::replicas::Replication& use_replication();

    detail::EngineState& engine_;
    Topics& topics_;
    std::shared_ptr<Threads> threads_;  ///< on a replica
};

}  // namespace bowline::engine
