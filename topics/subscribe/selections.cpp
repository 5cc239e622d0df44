#include "topics/subscribe/selections.hpp"

#include <algorithm>
#include <iterator>
#include <memory_resource>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::topics {

void Selections::add(std::uint64_t id, Interest& interest) {
    Selection& selection = all_.try_emplace(id, id, node_.memory).first->second;
    selection.wants_initial_values = interest.wants_initial_values;
    selection.conflate_after = interest.conflate_after;
    if (interest.keys) {
        selection.keys.emplace(node_.memory).reserve(interest.keys->size());
        std::ranges::for_each(*std::exchange(interest.keys, std::vector<std::uint64_t>()),
                              [&selection](std::uint64_t key) { selection.keys->insert(key); });
        key_count_ += selection.keys->size();
    }
}

void Selections::attach(Feed& feed, std::uint64_t subscription) {
    const auto found = all_.find(subscription);
    if (found != all_.end() && feed.selection() == nullptr) {
        Selection& selection = found->second;
        feed.attach_selection(std::allocate_shared<FeedSelection>(std::pmr::polymorphic_allocator<>(node_.memory),
                                                                  selection, node_.memory));
        if (selection.conflate_after != Duration()) {
            feed.selection()->conflator.emplace(selection.conflate_after, node_.memory);
        }
        selection.feeds.push_back(&feed);
    }
}

void Selections::detach(std::uint64_t id) {
    for (Feed* const feed : all_.at(id).feeds) {
        feed->detach_selection();
    }
}

const Selection* Selections::find(std::uint64_t id) const {
    const auto found = all_.find(id);
    return found != all_.end() ? &found->second : nullptr;
}

void Selections::erase(std::uint64_t id) {
    const Selection* const selection = find(id);
    key_count_ -= selection != nullptr && selection->keys ? selection->keys->size() : 0;
    all_.erase(id);
}

std::shared_ptr<std::pmr::vector<std::uint64_t>> Selections::make_key_list() const {
    return std::allocate_shared<std::pmr::vector<std::uint64_t>>(std::pmr::polymorphic_allocator<>(node_.memory));
}

const KeyList& Selections::all_keys_of(Selection& selection) const {
    if (selection.all_keys == nullptr) {
        const auto keys = make_key_list();
        selection.keys->append_to(*keys);
        selection.all_keys = keys;
    }
    return selection.all_keys;
}

KeyList Selections::add_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    Selection& selection = all_.at(id);
    auto added = make_key_list();
    added->reserve(keys.size());
    selection.keys->reserve(keys.size());
    std::ranges::copy_if(keys, std::back_inserter(*added),
                         [&](std::uint64_t key) { return selection.keys->insert(key); });
    selection.all_keys = nullptr;
    ++selection.version;
    key_count_ += added->size();
    return added;
}

KeyList Selections::remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys) {
    Selection& selection = all_.at(id);
    auto removed = make_key_list();
    removed->reserve(keys.size());
    std::ranges::copy_if(keys, std::back_inserter(*removed),
                         [&](std::uint64_t key) { return selection.keys->erase(key); });
    if (!removed->empty()) {
        selection.all_keys = nullptr;
    }
    key_count_ -= removed->size();
    return removed;
}

void Selections::check_invariants() const {
    for (const auto& [id, selection] : all_) {
        BOWLINE_CHECK(selection.all_keys == nullptr || selection.all_keys->size() == selection.keys->size());
        for (const Feed* const feed : selection.feeds) {
            BOWLINE_CHECK(feed->selection() != nullptr && &feed->selection()->shared == &selection);
        }
    }
}

}  // namespace bowline::topics
