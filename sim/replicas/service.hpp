#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sim/clock.hpp"
#include "sim/replicas/replica_oracle.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::sim {

/// One instance of a program that derives results from a replicated topic, and takes snapshots (R43, R44). Its state
/// and its results depend only on a message's number.
class SimService {
public:
    struct Parts {
        topics::replicas::Replication& replication;
        topics::replicas::Replica& source;
        topics::Topic& results;
        ReplicaOracle& oracle;  ///< of the results
    };

    /// All parts outlive this. `snapshot_every`: messages; 0: never.
    SimService(Parts parts, std::uint64_t snapshot_every);

    /// Where it has to subscribe, once it has loaded its first snapshot. It says so once.
    [[nodiscard]] std::optional<topics::replicas::SnapshotId> take_start() {
        return std::exchange(start_, std::nullopt);
    }
    /// It needs a snapshot that covers these messages. There may never be one if they are lost to damage, so it then
    /// stops.
    void on_gap(std::uint64_t last, bool may_be_lost) {
        needed_ = last;
        has_stopped_ = has_stopped_ || may_be_lost;
    }
    /// Its subscription has got up to `end`. Returns a violation, or an empty string.
    [[nodiscard]] std::string serve(Time local, std::uint64_t history, std::uint64_t end);
    [[nodiscard]] Time deadline() const { return has_stopped_ ? Time::never() : load_at_; }
    /// Whether it has sent the results of all messages before `end`, and they are committed.
    [[nodiscard]] bool is_done(std::uint64_t end) const;

private:
    [[nodiscard]] std::string load(Time local);
    /// False while there is no room.
    bool send_results();

    const Parts parts_;
    topics::replicas::Submitter& submitter_;
    const std::uint64_t snapshot_every_;
    std::uint64_t next_ = 0;    ///< the message that it is to handle; 0 until it has loaded a snapshot
    std::uint64_t sent_ = 0;    ///< results of that one
    std::uint64_t needed_ = 0;  ///< the last message of a gap
    bool has_stopped_ = false;
    Time load_at_ = Time::never();
    std::optional<topics::replicas::SnapshotId> start_;
};

}  // namespace bowline::sim
