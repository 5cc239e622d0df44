// Part of Subscribing: feeds whose log is in this process's memory.
#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::topics::Frame;
using protocol::topics::TopicId;

/// Begins to read the log itself.
void Subscribing::share(Feed& feed, std::uint64_t snapshot_end) {
    const bool wants_replay = feed.wants_replay && feed.is_journaled;
    JournalLink* const own = wants_replay ? feed.shared->journal : nullptr;
    feed.scratch.resize(
        feed.wants_latest || snapshot_end != 0 ? dataplane::topics::scratch_words_for(feed.shared->log.shape()) : 0);
    feed.cursor.emplace(
        feed.shared->log, feed.topic,
        dataplane::topics::Reading{feed.next, feed.wants_latest, snapshot_end, wants_replay,
                                   own != nullptr ? &own->reader(feed.peer, memory_).queue : nullptr, feed.scratch});
    if (std::ranges::find(watches_, feed.peer, &Watch::peer) == watches_.end()) {
        watches_.push_back(
            {feed.peer, dataplane::topics::ActivityReader(*feed.shared->activity_ring), feed.shared->keep});
    }
    watch(feed);
}

[[gnu::noinline]] void Subscribing::unshare(Feed& feed) {
    neighbours_.give_up(feed.peer, feed.topic);
    if (feed.cursor) {
        feed.cursor->end_replay();
    }
    feed.cursor.reset();
    feed.is_replaying = false;
    if (!std::exchange(feed.shared, std::nullopt)) {
        return;
    }
    // The watch keeps some log of the peer alive, so it goes with the last.
    const auto is_read = [](const Feed* other) { return other != nullptr && other->cursor; };
    if (std::ranges::none_of(sources_[feed.peer].feeds, is_read)) {
        std::erase_if(watches_, [&](const Watch& watch) { return watch.peer == feed.peer; });
    }
}

[[gnu::noinline]] void Subscribing::watch(Feed& feed) {
    if (!std::exchange(feed.is_watched, true)) {
        watched_.push_back(&feed);
    }
}

[[gnu::noinline, gnu::cold]] void Subscribing::read_activity(Watch& activity_ring) {
    activity_ring.news.take_news([&](TopicId topic) {
        if (Feed* const feed = feed_of(activity_ring.peer, topic); feed != nullptr && feed->cursor) {
            watch(*feed);
        }
    });
}

[[gnu::flatten]] bool Subscribing::has_shared_news() {
    for (Watch& activity_ring : watches_) {
        if (activity_ring.news.has_news()) [[unlikely]] {
            read_activity(activity_ring);
        }
    }
    for (Feed*& feed : watched_) {
        if (needs_reading(*feed)) {
            std::swap(feed, watched_.front());  // read_shared() looks only at the first few
            return true;
        }
    }
    return false;
}

[[gnu::flatten, gnu::noinline]] void Subscribing::read_shared(std::span<std::byte> buffer, FiguresLock& lock) {
    constexpr std::size_t kShareMin = 2048;
    constexpr std::size_t kTurnsMax = 48;
    const std::size_t share = std::max(kShareMin, buffer.size() / std::max<std::size_t>(watched_.size(), 1));
    const std::size_t turns_max = std::min(watched_.size(), kTurnsMax);
    std::array<Feed*, kTurnsMax> kept;  // NOLINT(cppcoreguidelines-pro-type-member-init): written before it is read
    std::size_t turns = 0;
    std::size_t count = 0;
    for (; turns != turns_max && buffer.size() >= share; ++turns) {
        Feed& feed = *watched_[turns];
        feed.is_watched = !needs_reading(feed) || read(feed, buffer, share, lock);
        kept[count] = &feed;
        count += feed.is_watched ? 1 : 0;
    }
    // Those that had no turn come first the next time.
    const auto rest_end =
        std::copy(watched_.begin() + static_cast<std::ptrdiff_t>(turns), watched_.end(), watched_.begin());
    watched_.erase(std::copy_n(kept.begin(), count, rest_end), watched_.end());
}

/// Returns whether to go on watching.
bool Subscribing::read(Feed& feed, std::span<std::byte>& buffer, std::size_t share, FiguresLock& lock) {
    if (!feed.cursor) {
        return false;
    }
    if (const std::size_t bytes = feed.take_from_log(buffer.first(share), items_); bytes != 0) {
        buffer = buffer.subspan(bytes);
        return true;
    }
    const bool is_active = feed.cursor->log().is_active();
    std::span<const std::byte> frames = buffer.first(feed.cursor->pack(buffer.first(share), share));
    const bool was_empty = frames.empty();
    buffer = buffer.subspan(frames.size());
    bool is_sound = !feed.cursor->is_broken();
    while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
        is_sound = take(feed, *frame) && is_sound;
    }
    if (is_sound && (!was_empty || feed.cursor->has_more())) [[likely]] {
        return true;
    }
    const bool is_stranded = is_sound && feed.cursor->is_stranded();
    if (is_sound && !is_stranded && sources_[feed.peer].is_up) {
        return is_active || feed.cursor->is_replaying();
    }
    std::unique_lock changing(lock, std::try_to_lock);
    if (!changing && is_sound) {
        return true;  // the next poll finds the same
    }
    if (!changing) {
        changing.lock();
    }
    if (is_stranded && sources_[feed.peer].has_stopped) {
        end_log(feed);
        return false;
    }
    const bool has_moved = feed.cursor->log().header().has_moved.load(std::memory_order_acquire) != 0;
    if (is_stranded) {  // the log stays mapped, to show when it has caught up
        feed.cursor.reset();
        feed.is_replaying = true;
    } else {
        unshare(feed);
    }
    feed.shuns_sharing = !is_sound && !has_moved;
    feed.state = Feed::State::away;
    if (sources_[feed.peer].is_up && feed.is_offered) {
        open(feed);
    }
    return false;
}

}  // namespace bowline::topics
