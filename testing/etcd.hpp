#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/replicas/record_store.hpp"
#include "testing/scheduler.hpp"

namespace bowline::simulated {

/// Stands in for etcd, and for the folders of host groups: it has the members' entries and the replicas' records.
class Etcd {
public:
    /// Whether a node can talk to etcd at present.
    using IsConnected = std::function<bool()>;

    explicit Etcd(Scheduler& scheduler) : scheduler_(scheduler) {}

    std::unique_ptr<engine::RecordStore> open_records(const Config& config, IsConnected is_connected);
    std::unique_ptr<engine::MemberStore> open_members(const Config& config, control::MemberEntry self,
                                                      std::function<void()> has_entries, IsConnected is_connected);
    /// Call when a node may have gained or lost its connection.
    void refresh();

private:
    class Client;
    struct Entry {
        control::MemberEntry member;
        std::string cluster;
        Time expires_at = Time::never();  ///< never while its lease is being renewed
    };

    Scheduler& scheduler_;
    std::map<std::string, sim::SimRecordStore> records_;  ///< by cluster
    std::map<std::string, Entry> entries_;                ///< by name
    std::int64_t revision_ = 0;
    std::vector<Client*> clients_;
};

}  // namespace bowline::simulated
