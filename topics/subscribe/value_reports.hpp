#pragma once

#include <cstdint>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// Tells the application that its initial values are complete, and if some may be missing (R30).
class ValueReports {
public:
    ValueReports(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds) {}

    /// The feed has had its `started` event.
    void on_started(Feed& feed, const StartFrame& start);
    void add_due(Feed& feed, const ValuesDue& due);
    /// A `values_end`. Returns whether it answers the feed's request about all keys.
    bool on_values_end(Feed& feed, const ValuesEndFrame& frame);
    /// Notes what a `values_end` says about the keys that count from `before`.
    static void take_end(const Feed& feed, const ValuesEndFrame& frame, std::uint64_t before, ValuesDue& due);
    /// Adds the events that are due, and with `is_last` also those whose values cannot come any more.
    void tell(Feed& feed, bool is_last);
    void forget(const Feed& feed) { std::erase(completing_, &feed); }
    /// Call in each poll, unless it is_idle().
    void serve();
    [[nodiscard]] bool is_idle() const { return completing_.empty(); }
    void check_invariants() const;

private:
    void list(Feed& feed);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    std::pmr::vector<Feed*> completing_{node_.memory};  ///< they owe a `values_complete` item
};

}  // namespace bowline::topics
