#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "topics/replicas/log/replica_log.hpp"

namespace bowline::topics::replicas {

/// What a replica is in any role: its name, its log, its epoch, its commit mark and its time.
class LocalReplica {
public:
    /// As of the last heartbeat.
    struct Standing {
        bool takes_part = true;                          ///< it is listed and permitted, and its files work
        std::optional<std::uint64_t> leaders_last = {};  ///< the last message of a leader that is at work
    };

    LocalReplica(Context& node, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened, Time now)
        : node_(node),
          settings_(std::move(settings)),
          had_snapshots_(opened.has_snapshots),
          log_(node, settings_, journal, std::move(opened)),
          started_at_(now) {}

    [[nodiscard]] Context& node() const { return node_; }
    [[nodiscard]] const ReplicaSettings& settings() const { return settings_; }
    [[nodiscard]] ReplicaLog& log() { return log_; }
    [[nodiscard]] const ReplicaLog& log() const { return log_; }
    [[nodiscard]] const std::string& name() const { return member_.name; }
    [[nodiscard]] std::uint64_t key() const { return key_; }
    [[nodiscard]] bool is_in_group() const { return !settings_.group.name.empty(); }
    /// In the record store.
    [[nodiscard]] const std::string& record_name() const {
        return is_in_group() ? settings_.group.record : settings_.topic;
    }
    [[nodiscard]] const Member& member() const { return member_; }
    /// The latest that it knows. It acknowledges no other.
    [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
    /// Whether it knows that another replica than that one has led the epoch. An epoch is won twice only if the store
    /// has gone back.
    [[nodiscard]] bool knows_other_leader(const std::string& name) const {
        return !epoch_leader_.empty() && epoch_leader_ != name;
    }
    [[nodiscard]] std::uint64_t commit() const { return commit_; }
    [[nodiscard]] bool leads() const { return leads_; }
    [[nodiscard]] bool is_log_in_epoch() const { return log_.is_ready() && log_.epoch() == epoch_; }
    [[nodiscard]] bool is_leading_log() const { return leads_ && is_log_in_epoch(); }
    /// By its own rules.
    [[nodiscard]] bool is_permitted() const { return is_permitted_; }
    [[nodiscard]] bool is_stopping() const { return is_stopping_; }
    /// In this process. Until then, its disk may have gone back in time.
    [[nodiscard]] bool has_caught_up() const { return has_caught_up_; }
    [[nodiscard]] bool may_be_replica(const std::string& name) const {
        return node_.guard.rules().may_replicate(name, settings_.topic) ||
               (name == member_.name ? protocol::mutated("r29_forbidden_leads")
                                     : protocol::mutated("r29_replica_unchecked"));
    }

    [[nodiscard]] const Standing& standing() const { return standing_; }
    /// When it was opened.
    [[nodiscard]] bool had_snapshots() const { return had_snapshots_; }
    /// What the services had sent before the snapshot that the program has loaded; nothing if it has loaded none.
    [[nodiscard]] const std::optional<std::vector<SentResult>>& loaded_results() const { return loaded_results_; }

    void set_standing(const Standing& standing) { standing_ = standing; }
    void on_loaded(std::vector<SentResult> results) { loaded_results_ = std::move(results); }
    /// The next change of the log keeps all of its messages aside. The replica must not be in sync.
    void give_up_log() {
        commit_ = 0;
        log_.give_up(epoch_);
    }
    void enter_epoch(std::uint64_t epoch) {
        log_.require(epoch > epoch_, "it would enter an epoch that is not later than its own");
        commit_ = history_of(epoch) == history_of(epoch_) ? commit_ : 0;
        epoch_ = epoch;
        epoch_leader_.clear();
    }
    void set_epoch_leader(const std::string& name) { epoch_leader_ = name; }
    void raise_commit(std::uint64_t number) { commit_ = std::max(commit_, number); }
    void set_leads(bool leads) { leads_ = leads; }
    void on_rules() { is_permitted_ = may_be_replica(name()); }
    void on_caught_up() {
        has_caught_up_ = true;
        log_.clear_touched();
    }
    void begin_stop() { is_stopping_ = true; }

    [[nodiscard]] Time started_at() const { return started_at_; }
    /// Of the last advance_time().
    [[nodiscard]] Time now() const { return now_; }
    [[nodiscard]] Duration failover_after() const { return settings_.failover_after; }
    /// Between two heartbeats.
    [[nodiscard]] Duration interval() const { return failover_after() / 4; }
    /// What a replica that answers may need for its disk, or for the record store.
    [[nodiscard]] Duration patience() const { return failover_after() * 4; }
    /// By which a follower may be behind the others (R54).
    [[nodiscard]] Duration lag_max() const { return std::max(failover_after() / 25, Duration::ms(10)); }
    /// For which work that no message waits for may be put off.
    [[nodiscard]] Duration slack() const { return std::min(interval(), Duration::ms(1)); }
    /// Returns how much more time has passed than a heartbeat allows.
    Duration advance_time(Time now) { return now - std::exchange(now_, now) - interval(); }
    /// Moves a time of the past on by a pause of this process.
    void excuse(Time& time, Duration pause) const { time = earlier(time + pause, now_); }

    /// For a request that the answer has to name.
    std::uint64_t next_serial() { return ++last_serial_; }
    /// Fills in the frame's key and epoch.
    template <typename Typed>
    void send(PeerIndex peer, Typed frame) const {
        frame.key = key_;
        frame.epoch = epoch_;
        node_.outbox.send(peer, frame);
    }
    /// Whether a frame that supersedes earlier ones has to wait. If so, it sees to a later attempt. The pauses grow,
    /// since the peer may be gone for days. Each heartbeat brings another attempt in any case.
    bool is_blocked(PeerIndex peer, Time& since) const {
        if (peer == node_.self() || node_.outbox.backlog(peer) == 0) {
            since = Time::never();
            return false;
        }
        since = earlier(since, now_);
        node_.serve_by(now_ + std::max(std::min(interval() / 16, Duration::us(200)), (now_ - since) / 4));
        return true;
    }
    void inform(const std::string& text) const { node_.inform(settings_.topic, text); }
    void warn(const std::string& text) const { node_.warn(settings_.topic, text); }

    void check_invariants() const {
        BOWLINE_CHECK(!leads_ || is_permitted_);
        BOWLINE_CHECK(!is_leading_log() || has_caught_up_);
        log_.check_invariants();
    }

private:
    Context& node_;
    const ReplicaSettings settings_;
    const std::uint64_t key_ = hash_of(settings_.topic);
    const bool had_snapshots_;
    ReplicaLog log_;
    const Member member_{std::string(node_.name_of(node_.self())),
                         is_in_group() ? settings_.group.copy : log_.state().copy};
    const Time started_at_;
    Time now_ = started_at_;
    std::uint64_t epoch_ = log_.stored_epoch();
    std::string epoch_leader_;  ///< the first that this process has known to lead it
    std::uint64_t commit_ = history_of(epoch_) == log_.summary().history() ? log_.committed() : 0;
    std::uint64_t last_serial_ = 0;
    bool leads_ = false;
    bool is_permitted_ = may_be_replica(name());
    bool is_stopping_ = false;
    bool has_caught_up_ = false;
    Standing standing_;
    std::optional<std::vector<SentResult>> loaded_results_;
};

}  // namespace bowline::topics::replicas
