#pragma once

#include <cstdint>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/intake.hpp"
#include "topics/subscribe/selections.hpp"
#include "topics/subscribe/subscriptions.hpp"
#include "topics/subscribe/value_reports.hpp"

namespace bowline::topics {

/// The keys that the application adds, until their messages and their initial values come (R30).
class ValueRequests {
public:
    ValueRequests(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, ValueReports& values,
                  Selections& selections, Intake& intake)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          values_(values),
          selections_(selections),
          intake_(intake) {}

    /// The selection's version has just been raised for these keys.
    void on_keys_added(const Selection& selection, const KeyList& added);
    /// The feed has had its `started` event.
    void on_started(Feed& feed, const StartFrame& start);
    void apply_additions(Feed& feed, std::uint64_t version, std::uint64_t first);
    void end_remote_filter(Feed& feed);
    /// Nothing more will come: applies the additions that are left, and gives up their values.
    void give_up(Feed& feed);
    /// These two return false for a frame that no publisher sends.
    bool on_keys_applied(PeerIndex peer, const KeysAppliedFrame& frame);
    bool on_value(PeerIndex peer, const ValueFrame& frame);
    void on_values_end(PeerIndex peer, const ValuesEndFrame& frame);
    /// Asks for initial values.
    void serve();
    [[nodiscard]] bool is_idle() const { return asking_.empty(); }
    /// Forgets the feeds that have lost their selection.
    void forget_detached() {
        std::erase_if(asking_, [](const Feed* feed) { return feed->selection() == nullptr; });
    }
    void check_invariants() const;

private:
    void begin_asking(Feed& feed);
    void add_job(Feed& feed, const KeyList& keys, std::uint64_t before, std::uint64_t version);
    /// Removes the first job. `is_given_up`: its answer is not going to come.
    void end_job(Feed& feed, bool is_given_up);
    void ask(Feed& feed);
    bool take_value(Feed& feed, const ValueFrame& frame);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    ValueReports& values_;
    Selections& selections_;
    Intake& intake_;
    std::pmr::vector<Feed*> asking_{node_.memory};  ///< see FeedSelection::is_asking
};

}  // namespace bowline::topics
