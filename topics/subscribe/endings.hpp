#pragma once

#include <cstdint>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/channels.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/subscriptions.hpp"
#include "topics/subscribe/value_reports.hpp"
#include "topics/subscribe/value_requests.hpp"

namespace bowline::topics {

/// The end of a feed's log: its publisher has closed the topic (R32), is stopping, or has gone.
class Endings {
public:
    Endings(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, ValueReports& values,
            Channels& channels, ValueRequests& requests, Opener& opener)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          values_(values),
          channels_(channels),
          requests_(requests),
          opener_(opener) {}

    /// False for a frame that no publisher sends.
    bool on_end(PeerIndex peer, const EndFrame& frame);
    /// The publisher is stopping, and waits for this node's progress.
    void on_ask(PeerIndex peer, const AskFrame& frame);
    /// Takes note of where that process of the peer has said that its topics end.
    void take_ends(PeerIndex peer, const dataplane::topics::Mailbox& mailbox, std::uint64_t incarnation);
    void expect_end(Feed& feed, std::uint64_t end, bool has_failed);
    /// Call before the feed is freed, or gets an input that clears FeedEnd::closes_at().
    void forget(const Feed& feed);
    void end_log(Feed& feed);
    void detach(Feed& feed);
    /// Like detach(), but an offer of the same epoch continues the reading without an event.
    void suspend(Feed& feed);
    /// Closes the feeds whose topics the peer's present stream has not offered. They keep their positions.
    void leave_unoffered(PeerIndex peer);
    /// Call in each poll, unless it is_idle().
    void serve();
    [[nodiscard]] bool is_idle() const { return ending_.empty(); }
    void check_invariants() const;

private:
    void start_unanswered(Feed& feed, std::uint64_t published_from);
    void defer_to(Feed& feed, std::uint64_t end);
    void tell_end(Feed& feed);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    ValueReports& values_;
    Channels& channels_;
    ValueRequests& requests_;
    Opener& opener_;
    std::pmr::vector<Feed*> ending_{node_.memory};  ///< see FeedEnd::closes_at()
};

}  // namespace bowline::topics
