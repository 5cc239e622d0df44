// A gateway submits orders to a replicated topic. A second one, which may be a replica, lets its orders expire and
// withdraws some. Another node reads the topic, and so do the replicas, as hot standbys (docs/learn/REPLICAS.md).
#include "tests/mixed/features/replicas.hpp"

#include <algorithm>

namespace bowline::mixed {

ReplicasFeature::ReplicasFeature(Run& its_run) : Feature(its_run, "replicas") {
    const std::string second = random.pick({std::string(), clients[1], random.pick(run.plan().replicas)});
    orders.add_gateway(clients[0], second != clients[1]);
    if (!second.empty()) {
        orders.add_gateway(second, false).expire_after = random.pick({kFailoverAfter / 2, 3 * kFailoverAfter});
    }
    readings.emplace_back(orders.log, clients[1]);
    for (const std::string& replica : set.members) {
        run.node(replica).add_role<LeadershipWatcher>(set);
        if (random.percent(60) && !run.plan().has("services")) {  // a service has its own subscription
            readings.emplace_back(orders.log, replica);
        }
    }
    for (ReplicatedReading& reading : readings) {
        orders.add_flows_to(reading);
        run.node(reading.reader).add_role<ReplicatedReader>(reading);
    }
    if (random.percent(15)) {
        run.node(run.plan().replicas.back()).config.replica_priority = Config::ReplicaPriority::low;
    }
}

bool ReplicasFeature::is_done() const {
    return set.is_done() && std::all_of(readings.begin(), readings.end(), std::mem_fn(&ReplicatedReading::is_done));
}

void ReplicasFeature::check_end() {
    for (const ReplicatedReading& reading : readings) {
        reading.check_end();
    }
    orders.check_end();
    set.check_end();
}

std::unique_ptr<Feature> make_replicas(Run& run) { return std::make_unique<ReplicasFeature>(run); }

}  // namespace bowline::mixed
