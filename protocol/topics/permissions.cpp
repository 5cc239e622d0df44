#include "protocol/topics/permissions.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::protocol::topics {
namespace {

bool is_named_by(std::string_view entry, std::string_view name) {
    return entry.ends_with('*') ? name.starts_with(entry.substr(0, entry.size() - 1)) : entry == name;
}

}  // namespace

const char* fault_of_node_pattern(std::string_view entry) {
    const std::string_view name = entry.ends_with('*') ? entry.substr(0, entry.size() - 1) : entry;
    if (entry != "*" && !wire::NodeName::make(name)) {
        return "is not a node's name, which has 1 to 63 printable ASCII characters without space";
    }
    return name.contains('*') ? "has a * before its end: write a name, a prefix and *, or only *" : nullptr;
}

const char* fault_of_service_pattern(std::string_view entry) {
    const std::size_t at = entry.find('@');
    if (at == std::string_view::npos || fault_of_node_pattern(entry.substr(0, at)) != nullptr ||
        fault_of_node_pattern(entry.substr(at + 1)) != nullptr) {
        return "is not SERVICE@NODE, such as matcher@r1: each part is a name, a prefix and *, or only *";
    }
    return nullptr;
}

bool Permissions::allows(std::vector<std::string> PermissionRule::*list, std::string_view node,
                         std::string_view topics) const {
    const auto is_node = [node](std::string_view entry) { return is_named_by(entry, node); };
    for (const PermissionRule& rule : rules_) {
        if (overlaps(rule.topics, topics) && std::ranges::any_of(rule.*list, is_node)) {
            return true;
        }
        if (covers(rule.topics, topics) && !mutated("r29_any_rule_allows")) {
            return false;
        }
    }
    return rules_.empty() || mutated("r29_unmatched_is_open");
}

bool Permissions::may_serve(std::string_view node, std::string_view topic, std::string_view service) const {
    const auto rule =
        std::ranges::find_if(rules_, [topic](const PermissionRule& it) { return matches(it.topics, topic); });
    if (rule == rules_.end()) {
        return rules_.empty();
    }
    const auto is_node = [node](std::string_view entry) { return is_named_by(entry, node); };
    const auto is_instance = [&](std::string_view entry) {
        const std::size_t at = entry.find('@');
        return is_named_by(entry.substr(0, at), service) && is_node(entry.substr(at + 1));
    };
    return (std::ranges::any_of(rule->publish, is_node) || std::ranges::any_of(rule->submit, is_node)) &&
           (!rule->services || std::ranges::any_of(*rule->services, is_instance));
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
