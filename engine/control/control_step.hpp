#pragma once

#include <utility>

#include "engine/control/link_watch.hpp"
#include "engine/control/parts.hpp"
#include "engine/control/requests.hpp"
#include "engine/control/shared.hpp"
#include "engine/control/worker_rings.hpp"
#include "engine/security/resume_guard.hpp"

namespace bowline::engine {

/// Drives the Controller: puts the parts of the control thread's work in order, and says how long it may sleep.
class ControlStep {
public:
    ControlStep(ControlParts parts, ControlShared& shared) : parts_(std::move(parts)), shared_(shared) {}

    /// Returns true if more work may be ready.
    bool step(protocol::Time now);
    /// Call when the alarm has been armed. 0 if there is work.
    [[nodiscard]] protocol::Duration idle_time(protocol::Time now) const;
    /// After the last step. Requests fail with `why`.
    void finish(const Error& why);

private:
    void follow_host(protocol::Time now);
    void follow_members(protocol::Time now);

    const ControlParts parts_;
    ControlShared& shared_;
    dataplane::WorkerSnapshot snapshot_{parts_.channels.activity.size() + 1};  ///< owner: this and the workers in turn
    SnapshotTaker snapshots_{snapshot_, parts_.channels.spread.workers()};
    WorkerRings rings_{parts_, shared_, snapshots_};
    LinkWatch link_{parts_, shared_};
    ControlRequests requests_{parts_, shared_, snapshots_, link_};
    ResumeGuard resume_guard_;
    protocol::Time trim_at_;
    protocol::Time members_at_ = protocol::Time::never();
    bool stopping_ = false;
};

}  // namespace bowline::engine
