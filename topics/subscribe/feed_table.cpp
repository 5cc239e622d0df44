#include "topics/subscribe/feed_table.hpp"

#include <memory>

#include <fmt/core.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

FeedTable::FeedTable(TopicContext& node) : node_(node) {
    sources_.reserve(node.self() + 1U);
    while (sources_.size() <= node.self()) {
        sources_.emplace_back(node.memory);
    }
}

Feed* FeedTable::feed_named(PeerIndex peer, std::string_view name) {
    Source& source = sources_[peer];
    const auto place = source.by_name.lower_bound(name);
    if (place != source.by_name.end() && place->first == name) {
        return place->second;
    }
    Feed* const made = add_feed(peer, name, false);
    return made != nullptr ? source.by_name.emplace_hint(place, made->name, made)->second : nullptr;
}

Feed* FeedTable::replicated_feed(std::string_view name) {
    if (Feed* const known = find_replicated(name)) {
        return known;
    }
    Feed* const made = add_feed(node_.self(), name, true);
    if (made != nullptr) {
        replicated_.emplace(made->name, made);
    }
    return made;
}

Feed* FeedTable::find_replicated(std::string_view name) const {
    const auto found = replicated_.find(name);
    return found != replicated_.end() ? found->second : nullptr;
}

Feed* FeedTable::add_feed(PeerIndex peer, std::string_view name, bool is_replicated) {
    if (is_full()) {
        return nullptr;
    }
    const NameId id = node_.names.add(name);
    if (has_idle_surplus()) {
        look_soon();
    }
    if (!free_.empty()) {
        const Label label = free_.back();
        free_.pop_back();
        std::destroy_at(&at(label));
        return std::construct_at(by_label_[label], label, peer, node_.names.text(id), node_.memory, id, is_replicated);
    }
    by_label_.resize(all_.size() + 2);
    is_idle_.resize(by_label_.size());
    Feed& made = all_.emplace_back(static_cast<Label>(all_.size() + 1), peer, node_.names.text(id), node_.memory, id,
                                   is_replicated);
    return by_label_[made.label] = &made;
}

[[gnu::cold]] void FeedTable::report_full(PeerIndex peer, std::string_view name) {
    node_.items.push_back({.number = limits.feeds,
                           .second = 1,
                           .size = node_.names.add(name),
                           .peer = peer,
                           .kind = Item::Kind::refused});
    node_.warn(
        fmt::format("topic '{}' of '{}' is not read, because this node reads {} topics, which is the limit; cancel a "
                    "subscription, or use narrower patterns",
                    name, node_.name_of(peer), limits.feeds));
}

void FeedTable::note_idle(const Feed& feed) {
    if ((!feed.is_replicated || feed.subscription() == 0) && !is_idle_[feed.label]) {
        idle_.push_back(feed.label);
        is_idle_[feed.label] = true;
        look_by(has_idle_surplus() ? Time() : Time::never());
    }
}

void FeedTable::free(Feed& feed) {
    const Label label = free_.emplace_back(feed.label);
    Source& its = sources_[feed.peer()];
    (feed.is_replicated ? replicated_ : its.by_name).erase(feed.name);
    choosing_.erase(label);
    if (its.feed_of(feed.topic()) == &feed) {
        its.feeds[feed.topic()] = nullptr;
        its.owes_close[feed.topic()] = !protocol::mutated("r49_close_forgotten");
        // Nobody would answer an open, and the position that a new feed needs may have been dropped by then.
        if (its.has_stopped && feed.topic() < its.offers.size() && its.offers[feed.topic()].name == feed.name &&
            !protocol::mutated("r49_offer_outlives_feed")) {
            its.offers[feed.topic()].name.clear();
        }
    }
    std::destroy_at(&feed);
    std::construct_at(by_label_[label], label, node_.self(), std::string_view(), node_.memory);
}

bool FeedTable::has_items_of(const Feed& feed, std::size_t from) const {
    return (feed.selection() != nullptr &&
            (feed.selection()->has_passed || (feed.selection()->conflator && !feed.selection()->conflator->empty()))) ||
           std::ranges::any_of(std::span(node_.items).subspan(from),
                               [&feed](const Item& item) { return item.label == feed.label; });
}

void FeedTable::choose_soon(const Feed& feed) {
    choosing_.insert(feed.label);
    look_soon();
}

void FeedTable::choose_all_soon() {
    for (const auto& [name, feed] : replicated_) {
        choose_soon(*feed);
    }
}

void FeedTable::check_invariants() const {
    for (const Feed& feed : all_) {
        BOWLINE_CHECK(&at(feed.label) == &feed);
        feed.check_invariants();
        BOWLINE_CHECK(!feed.is_free() || feed.subscription() == 0);
    }
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        for (const Feed* const feed : sources_[peer].feeds) {
            BOWLINE_CHECK(feed == nullptr || (feed->peer() == peer && feed_of(peer, feed->topic()) == feed));
        }
    }
    BOWLINE_CHECK(std::ranges::all_of(choosing_, [this](Label label) { return at(label).is_replicated; }));
}

}  // namespace bowline::topics
