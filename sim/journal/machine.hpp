#pragma once

#include <cstdint>
#include <string>

#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/journal/deed.hpp"
#include "sim/journal/sim_disk.hpp"
#include "sim/recorder/recording_oracle.hpp"
#include "sim/topics/topic_oracle.hpp"

namespace bowline::sim {

/// What outlasts the processes of a node with a journal: its disk. The oracle learns of all that is done to that.
class Machine {
public:
    /// `oracle` outlives this.
    Machine(NodeId node, const JournalConfig& config, TopicOracle& oracle, std::uint64_t seed);

    [[nodiscard]] const JournalConfig& config() const { return config_; }
    [[nodiscard]] const DiskTimes& times() const { return times_; }
    [[nodiscard]] SimDisk& disk() { return disk_; }
    [[nodiscard]] RecordingOracle& recording() { return recording_; }
    [[nodiscard]] std::uint64_t entropy() { return random_.next(); }
    /// What the system clock shows at the simulated time `now`.
    [[nodiscard]] std::uint64_t wall_ns(Time now);

    /// Whether an earlier state of the disk has ever been put back.
    [[nodiscard]] bool was_restored() const { return was_restored_; }
    /// How often that was done in a way that the files may not show.
    [[nodiscard]] std::uint64_t unnoticed_restores() const { return unnoticed_restores_; }

    /// Returns whether the node's process, if it runs, ends at once.
    bool suffer(const DiskDeed& deed, bool is_running);
    /// Call when the node's process has ended, for whatever reason.
    void on_process_end();

private:
    void restore(DiskDeed::Kind how);
    void harm_anywhere(DiskDeed::Kind how);
    void harm_message(const DiskDeed& deed);
    void lose(const std::string& path);

    const NodeId node_;
    const JournalConfig config_;
    TopicOracle& oracle_;
    protocol::Random random_;
    SimDisk disk_;
    RecordingOracle recording_{node_, oracle_, disk_};
    SimDisk::Backup backup_;
    SimDisk::Births backup_births_;
    bool was_restored_ = false;
    std::uint64_t unnoticed_restores_ = 0;
    DiskTimes times_;
    SimDisk::Crash armed_ = SimDisk::Crash::kill;
};

}  // namespace bowline::sim
