#include "tools/traffic/message_sender.hpp"

#include <chrono>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "tools/cli/errors.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/session/nap.hpp"
#include "tools/traffic/ingest_tally.hpp"
#include "tools/traffic/input_blocks.hpp"
#include "tools/traffic/topic_limits.hpp"
#include "tools/traffic/topic_text.hpp"

namespace bowline::tools {

Result<void> MessageSender::send(std::size_t place, const ParsedLine& message, const char* source,
                                 std::uint64_t number) {
    const Publisher publisher = publication_.topics()[place].publisher();
    Waiting waiting;
    if (auto found = waiting_.extract(place); found && message.key) {
        drop(found.mapped(), "the message after it has a key");
    } else if (found) {
        waiting = std::move(found.mapped());
    }
    const Result<SendStatus> status =
        publication_.send_at(Publication::Clock::now() + pace_.time_to_next(), publisher, message.key,
                             std::as_bytes(std::span(message.bytes)), waiting.events, message.retires_key);
    if (!status) {
        return status.error();
    }
    if (*status != SendStatus::accepted) {
        const bool fits_topic = message.bytes.size() <= publisher.message_max();
        return system_error(
            fmt::format("{} {} was refused: {}", source, number,
                        *status == SendStatus::too_many_keys ? "the topic has no room for another key; raise --keys-max"
                        : *status != SendStatus::too_large
                            ? publisher.explain(*status, message.bytes.size())
                            : fmt::format("its {} bytes are too many; raise {}", message.bytes.size(),
                                          message.key && fits_topic ? "--keyed-message-max" : "--history")));
    }
    pace_.count();
    bytes_.resize(publication_.topics().size());
    bytes_[place] += message.bytes.size();
    return {};
}

Result<void> MessageSender::send_one(const std::string& message, bool is_keyed) {
    return send(0, {.bytes = message, .key = is_keyed ? std::optional(key_of_line(message)) : std::nullopt}, "message",
                1);
}

void MessageSender::drop(const Event& event, std::uint64_t line, std::string_view reason) {
    std::string text = fmt::format("the {} of line {} is not passed on, because {}", event.name(), line, reason);
    if (!json_) {
        say("{}\n", text);
    }
    if (dropped_++ == 0) {
        first_drop_ = std::move(text);
    }
}

void MessageSender::drop(const Waiting& waiting, std::string_view reason) {
    for (std::size_t i = 0; i != waiting.events.size(); ++i) {
        drop(waiting.events[i], waiting.lines[i], reason);
    }
}

void MessageSender::take_feed_event(std::size_t place, const ParsedLine& line, std::uint64_t number) {
    constexpr std::size_t kEventsMax = 4;  // see Publisher::send_with_ingest_events()
    const PublishedTopic& topic = publication_.topics()[place];
    say("{}\n", IngestTally().add(line.event, line.publisher, topic.publisher().name(), json_));
    if (topic.submits()) {
        drop(line.event, number, "a replicated topic cannot carry it");
    } else if (Waiting& waiting = waiting_[place]; waiting.events.size() == kEventsMax) {
        drop(line.event, number, "a message can carry only four events");
    } else {
        waiting.events.push_back(line.event);
        waiting.lines.push_back(number);
    }
}

Result<void> MessageSender::take_line(const ParsedLine& line, bool names_topic, std::uint64_t number) {
    if (line.kind == ParsedLine::Kind::other) {
        return {};
    }
    if (line.kind == ParsedLine::Kind::loss) {
        drop(line.event, number, "a publisher cannot repeat it");
        return {};
    }
    if (const Result<void> valid = names_topic ? check_topic_name(line.topic) : Result<void>(); !valid) {
        return system_error(fmt::format("line {} of standard input: {}; correct its 'topic', or give TOPIC", number,
                                        valid.error().message));
    }
    const Result<std::size_t> place = names_topic ? publication_.find_or_open(line.topic) : std::size_t{0};
    if (!place) {
        return place.error();
    }
    if (line.kind == ParsedLine::Kind::message) {
        return send(*place, line, "line", number);
    }
    if (line.kind == ParsedLine::Kind::feed_event) {
        take_feed_event(*place, line, number);
        return {};
    }
    missed_ += line.missed;
    const std::string_view topic = publication_.topics()[*place].publisher().name();
    const JsonObject event = {{"event", "input_gap"}, {"topic", topic}, {"line", number}, {"missed", line.missed}};
    say("{}\n",
        json_ ? event.as_event()
              : fmt::format("gap: line {} says that {} messages of '{}' are missing", number, line.missed, topic));
    return publication_.skip(*place, line.missed);
}

Result<void> MessageSender::send_json_lines(const PublicationOptions& options) {
    // JSON takes up to six bytes for one of the message.
    const std::size_t line_max = 6 * topic_message_max(options.history) + 4096;
    InputBlocks input(STDIN_FILENO, InputBlocks::Cut::lines, line_max,
                      "too long for any message of this topic; raise --history");
    const bool names_topic = publication_.topics().empty();
    Result<void> well;
    for (std::uint64_t number = 0; well;) {
        const InputBlocks::State state = input.next();
        if (state == InputBlocks::State::waiting) {
            well = publication_.turn(kNapMax, {STDIN_FILENO, POLLIN, 0});
            continue;
        }
        if (state != InputBlocks::State::ready) {
            for (const auto& [place, waiting] : waiting_) {
                drop(waiting, "no message follows it");
            }
            return state == InputBlocks::State::end ? well : system_error(input.error());
        }
        ++number;
        const std::string_view text = without_padding(
            {static_cast<const char*>(static_cast<const void*>(input.block().data())), input.block().size()});
        const Result<ParsedLine> line = text.empty() ? ParsedLine() : parse_json_line(text);
        well = line ? take_line(*line, names_topic, number)
                    : system_error(fmt::format("line {} of standard input {}", number, line.error().message));
        constexpr std::uint64_t kLinesPerTurn = 256;  // lines without a message would never poll
        well = well && number % kLinesPerTurn == 0 ? publication_.turn() : well;
    }
    return well;
}

std::vector<std::uint64_t> MessageSender::bytes() const {
    std::vector<std::uint64_t> all = bytes_;
    all.resize(publication_.topics().size());
    return all;
}

Result<void> MessageSender::verdict() const {
    std::string text = missed_ == 0 ? "" : fmt::format("{} messages are missing from the input", missed_);
    if (dropped_ != 0) {
        text += fmt::format("{}subscribers are not told of {} of the input's events{}", text.empty() ? "" : "; ",
                            dropped_, json_ ? ": " + first_drop_ : "");
    }
    return text.empty() ? Result<void>() : system_error(text);
}

}  // namespace bowline::tools
