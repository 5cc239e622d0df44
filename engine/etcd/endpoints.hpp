#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "engine/etcd/cluster_id.hpp"

namespace bowline::engine::etcd {

inline constexpr const char* kAdviceOnStray =
    "if it is a stray member beside a cluster that works, stop it, move its data away, and add it again with `etcdctl "
    "member remove` and `etcdctl member add`";

/// The endpoints of the setting `etcd`, and the etcd clusters to which they were last found to belong. Pure.
class Endpoints {
public:
    struct Cluster {
        ClusterId id;
        std::vector<std::string> endpoints;
    };

    /// An endpoint that is listed twice counts once.
    explicit Endpoints(const std::vector<std::string>& listed);

    [[nodiscard]] const std::vector<std::string>& all() const { return all_; }
    [[nodiscard]] std::size_t size() const { return all_.size(); }

    /// Takes an answer for each of all(). Returns the warnings about stray endpoints that it has not returned before.
    std::vector<std::string> update(const std::vector<Result<ClusterId>>& answers);
    /// Those that have answered. The largest is first: it has the most endpoints, or else more than one member.
    [[nodiscard]] const std::vector<Cluster>& clusters() const { return clusters_; }
    /// Whether the first cluster has more than half of all endpoints.
    [[nodiscard]] bool has_majority() const;
    /// Whether a larger cluster than this endpoint's has answered.
    [[nodiscard]] bool is_stray(const std::string& endpoint) const;
    /// Says how its cluster differs from another that is at least as large. Empty if there is none.
    [[nodiscard]] std::string disagreement(const std::string& endpoint) const;

private:
    [[nodiscard]] const Cluster* cluster_of(const std::string& endpoint) const;

    std::vector<std::string> all_;
    std::vector<Cluster> clusters_;
    std::map<std::string, ClusterId> reported_;  ///< by endpoint
};

}  // namespace bowline::engine::etcd
