#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "topics/replicas/log/file_job.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::topics::replicas {

/// Checks, writes and syncs another replica's snapshot at fetched_snapshot_path() while the next pieces arrive. One
/// bulk job takes all pieces that have come during the one before, so a slow disk gets fewer syncs.
class FetchedFile {
public:
    /// `files` outlives this.
    explicit FetchedFile(const ReplicaFiles& files) : files_(files) {}

    /// The next `length` bytes of the file are at `offset` in `buffer`.
    void add(std::vector<std::byte> buffer, std::size_t offset, std::size_t length);
    /// Takes the outcome of a job, and starts the next.
    void serve();
    /// No other call may follow this one.
    void remove();

    /// Of all that was added.
    [[nodiscard]] std::uint64_t size() const { return size_; }
    /// What no job has taken yet.
    [[nodiscard]] std::uint64_t waiting_bytes() const { return size_ - taken_; }
    [[nodiscard]] bool is_synced() const { return !fault_ && check_.size() == size_; }
    /// Needs is_synced().
    [[nodiscard]] bool is_sound(SnapshotId id) const { return check_.is_sound(id); }
    /// Once it has one, it writes no more.
    [[nodiscard]] const std::optional<journal::Fault>& fault() const { return fault_; }

private:
    struct Piece {
        std::vector<std::byte> buffer;
        std::size_t offset = 0;
        std::size_t length = 0;
    };

    const ReplicaFiles& files_;
    std::vector<Piece> waiting_;
    std::uint64_t size_ = 0;
    std::uint64_t taken_ = 0;
    SnapshotCheck check_;  ///< of what is synced
    FileJob<SnapshotCheck> job_;
    std::optional<journal::Fault> fault_;
};

}  // namespace bowline::topics::replicas
