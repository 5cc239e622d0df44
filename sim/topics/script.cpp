#include "sim/topics/script.hpp"

#include <charconv>
#include <cstdint>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "dataplane/topics/layout.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"
#include "protocol/topics/names.hpp"
#include "sim/replicas/script.hpp"

namespace bowline::sim {

namespace {

std::string parse_pattern(LineReader& in) {
    std::string pattern(in.word("a pattern of topics"));
    if (pattern.ends_with('.') && in.take(">")) {  // which is a word of its own
        pattern += '>';
    }
    if (const char* const fault = protocol::topics::fault_of_pattern(pattern)) {
        in.fail(fmt::format("the pattern '{}' {}", protocol::printable(pattern), fault));
    }
    return pattern;
}

std::uint32_t parse_up_to(LineReader& in, std::string_view key, std::uint32_t most) {
    const std::uint64_t number = in.number(key, 1);
    if (number > most) {
        in.fail(fmt::format("'{}' must be at most {}, not {}", key, most, number));
    }
    return static_cast<std::uint32_t>(number);
}

/// `1,2,3`, or `-` for none.
std::vector<std::uint64_t> parse_keys(LineReader& in) {
    const std::string_view list = in.word("a list of keys");
    std::vector<std::uint64_t> keys;
    for (std::size_t at = 0; list != "-" && at <= list.size();) {
        const std::string_view key = list.substr(at, list.find(',', at) - at);
        const auto [end, error] = std::from_chars(key.data(), key.data() + key.size(), keys.emplace_back());
        if (error != std::errc() || end != key.data() + key.size()) {
            in.fail(fmt::format("'{}' is no key; expected numbers such as 1,2,3", protocol::printable(key)));
        }
        at += key.size() + 1;
    }
    return keys;
}

std::string format_keys(const std::vector<std::uint64_t>& keys) {
    std::string list = keys.empty() ? "-" : "";
    for (const std::uint64_t key : keys) {
        list.append(list.empty() ? "" : ",").append(std::to_string(key));
    }
    return list;
}

void parse_topic_option(TopicDeed& deed, LineReader& in, const std::function<NodeId()>& node) {
    for (const auto& [word, flag] :
         {std::pair("synced", &deed.delivers_synced), std::pair("restore", &deed.latest.is_restored),
          std::pair("later", &deed.latest.is_restored_later), std::pair("timestamps", &deed.has_timestamps)}) {
        if (in.take(word)) {
            *flag = true;
            return;
        }
    }
    const std::string key = protocol::lower_case(in.next());
    in.keyword("=");
    if (key == "history") {
        deed.history_bytes = parse_bytes(in, key);
        if (!dataplane::topics::LogShape{.history_bytes = deed.history_bytes}.is_valid()) {
            in.fail("'history' must be a power of two, at least 64KiB");
        }
    } else if (key == "hold_for" && in.take("*")) {
        deed.hold.is_for_all = true;
    } else if (key == "hold_for") {
        deed.hold.nodes.push_back(node());
    } else if (key == "hold_limit") {
        deed.hold.limit = in.duration(key);
    } else if (key == "subscribers") {
        deed.limits.subscribers_max = parse_up_to(in, key, 1024);
    } else {
        in.fail_unknown(
            "key", key,
            {"history", "hold_for", "hold_limit", "subscribers", "synced", "restore", "later", "timestamps"});
    }
}

void parse_publish_option(TopicDeed& deed, LineReader& in) {
    if (in.take("retire")) {
        deed.latest.is_retired = true;
        return;
    }
    const std::string key = protocol::lower_case(in.next());
    in.keyword("=");
    if (key == "size") {
        deed.size = parse_bytes(in, key);
    } else if (key == "keys") {
        deed.keys = parse_up_to(in, key, TopicDeed::kKeysMax);
    } else if (key == "every") {
        deed.every = in.duration(key);
    } else {
        in.fail_unknown("key", key, {"size", "keys", "every", "retire"});
    }
}

void parse_subscribe_option(TopicDeed& deed, LineReader& in) {
    if (in.take("first")) {
        deed.from_first = true;
    } else if (in.take("latest")) {
        deed.wants_latest = true;
    } else if (in.take("epochs")) {
        deed.wants_epochs = true;
    } else if (in.take("remembers")) {
        deed.remembers_epochs = true;
    } else if (in.take("replicated")) {
        deed.is_replicated = true;
    } else if (in.take("frees")) {
        deed.limits.keeps_idle_feeds = false;
    } else if (in.take("gap")) {
        deed.wants_gaps = true;
    } else if (in.take("since")) {
        in.keyword("=");
        deed.since = in.duration("since");
    } else if (in.take("resume")) {
        deed.resumes = true;
    } else if (in.take("record")) {
        deed.records = true;
    } else if (in.take("stores")) {
        in.keyword("=");
        deed.stores_after = in.duration("stores");
    } else if (in.take("keys")) {
        in.keyword("=");
        deed.key_set = parse_keys(in);
    } else if (in.take("takes")) {
        in.keyword("=");
        deed.handler_time = in.duration("takes");
    } else if (in.take("initial")) {
        deed.wants_initial_values = true;
    } else if (in.take("conflate")) {
        in.keyword("=");
        deed.conflate_after = in.duration("conflate");
    } else {
        in.fail_unknown("word", in.peek(),
                        {"first", "latest", "gap", "since", "resume", "record", "stores", "keys", "initial", "conflate",
                         "takes", "remembers", "replicated", "frees"});
    }
}

/// `KEY=A,B*`, or `KEY=-` for none.
std::vector<std::string> parse_node_list(LineReader& in, std::string_view key) {
    in.keyword(key);
    in.keyword("=");
    const std::string_view list = in.word("a list of nodes");
    std::vector<std::string> nodes;
    for (std::size_t at = 0; list != "-" && at <= list.size(); at += nodes.back().size() + 1) {
        const std::string& entry = nodes.emplace_back(list.substr(at, list.find(',', at) - at));
        if (const char* const fault = key == "services" ? protocol::topics::fault_of_service_pattern(entry)
                                                        : protocol::topics::fault_of_node_pattern(entry)) {
            in.fail(fmt::format("'{}' {}", protocol::printable(entry), fault));
        }
    }
    return nodes;
}

std::string format_node_list(const std::vector<std::string>& nodes) {
    std::string list = nodes.empty() ? "-" : "";
    for (const std::string& node : nodes) {
        list.append(list.empty() ? "" : ",").append(node);
    }
    return list;
}

TopicDeed parse_rules(LineReader& in) {
    TopicDeed deed{.kind = TopicDeed::Kind::permit, .name = {}};
    while (!in.done() && !in.failed()) {
        deed.rules.push_back({parse_pattern(in), parse_node_list(in, "publish"), parse_node_list(in, "subscribe")});
        for (const auto& [key, nodes] :
             {std::pair("submit", &deed.rules.back().submit), {"replicate", &deed.rules.back().replicate}}) {
            if (!in.done() && in.peek(1) == "=" && in.peek(0) == key) {
                *nodes = parse_node_list(in, key);
            }
        }
        if (!in.done() && in.peek(1) == "=" && in.peek(0) == "services") {
            deed.rules.back().services = parse_node_list(in, "services");
        }
    }
    return deed;
}

}  // namespace

std::uint32_t parse_bytes(LineReader& in, std::string_view key) {
    const std::string text = in.quantity(fmt::format("the value of '{}'", key));
    const auto size = protocol::parse_size(text);
    if (!size || *size > TopicDeed::kHistoryBytesMax) {
        in.fail(fmt::format("'{}' must be a size such as 32 or 64KiB, up to 16MiB, not '{}'", key, text));
    }
    return static_cast<std::uint32_t>(size.value_or(0));
}

std::string parse_topic_name(LineReader& in) {
    const std::string_view name = in.word("the name of a topic");
    if (const char* const fault = protocol::topics::fault_of_name(name)) {
        in.fail(fmt::format("the topic '{}' {}", protocol::printable(name), fault));
    }
    return std::string(name);
}

TopicDeed parse_deed(TopicDeed::Kind kind, LineReader& in, const std::function<NodeId()>& node) {
    using Kind = TopicDeed::Kind;
    if (kind == Kind::permit) {
        return parse_rules(in);
    }
    if (kind == Kind::abandon) {
        TopicDeed deed{.kind = kind, .name = {}};
        if (!in.take("now")) {
            in.keyword("above");
            deed.limits.backlog_max = parse_up_to(in, "above", 1'000'000);
        }
        return deed;
    }
    if (kind == Kind::ingest) {
        return {.kind = kind, .name = parse_topic_name(in), .exchange = parse_exchange_script(in)};
    }
    if (kind == Kind::replicas) {
        return {.kind = kind, .name = parse_topic_name(in), .replicas = parse_replica_deed(in, node)};
    }
    const bool is_publishers = kind == Kind::open || kind == Kind::publish || kind == Kind::unpublish;
    TopicDeed deed{.kind = kind, .name = is_publishers ? parse_topic_name(in) : parse_pattern(in)};
    if (kind == Kind::publish) {
        deed.count = in.number("the number of messages", 1);
    }
    if (kind == Kind::add_keys || kind == Kind::remove_keys) {
        deed.key_set = parse_keys(in);
    }
    while (kind < Kind::unsubscribe && !in.done() && !in.failed()) {
        kind == Kind::open      ? parse_topic_option(deed, in, node)
        : kind == Kind::publish ? parse_publish_option(deed, in)
                                : parse_subscribe_option(deed, in);
    }
    if ((deed.wants_initial_values && !deed.key_set) ||
        (deed.records && (deed.key_set || deed.conflate_after != Duration()))) {
        in.fail("'initial' needs 'keys', and 'record' goes with neither 'keys' nor 'conflate'");
    }
    return deed;
}

std::string format(const TopicDeed& deed, const std::vector<std::string>& nodes) {
    if (deed.kind == TopicDeed::Kind::replicas) {
        return deed.name + ' ' + format(deed.replicas, nodes);
    }
    if (deed.kind == TopicDeed::Kind::abandon) {
        return deed.limits.backlog_max ? fmt::format("above {}", *deed.limits.backlog_max) : "now";
    }
    if (deed.kind == TopicDeed::Kind::ingest) {
        return deed.name + ' ' + format(deed.exchange);
    }
    const TopicDeed usual;
    std::string text = deed.name;
    const auto add = [&text](bool is_said, const std::string& words) { text += is_said ? ' ' + words : ""; };
    for (const protocol::topics::PermissionRule& rule : deed.rules) {
        text += fmt::format("{}{} publish={} subscribe={}", text.empty() ? "" : " ", rule.topics,
                            format_node_list(rule.publish), format_node_list(rule.subscribe));
        add(!rule.submit.empty(), "submit=" + format_node_list(rule.submit));
        add(!rule.replicate.empty(), "replicate=" + format_node_list(rule.replicate));
        text += rule.services ? " services=" + format_node_list(*rule.services) : "";
    }
    add(deed.history_bytes != usual.history_bytes, "history=" + protocol::format_size(deed.history_bytes));
    add(deed.hold.is_for_all, "hold_for=*");
    for (const NodeId node : deed.hold.nodes) {
        add(true, "hold_for=" + nodes[node]);
    }
    add(deed.hold.limit != usual.hold.limit, "hold_limit=" + protocol::format_duration(deed.hold.limit));
    add(deed.limits.subscribers_max != usual.limits.subscribers_max,
        fmt::format("subscribers={}", deed.limits.subscribers_max));
    add(deed.delivers_synced, "synced");
    add(deed.kind == TopicDeed::Kind::publish, std::to_string(deed.count));
    add(deed.size != usual.size, "size=" + protocol::format_size(deed.size));
    add(deed.keys != usual.keys, fmt::format("keys={}", deed.keys));
    add(deed.every != usual.every, "every=" + protocol::format_duration(deed.every));
    add(deed.from_first, "first");
    add(deed.wants_latest, "latest");
    add(deed.wants_gaps, "gap");
    add(!deed.limits.keeps_idle_feeds, "frees");
    add(deed.wants_epochs, "epochs");
    add(deed.remembers_epochs, "remembers");
    add(deed.is_replicated, "replicated");
    add(deed.since.has_value(), "since=" + protocol::format_duration(deed.since.value_or(Duration())));
    add(deed.resumes, "resume");
    add(deed.records, "record");
    add(deed.latest.is_restored, "restore");
    add(deed.latest.is_restored_later, "later");
    add(deed.latest.is_retired, "retire");
    add(deed.has_timestamps, "timestamps");
    if (deed.key_set) {
        add(true, (deed.kind == TopicDeed::Kind::subscribe ? "keys=" : "") + format_keys(*deed.key_set));
    }
    add(deed.handler_time != Duration(), "takes=" + protocol::format_duration(deed.handler_time));
    add(deed.wants_initial_values, "initial");
    add(deed.conflate_after != Duration(), "conflate=" + protocol::format_duration(deed.conflate_after));
    add(deed.stores_after.has_value(), "stores=" + protocol::format_duration(deed.stores_after.value_or(Duration())));
    return text;
}

}  // namespace bowline::sim
