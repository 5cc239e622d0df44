#include "sim/topics/permission_oracle.hpp"

#include <algorithm>

#include "protocol/topics/names.hpp"

namespace bowline::sim {

bool PermissionOracle::allows(const Rules& rules, NodeId publisher, NodeId reader, std::string_view topic) const {
    const auto lists = [this](const std::vector<std::string>& entries, NodeId node) {
        const std::string name = node != kNoNode ? names_[node] : "";
        bool is_listed = std::ranges::count(entries, name) != 0;
        for (std::size_t length = 0; length <= name.size(); ++length) {
            is_listed = is_listed || std::ranges::count(entries, name.substr(0, length) + '*') != 0;
        }
        return is_listed;
    };
    for (const protocol::topics::PermissionRule& rule : rules) {
        if (protocol::topics::matches(rule.topics, topic)) {
            return lists(rule.publish, publisher) && lists(rule.subscribe, reader);
        }
    }
    return rules.empty();
}

bool PermissionOracle::has_allowed(NodeId decider, NodeId publisher, NodeId reader, std::string_view topic,
                                   Time since) const {
    for (auto period = periods_[decider].rbegin(); period != periods_[decider].rend(); ++period) {
        if (allows(period->rules, publisher, reader, topic)) {
            return true;
        }
        if (period->from < since) {
            break;
        }
    }
    return false;
}

bool PermissionOracle::is_allowed(NodeId publisher, NodeId reader, std::string_view topic) const {
    return allows(rules(publisher), publisher, reader, topic) && allows(rules(reader), publisher, reader, topic);
}

bool PermissionOracle::was_ever_denied(NodeId publisher, NodeId reader, std::string_view topic) const {
    const auto denies = [&](const Period& period) { return !allows(period.rules, publisher, reader, topic); };
    return std::ranges::any_of(periods_[publisher], denies) || std::ranges::any_of(periods_[reader], denies);
}

}  // namespace bowline::sim
