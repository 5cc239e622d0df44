#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/random.hpp"

namespace bowline::sim {

/// Writes the scenario of a seed with a replicated topic. The replicas are A, B and so on. S and T submit, and T and U
/// read. Times are in microseconds.
class ReplicaPlanner {
public:
    static constexpr std::uint64_t kFaultsBegin = 15'000;
    static constexpr std::uint64_t kFaultsLast = 80'000;
    /// By then, every fault is over.
    static constexpr std::uint64_t kFaultsEnd = kFaultsBegin + kFaultsLast + 60'000;

    /// Chooses the replicas and the network.
    explicit ReplicaPlanner(std::uint64_t seed);

    /// Starts all processes. `spare`: nodes that run a replica, but are not in its first list.
    void begin_all(const std::vector<std::string>& spare = {});
    /// A crash, a stop, a lost disk, a pause, a partition, trouble with the store, or a hand-over.
    void disturb(std::uint64_t time);
    /// `more_nodes`: after a space each. `settings`: whole lines.
    [[nodiscard]] std::string text(const std::string& more_nodes, const std::string& settings, const char* limit) const;

    template <typename Value>
    Value any(std::initializer_list<Value> values) {
        return values.begin()[random.below(values.size())];
    }
    const std::string& any_replica() { return replicas[random.below(replicas.size())]; }
    std::uint64_t any_time() { return kFaultsBegin + random.below(kFaultsLast); }
    /// When a fault that begins at `time` ends.
    std::uint64_t end_after(std::uint64_t time);
    void at(std::uint64_t time, std::string action) { actions_.emplace(time, std::move(action)); }
    void act(std::uint64_t time, const std::string& node, const std::string& deed);
    void restart(std::uint64_t time, const std::string& node);
    /// Whether the plan may lose one more copy of the topic. It then counts as lost.
    bool may_lose_copy();

    protocol::Random random;
    std::vector<std::string> replicas;
    bool is_in_memory = false;
    std::uint64_t copies_to_lose = 0;
    bool has_power_cuts = true;
    bool empties_disks = true;
    /// With this, A and B run a service, whose results U reads, and the submissions of S expire.
    struct OrderFlow {
        bool is_group = false;
        std::string low_priority = {};  ///< a replica, or none
    };
    std::optional<OrderFlow> order_flow;

private:
    /// Most seeds that combine all faults have at most three replicas and fewer messages, so that many can be run.
    [[nodiscard]] bool is_small() const;
    /// What the node's program does at each start.
    void begin(std::uint64_t time, const std::string& node);
    void cut(std::uint64_t time, std::uint64_t end, const std::string& node);

    const std::uint64_t seed_;
    std::string listed_;
    std::string network_;
    std::multimap<std::uint64_t, std::string> actions_;
};

}  // namespace bowline::sim
