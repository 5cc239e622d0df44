#include "topics/subscribe/bookmarks.hpp"

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "protocol/mutant.hpp"

namespace bowline::topics {

void Bookmarks::add(const Feed& feed) {
    if (feed.subscription() == 0 || (!feed.position.is_pinned() && !feed.has_started()) ||
        protocol::mutated("r49_position_freed")) {
        return;
    }
    Bookmark made(feed, node_.memory);
    const Key key(node_.names.add(node_.name_of(feed.publisher)), feed.name_id);
    if (const auto earlier_one = all_.find(key); earlier_one != all_.end()) {
        remove(earlier_one);
    }
    std::pmr::list<Key>& queue = made.is_final() ? final_ : resumable_;
    std::pmr::list<Key> place({key}, node_.memory);
    all_.emplace(key, Entry{std::move(made), place.begin()});
    queue.splice(queue.end(), place);
}

Bookmark Bookmarks::remove(Entries::iterator entry) {
    (entry->second.bookmark.is_final() ? final_ : resumable_).erase(entry->second.place);
    return std::move(all_.extract(entry).mapped().bookmark);
}

std::optional<Bookmark> Bookmarks::take(const Feed& feed) {
    const auto found = all_.empty() || feed.is_replicated
                           ? all_.end()
                           : all_.find({node_.names.find(node_.name_of(feed.publisher)), feed.name_id});
    return found != all_.end() ? std::optional(remove(found)) : std::nullopt;
}

std::pair<std::string_view, Bookmark*> Bookmarks::find_unended(PeerIndex peer, std::uint64_t epoch) {
    const NameId publisher = node_.names.find(node_.name_of(peer));
    for (auto it = all_.lower_bound({publisher, 0}); it != all_.end() && it->first.first == publisher; ++it) {
        if (Bookmark& found = it->second.bookmark;
            found.stage() != Bookmark::Stage::ended && !found.is_denied() && found.position().epoch() == epoch) {
            return {node_.names.text(it->first.second), &found};
        }
    }
    return {};
}

Bookmark* Bookmarks::find(std::string_view publisher, std::string_view topic) {
    const auto found = all_.empty() ? all_.end() : all_.find({node_.names.find(publisher), node_.names.find(topic)});
    return found != all_.end() ? &found->second.bookmark : nullptr;
}

void Bookmarks::mark_stored(const Position& position) {
    if (Bookmark* const found = find(position.publisher, position.topic);
        found != nullptr && !protocol::mutated("r49_stored_freed")) {
        found->on_stored(position.epoch, position.next);
    }
}

bool Bookmarks::drop_surplus(Time now) {
    const bool is_final = final_.size() > feeds_.limits.final_positions;
    if (!is_final && resumable_.size() <= feeds_.limits.positions) {
        return false;
    }
    const Key key = (is_final ? final_ : resumable_).front();
    const std::string_view publisher = node_.names.text(key.first);
    const std::string_view topic = node_.names.text(key.second);
    const Bookmark dropped = remove(all_.find(key));
    subscriptions_.erase_given(publisher, topic);
    if (is_final && dropped.stage() == Bookmark::Stage::ended) {
        if (dropped_final_.size() == kDroppedFinalMax) {
            dropped_final_.pop_front();
        }
        dropped_final_.emplace_back(dropped.position().epoch(), dropped.position().subscription());
    } else if (!is_final) {
        node_.names.mark(key.first, NameTable::Mark::lost_position);
        node_.names.mark(key.second, NameTable::Mark::lost_position);
        dropped_at_ = node_.clock.now(now);
        dropped_before_ = subscriptions_.next_serial();
        node_.warn(
            fmt::format("topic '{}' of '{}': this node forgets that it has read up to message {}, because it keeps {} "
                        "positions of topics that are gone; if the topic returns, reading begins with a gap",
                        topic, publisher, dropped.position().next() - 1, feeds_.limits.positions));
    }
    return true;
}

bool Bookmarks::may_have_dropped(std::string_view publisher, std::string_view topic, std::uint64_t subscription) const {
    return subscription < dropped_before_ && node_.names.has_mark(topic, NameTable::Mark::lost_position) &&
           node_.names.has_mark(publisher, NameTable::Mark::lost_position);
}

bool Bookmarks::has_dropped_final(std::uint64_t epoch, std::uint64_t subscription) const {
    return std::ranges::find(dropped_final_, std::pair(epoch, subscription)) != dropped_final_.end();
}

std::optional<Time> Bookmarks::dropped_at(const Feed& feed, std::uint64_t subscription) const {
    return !feed.is_replicated && may_have_dropped(node_.name_of(feed.publisher), feed.name, subscription)
               ? std::optional(dropped_at_)
               : std::nullopt;
}

void Bookmarks::on_cancel(std::uint64_t subscription, const std::function<std::uint64_t(std::string_view)>& heir_of) {
    for (auto next = all_.begin(); next != all_.end();) {
        const auto entry = next++;
        const FeedPosition& it = entry->second.bookmark.position();
        if (it.subscription() != subscription) {
            continue;
        }
        const std::string_view topic = node_.names.text(entry->first.second);
        entry->second.bookmark.pass_to(heir_of(topic));
        if (it.subscription() == 0) {
            subscriptions_.replace_given(
                {std::string(node_.names.text(entry->first.first)), std::string(topic), it.epoch(), it.next()});
            remove(entry);
        }
    }
}

}  // namespace bowline::topics
