#include "engine/operate/ctl_call.hpp"

#include <algorithm>
#include <array>
#include <functional>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

// For reading. ordered_json takes quadratic time over an object's keys, and copies nested values recursively.

constexpr std::array kCommands = {
    CtlCommand{"peers", CtlArgument::none, "show whether each peer is up and in the view, and how much is in flight"},
    CtlCommand{"connections", CtlArgument::none,
               "show each connection in both directions (state, conn-id, seqnos, windows), and tombstones"},
    CtlCommand{"view", CtlArgument::none, "show the current view and its members"},
    CtlCommand{"members", CtlArgument::none,
               "list the known nodes, whether they respond, since when, and where they were found"},
    CtlCommand{"topics", CtlArgument::pattern,
               "show published topics with each subscriber's lag and back-pressure, and subscribed topics with gaps"},
    CtlCommand{"limits", CtlArgument::none, "show how full the tables of peers, topics, subscriptions and keys are"},
    CtlCommand{"ingests", CtlArgument::none,
               "show each ingest's gaps, and each line's packets, wins, losses, lead and silence"},
    CtlCommand{"replicas", CtlArgument::none,
               "show each replicated topic's leader and epoch, how far each replica lags, and what this node submits"},
    CtlCommand{"hand-over",
               CtlArgument::names,
               "on a topic's leader: let that in-sync replica lead, or any; messages keep flowing",
               {"topic", "to"},
               1},
    CtlCommand{"add-replica",
               CtlArgument::names,
               "on a topic's leader: add a replica, which catches up by itself",
               {"topic", "replica"},
               2},
    CtlCommand{"remove-replica",
               CtlArgument::names,
               "on a topic's leader: take a replica off the list",
               {"topic", "replica"},
               2},
    CtlCommand{"replace-replica",
               CtlArgument::names,
               "on a topic's leader: remove one replica and add another in one step",
               {"topic", "old", "new"},
               3},
    CtlCommand{"force-leader",
               CtlArgument::names,
               "make this replica lead a topic that has stopped for good; committed messages that it lacks are lost",
               {"topic"},
               1},
    CtlCommand{"repair",
               CtlArgument::names,
               "make this replica read its whole journal, and fetch damaged messages from the other replicas",
               {"topic"},
               1},
    CtlCommand{"install-view", CtlArgument::members,
               "make these nodes, and the node itself, the members of the view (views = \"external\")"},
    CtlCommand{"exclude", CtlArgument::peer, "install the current view without this peer"},
    CtlCommand{"rotate", CtlArgument::peer,
               "give the connection to the peer a new conn-id; unacknowledged data is retransmitted under it"},
    CtlCommand{"close", CtlArgument::peer,
               "close the connections with the peer as if they had been idle; the next message opens a new one"},
    CtlCommand{"forget", CtlArgument::peer, "drop the association with the peer and its stream state"},
    CtlCommand{"rekey", CtlArgument::peer, "agree on new session keys with the peer; messages keep flowing"},
    CtlCommand{"switch-over",
               CtlArgument::names,
               "on a bond: use and prefer that member, or the backup; 'auto' ends the preference",
               {"member"},
               0},
    CtlCommand{"counters", CtlArgument::reset, "show the nonzero counters"},
    CtlCommand{"timings", CtlArgument::none,
               "show how long round trips, waits in the send queue and worker iterations take"},
    CtlCommand{"events", CtlArgument::after,
               "show recent protocol events: opened, rotated, lost, timeout, excluded, stale, ..."},
    CtlCommand{"reload", CtlArgument::none,
               "read the configuration file and the encryption key files again, and apply them"},
    CtlCommand{"stop", CtlArgument::none, "stop the node gracefully, as SIGTERM does; a program may refuse"},
};

std::string known_commands() { return protocol::joined(kCommands, ", ", &CtlCommand::name); }

const char* field_of(CtlArgument argument) {
    switch (argument) {
        case CtlArgument::none:
        case CtlArgument::names:
            break;
        case CtlArgument::peer:
            return "peer";
        case CtlArgument::members:
            return "members";
        case CtlArgument::reset:
            return "reset";
        case CtlArgument::after:
            return "after";
        case CtlArgument::pattern:
            return "pattern";
    }
    return "";
}

// Stores the field's value in `call`. Returns false if it has the wrong type.
bool read_argument(CtlArgument argument, const nlohmann::json& value, CtlCall& call) {
    const auto is_list = [&](auto is_element) {
        return value.is_array() && std::all_of(value.begin(), value.end(), std::mem_fn(is_element));
    };
    if (argument == CtlArgument::peer && value.is_string()) {
        value.get_to(call.peer);
    } else if (argument == CtlArgument::pattern && value.is_string()) {
        call.pattern = value.get<std::string>();
    } else if (argument == CtlArgument::reset && value.is_boolean()) {
        value.get_to(call.reset);
    } else if (argument == CtlArgument::members && is_list(&nlohmann::json::is_string)) {
        value.get_to(call.members);
    } else if (argument == CtlArgument::after && is_list(&nlohmann::json::is_number_unsigned)) {
        value.get_to(call.after);
    } else {
        return false;
    }
    return true;
}

const char* shape_of(CtlArgument argument) {
    return argument == CtlArgument::peer      ? "a peer's name"
           : argument == CtlArgument::members ? "a list of names"
           : argument == CtlArgument::pattern ? "a pattern of topics, such as 'orders.>'"
           : argument == CtlArgument::after   ? "a list of numbers, the 'next' of an earlier answer"
                                              : "true or false";
}

Result<CtlCall> read_names(const CtlCommand& command, const nlohmann::json& request) {
    CtlCall call{.command = std::string(command.name), .peer = {}, .members = {}, .after = {}};
    for (const auto& [key, value] : request.items()) {
        const bool is_force = key == "force" && command.name == "switch-over";
        if (is_force || (key == "discard_better_copy" && command.name == "force-leader")) {
            if (!value.is_boolean()) {
                return usage_error(fmt::format("{}: '{}' must be true or false", call.command, key));
            }
            value.get_to(is_force ? call.is_forced : call.discards_better_copy);
            continue;
        }
        if (key != "command" && (key.empty() || std::ranges::count(command.fields, key) == 0)) {
            return usage_error(fmt::format("{}: unknown field '{}'", call.command, protocol::excerpt(key)));
        }
        if (!value.is_string() || value.get<std::string>().empty()) {
            return usage_error(fmt::format("{}: '{}' must be a name", call.command, key));
        }
        if (key != "command") {
            value.get_to(call.names[key]);
        }
    }
    for (const std::string_view field : std::span(command.fields).first(command.required)) {
        if (!call.names.contains(std::string(field))) {
            return usage_error(fmt::format("{}: '{}' is missing: a name", call.command, field));
        }
    }
    return call;
}

}  // namespace

std::span<const CtlCommand> control_commands() { return kCommands; }

Result<CtlCall> parse_call(std::string_view line) {
    const nlohmann::json request = nlohmann::json::parse(line, nullptr, false);
    if (!request.is_object()) {
        return usage_error(R"(a request is a JSON object on a line such as {"command":"peers"})");
    }
    const auto name = request.find("command");
    if (name == request.end() || !name->is_string()) {
        return usage_error("'command' is missing; it is one of " + known_commands());
    }
    CtlCall call;
    call.command = name->get<std::string>();
    const auto* const command = std::find_if(kCommands.begin(), kCommands.end(), [&](const CtlCommand& c) {
        return protocol::same_word(c.name, call.command);
    });
    if (command == kCommands.end()) {
        return usage_error(fmt::format("there is no command '{}'; valid commands: {}", protocol::excerpt(call.command),
                                       known_commands()));
    }
    if (command->argument == CtlArgument::names) {
        return read_names(*command, request);
    }
    call.command = command->name;
    const std::string field = field_of(command->argument);
    for (const auto& [key, value] : request.items()) {
        if (key == "command") {
            continue;
        }
        if (command->argument == CtlArgument::none || key != field) {
            return usage_error(fmt::format("{}: unknown field '{}'", call.command, protocol::excerpt(key)));
        }
        if (!read_argument(command->argument, value, call)) {
            return usage_error(fmt::format("{}: '{}' must be {}", call.command, key, shape_of(command->argument)));
        }
    }
    const bool required = command->argument == CtlArgument::peer || command->argument == CtlArgument::members;
    if (required && !request.contains(field)) {
        return usage_error(fmt::format("{}: '{}' is missing: {}", call.command, field, shape_of(command->argument)));
    }
    return call;
}

std::string write_call(const CtlCall& call) {
    nlohmann::ordered_json request = {{"command", call.command}};
    for (const auto& [field, name] : call.names) {
        request[field] = name;
    }
    if (call.discards_better_copy) {
        request["discard_better_copy"] = true;
    }
    if (call.is_forced) {
        request["force"] = true;
    }
    for (const CtlCommand& command : kCommands) {
        if (command.name != call.command) {
            continue;
        }
        if (command.argument == CtlArgument::peer) {
            request["peer"] = call.peer;
        } else if (command.argument == CtlArgument::members) {
            request["members"] = call.members;
        } else if (command.argument == CtlArgument::reset && call.reset) {
            request["reset"] = true;
        } else if (command.argument == CtlArgument::after && !call.after.empty()) {
            request["after"] = call.after;
        } else if (command.argument == CtlArgument::pattern && call.pattern) {
            request["pattern"] = *call.pattern;
        }
    }
    return request.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string write_refusal(const Error& error) {
    const char* const kind = error.kind == Error::Kind::configuration ? "configuration"
                             : error.kind == Error::Kind::misuse      ? "misuse"
                                                                      : "system";
    const nlohmann::ordered_json answer = {{"ok", false}, {"kind", kind}, {"error", error.message}};
    return answer.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace bowline::engine
