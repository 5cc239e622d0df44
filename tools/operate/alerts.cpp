#include "tools/operate/alerts.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "dataplane/transport.hpp"
#include "engine/observe/ingest_health.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ctl_text.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

/// An entry of a list, in both samples. One that is new is the same in both.
struct SampledEntry {
    [[nodiscard]] std::string operator[](const char* field) const { return cell(now, field); }
    [[nodiscard]] std::uint64_t total(const char* field) const { return count(now, field); }
    [[nodiscard]] std::uint64_t growth(const char* field) const {
        return total(field) - std::min(total(field), count(before, field));
    }

    const Json& before;
    const Json& now;
};

/// A subscriber, over all the topics that it reads from the node.
struct SubscriberSum {
    std::uint64_t handled = 0;
    std::uint64_t lag = 0;  ///< the largest
    std::string topic;      ///< with that lag
    bool is_up = true;
};

std::map<std::string, SubscriberSum> subscribers_in(const NodeSample& sample) {
    std::map<std::string, SubscriberSum> sums;
    for (const Json& topic : list(section(sample.answers, "topics"), "published")) {
        for (const Json& it : list(topic, "subscribers")) {
            SubscriberSum& sum = sums[cell(it, "peer")];
            sum.handled += count(it, "handled");
            sum.is_up = cell(it, "up") != "no";
            if (count(it, "lag") >= sum.lag) {
                sum.lag = count(it, "lag");
                sum.topic = cell(topic, "name");
            }
        }
    }
    return sums;
}

/// Like the rule, it leaves out what was only acknowledged late.
bool loses_packets(const SampledEntry& peer) {
    const std::uint64_t allowed = peer.growth("packets_sent") / 100;
    return peer.growth("lost") > std::max<std::uint64_t>(allowed, 10) &&
           peer.growth("retransmits") > allowed + peer.growth("timeouts") + peer.growth("spurious_retransmits");
}

topics::IngestFigures lines_of_ingest(const Json& ingest) {
    topics::IngestFigures figures;
    if (const auto capture = ingest.find("capture"); capture != ingest.end() && capture->is_string()) {
        capture->get_to(figures.capture);
    }
    for (const Json& line : list(ingest, "lines")) {
        figures.lines.push_back({.address = cell(line, "line"),
                                 .packets = count(line, "packets"),
                                 .malformed = count(line, "malformed"),
                                 .silent_ns = static_cast<std::int64_t>(count(line, "silent_ns")),
                                 .is_for_retransmissions = cell(line, "for_retransmissions") == "yes",
                                 .is_source = cell(line, "source") == "yes",
                                 .is_down = cell(line, "down") == "yes"});
    }
    return figures;
}

class AlertSearch {
public:
    AlertSearch(const NodeSample& before, const NodeSample& now) : before_(before), now_(now) {}

    Findings run() && {
        look_at_node();
        look_at_replicas();
        look_at_submitters();
        look_at_journals();
        look_at_topics();
        look_at_subscribers();
        look_at_ingests();
        look_at_peers();
        return std::move(found_);
    }

private:
    [[nodiscard]] const Json& answer(const char* command) const { return section(now_.answers, command); }

    [[nodiscard]] std::vector<SampledEntry> entries(const char* command, const char* field) const {
        const auto name_of = [](const Json& it) {
            return cell(it, "name") + ' ' + cell(it, "topic") + ' ' + cell(it, "publisher");
        };
        std::map<std::string, const Json*> earlier;
        for (const Json& it : list(section(before_.answers, command), field)) {
            earlier[name_of(it)] = &it;
        }
        std::vector<SampledEntry> both;
        for (const Json& it : list(answer(command), field)) {
            both.push_back({*earlier.try_emplace(name_of(it), &it).first->second, it});
        }
        return both;
    }

    void add(const char* alert, std::string check, std::string reason, std::string mend,
             Verdict verdict = Verdict::alert) {
        found_.push_back({std::move(check), verdict, std::move(reason), std::move(mend), alert});
    }

    void add_if_counted(const char* alert, const std::string& check, const SampledEntry& entry, const char* field,
                        const std::string& what, const char* mend) {
        if (entry.total(field) != 0) {
            add(alert, check, fmt::format("{} since the start: {}", what, entry.total(field)), mend,
                entry.growth(field) != 0 ? Verdict::alert : Verdict::earlier);
        }
    }

    void look_at_node() {
        if (cell(answer("peers"), "answering") == "no" &&
            cell(section(before_.answers, "peers"), "answering") == "no") {
            add("BowlineNotPolling", "polling", "the application does not poll", "take a stack trace of the process");
        }
        if (cell(section(answer("counters"), "counters"), "device_link_up") == "0") {
            add("BowlineLinkDown", "link", "the running node has no link; its log says why", "", Verdict::unreachable);
        }
        for (const Json& it : list(answer("peers"), "bond")) {
            const std::string member = "member '" + cell(it, "device") + "' has ";
            if (cell(it, "up") == "no") {
                add("BowlineBondMemberDown", "bond", member + "no link", "check its cable and its switch",
                    Verdict::slows);
            } else if (const std::string path = cell(it, "path"); path == "down" || path == "suspect") {
                add("BowlineBondPathDown", "bond",
                    member + "a link, but does not reach " + (path == "down" ? "the network" : "the other member"),
                    dataplane::kBondPathAdvice, Verdict::slows);
            }
        }
        if (const Json& etcd = section(answer("members"), "etcd"); cell(etcd, "connected") == "no") {
            add("BowlineEtcdDisconnected", "etcd connection",
                fmt::format("the node gets no updates from {}: {}", cell(etcd, "endpoint"), cell(etcd, "trouble")), "");
        }
        for (const Json& it : list(answer("limits"), "tables")) {
            if (cell(it, "filling") == "yes") {
                add("BowlineTableFilling", "table " + cell(it, "table"),
                    fmt::format("{} of {} are in use{}", count(it, "used"), count(it, "limit"),
                                cell(it, "topic") == "-" ? "" : " in '" + cell(it, "topic") + "'"),
                    cell(it, "advice"));
            }
        }
    }

    /// Only the replica knows which step is safe, so this repeats its advice and has none of its own.
    void look_at_replicas() {
        for (const SampledEntry& topic : entries("replicas", "topics")) {
            const std::string check = "replica " + topic["name"];
            if (topic["error"] != "-") {
                add("BowlineReplicaError", check, topic["error"], "");
            }
            if (topic["leader"] == "-") {
                add("BowlineReplicaNoLeader", check, "this replica hears no leader", "");
            }
            for (const Json& it : list(topic.now, "replicas")) {
                if (cell(it, "up") == "no" || cell(it, "in_sync") == "no") {
                    add("BowlineReplicaOutOfSync", check,
                        fmt::format("'{}' is {}", cell(it, "name"),
                                    cell(it, "up") == "no" ? "not heard" : "not in sync"),
                        "");
                }
                if (cell(it, "slow") == "yes") {
                    add("BowlineReplicaSlow", check,
                        fmt::format("commits have lately waited for '{}'", cell(it, "name")),
                        "look at the disk, the network and the program of that replica");
                }
            }
            if (topic.total("leader_changes") > 5) {
                add_if_counted("BowlineLeaderUnstable", check, topic, "leader_changes", "changes of leader",
                               "unless they were planned, look for pauses that are longer than 'failover_after'");
            }
        }
        for (const Json& risk : list(answer("replicas"), "risks")) {
            add("BowlineFailoverAtRisk", "etcd", cell(Json{{"text", risk}}, "text"), "");
        }
    }

    void add_no_leader(const std::string& check) {
        add("BowlineLeaderUnreachable", check, "this node reaches no leader",
            "run `bowline ctl replicas` on the replicas");
    }

    void look_at_submitters() {
        for (const SampledEntry& it : entries("replicas", "submitting")) {
            const std::string check = "submitter " + it["name"];
            if (it["leader"] == "-") {
                add_no_leader(check);
            }
            constexpr std::uint64_t kSlowCommitNs = 50'000'000;
            if (it.growth("timed_ns") > kSlowCommitNs * it.growth("timed")) {
                add("BowlineCommitsSlow", check, "commits take more than 50 ms on average",
                    "the leader's diagnostic log says for whom they wait");
            }
            add_if_counted("BowlineSubmissionsDropped", check, it, "dropped", "submissions expired or withdrawn",
                           "compare this node's clock with the leader's, and the time of a commit with expire_after");
            add_if_counted("BowlineResultsMissing", check, it, "results_missing", "reports of missing results",
                           "look for them with `bowline journal cat --lines --submitters`");
            add_if_counted("BowlineResultsDiffer", check, it, "results_differ", "reports of different results",
                           "find the faulty instance of the service, and stop it");
        }
    }

    void look_at_journals() {
        constexpr std::uint64_t kSlowNs = 5'000'000'000;
        for (const SampledEntry& it : entries("topics", "journals")) {
            const std::string check = "journal " + it["name"];
            if (it["state"] != "writing") {
                add(it["state"] == "full" ? "BowlineJournalFull" : "BowlineJournalFailed", check,
                    it["state"] + ": " + it["error"], "", Verdict::slows);
            } else if (it.total("sync_lag_ns") > kSlowNs) {
                add("BowlineJournalSlow", check,
                    "a message has waited " + time_text(static_cast<std::int64_t>(it.total("sync_lag_ns"))) +
                        " for its sync",
                    "look for other users of the disk, and check 'journal_sync_delay'");
            }
            add_if_counted("BowlineJournalReadErrors", check, it, "read_errors", "errors in replays",
                           "run `bowline journal verify` on the journal");
        }
    }

    void look_at_topics() {
        for (const SampledEntry& topic : entries("topics", "published")) {
            if (topic.growth("back_pressured") != 0) {
                const Json& all = list(topic.now, "subscribers");
                const auto blocker =
                    std::find_if(all.begin(), all.end(), [](const Json& it) { return cell(it, "blocks") == "yes"; });
                add("BowlinePublisherBackPressured", "topic " + topic["name"],
                    "sends are back-pressured by " +
                        (blocker != all.end() ? "'" + cell(*blocker, "peer") + "'" : "a subscriber or the journal"),
                    "");
            }
        }
        for (const SampledEntry& feed : entries("topics", "feeds")) {
            const std::string check = "feed " + feed["name"];
            if (feed["has_leader"] == "no") {
                add_no_leader(check);
            }
            add_if_counted("BowlineMessagesMissed", check, feed, "missed",
                           "messages of '" + feed["publisher"] + "' missed",
                           "give the topic more history or a journal, or let it hold for this node");
        }
    }

    /// The subscribers of a replica that does not lead move to the leader.
    [[nodiscard]] std::set<std::string> topics_that_keep_subscribers() const {
        std::set<std::string> names;
        for (const Json& topic : list(answer("topics"), "published")) {
            names.insert(cell(topic, "name"));
        }
        for (const Json& topic : list(answer("replicas"), "topics")) {
            if (cell(topic, "leader") != cell(answer("replicas"), "node")) {
                names.erase(cell(topic, "name"));
            }
        }
        return names;
    }

    void look_at_subscribers() {
        const std::map<std::string, SubscriberSum> present = subscribers_in(now_);
        const std::set<std::string> kept = topics_that_keep_subscribers();
        const Json& cancelled = list(answer("topics"), "cancelled");
        // A publisher that does not poll learns of no progress.
        const bool shows_progress =
            now_.time - before_.time >= kAlertSpan && cell(answer("peers"), "answering") != "no";
        for (const auto& [peer, was] : subscribers_in(before_)) {
            const auto it = present.find(peer);
            const bool is_gone = it == present.end() || !it->second.is_up;
            if (is_gone
                    ? kept.contains(was.topic) && std::find(cancelled.begin(), cancelled.end(), peer) == cancelled.end()
                    : shows_progress && was.lag != 0 && it->second.handled == was.handled) {
                add("BowlineSubscriberStopped", "subscriber " + peer,
                    fmt::format("it {} '{}'", is_gone ? "no longer reads" : "handles none of the waiting messages of",
                                was.topic),
                    "check whether its program runs and polls");
            }
        }
        for (const auto& [peer, it] : present) {
            if (it.lag > 10'000) {
                add("BowlineSubscriberLagging", "subscriber " + peer,
                    fmt::format("it is {} messages behind on '{}'", it.lag, it.topic), "");
            }
        }
    }

    void look_at_ingests() {
        for (const SampledEntry& it : entries("ingests", "ingests")) {
            const std::string check = "ingest " + it["topic"];
            const topics::IngestFigures ingest = lines_of_ingest(it.now);
            if (engine::is_deaf(ingest)) {
                add("BowlineIngestDeaf", check, "no line has brought a well-formed datagram yet",
                    fmt::format("if the exchange is sending, check the format, and {}",
                                engine::advice_for_deaf(ingest)));
            }
            for (const topics::IngestFigures::Line& line : ingest.lines) {
                if (engine::is_dead_line(ingest, line)) {
                    add("BowlineIngestLineDead", check,
                        fmt::format("the line {} has been silent for {}", line.address, time_text(line.silent_ns)),
                        line.is_source ? "check that its node runs, is a peer of this one and hears its own lines"
                                       : "check its cable, and whether the switch lists this node for the group");
                }
            }
            if (const std::optional<std::size_t> left = engine::sources_left(ingest); left && *left <= 1) {
                add("BowlineIngestLastSource", check, *left == 1 ? "only one of its sources works" : "no source works",
                    "`bowline ctl ingests` shows which is down or silent: check that node and its lines");
            }
            add_if_counted("BowlineIngestGap", check, it, "gaps", "gaps",
                           "`bowline ctl ingests` shows where the messages were lost");
        }
    }

    void look_at_peers() {
        const Json at_start = Json::object();
        for (const SampledEntry& peer : entries("peers", "peers")) {
            const std::string check = "peer " + peer["name"];
            const std::string stall = peer["stalled"];
            const std::string why = stall == "-" ? "" : ", stalled: " + stall;
            if (peer["up"] != "yes" && peer["stopped"] == "yes") {
                continue;
            }
            if (peer["up"] != "yes") {
                add("BowlinePeerDown", check,
                    "down" + why +
                        "; if names, keys or levels differ, or its peer slots are full, the node's log says so",
                    "", Verdict::unreachable);
            } else if (stall == "no_answer" || stall == "device_full" || stall == "pool_empty" ||
                       stall == "peer_not_reading") {
                add("BowlinePeerStalled", check, "up" + why, "", Verdict::slows);
            }
            const bool loses_now = loses_packets(peer);
            if (const SampledEntry span{loses_now ? peer.before : at_start, peer.now}; loses_packets(span)) {
                add("BowlinePacketLoss", check + ": loss",
                    fmt::format("{} of the last {} packets were lost", span.growth("lost"),
                                span.growth("packets_sent")),
                    "check the network, and the peer's counter device_rx_missed",
                    loses_now ? Verdict::alert : Verdict::earlier);
            }
        }
    }

    const NodeSample& before_;
    const NodeSample& now_;
    Findings found_;
};

std::string wrapped_alert(std::string_view line, std::size_t width) {
    const std::size_t room = std::max<std::size_t>(width, 20) - 2;
    std::string text;
    while (line.size() > room) {
        const std::size_t end = std::min(line.rfind(' ', room), room);
        text += std::string(line.substr(0, end)) + "\n  ";
        line.remove_prefix(end + (line[end] == ' ' ? 1 : 0));
    }
    return text + std::string(line) + '\n';
}

}  // namespace

Findings find_alerts(const NodeSample& before, const NodeSample& now) { return AlertSearch(before, now).run(); }

std::string alerts_text(const Findings& alerts, std::size_t width) {
    constexpr std::size_t kShownMax = 5;
    std::map<std::string, std::size_t> counts;
    std::string text = alerts.empty() ? "" : "\n";
    for (const Finding& it : alerts) {
        const std::string name = it.alert + (it.verdict == Verdict::earlier ? " (earlier)" : "");
        if (++counts[name] <= kShownMax) {
            text += wrapped_alert(name + ": " + it.check + ": " + it.reason + (it.mend.empty() ? "" : " -> " + it.mend),
                                  width);
        }
    }
    for (const auto& [name, times] : counts) {
        text += times > kShownMax ? fmt::format("{}: {} more, which --json lists\n", name, times - kShownMax) : "";
    }
    return text;
}

Json findings_json(const Findings& findings) {
    Json all = Json::array();
    for (const Finding& it : findings) {
        all.push_back(
            {{"check", it.check}, {"verdict", to_string(it.verdict)}, {"reason", it.reason}, {"mend", it.mend}});
        if (!it.alert.empty()) {
            all.back()["alert"] = it.alert;
        }
    }
    return all;
}

}  // namespace bowline::tools
