#pragma once

#include <string>

namespace bowline::engine::etcd {

/// Tells etcd clusters apart. `etcd --force-new-cluster` makes a cluster of one member that keeps the old cluster's id,
/// so the members count too.
struct ClusterId {
    /// CLUSTER/MEMBER,MEMBER,… with the voting members in order, or CLUSTER alone if etcd does not list them. All are
    /// hexadecimal, as etcdctl prints them.
    std::string text;

    [[nodiscard]] bool has_members() const { return text.contains('/'); }
    [[nodiscard]] bool has_one_member() const { return has_members() && !text.contains(','); }
    /// Whether this has that cluster's id and more than half of its members, which no two clusters can have at once.
    [[nodiscard]] bool continues(const ClusterId& earlier) const;
    bool operator==(const ClusterId&) const = default;
};

}  // namespace bowline::engine::etcd
