#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "control/membership.hpp"
#include "dataplane/transport.hpp"
#include "engine/members/member_store.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/records.hpp"
#include "engine/threads/control_thread.hpp"

namespace bowline::engine {

/// `views = "etcd"`: passes the session's entries to Membership, and its decisions to the roster and the controller.
///
/// Thread: control, unless noted.
class Discovery {
public:
    /// All of it outlives the Discovery.
    struct Parts {
        const Config& config;
        Roster& roster;
        control::Controller& controller;
        ControlThread& control;
        const dataplane::Transport& transport;
        Records& records;
        const Clock& clock;
        control::LogSink log;
        SimulatedMachine* machine;  ///< nullptr: a real one
    };
    /// Owner, before the control thread starts.
    explicit Discovery(const Parts& parts);

    /// Owner, once the control thread runs. See MemberStore::start(). `key`: this node's, if it has one.
    Result<void> join(const std::optional<protocol::PublicKey>& key);
    /// Does what is due, and returns when to call again at the latest.
    protocol::Time tend(protocol::Time now);

    /// A slot has become free.
    void on_room() { membership_.on_room(); }
    [[nodiscard]] const control::Membership& membership() const { return membership_; }
    [[nodiscard]] MemberStore& session() { return *session_; }

    /// Any thread. Without a `discovery` the counters are all 0.
    static void add_counters(const Discovery* discovery, std::vector<Counter>& counters);

private:
    dataplane::PeerIndex slot_of(const std::string& name);
    void count(protocol::Time now);

    Roster& roster_;
    control::Controller& controller_;
    control::Membership membership_;
    std::atomic<std::uint64_t> listed_{0};
    std::atomic<std::uint64_t> answering_{0};
    std::atomic<std::uint64_t> refused_{0};
    std::atomic<bool> lacks_room_{false};
    const std::unique_ptr<MemberStore> session_;
};

/// Control thread: everybody that the engine knows of, with any source of views.
std::vector<MemberStatus> members_of(const Roster& roster, const control::Controller& controller,
                                     const Discovery* discovery, const HostGroup* host, protocol::Time now,
                                     std::int64_t wall_offset_ns);

}  // namespace bowline::engine
