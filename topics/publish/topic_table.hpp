#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/publish/topic.hpp"

namespace bowline::topics {

/// A peer that uses no topics never says hello, so the wait for one needs a limit.
inline constexpr Duration kHelloTime = Duration::ms(1000);

/// The node's topics, by label and by id.
class TopicTable {
public:
    explicit TopicTable(TopicContext& node) : node_(node) {}

    /// Those that subscribers can read, oldest first.
    [[nodiscard]] const std::pmr::vector<Topic*>& topics() const { return topics_; }
    /// One of those, or nullptr.
    [[nodiscard]] Topic* at(std::size_t id) const { return id < slots_.size() ? slots_[id] : nullptr; }
    /// No topic has had this id or a higher one.
    [[nodiscard]] std::size_t ids_used() const { return slots_.size(); }
    /// Also a closed one. nullptr once it has been discarded.
    [[nodiscard]] const Topic* labelled(Label label) const {
        return made_.contains(label) ? &made_.at(label) : nullptr;
    }
    /// Of any topic that the node has ever had.
    [[nodiscard]] NameId name_of(Label label) const {
        return label - kOwnLabel < names_.size() ? names_[label - kOwnLabel] : 0;
    }
    /// When the first of those was opened.
    [[nodiscard]] Time first_born() const { return first_born_; }
    /// The end of a wait for hellos that has begun at `since`. Time without polls does not count.
    /// `at_least`: how long it lasts after such time.
    [[nodiscard]] Time hellos_due(Time since, Duration at_least = kHelloTime) const {
        return std::max(since + kHelloTime, unpolled_until_ + at_least);
    }
    void on_polled_again() { unpolled_until_ = now(); }
    /// Whether some topic is private, or has been closed.
    [[nodiscard]] bool has_unreadable() const { return names_.size() != topics_.size(); }
    /// Also one that is still being closed. Only of Role::plain, and none that is served.
    [[nodiscard]] const Topic* find(std::string_view name) const;
    [[nodiscard]] const std::pmr::vector<Topic*>& closing() const { return closing_; }
    /// By id, with nullptr for the others. Empty until a topic has had a journal.
    [[nodiscard]] const std::vector<Topic*>& journaled() const { return journaled_; }

    /// That add() is going to give; nothing if all are taken.
    [[nodiscard]] std::optional<TopicId> next_id() const;
    /// A replica makes new logs at each change of the leader, so the program must leave it that many ids.
    void reserve_for_replica(std::size_t ids) { claimed_ += ids; }
    [[nodiscard]] bool has_room_for_program() const { return claimed_ < protocol::topics::kTopicsMax && next_id(); }
    /// The ids that the program cannot get, also those of topics that are being closed. Any thread.
    [[nodiscard]] std::size_t ids_taken() const { return claimed_; }
    /// A release up to 0.3.0 cannot read a topic whose id it has seen before, so from now on ids are reused as late as
    /// possible.
    void meet_old_peer() { has_met_old_peer_ = true; }
    /// `memory`: see TopicWriter.
    Topic& add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory, std::uint64_t epoch,
               const Journaling& journaling = {});
    /// The topic takes no more messages. Polls do the rest, and end with a `closed` item.
    void close(Topic& topic);
    /// No subscriber can read the topic any more.
    void withdraw(Topic& topic);
    /// Calls `is_free(topic)` for each that is being closed, and frees the ids of those for which it returns true.
    template <typename IsFree>
    void free_if(IsFree&& is_free) {
        std::erase_if(closing_, [&](Topic* topic) { return is_free(*topic) && free(*topic); });
    }
    /// Destroys a topic that is closed.
    void discard(const Topic& topic) { made_.erase(made_.find(topic.label)); }

    void begin_stop() { is_stopping_ = true; }
    [[nodiscard]] bool is_stopping() const { return is_stopping_; }

    void set_clock(const ExactClock& clock) { clock_ = clock; }
    /// See ExactClock.
    [[nodiscard]] Time now(Time polled = {}) const { return clock_.now(polled); }
    /// Has a poll call Publishing::on_deadline() by then.
    void look_by(Time time) { node_.agenda.advance(Task::topics, time); }
    void look_soon() { look_by(Time()); }
    /// The same, if a topic is being closed.
    void look_at_closing() { look_by(closing_.empty() ? Time::never() : Time()); }
    void check_invariants() const;

private:
    bool free(Topic& topic);

    TopicContext& node_;
    ExactClock clock_;
    std::map<Label, Topic> made_;
    std::deque<NameId> names_;  ///< by label
    Time first_born_;
    Time unpolled_until_;
    std::pmr::vector<Topic*> topics_{node_.memory};
    std::pmr::vector<Topic*> slots_{node_.memory};  ///< by id
    std::pmr::list<TopicId> free_ids_{node_.memory};
    std::pmr::vector<Topic*> closing_{node_.memory};
    std::vector<Topic*> journaled_;
    std::atomic<std::size_t> claimed_{0};  ///< the ids of the program's topics, and those reserved for replicas
    bool is_stopping_ = false;
    bool has_met_old_peer_ = false;
    std::array<std::uint8_t, protocol::topics::kTopicsMax> awaiting_{};  ///< for ReadyTopics, while an id is free
};

}  // namespace bowline::topics
