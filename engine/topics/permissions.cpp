// Part of Publishers: new rules, and which neighbours may map a topic's log (R29).
#include "engine/config/permissions.hpp"

#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "engine/observe/log.hpp"
#include "engine/state.hpp"
#include "engine/topics/log_move.hpp"
#include "engine/topics/topics.hpp"

namespace bowline::engine {

void Publishers::set_permissions(const std::vector<TopicPermission>& rules) {
    topics_.manager.set_permissions(permissions_of(rules));
    engine_.owner.alarm->ring();
}

void Publishers::apply_permissions() { topics_.manager.apply_permissions(engine_.clock.now()); }

/// The mesh numbers its neighbours as the engine does its peers.
bool Publishers::restrict_log(protocol::topics::TopicId id, const std::string& name, bool is_replicated) {
    if (topics_.mesh == nullptr) {
        return true;
    }
    protocol::topics::Permissions rules = topics_.publisher_calls().permissions().for_topic(name);
    const bool is_published =
        rules.may_offer(engine_.name_of(topics_.shared_state.spread.peers()), name, is_replicated);
    return topics_.mesh->restrict_log(
        id, [rules = std::move(rules), is_published, name, &engine = engine_](std::uint32_t place) {
            if (place == dataplane::host::Mesh::kFormerPlace) {
                return is_published && rules.is_public(name);
            }
            return is_published && rules.may_subscribe(engine.name_of(static_cast<dataplane::PeerIndex>(place)), name);
        });
}

/// A mapping cannot be taken away from another process, so the topic continues in other memory.
void Publishers::follow_permissions(const topics::Topic& topic) {
    if (restrict_log(topic.id, topic.name, topic.is_replicated())) {
        return;
    }
    Result<os::Descriptor> moved = move_log(topic.writer, topics_.mesh->withdraw_log(topic.id));
    if (!moved) {
        make_log_sink(engine_.logger)(
            control::LogLevel::error,
            fmt::format("a process that may no longer read '{}' still has it in shared memory ({}): restart this node",
                        topic.name, moved.error().message));
    } else if (*moved) {
        topics_.mesh->export_log(topic.id, *std::move(moved));
    }
}

}  // namespace bowline::engine
