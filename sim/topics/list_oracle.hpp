#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/clock.hpp"
#include "topics/list/list_asking.hpp"

namespace bowline::sim {

struct TopicWorld;

/// Checks one process's list of topics against what the publishers had when it asked (R16), and against the rules
/// (R29).
class ListOracle {
public:
    ListOracle(const TopicWorld& world, NodeId node, const topics::ListAsking& list)
        : world_(world), node_(node), list_(list) {}

    void on_request(const std::string& pattern);
    /// What the list lacks of that node, or has wrongly; nullptr if nothing.
    [[nodiscard]] const char* owed(NodeId publisher) const;

private:
    /// A matching topic at the time of the request.
    struct Expected {
        NodeId publisher;
        protocol::topics::TopicId id;
        Time born;  ///< tells it from the topic of a later process
        std::uint64_t sent;
    };

    const TopicWorld& world_;
    const NodeId node_;
    const topics::ListAsking& list_;
    std::vector<Expected> expected_;
    Time asked_at_;
};

}  // namespace bowline::sim
