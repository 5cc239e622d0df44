#include "tools/traffic/cat.hpp"

#include <cstdio>

#include <fmt/format.h>
#include <unistd.h>

#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/support/system.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/cat_frames.hpp"

namespace bowline::tools {

namespace {

// Statistics go to standard error, because standard output may carry the data.
void print(const CatFigures& figures, const CatOptions& options) {
    const double bits_per_s = figures.seconds > 0 ? static_cast<double>(figures.bytes) * 8 / figures.seconds : 0;
    if (options.common.json) {
        const JsonObject json = {
            {"bytes", figures.bytes},   {"messages", figures.messages},       {"seconds", figures.seconds},
            {"bits_per_s", bits_per_s}, {"retransmits", figures.retransmits}, {"packets", figures.packets},
        };
        say("{}\n", json.as_summary());
        return;
    }
    const bool sent = !options.to.empty();
    say("{} {} in {} messages {} '{}': {:.3f} s, {}", sent ? "sent" : "received",
        human_bytes(static_cast<double>(figures.bytes)), figures.messages, sent ? "to" : "from",
        sent ? options.to : options.from, figures.seconds, human_bits_per_s(bits_per_s));
    if (sent) {
        say(", {} packets, {} of them resent", figures.packets, figures.retransmits);
    }
    say("\n");
}

Result<void> run(const CatOptions& options) {
    const bool sends = !options.to.empty();
    // /dev/null stands in for a closed descriptor, and a transfer from or to it would pass for a success.
    if (was_closed(sends ? STDIN_FILENO : STDOUT_FILENO)) {
        return system_error(sends ? "standard input is closed: redirect it from a file or a pipe"
                                  : "standard output is closed: redirect it to a file, a pipe or /dev/null");
    }
    Result<Session> session =
        start_session(options.common, sends ? options.to : options.from, options.size, kCatDataHeader);
    if (!session) {
        return session.error();
    }
    const Result<CatFigures> figures =
        sends ? cat_send(*session, session->peer, options) : cat_receive(*session, session->peer, options);
    session->engine.stop();
    if (!figures) {
        return figures.error();
    }
    print(*figures, options);
    return {};
}

void bind(Command& command, CatOptions& options) {
    Command direction = command.add_option_group("Direction", "give one of these options");
    direction.add_option("--to", options.to, "send standard input to this peer").type_name("PEER");
    direction.add_option("--from", options.from, "write what this peer sends to standard output, until it has finished")
        .type_name("PEER");
    direction.require_option(1);
    bind_common(command, options.common);
    const Option lines = command.add_flag("--lines", options.lines, "with --to: send each line as one message");
    add_size(command, "--size", options.size, "with --to: the maximum message size in bytes")
        .default_str("16KiB")
        .excludes(lines)
        .check(
            [](const std::string& text) { return parse_size(text) == 0U ? "must be at least 1 byte" : std::string(); });
    add_duration(command, "--wait", options.wait,
                 "how long to wait for an absent peer; with --from, only after the peer has first appeared");
    add_duration(command, "--timeout", options.timeout, "time limit for the whole transfer; 0: none");
    bind_json(command, options.common.json);
    command.footer("Exits with 0 only when everything was delivered, written out and acknowledged.");
}

}  // namespace

void add_cat(Command& root, Run& chosen) {
    add_command<CatOptions>(root, chosen, "cat",
                            "send standard input to a peer, or write a peer's data to standard output", bind, run);
}

}  // namespace bowline::tools
