#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace bowline::engine {

class Roster;
class TopicsSlot;

/// A node's topics, for operators. Empty if it uses none.
struct TopicsReport {
    /// A cursor in one of this node's logs.
    struct Subscriber {
        std::string peer;
        std::uint64_t handled = 0;  ///< as it has last told
        std::uint64_t lag = 0;      ///< messages after that one
        bool up = false;
        bool holds = false;
        bool blocks = false;  ///< a send has been refused for its sake, and it has not made room since
        bool shares_log = false;
    };
    struct Published {
        std::string name;
        std::uint64_t epoch = 0;
        std::uint64_t oldest = 1;  ///< the number of the oldest message that is kept
        std::uint64_t sent = 0;    ///< the number of the last
        std::uint64_t history_bytes = 0;
        std::uint64_t keys = 0;
        std::uint64_t back_pressured = 0;  ///< refused sends
        std::vector<Subscriber> subscribers;
    };
    /// What this node reads of one publisher under one name.
    struct Feed {
        std::string name;
        std::string publisher;
        std::string state;  ///< opening, open, down or closed
        std::uint64_t epoch = 0;
        std::uint64_t handled = 0;  ///< the application has had all up to this number, or a gap
        std::uint64_t missed = 0;   ///< messages in gaps, over all epochs
        bool shares_log = false;
    };

    std::string node;
    std::vector<Published> published;
    std::vector<std::string> patterns;  ///< of the subscriptions, oldest first
    std::vector<Feed> feeds;
};

/// Any thread. Needs neither a worker nor a poll.
TopicsReport report_topics(const TopicsSlot& slot, const Roster& roster, const std::string& own_name);

}  // namespace bowline::engine
