#include "engine/config/keys.hpp"

#include <fmt/format.h>

#include "engine/observe/counter_reference.hpp"
#include "tools/cli/command.hpp"
#include "tools/manual/configuration_file.hpp"
#include "tools/manual/manual.hpp"
#include "tools/manual/without_links.hpp"

namespace bowline::tools {

namespace {

struct KeysOptions {
    bool markdown = false;
    bool toml = false;
    bool man = false;
    bool counters = false;
};

Result<void> run(const KeysOptions& options) {
    if (options.counters) {
        fmt::print("{}", engine::counter_reference());
        return {};
    }
    if (options.markdown || options.toml || options.man) {
        fmt::print("{}", options.markdown ? engine::configuration_reference()
                         : options.toml   ? configuration_file()
                                          : configuration_manual());
        return {};
    }
    for (const engine::Key& key : engine::config_keys()) {
        const std::string value = engine::default_text(key);
        fmt::print("{}{}\n    {}\n    must be {}\n", key.name, value.empty() ? "" : fmt::format(" = {}", value),
                   without_links(key.help), engine::allowed_text(key));
    }
    return {};
}

void bind(Command& command, KeysOptions& options) {
    const Option toml =
        command.add_flag("--toml", options.toml, "print a configuration file that explains each setting");
    const Option markdown =
        command.add_flag("--markdown", options.markdown, "print the page docs/reference/CONFIGURATION.md")
            .excludes(toml);
    const Option man = command.add_flag("--man", options.man, "print the manual page bowline.toml(5), for man(1)")
                           .excludes(toml)
                           .excludes(markdown);
    command.add_flag("--counters", options.counters, "list the counters and their meanings instead, as Markdown")
        .excludes(toml)
        .excludes(markdown)
        .excludes(man);
}

}  // namespace

void add_keys(Command& root, Run& chosen) {
    add_command<KeysOptions>(root, chosen, "keys", "list the configuration settings and their defaults", bind, run);
}

}  // namespace bowline::tools
