#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/log/file_job.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::topics::replicas {

/// A replica's snapshots on its disk. It does one task at a time on the journal's thread, in small steps, because
/// commits wait meanwhile.
class SnapshotStore {
public:
    struct Task {
        enum class Kind : std::uint8_t {
            list,
            save,   ///< seals `content`, and writes it
            copy,   ///< checks `content`, which is another replica's, and writes it
            read,   ///< into `content`, which it checks
            check,  ///< the same, for its outcome alone
            probe,  ///< looks for the message after it in the log
            remove,
        };
        [[nodiscard]] bool reads() const { return kind == Kind::read || kind == Kind::check; }

        Kind kind = Kind::list;
        SnapshotId id = {};
        std::vector<std::byte> content = {};
        bool is_damaged = false;  ///< after `copy`, `read` or `check`
        bool meets_gap = false;   ///< after `probe`: retention has removed that message, here or on a leader
        std::string fault = {};   ///< why the disk has refused
    };

    /// `files` outlives this.
    SnapshotStore(const ReplicaFiles& files, bool is_respected_by_retention)
        : files_(files), is_respected_(is_respected_by_retention) {}

    [[nodiscard]] bool is_listed() const { return is_listed_; }
    /// The newest first.
    [[nodiscard]] const std::vector<SnapshotId>& kept() const { return kept_; }
    [[nodiscard]] bool is_idle() const { return progress_ == nullptr; }

    /// Needs is_idle().
    void begin(Task task);
    /// Returns the task once it has ended.
    std::optional<Task> serve();
    void check_invariants() const;

private:
    struct Progress;

    const ReplicaFiles& files_;
    const bool is_respected_;
    bool is_listed_ = false;
    std::vector<SnapshotId> kept_;
    std::shared_ptr<Progress> progress_;  ///< the job's while that runs
    FileJob<bool> step_;                  ///< whether it was the last
};

}  // namespace bowline::topics::replicas
