// The functions that return subscribers or lists of topics, under the symbols and with the layouts of versions 0.4.0
// (v4) to 0.6.0 (v6). Only the shared library has them. See "Compatibility" in CONTRIBUTING.md.

#include <chrono>
#include <cstdint>
#include <new>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "bowline/topic_list.hpp"
#include "os/memory_limit.hpp"
#include "protocol/check.hpp"

namespace bowline::released_layouts {
namespace v4 {

/// Never changes.
struct OldListedSubscriber {
    std::string name;
    std::uint64_t handled;
    std::uint64_t lag;
    bool up;
    bool holds;
    bool blocks;
    bool replays;
};

/// Never changes.
struct OldListedTopic {
    std::string name;
    std::uint64_t epoch;
    std::uint64_t oldest;
    std::uint64_t sent;
    std::chrono::nanoseconds age;
    ListedTopic::Journal journal;
    std::uint64_t synced;
    std::uint64_t journal_bytes;
    std::vector<OldListedSubscriber> subscribers;
};

/// Never changes.
struct OldListedNode {
    std::string name;
    std::uint64_t incarnation;
    ListedNode::State state;
    std::vector<OldListedTopic> topics;
};

namespace {

OldListedTopic old_listed_topic(const ListedTopic& it) {
    OldListedTopic old{it.name, it.epoch, it.oldest, it.sent, it.age, it.journal, it.synced, it.journal_bytes, {}};
    for (const ListedSubscriber& one : it.subscribers) {
        old.subscribers.push_back({one.name, one.handled, one.lag, one.up, one.holds, one.blocks, one.replays});
    }
    return old;
}

}  // namespace

Result<std::vector<OldListedNode>> listed_nodes(const Engine& engine) asm("_ZN7bowline10topic_listERKNS_6EngineE");
const char* journal_name(ListedTopic::Journal journal) asm("_ZN7bowline9to_stringENS_11ListedTopic7JournalE");
const char* state_name(ListedNode::State state) asm("_ZN7bowline9to_stringENS_10ListedNode5StateE");

Result<std::vector<OldListedNode>> listed_nodes(const Engine& engine) try {
    const Result<std::vector<ListedNode>> nodes = topic_list(engine);
    BOWLINE_TRY(nodes);
    std::vector<OldListedNode> old_nodes;
    for (const ListedNode& node : *nodes) {
        old_nodes.push_back({node.name, node.incarnation, node.state, {}});
        for (const ListedTopic& it : node.topics) {
            old_nodes.back().topics.push_back(old_listed_topic(it));
        }
    }
    return old_nodes;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const char* journal_name(ListedTopic::Journal journal) { return to_string(journal); }

const char* state_name(ListedNode::State state) { return to_string(state); }

}  // namespace v4

namespace v6 {

/// Never changes.
struct OldSubscriberStatus {
    Peer peer;
    std::uint64_t handled;
    bool up;
    bool holds;
    bool shares_log;
};

/// Never changes.
struct OldListedTopic : v4::OldListedTopic {
    ListedTopic::Role role;
};

/// Never changes.
struct OldListedNode {
    std::string name;
    std::uint64_t incarnation;
    ListedNode::State state;
    std::vector<OldListedTopic> topics;
};

std::vector<OldSubscriberStatus> subscribers(const Publisher& self) asm("_ZNK7bowline9Publisher11subscribersEv");
Result<std::vector<OldListedNode>> listed_nodes(const Engine& engine) asm("_ZN7bowline10topic_listB2v2ERKNS_6EngineE");
const char* journal_name(ListedTopic::Journal journal) asm("_ZN7bowline9to_stringENS_11ListedTopicB2v27JournalE");
const char* role_name(ListedTopic::Role role) asm("_ZN7bowline9to_stringENS_11ListedTopicB2v24RoleE");
const char* state_name(ListedNode::State state) asm("_ZN7bowline9to_stringENS_10ListedNodeB2v25StateE");

std::vector<OldSubscriberStatus> subscribers(const Publisher& self) try {
    std::vector<OldSubscriberStatus> old;
    for (const SubscriberStatus& it : self.subscribers()) {
        old.push_back({it.peer, it.handled, it.up, it.holds, it.shares_log});
    }
    return old;
} catch (const std::bad_alloc&) {
    return {};
}

Result<std::vector<OldListedNode>> listed_nodes(const Engine& engine) try {
    const Result<std::vector<ListedNode>> nodes = topic_list(engine);
    BOWLINE_TRY(nodes);
    std::vector<OldListedNode> old_nodes;
    for (const ListedNode& node : *nodes) {
        old_nodes.push_back({node.name, node.incarnation, node.state, {}});
        for (const ListedTopic& it : node.topics) {
            old_nodes.back().topics.push_back({v4::old_listed_topic(it), it.role});
        }
    }
    return old_nodes;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const char* journal_name(ListedTopic::Journal journal) { return to_string(journal); }

const char* role_name(ListedTopic::Role role) { return to_string(role); }

const char* state_name(ListedNode::State state) { return to_string(state); }

}  // namespace v6
}  // namespace bowline::released_layouts
