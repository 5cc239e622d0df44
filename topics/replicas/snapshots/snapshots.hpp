#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/snapshots/snapshot_exchange.hpp"
#include "topics/replicas/snapshots/snapshot_loader.hpp"
#include "topics/replicas/snapshots/snapshot_store.hpp"
#include "topics/replicas/snapshots/starting_points.hpp"
#include "topics/replicas/submit/submitter.hpp"

namespace bowline::topics::replicas {

/// Decides which snapshots a replica stores, fetches and keeps, and so what retention may remove
/// (R44). It does nothing until the program, the settings, its files or another replica ask for snapshots.
class Snapshots {
public:
    using Loaded = SnapshotLoader::Loaded;

    Snapshots(LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}

    [[nodiscard]] bool is_used() const { return is_used_; }
    /// The program gets events only on request, because a released one may not expect their kinds.
    void report() { reports_ = true; }
    /// The last message that its newest snapshot covers, or 0.
    [[nodiscard]] std::uint64_t newest() const { return points_.newest().number; }
    [[nodiscard]] const StartingPoints& starting_points() const { return points_; }
    /// Those of Status.
    [[nodiscard]] std::uint64_t flags() const;
    /// Whether all that the program has saved is stored, or cannot be.
    [[nodiscard]] bool is_drained() const;
    /// What an operator should know, or an empty string.
    [[nodiscard]] std::string trouble() const;

    /// Returns why it refuses, or an empty string. `services`: the node's submitters of results.
    /// A state without an owner is copied. `meanwhile`: see SnapshotState::copy_of().
    [[nodiscard]] std::string save(SnapshotId id, SnapshotState state, const std::vector<const Submitter*>& services,
                                   const std::function<void()>& meanwhile = {});
    /// See SnapshotLoader.
    [[nodiscard]] std::optional<Loaded> load(std::vector<const Submitter*> services = {});
    /// Reads its files, and replaces those that are damaged.
    void check();

    void use();
    /// False if it is malformed.
    template <typename Typed>
    bool on_frame(PeerIndex peer, const Typed& frame) {
        use();
        return exchange_.on_frame(peer, frame);
    }
    /// Another replica is heard, which should not have to wait for a heartbeat to get the list.
    void on_new_partner(PeerIndex peer) {
        owes_list_ = has_news_ = true;
        exchange_.outdate(peer);
    }
    void forget(PeerIndex peer) { exchange_.forget(peer); }
    /// The node stops, and waits no longer. Tells the program of its snapshots that are not stored yet.
    void give_up();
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
        std::uint64_t last_result;
    };
    struct Saved {
        Task task;
        std::vector<Results> results;
    };

    void on_ended(Task task);
    /// Tells the program that this snapshot of its own is not going to be stored, and frees it.
    void discard(Task& task, const char* why);
    void tell_program(topics::Item::Kind kind, SnapshotId id, bool is_uncertain = false) const;
    void discard_memory_of(Task& task) const;
    void tell() const;
    /// Whether the log has the snapshot's last message on the disk. If need be, it asks for a sync.
    [[nodiscard]] bool is_backed(SnapshotId id) const;
    /// Nothing while they are not committed.
    [[nodiscard]] std::optional<std::vector<SentResult>> results_before(const Saved& saved) const;
    /// Each of these five begins a task if it has one, and needs an idle store.
    void set_invalid_aside();
    void remove_obsolete();
    void store_saved();
    void store_fetched();
    void check_next();
    /// Returns whether another replica has a newer snapshot that this one can get.
    bool fetch_newer();

    LocalReplica& self_;
    const ReplicaSet& set_;
    SnapshotStore store_{self_.log().files(), self_.settings().retains_since_snapshot};
    SnapshotExchange exchange_{self_, set_};
    const StartingPoints points_{self_, set_, store_, exchange_};
    SnapshotLoader loader_{self_, store_, exchange_, points_};
    bool is_used_ = self_.settings().retains_since_snapshot || self_.had_snapshots();
    bool reports_ = false;
    bool has_news_ = false;
    bool owes_list_ = false;
    bool has_failed_ = false;            ///< a task, since the last heartbeat
    std::vector<Saved> saved_;           ///< the one that has waited longest for its results, and the latest
    Time behind_since_ = Time::never();  ///< another replica's newest
    Time retry_at_;                      ///< after the disk has refused
    Time reread_at_;                     ///< the unreadable ones
    /// check() has yet to read those that are older than this.
    SnapshotId checked_ = {};
    std::string trouble_;
    std::optional<SnapshotId> storing_;  ///< the program's, of whose outcome it has yet to be told
};

}  // namespace bowline::topics::replicas
