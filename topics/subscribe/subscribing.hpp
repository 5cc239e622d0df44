#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "topics/common/exact_clock.hpp"
#include "topics/common/figures_lock.hpp"
#include "topics/common/outbox.hpp"
#include "topics/common/permission_guard.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/feed.hpp"
#include "topics/subscribe/leader_watch.hpp"

namespace bowline::topics {

struct Position {
    std::string publisher;
    std::string topic;
    std::uint64_t epoch = 0;
    std::uint64_t next = 1;
};

struct Interest {
    std::string pattern;
    bool from_first = false;
    bool wants_latest = false;
    std::vector<Position> positions;
    bool wants_replay = false;
    std::optional<std::int64_t> since = {};  ///< in ns since 1970; instead of `from_first`, where there is a journal
    bool holds_until_stored = false;         ///< progress covers only what the application has marked as stored
    std::optional<std::vector<std::uint64_t>> keys = {};  ///< subscribe() empties the list; see Selection
    bool wants_initial_values = false;
    protocol::Duration conflate_after = {};  ///< 0: never. Otherwise `wants_latest` is set
    bool remembers_epochs = false;           ///< of journals, to be rewound only to where two histories part (R23)
    bool reports_values = false;             ///< the application is told when its initial values are complete

    [[nodiscard]] bool selects() const { return keys || conflate_after != protocol::Duration(); }
};

/// The subscriber's side: what peers offer, what the application wants, and a Feed wherever the two meet. On each new
/// stream it states again where it reads, so no subscription depends on a packet. Thread: the application's. Pure.
class Subscribing {
public:
    using NameOf = std::function<std::string_view(PeerIndex)>;
    static constexpr std::size_t kSubscriptionsMax = 1024;
    static constexpr std::size_t kFeedsMax = 65'536;

    /// Messages and events are added to `items`. Whatever a peer makes it keep is allocated from `memory`.
    Subscribing(Outbox& outbox, PermissionGuard& guard, Neighbours& neighbours, std::vector<Item>& items,
                NameOf name_of, std::pmr::memory_resource* memory);

    [[nodiscard]] const std::map<std::uint64_t, std::pair<Interest, protocol::Time>>& subscriptions() const {
        return subscriptions_;
    }
    [[nodiscard]] const std::pmr::deque<Feed>& feeds() const { return feeds_; }
    /// The subscription that a topic of that name follows; 0: none.
    [[nodiscard]] std::uint64_t earliest_for(std::string_view name) const;
    /// The caller has checked pattern and limit. Returns its id, which is not 0.
    std::uint64_t subscribe(protocol::Time now, Interest interest);
    /// Returns the feeds that have been closed. Their items are void.
    std::vector<Label> cancel(std::uint64_t id);
    /// Opens such a feed again if another subscription wants it. Call this once its items have been removed.
    void reconsider(Label label);
    /// From now on, a feed gets Feed::epochs from a publisher that has a journal. A recorder needs them.
    void ask_for_epochs() { wants_epochs_ = true; }
    /// Closes every feed, and keeps its position.
    void leave();

    // — keys: subscribing_keys.cpp —

    /// nullptr unless the subscription selects.
    [[nodiscard]] const Selection* selection_of(std::uint64_t id) const;
    /// Of all subscriptions.
    [[nodiscard]] std::size_t key_count() const;
    /// The subscription has keys, and the caller has checked the limit. Returns the new version of its key set.
    std::uint64_t add_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    void remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    /// `keys_applied`, `value` and `values_end`. False for a frame that no publisher sends.
    bool on_key_frame(PeerIndex peer, const protocol::topics::Frame& frame);

    // — telling that initial values are complete: subscribing_values.cpp —

    /// Sets Interest::reports_values.
    void report_values(std::uint64_t id);
    void follow_values();

    // — selecting: subscribing_selecting.cpp. `first` is the first item that the application has not had —

    /// Also times the handlers. Without it, a poll hands out as few conflated messages as for the slowest handler.
    void set_clock(const ExactClock& clock) { clock_ = clock; }
    /// Whether each poll has to call the next functions, follow_values() and follow_ends().
    [[nodiscard]] bool needs_every_poll() const {
        return !selections_.empty() || !ending_.empty() || !uploads_.empty() || !completing_.empty();
    }
    /// Call once it no longer does.
    void skip_idle_polls() { poll_deadline_ = deadline_; }
    /// Sends keys, and asks for initial values. It needs the lock. Without that, call look_again().
    void serve_selections();
    void look_again() { look_soon(); }
    /// Removes from the new items what their subscriptions do not want, and moves those that may be conflated away.
    void select_items(protocol::Time now, std::size_t first);
    /// Whether messages wait to be conflated, so that all that has arrived should be read now.
    [[nodiscard]] bool wants_all_read() const;
    /// Reads on in one shared log whose messages wait to be conflated. Returns whether there was one that had more.
    bool read_conflated_logs(std::span<std::byte> buffer, FiguresLock& lock);
    /// Adds this poll's share of the items that select_items() has moved away.
    void add_conflated(protocol::Time now, std::size_t first);
    void advance_over_passed(protocol::Time now, std::size_t first);
    /// Whether a poll has one of those two to do.
    [[nodiscard]] bool has_selected() const { return !conflating_.empty() || !passing_.empty(); }
    /// Whether an offer has to wait for a later poll.
    [[nodiscard]] bool must_postpone(PeerIndex peer, const protocol::topics::Frame& offer, std::size_t first) const;

    // — closed topics: subscribing_ends.cpp —

    /// False for a frame that no publisher sends.
    bool on_end(PeerIndex peer, const protocol::topics::Frame& frame);
    void follow_ends();

    // — replicated topics: subscribing_replicas.cpp —

    /// From now on, ordinary topics of that name are refused, and a subscription to it expects a leader.
    void know_as_replicated(std::string_view name);
    void on_lead(PeerIndex peer, const protocol::topics::Frame& frame);
    [[nodiscard]] bool misses_leader(const Feed& feed) const {
        return feed.is_replicated && replicas_.at(feed.label).leader.has_told_of_none();
    }
    [[nodiscard]] bool has_leader(const Feed& feed) const { return replicas_.at(feed.label).leader.has_leader(); }
    /// Gets the `records` and `part` frames that are for no open feed, such as those of a private topic.
    std::function<bool(PeerIndex, const protocol::topics::Frame&)> on_other_data;

    // — positions: subscribing_positions.cpp —

    /// A position changes only when the application has had an item (R15).
    [[nodiscard]] std::vector<Position> positions(std::uint64_t id) const;
    /// Sets Interest::holds_until_stored. The messages that have been handled so far count as stored.
    void hold_until_stored(std::uint64_t id);
    /// Returns whether the position is further than the last one, so that there is progress to tell.
    bool mark_stored(std::uint64_t id, const Position& position);

    // — peers. Those that return a bool return false for a frame that no publisher sends —

    void on_new_stream(PeerIndex peer, bool has_restarted);
    void on_liveness(PeerIndex peer, bool is_up);
    /// Takes note of where that process of the peer has said that its topics end.
    void take_ends(PeerIndex peer, const dataplane::topics::Mailbox& mailbox, std::uint64_t incarnation);
    /// The peer's process has said farewell.
    void on_stopped(PeerIndex peer);
    bool on_offer(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);
    bool on_answer(PeerIndex peer, const protocol::topics::Frame& frame);
    void on_age(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);
    /// `records` and `part`, whose bytes last until release().
    bool on_data(PeerIndex peer, const protocol::topics::Frame& frame);
    /// `source`, `cast` and `uncast`.
    void on_channel_frame(PeerIndex peer, const protocol::topics::Frame& frame);
    /// on_data() for a frame that has come by a channel.
    bool on_cast_data(PeerIndex peer, const protocol::topics::Frame& frame);

    // — permissions: subscribing_permissions.cpp —

    /// The guard has new rules in place of `before`.
    void on_rules(const protocol::topics::Permissions& before);
    /// `has_rules`, `pattern_denied` and `withdrawn`.
    void on_permission(PeerIndex peer, const protocol::topics::Frame& frame);

    // — each poll —

    /// Whether read_shared() may find something.
    [[nodiscard]] bool has_shared_news();
    /// Copies from the logs in this process's memory to `buffer`, which lasts until release(). Takes `lock` only to
    /// change a feed's state.
    void read_shared(std::span<std::byte> buffer, FiguresLock& lock);
    /// Replaces those two calls if at most one log is shared and active, and it has nothing new but records. Otherwise
    /// it reads nothing, and returns false.
    [[nodiscard, gnu::always_inline]] bool try_read_shared(std::span<std::byte> buffer) {
        if (watched_.size() != 1) {
            return watched_.empty() && watches_.empty();
        }
        Feed& feed = *watched_.front();
        if (watches_.size() != 1 || watches_.front().news.has_news()) [[unlikely]] {
            return false;
        }
        return !needs_reading(feed) || feed.take_from_log(buffer, items_) != 0;
    }
    /// The application has had the first `count` of this item, and the items of its feed before it.
    void on_handled(protocol::Time now, const Item& item, std::size_t count);
    /// The same for all messages of a run.
    void on_run_handled(protocol::Time now, const Item& run) {
        advance(now, *by_label_[run.label], run.number + run.count - 1);
    }
    /// Whether release() has something to do.
    [[nodiscard]] bool needs_release() const { return needs_release_; }
    /// No item is left.
    void release() {
        if (needs_release_) [[unlikely]] {
            release_rest();
        }
    }
    [[nodiscard]] protocol::Time deadline() const { return deadline_; }
    /// The deadline, or at once if it needs_every_poll(). So other polls have only this one time to compare.
    [[nodiscard]] protocol::Time poll_deadline() const { return poll_deadline_; }
    void on_deadline(protocol::Time now);

private:
    struct Offer {
        std::pmr::string name;  ///< empty: none
        std::uint64_t epoch = 0;
        protocol::Time born = {};  ///< on our clock, and not before the truth
        bool is_journaled = false;
        std::uint64_t ends_at = 0;  ///< the number after its last, if it is closed
        bool is_replicated = false;
        std::uint64_t leader_epoch = 0;  ///< in which the peer leads the topic; 0: it does not
    };
    struct KeyChange {
        std::uint64_t set;
        KeyList keys;
        std::uint8_t flags = 0;  ///< of its frames
        std::uint64_t version = 0;
        std::size_t sent = 0;  ///< keys
    };
    /// The key sets that a publisher has on the present stream, and what it still lacks of them.
    struct Upload {
        explicit Upload(std::pmr::memory_resource* memory) : sets(memory), changes(memory), waiting(memory) {}

        std::pmr::set<std::uint64_t> sets;
        std::pmr::list<KeyChange> changes;
        std::pmr::vector<Feed*> waiting;  ///< to send their opens
    };
    /// A peer that has offered something.
    struct Source {
        explicit Source(std::pmr::memory_resource* memory) : offers(memory), feeds(memory), by_name(memory) {}

        std::pmr::vector<Offer> offers;                  ///< on the present stream, by topic
        std::pmr::vector<Feed*> feeds;                   ///< of the present process, by topic
        std::pmr::map<std::string_view, Feed*> by_name;  ///< the names are the feeds' own
        bool is_up = true;
        bool has_stopped = false;
        bool wants_patterns = false;  ///< on the present stream
    };
    /// What is known of the replicas of one feed.
    struct Replicas {
        explicit Replicas(std::pmr::memory_resource* memory) : offers(memory) {}

        std::pmr::set<std::pair<PeerIndex, protocol::topics::TopicId>> offers;  ///< an entry may be outdated
        std::uint64_t leader_epoch = 0;                                         ///< the latest that any has stated
        LeaderWatch leader;
    };
    /// An ActivityRing of a peer with shared logs.
    struct Watch {
        PeerIndex peer;
        dataplane::topics::ActivityReader news;
        std::shared_ptr<const void> keep;
    };

    [[nodiscard]] Feed* feed_of(PeerIndex peer, protocol::topics::TopicId topic) const;
    [[nodiscard]] std::optional<Position> position_of(const Feed& feed) const;
    /// For a feed that is being closed: other subscriptions that were given a position for it keep its last one.
    void update_given_positions(const Feed& feed);
    /// Sets Feed::reports_stored, if any matching subscription asks for that.
    void choose_progress(Feed& feed);
    /// Makes the feed if there is none. nullptr, after an event, if there are too many.
    [[nodiscard]] Feed* feed_named(PeerIndex peer, std::string_view name);
    [[nodiscard]] Feed* add_feed(PeerIndex peer, std::string_view name);
    void consider(PeerIndex peer, protocol::topics::TopicId topic);
    /// Answers the offer of `feed.peer` with that number.
    void accept(Feed& feed, protocol::topics::TopicId topic, std::uint64_t subscription);
    void begin(Feed& feed, const Offer& offer, std::uint64_t subscription);
    void open(Feed& feed);
    /// Returns false while the answer is pending.
    bool ask_neighbours(Feed& feed);
    void send_open(Feed& feed);
    /// These two return false if the budget has run out.
    bool continue_sharing(std::pmr::deque<Feed*>& waiting);
    bool continue_progress(protocol::Time now);
    /// Has on_deadline() look at all feeds by then.
    void look_by(protocol::Time time) {
        deadline_ = earlier(deadline_, time);
        poll_deadline_ = earlier(poll_deadline_, time);
        next_round_at_ = earlier(next_round_at_, time);
    }
    void look_soon() { deadline_ = poll_deadline_ = next_round_at_ = protocol::Time(); }
    void start(Feed& feed, const protocol::topics::Frame& frame);
    void share(Feed& feed, std::uint64_t snapshot_end);
    void close(Feed& feed);
    void end_log(Feed& feed);
    void unshare(Feed& feed);
    void leave_groups(Feed& feed);
    void watch(Feed& feed);
    [[nodiscard]] bool needs_reading(const Feed& feed) const {
        return !feed.cursor || feed.cursor->has_more() ||
               (!feed.cursor->log().is_active() && !feed.cursor->is_replaying()) || !sources_[feed.peer].is_up;
    }
    void read_activity(Watch& activity_ring);
    bool read(Feed& feed, std::span<std::byte>& buffer, std::size_t share, FiguresLock& lock);
    bool take(Feed& feed, const protocol::topics::Frame& frame);
    void advance(protocol::Time now, Feed& feed, std::uint64_t handled) {
        feed.known_next = 0;
        feed.handled.store(handled, std::memory_order_relaxed);
        if (!feed.owes_progress) [[unlikely]] {
            tell_or_owe_progress(now, feed);
        }
    }
    void tell_or_owe_progress(protocol::Time now, Feed& feed);
    void owe_progress(Feed& feed);
    bool tell_progress(protocol::Time now, Feed& feed);

    void select(std::uint64_t id, Interest& interest);
    void attach_selection(Feed& feed, std::uint64_t subscription);
    void drop_selection(std::uint64_t id);
    void start_selection(Feed& feed, const protocol::topics::Frame& start);
    [[nodiscard]] std::shared_ptr<std::pmr::vector<std::uint64_t>> make_key_list() const;
    const KeyList& all_keys_of(Selection& selection) const;
    void upload_change(const KeyChange& change);
    void continue_upload(PeerIndex peer, Upload& upload);
    /// Returns false if the open has to wait until the publisher has the key set.
    bool prepare_remote_filter(Feed& feed);
    void end_remote_filter(Feed& feed);
    void apply_additions(Feed& feed, std::uint64_t version, std::uint64_t first);
    void add_value_job(Feed& feed, const KeyList& keys, std::uint64_t before, std::uint64_t version);
    /// Removes the first job. `is_given_up`: its answer is not going to come.
    void end_value_job(Feed& feed, bool is_given_up);
    void begin_asking(Feed& feed);
    void ask_for_values(Feed& feed);
    bool take_value(Feed& feed, const protocol::topics::Frame& frame);

    [[nodiscard]] bool reports_values(const Feed& feed) const;
    /// The feed has had its `started` event.
    void start_values(Feed& feed, const protocol::topics::Frame& start);
    void add_values_due(Feed& feed, const ValuesDue& due);
    /// Notes what a `values_end` says about the keys that count from `before`.
    static void take_values_end(const Feed& feed, const protocol::topics::Frame& frame, std::uint64_t before,
                                ValuesDue& due);
    /// Adds the events that are due, and with `is_last` also those whose values cannot come any more.
    void tell_values(Feed& feed, bool is_last);

    void pass_over(Feed& feed, std::uint64_t number, std::uint8_t reason);
    void note_passed(Feed& feed, std::uint64_t filtered, std::uint64_t conflated);
    void select_from_run(protocol::Time now, Feed& feed, const Item& run);
    void keep(protocol::Time now, Feed& feed, Item item);
    static bool is_newest_taken(FeedSelection& own, std::uint64_t key, std::uint64_t number);
    void release_rest();

    /// Makes the feed if there is none. nullptr, after an event, if there are too many.
    [[nodiscard]] Feed* replicated_feed(std::string_view name);
    /// Whether the feed is of an ordinary topic that has the name of a replicated one.
    [[nodiscard]] bool is_namesake(const Feed& feed) const;
    void consider_replica(PeerIndex peer, protocol::topics::TopicId topic);
    /// Has a poll choose the replica that the feed reads from.
    void choose_soon(Feed& feed);
    void choose_all_soon();
    void leave_replica(Feed& feed);
    /// The peer's offer of the feed's topic, if that still holds.
    [[nodiscard]] const Offer* replica_offer(const Feed& feed, PeerIndex peer, protocol::topics::TopicId topic) const;
    void on_replica_ask(PeerIndex peer, protocol::topics::TopicId topic);
    /// Chooses replicas, watches leaders, and answers the replicas that are stopping.
    void serve_replicas(protocol::Time now);
    void watch_leader(protocol::Time now, const Feed& feed, Replicas& replicas);
    [[nodiscard]] bool is_about_to_open(const Feed& feed) const;
    /// Returns false if it has to wait for a later poll.
    bool choose_replica(Feed& feed);
    /// Whether the application has yet to get any of the feed's items from `first` on.
    [[nodiscard]] bool has_items_of(const Feed& feed, std::size_t first) const;

    void expect_end(Feed& feed, std::uint64_t end);
    void start_unanswered(Feed& feed, std::uint64_t published_from);
    void tell_end(Feed& feed);
    void forget_end(Feed& feed);
    void detach(Feed& feed);
    void defer_to(Feed& feed, std::uint64_t end);

    /// Tells the peers that have rules. An empty pattern: it has been cancelled.
    void announce(std::uint64_t subscription, std::string_view pattern);
    void deny_pattern(PeerIndex peer, std::uint64_t subscription);
    /// Returns whether this node's rules make it decline the offer of that topic.
    bool decline(Feed& feed, protocol::topics::TopicId topic, std::uint64_t subscription);
    void suspend(Feed& feed);
    void report_denied(Feed& feed, protocol::topics::Denial denial, std::uint64_t subscription, PeerIndex decider,
                       bool is_replicated = false);

    Outbox& outbox_;
    PermissionGuard& guard_;
    Neighbours& neighbours_;
    std::vector<Item>& items_;
    NameOf name_of_;
    std::map<std::uint64_t, std::pair<Interest, protocol::Time>> subscriptions_;  ///< with when each was made
    std::uint64_t last_id_ = 0;                                                   ///< of subscriptions and serials
    std::pmr::memory_resource* memory_;
    std::vector<Source> sources_;
    std::pmr::deque<Feed> feeds_{memory_};
    std::pmr::vector<Watch> watches_{memory_};
    std::pmr::vector<Feed*> watched_{memory_};  ///< their shared logs may have more
    /// They wait for the Neighbours, which are asked for the first Neighbours::kRequestsMax of each peer.
    std::pmr::map<PeerIndex, std::pmr::deque<Feed*>> sharing_{memory_};
    std::pmr::vector<Feed*> caught_up_{memory_};  ///< they have replayed, and may go back to their shared logs
    std::pmr::vector<Feed*> owing_{memory_};      ///< they have progress to tell
    std::size_t owing_seen_ = 0;                  ///< in this round, which may take several polls
    std::pmr::vector<Feed::Bytes> assembled_{memory_};
    protocol::Time deadline_ = protocol::Time::never();
    protocol::Time poll_deadline_ = protocol::Time::never();
    bool needs_release_ = false;
    protocol::Time next_round_at_ = protocol::Time::never();
    WorkBudget budget_;
    bool has_left_ = false;
    bool wants_epochs_ = false;
    std::pmr::vector<Feed*> by_label_{memory_};  ///< into `feeds_`, because indexing a deque is slow

    std::pmr::map<std::string_view, Feed*> replicated_{memory_};
    std::pmr::set<std::pmr::string, std::less<>> replicated_names_{memory_};  ///< also those that have no feed
    std::pmr::map<Label, Replicas> replicas_{memory_};
    /// The offers of replicas that are stopping, and wait for this node's answer.
    std::pmr::set<std::pair<PeerIndex, protocol::topics::TopicId>> asked_{memory_};
    std::pmr::set<Label> choosing_{memory_};

    std::map<std::uint64_t, Selection> selections_;  ///< by subscription
    std::pmr::map<PeerIndex, Upload> uploads_{memory_};
    std::pmr::vector<Feed*> asking_{memory_};      ///< see FeedSelection::is_asking
    std::pmr::vector<Feed*> passing_{memory_};     ///< see FeedSelection::has_passed
    std::pmr::vector<Feed*> conflating_{memory_};  ///< their Conflators have items
    std::pmr::vector<Feed*> ending_{memory_};      ///< see Feed::ends_at
    std::pmr::vector<Feed*> completing_{memory_};  ///< they owe a `values_complete` item
    std::pmr::vector<Item> unselected_{memory_};
    Feed::Bytes conflated_{memory_};  ///< the records that add_conflated() has added
    std::size_t share_ = 16;          ///< how many items it adds
    std::size_t handed_out_ = 0;      ///< how many it has added, if they are being timed
    protocol::Time handed_out_at_;
    ExactClock clock_;
    protocol::Time polled_at_;  ///< stands in for that clock if there is none
};

}  // namespace bowline::topics
