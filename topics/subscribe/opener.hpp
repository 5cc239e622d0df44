#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/channels.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/key_uploads.hpp"
#include "topics/subscribe/progress.hpp"
#include "topics/subscribe/shared_logs.hpp"
#include "topics/subscribe/subscriptions.hpp"
#include "topics/subscribe/value_reports.hpp"
#include "topics/subscribe/value_requests.hpp"

namespace bowline::topics {

/// Opens a feed, takes the publisher's answer, and closes it again. Each open states where the feed reads, so nothing
/// depends on an earlier stream (R16).
class Opener {
public:
    Opener(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Progress& progress,
           SharedLogs& shared_logs, ValueReports& values, Channels& channels, ValueRequests& requests,
           KeyUploads& uploads)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          progress_(progress),
          shared_logs_(shared_logs),
          values_(values),
          channels_(channels),
          requests_(requests),
          uploads_(uploads) {}

    /// From now on, a feed gets the list of epochs from a publisher that has a journal. A recorder needs it.
    void ask_for_epochs() { wants_epochs_ = true; }
    [[nodiscard]] bool wants_epochs() const { return wants_epochs_; }
    /// Stands in for the clock if there is none.
    void set_poll_time(Time now) { polled_at_ = now; }
    /// When the topic of an `offer` or an `age` was made: on our clock, and not before the truth.
    [[nodiscard]] Time birth_in(Time now, std::uint64_t age_ns);

    void open(Feed& feed);
    void send_open(Feed& feed);
    void on_age(Time now, PeerIndex peer, const AgeFrame& frame);
    void on_refuse(PeerIndex peer, const RefuseFrame& frame);
    /// These two return false for a frame that no publisher sends.
    bool on_epochs(PeerIndex peer, const EpochsFrame& frame);
    bool on_start(PeerIndex peer, const StartFrame& frame);
    void start(Feed& feed, const StartFrame& frame);
    /// A feed that has a shared log has been sent that number from the journal.
    void on_replayed(Feed& feed, std::uint64_t number);
    /// Goes on with the opens that are waiting. Returns false if the budget has run out.
    bool serve(WorkBudget& budget);
    /// When serve() has to ask the Neighbours again.
    [[nodiscard]] Time deadline(Time now) const;

    /// Tells the publisher, if its offer is valid.
    void close(Feed& feed);
    /// Closes an open feed, so that its next open asks for the first message that is not handled. The publisher sends
    /// nothing meanwhile, but waits for this node as for any subscriber.
    void pause(Feed& feed);
    /// Closes the feed without a word to the publisher.
    void drop(Feed& feed);
    void leave_replica(Feed& feed);
    /// For a closed feed that is being freed.
    void forget(const Feed& feed);
    void check_invariants() const;

private:
    /// The feed that waits for the answer to that open. nullptr if it has one, or has given up.
    [[nodiscard]] Feed* feed_awaiting(PeerIndex peer, TopicId topic, std::uint64_t serial) const;
    bool continue_sharing(std::pmr::deque<Feed*>& waiting, WorkBudget& budget);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Progress& progress_;
    SharedLogs& shared_logs_;
    ValueReports& values_;
    Channels& channels_;
    ValueRequests& requests_;
    KeyUploads& uploads_;
    /// They wait for the Neighbours, which are asked for the first Neighbours::kRequestsMax of each peer.
    std::pmr::map<PeerIndex, std::pmr::deque<Feed*>> sharing_{node_.memory};
    std::pmr::vector<Feed*> caught_up_{node_.memory};  ///< they have replayed, and may go back to their shared logs
    Time polled_at_;
    bool wants_epochs_ = false;
};

}  // namespace bowline::topics
