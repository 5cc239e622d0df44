#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"
#include "tools/traffic/even_pace.hpp"
#include "tools/traffic/message_json.hpp"
#include "tools/traffic/publication.hpp"

namespace bowline::tools {

/// For `pub`: publishes the message of the command line, or the JSON Lines of standard input.
///
/// Thread: the session's. The publication outlives it.
class MessageSender {
public:
    /// `rate`: messages per second, or 0.
    MessageSender(Publication& publication, double rate, bool json)
        : publication_(publication), pace_(rate), json_(json) {}

    Result<void> send_one(const std::string& message, bool is_keyed);
    /// If the publication has no topic yet, each line names its own.
    Result<void> send_json_lines(const PublicationOptions& options);

    /// What has been sent on each of the publication's topics.
    [[nodiscard]] std::vector<std::uint64_t> bytes() const;
    /// Fails if the input had gaps, or events that the subscribers have not got.
    [[nodiscard]] Result<void> verdict() const;

private:
    /// Events of an exchange's feed that wait for the next message of their topic.
    struct Waiting {
        std::vector<Event> events;
        std::vector<std::uint64_t> lines;  ///< of each
    };

    /// `source` and `number` name the message in an error.
    Result<void> send(std::size_t place, const ParsedLine& message, const char* source, std::uint64_t number);
    Result<void> take_line(const ParsedLine& line, bool names_topic, std::uint64_t number);
    void take_feed_event(std::size_t place, const ParsedLine& line, std::uint64_t number);
    void drop(const Event& event, std::uint64_t line, std::string_view reason);
    void drop(const Waiting& waiting, std::string_view reason);

    Publication& publication_;
    EvenPace pace_;
    bool json_;
    std::vector<std::uint64_t> bytes_;
    std::uint64_t missed_ = 0;
    std::map<std::size_t, Waiting> waiting_;  // by the topic's place
    std::uint64_t dropped_ = 0;               // events
    std::string first_drop_;
};

}  // namespace bowline::tools
