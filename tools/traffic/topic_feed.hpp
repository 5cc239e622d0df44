#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <poll.h>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/session/deadline.hpp"
#include "tools/session/nap.hpp"
#include "tools/traffic/deferred_messages.hpp"
#include "tools/traffic/sub_options.hpp"
#include "tools/traffic/sub_report.hpp"

namespace bowline::tools {

/// What `bowline sub` does wherever its messages go: it subscribes, reports the events, knows when to end, and whether
/// anything was lost.
///
/// Thread: the engine's. Engine and options outlive it.
class TopicFeed {
public:
    TopicFeed(Engine& engine, const SubOptions& options, Beginning beginning);

    Result<void> subscribe();
    [[nodiscard]] const std::vector<Subscription>& subscriptions() const { return subscriptions_; }
    /// Cancels the subscriptions, so that no publisher waits for this node after its stop.
    void leave();
    /// Subscription::hold_until_stored() and mark_stored(), for all patterns.
    Result<void> hold_until_stored();
    Result<void> mark_stored(const std::vector<TopicPosition>& positions);

    /// Polls once, unless it is time to end. Returns whether `handler` has had anything; if not, call rest().
    template <typename Handler>
    Result<bool> poll(Handler& handler) {
        if (const Result<void> well = check_for_a_stop(); !well) {
            return well.error();
        }
        const bool has_items = !is_done() && engine_.poll(handler, kItemsMax) != 0;
        empty_polls_ = has_items ? 0 : empty_polls_;
        return has_items;
    }
    /// After a poll() that had items: polls again while `has_room()` holds and more is ready, a bounded number of
    /// times.
    template <typename Handler, typename Predicate>
    void poll_more(Handler& handler, Predicate has_room) {
        constexpr unsigned kPollsMax = 64;
        for (unsigned polls = 0; polls < kPollsMax && has_room() && !is_done(); ++polls) {
            if (engine_.poll(handler, kItemsMax) == 0) {
                return;
            }
        }
    }
    /// For the handler: whether the message is wanted. Then it is counted.
    bool take(const Message& message);
    void on_event(const Event& event);
    /// Looks for the end, or sleeps until there may be work. Returns the `revents` of `other`.
    Result<int> rest(pollfd other, std::chrono::nanoseconds longest = kNapMax);

    [[nodiscard]] bool is_done() const { return is_done_ || has_count(); }
    [[nodiscard]] const Deadline& deadline() const { return deadline_; }
    /// With `--from NUMBER`, the first message of a started log that is wanted; otherwise 0.
    [[nodiscard]] std::uint64_t floor_of(Peer publisher, std::string_view topic) const;
    /// A position that no pattern matches is kept for a later run. A log that has not reached `--from NUMBER` has none.
    [[nodiscard]] std::vector<TopicPosition> positions() const;
    /// The same, including those that have not reached `--from NUMBER`.
    [[nodiscard]] std::vector<TopicPosition> polled_positions() const;
    [[nodiscard]] SubReport& report() { return report_; }

    /// Prints the summary. Returns `outcome`, or if that is good, what has been lost.
    Result<void> finish(const Result<void>& outcome, const std::vector<TopicPosition>& positions);

private:
    static constexpr std::size_t kItemsMax = 1024;  // in one poll

    using Clock = std::chrono::steady_clock;

    struct Log {
        std::uint64_t epoch = 0;
        std::uint64_t floor = 0;  ///< `--from NUMBER`, unless the log had a position or has replaced another
        std::uint64_t next = 0;   ///< only kept up to `floor`
    };
    struct Source {
        bool publishes = false;
        std::set<std::string> open_topics;  ///< started, and not ended
        Event::Down down = Event::Down::none;
        Clock::time_point since;
        /// Whether its topic list has shown which of `open_topics` an earlier process has left in its journal.
        enum class Listing : std::uint8_t { due, requested, done, needless } listing = Listing::done;
    };

    [[nodiscard]] bool has_count() const { return options_.count != 0 && totals_.messages >= options_.count; }
    /// Whether --count is reached, if the messages that were missed or conflated are included.
    [[nodiscard]] bool accounts_for_count() const;
    [[nodiscard]] bool is_skipping(const Event& event) const;
    void note_what_is_left_out();
    Result<void> check_for_a_stop();
    void on_started(const Event& event);
    /// Keeps `logs_` from growing with the topics that the engine has forgotten.
    void prune_logs();
    void on_range(const Event& event);
    void lift_denials(Peer publisher, std::string_view topic);
    /// Removes the topics that were read from the journal of a process that has stopped. Those have no `topic_ended`.
    void drop_left_topics();
    Result<void> look_for_the_end(Clock::time_point now);

    Engine& engine_;
    const SubOptions& options_;
    Beginning beginning_;
    Deadline deadline_;
    SubReport report_;
    /// Refusals after which nothing has been read: the publisher, or "" for any, and the topic or pattern.
    std::set<std::pair<std::string, std::string>> denials_;
    const std::string own_name_ = engine_.view().self;
    std::map<Event::Kind, std::string> unnumbered_losses_;                 ///< the latest of each kind
    std::map<std::pair<std::string, std::string>, std::string> refusals_;  ///< for lack of room, until the log starts
    DeferredMessages deferred_;
    int descriptor_ = -1;
    std::vector<Subscription> subscriptions_;
    std::map<std::pair<std::string, std::string>, Log> logs_;  // by publisher and topic
    std::size_t prune_at_ = 4096;                              // so many of those
    std::unordered_map<Peer, Source> sources_;
    std::map<std::string, Clock::time_point> leaderless_;  ///< replicated topics, with when that was told
    bool is_done_ = false;
    SubReport::Totals totals_;
    std::uint64_t empty_polls_ = 0;
    Clock::time_point quiet_since_;
};

}  // namespace bowline::tools
