#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/topics/records.hpp"
#include "topics/common/context.hpp"
#include "topics/common/name_table.hpp"
#include "topics/subscribe/bookmark.hpp"
#include "topics/subscribe/epoch_history.hpp"
#include "topics/subscribe/feed/channel.hpp"
#include "topics/subscribe/feed/end.hpp"
#include "topics/subscribe/feed/life.hpp"
#include "topics/subscribe/feed/log.hpp"
#include "topics/subscribe/feed/opening.hpp"
#include "topics/subscribe/feed/position.hpp"
#include "topics/subscribe/feed/progress.hpp"
#include "topics/subscribe/feed/values.hpp"
#include "topics/subscribe/selection.hpp"

namespace bowline::topics {

/// The messages that the application has not had, over all epochs. Any thread reads them.
struct FeedCounts {
    std::atomic<std::uint64_t> missed{0};  ///< in gaps
    std::atomic<std::uint64_t> filtered{0};
    std::atomic<std::uint64_t> conflated{0};
    std::atomic<std::uint64_t> rewinds{0};  ///< how often messages that it has had were taken back
};

/// What this node reads, or has read, of one publisher under one name. It outlasts the publisher's epochs. A
/// pattern that the publisher has refused also gets one, which stays closed and only names the event.
///
/// Whatever frames it is given, the items that it makes of them cover each number once and in order (R15). What the
/// figures show of it, apart from atomics, changes under their lock.
///
/// Each of its parts is a small state machine. An input that concerns several of them is a function of the feed.
class Feed {
public:
    using State = FeedLife::State;
    using Bytes = std::pmr::vector<std::byte>;

    /// The publisher's answer to an open.
    struct Start {
        std::uint64_t first = 0;
        bool is_prompt = false;   ///< see kStartPrompt
        bool is_rewound = false;  ///< see kStartRewound
    };
    /// What came of that.
    struct Started {
        bool is_new = false;  ///< the application gets a `started` item
        bool owes_progress = false;
    };

    /// `called` outlives it.
    Feed(Label number, PeerIndex first_peer, std::string_view called, std::pmr::memory_resource* memory, NameId id = 0,
         bool replicated = false)
        : label(number),
          publisher(first_peer),
          is_replicated(replicated),
          life(first_peer),
          log(memory),
          name(called),
          parts_{Bytes(memory)},
          name_id(id),
          epochs(memory),
          values(memory) {}

    [[nodiscard]] State state() const { return life.state(); }
    /// The peer that it reads from, which changes only for a replicated topic.
    [[nodiscard]] PeerIndex peer() const { return life.peer(); }
    [[nodiscard]] TopicId topic() const { return life.topic(); }
    [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
    [[nodiscard]] bool is_journaled() const { return opening.is_journaled(); }
    /// The subscription that it follows; 0: none.
    [[nodiscard]] std::uint64_t subscription() const { return position.subscription(); }
    /// nullptr unless its subscription leaves messages out.
    [[nodiscard]] FeedSelection* selection() const { return selection_.get(); }
    [[nodiscard]] std::uint64_t keys_version() const { return selection_ != nullptr ? selection_->shared.version : 0; }
    [[nodiscard]] const FeedCounts& counts() const { return counts_; }
    /// The number after the last item; 0 until the publisher has stated the first.
    [[nodiscard]] std::uint64_t next() const { return next_; }
    /// The last message that the publisher no longer has to keep for this node (R17).
    [[nodiscard]] std::uint64_t released() const {
        return progress.reports_stored() ? std::min(progress.handled(), position.stored()) : progress.handled();
    }
    [[nodiscard]] bool expects(std::uint64_t number) const {
        return number == next_ && number < protocol::topics::kNumberLimit;
    }
    [[nodiscard]] bool has_started() const { return next_ != 0; }
    /// It only keeps a place in the FeedTable.
    [[nodiscard]] bool is_free() const { return name.empty(); }
    [[nodiscard]] bool keeps_hold_at_stop() const;
    /// Whether it has read so much since it told its progress that a publisher which it holds may soon lack room.
    [[nodiscard]] bool has_much_untold() const {
        constexpr std::uint64_t kPartsOfHistory = 16;
        const std::uint64_t history_bytes = channel.has_joined() ? channel.history_bytes()
                                            : log.is_shared()    ? log.shared().log.shape().history_bytes
                                                                 : dataplane::topics::kHistoryBytesMin;
        return progress.untold_bytes() >= history_bytes / kPartsOfHistory;
    }
    [[nodiscard]] Item event(Item::Kind kind, std::uint64_t number, std::uint64_t second) const {
        return {.number = number, .second = second, .label = label, .peer = publisher, .kind = kind};
    }
    void check_invariants() const;

    // — its life —

    /// This node accepts an offer.
    void on_offered(TopicId topic, Time born, bool is_journaled);
    /// That offer is of another epoch or topic than the last, or the feed had no subscription.
    void begin(const FeedTerms& terms);
    /// begin() for a new feed in the place of a freed one. It has its selection already.
    void resume(const Bookmark& bookmark, const FeedTerms& terms);
    /// Call when the start of an open has come. See EpochHistory::find_fork().
    bool find_fork();
    Started on_started(const Start& start, std::vector<Item>& items);
    /// The application has had all numbers up to that one.
    void on_handled(std::uint64_t number) {
        position.unpin();
        progress.on_handled(number);
    }
    /// This node has given its last answer to the offer.
    void on_offer_closed();
    void on_new_stream();
    /// The publisher has another process. The log of the last one has been ended.
    void on_restarted();
    /// The new serial voids answers that are on their way.
    void on_replica_left(std::uint64_t serial);
    void attach_selection(std::shared_ptr<FeedSelection> selection) { selection_ = std::move(selection); }
    void detach_selection() { selection_ = nullptr; }

    // — its messages —

    /// Takes a `records` frame. False if it is malformed; what is left out then becomes a gap.
    bool take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items);
    /// take_records() for the next records, some of which may have Notices. Each becomes an event before its message.
    bool take_with_notices(std::span<const std::byte> records, std::vector<Item>& items);
    /// Copies the next records straight from its log to `buffer`. Returns their size, or 0 if it has taken none.
    std::size_t take_run_from_log(std::span<std::byte> buffer, std::vector<Item>& items);
    /// Takes a `part` frame. A record that is complete is moved to `assembled`, where its item points.
    bool take_part(PartFrame frame, std::vector<Item>& items, std::pmr::vector<Bytes>& assembled);
    /// Gives a run the next numbers, and adds its item.
    Item& add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items);
    /// The same for one record that lies behind its last run.
    void extend_run(Item& run, std::size_t bytes) {
        run.size += static_cast<std::uint32_t>(bytes);
        ++run.count;
        ++next_;
        progress.on_read(bytes);
    }
    void skip_to(std::uint64_t number, std::vector<Item>& items);
    /// Call before it passes over numbers that the publisher has left out as superseded.
    void doubt_values();
    /// Goes on at that number, and reports no gap.
    void continue_at(std::uint64_t number) {
        next_ = number;
        parts_.bytes.clear();
    }
    /// The caller has read the next records itself, so they get no item.
    void pass(std::uint64_t count) { next_ += count; }
    /// Its selection has left out so many messages.
    void count_left_out(std::uint64_t filtered, std::uint64_t conflated) {
        counts_.filtered.store(counts_.filtered + filtered, std::memory_order_relaxed);
        counts_.conflated.store(counts_.conflated + conflated, std::memory_order_relaxed);
    }

    // The fields are ordered by their use, not by their access: a message touches only those from the end of `position`
    // to `selection_`.
    FeedPosition position;
    const Label label;
    const PeerIndex publisher;  ///< as the application sees it. For a replicated topic, the node itself
    const bool is_replicated;
    FeedLife life;

private:
    std::uint64_t next_ = 0;

public:
    FeedProgress progress;
    FeedLog log;
    const std::string_view name;

private:
    /// The pieces so far of a long record.
    struct Parts {
        Bytes bytes;
        std::uint64_t number = 0;
    };

    /// skip_to() the first of those records. Returns the size of the ones that it has had: a cursor that has been
    /// opened again may begin with such.
    std::size_t move_to(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items);
    void enter_epoch(const FeedTerms& terms);
    void rewind_to(std::uint64_t first, std::vector<Item>& items);

    std::uint64_t epoch_ = 0;
    std::shared_ptr<FeedSelection> selection_;
    Parts parts_;
    FeedCounts counts_;

public:
    const NameId name_id;
    FeedOpening opening;
    EpochHistory epochs;
    FeedChannel channel;
    FeedEnd end;
    FeedValues values;
};

inline Item& Feed::add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items) {
    Item& item = items.emplace_back();  // in place: copying fields that were just stored would stall
    item.bytes = records;
    item.number = std::exchange(next_, next_ + run.count);
    item.size = static_cast<std::uint32_t>(run.bytes);
    item.label = label;
    item.peer = publisher;
    item.count = static_cast<std::uint32_t>(run.count);
    progress.on_read(run.bytes);
    return item;
}

inline bool Feed::take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items) {
    if (number >= protocol::topics::kNumberLimit) [[unlikely]] {
        return false;
    }
    if (number != next_) [[unlikely]] {
        records = records.subspan(move_to(number, records, items));
    }
    const protocol::topics::RunSize run = protocol::topics::measure_run(records, UINT64_MAX, is_replicated);
    if (run.count != 0) [[likely]] {
        add_run(records.data(), run, items);
    }
    return run.bytes == records.size() || take_with_notices(records.subspan(run.bytes), items);
}

inline std::size_t Feed::take_run_from_log(std::span<std::byte> buffer, std::vector<Item>& items) {
    if (!log.has_cursor() || log.cursor().told() != next_) [[unlikely]] {
        return 0;
    }
    const protocol::topics::RunSize run = log.cursor().take_run(buffer, is_replicated);
    if (run.count != 0) [[likely]] {
        add_run(buffer.data(), run, items);
    }
    return run.bytes;
}

}  // namespace bowline::topics
