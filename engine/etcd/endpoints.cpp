#include "engine/etcd/endpoints.hpp"

#include <algorithm>
#include <utility>

namespace bowline::engine::etcd {

namespace {

bool is_larger_cluster(const Endpoints::Cluster& one, const Endpoints::Cluster& other) {
    return std::pair(one.endpoints.size(), !one.id.has_one_member()) >
           std::pair(other.endpoints.size(), !other.id.has_one_member());
}

}  // namespace

Endpoints::Endpoints(const std::vector<std::string>& listed) {
    for (const std::string& endpoint : listed) {
        if (std::ranges::count(all_, endpoint) == 0) {
            all_.push_back(endpoint);
        }
    }
}

std::vector<std::string> Endpoints::update(const std::vector<Result<ClusterId>>& answers) {
    std::vector<Cluster> found;
    for (std::size_t at = 0; at != all_.size(); ++at) {
        if (!answers[at]) {
            continue;
        }
        // A member may not have heard yet that another has been added or removed.
        const ClusterId& id = *answers[at];
        const auto is_same = [&](const Cluster& it) { return it.id.continues(id) && id.continues(it.id); };
        if (const auto known = std::ranges::find_if(found, is_same); known != found.end()) {
            known->endpoints.push_back(all_[at]);
        } else {
            found.push_back({*answers[at], {all_[at]}});
        }
    }
    std::ranges::sort(found, is_larger_cluster);
    clusters_ = std::move(found);
    std::vector<std::string> warnings;
    for (const Cluster& cluster : clusters_) {
        for (const std::string& endpoint : cluster.endpoints) {
            if (const std::string text = disagreement(endpoint); text.empty()) {
                reported_.erase(endpoint);
            } else if (std::exchange(reported_[endpoint], cluster.id) != cluster.id) {
                warnings.push_back(text + "; " + kAdviceOnStray);
            }
        }
    }
    return warnings;
}

bool Endpoints::has_majority() const { return !clusters_.empty() && 2 * clusters_.front().endpoints.size() > size(); }

const Endpoints::Cluster* Endpoints::cluster_of(const std::string& endpoint) const {
    const auto found = std::ranges::find_if(
        clusters_, [&](const Cluster& it) { return std::ranges::count(it.endpoints, endpoint) != 0; });
    return found == clusters_.end() ? nullptr : &*found;
}

bool Endpoints::is_stray(const std::string& endpoint) const {
    const Cluster* const own = cluster_of(endpoint);
    return own != nullptr && is_larger_cluster(clusters_.front(), *own);
}

std::string Endpoints::disagreement(const std::string& endpoint) const {
    const Cluster* const own = cluster_of(endpoint);
    for (const Cluster& other : clusters_) {
        if (own != nullptr && own != &other && !is_larger_cluster(*own, other)) {
            return endpoint + " belongs to another etcd cluster (" + own->id.text + ") than " +
                   other.endpoints.front() + " (" + other.id.text + ")";
        }
    }
    return {};
}

}  // namespace bowline::engine::etcd
