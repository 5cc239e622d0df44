#pragma once

#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "engine/control/parts.hpp"
#include "engine/control/shared.hpp"
#include "engine/observe/snapshot_taker.hpp"

namespace bowline::engine {

/// Passes the workers' notices to the controller, and its commands to the workers. Thread: control.
class WorkerRings {
public:
    WorkerRings(const ControlParts& parts, ControlShared& shared, SnapshotTaker& snapshots)
        : parts_(parts), shared_(shared), snapshots_(snapshots) {}

    // These two set `worked` if they have passed anything on.
    void take_notices(protocol::Time now, bool& worked);
    void push_commands(bool& worked);

    [[nodiscard]] bool has_notices() const;
    /// Whether one is waiting for room in a ring, or for other workers.
    [[nodiscard]] bool has_command() const { return has_command_; }
    [[nodiscard]] bool all_obeyed() const;

private:
    bool next_command();
    [[nodiscard]] bool others_have_told() const;

    const ControlParts& parts_;
    ControlShared& shared_;
    SnapshotTaker& snapshots_;
    dataplane::Command command_;   ///< the next command, if has_command_
    std::uint16_t to_worker_ = 0;  ///< destination of command_
    bool has_command_ = false;
};

}  // namespace bowline::engine
