#include "tools/traffic/sub_report.hpp"

#include <cstddef>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/shell_word.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/session/peer_watch.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

std::string json_about_log(const char* name, std::string_view publisher, std::string_view topic,
                           const nlohmann::ordered_json& details) {
    nlohmann::ordered_json line = {{"event", name}, {"publisher", publisher}, {"topic", topic}};
    line.update(details);
    return json_event(line) + '\n';
}

std::string json_about_log(const char* name, const Event& event, const nlohmann::ordered_json& details) {
    return json_about_log(name, event.peer.name(), event.topic(), details);
}

}  // namespace

void SubReport::add_loss(const std::string& json_line, const std::string& text) {
    lines_ += json_ ? json_line : text;
    if (output_ != nullptr) {
        *output_ += json_line;
    }
}

void SubReport::started(const Event& event, std::uint64_t first, bool replaces) {
    const std::string epoch = fmt::format("{:016x}", event.last);
    lines_ += json_
                  ? json_about_log("topic_started", event, {{"epoch", epoch}, {"first", first}, {"replaces", replaces}})
                  : fmt::format("reading '{}' of '{}' from message {}{}\n", event.topic(), event.peer.name(), first,
                                replaces ? " of a new log: the one before has ended" : "");
}

void SubReport::gap(const Event& event, std::uint64_t first, std::uint64_t last) {
    ++gaps_;
    missed_ += last - first + 1;
    add_loss(json_about_log("topic_gap", event, {{"first", first}, {"last", last}}),
             fmt::format("gap: messages {}..{} of '{}' from '{}'\n", first, last, event.topic(), event.peer.name()));
}

void SubReport::rewound(const Event& event) {
    taken_back_ += event.last - event.first + 1;
    add_loss(json_about_log("topic_rewound", event, {{"first", event.first}, {"last", event.last}}),
             fmt::format("rewound: messages {}..{} of '{}' from '{}' are lost there, and their numbers come again\n",
                         event.first, event.last, event.topic(), event.peer.name()));
}

void SubReport::deferred(const Event& event, std::uint64_t first) {
    lines_ += json_ ? json_about_log("topic_deferred", event, {{"first", first}, {"last", event.last}})
                    : fmt::format("deferred: messages {}..{} of '{}' come when '{}' is back\n", first, event.last,
                                  event.topic(), event.peer.name());
}

void SubReport::ended(const Event& event) {
    lines_ +=
        json_ ? json_about_log("topic_ended", event, {{"last", event.last}})
              : fmt::format("'{}' of '{}' has ended after message {}\n", event.topic(), event.peer.name(), event.last);
}

void SubReport::incomplete(const Event& event) {
    add_loss(json_about_log(event.name(), event, {{"first", event.first}}), describe(event) + '\n');
}

void SubReport::values_complete(const Event& event) {
    const bool is_uncertain = event.certainty == Certainty::uncertain;
    lines_ += json_ ? json_about_log(event.name(), event, {{"first", event.first}, {"uncertain", is_uncertain}})
                    : fmt::format("the initial values of '{}' from '{}' {}\n", event.topic(), event.peer.name(),
                                  is_uncertain ? "have come, but some may be missing" : "are complete");
}

/// For people, the command ends with an error.
void SubReport::ingest_failed(const Event& event) {
    add_loss(json_about_log(event.name(), event, nlohmann::ordered_json::object()), "");
}

void SubReport::ingest_notice(const Event& event, bool is_logged) {
    const std::string line = ingests_.add(event, event.peer.name(), event.topic(), json_);
    lines_ += json_ || !is_logged ? line + '\n' : "";
    if (output_ != nullptr) {
        *output_ += IngestTally().add(event, event.peer.name(), event.topic(), true) + '\n';
    }
}

void SubReport::refused(const Event& event) {
    lines_ += json_ ? json_about_log("topic_refused", event, {{"limit", event.first}})
                    : describe(event) + (event.last == 0 ? ": waiting for one to leave\n" : "\n");
}

/// For people, the engine has logged a warning.
void SubReport::denied(const Event& event) {
    lines_ += json_ ? json_about_log(event.name(), event, {{"first", event.first}}) : "";
}

/// For people, the engine has logged a warning about `leader_down`.
void SubReport::leader(const Event& event) {
    nlohmann::ordered_json line = {{"event", event.name()}, {"topic", event.topic()}};
    if (event.kind == Event::Kind::leader_up) {
        line["leader"] = event.peer.name();
        lines_ += json_ ? "" : fmt::format("'{}' has a leader again: '{}'\n", event.topic(), event.peer.name());
    }
    lines_ += json_ ? json_event(line) + '\n' : "";
}

void SubReport::leadership(const Event& event) {
    const nlohmann::ordered_json line = {
        {"event", event.name()}, {"topic", event.topic()}, {"epoch", fmt::format("{:016x}", event.last)}};
    lines_ += json_ ? json_event(line) + '\n' : "";
}

void SubReport::publisher_down(const Event& event) {
    const char* const reason = Event::name_of(event.down);
    const nlohmann::ordered_json line = {{"event", "peer_down"}, {"publisher", event.peer.name()}, {"down", reason}};
    lines_ += json_ ? json_event(line) + '\n' : fmt::format("publisher '{}' is down: {}\n", event.peer.name(), reason);
}

void SubReport::journal_full(const RecorderWarning& full) {
    lines_ +=
        json_ ? json_about_log("journal_full", full.publisher, full.topic, {{"error", full.message}})
              : fmt::format("the journal is full for '{}' from '{}': {}\n", full.topic, full.publisher, full.message);
}

void SubReport::journal_gap(const RecorderWarning& gap) {
    lines_ += json_
                  ? json_about_log("journal_gap", gap.publisher, gap.topic, {{"first", gap.first}, {"last", gap.last}})
                  : fmt::format("messages {}..{} of '{}' from '{}' are left out of the journal\n", gap.first, gap.last,
                                gap.topic, gap.publisher);
}

void SubReport::summary(const Totals& totals, const std::vector<TopicPosition>& positions) {
    constexpr std::size_t kListedMax = 4;
    std::vector<std::string> places;
    std::string from;
    for (const TopicPosition& position : positions) {
        from += " --from " + shell_quoted(places.emplace_back(format_position(position)));
    }
    const nlohmann::ordered_json line = {{"messages", totals.messages},
                                         {"bytes", totals.bytes},
                                         {"gaps", gaps_},
                                         {"missed", missed_},
                                         {"rewound", taken_back_},
                                         {"deferred", totals.deferred},
                                         {"positions", places},
                                         {"initial_values", totals.initial_values},
                                         {"filtered", totals.filtered},
                                         {"conflated", totals.conflated},
                                         {"ingest_gaps", ingests_.gaps},
                                         {"ingest_missed", ingests_.missed}};
    const auto part = [](std::uint64_t count, const char* what) {
        return count == 0 ? "" : fmt::format(", {} {}", count, what);
    };
    const std::string others = part(totals.initial_values, totals.initial_values == 1 ? "of them an initial value"
                                                                                      : "of them initial values") +
                               part(totals.filtered, "filtered out") + part(totals.conflated, "conflated") +
                               part(ingests_.missed, "of the exchange's numbers missing");
    lines_ += json_ ? json_summary(line) + '\n'
                    : fmt::format("received {} in {} messages{}{}\n", human_bytes(static_cast<double>(totals.bytes)),
                                  totals.messages, others,
                                  places.empty() || places.size() > kListedMax ? "" : "; to go on:" + from);
}

void SubReport::flush() {
    if (!lines_.empty()) {
        say("{}", std::exchange(lines_, {}));
    }
}

}  // namespace bowline::tools
