#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "control/topics/item.hpp"
#include "control/topics/subscribing.hpp"
#include "control/topics/topic.hpp"
#include "sim/clock.hpp"
#include "sim/ranges.hpp"

namespace bowline::sim {

/// Checks the contract of topics against what applications do and are handed (R15 to R18). It keeps its own record of
/// every log, and only records violations. Thread: the one that runs the simulation.
class TopicOracle {
public:
    /// What a process has had of one publisher under one name, over all epochs.
    struct Reading {
        std::vector<NumberRange> messages;
        std::vector<NumberRange> gaps;
        std::uint64_t epoch = 0;
        std::uint64_t next = 0;
        bool is_open = false;
        bool is_refused = false;
        bool wants_latest = false;
    };

    /// `names`: of all nodes. Both outlive this.
    TopicOracle(const Clock& clock, const std::vector<std::string>& names)
        : clock_(clock), names_(names), subscriptions_(names.size()) {}
    void set_origin(Time origin) { origin_ = origin; }

    // — publishers —

    [[nodiscard]] std::uint64_t next_epoch() const { return logs_.size() + 1; }
    /// `topic` has next_epoch(), and lives until on_end().
    void on_open(NodeId node, const control::topics::Topic& topic);
    void on_publish(std::uint64_t epoch, std::uint64_t number, std::size_t size, std::optional<std::uint64_t> key);
    /// Call whenever the topic's holders may have changed.
    void on_holders(std::uint64_t epoch);

    // — subscribers —

    void on_subscribe(NodeId node, std::uint64_t id, const control::topics::Interest& interest);
    void on_cancel(NodeId node, std::uint64_t id);
    void on_item(NodeId node, NodeId publisher, const control::topics::Feed& feed, const control::topics::Item& item);

    void on_stop(NodeId node);
    /// The node's process has ended.
    void on_end(NodeId node);
    void fail(NodeId node, const std::string& what);

    // — what is known —

    [[nodiscard]] const Reading& reading(NodeId node, NodeId publisher, const std::string& name) const;
    /// What the node has yet to get from a running publisher, or that has yet to hear of it; nullptr if nothing.
    [[nodiscard]] const char* owed(NodeId node, NodeId publisher) const;
    [[nodiscard]] std::uint64_t delivered() const { return delivered_; }
    [[nodiscard]] std::uint64_t gaps() const { return gaps_; }
    [[nodiscard]] const std::string& violation() const { return violation_; }

private:
    struct Message {
        std::size_t size;
        std::optional<std::uint64_t> key;
    };
    struct Hold {
        std::uint64_t serial;
        std::uint64_t from;  ///< the first number that was published under it
    };
    struct Log {
        NodeId node;
        std::string name;
        Time born;
        const control::topics::Topic* topic;  ///< nullptr once its process has ended
        bool is_stopping = false;
        std::vector<Message> messages = {};
        std::map<std::uint64_t, std::uint64_t> newest = {};  ///< numbers, by key
        std::map<NodeId, Hold> holds = {};
    };
    struct Subscription {
        std::uint64_t id;
        control::topics::Interest interest;
        Time made;
        bool may_inherit = false;  ///< a topic that a cancelled one has begun to read
    };

    [[nodiscard]] const Subscription* earliest_for(NodeId node, std::string_view name) const;
    [[nodiscard]] std::string check_start(NodeId node, const Log& log, const control::topics::Item& item) const;
    [[nodiscard]] static std::string check_gap(NodeId node, const Log& log, const Reading& reading, NumberRange gap);
    [[nodiscard]] std::string check_next(NodeId node, const Reading& reading, const control::topics::Item& item) const;

    const Clock& clock_;
    const std::vector<std::string>& names_;
    Time origin_;
    std::vector<Log> logs_;                                 ///< by epoch, from 1
    std::vector<std::vector<Subscription>> subscriptions_;  ///< by node, the earliest first
    std::map<std::tuple<NodeId, NodeId, std::string>, Reading> readings_;
    std::uint64_t delivered_ = 0;
    std::uint64_t gaps_ = 0;
    std::string violation_;
};

/// A node's peers are the others in order, and then the node itself.
[[nodiscard]] inline NodeId node_of_peer(NodeId self, std::size_t nodes, dataplane::PeerIndex peer) {
    return peer + 1U == nodes ? self : static_cast<NodeId>(peer < self ? peer : peer + 1);
}

}  // namespace bowline::sim
