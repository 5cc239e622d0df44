#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/observe/json_line.hpp"
#include "engine/operate/capture_desk.hpp"
#include "engine/operate/ctl_socket.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/operate/node_client.hpp"
#include "tools/operate/unseal.hpp"
#include "tools/output/json_object.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kCapturePatience{10};
constexpr std::chrono::milliseconds kBetweenFigures{100};

struct CaptureOptions {
    std::string file;
    std::string socket;
    std::string node;
    std::string peer;
    std::string key_log;
    std::vector<std::string> types;
    std::uint64_t count = 0;
    Duration time;
    bool json = false;
};

Result<Json> ask(const std::string& socket, const Json& request) {
    const std::string text = engine::json_line(request);
    if (Json::parse(text) != request) {
        return usage_error("the file's path and the peer's name must be UTF-8 to be sent to the node");
    }
    const Result<std::string> line = engine::ask_socket(socket, text, kCapturePatience);
    return line ? read_answer(socket, *line) : Result<Json>(line.error());
}

// Waits for a limit, a signal, or the node to end the capture. Polling keeps the capture alive.
Result<void> wait(const CaptureOptions& options, const std::string& socket) {
    const auto end = Clock::now() + std::chrono::nanoseconds(options.time.ns());
    while (!stop_requested()) {
        const Result<Json> figures = ask(socket, {{"command", "capture-figures"}});
        if (!figures) {
            return figures.error();
        }
        const bool enough = options.count != 0 && figures->value("packets", std::uint64_t{0}) >= options.count;
        const bool late = options.time.ns() != 0 && Clock::now() >= end;
        if (enough || late || !figures->value("running", false)) {
            break;
        }
        std::this_thread::sleep_for(kBetweenFigures);
    }
    return {};
}

// Reads the key log afresh, since keys may have changed during the capture.
Result<Unsealer> unseal(const CaptureOptions& options) {
    Result<Unsealer> unsealer = Unsealer::from_key_log(options.key_log);
    const Result<void> done = unsealer ? unsealer->unseal_file(options.file) : unsealer.error();
    return done ? unsealer : done.error();
}

Result<void> run(const CaptureOptions& options) {
    if (const Result<std::uint32_t> types = engine::packet_type_bits(options.types); !types) {
        return types.error();
    }
    const bool unseals = !options.key_log.empty();
    if (const Result<Unsealer> readable = unseals ? Unsealer::from_key_log(options.key_log) : Unsealer(); !readable) {
        return readable.error();
    }
    const Result<std::string> socket = engine::choose_node(options.socket, options.node);
    if (!socket) {
        return socket.error();
    }
    Json request = {{"command", "capture"}, {"file", std::filesystem::absolute(options.file).string()}};
    if (!options.peer.empty()) {
        request["peer"] = options.peer;
    }
    if (!options.types.empty()) {
        request["types"] = options.types;
    }
    if (const Result<Json> started = ask(*socket, request); !started) {
        return started.error();
    }
    if (Result<void> waited = wait(options, *socket); !waited) {
        return waited;
    }
    const Result<Json> figures = ask(*socket, {{"command", "capture-stop"}});
    if (!figures) {
        return figures.error();
    }
    const std::string failure = figures->value("failure", "");
    if (!failure.empty()) {
        return system_error(fmt::format("the node cannot write '{}': {}", options.file, failure));
    }
    const Result<Unsealer> unsealer = unseals ? unseal(options) : Unsealer();
    if (!unsealer) {
        return unsealer.error();
    }
    const auto packets = figures->value("packets", std::uint64_t{0});
    const auto missed = figures->value("missed", std::uint64_t{0});
    if (options.json) {
        Json line = {{"packets", packets}, {"missed", missed}};
        if (unseals) {
            line["unsealed"] = unsealer->unsealed();
            line["left_sealed"] = unsealer->left_sealed();
        }
        fmt::print("{}\n", json_summary(line));
    } else {
        fmt::print("{} packets are in {}\n", packets, protocol::printable(options.file));
        if (unseals) {
            fmt::print("{} are decrypted, and {} stay sealed for lack of a key\n", unsealer->unsealed(),
                       unsealer->left_sealed());
        }
        if (missed != 0) {
            fmt::print("{} more were missed because the file could not keep up\n", missed);
        }
    }
    return {};
}

void bind(Command& command, CaptureOptions& options) {
    command.add_option("FILE", options.file, "the pcapng file for the node to write; overwritten if it exists")
        .required();
    const Option socket = command.add_option("--socket", options.socket, "the node's control socket").type_name("PATH");
    command.add_option("--name", options.node, "the node's name, if several run on this machine")
        .type_name("NAME")
        .excludes(socket);
    command.add_option("--peer", options.peer, "capture only packets to and from this peer").type_name("NAME");
    command
        .add_option("--type", options.types,
                    "capture only packets of this type, such as data, ack or need_first; may be repeated")
        .type_name("TYPE")
        .delimiter(',')
        .one_each_time();
    command.add_option("--count", options.count, "stop after this many packets, or a few more")
        .positive()
        .type_name("N");
    command
        .add_option("--key-log", options.key_log,
                    "decrypt packets with the session keys in this file (the node's key_log)")
        .type_name("FILE");
    add_duration(command, "--time", options.time, "stop after this time; 0: run until SIGINT or SIGTERM");
    bind_json(command, options.json);
    command.footer(
        "Captures a running node's traffic on any kind of device. While no capture is active, this costs the node\n"
        "nothing. Wireshark reads the file with the dissector in wireshark/bowline.lua.");
}

}  // namespace

void add_capture(Command& root, Run& chosen) {
    add_command<CaptureOptions>(root, chosen, "capture", "write a running node's packets to a capture file", bind, run);
}

}  // namespace bowline::tools
