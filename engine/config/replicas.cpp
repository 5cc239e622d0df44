#include "engine/config/replicas.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "engine/config/device.hpp"
#include "engine/config/keys.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/names.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::engine {

namespace {

std::string_view without_outer_spaces(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    return text.substr(0, text.find_last_not_of(" \t") + 1);
}

std::optional<std::string> fault_of_replica_list(const std::string& entry) {
    namespace replicas = topics::replicas;
    const ReplicaList list = parse_replica_list(entry);
    if (!entry.contains('=')) {
        return "it must be a topic and its replicas, such as 'orders=r1,r2,r3'";
    }
    if (const char* const fault = protocol::topics::fault_of_name(list.topic)) {
        return fmt::format("the topic's name {}", fault);
    }
    for (const std::string& name : list.replicas) {
        if (!is_legal_name(name)) {
            return "a node's name has 1 to 63 printable ASCII characters without space; put commas between the names";
        }
        if (std::ranges::count(list.replicas, name) > 1) {
            return fmt::format("'{}' is there twice; each replica must be another node", name);
        }
    }
    if (list.replicas.size() < replicas::kReplicasMin || list.replicas.size() > replicas::kReplicasMax) {
        return fmt::format("a topic has {} to {} replicas, not {}", replicas::kReplicasMin, replicas::kReplicasMax,
                           list.replicas.size());
    }
    return std::nullopt;
}

/// Whether a group that is well-formed fits the setting `replicas`.
std::optional<std::string> fault_of_group_in(const Config& config, const ReplicaList& group) {
    const auto list_of = [&](const std::string& topic) {
        const auto found =
            std::ranges::find_if(config.replicas, [&](const std::string& it) { return it.starts_with(topic + '='); });
        return found != config.replicas.end() ? parse_replica_list(*found).replicas : std::vector<std::string>();
    };
    if (!list_of(group.topic).empty()) {
        return "a replicated topic has that name; give the group another";
    }
    for (const std::string& topic : group.replicas) {
        if (list_of(topic).empty()) {
            return fmt::format("'{}' is not a replicated topic; add it to 'replicas'", topic);
        }
        if (!std::ranges::is_permutation(list_of(topic), list_of(group.replicas.front()))) {
            return fmt::format("'{}' and '{}' have different replicas; give them the same in 'replicas'",
                               group.replicas.front(), topic);
        }
    }
    return std::nullopt;
}

}  // namespace

std::vector<std::string> split_replica_lists(std::string_view text) {
    std::vector<std::string> entries;
    while (!text.empty()) {
        const std::string_view word = text.substr(0, text.find(','));
        text.remove_prefix(std::min(word.size() + 1, text.size()));
        if (const std::size_t equals = word.find('='); equals != std::string_view::npos) {
            entries.push_back(fmt::format("{}={}", without_outer_spaces(word.substr(0, equals)),
                                          without_outer_spaces(word.substr(equals + 1))));
        } else if (const std::string_view name = without_outer_spaces(word); !name.empty()) {
            (entries.empty() ? entries.emplace_back() : entries.back().append(",")).append(name);
        }
    }
    return entries;
}

ReplicaList parse_replica_list(std::string_view entry) {
    ReplicaList list{std::string(entry.substr(0, entry.find('='))), {}};
    for (std::size_t at = list.topic.size() + 1; at < entry.size(); at += list.replicas.back().size() + 1) {
        list.replicas.emplace_back(entry.substr(at, entry.find(',', at) - at));
    }
    return list;
}

std::optional<std::string> fault_of_replica_lists(const std::vector<std::string>& entries) {
    std::set<std::string> topics;
    for (const std::string& entry : entries) {
        std::optional<std::string> fault = fault_of_replica_list(entry);
        if (!fault && !topics.insert(parse_replica_list(entry).topic).second) {
            fault = "that topic is listed twice";
        }
        if (fault) {
            return fmt::format("has '{}': {}", protocol::excerpt(entry), *fault);
        }
    }
    return std::nullopt;
}

std::optional<std::string> fault_of_replica_groups(const std::vector<std::string>& entries) {
    std::set<std::string> names;
    for (const std::string& entry : entries) {
        ReplicaList group = parse_replica_list(entry);
        const auto fault = [&](const std::string& text) {
            return fmt::format("has '{}': {}", protocol::excerpt(entry), text);
        };
        if (group.replicas.size() < 2) {
            return fault("it must be a group's name and two or more topics, such as 'desk=orders,reports'");
        }
        group.replicas.push_back(group.topic);
        for (const std::string& name : group.replicas) {
            if (const char* const wrong = protocol::topics::fault_of_name(name)) {
                return fault(fmt::format("the name '{}' {}", protocol::excerpt(name), wrong));
            }
            if (!names.insert(name).second) {
                return fault(
                    fmt::format("'{}' is there twice; a topic is in one group, and each group has its own name", name));
            }
        }
    }
    return std::nullopt;
}

std::string group_of(const Config& config, const std::string& topic) {
    for (const std::string& entry : config.replica_groups) {
        if (const ReplicaList group = parse_replica_list(entry); std::ranges::count(group.replicas, topic) != 0) {
            return group.topic;
        }
    }
    return {};
}

std::vector<ReplicaList> own_replica_lists(const Config& config) {
    std::vector<ReplicaList> lists;
    for (const std::string& entry : config.replicas) {
        if (ReplicaList list = parse_replica_list(entry);
            std::ranges::count(list.replicas, config.name) != 0 ||
            config.replica_priority == Config::ReplicaPriority::observer) {
            lists.push_back(std::move(list));
        }
    }
    return lists;
}

std::optional<std::string> check_replica_keys(const Config& config) {
    if (const std::optional<std::string> fault = fault_of_replica_lists(config.replicas)) {
        return "key 'replicas': " + *fault;
    }
    if (const std::optional<std::string> fault = fault_of_replica_groups(config.replica_groups)) {
        return "key 'replica_groups': " + *fault;
    }
    for (const std::string& entry : config.replica_groups) {
        if (const std::optional<std::string> fault = fault_of_group_in(config, parse_replica_list(entry))) {
            return fmt::format("key 'replica_groups': has '{}': {}", entry, *fault);
        }
    }
    for (const std::string& pattern : config.journal_retain_since_snapshot) {
        const auto is_matched = [&](const std::string& it) {
            return protocol::topics::matches(pattern, parse_replica_list(it).topic);
        };
        if (std::ranges::none_of(config.replicas, is_matched)) {
            return fmt::format(
                "key 'journal_retain_since_snapshot': '{}' matches no topic in 'replicas'; correct it, or leave it out",
                protocol::excerpt(pattern));
        }
    }
    const std::vector<ReplicaList> own = own_replica_lists(config);
    if (own.size() > topics::replicas::kReplicatedTopicsMax) {
        return fmt::format(
            "key 'replicas': lists this node for {} topics, but a node can be a replica of at most {}; give "
            "some to other nodes, or tell things apart by message keys within one",
            own.size(), topics::replicas::kReplicatedTopicsMax);
    }
    for (const ReplicaList& list : own) {
        if (config.journal.empty()) {
            return fmt::format("key 'replicas': this node {} '{}', and needs a folder for it: set 'journal'",
                               std::ranges::count(list.replicas, config.name) != 0 ? "is a replica of" : "observes",
                               list.topic);
        }
        if (config.views != Config::Views::etcd && !has_host_device(config)) {
            return fmt::format(
                "key 'replicas': between machines, etcd decides who leads '{}': set views = 'etcd', 'etcd' and "
                "'cluster', or use the device 'host' on one machine",
                list.topic);
        }
        if (config.in_sync_min > list.replicas.size()) {
            return fmt::format("key 'in_sync_min': is {}, but '{}' has only {} replicas", config.in_sync_min,
                               list.topic, list.replicas.size());
        }
    }
    return std::nullopt;
}

}  // namespace bowline::engine
