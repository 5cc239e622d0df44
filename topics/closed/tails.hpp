#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// Knows of each position whether the application has been told what follows it, and reports the messages that will
/// never come (R56). The position may be that of a feed, of a bookmark, or one that a subscription was given.
class Tails {
public:
    struct Place {
        std::uint64_t epoch = 0;
        std::uint64_t next = 1;
        Tail tail = Tail::open;
        bool wants_end = false;  ///< the application has had a start, and no end
        bool is_denied = false;  ///< it has been told so, which answers for the rest
    };

    Tails(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Bookmarks& bookmarks)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds), bookmarks_(bookmarks) {}

    /// Where the application stands in the peer's topic, which that subscription reads.
    [[nodiscard]] std::optional<Place> find(PeerIndex peer, std::string_view topic, std::uint64_t subscription) const;
    /// The names of the peer's topics in which that subscription has a position.
    [[nodiscard]] std::vector<std::string> topics_of(PeerIndex peer, std::uint64_t subscription) const;
    /// Nothing more is owed for that position.
    void settle(PeerIndex peer, std::string_view topic, std::uint64_t subscription, Tail tail);

    /// The publisher cannot say what follows the position.
    void on_unknown(PeerIndex peer, std::string_view topic, std::uint64_t subscription);
    /// The latest topic of that name had no journal, and has ended before `end`. `remembers`: the positions that the
    /// application gets are to pass the loss.
    void on_ended(PeerIndex peer, std::string_view topic, std::uint64_t subscription, JournalLink::Epoch end,
                  bool remembers);
    /// Call before a feed takes that offer, which may replace the epoch of its position.
    void on_offer(PeerIndex peer, const Offer& offer, std::uint64_t subscription);
    /// Whole topics that match may be missing.
    void report_pattern(PeerIndex peer, std::string_view pattern) { report(peer, pattern, 0, 0); }
    void serve(Time now);

private:
    /// The subscription has no position in the predecessor of that offer.
    void on_missed(PeerIndex peer, const Offer& offer, std::uint64_t subscription);
    /// `last`: 0 if it is not known.
    void report(PeerIndex peer, std::string_view topic, std::uint64_t first, std::uint64_t last);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Bookmarks& bookmarks_;
    /// By subscription. They count once the application has had their events.
    std::vector<std::pair<std::uint64_t, Position>> passed_;
};

}  // namespace bowline::topics
