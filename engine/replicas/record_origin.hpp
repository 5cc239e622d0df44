#pragma once

#include <cstdint>
#include <optional>

#include "engine/etcd/cluster_id.hpp"

namespace bowline::engine {

/// Follows the etcd clusters in which one topic's record is read, so that a record counts only in the cluster for which
/// it was written (R35). Pure.
class RecordOrigin {
public:
    /// Takes an answer of `cluster`, and returns whether it has a record that counts. `named`: the cluster that the
    /// record names, which may be empty. `revision`: 0 if there is no record.
    [[nodiscard]] bool on_answer(const etcd::ClusterId& cluster, const etcd::ClusterId& named, std::uint64_t revision);
    /// The revision that a swap in `cluster` has to expect, for a replica that knows `revision`.
    [[nodiscard]] std::uint64_t revision_to_swap(const etcd::ClusterId& cluster, std::uint64_t revision) const;
    [[nodiscard]] bool has_had_record() const { return found_in_.has_value(); }

private:
    etcd::ClusterId read_in_;                  ///< last
    std::optional<etcd::ClusterId> found_in_;  ///< where it last had a record
    std::uint64_t copy_revision_ = 0;          ///< 0 unless the last answer was a copy
};

}  // namespace bowline::engine
