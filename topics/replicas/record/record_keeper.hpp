#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "topics/replicas/deferred_work.hpp"
#include "topics/replicas/group_parts.hpp"
#include "topics/replicas/replica_set.hpp"

namespace bowline::topics::replicas {

/// Keeps the latest record that a replica has read. It reads the store from time to time, and asks it for swaps, one
/// request at a time. In a group, one topic's keeper does that, and all get the answers.
class RecordKeeper {
public:
    /// What an answer has brought, compared with the record before.
    enum class News : std::uint8_t { no_record, same_record, later_record };

    RecordKeeper(const LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}
    void join(RecordKeeper& other) { group_.add(other); }

    [[nodiscard]] const std::optional<Record>& record() const { return record_; }
    /// The store has none, or an outdated one.
    [[nodiscard]] bool lacks_record() const { return lacks_record_; }
    /// See Status::version.
    [[nodiscard]] std::uint64_t version() const {
        return epoch_won_twice_ == self_.epoch()            ? UINT64_MAX
               : record_ && record_->epoch == self_.epoch() ? record_->version
                                                            : 0;
    }
    [[nodiscard]] bool is_store_empty() const { return revision_ == 0; }
    /// Of the last request; empty if that has been answered.
    [[nodiscard]] const std::string& error() const { return error_; }
    /// How many requests the store has answered without an error.
    [[nodiscard]] std::uint64_t answers() const { return answers_; }
    /// Whether a swap of its group is under way.
    [[nodiscard]] bool is_swapping() const { return group_.any(&RecordKeeper::is_swapping_); }
    [[nodiscard]] bool may_ask() const {
        return !is_asking_ && retry_at_ <= self_.now() && self_.settings().group.decides;
    }
    /// Whether this process has won the record's epoch. Needs a record.
    [[nodiscard]] bool has_won() const {
        return record_->leader == self_.name() && record_->process == process_ && record_->is_in_sync(self_.member());
    }
    /// A leader's rounds begin with bits of its process's id. So those that followers repeat tell whom they follow.
    [[nodiscard]] std::uint64_t first_round() const { return process_ >> (kRoundBits + 1) << kRoundBits; }
    [[nodiscard]] bool is_own_round(std::uint64_t round) const { return (round ^ first_round()) >> kRoundBits == 0; }
    /// Whether it comes from a store that has gone back: another replica knows a later one, or has led its epoch.
    [[nodiscard]] bool is_outdated(const Record& record) const;
    /// The next record, in which this process leads, and is the only one in sync.
    [[nodiscard]] Record make_own(std::uint64_t epoch) const;

    /// For a swap. Needs may_ask().
    void ask(Record wanted);
    /// One that changes nothing does not use the heap.
    News on_answer(Time now, const StoreAnswer& answer);
    /// Reads soon if that replica knows a later record.
    void on_status(const Status& status);
    void read_if_due();
    /// Any thread.
    void finish_deferred_work() { reading_.finish(); }

    void check_invariants() const {
        BOWLINE_CHECK(retry_at_ <= read_at_);
        BOWLINE_CHECK(record_ ? record_->replicas == set_.names() : !self_.leads());
    }

private:
    static constexpr unsigned kRoundBits = 40;

    [[nodiscard]] bool names_other_leader(const Record& record) const;
    /// Whether this topic knows of a later one than the store has answered with.
    [[nodiscard]] bool knows_later(const Record& record) const;
    void begin_asking();

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const std::uint64_t process_ = self_.is_in_group() ? self_.settings().group.process : self_.node().host.entropy();
    GroupParts<RecordKeeper> group_{*this};
    std::optional<Record> record_;
    std::uint64_t revision_ = 0;  ///< of what the store had at its last answer
    std::uint64_t epoch_when_asked_ = 0;
    std::optional<std::uint64_t> epoch_won_twice_;
    std::uint64_t answers_ = 0;
    bool is_asking_ = false;
    bool is_swapping_ = false;
    bool lacks_record_ = false;
    std::string error_;
    Time read_at_;
    Time retry_at_;
    DeferredWork reading_{[this] { self_.node().host.ask_store({.topic = self_.record_name()}); }};
};

}  // namespace bowline::topics::replicas
