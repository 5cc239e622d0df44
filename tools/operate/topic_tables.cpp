#include "tools/operate/topic_tables.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <utility>

#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/operate/multicast_tables.hpp"
#include "tools/output/table.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

std::string spaced(const Table& table) { return table.empty() ? "" : '\n' + table.text(); }

std::string subscribers_text(const Json& answer) {
    Table table({"TOPIC", "SUBSCRIBER", "UP", "HANDLED", "LAG", "HOLDS", "BLOCKS", "SHARED", "MISSED"});
    for (const Json& topic : list(answer, "published")) {
        for (const Json& it : list(topic, "subscribers")) {
            table.add({cell(topic, "name"), cell(it, "peer"), cell(it, "up"), cell(it, "handled"), cell(it, "lag"),
                       cell(it, "holds"), cell(it, "blocks"), cell(it, "shares_log"), cell(it, "missed")});
        }
    }
    return spaced(table);
}

std::string patterns_text(const Json& answer) {
    std::string text;
    for (const Json& subscription : list(answer, "subscriptions")) {
        text += ' ' + cell(subscription, "pattern");
    }
    return text.empty() ? "" : "\nsubscribed to" + text + '\n';
}

/// Who is being served from a topic's journal.
std::string replaying_text(const Json& answer, const Json& journal) {
    std::string names;
    for (const Json& topic : list(answer, "published")) {
        for (const Json& it : list(topic, "subscribers")) {
            if (cell(it, "replays") == "yes" && cell(topic, "name") == cell(journal, "name")) {
                names += (names.empty() ? "" : ",") + cell(it, "peer");
            }
        }
    }
    return names;
}

std::string duration_cell(const Json& entry, const char* field) {
    return time_text(static_cast<std::int64_t>(count(entry, field)));
}

/// What is wrong, in whole sentences, since it is rare and too long for a column.
std::string journal_troubles_text(const Json& answer) {
    std::string text;
    for (const Json& it : list(answer, "journals")) {
        const auto add = [&](const char* field, const char* words) {
            if (const std::string value = cell(it, field); value != "-" && value != "0") {
                text += cell(it, "name") + ": " + words + value + '\n';
            }
        };
        add("error", "");
        add("skipped", "messages left out for lack of room: ");
        add("read_errors", "times that a replay has met damage or an error: ");
    }
    return text;
}

std::string journals_text(const Json& answer) {
    Table table(
        {"JOURNAL", "STATE", "BYTES", "OLDEST", "WRITTEN", "SYNCED", "UNSYNCED", "LAG", "LAST-SYNC", "REPLAYING"});
    for (const Json& it : list(answer, "journals")) {
        table.add({cell(it, "name"), cell(it, "state"), cell(it, "bytes"), cell(it, "oldest"), cell(it, "written"),
                   cell(it, "synced"), cell(it, "unsynced"), duration_cell(it, "sync_lag_ns"),
                   duration_cell(it, "last_sync_ns"), replaying_text(answer, it)});
    }
    return spaced(table) + journal_troubles_text(answer);
}

struct TopicRate {
    const char* of;
    const char* name;
};

/// A feed's `handled` jumps to its first number when it opens, so a rate needs the same state at both ends.
std::array<std::string, 4> log_of(const Json& entry) {
    return {cell(entry, entry.contains("name") ? "name" : "topic"), cell(entry, "publisher"), cell(entry, "epoch"),
            cell(entry, "state")};
}

Json with_rates(const Json& before, const Json& after, double seconds, std::initializer_list<TopicRate> rates) {
    std::map<std::array<std::string, 4>, const Json*> earlier;
    for (const Json& entry : before) {
        earlier[log_of(entry)] = &entry;
    }
    Json entries = Json::array();
    for (const Json& entry : after) {
        const auto same = earlier.find(log_of(entry));
        Json rated = entry.is_object() ? entry : Json::object();
        for (const TopicRate& rate : rates) {
            const std::uint64_t now = count(entry, rate.of);
            const std::uint64_t then = same != earlier.end() ? std::min(now, count(*same->second, rate.of)) : now;
            rated[rate.name] = seconds > 0 ? static_cast<double>(now - then) / seconds : 0.0;
        }
        entries.push_back(std::move(rated));
    }
    return entries;
}

std::string rate_cell(const Json& entry, const char* field) { return rate_text(entry.value(field, 0.0)); }

std::string journal_rates_text(const Json& rates) {
    Table table(
        {"JOURNAL", "STATE", "BYTES", "OLDEST", "SYNCED", "UNSYNCED", "LAG", "BYTES/S", "SYNCS/S", "REPLAYING"});
    for (const Json& it : list(rates, "journals")) {
        table.add({cell(it, "name"), cell(it, "state"), cell(it, "bytes"), cell(it, "oldest"), cell(it, "synced"),
                   cell(it, "unsynced"), duration_cell(it, "sync_lag_ns"), rate_cell(it, "written_bytes_per_s"),
                   rate_cell(it, "syncs_per_s"), replaying_text(rates, it)});
    }
    return spaced(table) + journal_troubles_text(rates);
}

std::string replication_rates_text(const Json& rates) {
    Table replicas({"REPLICA-OF", "LEADER", "IN-SYNC", "COMMITTED/S", "COMMITTED"});
    for (const Json& topic : list(rates, "replicas")) {
        const Json& all = list(topic, "replicas");
        const auto in_sync = std::count_if(all.begin(), all.end(), [](const Json& it) {
            return cell(it, "up") == "yes" && cell(it, "in_sync") == "yes";
        });
        replicas.add({cell(topic, "name"), cell(topic, "leader"),
                      std::to_string(in_sync) + '/' + std::to_string(all.size()), rate_cell(topic, "committed_per_s"),
                      cell(topic, "committed")});
    }
    Table submitting({"SUBMITS-TO", "LEADER", "SENT/S", "COMMITTED/S", "UNCOMMITTED", "DROPPED"});
    for (const Json& it : list(rates, "submitting")) {
        const std::uint64_t sent = count(it, "submitted");
        submitting.add({cell(it, "name"), cell(it, "leader"), rate_cell(it, "sent_per_s"),
                        rate_cell(it, "committed_per_s"), std::to_string(sent - std::min(sent, count(it, "committed"))),
                        cell(it, "dropped")});
    }
    return spaced(replicas) + spaced(submitting);
}

std::string ingest_rates_text(const Json& rates) {
    Table table({"INGEST", "GAPS", "MISSED/S", "DROPPED/S", "OVERFLOW/S"});
    for (const Json& it : list(rates, "ingests")) {
        table.add({cell(it, "topic"), cell(it, "gaps"), rate_cell(it, "missed_per_s"), rate_cell(it, "dropped_per_s"),
                   rate_cell(it, "device_dropped_per_s")});
    }
    return spaced(table);
}

}  // namespace

std::string topics_text(const Json& answer) {
    Table published({"TOPIC", "EPOCH", "OLDEST", "SENT", "HISTORY-BYTES", "KEYS", "REFUSED", "SUBSCRIBERS"});
    for (const Json& topic : list(answer, "published")) {
        published.add({cell(topic, "name"), cell(topic, "epoch"), cell(topic, "oldest"), cell(topic, "sent"),
                       cell(topic, "history_bytes"), cell(topic, "keys"), cell(topic, "back_pressured"),
                       std::to_string(list(topic, "subscribers").size())});
    }
    Table feeds({"TOPIC", "PUBLISHER", "STATE", "EPOCH", "HANDLED", "MISSED", "SHARED"});
    for (const Json& feed : list(answer, "feeds")) {
        feeds.add({cell(feed, "name"), cell(feed, "publisher"), cell(feed, "state"), cell(feed, "epoch"),
                   cell(feed, "handled"), cell(feed, "missed"), cell(feed, "shares_log")});
    }
    const std::string text = spaced(published) + subscribers_text(answer) + journals_text(answer) +
                             patterns_text(answer) + spaced(feeds) + multicast_text(answer);
    if (answer.contains("pattern") && published.empty() && feeds.empty()) {
        return "this node neither publishes nor receives a topic that matches '" + cell(answer, "pattern") + "'\n" +
               text;
    }
    return text.empty() ? "this node has no topics and no subscriptions\n" : text.substr(1);
}

Json topic_rates(const Json& before, const Json& after, double seconds) {
    Json rates = Json::object();
    const auto add = [&](const char* field, std::initializer_list<TopicRate> wanted) {
        if (!list(after, field).empty()) {
            rates[field] = with_rates(list(before, field), list(after, field), seconds, wanted);
        }
    };
    add("published", {{"sent", "sent_per_s"}, {"back_pressured", "refused_per_s"}});
    add("feeds", {{"handled", "handled_per_s"}, {"missed", "missed_per_s"}});
    add("journals", {{"written_bytes", "written_bytes_per_s"},
                     {"syncs", "syncs_per_s"},
                     {"replayed_bytes", "replayed_bytes_per_s"}});
    if (const Json& multicast = section(after, "multicast"); !multicast.empty()) {
        const Json& earlier = section(before, "multicast");
        rates["node"] = cell(after, "node");
        rates["multicast"] = with_rates(Json::array({earlier}), Json::array({multicast}), earlier.empty() ? 0 : seconds,
                                        {{"repairs_sent", "repairs_sent_per_s"},
                                         {"repairs_received", "repairs_received_per_s"},
                                         {"repairs_put_off", "repairs_put_off_per_s"}})
                                 .front();
        rates["multicast"]["lines"] =
            with_rates(list(earlier, "lines"), list(multicast, "lines"), seconds,
                       {{"packets", "packets_per_s"}, {"first", "first_per_s"}, {"lost", "lost_per_s"}});
    }
    return rates;
}

Json node_rates(const Json& before, const Json& after, double seconds) {
    Json rates = topic_rates(section(before, "topics"), section(after, "topics"), seconds);
    const auto add = [&](const char* name, const char* command, const char* field,
                         std::initializer_list<TopicRate> wanted) {
        if (const Json& entries = list(section(after, command), field); !entries.empty()) {
            rates[name] = with_rates(list(section(before, command), field), entries, seconds, wanted);
        }
    };
    add("replicas", "replicas", "topics", {{"committed", "committed_per_s"}});
    add("submitting", "replicas", "submitting", {{"submitted", "sent_per_s"}, {"committed", "committed_per_s"}});
    add("ingests", "ingests", "ingests",
        {{"missed", "missed_per_s"}, {"dropped", "dropped_per_s"}, {"device_dropped", "device_dropped_per_s"}});
    add("bond", "peers", "bond", {});
    return rates;
}

std::string topic_rates_text(const Json& rates) {
    Table published({"TOPIC", "SENT/S", "REFUSED/S", "SUBSCRIBERS"});
    for (const Json& topic : list(rates, "published")) {
        published.add({cell(topic, "name"), rate_cell(topic, "sent_per_s"), rate_cell(topic, "refused_per_s"),
                       std::to_string(list(topic, "subscribers").size())});
    }
    Table feeds({"TOPIC", "PUBLISHER", "STATE", "HANDLED/S", "MISSED/S", "MISSED", "SHARED"});
    for (const Json& feed : list(rates, "feeds")) {
        feeds.add({cell(feed, "name"), cell(feed, "publisher"), cell(feed, "state"), rate_cell(feed, "handled_per_s"),
                   rate_cell(feed, "missed_per_s"), cell(feed, "missed"), cell(feed, "shares_log")});
    }
    return replication_rates_text(rates) + ingest_rates_text(rates) + spaced(published) + subscribers_text(rates) +
           journal_rates_text(rates) + spaced(feeds) + multicast_text(rates) +
           (rates.contains("bond") ? '\n' + bond_text(list(rates, "bond")) : "");
}

std::string replicas_text(const Json& answer) {
    Table topics({"TOPIC", "LEADER", "EPOCH", "LAST", "COMMITTED", "IN-SYNC-MIN", "SUBMITTERS"});
    Table replicas({"TOPIC", "REPLICA", "UP", "IN-SYNC", "LAST", "LAG", "COPY"});
    Table order_flow({"TOPIC", "GROUP", "SNAPSHOT"});
    Table submitting({"SUBMITS-TO", "LEADER", "SUBMITTED", "COMMITTED"});
    std::string errors;
    for (const Json& topic : list(answer, "topics")) {
        topics.add({cell(topic, "name"), cell(topic, "leader"), cell(topic, "epoch"), cell(topic, "last"),
                    cell(topic, "committed"), cell(topic, "in_sync_min"), cell(topic, "submitters")});
        for (const Json& it : list(topic, "replicas")) {
            replicas.add({cell(topic, "name"), cell(it, "name"), cell(it, "up"), cell(it, "in_sync"), cell(it, "last"),
                          cell(it, "lag"), cell(it, "best") == "yes" ? "best" : "-"});
            if (cell(it, "slow") == "yes") {
                errors += '\n' + cell(topic, "name") + ": commits have lately waited for '" + cell(it, "name") + "'\n";
            }
        }
        for (const Json& it : list(topic, "observers")) {
            replicas.add({cell(topic, "name"), cell(it, "name"), cell(it, "up"), "observer", cell(it, "last"),
                          cell(it, "lag"), "-"});
        }
        if (!topic.value("group", Json()).is_null() || topic.value("snapshot", Json(0)) != 0) {
            order_flow.add({cell(topic, "name"), cell(topic, "group"), cell(topic, "snapshot")});
        }
        if (topic.contains("error") && !topic["error"].is_null()) {
            errors += '\n' + cell(topic, "name") + ": " + cell(topic, "error") + '\n';
        } else if (!topic.value("unfit", Json()).is_null()) {
            errors += '\n' + cell(topic, "name") + ": this replica is not fit to lead, because " +
                      cell(topic, "unfit") + '\n';
        }
    }
    for (const Json& risk : list(answer, "risks")) {
        errors += '\n' + cell(Json{{"text", risk}}, "text") + '\n';
    }
    for (const Json& it : list(answer, "submitting")) {
        submitting.add({cell(it, "name"), cell(it, "leader"), cell(it, "submitted"), cell(it, "committed")});
        if (it.value("dropped", Json(0)) != 0) {
            errors += '\n' + cell(it, "name") + ": " + cell(it, "dropped") +
                      " of the submissions have expired or were withdrawn\n";
        }
        if (it.value("results_missing", Json(0)) != 0) {
            errors += '\n' + cell(it, "name") + ": results of this node's service may be missing\n";
        }
        if (it.value("results_differ", Json(0)) != 0) {
            errors += '\n' + cell(it, "name") + ": instances of this node's service have sent different results\n";
        }
    }
    const std::string text = spaced(topics) + spaced(replicas) + spaced(order_flow) + spaced(submitting) + errors;
    return text.empty() ? "this node is no replica, and submits to no topic\n" : text.substr(1);
}

}  // namespace bowline::tools
