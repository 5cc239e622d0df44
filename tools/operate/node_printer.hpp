#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "tools/session/session.hpp"

namespace bowline::tools {

/// The handler of `bowline node`: prints each event on standard output as it happens. Output that cannot be written
/// (the terminal has hung up) is dropped, so that the node still stops in order. Thread: the engine's owner.
class NodePrinter {
public:
    /// Lines are JSON with `json_option` (--json), or while `log_format` says so.
    NodePrinter(bool json_option, const Session& session);

    void started() const;
    void stopped() const;
    void reloaded(const std::vector<ConfigChange>& changes, Config::LogFormat log_format);
    void not_reloaded(const Error& error) const;

    void on_message(const Message& message) {
        ++messages_;
        bytes_ += message.bytes().size();
    }
    void on_event(const Event& event);

private:
    [[nodiscard]] bool json() const { return json_option_ || log_format_ == Config::LogFormat::json; }
    void on_view(std::uint64_t id);
    void print(const char* kind, const char* level, const std::string& text,
               const nlohmann::ordered_json& fields) const;

    bool json_option_;
    Config::LogFormat log_format_;
    const Session& session_;
    std::vector<std::string> members_;  ///< the peers in the view that was printed last
    std::uint64_t messages_ = 0;
    std::uint64_t bytes_ = 0;
};

/// Prints why the node could not start on standard error, as a line of the JSON log.
void log_failure_as_json(const std::string& node, const Error& error);

}  // namespace bowline::tools
