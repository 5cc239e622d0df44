#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/log/replica_log.hpp"
#include "topics/replicas/repair/log_check.hpp"
#include "topics/replicas/repair/repair_frames.hpp"
#include "topics/replicas/repair/repair_server.hpp"

namespace bowline::topics::replicas {

/// Fills the holes that replays find in a replica's files. It asks the other replicas one after the other, and stores
/// what they have as patches. It deletes nothing (R41). A hole is given up once all have said that they lack its
/// messages, or the others have been away for `repair_wait` (R37). It is still asked for from time to time.
class Repair {
public:
    /// Another replica.
    struct Source {
        std::string name;
        std::optional<PeerIndex> peer;  ///< nothing: it cannot be asked now
        Time last_heard;
    };

    /// All three outlive this.
    Repair(Context& node, const ReplicaSettings& settings, ReplicaLog& log)
        : node_(node), settings_(settings), log_(log) {}

    [[nodiscard]] bool has_work() const { return !holes_.empty() || log_.files().holes->has_found() || is_checking_; }
    /// Looks for holes in all files. Needs a log that is ready.
    void check();
    void serve(Time now, const std::vector<Source>& sources);
    /// False if it is malformed.
    bool on_answer(Time now, PeerIndex peer, const RepairFrame& frame);
    void on_new_stream(PeerIndex peer);
    /// Another replica can be asked now.
    void try_again();

    /// How many damaged places have been found in this replica's files.
    [[nodiscard]] std::uint64_t damages() const { return damages_; }
    /// Whether a replay is waiting for a replica that cannot be asked.
    [[nodiscard]] bool is_waiting() const;
    /// What an operator should know, or an empty string.
    [[nodiscard]] std::string trouble() const;

    void check_invariants() const;

private:
    struct Hole {
        std::uint64_t end = 0;
        bool is_damage = false;  ///< here, or on a replica that was asked
        Time found_at;
        Time due = {};
        bool is_given_up = false;
        std::string awaited = {};  ///< a replica that could not be asked in the last round
    };
    /// One turn through the sources, for the first messages of one hole.
    struct Round {
        std::uint64_t first = 0;
        std::uint64_t end = 0;  ///< all that have answered lack the messages up to here
        std::uint64_t epoch = 0;
        std::vector<std::string> asked = {};
        std::optional<PeerIndex> peer = {};  ///< whose answer is due
        Time answer_by = {};
        Pieces answer = {};
        std::string awaited = {};
        bool must_wait = false;
        bool is_retired = false;
    };

    void continue_check();
    void take_found(Time now);
    void drop_outdated();
    void begin_round(Time now);
    void continue_round(Time now, const std::vector<Source>& sources);
    void end_round(Time now);
    void take_stored(Time now);
    /// Makes the hole at `first` end at `end`, and its rest another hole.
    Hole& split(std::uint64_t first, std::uint64_t end);
    void publish_given_up() const;

    Context& node_;
    const ReplicaSettings& settings_;
    ReplicaLog& log_;
    std::map<std::uint64_t, Hole> holes_;  ///< by first number. They do not overlap
    std::optional<Round> round_;
    FileJob<void> storing_;  ///< the messages that the round has brought
    std::string storing_fault_;
    std::uint64_t serial_ = 0;
    std::uint64_t truncations_ = 0;
    std::uint64_t damages_ = 0;
    LogCheck check_;
    bool is_checking_ = false;  ///< until what the check has found is repaired or given up
    std::uint64_t damages_before_check_ = 0;
};

}  // namespace bowline::topics::replicas
