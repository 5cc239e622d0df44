// Part of Subscribing: leaving out what a subscription does not want (R30, R31). This works on the items that a poll
// has read, whichever way they have come, so reading itself does not know of it.
#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"
#include "topics/publish/values_doubt.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::Duration;
using protocol::Time;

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
[[gnu::noinline]] void Subscribing::pass_over(Feed& feed, std::uint64_t number, std::uint8_t reason) {
    if (feed.selection == nullptr || number >= protocol::topics::kNumberLimit) {
        return;
    }
    const FeedSelection& own = *feed.selection;
    const bool is_filtered = reason == protocol::topics::kPassedFiltered && own.shared.keys;
    const bool is_conflated = reason == protocol::topics::kPassedSuperseded && own.conflator;
    if (const std::uint64_t end = is_filtered || is_conflated ? number : std::min(number, own.joined_at);
        end > feed.next) {
        if (is_conflated) {
            doubt_values(feed);
        }
        note_passed(feed, is_filtered ? end - feed.next : 0, is_filtered ? 0 : end - feed.next);
        feed.next = end;
        feed.parts = {};
    }
}

void Subscribing::note_passed(Feed& feed, std::uint64_t filtered, std::uint64_t conflated) {
    feed.selection->shared.filtered += filtered;
    feed.selection->shared.conflated += conflated;
    feed.filtered.store(feed.filtered + filtered, std::memory_order_relaxed);
    feed.conflated.store(feed.conflated + conflated, std::memory_order_relaxed);
    if (!std::exchange(feed.selection->has_passed, true)) {
        passing_.push_back(&feed);
    }
}

void Subscribing::keep(Time now, Feed& feed, Item item) {
    item.is_selected = true;
    if (std::optional<Conflator>& conflator = feed.selection->conflator; !conflator) {
        items_.push_back(item);
    } else {
        if (conflator->empty() && std::ranges::find(conflating_, &feed) == conflating_.end()) {
            conflating_.push_back(&feed);
        }
        conflator->push(now, item);
    }
}

/// An initial value that a later message of its key has overtaken is of no use, and one that was delivered is a repeat.
bool Subscribing::is_newest_taken(FeedSelection& own, std::uint64_t key, std::uint64_t number) {
    std::uint64_t& newest = own.newest_taken[key];
    const bool is_newer = number > newest || protocol::mutated(protocol::Mutant::r30_stale_initial_value);
    newest = std::max(newest, number);
    return is_newer;
}

[[gnu::flatten]] void Subscribing::select_from_run(Time now, Feed& feed, const Item& run) {
    FeedSelection& own = *feed.selection;
    std::optional<dataplane::topics::KeySet::Reader> keys;
    if (own.shared.keys && !protocol::mutated(protocol::Mutant::r30_subscriber_trusts)) {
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
                is_newest_taken(own, *key, number);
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

void Subscribing::select_items(Time now, std::size_t first) {
    const auto is_new = [this](const Item& item) {
        return !item.is_selected && item.label != 0 && item.label < kOwnLabel &&
               by_label_[item.label]->selection != nullptr;
    };
    const auto begin = std::find_if(items_.begin() + static_cast<std::ptrdiff_t>(first), items_.end(), is_new);
    unselected_.assign(begin, items_.end());
    items_.erase(begin, items_.end());
    for (const Item& item : unselected_) {
        if (!is_new(item)) {
            items_.push_back(item);
            continue;
        }
        Feed& feed = *by_label_[item.label];
        if (item.is_message()) {
            select_from_run(now, feed, item);
        } else if (const std::uint64_t key = item.has_records() ? protocol::topics::key_of(item.bytes).value_or(0) : 0;
                   !item.has_records() ||
                   (feed.selection->shared.keys->contains(key) && is_newest_taken(*feed.selection, key, item.number))) {
            keep(now, feed, item);
        }
    }
}

bool Subscribing::wants_all_read() const {
    return !conflating_.empty() &&
           std::ranges::none_of(conflating_, [](const Feed* feed) { return feed->selection->conflator->is_full(); });
}

bool Subscribing::read_conflated_logs(std::span<std::byte> buffer, FiguresLock& lock) {
    const std::size_t share = buffer.size();
    for (Feed* const feed : conflating_) {
        if (feed->cursor && feed->cursor->has_more()) {
            read(*feed, buffer, share, lock);
            std::swap(*std::ranges::find(conflating_, feed), conflating_.back());
            return true;
        }
    }
    return false;
}

/// The copies lie in one buffer, so the previous ones must have been handed out.
void Subscribing::add_conflated(Time now, std::size_t first) {
    const auto is_copy = [](const Item& item) { return item.has_records() && item.second != 0; };
    if (conflating_.empty() ||
        std::any_of(items_.begin() + static_cast<std::ptrdiff_t>(first), items_.end(), is_copy)) {
        return;
    }
    const std::size_t begin = items_.size();
    conflated_.clear();
    std::size_t served = 0;
    for (; served != conflating_.size() && items_.size() - begin < share_; ++served) {
        Feed& feed = *conflating_[served];
        Conflator& conflator = *feed.selection->conflator;
        const std::size_t end = items_.size() + std::max<std::size_t>(share_ / conflating_.size(), 1);
        const std::size_t overflow_end = conflator.is_full() ? conflated_.size() + kOverflowBytes : 0;
        while (!conflator.empty() && (items_.size() < end || conflated_.size() < overflow_end)) {
            if (const std::uint64_t dropped = conflator.conflate(now); dropped != 0) {
                note_passed(feed, 0, dropped);
            }
            if (Item& item = items_.emplace_back(conflator.pop()); item.has_records()) {
                const std::int64_t kept_ns = (now - Time()).ns() - static_cast<std::int64_t>(item.second);
                item.second = static_cast<std::uint64_t>(std::max<std::int64_t>(kept_ns, 1));
                conflated_.resize(conflated_.size() + item.size);
                std::memcpy(&*(conflated_.end() - item.size), item.bytes, item.size);
            }
        }
    }
    const std::byte* record = conflated_.data();
    for (Item& item : std::span(items_).subspan(begin)) {
        item.bytes = item.has_records() ? std::exchange(record, record + item.size) : nullptr;
    }
    std::rotate(conflating_.begin(), conflating_.begin() + static_cast<std::ptrdiff_t>(served), conflating_.end());
    std::erase_if(conflating_, [](const Feed* feed) { return feed->selection->conflator->empty(); });
    if (clock_.is_set() && items_.size() - begin >= kHandedOutMin) {
        handed_out_ = items_.size() - begin;
        handed_out_at_ = clock_.now();
        needs_release_ = true;
    }
}

[[gnu::noinline]] void Subscribing::release_rest() {
    needs_release_ = false;
    assembled_.clear();
    if (const std::size_t count = std::exchange(handed_out_, 0); count != 0) {
        const std::int64_t each_ns =
            std::max<std::int64_t>((clock_.now() - handed_out_at_).ns(), 1) / static_cast<std::int64_t>(count) + 1;
        share_ = std::clamp(static_cast<std::size_t>(kHandlersTime.ns() / each_ns), kHandedOutMin, kHandedOutMax);
    }
}

/// Numbers that were left out count as handled once the application has had everything before them.
void Subscribing::advance_over_passed(Time now, std::size_t first) {
    if (passing_.empty()) {
        return;
    }
    std::ranges::for_each(passing_, [](Feed* feed) { feed->selection->has_items = false; });
    for (const Item& item : std::span(items_).subspan(first)) {
        if (item.is_selected) {
            by_label_[item.label]->selection->has_items = true;
        }
    }
    std::erase_if(passing_, [&](Feed* feed) {
        FeedSelection& own = *feed->selection;
        if (!has_left_ && (own.has_items || (own.conflator && !own.conflator->empty()))) {
            return false;
        }
        if (feed->has_started() && !has_left_) {
            advance(now, *feed, feed->next - 1);
        }
        own.has_passed = false;
        return true;
    });
}

void Subscribing::serve_selections() {
    for (auto& [peer, upload] : uploads_) {
        continue_upload(peer, upload);
    }
    std::erase_if(uploads_,
                  [](const auto& entry) { return entry.second.sets.empty() && entry.second.changes.empty(); });
    std::erase_if(asking_, [this](Feed* feed) {
        FeedSelection& own = *feed->selection;
        ask_for_values(*feed);
        if (own.is_asking = own.awaits_values(); !own.is_asking) {
            own.newest_taken.clear();
        }
        return !own.is_asking;
    });
}

/// While the application has items of a feed before it, the feed's epoch and position must stay as they are.
bool Subscribing::must_postpone(PeerIndex peer, const protocol::topics::Frame& offer, std::size_t first) const {
    const auto named = sources_[peer].by_name.find(
        std::string_view(static_cast<const char*>(static_cast<const void*>(offer.bytes.data())), offer.bytes.size()));
    if (named == sources_[peer].by_name.end() || named->second->state != Feed::State::closed ||
        !named->second->has_started()) {
        return false;
    }
    return has_items_of(*named->second, first);
}

bool Subscribing::has_items_of(const Feed& feed, std::size_t first) const {
    return (feed.selection != nullptr &&
            (feed.selection->has_passed || (feed.selection->conflator && !feed.selection->conflator->empty()))) ||
           std::ranges::any_of(std::span(items_).subspan(first),
                               [&feed](const Item& item) { return item.label == feed.label; });
}

}  // namespace bowline::topics
