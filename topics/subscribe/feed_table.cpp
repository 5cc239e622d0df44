#include "topics/subscribe/feed_table.hpp"

#include "protocol/check.hpp"

namespace bowline::topics {

FeedTable::FeedTable(TopicContext& node) : node_(node) {
    sources_.reserve(node.self() + 1U);
    while (sources_.size() <= node.self()) {
        sources_.emplace_back(node.memory);
    }
}

Feed* FeedTable::feed_named(PeerIndex peer, std::string_view name) {
    Source& source = sources_[peer];
    if (Feed* const known = source.named(name)) {
        return known;
    }
    Feed* const made = add_feed(peer, name);
    return made != nullptr ? source.by_name.emplace(made->name, made).first->second : nullptr;
}

Feed* FeedTable::replicated_feed(std::string_view name) {
    if (Feed* const known = find_replicated(name)) {
        return known;
    }
    Feed* const made = add_feed(node_.self(), name);
    if (made != nullptr) {
        made->is_replicated = true;
        replicated_.emplace(made->name, made);
    }
    return made;
}

Feed* FeedTable::find_replicated(std::string_view name) const {
    const auto found = replicated_.find(name);
    return found != replicated_.end() ? found->second : nullptr;
}

Feed* FeedTable::add_feed(PeerIndex peer, std::string_view name) {
    if (all_.size() == kFeedsMax) {
        node_.items.push_back({.peer = peer, .kind = Item::Kind::refused});
        return nullptr;
    }
    by_label_.resize(all_.size() + 2);
    Feed& made = all_.emplace_back(static_cast<Label>(all_.size() + 1), peer, name, node_.memory);
    return by_label_[made.label] = &made;
}

bool FeedTable::has_items_of(const Feed& feed, std::size_t from) const {
    return (feed.selection != nullptr &&
            (feed.selection->has_passed || (feed.selection->conflator && !feed.selection->conflator->empty()))) ||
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
    }
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        for (const Feed* const feed : sources_[peer].feeds) {
            BOWLINE_CHECK(feed == nullptr || (feed->peer == peer && feed_of(peer, feed->topic) == feed));
        }
    }
    BOWLINE_CHECK(std::ranges::all_of(choosing_, [this](Label label) { return at(label).is_replicated; }));
}

}  // namespace bowline::topics
