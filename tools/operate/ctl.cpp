#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/observe/json_line.hpp"
#include "engine/observe/report_json.hpp"
#include "engine/operate/ctl_call.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/operate/node_choice.hpp"
#include "tools/operate/node_client.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::chrono::seconds kPatience{10};
constexpr std::chrono::milliseconds kBetweenLooks{100};

struct CtlOptions {
    NodeChoice node;
    bool json = false;
    bool follow = false;
    engine::CtlCall call;
};

// Streams events until a signal arrives or the node exits. With --json, prints one object per event.
Result<void> follow(const std::string& path, const CtlOptions& options) {
    engine::CtlCall call = options.call;
    while (!stop_requested()) {
        const Result<std::string> line = ask_node(path, call, kPatience);
        const Result<Json> answer = line ? read_answer(path, *line) : Result<Json>(line.error());
        if (!answer) {
            return answer.error();
        }
        if (const std::uint64_t missed = answer->value("missed", std::uint64_t{0}); missed > 0) {
            say("bowline ctl: {} events were overwritten before they could be read\n", missed);
        }
        for (const Json& event : answer->value("events", Json::array())) {
            fmt::print("{}\n", options.json ? engine::json_line(event) : engine::event_text(event));
        }
        if (std::fflush(stdout) != 0) {
            return {};  // the reader is gone; main() reports it
        }
        call.after = answer->value("next", std::vector<std::uint64_t>());
        std::this_thread::sleep_for(kBetweenLooks);
    }
    return {};
}

Result<void> run(const CtlOptions& options) {
    const Result<std::string> path = options.node.find();
    if (!path) {
        return path.error();
    }
    if (options.follow) {
        return follow(*path, options);
    }
    const Result<std::string> line = ask_node(*path, options.call, kPatience);
    if (!line) {
        return line.error();
    }
    if (options.json) {
        fmt::print("{}\n", *line);
    }
    const Result<Json> answer = read_answer(*path, *line);
    if (!answer) {
        return answer.error();
    }
    if (!options.json) {
        fmt::print("{}", answer_text(options.call.command, *answer));
    }
    return {};
}

void bind(Command& command, CtlOptions& options) {
    options.node.bind(command);
    bind_json(command, options.json);
    command.require_subcommand(1);
    for (const engine::CtlCommand& known : engine::control_commands()) {
        Command sub = command.add_subcommand(std::string(known.name), std::string(known.help));
        sub.fallthrough();
        switch (known.argument) {
            case engine::CtlArgument::none:
                break;
            case engine::CtlArgument::peer:
                sub.add_option("peer", options.call.peer, "the peer's name").type_name("NAME").required();
                break;
            case engine::CtlArgument::members:
                sub.add_option("members", options.call.members,
                               "the members of the view; this node's own name is optional")
                    .type_name("NAME")
                    .required();
                break;
            case engine::CtlArgument::reset:
                sub.add_flag("--reset", options.call.reset, "restart the displayed counters from 0");
                break;
            case engine::CtlArgument::after:
                sub.add_flag("--follow", options.follow, "keep printing new events until interrupted");
                break;
            case engine::CtlArgument::pattern:
                sub.add_option_function(
                       "pattern",
                       [&options](const std::string& pattern) {
                           options.call.pattern = pattern;
                           return std::string();  // the node checks it
                       },
                       "show only the topics that match, such as 'orders.>' or 'md.*'")
                    .type_name("PATTERN");
                break;
            case engine::CtlArgument::names:
                for (std::size_t index = 0; index < known.fields.size() && !known.fields[index].empty(); ++index) {
                    const std::string field(known.fields[index]);
                    const auto take = [&options, field](const std::string& name) {
                        options.call.names[field] = name;
                        return std::string();  // the node checks it
                    };
                    Option option =
                        sub.add_option_function(field, take,
                                                field == "member" ? "its interface or PCI address, or 'auto'"
                                                : index == 0      ? "the topic's name"
                                                                  : "a node's name");
                    option.type_name("NAME");
                    if (index < known.required) {
                        option.required();
                    }
                }
                if (known.name == "force-leader") {
                    sub.add_flag("--discard-better-copy", options.call.discards_better_copy,
                                 "force this replica even if it is empty, or another one has a better copy");
                }
                if (known.name == "switch-over") {
                    sub.add_flag("--force", options.call.is_forced,
                                 "keep that member active while it has a link, whatever the probes show");
                }
                break;
        }
        sub.callback([&options, name = known.name] { options.call.command = name; });
    }
    command.footer(
        "The node can be `bowline node`, a program on this machine that uses the library, or any other subcommand\n"
        "that was started with `-o control_socket=PATH`. If only one node listens in the default directories, you\n"
        "need not name it. docs/reference/COMMANDS.md explains the output of every command.");
}

}  // namespace

void add_ctl(Command& root, Run& chosen) {
    add_command<CtlOptions>(root, chosen, "ctl", "query or control a running node", bind, run);
}

}  // namespace bowline::tools
