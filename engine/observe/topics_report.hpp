#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "topics/replicas/figures.hpp"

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
        bool replays = false;         ///< it is being served from the journal
        std::string way = "unicast";  ///< see dataplane::multicast::Way
        std::uint64_t repairs = 0;    ///< of packets that went to the group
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
        std::string group = {};  ///< of line A; empty: none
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
        std::string way = "unicast";
        std::string group = {};
        std::uint64_t filtered = 0;           ///< messages whose keys its subscription does not have
        std::uint64_t conflated = 0;          ///< messages that newer ones have replaced
        std::optional<bool> has_leader = {};  ///< only for a replicated topic
    };
    /// What is on disk of a published topic. The totals are this process's.
    struct Journal {
        std::string name;
        std::string state;  ///< writing, full or failed
        std::string error;  ///< empty while it is writing
        std::uint64_t bytes = 0;
        std::uint64_t segments = 0;
        std::uint64_t oldest = 1;
        std::uint64_t written = 0;
        std::uint64_t synced = 0;
        std::uint64_t unsynced = 0;     ///< messages that have been sent after that one
        std::uint64_t sync_lag_ns = 0;  ///< how long the first of those has waited
        std::uint64_t last_sync_ns = 0;
        std::uint64_t syncing_ns = 0;  ///< the time of all syncs
        std::uint64_t writes = 0;
        std::uint64_t written_bytes = 0;
        std::uint64_t syncs = 0;
        std::uint64_t skipped = 0;  ///< messages left out for lack of room
        std::uint64_t replayed_bytes = 0;
        std::uint64_t read_errors = 0;  ///< times that a replay has met damage or an error
    };
    /// What this node has received on line A or B.
    struct MulticastLine {
        std::string name;
        std::string groups;
        std::uint64_t packets = 0;
        std::uint64_t first = 0;  ///< before any other copy
        std::uint64_t lost = 0;
        bool ahead = false;  ///< it has lately been first more often
    };
    struct Multicast {
        bool used = false;  ///< not with keys
        std::vector<MulticastLine> lines;
        std::uint64_t repairs_sent = 0;
        std::uint64_t repairs_received = 0;
        std::uint64_t repairs_put_off = 0;  ///< times that a budget was used up
    };

    std::string node;
    std::vector<Published> published;
    std::vector<std::string> patterns;  ///< of the subscriptions, oldest first
    std::vector<Feed> feeds;
    std::vector<Journal> journals = {};
    std::optional<Multicast> multicast = {};  ///< if the configuration has groups
    topics::replicas::Figures replication = {};
};

/// Any thread. Needs neither a worker nor a poll.
TopicsReport report_topics(const TopicsSlot& slot, const Roster& roster, const Config& config);

}  // namespace bowline::engine
