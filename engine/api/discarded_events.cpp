// What the diagnostic log says in place of a handler that takes no events.
#include "engine/api/discarded_events.hpp"

#include <new>
#include <string>

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "engine/state.hpp"
#include "protocol/printable.hpp"

namespace bowline::detail {
namespace {

/// Empty if the event reports no loss, or if the log names that in any case.
std::string describe_loss(const Event& event) {
    using Kind = Event::Kind;
    const auto say = [&event](const char* text) {
        return fmt::format(fmt::runtime(text), fmt::arg("first", event.first), fmt::arg("last", event.last),
                           fmt::arg("peer", protocol::printable(event.peer.name())),
                           fmt::arg("topic", protocol::printable(event.topic())));
    };
    switch (event.kind) {
        case Kind::undelivered:
            return say(event.certainty == Certainty::undelivered
                           ? "messages {first} to {last} for '{peer}' were not delivered"
                           : "messages {first} to {last} for '{peer}' may not have been delivered");
        case Kind::gap:
            return say("messages {first} to {last} from '{peer}' are missing");
        case Kind::topic_gap:
            return say("messages {first} to {last} of topic '{topic}' from '{peer}' are missing");
        case Kind::topic_incomplete:
            return say(event.last != 0    ? "messages {first} to {last} of topic '{topic}' from '{peer}' are missing"
                       : event.first != 0 ? "messages of topic '{topic}' from '{peer}' from {first} on may be missing"
                                          : "whole topics of '{peer}' that match '{topic}' may be missing");
        case Kind::topic_rewound:
            return say("messages {first} to {last} of topic '{topic}' from '{peer}' have been taken back");
        case Kind::submissions_dropped:
            return say("submissions {first} to {last} are not in topic '{topic}'");
        case Kind::ingest_gap:
            return say("the exchange's numbers {first} to {last} are missing from topic '{topic}'");
        case Kind::feed_incomplete:
            return say(event.first != 0 ? "the exchange's numbers from {first} on may be missing from topic '{topic}'"
                                        : "up to {last} datagrams may be missing from topic '{topic}'");
        default:
            return {};
    }
}

}  // namespace

void log_discarded(const Event& event) noexcept try {
    const PeerState* const peer = Access::pointer(event.peer);
    const std::string loss = peer != nullptr ? describe_loss(event) : std::string();
    if (loss.empty()) {
        return;
    }
    EngineState& engine = *peer->engine;
    const std::int64_t second = engine.clock.now().ns() / 1'000'000'000;
    if (engine.owner.discarded.second.exchange(second) != second) {
        engine.owner.discarded.count = 0;
    }
    if (const unsigned count = ++engine.owner.discarded.count; count <= DiscardedEvents::kLinesPerSecond) {
        const bool is_last = count == DiscardedEvents::kLinesPerSecond;
        engine.logger->warn(fmt::format("{}; the program's handler takes no events, so give it a function for them{}",
                                        loss, is_last ? ". Further losses in this second are not logged" : ""));
    }
} catch (const std::bad_alloc&) {
    // The poll goes on without the line.
}

}  // namespace bowline::detail
