#include "protocol/topics/permissions.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::protocol::topics {

const char* fault_of_node_pattern(std::string_view entry) {
    const std::string_view name = entry.ends_with('*') ? entry.substr(0, entry.size() - 1) : entry;
    if (entry != "*" && !wire::NodeName::make(name)) {
        return "is not a node's name, which has 1 to 63 printable ASCII characters without space";
    }
    return name.find('*') != std::string_view::npos ? "has a * before its end: write a name, a prefix and *, or only *"
                                                    : nullptr;
}

bool Permissions::allows(std::vector<std::string> PermissionRule::*list, std::string_view node,
                         std::string_view topics) const {
    const auto is_node = [node](std::string_view entry) {
        return entry.ends_with('*') ? node.starts_with(entry.substr(0, entry.size() - 1)) : entry == node;
    };
    for (const PermissionRule& rule : rules_) {
        if (overlaps(rule.topics, topics) && std::ranges::any_of(rule.*list, is_node)) {
            return true;
        }
        if (covers(rule.topics, topics) && !mutated(Mutant::r29_any_rule_allows)) {
            return false;
        }
    }
    return rules_.empty() || mutated(Mutant::r29_unmatched_is_open);
}

bool Permissions::is_public(std::string_view topic) const {
    return may_subscribe({}, topic);  // only `*` matches a node without a name
}

Permissions Permissions::for_topic(std::string_view topic) const {
    if (rules_.empty()) {
        return {};
    }
    const auto found =
        std::ranges::find_if(rules_, [topic](const PermissionRule& rule) { return matches(rule.topics, topic); });
    return Permissions({found != rules_.end() ? *found : rules_.front()});
}

}  // namespace bowline::protocol::topics
