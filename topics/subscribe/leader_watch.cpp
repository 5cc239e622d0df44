#include "topics/subscribe/leader_watch.hpp"

#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics {

void LeaderWatch::update(protocol::Time now, std::optional<PeerIndex> leader, const Audience& audience) {
    if (leader) {
        has_had_leader_ = true;
        tell_at_ = protocol::Time::never();
        if (std::exchange(is_told_, false)) {
            audience.items.push_back({.label = audience.label, .peer = *leader, .kind = Item::Kind::leader_up});
            if (audience.log) {
                audience.log(protocol::LogLevel::info, fmt::format("topic '{}' has a leader now: '{}'", audience.topic,
                                                                   audience.name_of(*leader)));
            }
        }
    } else if (tell_at_.is_never()) {
        tell_at_ = now + (has_had_leader_ ? kPatience : kFirstPatience);
    } else if (tell_at_ <= now && !std::exchange(is_told_, true) && !protocol::mutated("r39_no_leader_untold")) {
        audience.items.push_back({.label = audience.label, .peer = audience.self, .kind = Item::Kind::leader_down});
        if (audience.log && !excluded_) {
            audience.log(
                protocol::LogLevel::warning,
                fmt::format("topic '{}' has no leader that this node can reach, so it waits for one; start the "
                            "replicas, or run `bowline ctl replicas` on one that is running",
                            audience.topic));
        }
    }
}

void LeaderWatch::on_excluded(PeerIndex leader, const Audience& audience) {
    if (std::exchange(excluded_, leader) != leader && audience.log) {
        audience.log(
            protocol::LogLevel::warning,
            fmt::format("topic '{}' is led by '{}', which this node's rules do not allow, so it waits; add the "
                        "replicas to `replicate` in the topic's [[permission]] on this node, and reload",
                        audience.topic, audience.name_of(leader)));
    }
}

}  // namespace bowline::topics
