#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/progress.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// Leaves out what a subscription does not want (R30, R31). It works on the items that a poll has read, whichever way
/// they have come, so reading itself does not know of it.
class Selector {
public:
    Selector(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Progress& progress)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds), progress_(progress) {}

    void pass_over(Feed& feed, std::uint64_t number, std::uint8_t reason);
    /// Removes from the new items what their subscriptions do not want, and moves those that may be conflated away.
    void select_items(Time now);
    /// Whether messages wait to be conflated, so that all that has arrived should be read now.
    [[nodiscard]] bool wants_all_read() const;
    /// One of the feeds that they wait for, if its shared log has more. Each gets its turn.
    [[nodiscard]] Feed* next_conflated_log();
    /// Adds this poll's share of the items that select_items() has moved away. If it returns true, call on_handed_out()
    /// when the application has had them. Without a clock, the share stays that for the slowest handler.
    bool add_conflated(Time now);
    void on_handed_out();
    void advance_over_passed(Time now);
    /// Whether a poll has one of those two to do.
    [[nodiscard]] bool has_selected() const { return !conflating_.empty() || !passing_.empty(); }
    /// Forgets the feeds that have lost their selection.
    void forget_detached();
    /// The application gets nothing of what waits to be conflated.
    void leave() { conflating_.clear(); }
    void check_invariants() const;

private:
    void note_passed(Feed& feed, std::uint64_t filtered, std::uint64_t conflated);
    [[nodiscard]] bool is_new(const Item& item) const;
    [[nodiscard]] bool stays_whole(const Item& item) const;
    void rebuild_from(Time now, std::vector<Item>::iterator begin);
    void select_from_run(Time now, Feed& feed, const Item& run);
    void keep(Time now, Feed& feed, Item item);
    static bool is_newest_taken(FeedSelection& own, std::uint64_t key, std::uint64_t number, std::uint64_t added_in);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Progress& progress_;
    std::pmr::vector<Feed*> passing_{node_.memory};     ///< see FeedSelection::has_passed
    std::pmr::vector<Feed*> conflating_{node_.memory};  ///< their Conflators have items
    std::pmr::vector<Item> unselected_{node_.memory};
    Feed::Bytes conflated_{node_.memory};  ///< the records that add_conflated() has added
    std::size_t share_ = 16;               ///< how many items it adds
    std::size_t handed_out_ = 0;           ///< how many it has added, if they are being timed
    Time handed_out_at_;
};

}  // namespace bowline::topics
