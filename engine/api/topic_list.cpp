// The calls that list the topics of all nodes.
#include "bowline/topic_list.hpp"

#include <algorithm>
#include <array>
#include <new>

#include <unistd.h>

#include "bowline/topic.hpp"
#include "dataplane/host/greeting.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/errors.hpp"
#include "engine/members/host_group.hpp"
#include "os/memory_limit.hpp"
#include "topics/list/list_asking.hpp"

namespace bowline {

namespace {

using topics::ListAsking;

static_assert(static_cast<int>(ListedTopic::Journal::failed) ==
              static_cast<int>(protocol::topics::JournalState::failed));

Result<const ListAsking*> requested_list(const detail::EngineState* engine) {
    BOWLINE_TRY(detail::check_running_handle(engine));
    engine::Topics* const topics = engine->topics.get();
    if (topics == nullptr || !topics->manager.list_asking().has_request()) {
        return Error{Error::Kind::misuse, "no list of topics has been requested: call request_topic_list() first"};
    }
    return &topics->manager.list_asking();
}

/// A member of the host group becomes a peer only when it answers, which a suspended process does not.
bool is_silent_member(const detail::EngineState& engine, std::size_t peer) {
    const engine::HostGroup* const group = engine.runtime->host.get();
    return group != nullptr && engine.roster.follows_folder() &&
           engine.roster.number_of(engine.roster.name(peer)) == peer &&
           ::access((group->folder() + '/' + dataplane::host::socket_name(engine.roster.name(peer))).c_str(), F_OK) ==
               0;
}

/// The peers, and then the node itself.
std::vector<dataplane::PeerIndex> nodes_to_list(const detail::EngineState& engine, bool with_silent_members) {
    std::vector<dataplane::PeerIndex> nodes;
    for (std::size_t peer = 0; peer < engine.roster.size(); ++peer) {
        if (engine.roster.is_configured(peer) || (with_silent_members && is_silent_member(engine, peer))) {
            nodes.push_back(static_cast<dataplane::PeerIndex>(peer));
        }
    }
    nodes.push_back(static_cast<dataplane::PeerIndex>(engine.roster.capacity()));
    return nodes;
}

ListedNode::State listed_state(const detail::EngineState& engine, const ListAsking& list, dataplane::PeerIndex node) {
    const ListAsking::State state = list.state_of(node);
    if (state == ListAsking::State::answered || state == ListAsking::State::invalid) {
        return state == ListAsking::State::answered ? ListedNode::State::answered : ListedNode::State::invalid;
    }
    if (node != engine.roster.capacity() && !engine.peers[node].up) {
        return ListedNode::State::down;
    }
    return state == ListAsking::State::too_old ? ListedNode::State::too_old : ListedNode::State::pending;
}

/// A replica of 0.4.0 does not say that it is one, but its topic's epoch shows it (PROTOCOL.md §15.1).
ListedTopic::Role listed_role(const ListAsking::Entry& entry) {
    const bool has_history = entry.epoch != 0 && entry.epoch % (1U << 16U) == 0;
    return entry.figures.leads                          ? ListedTopic::Role::leader
           : entry.figures.is_replicated || has_history ? ListedTopic::Role::replica
                                                        : ListedTopic::Role::publisher;
}

ListedTopic listed_topic(const ListAsking::Entry& entry) {
    ListedTopic topic{.name = entry.name,
                      .epoch = entry.epoch,
                      .oldest = entry.figures.oldest,
                      .sent = entry.figures.sent,
                      .age = std::chrono::nanoseconds(entry.figures.age_ns),
                      .journal = static_cast<ListedTopic::Journal>(entry.figures.journal),
                      .synced = entry.figures.synced,
                      .journal_bytes = entry.figures.journal_bytes,
                      .role = listed_role(entry)};
    topic.subscribers.reserve(entry.subscribers.size());
    for (const protocol::topics::SubscriberFigures& it : entry.subscribers) {
        topic.subscribers.push_back(
            {std::string(it.name), it.handled, it.lag, it.is_up, it.holds, it.blocks, it.replays, it.missed});
    }
    std::ranges::sort(topic.subscribers, {}, &ListedSubscriber::name);
    return topic;
}

}  // namespace

const char* to_string(ListedTopic::Journal journal) {
    constexpr std::array kNames{"none", "writing", "full", "failed"};
    const auto index = static_cast<std::size_t>(journal);
    return index < kNames.size() ? kNames[index] : "unknown";
}

const char* to_string(ListedTopic::Role role) {
    constexpr std::array kNames{"publisher", "replica", "leader"};
    const auto index = static_cast<std::size_t>(role);
    return index < kNames.size() ? kNames[index] : "unknown";
}

const char* to_string(ListedNode::State state) {
    constexpr std::array kNames{"answered", "pending", "down", "too_old", "invalid"};
    const auto index = static_cast<std::size_t>(state);
    return index < kNames.size() ? kNames[index] : "unknown";
}

Result<void> request_topic_list(Engine& engine, std::string_view pattern) try {
    detail::EngineState* const state = detail::Access::pointer(engine);
    BOWLINE_TRY(detail::check_running_handle(state));
    if (const Result<void> valid = check_topic_pattern(pattern); !valid) {
        return Error{Error::Kind::misuse, "cannot list topics: " + valid.error().message};
    }
    const Result<engine::Topics*> topics = detail::use_topics(*state);
    if (!topics) {
        return Error{topics.error().kind, "cannot list topics: " + topics.error().message};
    }
    (*topics)->manager.list_asking().request(std::string(pattern));
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

bool is_topic_list_complete(const Engine& engine) try {
    const detail::EngineState* const state = detail::Access::pointer(engine);
    const Result<const ListAsking*> list = requested_list(state);
    return list && std::ranges::none_of(nodes_to_list(*state, false), [&](dataplane::PeerIndex node) {
               return listed_state(*state, **list, node) == ListedNode::State::pending;
           });
} catch (const std::bad_alloc&) {
    return false;
}

Result<std::vector<ListedNode>> topic_list(const Engine& engine) try {
    const detail::EngineState* const state = detail::Access::pointer(engine);
    const Result<const ListAsking*> list = requested_list(state);
    BOWLINE_TRY(list);
    std::vector<ListedNode> nodes;
    for (const dataplane::PeerIndex index : nodes_to_list(*state, true)) {
        ListedNode& node = nodes.emplace_back(ListedNode{.name = state->name_of(index),
                                                         .incarnation = state->peers[index].incarnation,
                                                         .state = listed_state(*state, **list, index)});
        for (const ListAsking::Entry& entry : (*list)->topics_of(index)) {
            node.topics.push_back(listed_topic(entry));
        }
        std::ranges::sort(node.topics, {}, &ListedTopic::name);
    }
    std::ranges::sort(nodes, {}, &ListedNode::name);
    return nodes;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

}  // namespace bowline
