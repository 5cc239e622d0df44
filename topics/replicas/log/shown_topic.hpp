#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/check.hpp"
#include "topics/replicas/log/record_reader.hpp"
#include "topics/replicas/log/state_keeper.hpp"

namespace bowline::topics::replicas {

/// The topic that a replica offers to subscribers. It gets the committed messages from the stage, and adds each to the
/// summary.
class ShownTopic {
public:
    /// All four outlive this.
    ShownTopic(Context& node, const ReplicaSettings& settings, Summary& summary, StateKeeper& keeper)
        : node_(node), settings_(settings), summary_(summary), keeper_(keeper) {}

    [[nodiscard]] bool is_open() const { return topic_ != nullptr && topic_->phase == topics::Topic::Phase::open; }
    /// Its last message; 0 unless it is open.
    [[nodiscard]] std::uint64_t last() const { return is_open() ? topic_->writer.next_number() - 1 : 0; }
    /// Whether the peer has yet to acknowledge that this node is stopping.
    [[nodiscard]] bool is_unaware(PeerIndex peer) const { return is_open() && topic_->peers.unaware.contains(peer); }
    [[nodiscard]] bool has_subscribers() const { return is_open() && !topic_->subscribers.empty(); }
    /// The subscribers that are up and lack messages, unless another replica serves them.
    [[nodiscard]] std::vector<PeerIndex> left_behind() const;
    /// Where the next topic has to begin, for a log that ends before `end`; 0 while there is a topic.
    [[nodiscard]] std::uint64_t next_first(std::uint64_t end) const {
        return topic_ == nullptr ? std::max(behind_gap_, std::min(summary_.number() + 1, end)) : 0;
    }

    /// Takes a topic that begins at next_first(). It is offered once it has the message `offer_at`.
    void open(topics::Topic& topic, const topics::Topic& stage, std::uint64_t offer_at);
    void close();
    void on_new_history() {
        close();
        behind_gap_ = 0;
    }
    /// Lets go of a topic whose closing has ended.
    void drop_closed() {
        if (topic_ != nullptr && topic_->phase == topics::Topic::Phase::closed) {
            topic_->closing.is_abandoned = true;
            topic_ = nullptr;
        }
    }
    /// Goes on with a new stage.
    void attach(const topics::Topic& stage);
    /// Call before the stage is closed.
    void detach() { committed_.expect(1); }
    void on_files_changed() const {
        if (topic_ != nullptr) {
            ++topic_->journal->truncations;
        }
    }

    /// Takes the next messages up to `commit`. Needs is_open().
    void show(Time now, const topics::Topic& stage, std::uint64_t commit);
    /// The next show() also renews the journal's figures for operators.
    void renew_figures() { owes_figures_ = true; }
    /// Tells the summary if the restoring has ended without any key.
    void notice_restored_keys();
    /// Offers it as its leader. Needs is_open().
    void announce(Time now, std::uint64_t epoch);
    /// Takes that back.
    void resign(Time now);
    /// See Topic::has_heir.
    void set_has_heir(bool has);

    void check_invariants() const { BOWLINE_CHECK(last() <= summary_.number()); }

private:
    void read(const topics::Topic& stage);
    bool copy_committed(std::uint64_t commit);
    /// These two need room for the next record, and return how many bytes they have copied.
    std::size_t copy_run(std::uint64_t commit, std::size_t bytes_max);
    std::size_t copy_keyed(std::byte* to);
    /// For a record that retires its key, or fits no slot.
    void leave_slotless(const std::byte* record, std::uint64_t key);
    void mirror_journal(const topics::JournalLink& from);

    Context& node_;
    const ReplicaSettings& settings_;
    Summary& summary_;
    StateKeeper& keeper_;
    topics::Topic* topic_ = nullptr;
    RecordReader committed_;
    std::uint64_t behind_gap_ = 0;  ///< not 0: the next topic begins there
    std::uint64_t offer_at_ = 0;
    bool is_restoring_ = false;  ///< as of the last notice_restored_keys()
    bool has_warned_of_keys_ = false;
    bool owes_figures_ = true;
};

}  // namespace bowline::topics::replicas
