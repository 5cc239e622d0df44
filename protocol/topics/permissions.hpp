#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Which nodes may publish and read which topics (R29). Pure; any thread.
namespace bowline::protocol::topics {

inline constexpr std::size_t kPermissionRulesMax = 1024;

/// In the lists, an entry that ends in `*` stands for every node whose name begins with the rest.
struct PermissionRule {
    std::string topics;  ///< a pattern without fault
    std::vector<std::string> publish;
    std::vector<std::string> subscribe;
    std::vector<std::string> submit = {};
    std::vector<std::string> replicate = {};
    /// Entries `SERVICE@NODE`, in which each part may end in `*`. Without the list, a submitter may be any service.
    std::optional<std::vector<std::string>> services = {};

    bool operator==(const PermissionRule&) const = default;
};

/// What is wrong with an entry of such a list, as the end of a sentence; nullptr if nothing is.
[[nodiscard]] const char* fault_of_node_pattern(std::string_view entry);
/// The same for an entry of `services`.
[[nodiscard]] const char* fault_of_service_pattern(std::string_view entry);

/// An ordered list of rules. The first rule that matches a topic decides, and a topic that none matches is closed to
/// all nodes. An empty list allows everything.
class Permissions {
public:
    Permissions() = default;
    explicit Permissions(std::vector<PermissionRule> rules) : rules_(std::move(rules)) {}

    [[nodiscard]] bool has_rules() const { return !rules_.empty(); }
    /// These two are exact for a topic's name. For a pattern, false means that no topic that it matches is allowed.
    [[nodiscard]] bool may_publish(std::string_view node, std::string_view topics) const {
        return allows(&PermissionRule::publish, node, topics);
    }
    [[nodiscard]] bool may_subscribe(std::string_view node, std::string_view topics) const {
        return allows(&PermissionRule::subscribe, node, topics);
    }
    /// These two are for replicated topics. A node that may publish may do both.
    [[nodiscard]] bool may_submit(std::string_view node, std::string_view topics) const {
        return may_publish(node, topics) || allows(&PermissionRule::submit, node, topics);
    }
    [[nodiscard]] bool may_replicate(std::string_view node, std::string_view topics) const {
        return may_publish(node, topics) || allows(&PermissionRule::replicate, node, topics);
    }
    /// Whether the node may submit to the topic, and do so under the name of that service.
    [[nodiscard]] bool may_serve(std::string_view node, std::string_view topic, std::string_view service) const;
    /// Whether subscribers may get the topic from that node.
    [[nodiscard]] bool may_offer(std::string_view node, std::string_view topics, bool is_replicated) const {
        return is_replicated ? may_replicate(node, topics) : may_publish(node, topics);
    }
    /// Whether any node may read the topic, whatever its name. Otherwise the topic is *restricted*.
    [[nodiscard]] bool is_public(std::string_view topic) const;
    /// A list of at most one rule that decides the same for this topic. It answers faster.
    [[nodiscard]] Permissions for_topic(std::string_view topic) const;

private:
    [[nodiscard]] bool allows(std::vector<std::string> PermissionRule::*list, std::string_view node,
                              std::string_view topics) const;

    std::vector<PermissionRule> rules_;
};

}  // namespace bowline::protocol::topics
