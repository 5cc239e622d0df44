// The input is a configuration file. Each of its lines is also tried as the text form of a permission rule.
//
// Accepted rules pass validation, and none is hidden by an earlier one. Formatting a rule and parsing it again gives
// the same rule. Error messages are printable.

#include "engine/config/permissions.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "bowline/config.hpp"
#include "protocol/printable.hpp"
#include "target.hpp"

namespace bowline::engine {
namespace {

void check_rules(const Config& config) {
    BOWLINE_CHECK(!check_permissions(config));
    const protocol::topics::Permissions rules = permissions_of(config.permissions);
    BOWLINE_CHECK(rules.has_rules() == !config.permissions.empty());
    // A rule that has been accepted is not hidden by an earlier one, so the nodes that it lists are allowed.
    for (const TopicPermission& rule : config.permissions) {
        for (const std::string& node : rule.subscribe) {
            BOWLINE_CHECK(rules.may_subscribe(node, rule.topics));
        }
    }
}

void try_file(std::string_view text) {
    const Result<Config> config = Config::parse(text, "fuzz.toml");
    if (config) {
        check_rules(*config);
    } else {
        BOWLINE_CHECK(protocol::is_printable(config.error().message) &&
                      config.error().message.starts_with("fuzz.toml"));
    }
}

void try_lines(std::string_view text) {
    Config config;
    Config again;
    while (!text.empty()) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        if (const Result<void> done = config.set("permission", line); done) {
            BOWLINE_CHECK(again.set("permission", permission_text(config.permissions.back())).has_value());
        } else {
            BOWLINE_CHECK(protocol::is_printable(done.error().message));
        }
    }
    BOWLINE_CHECK(again.permissions == config.permissions);
    check_rules(config);
}

}  // namespace
}  // namespace bowline::engine

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    bowline::engine::try_file(text);
    bowline::engine::try_lines(text);
    return 0;
}
