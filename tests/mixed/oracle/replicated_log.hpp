#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/mixed/oracle/replica_set.hpp"

namespace bowline::mixed {

/// A message of a replicated topic.
struct Committed {
    std::uint64_t order = 0;  ///< the id of the order, or of the order whose result this is
    std::string submitter = {};
    std::uint64_t submission = 0;
    std::optional<std::chrono::system_clock::time_point> send_time = {};

    bool operator==(const Committed&) const = default;
};

/// A replicated topic, as far as any reader has seen it. All readers must see the same in one epoch, and only a forced
/// leader begins another ("Subscribing" in docs/learn/REPLICAS.md).
class ReplicatedLog {
public:
    using History = std::map<std::uint64_t, Committed>;  ///< by message number

    ReplicatedLog(Feature& its_feature, ReplicaSet& its_set, std::string its_topic);

    /// A reader goes on in `epoch` from a position, so it takes all earlier messages to be in that epoch too.
    void on_started(const TopicPosition& position, std::uint64_t epoch);
    void on_read(std::uint64_t epoch, std::uint64_t number, const Committed& message);

    /// The messages of the newest epoch.
    [[nodiscard]] const History& history() const { return histories_.rbegin()->second; }
    [[nodiscard]] std::uint64_t epoch() const { return histories_.rbegin()->first; }
    [[nodiscard]] std::uint64_t last() const { return history().empty() ? 0 : history().rbegin()->first; }
    /// What was read in earlier epochs and is not in the newest, by message number.
    [[nodiscard]] std::multimap<std::uint64_t, Committed> lost() const;
    void fail(const std::string& cause, const std::string& details) const;

    Feature& feature;
    ReplicaSet& set;
    const std::string topic;
    bool has_retention = false;
    std::uint64_t newest_snapshot = 0;  ///< the last message that any saved snapshot covers

private:
    std::map<std::uint64_t, History> histories_ = {{0, {}}};
};

/// Checks what one name reads of a ReplicatedLog, across its processes.
class ReplicatedReading {
public:
    ReplicatedReading(ReplicatedLog& its_log, std::string node);

    void on_subscribed(const TopicPosition& from);
    /// These take only the items of the log's topic. The first returns the order's id.
    std::uint64_t on_message(const Message& message);
    void on_event(const Event& event);

    [[nodiscard]] TopicPosition beginning() const { return {.publisher = reader, .topic = log.topic}; }
    [[nodiscard]] const TopicPosition& position() const { return position_; }
    [[nodiscard]] bool knows_leader_down() const { return knows_leader_down_; }
    [[nodiscard]] bool is_done() const { return position_.next == log.last() + 1; }
    void check_end() const;

    ReplicatedLog& log;
    const std::string reader;
    std::vector<Flow*> flows;  ///< those that end here, with the ids of orders

private:
    void skip_to(std::uint64_t next);
    void expect_next(std::uint64_t number) const;

    TopicPosition position_ = beginning();
    bool knows_leader_down_ = false;
    std::uint64_t& delivered_;
    std::uint64_t& rewinds_;
};

}  // namespace bowline::mixed
