#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <poll.h>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/command_line.hpp"
#include "tools/deadline.hpp"
#include "tools/nap.hpp"
#include "tools/options.hpp"
#include "tools/session.hpp"

namespace bowline::tools {

/// The options of a command that publishes a topic.
struct PublicationOptions {
    std::string topic;
    unsigned wait_for = 0;
    std::vector<std::string> hold_for;  ///< names, or "all"
    Duration hold_limit = Duration::s(10);
    std::uint64_t history = PublishOptions().history_bytes;
    Duration linger = Duration::s(5);
    Duration timeout;  ///< zero: none
    unsigned keys_max = PublishOptions().keys_max;
    std::uint64_t keyed_message_max = PublishOptions().keyed_message_max;
};

/// Adds --wait-for, --hold-for, --hold-limit, --history and --linger, and returns them.
std::vector<Option> bind_publication(Command& command, PublicationOptions& options);
/// Checks the options, and only then starts the engine.
Result<Session> start_publishing(const CommonOptions& common, const PublicationOptions& options);

/// A topic as a command publishes it: waits for subscribers at the beginning and at the end, and tells on standard
/// error who comes and goes. Each wait fails on a signal, and after the `timeout`.
///
/// Thread: the session's. Session and options outlive it.
class Publication {
public:
    static Result<Publication> open(Session& session, const PublicationOptions& options, bool json);

    /// Waits for --wait-for; without it, briefly for those who are already running.
    Result<void> await_subscribers();
    /// Sleeps for up to `length`, until the engine has work or `other` is ready, and polls once.
    Result<void> turn(std::chrono::nanoseconds length = {}, pollfd other = kNoDescriptor);
    /// Waits for the subscribers to have all that was sent. Fails if one for which the topic holds may not have.
    Result<void> finish();
    /// Stops the engine.
    void stop();

    [[nodiscard]] Publisher& publisher() { return publisher_; }
    /// How many nodes have subscribed, and how many of them are known to have reached the last message.
    [[nodiscard]] std::size_t joined() const { return readers_.size(); }
    [[nodiscard]] std::size_t complete() const;

    void on_message(const Message&) {}
    void on_event(const Event& event);

private:
    using Clock = std::chrono::steady_clock;

    struct Reader {
        std::uint64_t handled = 0;
        bool is_there = false;
        bool is_up = false;
    };

    Publication(Session& session, const PublicationOptions& options, bool json, Publisher publisher, int descriptor);

    void tell(const Event& event) const;
    bool look();
    [[nodiscard]] bool holds_for(const std::string& name) const;
    [[nodiscard]] std::string first_owed() const;

    Session* session_;
    const PublicationOptions* options_;
    bool json_;
    Publisher publisher_;
    int descriptor_;
    Deadline deadline_;
    std::map<std::string, Reader> readers_;
    Clock::time_point met_at_ = Clock::now();  // the start, or the latest peer_up
    std::string failure_;
};

}  // namespace bowline::tools
