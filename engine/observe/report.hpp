#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "dataplane/connection_snapshot.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/transport.hpp"
#include "engine/etcd/status.hpp"
#include "engine/observe/records.hpp"
#include "engine/observe/stall.hpp"

namespace bowline::engine {

/// A peer as the control thread and the worker see it.
struct PeerReport {
    dataplane::PeerIndex number = 0;  ///< local to this engine
    std::string name;
    std::string address;
    std::uint64_t incarnation = 0;  ///< from the current association; 0: none
    bool in_view = false;
    bool associated = false;
    bool on_host = false;  ///< reached through shared memory
    bool from_etcd = false;
    bool has_stopped = false;          ///< it is down because it has shut down cleanly
    bool proved = false;               ///< a session with the holder of `public_key` is in use
    std::string public_key;            ///< the one it must prove; empty: none
    std::uint64_t sessions = 0;        ///< key exchanges completed
    std::uint64_t back_pressured = 0;  ///< sends refused for lack of space
    // Only in reports with worker statistics:
    dataplane::ConnectionSnapshot connection;
    Stall not_sending = Stall::none;
    Stall not_receiving = Stall::none;
    std::optional<LoggedEvent> latest_event;
};

/// An engine's status report for operators.
struct Report {
    std::string name;
    std::string address;
    std::uint64_t incarnation = 0;
    bool external_views = false;
    bool host_views = false;
    protocol::Security security = protocol::Security::none;
    bool worker_answers = true;  ///< false: its statistics were read without its help
    std::uint64_t view_id = 0;
    std::vector<PeerReport> peers;  ///< the configured peers, in order
    std::vector<MemberStatus> members;
    std::optional<etcd::Status> etcd;  ///< with `views = "etcd"`
    std::vector<dataplane::BondMember> bond;
    std::vector<Counter> counters;  ///< only in reports with worker statistics
};

}  // namespace bowline::engine
