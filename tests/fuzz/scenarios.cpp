// The input is a scenario file. It is not run: a valid one may take as long as it likes.
//
// Formatting the scenario and parsing it again gives the same scenario, and its settings can be applied. An error
// message is printable, and names a line of the file.

#include <algorithm>
#include <string>
#include <string_view>

#include "protocol/printable.hpp"
#include "sim/scenario/keys.hpp"
#include "sim/scenario/parse.hpp"
#include "target.hpp"

namespace bowline::sim {
namespace {

/// Room for a quoted excerpt with every byte escaped, and for the list of all keys.
constexpr std::size_t kErrorBytesMax = 4096;

void check_message(const std::string& text) {
    BOWLINE_CHECK(!text.empty() && text.size() <= kErrorBytesMax);
    BOWLINE_CHECK(protocol::is_printable(text));
}

void check_refusal(std::string_view text, const ScenarioError& error) {
    const auto line_ends = std::ranges::count_if(text, [](char c) { return c == '\n' || c == '\r'; });
    BOWLINE_CHECK(error.line >= 1 && error.line <= line_ends + 1);
    check_message(error.text);
}

void check_round_trip(const Scenario& scenario) {
    const std::string text = format(scenario);
    const ParsedScenario again = parse_scenario(text);
    BOWLINE_CHECK(!again.error);
    BOWLINE_CHECK(again.scenario == scenario);
}

/// What the parser lets through, the runner applies unchecked.
void check_settings(const Scenario& scenario) {
    BOWLINE_CHECK(!scenario.nodes.empty());
    NodeSettings settings;
    for (const Setting& setting : scenario.settings) {
        BOWLINE_CHECK(setting.node == kNoNode || setting.node < scenario.nodes.size());
        BOWLINE_CHECK(!check_setting(setting.key, setting.value));
        apply_setting(settings, setting.key, setting.value);
    }
    if (const std::optional<std::string> error = size_node(settings, scenario.nodes.size() - 1)) {
        check_message(*error);
    }
}

}  // namespace
}  // namespace bowline::sim

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace bowline::sim;
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    const ParsedScenario parsed = parse_scenario(text);
    if (parsed.error) {
        check_refusal(text, *parsed.error);
    } else {
        check_round_trip(parsed.scenario);
        check_settings(parsed.scenario);
    }
    return 0;
}
