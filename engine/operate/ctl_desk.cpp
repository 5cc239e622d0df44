#include "engine/operate/ctl_desk.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "bowline/topic.hpp"
#include "engine/errors.hpp"
#include "engine/observe/report_json.hpp"
#include "engine/operate/capture_desk.hpp"
#include "engine/operate/ctl_call.hpp"

namespace bowline::engine {

namespace {

using Json = nlohmann::ordered_json;

template <typename T, typename Write>
Result<Json> written(const Result<T>& report, Write&& write) {
    return report ? Result<Json>(write(*report)) : Result<Json>(report.error());
}

Result<Json> done(const Result<Report>& report) {
    return written(report, [](const Report& r) { return Json{{"ok", true}, {"node", r.name}}; });
}

Result<Json> changes(const Result<Reloaded>& reloaded) {
    BOWLINE_TRY(reloaded);
    Json answer = {{"ok", true}, {"changed", Json::array()}, {"refused", Json::array()}};
    for (const ConfigChange& change : reloaded->changes) {
        answer[change.needs_restart ? "refused" : "changed"].push_back(change.what);
    }
    answer["overruled"] = reloaded->overruled;
    return answer;
}

Result<Json> matching_topics(const Admin& admin, const std::string& pattern) {
    BOWLINE_TRY(check_topic_pattern(pattern));
    TopicsReport report = admin.topics();
    const auto differs = [&](const auto& topic) { return !topic_matches(pattern, topic.name); };
    std::erase_if(report.published, differs);
    std::erase_if(report.feeds, differs);
    std::erase_if(report.journals, differs);
    Json answer = topics_answer(report);
    answer["pattern"] = pattern;
    return answer;
}

Result<Json> order_replica(const Admin& admin, CtlCall call) {
    using Kind = topics::replicas::Command::Kind;
    std::map<std::string, std::string>& names = call.names;
    const std::string topic = names["topic"];
    BOWLINE_TRY(call.command == "hand-over"         ? admin.command(Kind::hand_over, topic, "", names["to"])
                : call.command == "add-replica"     ? admin.command(Kind::add, topic, "", names["replica"])
                : call.command == "remove-replica"  ? admin.command(Kind::remove, topic, names["replica"], "")
                : call.command == "replace-replica" ? admin.command(Kind::replace, topic, names["old"], names["new"])
                : call.command == "repair"
                    ? admin.command(Kind::repair, topic, "", "")
                    : admin.command(call.discards_better_copy ? Kind::force_worse : Kind::force, topic, "", ""));
    TopicsReport report = admin.topics();
    std::vector<topics::replicas::ReplicaFigures>& replicas = report.replication.replicas;
    const auto named = std::ranges::find(replicas, topic, &topics::replicas::ReplicaFigures::topic);
    const std::string group = named != replicas.end() && !named->group.empty() ? named->group : topic;
    std::erase_if(replicas, [&](const auto& replica) { return replica.topic != topic && replica.group != group; });
    report.replication.submitters.clear();
    return replicas_answer(report);
}

Result<Json> perform(Admin& admin, const RequestStop& request_stop, const CtlCall& call) {
    if (call.command == "peers") {
        return written(admin.peers(), peers_answer);
    }
    if (call.command == "connections") {
        return written(admin.peers(), connections_answer);
    }
    if (call.command == "view") {
        return written(admin.view(), view_answer);
    }
    if (call.command == "members") {
        return written(admin.view(), members_answer);
    }
    if (call.command == "topics") {
        return call.pattern ? matching_topics(admin, *call.pattern) : Result<Json>(topics_answer(admin.topics()));
    }
    if (call.command == "limits") {
        return limits_answer(admin.topics());
    }
    if (call.command == "ingests") {
        return ingests_answer(admin.topics());
    }
    if (call.command == "replicas") {
        return replicas_answer(admin.topics());
    }
    if (call.command == "switch-over") {
        return written(admin.switch_over(call.names.empty() ? "" : call.names.at("member"), call.is_forced),
                       bond_answer);
    }
    if (!call.names.empty()) {
        return order_replica(admin, call);
    }
    if (call.command == "install-view") {
        const std::vector<std::string_view> members(call.members.begin(), call.members.end());
        return written(admin.install_view(members), view_answer);
    }
    if (call.command == "exclude") {
        return written(admin.exclude(call.peer), view_answer);
    }
    if (call.command == "rotate") {
        return done(admin.rotate(call.peer));
    }
    if (call.command == "rekey") {
        return done(admin.rekey(call.peer));
    }
    if (call.command == "close") {
        return done(admin.close(call.peer));
    }
    if (call.command == "forget") {
        return done(admin.forget(call.peer));
    }
    if (call.command == "counters") {
        return written(admin.counters(call.reset), counters_answer);
    }
    if (call.command == "timings") {
        return timings_answer(admin.records().timings(), admin.records().stalls());
    }
    if (call.command == "events") {
        return events_answer(admin.records().events(call.after));
    }
    BOWLINE_TRY(request_stop());
    return Json{{"ok", true}};
}

}  // namespace

std::string answer_call(Admin& admin, const RequestStop& request_stop, const Reload& reload, std::string_view line) {
    if (std::optional<std::string> answer = answer_capture(admin.capture(), line)) {
        return *std::move(answer);
    }
    const Result<CtlCall> call = parse_call(line);
    if (!call) {
        return write_refusal(call.error());
    }
    const Result<Json> answer = call->command == "reload" ? changes(reload()) : perform(admin, request_stop, *call);
    return answer ? answer->dump(-1, ' ', false, Json::error_handler_t::replace) : write_refusal(answer.error());
}

}  // namespace bowline::engine
