#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/histogram.hpp"

namespace bowline::topics::replicas {

/// One of this node's replicas, for operators.
struct ReplicaFigures {
    /// Each replica of the topic, as this one sees it.
    struct Member {
        std::string name;
        bool is_up = false;
        bool is_in_sync = false;
        bool is_best = false;    ///< there is no leader, and this is the one to force
        bool is_slow = false;    ///< only a leader knows: see InSyncSet::is_slow()
        std::uint64_t last = 0;  ///< its last message, as it has last told
        std::uint64_t lag = 0;   ///< behind the leader's last message, or this node's if it hears no leader
    };

    std::string topic;
    std::string group;   ///< empty: none
    std::string leader;  ///< empty if this replica hears none
    bool leads = false;
    std::uint64_t epoch = 0;
    std::uint64_t last = 0;
    std::uint64_t committed = 0;
    std::uint64_t in_sync_min = 0;
    std::uint64_t submitters = 0;
    std::uint64_t snapshot = 0;        ///< the last message that its newest snapshot covers; 0: none is known
    std::uint64_t leader_changes = 0;  ///< that this process has seen
    bool has_store = false;            ///< the record store has answered the last request
    std::string trouble;               ///< what an operator should know, and do
    std::string_view unfit_because;    ///< static; empty if it is fit to lead
    std::vector<Member> members;
    std::vector<Member> observers;  ///< an observer knows only itself
};

/// From a send until its submitter learns of the commit. One submission at a time is timed.
using CommitTimes = dataplane::SharedHistogram<0>;

struct SubmitterFigures {
    std::string topic;
    std::string leader;  ///< empty: none
    std::uint64_t submitted = 0;
    std::uint64_t committed = 0;
    CommitTimes commit_times = {};
    std::uint64_t dropped = 0;
    std::uint64_t results_missing = 0;  ///< how often its service has been told so
    std::uint64_t results_differ = 0;   ///< likewise
};

struct Figures {
    std::vector<ReplicaFigures> replicas;
    std::vector<SubmitterFigures> submitters;
    std::vector<std::string> risks;  ///< what may keep the next failover from reaching the record store
};

/// What an operator asks of a replica. The asking thread waits for `is_done`.
struct Command {
    enum class Kind : std::uint8_t { hand_over, add, remove, replace, force, force_worse, repair };

    Command(Kind what, std::string its_topic, std::string removed, std::string added)
        : kind(what), topic(std::move(its_topic)), old_name(std::move(removed)), new_name(std::move(added)) {}
    /// `why`: empty if it has succeeded.
    void finish(std::string why) {
        refusal = std::move(why);
        is_done = true;
    }

    const Kind kind;
    const std::string topic;
    const std::string old_name;  ///< that is to go
    const std::string new_name;  ///< that is to come, or to lead. Empty for any successor
    std::string refusal;
    std::atomic<bool> is_done{false};
    std::atomic<bool> is_withdrawn{false};  ///< nobody waits any more
};

}  // namespace bowline::topics::replicas
