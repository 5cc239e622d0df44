// The input is a line as a client writes it to the control socket.
//
// Formatting a request and parsing it again gives the same request. An error is one printable line of bounded length.

#include <algorithm>
#include <string>
#include <string_view>

#include "engine/operate/ctl_call.hpp"
#include "protocol/printable.hpp"
#include "target.hpp"

namespace bowline::engine {
namespace {

/// Room for a quoted excerpt with every byte escaped, and for the list of all commands.
constexpr std::size_t kErrorBytesMax = 2048;

bool is_one_line(std::string_view text) { return text.find_first_of("\n\r") == std::string_view::npos; }

void check_accepted(const CtlCall& call) {
    const auto commands = control_commands();
    const auto command = std::ranges::find(commands, call.command, &CtlCommand::name);
    BOWLINE_CHECK(command != commands.end());
    BOWLINE_CHECK(call.peer.empty() || command->argument == CtlArgument::peer);
    BOWLINE_CHECK(call.members.empty() || command->argument == CtlArgument::members);
    BOWLINE_CHECK(!call.reset || command->argument == CtlArgument::reset);
    BOWLINE_CHECK(call.after.empty() || command->argument == CtlArgument::after);
    BOWLINE_CHECK(!call.pattern || command->argument == CtlArgument::pattern);

    const std::string line = write_call(call);
    BOWLINE_CHECK(is_one_line(line));
    const Result<CtlCall> again = parse_call(line);
    BOWLINE_CHECK(again && *again == call);
}

void check_refusal(const Error& error) {
    BOWLINE_CHECK(error.kind == Error::Kind::configuration);
    BOWLINE_CHECK(!error.message.empty() && error.message.size() <= kErrorBytesMax);
    BOWLINE_CHECK(protocol::is_printable(error.message));
    // No other value would help a command that takes no argument.
    for (const CtlCommand& command : control_commands()) {
        const std::string name(command.name);
        if (command.argument == CtlArgument::none && error.message.starts_with(name + ": ")) {
            BOWLINE_CHECK(error.message.starts_with(name + ": unknown field '"));
        }
    }

    const std::string line = write_refusal(error);
    BOWLINE_CHECK(is_one_line(line));
    BOWLINE_CHECK(line.starts_with(R"({"ok":false,)"));
    // Only a well-formed JSON object gets as far as this complaint.
    BOWLINE_CHECK(parse_call(line).error().message.starts_with("'command' is missing"));
}

}  // namespace
}  // namespace bowline::engine

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::engine;
    const auto call = parse_call({reinterpret_cast<const char*>(data), size});
    call ? check_accepted(*call) : check_refusal(call.error());
    return 0;
}
