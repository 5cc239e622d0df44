#include "tools/cli/examples.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace bowline::tools {

namespace {

// tests/tools/examples_test.py types each block in an empty folder.
// clang-format off
constexpr auto kExamples = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"bowline", R"(
# Subscribe and publish on this machine, and see who reads what and who has missed messages:
$ bowline sub prices &
$ bowline pub prices hello --stay &
$ bowline topics --subscribers
# The options and examples of a subcommand:
$ bowline help journal cat
)"},
    {"bowline help", R"(
$ bowline help sub
$ bowline help journal cat
)"},
    {"bowline cat", R"(
$ bowline cat --from a --name b --device host > copy &
$ seq 1000 | bowline cat --to b --name a --device host
)"},
    {"bowline pub", R"(
# One message, for the subscribers that are running:
$ bowline sub prices &
$ bowline pub prices hello
# One message for each line, stored in a journal for later subscribers:
$ seq 1000 | bowline pub ticks --lines -o journal=day --name feed
# Publish what `sub` or `journal cat` has exported:
$ bowline journal cat day ticks --json-lines > ticks.jsonl
$ bowline pub --json-lines < ticks.jsonl
)"},
    {"bowline sub", R"(
# Print the messages from now on:
$ bowline sub prices &
$ seq 5 | bowline pub prices --lines --stay &
# Print what the publishers have, or only the last two messages, and exit:
$ bowline sub prices --lines --until now
$ bowline sub prices --lines --last 2 --until now
# Export all topics, with numbers, keys, times and gaps:
$ bowline sub '>' --json-lines --until now > all.jsonl
# Record a topic in the journal directory `rec`, and read that. Without --count, the recorder runs until Ctrl-C:
$ bowline sub prices --journal rec --name recorder --count 5
$ bowline journal cat rec prices --lines
)"},
    {"bowline request", R"(
$ bowline echo --name server &
$ bowline request server 'are you there?'
)"},
    {"bowline topics", R"(
$ bowline pub prices hello --stay &
$ bowline sub prices --name screen &
$ bowline topics
# The column MISSED shows which subscribers are losing messages:
$ bowline topics --subscribers
)"},
    {"bowline journal", R"(
# Store a topic in the journal directory `day`:
$ seq 1000 | bowline pub ticks --lines -o journal=day --name feed
$ bowline journal list day
$ bowline journal verify day
# Record another node's topic in `rec`. Without --count, the recorder runs until Ctrl-C:
$ bowline pub prices hello --stay &
$ bowline sub prices --journal rec --name recorder --count 1
# Export one minute:
$ bowline journal cat day ticks --json-lines --from 09:30 --until 09:31 > minute.jsonl
)"},
    {"bowline journal list", R"(
# Store a topic in the journal directory `day`:
$ seq 1000 | bowline pub ticks --lines -o journal=day --name feed
$ bowline journal list day
)"},
    {"bowline journal verify", R"(
# Store a topic in the journal directory `day`:
$ seq 1000 | bowline pub ticks --lines -o journal=day --name feed
$ bowline journal verify day
)"},
    {"bowline journal cat", R"(
# Store a topic in the journal directory `day`:
$ seq 1000 | bowline pub ticks --lines -o journal=day --name feed
# Export one minute, or the last minute of all topics:
$ bowline journal cat day ticks --json-lines --from 09:30 --until 09:31 > minute.jsonl
$ bowline journal cat day '>' --json-lines --from '1min ago' > recent.jsonl
# The last three messages, and messages 10 to 12:
$ bowline journal cat day ticks --lines --last 3
$ bowline journal cat day ticks --lines --label --from 10 --until 12
)"},
    {"bowline echo", R"(
$ bowline echo --name b &
$ bowline request b hello
)"},
    {"bowline ping", R"(
$ bowline echo --name b --device host &
$ bowline ping b --count 100 --name a --device host
)"},
    {"bowline sink", R"(
$ bowline sink --name b --device host &
$ bowline flood b --count 1000 --name a --device host
)"},
    {"bowline flood", R"(
$ bowline sink --name b --device host &
$ bowline flood b --count 1000 --size 256 --name a --device host
)"},
    {"bowline record", R"(
$ bowline pub prices hello --wait-for 1 &
$ bowline record seen.pcapng --topic prices --name recorder --device host
)"},
    {"bowline replay", R"(
# Record a capture, and send its payloads to a peer:
$ bowline pub prices hello --wait-for 1 &
$ bowline record seen.pcapng --topic prices --name recorder --device host
$ bowline echo --name b --device host &
$ bowline replay seen.pcapng --to b --speed max --name a --device host
)"},
    {"bowline bench", R"(
$ bowline bench --quick --only host --no-peers
)"},
    {"bowline node", R"(
$ bowline node --name a --device host &
$ bowline ctl --name a view
)"},
    {"bowline share", R"(
$ bowline share --device udp &
)"},
    {"bowline ctl", R"(
$ bowline node --name a --device host &
$ bowline ctl peers
$ bowline ctl --name a topics --json
$ bowline ctl --name a stop
)"},
    {"bowline stat", R"(
$ bowline node --name a --device host &
$ bowline stat --name a --once
)"},
    {"bowline capture", R"(
$ bowline node --name a --device host &
$ bowline capture a.pcapng --name a --time 1s
$ bowline capture - --name a --time 1s | gzip > a.pcapng.gz
)"},
    {"bowline key", R"(
$ bowline key new a.key
$ bowline key show a.key
)"},
    {"bowline key revoke", R"(
$ bowline key revoke b --config cluster.toml
)"},
    {"bowline doctor", R"(
$ bowline doctor --name a --device host
)"},
    {"bowline devices", R"(
$ bowline devices
)"},
    {"bowline sim", R"(
$ bowline sim --seeds 1..3
)"},
    {"bowline keys", R"(
$ bowline keys | grep '^journal'
$ bowline keys --toml > node.toml
)"},
    {"bowline version", R"(
$ bowline version --json
)"},
    {"bowline completion", R"(
$ source <(bowline completion)
)"},
    {"bowline manual", R"(
$ bowline manual > bowline.1
)"},
});
// clang-format on

void add_examples_below(Command& command, const std::string& path, std::string_view lines) {
    const auto* const own = std::ranges::find_if(kExamples, [&path](const auto& it) { return it.first == path; });
    lines = own != kExamples.end() ? own->second : lines;
    std::string text = command.footer();
    text.append(text.empty() ? "" : "\n\n").append(kExamplesHeading.substr(0, kExamplesHeading.size() - 1));
    for (const char letter : lines.substr(0, lines.size() - 1)) {
        text.append(1, letter).append(letter == '\n' ? "  " : "");
    }
    command.footer(text);
    for (Command sub : command.subcommands()) {
        add_examples_below(sub, path + ' ' + sub.name(), lines);
    }
}

}  // namespace

void add_examples(Command& root) { add_examples_below(root, root.name(), {}); }

}  // namespace bowline::tools
