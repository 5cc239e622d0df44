#include "topics/calls/replica_calls.hpp"

#include <mutex>

#include "topics/replicas/replication.hpp"

namespace bowline::topics {

void ReplicaCalls::add_replica(Time now, Kept topic, journaling::Journal& journal) const {
    const std::lock_guard lock(manager_.context().lock);
    manager_.replication()->add_replica(now, std::move(topic.first), journal, std::move(topic.second));
}

void ReplicaCalls::add_group(Time now, const std::string& name, std::vector<Kept> topics,
                             journaling::Journal& journal) const {
    const std::lock_guard lock(manager_.context().lock);
    manager_.replication()->add_group(now, name, std::move(topics), journal);
}

void ReplicaCalls::add_submitter(Topic& log, replicas::Terms terms) const {
    const std::lock_guard lock(manager_.context().lock);
    manager_.replication()->add_submitter(log, std::move(terms));
}

void ReplicaCalls::give_up_submissions() const {
    if (manager_.replication() != nullptr) {
        const std::lock_guard lock(manager_.context().lock);
        manager_.replication()->give_up();
    }
}

replicas::Figures ReplicaCalls::figures() const {
    const std::lock_guard lock(manager_.context().lock);
    return manager_.replication() != nullptr ? manager_.replication()->figures() : replicas::Figures();
}

}  // namespace bowline::topics
