#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/session/deadline.hpp"
#include "tools/traffic/sub_options.hpp"
#include "tools/traffic/topic_feed.hpp"

namespace bowline::tools {

/// `sub --last` and `--until`: asks the publishers where their topic logs end, and leaves out what lies behind that.
///
/// Thread: the engine's. Engine and options outlive it.
class SubRange {
public:
    SubRange(Engine& engine, const SubOptions& options) : engine_(engine), options_(options) {}

    /// Polls, before the subscriptions are made. Adds the positions of --last to `beginning`.
    Result<void> prepare(Beginning& beginning);

    /// For the handler: whether the message lies before the end.
    bool admits(const Message& message) { return !options_.until.is_given() || is_before_end(message); }
    /// For the handler: the part of the event that lies before the end.
    std::optional<Event> clip(Event event);
    /// Between polls. Fails if a publisher keeps it from the end for --wait.
    Result<void> look(const TopicFeed& feed);

    [[nodiscard]] bool is_reached() const;
    /// Takes the messages that were left out off the positions.
    [[nodiscard]] std::vector<TopicPosition> clamp(std::vector<TopicPosition> positions) const;

private:
    using Clock = std::chrono::steady_clock;

    struct Log {
        std::string publisher = {};
        std::string topic = {};
        std::uint64_t epoch = 0;
        std::uint64_t oldest = 1;
        std::uint64_t sent = 0;  ///< when it was listed
        bool is_journaled = false;
        std::uint64_t first = 1;          ///< at which reading has started
        std::uint64_t last = UINT64_MAX;  ///< that is wanted
        bool is_passed = false;
        bool awaits_values = false;
        std::optional<Clock::time_point> absent_since = {};  ///< it has not started, or its publisher is down
    };

    Log& log_of(std::string_view publisher, std::string_view topic);
    bool is_before_end(const Message& message);
    void on_started(const Event& event);
    /// Polls until `is_done()`, or for `longest`.
    template <typename Handler, typename IsDone>
    Result<void> poll_until(Handler& handler, std::chrono::nanoseconds longest, IsDone is_done);
    Result<void> request_list();
    Result<void> await_list();
    /// Notes where each matching topic log ends now.
    Result<void> take_list();
    /// Only a publisher's journal knows when a message without a send time was published. So this subscribes from the
    /// time of --until, and sees where that begins.
    Result<void> find_time_in_journals();
    /// Fails if `--from NUMBER` lies behind the end of every topic log.
    [[nodiscard]] Result<void> check_start(const Beginning& beginning) const;

    Engine& engine_;
    const SubOptions& options_;
    Deadline deadline_{options_.timeout};
    const std::string own_name_ = engine_.view().self;
    std::map<std::string, Log> logs_;  // by publisher, a space, and topic
    std::string key_;                  // of the last lookup
    std::optional<Clock::time_point> requested_at_;
    bool knows_ends_ = false;  // a topic that starts later lies behind the end
    Clock::time_point next_look_;
    std::optional<Clock::time_point> without_topic_since_;  // only while --wait limits that
};

}  // namespace bowline::tools
