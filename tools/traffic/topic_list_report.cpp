#include "tools/traffic/topic_list_report.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "tools/output/json_object.hpp"
#include "tools/output/table.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

namespace {

/// In a list that is sorted by name. nullptr if it has no such entry.
template <typename Entry>
const Entry* find_named(const std::vector<Entry>& entries, const std::string& name) {
    const auto found = std::ranges::lower_bound(entries, name, {}, &Entry::name);
    return found != entries.end() && found->name == name ? &*found : nullptr;
}

/// Another process has another clock, even if its journal continues the topic's epoch.
std::optional<double> rate_since(const ListedNode* earlier, const ListedNode& node, const ListedTopic& topic) {
    const ListedTopic* const before = earlier != nullptr && earlier->incarnation == node.incarnation
                                          ? find_named(earlier->topics, topic.name)
                                          : nullptr;
    if (before == nullptr || before->epoch != topic.epoch || before->age >= topic.age || before->sent > topic.sent) {
        return std::nullopt;
    }
    return static_cast<double>(topic.sent - before->sent) /
           std::chrono::duration<double>(topic.age - before->age).count();
}

bool is_replicated(const ListedTopic& topic) { return topic.role != ListedTopic::Role::publisher; }

const char* yes_or_no(bool is_so) { return is_so ? "yes" : "no"; }

nlohmann::ordered_json subscribers_json(const ListedTopic& topic) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const ListedSubscriber& it : topic.subscribers) {
        list.push_back({{"name", it.name},
                        {"handled", it.handled},
                        {"lag", it.lag},
                        {"up", it.up},
                        {"holds", it.holds},
                        {"blocks", it.blocks},
                        {"replays", it.replays},
                        {"missed", it.missed}});
    }
    return list;
}

nlohmann::ordered_json journal_json(const ListedTopic& topic) {
    if (topic.journal == ListedTopic::Journal::none) {
        return nullptr;
    }
    return {{"state", to_string(topic.journal)},
            {"synced", topic.synced},
            {"unsynced", topic.sent - topic.synced},
            {"bytes", topic.journal_bytes}};
}

}  // namespace

TopicListReport::TopicListReport(const std::vector<ListedNode>& earlier, const std::vector<ListedNode>& nodes)
    : nodes_(nodes) {
    for (const ListedNode& node : nodes) {
        const ListedNode* const before = find_named(earlier, node.name);
        for (const ListedTopic& topic : node.topics) {
            rows_.push_back({&node, &topic, rate_since(before, node, topic)});
        }
    }
    std::ranges::stable_sort(rows_, {}, [](const Row& row) -> const std::string& { return row.topic->name; });
}

std::vector<TopicListReport::Line> TopicListReport::lines() const {
    const auto rank_of = [](const Row& row) { return std::tuple(row.topic->role, row.topic->epoch, row.topic->sent); };
    std::vector<Line> all;
    std::map<std::string_view, std::size_t> replicated;  // the index of each one's line
    for (const Row& row : rows_) {
        const std::size_t index =
            is_replicated(*row.topic) ? replicated.emplace(row.topic->name, all.size()).first->second : all.size();
        Line& line = index == all.size() ? all.emplace_back(Line{&row, {}}) : all[index];
        line.rows.push_back(&row);
        line.shown = rank_of(row) > rank_of(*line.shown) ? &row : line.shown;
    }
    return all;
}

std::string TopicListReport::text(bool with_subscribers) const {
    const bool has_replicas = std::ranges::any_of(rows_, [](const Row& row) { return is_replicated(*row.topic); });
    std::vector<std::string> titles = {"TOPIC",   "PUBLISHER", "SENT",    "MSGS/S",  "SUBSCRIBERS",
                                       "MAX-LAG", "SLOWEST",   "JOURNAL", "UNSYNCED"};
    if (has_replicas) {
        titles.insert(titles.end(), {"LEADER", "REPLICAS"});
    }
    const bool has_losses = std::ranges::any_of(rows_, [](const Row& row) {
        return std::ranges::any_of(row.topic->subscribers, [](const ListedSubscriber& it) { return it.missed != 0; });
    });
    if (has_losses) {
        titles.insert(titles.end(), {"MAX-MISSED", "MISSED-BY"});
    }
    Table table(std::move(titles));
    for (const Line& line : lines()) {
        const Row& row = *line.shown;
        const ListedTopic& topic = *row.topic;
        std::map<std::string, std::uint64_t> lags;  // two replicas can list a subscriber that is moving
        std::string replicas;
        ListedSubscriber worst;
        for (const Row* const part : line.rows) {
            replicas += (replicas.empty() ? "" : ",") + part->node->name;
            for (const ListedSubscriber& it : part->topic->subscribers) {
                std::uint64_t& lag = lags.emplace(it.name, it.lag).first->second;
                lag = std::min(lag, it.lag);
                worst = it.missed > worst.missed ? it : worst;
            }
        }
        const auto slowest = std::ranges::max_element(lags, {}, [](const auto& it) { return it.second; });
        const bool has_journal = topic.journal != ListedTopic::Journal::none;
        std::vector<std::string> cells = {topic.name,
                                          row.node->name,
                                          std::to_string(topic.sent),
                                          row.rate ? fmt::format("{:.0f}", *row.rate) : "",
                                          std::to_string(lags.size()),
                                          lags.empty() ? "" : std::to_string(slowest->second),
                                          lags.empty() || slowest->second == 0 ? "" : slowest->first,
                                          has_journal ? to_string(topic.journal) : "",
                                          has_journal ? std::to_string(topic.sent - topic.synced) : ""};
        if (has_replicas) {
            cells.push_back(topic.role == ListedTopic::Role::leader ? row.node->name : "");
            cells.push_back(is_replicated(topic) ? replicas : "");
        }
        if (has_losses) {
            cells.insert(cells.end(), {std::to_string(worst.missed), worst.name});
        }
        table.add(std::move(cells));
    }
    return table.empty() ? "" : table.text() + (with_subscribers ? subscribers_table() : "");
}

std::string TopicListReport::subscribers_table() const {
    Table table({"TOPIC", "PUBLISHER", "SUBSCRIBER", "UP", "HANDLED", "LAG", "HOLDS", "BLOCKS", "REPLAYS", "MISSED"});
    for (const Row& row : rows_) {
        for (const ListedSubscriber& it : row.topic->subscribers) {
            table.add({row.topic->name, row.node->name, it.name, yes_or_no(it.up), std::to_string(it.handled),
                       std::to_string(it.lag), yes_or_no(it.holds), yes_or_no(it.blocks), yes_or_no(it.replays),
                       std::to_string(it.missed)});
        }
    }
    return table.empty() ? "" : '\n' + table.text();
}

std::string TopicListReport::json() const {
    using Json = nlohmann::ordered_json;
    Json nodes = Json::array();
    for (const ListedNode& node : nodes_) {
        nodes.push_back({{"name", node.name}, {"state", to_string(node.state)}});
    }
    Json topics = Json::array();
    for (const Row& row : rows_) {
        const ListedTopic& topic = *row.topic;
        topics.push_back({{"name", topic.name},
                          {"publisher", row.node->name},
                          {"epoch", fmt::format("{:016x}", topic.epoch)},
                          {"oldest", topic.oldest},
                          {"sent", topic.sent},
                          {"msgs_per_s", row.rate ? Json(*row.rate) : Json()},
                          {"subscribers", subscribers_json(topic)},
                          {"journal", journal_json(topic)},
                          {"role", to_string(topic.role)}});
    }
    return json_summary({{"complete", problems().empty()}, {"nodes", std::move(nodes)}, {"topics", std::move(topics)}});
}

std::vector<std::string> TopicListReport::problems() const {
    static constexpr auto kReasons = std::to_array<std::pair<ListedNode::State, const char*>>({
        {ListedNode::State::down,
         "is the process running, and does it have this node among its peers? It may be a subscriber that is stopped "
         "and misses messages: publishers list that only while it applies back-pressure"},
        {ListedNode::State::pending,
         "the node is up, but has not finished its answer; raise --timeout, or check that its program polls"},
        {ListedNode::State::too_old,
         "version 0.3.0 cannot be asked for its topics; run `bowline ctl topics` on its machine, or upgrade it"},
        {ListedNode::State::invalid, "the answer was malformed or too long, and has been discarded"},
    });
    if (nodes_.empty()) {
        return {"no other node was found; check the settings that choose the peers, the host group or the cluster"};
    }
    std::vector<std::string> sentences;
    for (const auto& [state, reason] : kReasons) {
        std::string names;
        for (const ListedNode& node : nodes_) {
            if (node.state == state) {
                names += fmt::format("{}'{}'", names.empty() ? "" : ", ", printable(node.name));
            }
        }
        if (!names.empty()) {
            const char* const what = state == ListedNode::State::down      ? "cannot reach"
                                     : state == ListedNode::State::pending ? "no complete answer from"
                                                                           : "no list from";
            sentences.push_back(fmt::format("{} {}: {}", what, names, reason));
        }
    }
    return sentences;
}

}  // namespace bowline::tools
