#pragma once

#include <optional>
#include <string>

#include "bowline/engine.hpp"
#include "engine/operate/reloaded.hpp"

namespace bowline::engine {

/// How an engine serves operators. The defaults are a program's; the `bowline` command differs.
struct Serving {
    bool auto_listens = true;     ///< whether `control_socket = auto` opens a socket
    bool must_listen = false;     ///< whether a socket that cannot be opened is an error rather than a warning
    void (*on_stop)() = nullptr;  ///< for `ctl stop`, instead of Engine::stop_requested()
};

/// Engine::start() with other defaults.
Result<Engine> start_engine(const Config& config, const Serving& serving);

/// Where the running engine listens for `bowline ctl`; empty: nowhere.
std::string control_socket_of(const Engine& engine);

/// What came of the latest `ctl reload`, once. One load while there is none.
std::optional<Result<Reloaded>> take_ctl_reload(const Engine& engine);

}  // namespace bowline::engine
