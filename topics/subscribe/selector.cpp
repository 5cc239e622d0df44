#include "topics/subscribe/selector.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <span>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// A poll hands out so few of the messages that wait in Conflators that its handlers take about this long. Otherwise
/// a slow handler would keep the node from reading, and the backlog would grow where nothing conflates it.
constexpr Duration kHandlersTime = Duration::ms(1);
constexpr std::size_t kHandedOutMin = 16;
constexpr std::size_t kHandedOutMax = 256;
/// If a Conflator is full. Nothing is read while items wait, so its publisher is then slowed down or runs ahead.
constexpr std::size_t kOverflowBytes = std::size_t{1} << 20U;

}  // namespace

/// The numbers before `number` have been left out, which is a gap unless the subscription has asked for it.
[[gnu::noinline]] void Selector::pass_over(Feed& feed, std::uint64_t number, std::uint8_t reason) {
    if (feed.selection() == nullptr || number >= protocol::topics::kNumberLimit) {
        return;
    }
    const FeedSelection& own = *feed.selection();
    const bool is_filtered = reason == protocol::topics::kPassedFiltered && own.shared.keys;
    const bool is_conflated = reason == protocol::topics::kPassedSuperseded && own.conflator;
    if (const std::uint64_t end = is_filtered || is_conflated ? number : std::min(number, own.joined_at);
        end > feed.next()) {
        if (is_conflated) {
            feed.doubt_values();
        }
        note_passed(feed, is_filtered ? end - feed.next() : 0, is_filtered ? 0 : end - feed.next());
        feed.continue_at(end);
    }
}

void Selector::note_passed(Feed& feed, std::uint64_t filtered, std::uint64_t conflated) {
    feed.selection()->shared.filtered += filtered;
    feed.selection()->shared.conflated += conflated;
    feed.count_left_out(filtered, conflated);
    if (!std::exchange(feed.selection()->has_passed, true)) {
        passing_.push_back(&feed);
    }
}

void Selector::keep(Time now, Feed& feed, Item item) {
    item.is_selected = true;
    if (std::optional<Conflator>& conflator = feed.selection()->conflator; !conflator) {
        node_.items.push_back(item);
    } else {
        if (conflator->empty() && std::ranges::find(conflating_, &feed) == conflating_.end()) {
            conflating_.push_back(&feed);
        }
        conflator->push(now, item);
    }
}

/// An initial value that a later message of its key has overtaken is of no use, and one that was delivered is a repeat.
/// A delivered one is owed again if its key has since been added again. `added_in` is the key set's version then.
bool Selector::is_newest_taken(FeedSelection& own, std::uint64_t key, std::uint64_t number, std::uint64_t added_in) {
    FeedSelection::Taken& newest = own.newest_taken[key];
    const bool is_added_again = added_in > newest.version && !protocol::mutated("r30_added_again_no_value");
    if (number > newest.number || (number == newest.number && is_added_again)) {
        newest = {.number = number, .version = own.shared.version};
        return true;
    }
    return protocol::mutated("r30_stale_initial_value");
}

[[gnu::flatten]] void Selector::select_from_run(Time now, Feed& feed, const Item& run) {
    FeedSelection& own = *feed.selection();
    std::optional<dataplane::topics::KeySet::Reader> keys;
    if (own.shared.keys && !protocol::mutated("r30_subscriber_trusts")) {
        keys.emplace(*own.shared.keys);
    }
    const bool awaits_values = own.is_asking;
    std::uint64_t filtered = 0;
    Item piece = run;
    piece.size = piece.count = 0;
    const std::byte* record = run.bytes;
    for (std::uint64_t number = run.number; number != run.number + run.count; ++number) {
        const auto size = static_cast<std::uint32_t>(protocol::topics::word_of(record).size());
        const std::optional<std::uint64_t> key = protocol::topics::key_of(record);
        const bool is_wanted = !key || !keys || keys->contains(*key);
        if (piece.count != 0 && (!is_wanted || own.conflator)) {
            keep(now, feed, piece);
            piece.size = piece.count = 0;
        }
        if (is_wanted) {
            if (piece.count++ == 0) {
                piece.bytes = record;
                piece.number = number;
            }
            piece.size += size;
            if (awaits_values && key) [[unlikely]] {
                is_newest_taken(own, *key, number, 0);
            }
        }
        filtered += is_wanted ? 0 : 1;
        record += size;
    }
    if (piece.count != 0) {
        keep(now, feed, piece);
    }
    if (filtered != 0) {
        note_passed(feed, filtered, 0);
    }
}

inline bool Selector::is_new(const Item& item) const {
    return !item.is_selected && item.label != 0 && item.label < kOwnLabel &&
           feeds_.at(item.label).selection() != nullptr;
}

/// That is the usual case, since the publisher filters too.
inline bool Selector::stays_whole(const Item& item) const {
    const FeedSelection& own = *feeds_.at(item.label).selection();
    if (!item.is_message() || own.conflator || own.is_asking || !own.shared.keys) {
        return false;
    }
    const dataplane::topics::KeySet::Reader keys(*own.shared.keys);
    for (const std::byte* record = item.bytes; record != item.bytes + item.size;
         record += protocol::topics::word_of(record).size()) {
        if (const std::optional<std::uint64_t> key = protocol::topics::key_of(record); key && !keys.contains(*key)) {
            return false;
        }
    }
    return true;
}

[[gnu::flatten]] void Selector::select_items(Time now) {
    for (auto it = node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item); it != node_.items.end(); ++it) {
        if (is_new(*it)) {
            if (!stays_whole(*it)) {
                return rebuild_from(now, it);
            }
            it->is_selected = true;
        }
    }
}

[[gnu::noinline]] void Selector::rebuild_from(Time now, std::vector<Item>::iterator begin) {
    unselected_.assign(begin, node_.items.end());
    node_.items.erase(begin, node_.items.end());
    for (Item& item : unselected_) {
        if (!is_new(item)) {
            node_.items.push_back(item);
            continue;
        }
        Feed& feed = feeds_.at(item.label);
        if (item.is_message()) {
            select_from_run(now, feed, item);
        } else if (const std::uint64_t key = item.has_records() ? protocol::topics::key_of(item.bytes).value_or(0) : 0;
                   !item.has_records() ||
                   (feed.selection()->shared.keys->contains(key) &&
                    is_newest_taken(*feed.selection(), key, item.number, std::exchange(item.second, 0)))) {
            keep(now, feed, item);
        }
    }
}

bool Selector::wants_all_read() const {
    return !conflating_.empty() &&
           std::ranges::none_of(conflating_, [](const Feed* feed) { return feed->selection()->conflator->is_full(); });
}

Feed* Selector::next_conflated_log() {
    for (Feed*& feed : conflating_) {
        if (feed->log.has_cursor() && feed->log.cursor().has_more()) {
            std::swap(feed, conflating_.back());
            return conflating_.back();
        }
    }
    return nullptr;
}

/// The copies lie in one buffer, so the previous ones must have been handed out.
bool Selector::add_conflated(Time now) {
    const auto is_copy = [](const Item& item) { return item.has_records() && item.second != 0; };
    if (conflating_.empty() ||
        std::any_of(node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item), node_.items.end(), is_copy)) {
        return false;
    }
    const std::size_t begin = node_.items.size();
    conflated_.clear();
    std::size_t served = 0;
    for (; served != conflating_.size() && node_.items.size() - begin < share_; ++served) {
        Feed& feed = *conflating_[served];
        Conflator& conflator = *feed.selection()->conflator;
        const std::size_t end = node_.items.size() + std::max<std::size_t>(share_ / conflating_.size(), 1);
        const std::size_t overflow_end = conflator.is_full() ? conflated_.size() + kOverflowBytes : 0;
        while (!conflator.empty() && (node_.items.size() < end || conflated_.size() < overflow_end)) {
            if (const std::uint64_t dropped = conflator.conflate(now); dropped != 0) {
                note_passed(feed, 0, dropped);
            }
            if (Item& item = node_.items.emplace_back(conflator.pop()); item.has_records()) {
                const std::int64_t kept_ns = (now - Time()).ns() - static_cast<std::int64_t>(item.second);
                item.second = static_cast<std::uint64_t>(std::max<std::int64_t>(kept_ns, 1));
                conflated_.resize(conflated_.size() + item.size);
                std::memcpy(&*(conflated_.end() - item.size), item.bytes, item.size);
            }
        }
    }
    const std::byte* record = conflated_.data();
    for (Item& item : std::span(node_.items).subspan(begin)) {
        item.bytes = item.has_records() ? std::exchange(record, record + item.size) : nullptr;
    }
    std::rotate(conflating_.begin(), conflating_.begin() + static_cast<std::ptrdiff_t>(served), conflating_.end());
    std::erase_if(conflating_, [](const Feed* feed) { return feed->selection()->conflator->empty(); });
    if (node_.clock.is_set() && node_.items.size() - begin >= kHandedOutMin) {
        handed_out_ = node_.items.size() - begin;
        handed_out_at_ = node_.clock.now();
    }
    return handed_out_ != 0;
}

void Selector::on_handed_out() {
    if (const std::size_t count = std::exchange(handed_out_, 0); count != 0) {
        const std::int64_t each_ns =
            std::max<std::int64_t>((node_.clock.now() - handed_out_at_).ns(), 1) / static_cast<std::int64_t>(count) + 1;
        share_ = std::clamp(static_cast<std::size_t>(kHandlersTime.ns() / each_ns), kHandedOutMin, kHandedOutMax);
    }
}

/// Numbers that were left out count as handled once the application has had everything before them.
void Selector::advance_over_passed(Time now) {
    if (passing_.empty()) {
        return;
    }
    std::ranges::for_each(passing_, [](Feed* feed) { feed->selection()->has_items = false; });
    for (const Item& item : std::span(node_.items).subspan(node_.first_item)) {
        if (item.is_selected) {
            feeds_.at(item.label).selection()->has_items = true;
        }
    }
    std::erase_if(passing_, [&](Feed* feed) {
        FeedSelection& own = *feed->selection();
        if (!subscriptions_.has_left() && (own.has_items || (own.conflator && !own.conflator->empty()))) {
            return false;
        }
        if (feed->has_started() && !subscriptions_.has_left()) {
            progress_.advance(now, *feed, feed->next() - 1);
        }
        own.has_passed = false;
        return true;
    });
}

void Selector::forget_detached() {
    const auto is_detached = [](const Feed* feed) { return feed->selection() == nullptr; };
    std::erase_if(passing_, is_detached);
    std::erase_if(conflating_, is_detached);
}

void Selector::check_invariants() const {
    BOWLINE_CHECK(lists_exactly(passing_, feeds_.all(), [](const Feed& feed) {
        return feed.selection() != nullptr && feed.selection()->has_passed;
    }));
    for (const Feed* const feed : conflating_) {
        BOWLINE_CHECK(feed->selection() != nullptr && feed->selection()->conflator);
        feed->selection()->conflator->check_invariants();
    }
    BOWLINE_CHECK(share_ >= kHandedOutMin && share_ <= kHandedOutMax);
}

}  // namespace bowline::topics
