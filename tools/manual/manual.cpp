#include "tools/manual/manual.hpp"

#include <algorithm>
#include <cstddef>
#include <sstream>
#include <vector>

#include <fmt/format.h>

#include "engine/config/keys.hpp"
#include "protocol/joined.hpp"
#include "tools/cli/examples.hpp"
#include "tools/manual/roff.hpp"
#include "tools/manual/without_links.hpp"

namespace bowline::tools {

namespace {

// The options from bind_common() are documented once, in their own section.
constexpr const char* kEngineGroup = "Engine";

constexpr const char* kCommandEnd = R"(.SH EXIT STATUS
0: success. 1: a device, a peer or a transfer failed, or a privilege is missing. 2: wrong usage or configuration.
An error is one line on standard error that says what was wrong, where, and what to do.
.SH FILES
.TP
.I /etc/bowline/NAME.toml
Configuration of the systemd service bowline@NAME.
.TP
.I /run/bowline/NAME.sock
Where a running node listens for \fBbowline ctl\fR, unless another path is configured (\fIcontrol_socket\fR).
.SH EXAMPLES
Two nodes that share memory, in two terminals:
.PP
.nf
bowline echo \-\-device host \-\-name b
bowline ping b \-\-device host \-\-name a
.fi
.PP
Two machines, through the kernel's sockets and without privileges:
.PP
.nf
bowline echo \-\-name b \-\-device udp \-\-address 0.0.0.0 \-\-peer a=host\-a
bowline ping b \-\-name a \-\-device udp \-\-address 0.0.0.0 \-\-peer b=host\-b
.fi
.PP
A topic with two subscribers, one of which must not miss a line:
.PP
.nf
bowline sub 'md.*' \-\-lines \-\-device host \-\-name screen
bowline sub md.xnas \-\-lines \-\-device host \-\-name risk
bowline pub md.xnas \-\-lines \-\-wait\-for 2 \-\-hold\-for risk \-\-device host \-\-name feed <ticks
.fi
.SH SEE ALSO
.BR bowline.toml (5);
.B hugepage\-setup \-\-help
)";

constexpr const char* kConfigurationBegin = R"(.SH NAME
bowline.toml \- configuration of a Bowline engine
.SH DESCRIPTION
A TOML file that gives a node's name, its device and its peers. It is read by
.B bowline \-\-config
and by the systemd service
.B bowline@NAME
(\fI/etc/bowline/NAME.toml\fR). On the command line,
.B \-o KEY=VALUE
changes any of these settings and overrides the file.
.PP
Durations are text with a unit ("250ns", "10us", "1.5ms", "2s", "1min"); sizes are bytes, or text such as "64KiB",
"16MiB" or "1GiB". An unknown setting is an error, and so is a value that has the wrong type or is out of range.
The error names the file, the line and the setting.
.SH EXAMPLE
.nf
name = "a"
device = "udp"
address = "10.0.0.1"

[[peer]]
name = "b"
address = "10.0.0.2"
.fi
.PP
.B bowline keys \-\-toml
prints a file that explains every setting.
.SH SETTINGS
)";

constexpr const char* kConfigurationEnd = R"(.SH PEERS
Each
.B [[peer]]
table is a peer:
.TP
.B name
The peer's name, as set in its own configuration.
.TP
.B address
An IPv4 or IPv6 address.
.TP
.B mac
aa:bb:cc:dd:ee:ff. If omitted, it is resolved by ARP or neighbour discovery.
.SH SEE ALSO
.BR bowline (1)
)";

// `-o KEY=VALUE`, or the name of a positional argument.
std::string heading(const Option& option) {
    const std::vector<std::string> names = option.names();
    if (names.empty()) {
        return roff_variable(option.positional_name());
    }
    const std::string text = protocol::joined(names, ", ", roff_bold);
    return option.takes_value() ? text + " " + roff_variable(option.value_name()) : text;
}

std::string option_text(const Option& option) {
    const std::string usual = option.default_text();
    return fmt::format(".TP\n{}\n{}{}\n", heading(option), roff(option.help()),
                       usual.empty() ? "" : " (default: " + roff(usual) + ")");
}

// Removes terminal line breaks, so that the formatter can reflow the text.
std::string flowing(std::string text) {
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
}

std::string command_text(const Command& command, const std::string& path, const std::string& parents_examples = {}) {
    const std::vector<Option> options = command.options();
    const auto is_engine = [](const Option& option) { return option.group_name() == kEngineGroup; };
    std::string synopsis;
    for (const Option& option : options) {
        synopsis += option.names().empty() ? " " + roff_variable(option.positional_name()) : "";
    }
    std::string text = fmt::format(".SS \"{}{}\"\n{}.\n", roff_bold(path), synopsis, roff(flowing(command.help())));
    for (const Option& option : options) {
        text += is_engine(option) ? "" : option_text(option);
    }
    if (std::any_of(options.begin(), options.end(), is_engine)) {
        text += ".PP\nThis command also takes the engine options below.\n";
    }
    const std::string footer = command.footer();
    const std::size_t examples_at = std::min(footer.find(kExamplesHeading), footer.size());
    if (examples_at != 0) {
        text += ".PP\n" + roff(flowing(footer.substr(0, examples_at))) + "\n";
    }
    const std::string examples = footer.substr(examples_at);
    if (examples != parents_examples) {
        text += ".PP\n.nf\n";
        std::istringstream lines(examples);
        for (std::string line; std::getline(lines, line);) {
            text += roff(line) + "\n";
        }
        text += ".fi\n";
    }
    for (const Command& sub : command.subcommands()) {
        text += command_text(sub, path + " " + sub.name(), examples);
    }
    return text;
}

// Documents the engine options, taken from any command that has them.
std::string engine_text(const Command& root) {
    std::string text;
    for (const Command& command : root.subcommands()) {
        for (const Option& option : command.options()) {
            text += option.group_name() == kEngineGroup ? option_text(option) : "";
        }
        if (!text.empty()) {
            break;
        }
    }
    return ".SH ENGINE OPTIONS\n" + roff("Options override the file, and `-o` overrides both.") + "\n" + text;
}

}  // namespace

std::string command_manual(const Command& root) {
    std::string page = roff_title("BOWLINE", 1, BOWLINE_VERSION);
    page += ".SH NAME\nbowline \\- reliable, ordered, exactly\\-once messages between nodes, on DPDK\n.SH SYNOPSIS\n";
    page += ".B bowline\n\\fICOMMAND\\fR [\\fIOPTIONS\\fR]\n.SH DESCRIPTION\n" + roff(root.help()) + "\n";
    page += ".SH COMMANDS\n";
    for (const Command& command : root.subcommands()) {
        page += command_text(command, "bowline " + command.name());
    }
    return page + engine_text(root) + kCommandEnd;
}

std::string configuration_manual() {
    std::string page = roff_title("BOWLINE.TOML", 5, BOWLINE_VERSION) + kConfigurationBegin;
    for (const engine::Key& key : engine::config_keys()) {
        const std::string usual = engine::default_text(key);
        page += fmt::format(".TP\n{}{}\n{}\n.br\nMust be {}.\n", roff_bold(key.name),
                            usual.empty() ? "" : " = " + roff(usual), roff(without_links(key.help)),
                            roff(engine::allowed_text(key)));
    }
    return page + kConfigurationEnd;
}

}  // namespace bowline::tools
