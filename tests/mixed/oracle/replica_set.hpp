#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

/// A topic's row in the answer to `bowline ctl replicas`.
struct ReplicaView {
    std::string leader = {};
    std::set<std::string> in_sync = {};
    std::uint64_t committed = 0;
    std::uint64_t snapshot = 0;
};

struct CommandAnswer {
    std::string error = {};  ///< empty unless the command was refused
    std::map<std::string, ReplicaView> topics = {};
};

/// The replicas of all replicated topics: their settings, and who leads.
class ReplicaSet {
public:
    /// Draws the settings.
    explicit ReplicaSet(Feature& feature);

    /// Only in a feature's constructor.
    void add_topic(const std::string& topic);
    /// Gives a node the settings for the topics. `spare` is a further replica in the record of the first topic.
    void configure(Config& config, const std::string& spare = {}) const;
    [[nodiscard]] const std::vector<std::string>& topics() const { return topics_; }
    [[nodiscard]] bool has(const std::string& node) const { return members.contains(node); }
    [[nodiscard]] std::size_t in_sync_min() const;

    void on_leadership_gained(const std::string& node, const Event& event);
    /// Who had last gained the leadership by that time. A leader gains it only once it can commit.
    [[nodiscard]] std::string leader_at(const std::string& topic, Time time) const;
    /// Whether the node has led any topic at some time while the fault lasted.
    [[nodiscard]] bool has_led_during(const std::string& node, const Fault& fault) const;
    /// What a healthy replica has said lately. It is kept up to date only while a fault lasts.
    [[nodiscard]] ReplicaView view(const std::string& topic) const;

    /// By when the replica of a fault that has ended is in sync again, if nothing else goes wrong.
    [[nodiscard]] Time back_in_sync_at(const Fault& fault) const;

    /// Whether the node runs, and has no lasting fault.
    [[nodiscard]] bool is_healthy(const std::string& node) const;
    /// Only in an action: gives a node an operator's command.
    CommandAnswer ask(const std::string& node, const std::map<std::string, std::string>& request);

    /// Whether no member may still be kept out for its earlier failures.
    [[nodiscard]] bool is_done() const;
    /// Fails unless all members are in sync again.
    void check_end();

    /// Whether a forced leader of that topic may lack what was committed at that time.
    [[nodiscard]] bool may_have_lost(const std::string& topic, Time time) const {
        return was_forced(topic) && time < forced_until;
    }
    [[nodiscard]] bool was_forced(const std::string& topic) const {
        return forced_topics.contains(topic) || (is_group && was_forced());
    }
    /// In any topic.
    [[nodiscard]] bool was_forced() const { return !forced_topics.empty(); }

    Run& run;
    std::set<std::string> members;
    bool is_group;
    std::set<std::string> forced_topics;
    Time forced_until = {};  ///< kNever while an operator forces a leader

private:
    struct Leadership {
        std::string node;
        Time since;
    };

    void survey();

    Feature& feature_;
    std::uint32_t in_sync_min_;  ///< 0 is `auto`
    bool is_in_memory_;
    std::vector<std::string> topics_;
    std::map<std::string, std::map<std::uint64_t, Leadership>> leaders_;  ///< by topic and epoch
    std::map<std::string, ReplicaView> views_;
    std::uint64_t& takeovers_;
};

}  // namespace bowline::mixed
