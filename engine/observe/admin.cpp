#include "engine/observe/admin.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "bowline/topic.hpp"
#include "engine/config/keys.hpp"
#include "engine/errors.hpp"
#include "engine/observe/counter_reference.hpp"
#include "engine/threads/answer.hpp"
#include "engine/topics/topics.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

Error refusal(ControlInbox::Posted posted) {
    return posted == ControlInbox::Posted::full ? Error{Error::Kind::system, "too many requests are pending: try again"}
                                                : Error{Error::Kind::misuse, "the engine has stopped"};
}

// How long an inline application may take to poll before its statistics are read without it.
constexpr protocol::Duration kPollPatience = protocol::Duration::ms(250);

}  // namespace

Result<Report> Admin::ask(ControlRequest request) {
    const auto answer = std::make_shared<Answer>();
    const bool needs_poll = request.kind == ControlRequest::Kind::report && config_.mode == Config::Mode::inline_;
    request.answer = answer;
    if (const ControlInbox::Posted posted = control_.post(std::move(request)); posted != ControlInbox::Posted::yes) {
        return control_.has_failed() ? ControlThread::failure() : refusal(posted);
    }
    std::optional<Result<Report>> report = answer->wait(control_.step_if_simulated() ? protocol::Duration()
                                                        : needs_poll                 ? kPollPatience
                                                                                     : kPatience);
    if (!report && needs_poll) {
        return ask({.kind = ControlRequest::Kind::peek, .peers = {}, .answer = nullptr});
    }
    return report ? *std::move(report)
                  : Result<Report>(Error{Error::Kind::system, "the engine did not answer within 5s"});
}

Result<Report> Admin::ask_of_peer(ControlRequest::Kind kind, std::string_view name) {
    const protocol::Time now = records_.now();
    const Result<dataplane::PeerIndex> peer = roster_.find(name);
    return peer ? ask({.kind = kind, .peer = *peer, .made_at = now}) : Result<Report>(peer.error());
}

Result<Report> Admin::view() { return ask({.kind = ControlRequest::Kind::view, .peers = {}, .answer = nullptr}); }

Result<Report> Admin::peers() {
    Result<Report> report = ask({.kind = ControlRequest::Kind::report, .peers = {}, .answer = nullptr});
    BOWLINE_TRY(report);
    std::vector<std::optional<LoggedEvent>> latest(roster_.capacity());
    for (LoggedEvent& event : records_.events({}).events) {
        if (event.record.peer < latest.size()) {
            latest[event.record.peer] = std::move(event);
        }
    }
    for (PeerReport& peer : report->peers) {
        peer.latest_event = std::move(latest[peer.number]);
    }
    return report;
}

Result<std::vector<Counter>> Admin::counters(bool reset) {
    Result<Report> report = peers();
    BOWLINE_TRY(report);
    std::vector<Counter> counters = std::move(report->counters);
    const std::lock_guard lock(mutex_);
    for (Counter& counter : counters) {
        if (is_gauge(counter.name)) {
            continue;
        }
        std::uint64_t& since = counted_[counter.name];
        const std::uint64_t now = counter.value;
        // Another caller may have reset the counters after this snapshot was taken.
        counter.value = now > since ? now - since : 0;
        if (reset && now > since) {
            since = now;
        }
    }
    return counters;
}

TopicsReport Admin::topics() const {
    TopicsReport report = report_topics(topics_, config_);
    report.tables = table_uses({.discovers_peers = roster_.follows_folder() || config_.views == Config::Views::etcd,
                                .peers = roster_.slots_in_use(),
                                .peers_max = roster_.capacity(),
                                .held = holds_.count(),
                                .held_max = config_.held_max},
                               report, report.replication);
    return report;
}

Result<Report> Admin::install_view(std::span<const std::string_view> names) {
    const protocol::Time now = records_.now();
    Result<std::vector<dataplane::PeerIndex>> peers = roster_.find_view(names);
    return peers ? ask({.kind = ControlRequest::Kind::install_view, .peers = *std::move(peers), .made_at = now})
                 : Result<Report>(peers.error());
}

Result<Report> Admin::exclude(std::string_view name) {
    BOWLINE_TRY(roster_.find_view({}));
    return ask_of_peer(ControlRequest::Kind::exclude, name);
}

Result<Report> Admin::close(std::string_view name) { return ask_of_peer(ControlRequest::Kind::close, name); }
Result<Report> Admin::rotate(std::string_view name) { return ask_of_peer(ControlRequest::Kind::rotate, name); }
Result<Report> Admin::rekey(std::string_view name) { return ask_of_peer(ControlRequest::Kind::rekey, name); }
Result<Report> Admin::forget(std::string_view name) { return ask_of_peer(ControlRequest::Kind::forget, name); }

Result<Report> Admin::switch_over(std::string member, bool is_forced) {
    return ask({.kind = ControlRequest::Kind::switch_over, .member = std::move(member), .is_forced = is_forced});
}

Result<void> Admin::command(topics::replicas::Command::Kind kind, const std::string& topic, const std::string& old_name,
                            const std::string& new_name) const {
    BOWLINE_TRY(check_topic_name(topic));
    for (const std::string& name : {old_name, new_name}) {
        if (!name.empty() && (!is_legal_name(name) || name.find_first_of(",=") != std::string::npos)) {
            return usage_error("'" + protocol::excerpt(name) +
                               "' is no replica's name, which has 1 to 63 printable ASCII characters without "
                               "space, comma or '='");
        }
    }
    if (topics_.get() == nullptr) {
        return usage_error("this node is not a replica; ask one that the setting 'replicas' lists");
    }
    return topics_.get()->replicas.carry_out(
        std::make_shared<topics::replicas::Command>(kind, topic, old_name, new_name));
}

}  // namespace bowline::engine
