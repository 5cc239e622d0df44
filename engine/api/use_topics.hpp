#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "bowline/peer.hpp"
#include "bowline/result.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"

namespace bowline::detail {

/// A call has left work for a poll, for which the owner may be waiting on its descriptor.
inline void wake_for_topics(EngineState& engine) {
    if (engine.owner.batch.reasons.has(polling::Reason::waiting)) {
        engine.owner.alarm->ring();
    }
}

/// The engine's topics, which the first call creates. Thread: the owner, before the stop.
Result<engine::Topics*> topics_of(EngineState& engine);
/// The same for a call that leaves work for the next poll.
Result<engine::Topics*> use_topics(EngineState& engine);
/// For a call on a Publisher that only the owner of a running engine may make.
inline Result<void> check_running_topic(const PublisherState* state) {
    if (state == nullptr) {
        return Error{Error::Kind::misuse, "this handle names no topic: get one from Engine::publish()"};
    }
    return state->engine.check_running();
}
/// For an error: short, and safe on a terminal.
std::string in_quotes(std::string_view text);
/// Publishes a message that a Sender has queued at the time `stamp`, also while the topic is being closed or the engine
/// is stopping. Thread: the owner.
SendResult publish_queued(PublisherState& state, std::span<const std::byte> bytes, std::optional<std::uint64_t> key,
                          std::int64_t stamp);
/// The same for the last message of a key, also if the owner sends it.
SendResult publish_last(PublisherState& state, std::span<const std::byte> bytes, std::uint64_t key,
                        std::int64_t sent_ns);

}  // namespace bowline::detail
