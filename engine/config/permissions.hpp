#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "protocol/topics/permissions.hpp"

namespace bowline::engine {

// The setting `permission`. Pure; any thread. The caller makes errors printable.

/// Appends the rule `PATTERN publish=NODES subscribe=NODES`, or says why not.
[[nodiscard]] std::optional<std::string> append_permission(std::vector<TopicPermission>& rules, std::string_view text);
/// A rule in that form.
[[nodiscard]] std::string permission_text(const TopicPermission& rule);
/// For Config::validate().
[[nodiscard]] std::optional<std::string> check_permissions(const Config& config);
[[nodiscard]] std::string too_many_rules();

/// What a reload changes, rule by rule.
[[nodiscard]] std::vector<ConfigChange> compare_permissions(const std::vector<TopicPermission>& running,
                                                            const std::vector<TopicPermission>& wanted);
/// For a file that has been read again as `fresh`. Rules that the program appended to those that it `loaded` are
/// appended again. If it changed them in another way, its list replaces the file's. Returns whether that overrules a
/// change in the file.
bool keep_permissions(const std::vector<TopicPermission>& loaded, const std::vector<TopicPermission>& given,
                      std::vector<TopicPermission>& fresh);

/// The rules must be valid.
[[nodiscard]] protocol::topics::Permissions permissions_of(const std::vector<TopicPermission>& rules);

/// Separates the services from the nodes in `submit`.
[[nodiscard]] protocol::topics::PermissionRule rule_of(const TopicPermission& setting);

}  // namespace bowline::engine
