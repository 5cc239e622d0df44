#include <chrono>
#include <optional>
#include <vector>

#include "engine/operate/serving.hpp"
#include "os/memory_limit.hpp"
#include "tools/cli/command.hpp"
#include "tools/operate/config_reader.hpp"
#include "tools/operate/node_printer.hpp"
#include "tools/operate/reload_signal.hpp"
#include "tools/session/node_kind.hpp"
#include "tools/session/session.hpp"

namespace bowline::tools {

namespace {

struct NodeOptions {
    CommonOptions common;
};

// Applies the reloadable settings. `session.config` keeps the startup configuration.
void reload(const Result<Config>& wanted, Engine& engine, NodePrinter& printer) {
    const Result<std::vector<ConfigChange>> changes = wanted ? engine.reload(*wanted) : wanted.error();
    if (changes) {
        printer.reloaded(*changes, wanted->log_format);
    } else {
        printer.not_reloaded(changes.error());
    }
}

Error failure(const Config& config, const Error& error) {
    if (config.log_format != Config::LogFormat::json) {
        return error;
    }
    log_failure_as_json(config.name, error);
    return {error.kind, ""};
}

Result<void> run(const NodeOptions& options) {
    // Without a file SIGHUP stops the node, as it does every other command.
    if (!options.common.config_file.empty()) {
        catch_reload_signal();
    }
    const Result<Config> config = options.common.config();
    if (!config) {
        return config.error();
    }
    ConfigReader reader(options.common);
    Result<Session> session = start_session(options.common, *config, CtlSocket::by_default);
    if (!session) {
        return failure(*config, session.error());
    }
    NodePrinter printer(options.common.json, *session);
    printer.started();
    IdleBackoff idle;
    // Naps take a tenth of a core, so a few dozen nodes on one machine would keep each other from joining.
    const bool is_woken = uses_device(*config, "udp") || uses_device(*config, "host");
    while (!stop_requested()) {
        if (config->replicas.empty() && config->ingests.empty()) {
            const std::size_t items = session->engine.poll(printer);
            if (items != 0 || !is_woken ||
                session->engine.wait_for(std::chrono::milliseconds(50)).status == WaitStatus::failed) {
                idle.turn(items);
            }
        } else {  // the work of replicas and ingests yields no items, and would wait for the end of a nap
            static_cast<void>(session->engine.wait_for(std::chrono::milliseconds(10)));
            session->engine.poll(printer);
        }
        if (take_reload_request()) {
            reader.request();
        }
        if (const std::optional<Result<Config>> wanted = reader.take()) {
            reload(*wanted, session->engine, printer);
        }
        if (const std::optional<Result<engine::Reloaded>> news = engine::take_ctl_reload(session->engine)) {
            *news ? printer.reloaded((*news)->changes, (*news)->log_format) : printer.not_reloaded(news->error());
        }
    }
    session->engine.stop(printer, linger_of(*config));
    printer.stopped();
    // The engine has failed (see EndEngine). A node says so in the format of its log.
    if (session->engine.stop_requested()) {
        return failure(*config, os::no_memory());
    }
    return {};
}

void bind(Command& command, NodeOptions& options) {
    bind_common(command, options.common);
    bind_json(command, options.common.json);
    command.footer(
        "Runs until SIGINT, SIGTERM or `bowline ctl stop`. SIGHUP reloads the --config file, or stops the node if\n"
        "there is no such file. Received messages are counted and discarded. `bowline ctl` reaches the node\n"
        "through its control socket: see the setting control_socket in `bowline keys`.");
}

}  // namespace

void add_node(Command& root, Run& chosen) {
    add_command<NodeOptions>(root, chosen, "node", "run an engine and print its events", bind, run);
}

}  // namespace bowline::tools
