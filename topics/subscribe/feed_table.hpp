#pragma once

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/subscribe/feed.hpp"

namespace bowline::topics {

/// The topic of the same name that the publisher has closed before an offer. See PredecessorFrame.
struct Predecessor {
    std::uint64_t epoch = 0;
    std::uint64_t first = 1;
    std::uint64_t end = 1;
    Time opened_at = {};  ///< on our clock, like the next
    Time closed_at = {};
    bool is_unheard = false;  ///< no stream may have told of it
};

/// A topic that a peer has offered.
struct Offer {
    std::pmr::string name;  ///< empty: none
    std::uint64_t epoch = 0;
    Time born = {};  ///< on our clock, and not before the truth
    bool is_journaled = false;
    std::uint64_t ends_at = 0;  ///< the number after its last, if it is closed
    bool has_failed = false;    ///< with `ends_at`; see kEndFailed
    bool is_replicated = false;
    std::uint64_t leader_epoch = 0;  ///< in which the peer leads the topic; 0: it does not
    bool is_served = false;          ///< see OfferFrame, like the next
    bool is_unended = false;
    std::optional<Predecessor> predecessor = {};
};

/// A peer that has offered something.
struct Source {
    explicit Source(std::pmr::memory_resource* memory) : offers(memory), feeds(memory), by_name(memory) {}

    /// That reads its topic with that number, or nullptr.
    [[nodiscard]] Feed* feed_of(TopicId topic) const { return topic < feeds.size() ? feeds[topic] : nullptr; }
    [[nodiscard]] Feed* named(std::string_view name) const {
        const auto found = by_name.find(name);
        return found != by_name.end() ? found->second : nullptr;
    }

    std::pmr::vector<Offer> offers;                  ///< on the present stream, by topic
    std::pmr::vector<Feed*> feeds;                   ///< of the present process, by topic
    std::pmr::map<std::string_view, Feed*> by_name;  ///< the names are the feeds' own
    bool is_up = true;
    bool has_stopped = false;
    bool wants_patterns = false;                                    ///< on the present stream
    std::optional<protocol::topics::PredecessorFrame> predecessor;  ///< for its next offer
    /// Until the first round of a stream has its clock: this node may not have heard of the topics closed since.
    Time unheard_since = Time::never();
    /// By topic: the present process may still take this node for a subscriber, although the feed has been freed.
    std::bitset<protocol::topics::kTopicsMax> owes_close;
};

/// Whether `list` has exactly the feeds for which `is_marked` holds, each once.
template <typename IsMarked>
[[nodiscard]] bool lists_exactly(std::span<Feed* const> list, const std::pmr::deque<Feed>& feeds, IsMarked is_marked) {
    return std::ranges::all_of(
        feeds, [&](const Feed& feed) { return std::ranges::count(list, &feed) == (is_marked(feed) ? 1 : 0); });
}

/// What each peer offers, and the feeds. The label of a feed that has been freed goes to a later one (R49).
class FeedTable {
public:
    static constexpr std::size_t kFeedsMax = 65'536;

    /// Tests and the simulator lower these.
    struct Limits {
        std::size_t feeds = kFeedsMax;
        std::size_t idle_feeds = 1024;       ///< that are kept although they could be freed
        std::size_t final_positions = 1024;  ///< see Bookmarks, like the next
        std::size_t positions = 65'536;
    };

    explicit FeedTable(TopicContext& node);

    /// By label, including the free ones.
    [[nodiscard]] std::pmr::deque<Feed>& all() { return all_; }
    [[nodiscard]] const std::pmr::deque<Feed>& all() const { return all_; }
    [[nodiscard]] Feed& at(Label label) const { return *by_label_[label]; }
    [[nodiscard]] Source& source(PeerIndex peer) { return sources_[peer]; }
    [[nodiscard]] const Source& source(PeerIndex peer) const { return sources_[peer]; }
    [[nodiscard]] Feed* feed_of(PeerIndex peer, TopicId topic) const { return sources_[peer].feed_of(topic); }
    /// These two make the feed if there is none. nullptr if it is_full().
    [[nodiscard]] Feed* feed_named(PeerIndex peer, std::string_view name);
    [[nodiscard]] Feed* replicated_feed(std::string_view name);
    /// nullptr if there is none.
    [[nodiscard]] Feed* find_replicated(std::string_view name) const;
    /// Whether the application has yet to get any of the feed's items from that index on.
    [[nodiscard]] bool has_items_of(const Feed& feed, std::size_t from) const;

    [[nodiscard]] std::size_t size() const { return all_.size() - free_.size(); }
    [[nodiscard]] std::size_t replicated_count() const { return replicated_.size(); }
    [[nodiscard]] bool is_full() const { return size() >= limits.feeds; }
    /// Tells the application and the log that there is no feed for that topic.
    void report_full(PeerIndex peer, std::string_view name);

    /// The feed has been closed, and may never be needed again.
    void note_idle(const Feed& feed);
    /// Whether some of those are to be freed.
    [[nodiscard]] bool has_idle_surplus() const {
        return idle_.size() > (size() + limits.idle_feeds < limits.feeds ? limits.idle_feeds : 0);
    }
    /// It may have been opened or freed since.
    [[nodiscard]] Feed& oldest_idle() const { return at(idle_.front()); }
    void pop_idle() {
        is_idle_[idle_.front()] = false;
        idle_.pop_front();
    }
    /// No item and no other part refers to it.
    void free(Feed& feed);

    /// Has Subscribing::on_deadline() look at all feeds by then.
    void look_by(Time time) { node_.agenda.advance(Task::feeds, time); }
    void look_soon() { look_by(Time()); }
    /// Has a poll choose the replica that the feed reads from.
    void choose_soon(const Feed& feed);
    void choose_all_soon();
    [[nodiscard]] bool is_to_choose(const Feed& feed) const { return choosing_.contains(feed.label); }
    [[nodiscard]] bool has_choices() const { return !choosing_.empty(); }
    void on_chosen(const Feed& feed) { choosing_.erase(feed.label); }
    void check_invariants() const;

    Limits limits;
    bool keeps_replicated = false;  ///< the node runs a service, which follows its input without a subscription
    WorkBudget budget;              ///< for the rounds that look_by() asks for

private:
    [[nodiscard]] Feed* add_feed(PeerIndex peer, std::string_view name, bool is_replicated);

    TopicContext& node_;
    std::vector<Source> sources_;
    std::pmr::deque<Feed> all_{node_.memory};
    std::pmr::vector<Feed*> by_label_{node_.memory};  ///< into `all_`, because indexing a deque is slow
    std::pmr::map<std::string_view, Feed*> replicated_{node_.memory};
    std::pmr::set<Label> choosing_{node_.memory};
    std::pmr::deque<Label> free_{node_.memory};
    std::pmr::deque<Label> idle_{node_.memory};
    std::pmr::vector<bool> is_idle_ = std::pmr::vector<bool>(node_.memory);  ///< by label: it is in that queue
};

}  // namespace bowline::topics
