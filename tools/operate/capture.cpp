#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "engine/observe/json_line.hpp"
#include "engine/operate/capture_desk.hpp"
#include "engine/operate/ctl_socket.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/operate/node_choice.hpp"
#include "tools/operate/node_client.hpp"
#include "tools/operate/unseal.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/standard_output.hpp"
#include "tools/session/session.hpp"
#include "tools/support/system.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kCapturePatience{10};
constexpr std::chrono::milliseconds kBetweenFigures{100};

struct CaptureOptions {
    std::string file;
    NodeChoice node;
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

/// For the file `-`. A node writes only to files, so this copies one to standard output while it grows.
class CaptureRelay {
public:
    /// The node can write there, whichever user it runs as.
    static std::string path_beside(const std::string& socket) {
        return std::filesystem::absolute(socket).replace_filename(fmt::format("capture-{}.pcapng", ::getpid()));
    }
    /// Removes the file's name.
    Result<void> open(const std::string& path) {
        file_ = Descriptor(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
        const int error = errno;
        ::unlink(path.c_str());
        return file_ ? Result<void>()
                     : system_error(fmt::format("cannot read {}: {}", path, explain_file_errno(error)));
    }
    /// Copies what is new, and frees its space. Does nothing without a file.
    Result<void> copy() {
        std::array<char, 65'536> block{};
        for (ssize_t got = 0; file_ && (got = ::read(file_.get(), block.data(), block.size())) != 0; copied_ += got) {
            if (got < 0) {
                return system_error("cannot read the capture: " + explain_file_errno(errno));
            }
            const auto size = static_cast<std::size_t>(got);
            if (std::fwrite(block.data(), 1, size, stdout) != size || std::fflush(stdout) != 0) {
                return output_error(errno);
            }
            ::fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, copied_ + got);
        }
        return {};
    }

private:
    Descriptor file_;
    off_t copied_ = 0;
};

// Waits for a limit, a signal, or the node to end the capture. Polling keeps the capture alive.
Result<void> wait(const CaptureOptions& options, const std::string& socket, CaptureRelay& relay) {
    const auto end = Clock::now() + std::chrono::nanoseconds(options.time.ns());
    while (!stop_requested()) {
        const Result<Json> figures = ask(socket, {{"command", "capture-figures"}});
        if (!figures) {
            return figures.error();
        }
        if (Result<void> copied = relay.copy(); !copied) {
            return copied;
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
    const bool is_relayed = options.file == "-";
    if (is_relayed && (unseals || ::isatty(STDOUT_FILENO) != 0)) {
        return usage_error(unseals ? "--key-log needs a file: name one in place of -"
                                   : "standard output is a terminal: redirect it, or name a file in place of -");
    }
    if (const Result<Unsealer> readable = unseals ? Unsealer::from_key_log(options.key_log) : Unsealer(); !readable) {
        return readable.error();
    }
    const Result<std::string> socket = options.node.find();
    if (!socket) {
        return socket.error();
    }
    const std::string file =
        is_relayed ? CaptureRelay::path_beside(*socket) : std::filesystem::absolute(options.file).string();
    Json request = {{"command", "capture"}, {"file", file}};
    if (!options.peer.empty()) {
        request["peer"] = options.peer;
    }
    if (!options.types.empty()) {
        request["types"] = options.types;
    }
    if (const Result<Json> started = ask(*socket, request); !started) {
        return started.error();
    }
    CaptureRelay relay;
    Result<void> well = is_relayed ? relay.open(file) : Result<void>();
    well = well ? wait(options, *socket, relay) : well;
    if (!well && !is_relayed) {
        return well;
    }
    const Result<Json> figures = ask(*socket, {{"command", "capture-stop"}});
    well = well ? relay.copy() : well;
    if (!well || !figures) {
        return well ? figures.error() : well;
    }
    std::FILE* const report = is_relayed ? stderr : stdout;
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
        fmt::print(report, "{}\n", json_summary(line));
    } else {
        fmt::print(report, "{} packets are in {}\n", packets,
                   is_relayed ? "standard output" : protocol::printable(options.file));
        if (unseals) {
            fmt::print(report, "{} are decrypted, and {} stay sealed for lack of a key\n", unsealer->unsealed(),
                       unsealer->left_sealed());
        }
        if (missed != 0) {
            fmt::print(report, "{} more were missed because the file could not keep up\n", missed);
        }
    }
    return {};
}

void bind(Command& command, CaptureOptions& options) {
    command
        .add_option("FILE", options.file,
                    "the pcapng file for the node to write; overwritten if it exists; -: standard output")
        .required();
    options.node.bind(command);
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
