#include "tools/traffic/sub_report.hpp"

#include <cstddef>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "tools/progress.hpp"
#include "tools/standard_error.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

namespace {

std::string json_about_log(const char* name, const Event& event, const nlohmann::ordered_json& details) {
    nlohmann::ordered_json line = {{"event", name}, {"publisher", event.peer.name()}, {"topic", event.topic()}};
    line.update(details);
    return line.dump() + '\n';
}

}  // namespace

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
    lines_ +=
        json_ ? json_about_log("topic_gap", event, {{"first", first}, {"last", last}})
              : fmt::format("gap: messages {}..{} of '{}' from '{}'\n", first, last, event.topic(), event.peer.name());
}

void SubReport::refused(const Event& event) {
    lines_ += json_ ? json_about_log("topic_refused", event, nlohmann::ordered_json::object())
                    : fmt::format("'{}' of '{}' has no room for another subscriber: waiting for one to leave\n",
                                  event.topic(), event.peer.name());
}

void SubReport::publisher_down(const Event& event) {
    const char* const reason = Event::name_of(event.down);
    const nlohmann::ordered_json line = {{"event", "peer_down"}, {"publisher", event.peer.name()}, {"down", reason}};
    lines_ += json_ ? line.dump() + '\n' : fmt::format("publisher '{}' is down: {}\n", event.peer.name(), reason);
}

void SubReport::summary(std::uint64_t messages, std::uint64_t bytes, const std::vector<TopicPosition>& positions) {
    constexpr std::size_t kListedMax = 4;
    std::vector<std::string> places;
    std::string from;
    for (const TopicPosition& position : positions) {
        from += fmt::format(" --from '{}'", places.emplace_back(format_position(position)));
    }
    const nlohmann::ordered_json line = {
        {"messages", messages}, {"bytes", bytes}, {"gaps", gaps_}, {"missed", missed_}, {"positions", places}};
    lines_ += json_ ? line.dump() + '\n'
                    : fmt::format("received {} in {} messages{}\n", human_bytes(static_cast<double>(bytes)), messages,
                                  places.empty() || places.size() > kListedMax ? "" : "; to go on:" + from);
}

void SubReport::flush() {
    if (!lines_.empty()) {
        say("{}", std::exchange(lines_, {}));
    }
}

}  // namespace bowline::tools
