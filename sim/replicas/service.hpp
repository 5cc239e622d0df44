#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "sim/clock.hpp"
#include "sim/replicas/replica_oracle.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::sim {

/// One instance of a program that derives results from a replicated topic, and takes snapshots (R43, R44). Its state
/// and its results depend only on the identity of a message. At a gap or a rewind it ends, and starts again.
class SimService {
public:
    struct Parts {
        topics::replicas::Replication& replication;
        topics::replicas::Replica& source;
        std::function<topics::Topic&(Time)> add_results;
        const ReplicaOracle& input;
        ReplicaOracle& results;
    };

    /// All parts outlive this. `snapshot_every`: messages; 0: never.
    SimService(Time local, Parts parts, std::uint64_t snapshot_every);

    /// Where it has to subscribe, each time that it has loaded a snapshot. It says so once.
    [[nodiscard]] std::optional<topics::replicas::SnapshotId> take_start() {
        return std::exchange(start_, std::nullopt);
    }
    /// Its subscription has met a gap or a rewind, and is cancelled. With `is_final`, it does not start again.
    void end(bool is_final);
    [[nodiscard]] bool is_reading() const { return phase_ == Phase::reading; }
    [[nodiscard]] bool has_stopped() const { return phase_ == Phase::stopped; }
    [[nodiscard]] bool has_ever_ended() const { return has_ever_ended_; }
    /// Its subscription has got up to `end`. Returns a violation, or an empty string.
    [[nodiscard]] std::string serve(Time local, std::uint64_t history, std::uint64_t end);
    [[nodiscard]] Time deadline() const { return phase_ == Phase::ended ? start_at_ : Time::never(); }
    /// What it has yet to do for the messages before `end`; nullptr if nothing.
    [[nodiscard]] const char* owed(std::uint64_t end) const;

    std::uint64_t subscription = 0;

private:
    enum class Phase : std::uint8_t { loading, reading, ended, stopped };

    void start(Time local);
    [[nodiscard]] std::string load();
    /// False while there is no room.
    bool send_results(std::uint64_t identity);

    const Parts parts_;
    const std::uint64_t snapshot_every_;
    topics::Topic* log_ = nullptr;
    topics::replicas::Submitter* submitter_ = nullptr;
    Phase phase_ = Phase::loading;
    std::uint64_t next_ = 0;      ///< the message that it is to handle
    std::uint64_t sent_ = 0;      ///< results of that one
    std::uint64_t identity_ = 0;  ///< of the one before
    bool has_ever_ended_ = false;
    Time start_at_ = Time::never();
    std::optional<topics::replicas::SnapshotId> start_;
};

}  // namespace bowline::sim
