#include "topics/subscribe/shared_logs.hpp"

#include <utility>

#include "protocol/check.hpp"

namespace bowline::topics {

bool SharedLogs::ask_neighbours(Feed& feed) {
    Neighbours::Answer answer = neighbours_.share(feed.peer(), feed.topic(), feed.epoch());
    if (answer.shared) {
        if (answer.shared->journal != nullptr) {
            answer.shared->keep_journal = answer.shared->journal->weak_from_this().lock();
        }
        feed.log.on_mapped(*std::move(answer.shared));
    }
    return !answer.is_pending;
}

void SharedLogs::share(Feed& feed, std::uint64_t snapshot_end) {
    const bool wants_replay = feed.position.wants_replay() && feed.is_journaled();
    JournalLink* const own = wants_replay ? feed.log.shared().journal : nullptr;
    feed.log.on_started(feed.topic(),
                        {feed.next(), feed.position.wants_latest(), snapshot_end, wants_replay,
                         own != nullptr ? &own->reader(feed.peer(), node_.memory).queue : nullptr},
                        feed.peer() == self_ && feed.topic() < in_place_.size() ? in_place_[feed.topic()] : nullptr);
    if (feed.peer() != self_ && std::ranges::find(watches_, feed.peer(), &Watch::peer) == watches_.end()) {
        watches_.push_back(
            {feed.peer(), dataplane::topics::ActivityReader(*feed.log.shared().activity_ring), feed.log.shared().keep});
    }
    watch(feed);
}

[[gnu::noinline]] void SharedLogs::unshare(Feed& feed) {
    give_up(feed);
    awaited_ = this;
    if (!feed.log.is_shared()) {
        return;
    }
    feed.log.on_unmapped();
    // The watch keeps some log of the peer alive, so it goes with the last.
    const auto is_read = [](const Feed* other) { return other != nullptr && other->log.has_cursor(); };
    if (std::ranges::none_of(feeds_.source(feed.peer()).feeds, is_read)) {
        std::erase_if(watches_, [&](const Watch& watch) { return watch.peer == feed.peer(); });
    }
}

[[gnu::noinline]] void SharedLogs::watch(Feed& feed) {
    if (feed.log.on_news()) {
        watched_.push_back(&feed);
    }
}

[[gnu::noinline]] void SharedLogs::read_activity(Watch& activity_ring) {
    activity_ring.news.take_news([&](TopicId topic) {
        if (Feed* const feed = feeds_.feed_of(activity_ring.peer, topic); feed != nullptr && feed->log.has_cursor()) {
            watch(*feed);
        }
    });
}

[[gnu::flatten]] bool SharedLogs::has_news() {
    for (Watch& activity_ring : watches_) {
        if (activity_ring.news.has_news()) [[unlikely]] {
            read_activity(activity_ring);
        }
    }
    for (Feed*& feed : watched_) {
        if (needs_reading(*feed)) {
            std::swap(feed, watched_.front());  // take_turns() looks only at the first few
            return true;
        }
    }
    return false;
}

[[gnu::flatten, gnu::noinline]] void SharedLogs::take_own_news() {
    ready_.take(kReader, [this](TopicId topic) {
        Feed* const feed = feeds_.feed_of(self_, topic);
        if (feed == nullptr || !feed->log.has_cursor()) [[unlikely]] {
            return;
        }
        if (feed->log.in_place() != nullptr && feed->selection() == nullptr &&
            feed->log.cursor().told() == feed->next()) {
            add_in_place(*feed);
        }
        has_read_own(*feed) ? await(*feed) : watch(*feed);
    });
}

void SharedLogs::add_in_place(Feed& feed) {
    constexpr std::uint64_t kRunMax = 256;
    const std::byte* const first = feed.log.cursor().peek();
    protocol::topics::RunSize run;
    protocol::topics::RecordWord any;
    for (const std::byte* record = first; record != nullptr && record == first + run.bytes && run.count < kRunMax;
         record = feed.log.cursor().peek()) {
        const std::size_t bytes = protocol::topics::word_of(record).size();
        any.value |= protocol::topics::word_of(record).value;
        feed.log.cursor().skip({bytes, 1});
        run = {run.bytes + bytes, run.count + 1};
    }
    if (any.submission_bytes() != 0) [[unlikely]] {
        feed.take_with_notices({first, run.bytes}, node_.items);
    } else if (run.count != 0) {
        feed.add_run(first, run, node_.items);
    }
}

void SharedLogs::check_invariants() const {
    BOWLINE_CHECK(lists_exactly(watched_, feeds_.all(), [](const Feed& feed) { return feed.log.is_watched(); }));
    for (const Feed& feed : feeds_.all()) {
        BOWLINE_CHECK(!feed.log.has_cursor() || feed.log.awaited() == nullptr ||
                      feed.log.awaited() == feed.log.cursor().next_record());
        BOWLINE_CHECK(!feed.log.has_cursor() || feed.peer() == self_ ||
                      std::ranges::count(watches_, feed.peer(), &Watch::peer) == 1);
    }
}

}  // namespace bowline::topics
