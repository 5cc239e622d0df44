#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory_resource>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed.hpp"

namespace bowline::topics {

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
    bool wants_patterns = false;  ///< on the present stream
};

/// Whether `list` has exactly the feeds for which `is_marked` holds, each once.
template <typename IsMarked>
[[nodiscard]] bool lists_exactly(std::span<Feed* const> list, const std::pmr::deque<Feed>& feeds, IsMarked is_marked) {
    return std::ranges::all_of(
        feeds, [&](const Feed& feed) { return std::ranges::count(list, &feed) == (is_marked(feed) ? 1 : 0); });
}

/// What each peer offers, and every feed that the node has had. A feed is never removed, because the application has
/// its label.
class FeedTable {
public:
    static constexpr std::size_t kFeedsMax = 65'536;

    explicit FeedTable(TopicContext& node);

    [[nodiscard]] std::pmr::deque<Feed>& all() { return all_; }
    [[nodiscard]] const std::pmr::deque<Feed>& all() const { return all_; }
    [[nodiscard]] Feed& at(Label label) const { return *by_label_[label]; }
    [[nodiscard]] Source& source(PeerIndex peer) { return sources_[peer]; }
    [[nodiscard]] const Source& source(PeerIndex peer) const { return sources_[peer]; }
    [[nodiscard]] Feed* feed_of(PeerIndex peer, TopicId topic) const { return sources_[peer].feed_of(topic); }
    /// Those that count towards kFeedsMax. Other threads need the figures' lock.
    [[nodiscard]] std::size_t feeds_taken() const { return all_.size(); }
    /// These two make the feed if there is none. nullptr, after an event, if there are too many.
    [[nodiscard]] Feed* feed_named(PeerIndex peer, std::string_view name);
    [[nodiscard]] Feed* replicated_feed(std::string_view name);
    /// nullptr if there is none.
    [[nodiscard]] Feed* find_replicated(std::string_view name) const;
    /// Whether the application has yet to get any of the feed's items from that index on.
    [[nodiscard]] bool has_items_of(const Feed& feed, std::size_t from) const;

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

private:
    [[nodiscard]] Feed* add_feed(PeerIndex peer, std::string_view name);

    TopicContext& node_;
    std::vector<Source> sources_;
    std::pmr::deque<Feed> all_{node_.memory};
    std::pmr::vector<Feed*> by_label_{node_.memory};  ///< into `all_`, because indexing a deque is slow
    std::pmr::map<std::string_view, Feed*> replicated_{node_.memory};
    std::pmr::set<Label> choosing_{node_.memory};
};

}  // namespace bowline::topics
