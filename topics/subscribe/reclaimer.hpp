#pragma once

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/publishers.hpp"
#include "topics/subscribe/selector.hpp"
#include "topics/subscribe/value_reports.hpp"

namespace bowline::topics {

/// Frees the feeds that nothing reads any more, and those of a peer that loses its index (R49). It needs the figures'
/// lock.
class Reclaimer {
public:
    Reclaimer(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Bookmarks& bookmarks,
              SharedLogs& shared_logs, ValueReports& values, Selector& selector, ValueRequests& requests,
              KeyUploads& uploads, Opener& opener, Endings& endings, ReplicaChoice& replicas, Publishers& publishers)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          bookmarks_(bookmarks),
          shared_logs_(shared_logs),
          values_(values),
          selector_(selector),
          requests_(requests),
          uploads_(uploads),
          opener_(opener),
          endings_(endings),
          replicas_(replicas),
          publishers_(publishers) {}

    /// Returns false if the budget has run out.
    bool serve(Time now, WorkBudget& budget);
    /// Whether the application has had all that can still be read of a peer that is down.
    [[nodiscard]] bool has_read_all_of(PeerIndex peer) const;
    /// Ends that peer's feeds, and frees them. Returns false if some have to wait for a poll.
    bool release(PeerIndex peer);

private:
    [[nodiscard]] bool is_needed(const Feed& feed) const;
    bool try_free(Feed& feed);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Bookmarks& bookmarks_;
    SharedLogs& shared_logs_;
    ValueReports& values_;
    Selector& selector_;
    ValueRequests& requests_;
    KeyUploads& uploads_;
    Opener& opener_;
    Endings& endings_;
    ReplicaChoice& replicas_;
    Publishers& publishers_;
};

}  // namespace bowline::topics
