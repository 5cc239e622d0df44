#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "topics/common/context.hpp"
#include "topics/publish/offers.hpp"
#include "topics/publish/opens.hpp"
#include "topics/publish/searches.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Follows changes of who may read this node's topics, and reports refusals (R29).
class ReadPermissions {
public:
    ReadPermissions(TopicContext& node, TopicTable& table, Offers& offers, Searches& searches, Opens& opens)
        : node_(node), table_(table), offers_(offers), searches_(searches), opens_(opens) {}

    /// The guard has new rules in place of `before`.
    void on_rules(Time now, const Permissions& before);
    /// The peer had read the topic before it lost its index. If it may not now, it is told like one that kept it (R49).
    void judge_returned(Topic& topic, PeerIndex peer);
    /// These two return false for a frame that no subscriber sends.
    bool on_pattern(PeerIndex peer, const PatternFrame& frame);
    bool on_declined(Time now, PeerIndex peer, const DeclinedFrame& frame);
    void on_new_stream(PeerIndex peer) { patterns_.erase(peer); }
    /// Reports the peers whose denied patterns match a new topic.
    void report_denied_patterns(Topic& topic);
    void check_invariants() const;

private:
    /// A peer's subscription. It is known only to a node that has rules, and serves only to report refusals.
    struct Pattern {
        std::pmr::string text;
        bool is_denied = false;
    };

    void follow_rules(Time now, Topic& topic, const Permissions& before);
    /// `was_waiting`: for room among the subscribers.
    void revoke(Time now, Topic& topic, PeerIndex peer, bool was_waiting);
    void judge_pattern(PeerIndex peer, std::uint64_t subscription, Pattern& pattern);

    TopicContext& node_;
    TopicTable& table_;
    Offers& offers_;
    Searches& searches_;
    Opens& opens_;
    /// On the present streams, by subscription.
    std::pmr::map<PeerIndex, std::pmr::map<std::uint64_t, Pattern>> patterns_{node_.memory};
};

}  // namespace bowline::topics
