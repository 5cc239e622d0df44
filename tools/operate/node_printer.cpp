#include "tools/operate/node_printer.hpp"

#include <algorithm>
#include <cstdio>
#include <span>
#include <string_view>
#include <unordered_set>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/config/device.hpp"
#include "engine/observe/json_line.hpp"
#include "engine/operate/serving.hpp"
#include "os/local_time.hpp"
#include "os/wall_clock.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"
#include "tools/output/shell_word.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/traffic/ingest_tally.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Names = std::vector<std::string>;

constexpr std::size_t kNamesShown = 8;

void write_out(const std::string& text) {
    std::fputs(text.c_str(), stdout);
    std::fflush(stdout);
}

/// Flushes once for all lines: a reload can bring thousands.
void print_text(const std::vector<std::string>& lines) {
    const std::int64_t now = os::unix_time_ns();
    const std::time_t seconds = now / 1'000'000'000;
    const std::string time = fmt::format("{:%H:%M:%S}.{:06} ", os::local_time(seconds), now % 1'000'000'000 / 1000);
    std::string text;
    for (const std::string& line : lines) {
        text.append(time).append(protocol::printable(line)).push_back('\n');
    }
    write_out(text);
}

/// An event with the fields of a log line. `event` repeats `kind`, unless `fields` has the spelling of version 0.1.0.
std::string event_line(const std::string& node, const char* kind, const char* level, const std::string& text,
                       const Json& fields) {
    const std::int64_t now = os::unix_time_ns();
    Json line = {{"event", kind}};
    line.update(fields);
    line.update({{"time_ns", now},
                 {"kind", kind},
                 {"time", engine::json_time(now)},
                 {"level", level},
                 {"node", node},
                 {"message", text}});
    return engine::json_line(line) + '\n';
}

Names without(const Names& names, const Names& others) {
    const std::unordered_set<std::string_view> excluded(others.begin(), others.end());
    Names rest;
    for (const std::string& name : names) {
        if (!excluded.contains(name)) {
            rest.push_back(name);
        }
    }
    return rest;
}

/// `b, c and 990 more joined; `, or nothing without names.
std::string clause(const Names& names, const char* verb) {
    if (names.empty()) {
        return "";
    }
    const std::span<const std::string> shown(names.data(), std::min(names.size(), kNamesShown));
    const std::size_t more = names.size() - shown.size();
    return fmt::format("{}{} {}; ", protocol::joined(shown, ", "), more > 0 ? fmt::format(" and {} more", more) : "",
                       verb);
}

}  // namespace

NodePrinter::NodePrinter(bool json_option, const Session& session)
    : json_option_(json_option), log_format_(session.config.log_format), session_(session) {
    // A static view starts with every peer, and no event announces it.
    if (session.config.views != Config::Views::external) {
        for (const PeerConfig& peer : session.config.peers) {
            members_.push_back(peer.name);
        }
    }
}

void NodePrinter::started() const {
    const Config& config = session_.config;
    const std::string socket = engine::control_socket_of(session_.engine);
    const std::string device = session_.engine.describe();
    print("started", "info",
          fmt::format("{} has started: {}", engine::is_found_by_name(config) ? config.name : own_address_text(config),
                      device),
          {{"name", config.name}, {"address", config.address}, {"device", device}, {"control_socket", socket}});
    if (!json() && !socket.empty()) {
        print_text({fmt::format("`bowline ctl --socket {}` reaches this node", shell_word(socket))});
    }
}

void NodePrinter::stopped() const {
    print("stopped", "info",
          fmt::format("'{}' has stopped; {} messages received, {} bytes in total", session_.config.name, messages_,
                      bytes_),
          {{"messages", messages_}, {"bytes", bytes_}});
}

void NodePrinter::reloaded(const std::vector<ConfigChange>& changes, Config::LogFormat log_format) {
    log_format_ = log_format;
    Json changed = Json::array();
    Json refused = Json::array();
    std::vector<std::string> lines;
    for (const ConfigChange& change : changes) {
        (change.needs_restart ? refused : changed).push_back(change.what);
        if (!json()) {
            lines.push_back(change.needs_restart
                                ? "refused: " + change.what + ": cannot change while running; restart to apply"
                                : "changed: " + change.what);
        }
    }
    print_text(lines);
    const char* const level = refused.empty() ? "info" : "warning";
    const std::string text =
        fmt::format("the configuration was read again: {} changed, {} refused", changed.size(), refused.size());
    print("reloaded", level, text, {{"changed", std::move(changed)}, {"refused", std::move(refused)}});
}

void NodePrinter::not_reloaded(const Error& error) const {
    print("reload_failed", "error", "the configuration stays as it is: " + error.message, {{"error", error.message}});
}

void NodePrinter::on_event(const Event& event) {
    if (event.kind == Event::Kind::view_changed) {
        on_view(event.first);
        return;
    }
    if (!json() && (event.kind == Event::Kind::ingest_gap || event.kind == Event::Kind::ingest_restarted) &&
        session_.config.log_level != "error") {
        return;  // the diagnostic log has it
    }
    Json fields = {{"event", to_string(event.kind)}, {"peer", event.peer.name()}};
    if (event.kind == Event::Kind::peer_down) {
        fields["down"] = to_string(event.down);
    }
    const bool loss = event.kind == Event::Kind::undelivered || event.kind == Event::Kind::gap ||
                      event.kind == Event::Kind::ingest_gap;
    if (loss || is_about_feed(event)) {
        fields["first"] = event.first;
        fields["last"] = event.last;
    }
    if (!event.topic().empty()) {
        fields["topic"] = event.topic();
    }
    if (event.kind == Event::Kind::leadership_gained) {
        fields["first"] = event.first;
    }
    if (event.kind == Event::Kind::undelivered) {
        fields["certainty"] = to_string(event.certainty);
    }
    const bool is_warning = loss || event.kind == Event::Kind::leader_down || event.kind == Event::Kind::feed_silent ||
                            event.kind == Event::Kind::feed_incomplete;
    print(Event::name_of(event.kind), is_warning ? "warning" : "info", describe(event), fields);
}

// The engine only keeps the newest view, so the changes are those up to that one.
void NodePrinter::on_view(std::uint64_t id) {
    View view = session_.engine.view();
    Names members;
    for (ViewMember& member : view.members) {
        members.push_back(std::move(member.name));
    }
    const Names joined = without(members, members_);
    const Names left = without(members_, members);
    members_ = std::move(members);

    Json fields = {{"event", to_string(Event::Kind::view_changed)}, {"view", id}, {"newest", view.id}};
    if (json_option_) {
        Json& all = fields["members"] = members_;
        all.insert(all.begin(), view.self);
    }
    const std::size_t size = members_.size() + 1;
    fields.update({{"joined", joined}, {"left", left}, {"member_count", size}});
    print(Event::name_of(Event::Kind::view_changed), "info",
          fmt::format("view {} is installed{}: {}{}{} {}", id,
                      view.id == id ? "" : fmt::format("; the newest is {}", view.id), clause(joined, "joined"),
                      clause(left, "left"), size, size == 1 ? "member" : "members"),
          fields);
}

void NodePrinter::print(const char* kind, const char* level, const std::string& text, const Json& fields) const {
    if (json()) {
        write_out(event_line(session_.config.name, kind, level, text, fields));
    } else {
        print_text({text});
    }
}

void log_failure_as_json(const std::string& node, const Error& error) {
    say("{}", event_line(node, "failed", "error", error.message, Json::object()));
}

}  // namespace bowline::tools
