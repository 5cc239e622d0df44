#pragma once

#include <string>
#include <utility>
#include <vector>

#include "topics/poll/manager.hpp"
#include "topics/replicas/figures.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::topics {
namespace journaling {
class Journal;
}
namespace replicas {
struct OpenedCopy;
struct ReplicaSettings;
}  // namespace replicas

/// Those calls of Replication that need the figures' lock. Thread: the application's, except where noted.
class ReplicaCalls {
public:
    using Kept = std::pair<replicas::ReplicaSettings, replicas::OpenedCopy>;

    explicit ReplicaCalls(TopicManager& manager) : manager_(manager) {}

    // These three need TopicManager::begin_replication().
    void add_replica(Time now, Kept topic, journaling::Journal& journal) const;
    void add_group(Time now, const std::string& name, std::vector<Kept> topics, journaling::Journal& journal) const;
    void add_submitter(Topic& log, replicas::Terms terms) const;
    /// A stop waits no longer for commits.
    void give_up_submissions() const;
    /// Any thread.
    [[nodiscard]] replicas::Figures figures() const;

private:
    TopicManager& manager_;
};

}  // namespace bowline::topics
