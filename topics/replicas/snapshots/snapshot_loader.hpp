#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/snapshots/starting_points.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline::topics::replicas {

/// Chooses the snapshot from which the program starts, and reads it (R44).
class SnapshotLoader {
public:
    struct Loaded {
        SnapshotId id;
        std::vector<std::byte> state = {};
    };

    SnapshotLoader(LocalReplica& self, SnapshotStore& store, const SnapshotExchange& exchange,
                   const StartingPoints& points)
        : self_(self), store_(store), exchange_(exchange), points_(points) {}

    [[nodiscard]] bool is_loading() const { return is_loading_; }
    /// What it waits for, if that needs an operator. Otherwise an empty string.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

    /// Nothing until it has found one. Without any, that has the number 0. `services`: the node's submitters of
    /// results.
    [[nodiscard]] std::optional<Loaded> load(std::vector<const Submitter*> services);
    /// Needs is_loading() and an idle store. `has_newer`: another replica has one that this one can get.
    void serve(bool has_newer);
    void on_copied() { has_copied_ = true; }
    void on_read(SnapshotId id, std::vector<std::byte> state);

private:
    /// Whether the topics have the results that came before it. Nothing if a leader has yet to tell.
    [[nodiscard]] std::optional<bool> has_results(SnapshotId id) const;
    /// Returns whether it has to wait for a snapshot that is newer than that one.
    bool waits_for_newer(SnapshotId id);

    LocalReplica& self_;
    SnapshotStore& store_;
    const SnapshotExchange& exchange_;
    const StartingPoints& points_;
    std::vector<const Submitter*> services_;
    bool is_loading_ = false;
    bool has_copied_ = false;        ///< since it began to load
    Time heard_by_ = Time::never();  ///< it waits no longer for what other replicas and the results' leaders have
    std::optional<Loaded> loaded_;
    std::vector<SentResult> results_;  ///< before that one
    std::string trouble_;
};

}  // namespace bowline::topics::replicas
