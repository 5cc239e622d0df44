#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "engine/etcd/cluster_id.hpp"

/// Decides which etcd cluster is the home of a node's records (docs/PROTOCOL.md §15.1). Pure.
namespace bowline::engine {

/// What one etcd cluster has of this node's topics.
struct HomeCandidate {
    etcd::ClusterId id;
    std::size_t endpoints = 0;  ///< that have answered for it
    bool is_largest = false;    ///< each other cluster that has answered is smaller
    bool has_own = false;       ///< a record that names this cluster
    bool has_copy = false;      ///< one that names another
    bool has_unnamed = false;   ///< one that names none, as Bowline 0.6.0 writes them
    bool is_former = false;     ///< this node has seen its records move to another cluster
    /// It has been a home, or was restored from a backup of one, whose records were then deleted.
    bool is_prepared = false;
    /// The epoch and version of each topic's record; zeros for none, and for a copy.
    std::vector<std::pair<std::uint64_t, std::uint64_t>> versions = {};
};

struct HomeSearch {
    std::size_t endpoints = 0;                 ///< in the setting
    std::optional<etcd::ClusterId> home = {};  ///< the cluster in use, if this process has read a record there
    bool has_history = false;                  ///< a replica of this node has had a record before
    bool has_waited = false;                   ///< no cluster with a record has answered for `etcd_timeout`
};

/// `candidates`: the largest first. Null if none of them may be used.
const HomeCandidate* choose_home(std::span<const HomeCandidate> candidates, const HomeSearch& search);

}  // namespace bowline::engine
