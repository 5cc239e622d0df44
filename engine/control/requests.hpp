#pragma once

#include "engine/control/link_watch.hpp"
#include "engine/control/parts.hpp"
#include "engine/control/shared.hpp"
#include "engine/observe/snapshot_taker.hpp"

namespace bowline::engine {

/// Does what the application and operators have posted. Thread: control.
class ControlRequests {
public:
    ControlRequests(const ControlParts& parts, ControlShared& shared, SnapshotTaker& snapshots, LinkWatch& link)
        : parts_(parts), shared_(shared), snapshots_(snapshots), link_(link) {}

    void do_requests(protocol::Time now, bool is_stopping);
    /// Answers those that have been waiting for the workers' statistics.
    void give_reports();
    /// Fails all pending and later requests.
    void refuse_all(const Error& stopped);

private:
    void obey(protocol::Time now, ControlRequest& request, bool is_stopping);

    const ControlParts& parts_;
    ControlShared& shared_;
    SnapshotTaker& snapshots_;
    LinkWatch& link_;
};

}  // namespace bowline::engine
