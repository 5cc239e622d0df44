#include "tools/manual/configuration_file.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>

#include <fmt/format.h>

#include "engine/config/keys.hpp"
#include "tools/manual/without_links.hpp"

namespace bowline::tools {

namespace {

constexpr const char* kBegin =
    R"(# Configuration of a Bowline engine, with every setting. Commented-out settings show their defaults.
# `bowline keys --toml` prints this file; bowline.toml(5) and `bowline keys` give the same information.
)";

constexpr const char* kEnd = R"(
# A peer: its name, its address and, to skip ARP, its MAC address. One table per peer.
[[peer]]
name = "b"
address = "10.0.0.2"
# mac = "02:00:00:00:00:02"
# With security on, also set `public_key`, unless public_keys_file lists this peer.
)";

constexpr std::size_t kLineMax = 118;

// Wraps the text into comment lines.
std::string comment(const std::string& text) {
    std::istringstream words(text);
    std::string page;
    std::string line = "#";
    for (std::string word; words >> word;) {
        if (line.size() + 1 + word.size() > kLineMax) {
            page += line + "\n";
            line = "#";
        }
        line += " " + word;
    }
    return page + line + "\n";
}

// Example value for a key with no default, so that the file works as is.
std::string_view example_of(std::string_view key) {
    return key == "name" ? "a" : key == "device" ? "af_packet:eth1" : key == "address" ? "10.0.0.1/24" : "";
}

// Formats a TOML value: numbers bare, everything else quoted.
std::string toml_value(const engine::Key& key, std::string_view value) {
    if (std::holds_alternative<engine::ListField>(key.field) && value.empty()) {
        return "[]";
    }
    const bool is_number =
        key.kind == engine::ValueKind::number || key.kind == engine::ValueKind::decimal ||
        (key.kind == engine::ValueKind::size &&
         std::all_of(value.begin(), value.end(), [](unsigned char c) { return std::isdigit(c) != 0; }));
    return is_number && value != "auto" ? std::string(value) : fmt::format("\"{}\"", value);
}

}  // namespace

std::string configuration_file() {
    std::string file = kBegin;
    for (const engine::Key& key : engine::config_keys()) {
        const std::string_view example = example_of(key.name);
        file += "\n" + comment(without_links(key.help)) + comment("Must be " + engine::allowed_text(key) + ".");
        file += fmt::format("{}{} = {}\n", example.empty() ? "# " : "", key.name,
                            toml_value(key, example.empty() ? engine::default_text(key) : example));
    }
    return file + kEnd;
}

}  // namespace bowline::tools
