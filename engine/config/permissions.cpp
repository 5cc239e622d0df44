#include "engine/config/permissions.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include "engine/config/keys.hpp"
#include "engine/config/permission_tables.hpp"
#include "protocol/check.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::engine {

namespace {

using protocol::topics::PermissionRule;
using RuleFault = std::optional<std::string>;

/// A rule must have the first three.
constexpr std::array<std::string_view, 6> kRuleKeys = {"topics", "publish",   "subscribe",
                                                       "submit", "replicate", "services"};

// TopicPermission has a released layout, so its `submit` also holds the services. No node's name has a space.
constexpr std::string_view kServiceEntry = "service ";
constexpr std::string_view kNoServiceEntry = "service none";

TopicPermission setting_of(const PermissionRule& rule) {
    TopicPermission setting{rule.topics, rule.publish, rule.subscribe, rule.submit, rule.replicate};
    if (rule.services) {
        for (const std::string& entry : *rule.services) {
            setting.submit.push_back(std::string(kServiceEntry) + entry);
        }
        if (rule.services->empty()) {
            setting.submit.emplace_back(kNoServiceEntry);
        }
    }
    return setting;
}

/// nullptr if the key is not that of a list. Asking for `services` gives the rule that list.
std::vector<std::string>* list_in(PermissionRule& rule, std::string_view key) {
    return key == "publish"     ? &rule.publish
           : key == "subscribe" ? &rule.subscribe
           : key == "submit"    ? &rule.submit
           : key == "replicate" ? &rule.replicate
           : key == "services"  ? &rule.services.emplace()
                                : nullptr;
}

RuleFault fault_of_topics(std::string_view pattern) {
    const char* const fault = protocol::topics::fault_of_pattern(pattern);
    return fault != nullptr ? "the pattern '" + protocol::excerpt(pattern) + "' " + fault : RuleFault();
}

RuleFault fault_of_node(std::string_view entry) {
    if (entry == ">") {
        return "'>' stands for topics, not for nodes: write * for every node";
    }
    const char* const fault = protocol::topics::fault_of_node_pattern(entry);
    return fault != nullptr ? "'" + protocol::excerpt(entry) + "' " + fault : RuleFault();
}

RuleFault fault_of_service(std::string_view entry) {
    const char* const fault = protocol::topics::fault_of_service_pattern(entry);
    return fault != nullptr ? "'" + protocol::excerpt(entry) + "' " + fault : RuleFault();
}

/// Why a well-formed rule cannot follow the `earlier` ones.
RuleFault fault_of_order(std::span<const TopicPermission> earlier, const PermissionRule& rule) {
    if (earlier.size() >= protocol::topics::kPermissionRulesMax) {
        return too_many_rules();
    }
    const auto wider = std::ranges::find_if(
        earlier, [&](const TopicPermission& other) { return protocol::topics::covers(other.topics, rule.topics); });
    if (wider == earlier.end()) {
        return std::nullopt;
    }
    return "the rule for '" + rule.topics + "' would never apply, because the earlier rule for '" + wider->topics +
           "' matches all its topics: " + (wider->topics == rule.topics ? "merge the two" : "put it before that rule");
}

RuleFault fault_of_rule(std::span<const TopicPermission> earlier, const PermissionRule& rule) {
    RuleFault fault = fault_of_topics(rule.topics);
    for (const std::vector<std::string>* const list : {&rule.publish, &rule.subscribe, &rule.submit, &rule.replicate}) {
        for (auto entry = list->begin(); entry != list->end() && !fault; ++entry) {
            fault = fault_of_node(*entry);
        }
    }
    for (std::size_t i = 0; rule.services && i < rule.services->size() && !fault; ++i) {
        fault = fault_of_service((*rule.services)[i]);
    }
    return fault ? fault : fault_of_order(earlier, rule);
}

/// Removes the first word from `text`. Empty if there is none.
std::string_view take_rule_word(std::string_view& text) {
    constexpr std::string_view kBlanks = " \t\r\n";
    text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
    const std::string_view word = text.substr(0, text.find_first_of(kBlanks));
    text.remove_prefix(word.size());
    return word;
}

std::vector<std::string> split_nodes(std::string_view list) {
    std::vector<std::string> nodes;
    for (std::size_t at = 0; !list.empty() && at <= list.size(); at += nodes.back().size() + 1) {
        nodes.emplace_back(list.substr(at, list.find(',', at) - at));
    }
    return nodes;
}

/// Reads the `[[permission]]` tables of one file.
class RuleReader {
public:
    explicit RuleReader(const std::string& source) : source_(source) {}

    [[nodiscard]] Error error(const toml::source_region& at, const std::string& message) const {
        return {Error::Kind::configuration, protocol::printable(source_ + ':' + std::to_string(at.begin.line) + ':' +
                                                                std::to_string(at.begin.column) + ": " + message)};
    }

    [[nodiscard]] Result<PermissionRule> read(const toml::table& table) const {
        PermissionRule rule;
        std::set<std::string> seen;
        for (const auto& [key, node] : table) {
            const std::string name = protocol::lower_case(key.str());
            if (std::ranges::find(kRuleKeys, name) == kRuleKeys.end()) {
                return key_error(key.source(), key.str(), explain_unknown(name));
            }
            if (!seen.insert(name).second) {
                return key_error(key.source(), key.str(), "is also written in another letter case: keep only one");
            }
            BOWLINE_TRY(name == "topics" ? read_pattern(node, rule.topics)
                                         : read_nodes(name, node, *list_in(rule, name)));
        }
        for (const std::string_view key : std::span(kRuleKeys).first(3)) {
            if (!seen.contains(std::string(key))) {
                return error(table.source(),
                             "[[permission]] has no '" + std::string(key) + "': " +
                                 (key == "topics" ? "give the name of a topic, or a pattern"
                                                  : R"(list the nodes, or write ["*"] for all or [] for none)"));
            }
        }
        return rule;
    }

private:
    [[nodiscard]] Error key_error(const toml::source_region& at, std::string_view key, const std::string& wrong) const {
        return error(at, "key '" + protocol::excerpt(key) + "' of [[permission]]: " + wrong);
    }

    static std::string explain_unknown(const std::string& key) {
        if (find_key(key) != nullptr) {
            return "belongs to the node, not to a rule: move it above the first table";
        }
        const auto meant = closest(key, kRuleKeys);
        return meant ? "unknown key; did you mean '" + std::string(*meant) + "'?"
                     : "unknown key; a rule has 'topics', 'publish' and 'subscribe', and may have 'submit', "
                       "'replicate' and 'services'";
    }

    Result<void> read_pattern(const toml::node& node, std::string& pattern) const {
        if (!node.is_string()) {
            return key_error(node.source(), "topics", R"(must be one name or pattern in quotes, such as "orders.>")");
        }
        pattern = node.as_string()->get();
        const RuleFault fault = fault_of_topics(pattern);
        return fault ? key_error(node.source(), "topics", *fault) : Result<void>();
    }

    Result<void> read_nodes(const std::string& key, const toml::node& node, std::vector<std::string>& nodes) const {
        const bool has_services = key == "services";
        const auto fault_of_entry = has_services ? fault_of_service : fault_of_node;
        const char* const shape = has_services ? R"(must be a list such as ["matcher@r1", "matcher@r2"])"
                                               : R"(must be a list of names in quotes, such as ["risk", "strategy-*"])";
        if (!node.is_array()) {
            return key_error(node.source(), key, shape);
        }
        for (const toml::node& element : *node.as_array()) {
            if (const RuleFault fault = element.is_string() ? fault_of_entry(element.as_string()->get()) : shape) {
                return key_error(element.source(), key, *fault);
            }
            nodes.push_back(element.as_string()->get());
        }
        return {};
    }

    const std::string& source_;
};

}  // namespace

Result<void> read_permission_tables(const toml::node& node, const std::string& source,
                                    std::vector<TopicPermission>& rules) {
    const RuleReader reader(source);
    // An empty array is refused too: it looks as if it allowed nothing.
    if (!node.is_array_of_tables()) {
        return reader.error(node.source(), "key 'permission': write each rule as [[permission]], with double brackets");
    }
    for (const toml::node& element : *node.as_array()) {
        Result<PermissionRule> rule = reader.read(*element.as_table());
        BOWLINE_TRY(rule);
        if (const RuleFault fault = fault_of_order(rules, *rule)) {
            return reader.error(element.source(), "[[permission]]: " + *fault);
        }
        rules.push_back(setting_of(*rule));
    }
    return {};
}

std::optional<std::string> append_permission(std::vector<TopicPermission>& rules, std::string_view text) {
    const std::string malformed =
        "must be a pattern and two lists of nodes, such as 'orders publish=gateway subscribe=risk,strategy-*', not '" +
        protocol::excerpt(text) + "'";
    PermissionRule rule;
    rule.topics = take_rule_word(text);
    std::set<std::string> seen;
    for (std::string_view word = take_rule_word(text); !word.empty(); word = take_rule_word(text)) {
        const std::size_t equals = word.find('=');
        const std::string key = protocol::lower_case(word.substr(0, equals));
        if (equals == std::string_view::npos || list_in(rule, key) == nullptr || !seen.insert(key).second) {
            return malformed;
        }
        *list_in(rule, key) = split_nodes(word.substr(equals + 1));
    }
    RuleFault fault = seen.contains("publish") && seen.contains("subscribe") ? fault_of_rule(rules, rule) : malformed;
    if (!fault) {
        rules.push_back(setting_of(rule));
    }
    return fault;
}

std::string permission_text(const TopicPermission& rule) {
    const PermissionRule lists = rule_of(rule);
    return rule.topics + " publish=" + protocol::joined(rule.publish, ",") +
           " subscribe=" + protocol::joined(rule.subscribe, ",") +
           (lists.submit.empty() ? "" : " submit=" + protocol::joined(lists.submit, ",")) +
           (rule.replicate.empty() ? "" : " replicate=" + protocol::joined(rule.replicate, ",")) +
           (lists.services ? " services=" + protocol::joined(*lists.services, ",") : "");
}

std::optional<std::string> check_permissions(const Config& config) {
    for (std::size_t i = 0; i < config.permissions.size(); ++i) {
        if (const RuleFault fault =
                fault_of_rule(std::span(config.permissions).first(i), rule_of(config.permissions[i]))) {
            return "permission " + std::to_string(i + 1) + ": " + *fault;
        }
    }
    return std::nullopt;
}

std::vector<ConfigChange> compare_permissions(const std::vector<TopicPermission>& running,
                                              const std::vector<TopicPermission>& wanted) {
    std::vector<ConfigChange> changes;
    const auto add_missing = [&](const std::vector<TopicPermission>& rules, const std::vector<TopicPermission>& others,
                                 const char* verdict) {
        for (const TopicPermission& rule : rules) {
            if (std::ranges::find(others, rule) == others.end()) {
                changes.push_back({"permission '" + protocol::printable(permission_text(rule)) + "' is " + verdict});
            }
        }
    };
    add_missing(running, wanted, "gone");
    add_missing(wanted, running, "new");
    if (changes.empty() && running != wanted) {
        changes.push_back({"the permissions are in another order"});
    } else if (!changes.empty() && wanted.empty()) {
        changes.push_back({"no permission rule is left, so every node may publish and read every topic"});
    }
    return changes;
}

bool keep_permissions(const std::vector<TopicPermission>& loaded, const std::vector<TopicPermission>& given,
                      std::vector<TopicPermission>& fresh) {
    const auto [unmatched, appended] = std::ranges::mismatch(loaded, given);
    if (unmatched != loaded.end()) {
        const std::vector<TopicPermission> of_file = std::exchange(fresh, given);
        return of_file != loaded && of_file != given;
    }
    for (const TopicPermission& rule : std::span(appended, given.end())) {
        if (std::ranges::find(fresh, rule) == fresh.end()) {
            fresh.push_back(rule);
        }
    }
    return false;
}

PermissionRule rule_of(const TopicPermission& setting) {
    PermissionRule rule{setting.topics, setting.publish, setting.subscribe, {}, setting.replicate};
    std::vector<std::string> services;
    for (const std::string& entry : setting.submit) {
        if (!entry.starts_with(kServiceEntry)) {
            rule.submit.push_back(entry);
        } else if (entry != kNoServiceEntry) {
            services.push_back(entry.substr(kServiceEntry.size()));
        }
    }
    if (rule.submit.size() != setting.submit.size()) {
        rule.services = std::move(services);
    }
    return rule;
}

protocol::topics::Permissions permissions_of(const std::vector<TopicPermission>& rules) {
    std::vector<protocol::topics::PermissionRule> converted;
    converted.reserve(rules.size());
    for (const TopicPermission& rule : rules) {
        converted.push_back(rule_of(rule));
    }
    return protocol::topics::Permissions(std::move(converted));
}

std::string too_many_rules() {
    return "there are more than " + std::to_string(protocol::topics::kPermissionRulesMax) +
           " rules: let one pattern cover several topics";
}

}  // namespace bowline::engine
