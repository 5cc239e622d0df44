#include "tools/operate/node_choice.hpp"

#include <fmt/format.h>

#include "bowline/config.hpp"
#include "engine/operate/ctl_socket.hpp"
#include "tools/cli/errors.hpp"

namespace bowline::tools {

void NodeChoice::bind(Command& command) {
    const Option by_path = command.add_option("--socket", socket, "the node's control socket").type_name("PATH");
    command.add_option("--name", name, "the node's name, if several run on this machine")
        .type_name("NAME")
        .excludes(by_path);
    command.add_option("--config", config_file, "the node's configuration, which has its name and its control socket")
        .type_name("FILE")
        .excludes(by_path);
}

Result<std::string> NodeChoice::find() const {
    if (config_file.empty()) {
        return engine::choose_node(socket, name);
    }
    Result<Config> config = Config::load(config_file);
    if (!config) {
        return config.error();
    }
    if (const Result<void> named = name.empty() ? Result<void>() : config->set("name", name); !named) {
        return usage_error("--name: " + named.error().message);
    }
    if (config->control_socket == "none") {
        return usage_error(
            fmt::format("{}: control_socket is none, so the node does not listen; if it was started with "
                        "another value, give --socket PATH",
                        config_file));
    }
    return engine::choose_node(config->control_socket == "auto" ? "" : config->control_socket, config->name);
}

}  // namespace bowline::tools
