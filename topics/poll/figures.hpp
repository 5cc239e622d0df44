#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "topics/common/item.hpp"

namespace bowline::topics {

class JournalLink;
class TopicManager;

/// A copy of the state of a node's topics, for operators.
struct Figures {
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
        std::uint64_t missed = 0;     ///< messages in its gaps, as it has last told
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
        std::string group = {};                         ///< of line A; empty: none
        const JournalLink* journal = nullptr;           ///< read on any thread
        std::shared_ptr<const void> keep_journal = {};  ///< must not outlive the topic manager
        std::uint64_t keys_max = 0;
        std::uint64_t subscribers_max = 0;
        bool is_replicated = false;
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

    std::vector<Published> published;
    std::vector<std::string> patterns;  ///< of the subscriptions, oldest first
    std::vector<Feed> feeds;
    // What counts towards the node's limits, which can be more than the lists show.
    std::uint64_t topics_taken = 0;
    std::uint64_t feeds_taken = 0;
    std::uint64_t subscribed_keys = 0;
    std::vector<std::string> cancelled = {};  ///< see Subscribers::cancelled()
};

/// Any thread. It takes the figures' lock for one topic or feed at a time, so that polls get it in between.
[[nodiscard]] Figures figures_of(const TopicManager& manager);
/// These two take no lock. Any thread.
[[nodiscard]] std::uint64_t malformed_frames(const TopicManager& manager);
[[nodiscard]] std::uint64_t denials(const TopicManager& manager, Item::Kind kind);

}  // namespace bowline::topics
