#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "processor/processor.hpp"
#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"

namespace bowline::topics {

/// The feeds whose log is in this process's memory, and which of those logs may have news (R19).
///
/// Only *watched* feeds are looked at. A feed of another process's topic is watched from its announcement in that
/// process's ActivityRing, and while its log is_polled(). A feed of this node's topic is watched from when ReadyTopics
/// names it, until it has been read to its end.
class SharedLogs {
public:
    SharedLogs(TopicContext& node, Neighbours& neighbours, FeedTable& feeds)
        : node_(node), neighbours_(neighbours), feeds_(feeds) {}

    /// Asks for the feed's log. Returns false while the answer is pending.
    bool ask_neighbours(Feed& feed);
    void give_up(const Feed& feed) { neighbours_.give_up(feed.peer(), feed.topic()); }
    void forget(PeerIndex peer) { neighbours_.forget(peer); }
    /// The feed begins to read its log itself.
    void share(Feed& feed, std::uint64_t snapshot_end);
    void unshare(Feed& feed);
    void watch(Feed& feed);

    /// Whether take_turns() may find something.
    [[nodiscard]] bool has_news();
    /// Whether its feed has to stay watched when it has no more. Needs a cursor.
    [[nodiscard]] bool is_polled(const Feed& feed) const {
        return feed.peer() != self_ && feed.log.cursor().log().is_polled();
    }
    /// Items point into the log of that topic of this node, whose writer does not overwrite what an item refers to.
    /// A feed that has read all of it waits in `reader`, instead of in ReadyTopics. See Ingest::reader.
    void read_in_place(TopicId own, Feed*& reader) {
        in_place_.resize(std::max<std::size_t>(in_place_.size(), own + 1U));
        in_place_[own] = &reader;
    }
    /// Whether this node has published to a feed that is not watched.
    [[nodiscard]] bool has_own_news() const { return ready_.has_any(kReader); }
    /// Reads those feeds in place, or watches them. Call before take_turns().
    void take_own_news();
    /// Calls `read(feed, share)` for the logs that have news, while `buffer` has room for another share. `read` takes
    /// its bytes from `buffer`, and returns whether to go on watching.
    template <typename Read>
    void take_turns(const std::span<std::byte>& buffer, Read&& read);
    [[nodiscard]] bool is_empty() const { return watches_.empty() && watched_.empty(); }
    /// The shortcut for has_news() and take_turns(), if the watched logs have at most one new record between them. That
    /// is copied to `buffer`, gets an item, and is passed to `take` as a message. Otherwise it reads nothing, and
    /// returns false.
    template <typename Take>
    [[nodiscard]] bool take_lone(std::span<std::byte> buffer, Take&& take);
    /// Starts to fetch the record that take_lone() has last waited for, so that it crosses between the cores while the
    /// poll is busy. One that finds nothing takes about as long as that, so it calls this several times.
    void prefetch_awaited() const { processor::prefetch_record(awaited_); }
    void check_invariants() const;

private:
    static constexpr auto kReader = dataplane::topics::ReadyTopics::Reader::subscriptions;

    /// An ActivityRing of a peer with shared logs.
    struct Watch {
        PeerIndex peer;
        dataplane::topics::ActivityReader news;
        std::shared_ptr<const void> keep;
    };

    [[nodiscard]] bool needs_reading(const Feed& feed) const {
        const FeedLog& log = feed.log;
        return !log.has_cursor() || log.cursor().has_more() || (!is_polled(feed) && !log.cursor().is_replaying()) ||
               !feeds_.source(feed.peer()).is_up;
    }
    void read_activity(Watch& activity_ring);
    [[nodiscard]] bool has_read_own(const Feed& feed) const {
        return feed.peer() == self_ && feed.log.has_cursor() && feed.log.cursor().is_in_log() &&
               !feed.log.cursor().has_more();
    }
    /// For a feed that is not going to be watched.
    void await(Feed& feed) {
        if (feed.log.in_place() != nullptr) {
            *feed.log.in_place() = &feed;
        } else if (feed.peer() == self_ && !protocol::mutated("r19_own_feed_not_told")) {
            ready_.await(kReader, feed.topic());
        }
    }
    void set_awaited(Feed& feed) const {
        const bool awaits = feed.peer() != self_ && feed.log.has_cursor() && feed.log.cursor().awaits_record() &&
                            feeds_.source(feed.peer()).is_up;
        feed.log.await(awaits ? feed.log.cursor().next_record() : nullptr);
    }
    void add_in_place(Feed& feed);
    template <typename Take>
    bool take_record(Feed& feed, const std::byte* record, protocol::topics::RecordWord word,
                     std::span<std::byte> buffer, Take& take);

    TopicContext& node_;
    Neighbours& neighbours_;
    FeedTable& feeds_;
    std::pmr::vector<Watch> watches_{node_.memory};
    std::pmr::vector<Feed*> watched_{node_.memory};  ///< their logs may have more
    const void* awaited_ = this;                     ///< always mapped, or a prefetch would be slow
    dataplane::topics::ReadyTopics& ready_ = node_.shared.ready;
    const PeerIndex self_ = node_.self();
    std::vector<Feed**> in_place_;  ///< by topic
};

template <typename Take>
[[gnu::always_inline]] inline bool SharedLogs::take_lone(std::span<std::byte> buffer, Take&& take) {
    for (const Watch& activity_ring : watches_) {
        if (activity_ring.news.has_news()) [[unlikely]] {
            return false;
        }
    }
    const dataplane::topics::RacingReads racing;
    Feed* found = nullptr;
    const std::byte* record = nullptr;
    protocol::topics::RecordWord word;
    for (Feed* const feed : watched_) {
        const FeedLog& log = feed->log;
        const std::byte* const next = log.awaited();
        if (next == nullptr || !log.has_cursor() || !log.cursor().is_kept() || !log.cursor().log().is_polled())
            [[unlikely]] {
            return false;
        }
        __builtin_prefetch(next + 64);  // so that the two lines of a short record travel together
        awaited_ = next;
        if (const protocol::topics::RecordWord its = dataplane::topics::load_word(next); its.value != 0) {
            if (std::exchange(found, feed) != nullptr) [[unlikely]] {
                return false;
            }
            record = next;
            word = its;
        }
    }
    if (found == nullptr) {
        return true;
    }
    // The two calls do the same. The first is compiled for a short message without a key or a timestamp.
    constexpr std::uint32_t kShortMask = 255;
    constexpr std::uint32_t kPlain = protocol::topics::RecordWord::kPresent;
    if ((word.value & ~kShortMask) == kPlain) [[likely]] {
        return take_record(*found, record, {kPlain | (word.value & kShortMask)}, buffer, take);
    }
    return (word.submission_bytes() == 0 || found->is_replicated) && take_record(*found, record, word, buffer, take);
}

template <typename Take>
[[gnu::always_inline]] inline bool SharedLogs::take_record(Feed& feed, const std::byte* record,
                                                           protocol::topics::RecordWord word,
                                                           std::span<std::byte> buffer, Take& take) {
    if (feed.log.cursor().told() != feed.next() || !feed.log.cursor().take_lone(record, word, buffer)) [[unlikely]] {
        return false;
    }
    feed.log.await(record + word.size());
    const std::uint64_t number = feed.next();
    take(feed.add_run(buffer.data(), {word.size(), 1}, node_.items).message_at(buffer.data(), word, number));
    return true;
}

template <typename Read>
void SharedLogs::take_turns(const std::span<std::byte>& buffer, Read&& read) {
    constexpr std::size_t kShareMin = 2048;
    constexpr std::size_t kTurnsMax = 48;
    const std::size_t share = std::max(kShareMin, buffer.size() / std::max<std::size_t>(watched_.size(), 1));
    const std::size_t turns_max = std::min(watched_.size(), kTurnsMax);
    std::array<Feed*, kTurnsMax> kept;  // NOLINT(cppcoreguidelines-pro-type-member-init): written before it is read
    std::size_t turns = 0;
    std::size_t count = 0;
    for (; turns != turns_max && buffer.size() >= share; ++turns) {
        Feed& feed = *watched_[turns];
        feed.log.on_turn_taken(!needs_reading(feed) || (read(feed, share) && !has_read_own(feed)));
        if (!feed.log.is_watched()) {
            await(feed);
        }
        set_awaited(feed);
        kept[count] = &feed;
        count += feed.log.is_watched() ? 1U : 0U;
    }
    // Those that had no turn come first the next time.
    const auto rest_end =
        std::copy(watched_.begin() + static_cast<std::ptrdiff_t>(turns), watched_.end(), watched_.begin());
    watched_.erase(std::copy_n(kept.begin(), count, rest_end), watched_.end());
}

}  // namespace bowline::topics
