#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// How far the application has got in each feed: its positions, and what the publishers are told of them (R15, R17).
class Progress {
public:
    Progress(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Bookmarks& bookmarks)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds), bookmarks_(bookmarks) {}

    /// The application has had the first `count` of this item, and the items of its feed before it.
    void on_handled(Time now, const Item& item, std::size_t count);
    /// It has had all numbers up to `handled`.
    void advance(Time now, Feed& feed, std::uint64_t handled) {
        feed.on_handled(handled);
        if (!feed.progress.is_owed()) [[unlikely]] {
            tell_or_owe(now, feed);
        }
    }
    void owe(Feed& feed);
    /// Goes on with a round over the feeds that owe progress. Returns false if the budget has run out.
    bool continue_round(Time now, WorkBudget& budget);
    [[nodiscard]] bool is_in_round() const { return seen_ != 0; }

    /// A position changes only when the application has had an item.
    [[nodiscard]] std::vector<Position> positions(std::uint64_t id) const;
    /// For a feed that is being closed: other subscriptions that were given a position for it keep its last one.
    void update_given_positions(const Feed& feed);
    /// Sets Interest::holds_until_stored. The messages that have been handled so far count as stored.
    void hold_until_stored(std::uint64_t id);
    /// The feed reports what is stored, if any matching subscription asks for that.
    void choose_what_to_report(Feed& feed);
    /// Returns whether the position is further than the last one, so that there is progress to tell.
    bool mark_stored(std::uint64_t id, const Position& position);
    void check_invariants() const;

private:
    [[nodiscard]] std::optional<Position> position_of(const Feed& feed) const;
    void tell_or_owe(Time now, Feed& feed);
    bool tell(Time now, Feed& feed);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Bookmarks& bookmarks_;
    std::pmr::vector<Feed*> owing_{node_.memory};
    std::size_t seen_ = 0;  ///< of those, in this round, which may take several polls
};

}  // namespace bowline::topics
