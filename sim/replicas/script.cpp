#include "sim/replicas/script.hpp"

#include <algorithm>
#include <cstddef>
#include <set>

#include <fmt/format.h>

#include "protocol/letter_case.hpp"
#include "protocol/settings_text.hpp"
#include "sim/topics/script.hpp"
#include "topics/replicas/record.hpp"

namespace bowline::sim {

namespace {

void parse_replica_option(ReplicaDeed& deed, LineReader& in) {
    constexpr std::uint32_t kSizeMax = 800;  // the simulated logs are small
    const std::string key = protocol::lower_case(in.next());
    in.keyword("=");
    if (key == "commit") {
        deed.is_in_memory = in.take("memory");
        deed.is_in_memory ? void() : in.keyword("synced");
    } else if (key == "in_sync_min") {
        deed.in_sync_min = static_cast<std::uint32_t>(std::min(in.number(key, 1), topics::replicas::kReplicasMax));
    } else if (key == "failover_after") {
        deed.failover_after = std::clamp(in.duration(key), Duration::ms(1), Duration::s(60));
    } else if (key == "size") {
        deed.size = parse_bytes(in, key);
        if (deed.size > kSizeMax) {
            in.fail(fmt::format("'size' must be at most {} in a replicated topic", kSizeMax));
        }
    } else if (key == "keys") {
        deed.keys = static_cast<std::uint32_t>(std::min<std::uint64_t>(in.number(key, 1), TopicDeed::kKeysMax));
    } else if (key == "every") {
        deed.every = in.duration(key);
    } else if (key == "delay") {
        deed.delay = std::clamp(in.duration(key), Duration::us(1), Duration::s(60));
    } else if (key == "priority") {
        deed.observes = in.take("observer");
        deed.is_low_priority = deed.observes || in.take("low");
        deed.is_low_priority ? void() : in.keyword("normal");
    } else if (key == "retain") {
        in.keyword("snapshot");
        deed.retains_since_snapshot = true;
    } else if (key == (deed.kind == ReplicaDeed::Kind::serve ? "results" : "with")) {
        deed.other_topic = parse_topic_name(in);
    } else if (key == "expire_after") {
        deed.expire_after = in.duration(key);
    } else if (key == "spare") {
        deed.spared = in.number(key, 1);
    } else if (key == "snapshot_every") {
        deed.snapshot_every = in.number(key, 1);
    } else {
        in.fail_unknown("key", key,
                        {"commit", "in_sync_min", "failover_after", "size", "keys", "every", "delay", "priority",
                         "retain", "with", "results", "expire_after", "spare", "snapshot_every"});
    }
}

}  // namespace

ReplicaDeed parse_replica_deed(LineReader& in, const std::function<NodeId()>& node) {
    using Kind = ReplicaDeed::Kind;
    const std::string_view word = in.word("what the node does with the topic");
    const auto* const found = protocol::find_word(kReplicaWords, word);
    if (found == kReplicaWords.end()) {
        in.fail_unknown("word", word, {kReplicaWords.begin(), kReplicaWords.end()});
        return {};
    }
    ReplicaDeed deed{.kind = static_cast<Kind>(found - kReplicaWords.begin())};
    if (deed.kind == Kind::submit || deed.kind == Kind::withdraw || deed.kind == Kind::damage) {
        deed.count = in.number(deed.kind != Kind::damage ? "the number of messages" : "the number of a message", 1);
    }
    deed.is_insisting = deed.kind == Kind::force && in.take("anyway");
    while (!in.done() && !in.failed()) {
        in.peek(1) == "=" ? parse_replica_option(deed, in) : deed.nodes.push_back(node());
    }
    if (deed.kind == Kind::serve && deed.other_topic.empty()) {
        in.fail("'serve' needs a topic for its results; expected 'results=NAME'");
    }
    const bool names_one = deed.kind == Kind::add || deed.kind == Kind::remove;
    const std::size_t least = deed.kind == Kind::keep || deed.kind == Kind::replace ? 2 : names_one ? 1 : 0;
    const std::size_t most = deed.kind == Kind::keep        ? topics::replicas::kReplicasMax
                             : deed.kind == Kind::hand_over ? 1
                                                            : least;
    if (deed.nodes.size() < least || deed.nodes.size() > most ||
        std::set(deed.nodes.begin(), deed.nodes.end()).size() != deed.nodes.size()) {
        in.fail(fmt::format("'{}' takes {} to {} different nodes", *found, least, most));
    }
    return deed;
}

std::string format(const ReplicaDeed& deed, const std::vector<std::string>& nodes) {
    const ReplicaDeed usual;
    std::string text = kReplicaWords[static_cast<std::size_t>(deed.kind)];
    const auto add = [&text](bool is_said, const std::string& words) { text += is_said ? ' ' + words : ""; };
    add(deed.count != 0, std::to_string(deed.count));
    for (const NodeId node : deed.nodes) {
        add(true, nodes[node]);
    }
    add(deed.is_insisting, "anyway");
    add(deed.is_in_memory, "commit=memory");
    add(deed.in_sync_min != 0, fmt::format("in_sync_min={}", deed.in_sync_min));
    add(deed.failover_after != usual.failover_after,
        "failover_after=" + protocol::format_duration(deed.failover_after));
    add(deed.size != usual.size, "size=" + protocol::format_size(deed.size));
    add(deed.keys != 0, fmt::format("keys={}", deed.keys));
    add(deed.every != usual.every, "every=" + protocol::format_duration(deed.every));
    add(deed.delay != usual.delay, "delay=" + protocol::format_duration(deed.delay));
    add(deed.is_low_priority, deed.observes ? "priority=observer" : "priority=low");
    add(deed.retains_since_snapshot, "retain=snapshot");
    add(!deed.other_topic.empty(), (deed.kind == ReplicaDeed::Kind::serve ? "results=" : "with=") + deed.other_topic);
    add(deed.expire_after != usual.expire_after, "expire_after=" + protocol::format_duration(deed.expire_after));
    add(deed.spared != 0, fmt::format("spare={}", deed.spared));
    add(deed.snapshot_every != 0, fmt::format("snapshot_every={}", deed.snapshot_every));
    return text;
}

}  // namespace bowline::sim
