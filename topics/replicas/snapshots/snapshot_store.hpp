#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "topics/replicas/log/file_job.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::topics::replicas {

/// A replica's snapshots on its disk. It does one task at a time as bulk jobs of the journal. It syncs in small
/// steps, because commits share the disk.
class SnapshotStore {
public:
    struct Task {
        enum class Kind : std::uint8_t {
            list,
            save,   ///< writes `saved`
            copy,   ///< gives the file at fetched_snapshot_path() its note and its name
            read,   ///< checks the file, and leaves its state in `content`
            check,  ///< the same from the disk itself, for its outcome alone
            set_aside,
            remove,
        };
        [[nodiscard]] bool writes() const { return kind == Kind::save || kind == Kind::copy; }
        [[nodiscard]] bool reads() const { return kind == Kind::read || kind == Kind::check; }

        Kind kind = Kind::list;
        SnapshotId id = {};
        SnapshotState saved = {};
        std::vector<std::byte> content = {};
        std::vector<SentResult> results = {};  ///< for its note
        bool is_damaged = false;               ///< after `read` or `check`
        std::string fault = {};                ///< why the disk has refused
    };

    /// `files` outlives this.
    SnapshotStore(const ReplicaFiles& files, bool is_respected_by_retention)
        : files_(files), is_respected_(is_respected_by_retention) {}

    [[nodiscard]] bool is_listed() const { return is_listed_; }
    /// The newest first.
    [[nodiscard]] const std::vector<SnapshotId>& kept() const { return kept_; }
    /// Of one of those.
    [[nodiscard]] const std::vector<SentResult>& results_before(SnapshotId id) const { return results_.at(id); }
    /// Those whose last read has met an I/O error. That may pass, so they stay.
    [[nodiscard]] const std::set<SnapshotId>& unreadable() const { return unreadable_; }
    [[nodiscard]] bool is_idle() const { return progress_ == nullptr; }

    /// Needs is_idle().
    void begin(Task task);
    /// Returns the task once it has ended.
    std::optional<Task> serve();
    void check_invariants() const;

private:
    struct Progress;

    void add(SnapshotId id, std::vector<SentResult> results);

    const ReplicaFiles& files_;
    const bool is_respected_;
    bool is_listed_ = false;
    std::vector<SnapshotId> kept_;
    std::map<SnapshotId, std::vector<SentResult>> results_;
    std::set<SnapshotId> unreadable_;
    std::shared_ptr<Progress> progress_;  ///< the job's while that runs
    FileJob<bool> step_;                  ///< whether it was the last
};

}  // namespace bowline::topics::replicas
