#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/topics/permissions.hpp"
#include "sim/clock.hpp"

namespace bowline::sim {

/// Remembers which rules each node has had, and when. It evaluates them by itself, and not with the code that ships
/// (R29). A node keeps its rules across restarts.
class PermissionOracle {
public:
    using Rules = std::vector<protocol::topics::PermissionRule>;

    /// Both outlive this.
    PermissionOracle(const Clock& clock, const std::vector<std::string>& names)
        : clock_(clock), names_(names), periods_(names.size(), std::vector<Period>(1)) {}

    [[nodiscard]] Time now() const { return clock_.now(); }
    void on_rules(NodeId node, Rules rules) { periods_[node].push_back({clock_.now(), std::move(rules)}); }
    [[nodiscard]] const Rules& rules(NodeId node) const { return periods_[node].back().rules; }

    /// Whether the rules of `decider` have let the topic go from the publisher to the reader at some time from `since`
    /// on. The reader kNoNode stands for anybody.
    [[nodiscard]] bool has_allowed(NodeId decider, NodeId publisher, NodeId reader, std::string_view topic,
                                   Time since) const;
    /// Whether the present rules of both ends do.
    [[nodiscard]] bool is_allowed(NodeId publisher, NodeId reader, std::string_view topic) const;
    /// Whether any rules that either end has ever had did not.
    [[nodiscard]] bool was_ever_denied(NodeId publisher, NodeId reader, std::string_view topic) const;

private:
    struct Period {
        Time from;
        Rules rules;
    };

    [[nodiscard]] bool allows(const Rules& rules, NodeId publisher, NodeId reader, std::string_view topic) const;

    const Clock& clock_;
    const std::vector<std::string>& names_;
    std::vector<std::vector<Period>> periods_;  ///< by node
};

}  // namespace bowline::sim
