#pragma once

#include <cstdint>

#include "topics/closed/tails.hpp"
#include "topics/common/context.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/denials.hpp"
#include "topics/subscribe/endings.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/progress.hpp"
#include "topics/subscribe/selections.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// Connects a feed to an offer and a subscription, and to the bookmark of a freed feed if there is one (R15, R49).
class Acceptor {
public:
    Acceptor(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Progress& progress,
             Selections& selections, Opener& opener, Endings& endings, Denials& denials, Bookmarks& bookmarks,
             Tails& tails)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          progress_(progress),
          selections_(selections),
          opener_(opener),
          endings_(endings),
          denials_(denials),
          bookmarks_(bookmarks),
          tails_(tails) {}

    /// Answers the offer of `feed.peer()` with that number.
    void accept(Feed& feed, TopicId topic, std::uint64_t subscription);

private:
    void begin(Feed& feed, const Offer& offer, std::uint64_t subscription);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Progress& progress_;
    Selections& selections_;
    Opener& opener_;
    Endings& endings_;
    Denials& denials_;
    Bookmarks& bookmarks_;
    Tails& tails_;
};

}  // namespace bowline::topics
