#pragma once

#include <memory>
#include <vector>

#include "dataplane/block_pool.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "engine/topics/borrowed_logs.hpp"
#include "engine/topics/own_logs.hpp"
#include "engine/topics/page_thread.hpp"
#include "engine/topics/publishers.hpp"
#include "engine/topics/replicas.hpp"
#include "engine/topics/topic_counters.hpp"
#include "engine/topics/topics_poller.hpp"
#include "engine/topics/topics_slot.hpp"
#include "engine/topics/topics_waiter.hpp"
#include "engine/topics/unpolled_sends.hpp"
#include "topics/calls/publisher_calls.hpp"
#include "topics/calls/replica_calls.hpp"
#include "topics/calls/subscriber_calls.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::engine {

/// An engine's topics: the TopicManager and the schedulers, with the memory and the descriptors that those lack.
///
/// Thread: the owner, unless noted. It outlives the stop, so that handles stay safe to use.
struct Topics {
    using Schedulers = std::vector<std::unique_ptr<dataplane::topics::TopicScheduler>>;

    /// The schedulers have to be attached to the workers before the next call.
    static Result<std::unique_ptr<Topics>> open(detail::EngineState& engine);
    Topics(detail::EngineState& engine, std::unique_ptr<OwnLogs> own, TopicsWaiter::Descriptors descriptors);

    [[nodiscard]] topics::PublisherCalls publisher_calls() { return topics::PublisherCalls(manager); }
    [[nodiscard]] topics::SubscriberCalls subscriber_calls() { return topics::SubscriberCalls(manager); }
    [[nodiscard]] topics::ReplicaCalls replica_calls() { return topics::ReplicaCalls(manager); }
    /// Any thread.
    [[nodiscard]] TopicCounters counters() const;

    dataplane::host::Mesh* const mesh;  ///< nullptr if no logs are shared; not used after the stop
    const bool prefaults;
    TopicsWaiter waiter;
    const std::unique_ptr<OwnLogs> logs;
    Publishers publishers;  ///< before all that reads their logs
    BorrowedLogs borrowed;
    PageThread page_thread;
    dataplane::LargeBuffer records;  ///< of subscribers and feeds; empty unless it prefaults
    dataplane::BlockPool record_pool{records.bytes()};
    dataplane::topics::SharedState shared_state;
    const Schedulers schedulers;  ///< one for each worker
    topics::TopicManager manager;
    TopicsPoller poll;
    Replicas replicas;
    UnpolledSends unpolled;
};

}  // namespace bowline::engine
