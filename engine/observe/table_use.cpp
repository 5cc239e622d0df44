#include "engine/observe/table_use.hpp"

#include <algorithm>
#include <utility>

#include "protocol/topics/frames.hpp"
#include "topics/replicas/log/summary.hpp"
#include "topics/subscribe/feed_table.hpp"

namespace bowline::engine {

namespace {

void add_fullest(std::vector<TableUse>& uses, std::vector<TableUse> of_topics) {
    std::erase_if(of_topics, [](const TableUse& it) { return it.limit == 0; });
    std::ranges::stable_sort(of_topics,
                             [](const TableUse& a, const TableUse& b) { return a.used * b.limit > b.used * a.limit; });
    for (const TableUse& use : of_topics) {
        if (&use == of_topics.data() || use.is_filling()) {
            uses.push_back(use);
        }
    }
}

}  // namespace

std::vector<TableUse> table_uses(const EngineTables& engine, const topics::Figures& figures,
                                 const topics::replicas::Figures& replication) {
    std::vector<TableUse> uses = {
        {engine.discovers_peers ? "peer_slots" : TableUse::kConfiguredPeers, engine.peers, engine.peers_max,
         "raise the setting 'peers_max', and restart the node"},
        {"held_messages", engine.held, engine.held_max, "release held messages, or raise the setting 'held_max'"},
        {"topics", figures.topics_taken, protocol::topics::kTopicsMax,
         "close topics, or combine them into one with message keys"},
        {"subscriptions", figures.patterns.size(), topics::kSubscriptionsMax,
         "cancel subscriptions, or replace several by one pattern"},
        {"feeds", figures.feeds_taken, topics::FeedTable::kFeedsMax, "subscribe to fewer topics on this node"},
        {"subscription_keys", figures.subscribed_keys, protocol::topics::kKeysMax,
         "remove message keys from subscriptions, or subscribe without keys"}};
    std::erase_if(uses, [](const TableUse& it) { return it.limit == 0; });

    std::vector<TableUse> keys;
    std::vector<TableUse> replica_keys;
    std::vector<TableUse> subscribers;
    for (const topics::Figures::Published& topic : figures.published) {
        if (topic.is_replicated) {
            replica_keys.push_back({"replica_keys", topic.keys, topic.keys_max,
                                    "retire message keys, or raise the setting 'replica_keys_max'", topic.name});
        } else {
            keys.push_back({"topic_keys", topic.keys, topic.keys_max,
                            "retire message keys, or raise the topic's keys_max (--keys-max)", topic.name});
        }
        subscribers.push_back(
            {"topic_subscribers", topic.subscribers.size(), topic.subscribers_max,
             topic.is_replicated ? "let fewer nodes read the topic" : "raise the topic's subscribers_max", topic.name});
    }
    // Departed submitters do not count, because a topic forgets those first.
    std::vector<TableUse> submitters;
    submitters.reserve(replication.replicas.size());
    for (const topics::replicas::ReplicaFigures& replica : replication.replicas) {
        submitters.push_back({"replica_submitters", replica.submitters, topics::replicas::Summary::kSubmittersMax,
                              "let fewer nodes submit to the topic", replica.topic});
    }
    add_fullest(uses, std::move(keys));
    add_fullest(uses, std::move(replica_keys));
    add_fullest(uses, std::move(subscribers));
    add_fullest(uses, std::move(submitters));
    return uses;
}

}  // namespace bowline::engine
