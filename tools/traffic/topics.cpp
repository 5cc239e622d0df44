// `bowline topics`: the topics of all nodes, without reading them.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include <unistd.h>

#include "bowline/topic.hpp"
#include "bowline/topic_list.hpp"
#include "tools/cli/command.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/topic_list_report.hpp"

namespace bowline::tools {

namespace {

struct TopicsOptions {
    CommonOptions common;
    std::string pattern = ">";
    bool subscribers = false;
    bool watch = false;
    Duration interval = Duration::s(1);
    Duration timeout = Duration::s(3);
};

/// Takes one list after the other, so that each two give the rates.
class TopicLister {
public:
    TopicLister(Session& session, const TopicsOptions& options) : session_(session), options_(options) {}

    /// Takes the first list, and waits for the peers that are still to come up.
    Result<void> begin() {
        return ask([this] {
            return are_all_up() && is_topic_list_complete(session_.engine) && !lists_node_down(session_.engine);
        });
    }
    /// Takes the next list when it is due.
    Result<void> advance() {
        Result<void> well = poll_until(due_, [] { return false; });
        well = well ? read(earlier_) : well;  // only now, so that it has the nodes that were found late
        well = well ? ask([this] { return is_topic_list_complete(session_.engine); }) : well;
        return well ? read(nodes_) : well;
    }
    /// Valid until the next advance().
    [[nodiscard]] TopicListReport report() const { return {earlier_, nodes_}; }

private:
    using Clock = std::chrono::steady_clock;

    template <typename IsDone>
    Result<void> ask(IsDone is_done) {
        Result<void> well = request_topic_list(session_.engine, options_.pattern);
        well = well ? poll_until(Clock::now() + std::chrono::nanoseconds(options_.timeout.ns()), is_done) : well;
        due_ = Clock::now() + std::chrono::nanoseconds(options_.interval.ns());
        return well;
    }

    template <typename IsDone>
    Result<void> poll_until(Clock::time_point end, IsDone is_done) {
        const Result<int> descriptor = session_.engine.descriptor();
        if (!descriptor) {
            return descriptor.error();
        }
        while (!stop_requested()) {
            session_.engine.poll(IgnoringHandler());
            const Clock::time_point now = Clock::now();
            if (now >= end || is_done()) {
                return {};
            }
            nap(*descriptor, kNoDescriptor, end - now);
        }
        return interrupted_error("before the list was complete");
    }

    /// False while no peer is known, because etcd or the host group may still name some.
    [[nodiscard]] bool are_all_up() const {
        const std::vector<Peer> peers = session_.engine.peers();
        return !peers.empty() && std::ranges::all_of(peers, [](const Peer& peer) { return peer.status().up; });
    }

    Result<void> read(std::vector<ListedNode>& nodes) const {
        Result<std::vector<ListedNode>> list = topic_list(session_.engine);
        if (!list) {
            return list.error();
        }
        nodes = *std::move(list);
        std::erase_if(nodes, [this](const ListedNode& node) { return node.name == session_.config.name; });
        return {};
    }

    Session& session_;
    const TopicsOptions& options_;
    Clock::time_point due_;
    std::vector<ListedNode> earlier_;
    std::vector<ListedNode> nodes_;
};

Result<void> print_topic_list(const TopicListReport& report, const TopicsOptions& options) {
    std::string text = options.common.json ? report.json() + '\n' : report.text(options.subscribers);
    if (text.empty()) {
        text = options.pattern == ">" ? "no topics\n" : "no topics match '" + options.pattern + "'\n";
    }
    if (options.watch && !options.common.json) {
        constexpr const char* kClearScreen = "\x1b[H\x1b[2J";
        text = ::isatty(STDOUT_FILENO) != 0 ? kClearScreen + text : text + '\n';
    }
    if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size() || std::fflush(stdout) != 0) {
        return output_error(errno);
    }
    for (const std::string& problem : options.common.json ? std::vector<std::string>() : report.problems()) {
        say("bowline topics: {}\n", problem);
    }
    return {};
}

Result<void> run_topics(const TopicsOptions& options) {
    if (const Result<void> valid = check_topic_pattern(options.pattern); !valid) {
        return valid.error();
    }
    for (const auto& [name, time] : {std::pair("--interval", options.interval), {"--timeout", options.timeout}}) {
        if (time < Duration::ms(1) || time > Duration::s(3600)) {
            return usage_error(fmt::format("{} {}: must be from 1ms to 1h", name, format_duration(time)));
        }
    }
    Result<Session> session = start_session(options.common);
    if (!session) {
        return session.error();
    }
    session->absence->cancel();  // each list names the peers that are missing
    TopicLister lister(*session, options);
    Result<void> well = lister.begin();
    well = well ? lister.advance() : well;
    while (well && options.watch) {
        well = print_topic_list(lister.report(), options);
        well = well ? lister.advance() : well;
    }
    session->engine.stop();  // before the output, which may have to wait for a pager
    if (!well) {
        return options.watch && stop_requested() ? Result<void>() : well;
    }
    const TopicListReport report = lister.report();
    well = print_topic_list(report, options);
    return well && !report.problems().empty() ? system_error("") : well;
}

void bind_topics(Command& command, TopicsOptions& options) {
    command
        .add_option("PATTERN", options.pattern,
                    "list only these topics; `*` matches one part of a name, and a final `>` matches the rest")
        .default_str(">");
    bind_common_with_defaults(command, options.common);
    command.add_flag("--subscribers", options.subscribers, "also print a line for each subscriber of each topic");
    command.add_flag("--watch", options.watch, "print a new list after every interval, until interrupted");
    add_duration(command, "--interval", options.interval, "the time over which rates are measured");
    add_duration(command, "--timeout", options.timeout, "how long to wait for the peers to come up and to answer");
    bind_json(command, options.common.json);
    command.footer(
        "If subscribers have missed messages, the column MISSED-BY names the one that has missed most.\n"
        "The command joins as a node, so the publishers must accept its name as that of a peer.\n"
        "It reads no messages, and is not a subscriber. Without --watch, it exits with 1 if topics may be\n"
        "missing because a peer is down, has not answered or runs version 0.3.0, or if it has found no peer.");
}

}  // namespace

void add_topics(Command& root, Run& chosen) {
    add_command<TopicsOptions>(root, chosen, "topics",
                               "list the topics of all nodes, with rates, subscribers, lag and missed messages",
                               bind_topics, run_topics);
}

}  // namespace bowline::tools
