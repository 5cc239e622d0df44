#pragma once

#include <string>

namespace bowline::engine::etcd {

/// Tells etcd clusters apart. `etcd --force-new-cluster` makes a cluster of one member that keeps the old cluster's id,
/// so the id of a sole member counts too.
struct ClusterId {
    std::string text;  ///< CLUSTER, or CLUSTER/MEMBER; both are hexadecimal, as etcdctl prints them

    [[nodiscard]] bool has_one_member() const { return text.find('/') != std::string::npos; }
    /// Whether this is that cluster, to which members may have been added.
    [[nodiscard]] bool continues(const ClusterId& earlier) const {
        return text == earlier.text || earlier.text.starts_with(text + '/');
    }
    bool operator==(const ClusterId&) const = default;
};

}  // namespace bowline::engine::etcd
