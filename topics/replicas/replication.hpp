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
    explicit Replication(Context node) : node_(std::move(node)), routes_(node_.self() + 1U, node_.memory) {}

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
    /// These two return false for a frame that is malformed. The first takes those of is_of_replication().
    bool on_frame(Time polled, PeerIndex peer, const Frame& frame);
    bool on_data(PeerIndex peer, const Frame& frame);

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
    /// on_data() for records that the replica of their route has refused.
    bool find_route(PeerIndex peer, const Frame& frame);
    /// on_frame() for a frame that no steady replica has taken.
    bool route(Time polled, PeerIndex peer, const Frame& frame);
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
    /// By peer and the id of its private log: the replica that has last taken records of that.
    std::pmr::vector<std::pmr::vector<std::uint8_t>> routes_;
    std::vector<std::unique_ptr<Replica>> replicas_;
    std::deque<Submitter> all_submitters_;
    std::vector<Submitter*> submitters_;  ///< whose topics are not closed
    std::mutex mail_mutex_;
    std::vector<StoreAnswer> answers_;
    std::ptrdiff_t answers_taken_ = 0;  ///< the first ones, which the next answer() frees
    std::vector<std::shared_ptr<Command>> commands_;
    std::atomic<bool> has_mail_{false};
};

}  // namespace bowline::topics::replicas
