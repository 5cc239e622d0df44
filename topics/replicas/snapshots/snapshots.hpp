#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/snapshots/snapshot_exchange.hpp"
#include "topics/replicas/snapshots/snapshot_store.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline::topics::replicas {

/// Decides which snapshots a replica stores, fetches, keeps and gives to the program, and so what retention may remove
/// (R44). It does nothing until the program, the settings or another replica ask for snapshots.
class Snapshots {
public:
    struct Loaded {
        SnapshotId id;
        std::vector<std::byte> state = {};
    };

    Snapshots(LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}

    [[nodiscard]] bool is_used() const { return is_used_; }
    /// The last message that its newest snapshot covers, or 0.
    [[nodiscard]] std::uint64_t newest() const { return store_.kept().empty() ? 0 : store_.kept().front().number; }
    /// Whether all that the program has saved is stored, or cannot be.
    [[nodiscard]] bool is_drained() const;
    /// What an operator should know, or an empty string.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

    /// Returns why it refuses, or an empty string. `services`: the node's submitters of results.
    [[nodiscard]] std::string save(SnapshotId id, journal::Bytes state, const std::vector<const Submitter*>& services);
    /// Nothing until it has found the newest. Without any, that has the number 0.
    [[nodiscard]] std::optional<Loaded> load();

    /// Reads its files, and replaces those that are damaged.
    void check();

    /// False if it is malformed.
    bool on_frame(PeerIndex peer, const Frame& frame);
    void forget(PeerIndex peer) { exchange_.forget(peer); }
    /// Needs is_used().
    void serve(bool is_heartbeat);
    void check_invariants() const;

private:
    using Task = SnapshotStore::Task;
    /// How far a service had got when a snapshot was saved.
    struct Results {
        const Submitter* submitter;
        std::uint64_t sent;
        std::uint64_t reports;
    };
    /// Whether the log goes on after a snapshot, or after none.
    struct Probed {
        SnapshotId id;
        bool is_usable;
    };
    struct Saved {
        Task task;
        std::vector<Results> results;
    };

    /// Whether the topic still has the messages of which it was made.
    [[nodiscard]] bool is_valid(SnapshotId id) const;
    [[nodiscard]] SnapshotId newest_valid() const;
    void use();
    void on_ended(Task task);
    /// Each of these four begins a task if it has one, and needs an idle store.
    void remove_obsolete();
    void store_next();
    void check_next();
    void continue_loading(bool has_newer);
    /// Returns whether another replica has a newer snapshot that this one can get.
    bool fetch_newer();

    LocalReplica& self_;
    const ReplicaSet& set_;
    SnapshotStore store_{self_.log().files(), self_.settings().retains_since_snapshot};
    SnapshotExchange exchange_{self_, set_};
    bool is_used_ = self_.settings().retains_since_snapshot;
    bool has_news_ = false;
    std::vector<Saved> saved_;           ///< the one that has waited longest for its results, and the latest
    SnapshotExchange::Offer copied_;     ///< what the last `copy` was for
    Time behind_since_ = Time::never();  ///< another replica's newest
    Time retry_at_;                      ///< after the disk has refused
    bool is_loading_ = false;
    bool has_copied_ = false;       ///< since it began to load
    std::optional<Probed> probed_;  ///< likewise
    /// check() has yet to read those that are older than this.
    SnapshotId checked_ = {};
    Time heard_by_ = Time::never();  ///< loading waits no longer for what the others have
    std::optional<Loaded> loaded_;
    std::string trouble_;
};

}  // namespace bowline::topics::replicas
