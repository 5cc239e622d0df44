#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/subscribe/bookmark.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// The positions of freed feeds, by the names of publisher and topic (R49). A few final ones are kept, for the
/// application to read. If there are too many of the others, the oldest is dropped. Its names are then marked, so that
/// its topic is not read twice.
class Bookmarks {
public:
    Bookmarks(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds) {}

    /// Keeps the feed's position, if it has one.
    void add(const Feed& feed);
    /// nullptr if there is none.
    [[nodiscard]] Bookmark* find(std::string_view publisher, std::string_view topic);
    /// Removes the one for a new feed's publisher and name.
    [[nodiscard]] std::optional<Bookmark> take(const Feed& feed);
    /// The peer's topic of that epoch, unless the application has been told of its end or of a denial. Then the name is
    /// empty.
    [[nodiscard]] std::pair<std::string_view, Bookmark*> find_unended(PeerIndex peer, std::uint64_t epoch);
    /// The application has stored that position.
    void mark_stored(const Position& position);
    /// Drops one if there are too many, and returns whether it has done so.
    bool drop_surplus(Time now);
    /// Nothing, unless the subscription's position for that feed may have been dropped. That was no later than this.
    [[nodiscard]] std::optional<Time> dropped_at(const Feed& feed, std::uint64_t subscription) const;
    [[nodiscard]] bool may_have_dropped(std::string_view publisher, std::string_view topic,
                                        std::uint64_t subscription) const;
    /// Whether the subscription has had the end of that epoch, and its position was among the last to be dropped.
    [[nodiscard]] bool has_dropped_final(std::uint64_t epoch, std::uint64_t subscription) const;

    /// Calls `visit(publisher, topic, position)` for each.
    template <typename Visit>
    void for_each(Visit&& visit) const {
        for (const auto& [key, entry] : all_) {
            visit(node_.names.text(key.first), node_.names.text(key.second), entry.bookmark.position());
        }
    }
    /// Calls `visit(topic)` for each of that publisher.
    template <typename Visit>
    void for_each_of(std::string_view publisher, Visit&& visit) const {
        const NameId name = node_.names.find(publisher);
        for (auto next = all_.lower_bound({name, 0}); next != all_.end() && next->first.first == name; ++next) {
            visit(node_.names.text(next->first.second));
        }
    }
    /// Passes those of a cancelled subscription to `heir_of(topic)`, or removes them if that is 0.
    void on_cancel(std::uint64_t subscription, const std::function<std::uint64_t(std::string_view)>& heir_of);

private:
    static constexpr std::size_t kDroppedFinalMax = 4096;  ///< as many as a publisher remembers closed topics

    using Key = std::pair<NameId, NameId>;  ///< publisher and topic
    struct Entry {
        Bookmark bookmark;
        std::pmr::list<Key>::iterator place;
    };
    using Entries = std::pmr::map<Key, Entry>;

    Bookmark remove(Entries::iterator entry);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Entries all_{node_.memory};
    std::pmr::list<Key> final_{node_.memory};  ///< oldest first, like the next
    std::pmr::list<Key> resumable_{node_.memory};
    /// Epoch and subscription, oldest first.
    std::pmr::deque<std::pair<std::uint64_t, std::uint64_t>> dropped_final_{node_.memory};
    Time dropped_at_;
    std::uint64_t dropped_before_ = 0;  ///< no subscription with this id or a higher one has lost a position
};

}  // namespace bowline::topics
