#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "topics/replicas/replica.hpp"

namespace bowline::topics::replicas {

/// A node's replicas and submitters. It exists only on a node that has any.
///
/// They are served in *units*: a submitter, a replica, or the replicas of a group. A poll serves only the units that
/// have asked for it through Context::serve_by(), or that a frame, the journal or the record store has named. So a
/// commit costs the same beside any number of other topics.
///
/// Thread: the application's, except where noted. Only what says so needs the figures' lock, so no commit waits for a
/// thread that reads the figures.
class Replication {
public:
    explicit Replication(Context node) : node_(std::move(node)) {}

    /// Under the lock. `journal` outlives this. The caller has checked the limit, and that the topic is new.
    void add_replica(Time now, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened);
    /// The same for the topics of a group, whose settings have the same replicas.
    void add_group(Time now, const std::string& name, std::vector<std::pair<ReplicaSettings, OpenedCopy>> topics,
                   journaling::Journal& journal);
    /// Under the lock, for a new topic of Role::submissions. The result lasts as long as this.
    Submitter& add_submitter(topics::Topic& log, Terms terms = {});
    /// Under the lock, and before that is released if a topic has been closed.
    void drop_closed_submitters();
    [[nodiscard]] Replica* replica_of(std::string_view topic) const;
    /// By the hash of its topic's name. It lasts as long as this.
    [[nodiscard]] Replica* replica_with(std::uint64_t key) const;
    /// The submitters of results whose topics are not closed.
    [[nodiscard]] std::vector<const Submitter*> services() const;
    /// One whose topic is not closed yet.
    [[nodiscard]] Submitter* submitter_of(std::string_view topic) const { return submitter_with(hash_of(topic)); }
    /// Any thread, under the lock.
    [[nodiscard]] Figures figures() const;
    [[nodiscard]] Context& context() { return node_; }

    /// Any thread. The caller then wakes the application's.
    void answer(StoreAnswer answer);
    void command(std::shared_ptr<Command> command);
    /// Any thread. See Figures::risks.
    void set_risks(std::vector<std::string> risks);
    /// Any thread, once all replicas have been added. See Host::defers_work.
    void finish_deferred_work() const;

    /// Not under the lock.
    void serve(Time polled);
    /// Call after reading frames, for Agenda::advancing. It serves nothing, but may make units due.
    void advance(Time polled);
    void on_hello(PeerIndex peer);
    void on_new_stream(PeerIndex peer);
    void on_rules();
    void on_liveness(PeerIndex peer, bool is_up);
    /// Whether that slot has to keep its name, because the peer is another replica of one of this node's topics.
    [[nodiscard]] bool uses_peer(PeerIndex peer) const;
    /// The slot is going to get another name. It may give the outbox commands for that peer, so call it before the
    /// outbox forgets the peer. If the peer returns, both nodes must begin a new stream.
    void forget_peer(PeerIndex peer);

    // For FrameRouter. These return false for a frame that is malformed, and drop one that has no addressee here.
    /// Decodes a frame for that handler of the replica that it names, and makes that replica due.
    template <typename Typed>
    [[gnu::noinline]] bool to_replica(Time polled, PeerIndex peer, const Frame& encoded,
                                      bool (Replica::*handler)(Time, PeerIndex, const Typed&)) {
        const Typed frame = Typed::decode(encoded);
        Replica* const replica = node_.outbox.knows_replicas(peer) ? replica_with(frame.key) : nullptr;
        if (replica == nullptr) {
            return true;
        }
        replica->local().node().serve_by(Time());
        return (replica->*handler)(node_.clock.now(polled), peer, frame);
    }
    /// Decodes a leader's frame for the submitter that it names.
    template <typename Typed>
    bool to_submitter(PeerIndex peer, const Frame& encoded);
    /// to_replica() for a `replica_status`, unless a steady replica takes its numbers.
    bool on_status(Time polled, PeerIndex peer, const Frame& frame);
    /// It names only the sender's private topic, so every replica gets it.
    bool on_recalled(Time polled, PeerIndex peer, const RecalledFrame& frame);

    void begin_stop();
    [[nodiscard]] bool is_drained() const;
    /// The stop waits no longer: reports the submissions that are not committed.
    void give_up();
    /// Call just before the journal is closed.
    void end();

    void check_invariants() const;

private:
    struct Unit {
        explicit Unit(Context copy) : node(std::move(copy)) {}

        Context node;
        std::vector<Replica*> replicas;
        Unit* same_bit = nullptr;  ///< the next with that Context::mask
        Submitter* submitter = nullptr;
        std::pmr::vector<Submitter*> services{node.memory};  ///< whose input is one of those replicas
    };

    Unit& add_unit();
    void add_to(Unit& unit, Time now, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened);
    void serve(Unit& unit, Time now);
    void take_timers(Time now);
    /// For a change that may concern any of them.
    void serve_all_soon();
    [[nodiscard]] Submitter* submitter_with(std::uint64_t key) const;
    /// The replica that carries it out, or nullptr.
    [[nodiscard]] Replica* addressee_of(const Command& command) const;
    void take_mail(Time now);

    Context node_;
    std::vector<std::unique_ptr<Unit>> all_units_;  ///< by Context::unit
    std::vector<Unit*> units_;                      ///< without those of closed topics
    std::vector<Unit*> free_units_;                 ///< the others
    std::array<Unit*, 8 * sizeof(ReplicaMask)> units_by_bit_{};
    std::unordered_map<std::string_view, Unit*> units_by_record_;
    std::vector<std::size_t> serving_;
    std::unordered_map<std::uint64_t, Replica*> replicas_by_key_;
    std::unordered_map<std::uint64_t, Submitter*> submitters_by_key_;
    std::vector<std::unique_ptr<Replica>> replicas_;
    std::deque<Submitter> all_submitters_;
    std::vector<Submitter*> submitters_;  ///< whose topics are not closed
    mutable std::mutex risks_mutex_;
    std::vector<std::string> risks_;
    std::mutex mail_mutex_;
    std::vector<StoreAnswer> answers_;
    std::ptrdiff_t answers_taken_ = 0;  ///< the first ones, which the next answer() frees
    std::vector<std::shared_ptr<Command>> commands_;
    std::atomic<bool> has_mail_{false};
};

}  // namespace bowline::topics::replicas
