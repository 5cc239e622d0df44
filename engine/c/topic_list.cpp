#include "bowline/topic_list.h"

#include <cstdint>
#include <deque>
#include <vector>

#include "bowline/topic_list.hpp"
#include "engine/c/handles.hpp"

using bowline::c_abi::check_running;
using bowline::c_abi::guarded;
using bowline::c_abi::status_of;

static_assert(BOWLINE_LISTED_JOURNAL_FAILED == static_cast<int>(bowline::ListedTopic::Journal::failed));
static_assert(BOWLINE_LISTED_ROLE_LEADER == static_cast<int>(bowline::ListedTopic::Role::leader));
static_assert(BOWLINE_LISTED_STATE_INVALID == static_cast<int>(bowline::ListedNode::State::invalid));

namespace {

/// Structs, and an array of pointers to them, which lets later versions add fields.
template <typename Struct>
struct PointedStructs {
    void add(const Struct& next) { pointers.push_back(&structs.emplace_back(next)); }

    std::deque<Struct> structs;
    std::vector<const Struct*> pointers;
};

void call_with_listed_node(const bowline::ListedNode& node, bowline_on_listed_node on_node, void* context) {
    std::deque<PointedStructs<bowline_listed_subscriber>> all_subscribers;
    PointedStructs<bowline_listed_topic> topics;
    for (const bowline::ListedTopic& topic : node.topics) {
        PointedStructs<bowline_listed_subscriber>& subscribers = all_subscribers.emplace_back();
        for (const bowline::ListedSubscriber& it : topic.subscribers) {
            subscribers.add({.size = sizeof(bowline_listed_subscriber),
                             .name = it.name.c_str(),
                             .handled = it.handled,
                             .lag = it.lag,
                             .up = it.up ? 1U : 0U,
                             .holds = it.holds ? 1U : 0U,
                             .blocks = it.blocks ? 1U : 0U,
                             .replays = it.replays ? 1U : 0U,
                             .missed = it.missed});
        }
        topics.add({.size = sizeof(bowline_listed_topic),
                    .name = topic.name.c_str(),
                    .epoch = topic.epoch,
                    .oldest = topic.oldest,
                    .sent = topic.sent,
                    .age_ns = topic.age.count(),
                    .synced = topic.synced,
                    .journal_bytes = topic.journal_bytes,
                    .subscribers = subscribers.pointers.data(),
                    .subscriber_count = subscribers.pointers.size(),
                    .journal = static_cast<std::uint32_t>(topic.journal),
                    .reserved = 0,
                    .role = static_cast<std::uint64_t>(topic.role)});
    }
    const bowline_listed_node out = {.size = sizeof out,
                                     .name = node.name.c_str(),
                                     .incarnation = node.incarnation,
                                     .topics = topics.pointers.data(),
                                     .topic_count = topics.pointers.size(),
                                     .state = static_cast<std::uint32_t>(node.state),
                                     .reserved = 0};
    on_node(context, &out);
}

}  // namespace

extern "C" {

bowline_status bowline_engine_request_topic_list(bowline_engine* engine, const char* pattern) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(pattern);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        return status_of(bowline::request_topic_list(engine->engine, pattern));
    });
}

int bowline_engine_is_topic_list_complete(const bowline_engine* engine) {
    return engine != nullptr && bowline::is_topic_list_complete(engine->engine) ? 1 : 0;
}

bowline_status bowline_engine_topic_list(const bowline_engine* engine, bowline_on_listed_node on_node, void* context) {
    BOWLINE_RETURN_IF_NULL(engine);
    BOWLINE_RETURN_IF_NULL(on_node);
    return guarded([&] {
        BOWLINE_RETURN_UNLESS_OK(check_running(*engine));
        const bowline::Result<std::vector<bowline::ListedNode>> nodes = bowline::topic_list(engine->engine);
        BOWLINE_RETURN_UNLESS_OK(status_of(nodes));
        for (const bowline::ListedNode& node : *nodes) {
            call_with_listed_node(node, on_node, context);
        }
        return BOWLINE_OK;
    });
}

}  // extern "C"
