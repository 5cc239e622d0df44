#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"

// The settings `replicas` and `replica_groups`. Pure; any thread.

namespace bowline::engine {

struct ReplicaList {
    std::string topic;
    std::vector<std::string> replicas;
};

/// Divides `orders=r1,r2,fills=r2,r3` into one entry for each topic, without spaces.
std::vector<std::string> split_replica_lists(std::string_view text);
/// One such entry, whether or not it is valid.
ReplicaList parse_replica_list(std::string_view entry);
/// What is wrong with the entries, or nothing.
std::optional<std::string> fault_of_replica_lists(const std::vector<std::string>& entries);
/// The same for `replica_groups`, whose entries have that form too: a group's name, and its topics.
std::optional<std::string> fault_of_replica_groups(const std::vector<std::string>& entries);
/// The name of the topic's group, or an empty string.
std::string group_of(const Config& config, const std::string& topic);
/// The lists that name this node.
std::vector<ReplicaList> own_replica_lists(const Config& config);
std::optional<std::string> check_replica_keys(const Config& config);

}  // namespace bowline::engine
