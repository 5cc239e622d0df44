#pragma once

#include <string>

#include "bowline/result.hpp"
#include "tools/cli/command_line.hpp"

namespace bowline::tools {

/// The options with which `ctl`, `stat` and `capture` name a running node.
struct NodeChoice {
    void bind(Command& command);
    /// The path of its control socket.
    [[nodiscard]] Result<std::string> find() const;

    std::string socket;
    std::string name;
    std::string config_file;
};

}  // namespace bowline::tools
