// Part of Topics: new rules, and which neighbours may map a topic's log (R29).
#include "engine/config/permissions.hpp"

#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "engine/topics/log_move.hpp"
#include "engine/topics/topics.hpp"

namespace bowline::engine {

void Topics::set_permissions(const std::vector<TopicPermission>& rules) {
    manager_.set_permissions(permissions_of(rules));
    alarm_.ring();
}

/// The mesh numbers its neighbours as the engine does its peers.
bool Topics::restrict_log(protocol::topics::TopicId id, const std::string& name, bool is_replicated) {
    if (mesh_ == nullptr) {
        return true;
    }
    protocol::topics::Permissions rules = manager_.context().guard.rules().for_topic(name);
    const bool is_published = rules.may_offer(name_of_(shared_state_.spread.peers()), name, is_replicated);
    return mesh_->restrict_log(
        id, [rules = std::move(rules), is_published, name, name_of = name_of_](std::uint32_t place) {
            return is_published && rules.may_subscribe(name_of(static_cast<dataplane::PeerIndex>(place)), name);
        });
}

/// A mapping cannot be taken away from another process, so the topic continues in other memory.
void Topics::follow_permissions(const topics::Topic& topic) {
    if (restrict_log(topic.id, topic.name, topic.is_replicated())) {
        return;
    }
    Result<os::Descriptor> moved = move_log(topic.writer, mesh_->withdraw_log(topic.id));
    if (!moved) {
        manager_.context().guard.hooks.log(
            control::LogLevel::error,
            fmt::format("a process that may no longer read '{}' still has it in shared memory ({}): restart this node",
                        topic.name, moved.error().message));
    } else if (*moved) {
        mesh_->export_log(topic.id, *std::move(moved));
    }
}

}  // namespace bowline::engine
