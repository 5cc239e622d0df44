#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/mixed/oracle/topic_ledger.hpp"

namespace bowline::mixed {

/// How far a reader has got in one topic.
struct Reading {
    std::uint64_t epoch = 0;
    std::uint64_t next = 1;             ///< it has had a message or an event for each earlier number that it was owed
    std::optional<Time> started = {};   ///< when its present process last had `topic_started`
    std::optional<Time> deferred = {};  ///< when it had `topic_deferred`, unless it has gone on since
    bool has_ended = false;
    bool is_incomplete = false;    ///< it has had `topic_incomplete` for the rest
    bool has_had_message = false;  ///< since its start
    Time joined = {};
};
using Readings = std::map<std::string, Reading>;

/// Checks what one name reads of a TopicLedger's topics, by "The contract" in docs/learn/TOPICS.md and the rules in
/// docs/reference/details/TOPICS.md.
class ReaderLedger {
public:
    /// The options of `its_topics` must be final.
    ReaderLedger(TopicLedger& its_topics, std::string node, SubscribeOptions its_options);

    /// A new process subscribes. If it resumes, `stored` is what readings() was when it took those positions.
    void on_subscribed(Readings stored);
    void on_process_ended();
    void on_published(const Published& message);
    void on_message(const Message& message);
    void on_event(const Event& event);
    /// Messages may wait while the publisher refuses the reader.
    void set_permitted(bool is_permitted);

    [[nodiscard]] const Readings& readings() const { return readings_; }
    /// Those with which its present process has begun.
    [[nodiscard]] const Readings& resumed() const { return resumed_; }
    /// Null if it has no position in that topic log.
    [[nodiscard]] const Reading* reading_of(const Opening& opening) const;
    [[nodiscard]] Time subscribed() const { return subscribed_; }
    /// What the publisher has noted about a message that on_message() has accepted.
    [[nodiscard]] const Published& published(const Message& message) const;
    /// When it began to read that topic log without a position, or kNever.
    [[nodiscard]] Time joined(const Opening& opening) const;
    /// Whether it has had a message or an event for all that it is owed.
    [[nodiscard]] bool is_done() const;
    /// Fails for each topic whose last messages or whose end it has neither got nor been told of.
    void check_end();
    void fail(const std::string& cause, const std::string& details);

    TopicLedger& topics;
    const std::string reader;
    const SubscribeOptions options;
    Flow& flow;
    /// Whether the subscription may pass over a message without an event.
    std::function<bool(const Opening&, std::uint64_t number)> may_skip = [](const Opening&, std::uint64_t) {
        return false;
    };

private:
    void on_started(const Opening& opening, const Event& event);
    void on_gap(Reading& reading, const Opening& opening, const Event& event);
    void on_incomplete(const Event& event);
    void on_rewound(Reading& reading, const Opening& opening, const Event& event);
    void skip_to(Reading& reading, const Opening& opening, std::uint64_t number);
    [[nodiscard]] bool replays() const;
    [[nodiscard]] std::uint64_t latest_start(const Opening& opening) const;
    [[nodiscard]] std::uint64_t first_owed(const Opening& opening) const;
    void check_tail(const Opening& opening);
    /// Empty unless it lacks last messages that it is owed.
    [[nodiscard]] std::string fault_of_tail(const Opening& opening) const;

    Readings readings_;
    Readings resumed_;
    std::set<const Opening*> told_missed_;  ///< it has had `topic_incomplete` for these, and no position
    Time subscribed_ = kNever;              ///< kNever while it has no process
    bool is_permitted_ = true;
    bool is_denied_ = false;  ///< whether it has had `subscription_denied` since its last message
    std::uint64_t& delivered_;
    std::uint64_t& gaps_;
    std::uint64_t& rewinds_;
    std::uint64_t& incomplete_;
};

}  // namespace bowline::mixed
