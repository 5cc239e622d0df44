#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "engine/etcd/gateway.hpp"
#include "engine/replicas/record_store.hpp"

namespace bowline::engine {

/// Sends the requests for records to etcd in batches, at any endpoint, and takes the answers of only one etcd cluster.
///
/// Thread: one.
class EtcdRequests {
public:
    using Outcomes = RecordStore::Outcomes;
    /// Hears of each answer of another cluster, and returns the error for it.
    using OnStray = std::function<Error(const std::string& endpoint, const etcd::ClusterId& cluster)>;

    EtcdRequests(etcd::Http& http, etcd::Gateway& gateway, std::vector<std::string> endpoints, OnStray on_stray);

    /// Chooses the cluster, and the endpoint that is asked first.
    void use(const etcd::ClusterId& cluster, const std::string& endpoint);
    /// Sends nothing to that endpoint for a while, unless there is no other.
    void avoid(const std::string& endpoint);
    /// It follows the changes of the cluster's members.
    [[nodiscard]] const etcd::ClusterId& cluster() const { return cluster_; }

    // As in RecordStore.
    Outcomes read(std::span<const std::string> topics);
    Outcomes swap(std::span<const RecordStore::Swap> swaps);
    Outcomes try_write(std::span<const std::string> topics);

private:
    using Values = std::vector<etcd::Gateway::Value>;

    [[nodiscard]] std::vector<std::string> keys_of(std::span<const std::string> topics) const;
    [[nodiscard]] std::vector<std::string> usable_endpoints() const;
    /// Takes the gateway's last answer, and fails if it came from another cluster.
    Result<Values> checked(Result<Values> values);
    Result<Values> swap_each(std::span<const RecordStore::Swap> swaps);
    template <typename Item, typename Call>
    Outcomes in_batches(std::span<const Item> items, Call call);
    Result<Values> at_any_endpoint(const std::function<Result<Values>()>& call);

    etcd::Http& http_;
    etcd::Gateway& gateway_;
    const std::vector<std::string> endpoints_;
    const OnStray on_stray_;
    etcd::ClusterId cluster_;
    std::map<std::string, std::chrono::steady_clock::time_point> avoided_until_;
    std::size_t batch_max_ = 128;  ///< the default of etcd's --max-txn-ops
};

}  // namespace bowline::engine
