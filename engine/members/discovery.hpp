#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "control/membership.hpp"
#include "engine/etcd/session.hpp"

namespace bowline::engine {

/// `views = "etcd"`: passes the session's entries to Membership, and its decisions to the roster and the controller.
///
/// Thread: control, unless noted.
class Discovery {
public:
    /// Owner, before the control thread starts. `state` must outlive this object.
    explicit Discovery(detail::EngineState& state);

    /// Owner, once the control thread runs. See Session::start().
    Result<void> join();
    /// Does what is due, and returns when to call again at the latest.
    protocol::Time tend(protocol::Time now);

    [[nodiscard]] const control::Membership& membership() const { return membership_; }
    [[nodiscard]] etcd::Session& session() { return session_; }

    /// Any thread. Without a `discovery` the counters are all 0.
    static void add_counters(const Discovery* discovery, std::vector<Counter>& counters);

private:
    dataplane::PeerIndex slot_of(const std::string& name);
    void count(protocol::Time now);

    detail::EngineState& state_;
    control::Membership membership_;
    std::atomic<std::uint64_t> listed_{0};
    std::atomic<std::uint64_t> answering_{0};
    std::atomic<std::uint64_t> refused_{0};
    etcd::Session session_;
};

/// Control thread: everybody that the engine knows of, with any source of views.
std::vector<MemberStatus> members_of(const detail::EngineState& state);

}  // namespace bowline::engine
