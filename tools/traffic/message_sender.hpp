#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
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
    /// Fails if the input had gaps.
    [[nodiscard]] Result<void> verdict() const;

private:
    /// `source` and `number` name the message in an error.
    Result<void> send(std::size_t place, const ParsedLine& message, const char* source, std::uint64_t number);
    Result<void> take_line(const ParsedLine& line, bool names_topic, std::uint64_t number);

    Publication& publication_;
    EvenPace pace_;
    bool json_;
    std::vector<std::uint64_t> bytes_;
    std::uint64_t missed_ = 0;
};

}  // namespace bowline::tools
