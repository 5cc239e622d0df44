#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/cursor.hpp"
#include "protocol/topics/records.hpp"
#include "topics/common/context.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/common/name_table.hpp"
#include "topics/subscribe/epoch_history.hpp"
#include "topics/subscribe/selection.hpp"

namespace bowline::topics {

/// A neighbour's log in this process's memory.
struct SharedLog {
    dataplane::topics::LogView log;
    const dataplane::topics::ActivityRing* activity_ring =
        nullptr;                       ///< the same for all logs of a process that are kept
    std::shared_ptr<const void> keep;  ///< both are valid while this lives
    JournalLink* journal = nullptr;    ///< if it is this node's own, and has one
    std::shared_ptr<const void> keep_journal = {};
};

/// Gets the logs of publishers on this machine.
class Neighbours {
public:
    /// A node waits for at most this many logs of one peer at a time, because each request takes descriptors.
    static constexpr std::size_t kRequestsMax = 8;

    struct Answer {
        std::optional<SharedLog> shared;  ///< nothing: the publisher has to send
        bool is_pending = false;          ///< ask again soon
    };

    Neighbours() = default;
    virtual ~Neighbours() = default;
    Neighbours(const Neighbours&) = delete;
    Neighbours& operator=(const Neighbours&) = delete;

    /// Never blocks.
    virtual Answer share(PeerIndex peer, TopicId topic, std::uint64_t epoch) = 0;
    /// The answer that may be pending for this topic is not wanted any more.
    virtual void give_up(PeerIndex /*peer*/, TopicId /*topic*/) {}
    /// The peer's index is going to another name, although its process may still have logs of this node.
    virtual void forget(PeerIndex /*peer*/) {}
};

/// How far the application has got in a feed. Progress changes it.
struct FeedProgress {
    /// The last message that the publisher no longer has to keep for this node (R17).
    [[nodiscard]] std::uint64_t value() const {
        return reports_stored ? std::min(handled.load(), stored) : handled.load();
    }

    std::atomic<std::uint64_t> handled{0};
    /// The application's position until it has had the start of this epoch. `known_next` is 0 if there is none.
    std::uint64_t known_next = 0;
    bool is_owed = false;         ///< it is in Progress's list
    bool is_prompt = false;       ///< the publisher waits for it
    bool reports_stored = false;  ///< see Interest::holds_until_stored
    std::uint64_t known_epoch = 0;
    std::uint64_t stored = 0;  ///< the last message that the application has stored
    std::uint64_t told = 0;    ///< value(), to the publisher
    Time told_at;
    std::uint64_t seen = 0;          ///< value(), when it last had to wait
    std::uint64_t untold_bytes = 0;  ///< of the records that were read since it was told
};

struct Feed;

/// A feed's log, if that is in this process's memory. SharedLogs and LogReader change it.
struct FeedLog {
    /// The cursor's next record, if only a new word there, an overrun or the end of polling can give it work. Otherwise
    /// nullptr.
    const std::byte* awaited = nullptr;
    std::optional<dataplane::topics::TopicCursor> cursor;  ///< in `shared`
    Feed** in_place = nullptr;                             ///< see SharedLogs::read_in_place()
    std::optional<SharedLog> shared;
    bool is_replaying = false;                ///< it is behind `shared`, so the publisher sends
    bool is_watched = false;                  ///< it is in the list of SharedLogs
    bool is_shunned = false;                  ///< it has held rubbish
    std::pmr::vector<std::uint64_t> scratch;  ///< for the cursor's snapshots
};

/// The messages that the application has not had, over all epochs. Any thread reads them.
struct FeedCounts {
    std::atomic<std::uint64_t> missed{0};  ///< in gaps
    std::atomic<std::uint64_t> filtered{0};
    std::atomic<std::uint64_t> conflated{0};
    std::atomic<std::uint64_t> rewinds{0};  ///< how often messages that it has had were taken back
};

/// The last offer for a feed, and what came of it. Acceptor and Denials change it.
struct FeedOffer {
    bool is_valid = false;  ///< on the present stream
    bool is_journaled = false;
    bool was_refused = false;
    NameId name = 0;  ///< never changes
    Time born;        ///< the topic, on our clock, and not before the truth
    /// The last refusal that the application was told since the last start, with its subscription.
    std::pair<Denial, std::uint64_t> denial = {};
};

/// What a feed's open says. Acceptor and Opener change it.
struct FeedOpening {
    explicit FeedOpening(std::pmr::memory_resource* memory) : epochs(memory) {}

    std::uint64_t serial = 0;
    std::uint64_t from = 0;  ///< as in the frame
    std::int64_t since = 0;  ///< with kFromTime
    Time subscribed_at;
    bool wants_latest = false;
    bool wants_replay = false;
    bool was_journaled = false;      ///< at the last start
    bool is_from_now = false;        ///< its subscription gave it neither a position nor a start in the past
    bool has_lost_position = false;  ///< see Bookmarks. Its next start reports a gap from 1
    bool continues_hold = false;     ///< it has a freed feed's serial and `stored`, and has not started
    std::uint8_t repeats = 0;        ///< of an open from now, since the last offer
    EpochHistory epochs;
};

/// A feed's multicast channel. Channels changes it.
struct FeedChannel {
    enum class State : std::uint8_t {
        none,
        joined,  ///< its groups have been joined
        cast,    ///< the channel also serves it
    };

    [[nodiscard]] bool has_joined() const { return state != State::none; }

    State state = State::none;
    std::uint64_t history_bytes = 0;  ///< of the publisher's log
};

/// Where a feed's log ends. Endings changes it.
struct FeedEnd {
    std::uint64_t stops_at = 0;   ///< the number after the last, once the publisher has said that it is stopping
    std::uint64_t closes_at = 0;  ///< the same, once it has said that the topic is closed
    bool has_failed = false;      ///< see kEndFailed
    bool owes_ack = false;
    bool has_stopped = false;  ///< its publisher has said farewell
    /// The topic is gone, or its publisher has said that it is stopping. A farewell does not show that, since it also
    /// follows a removal. Nor does the first end, after which a closed topic is still offered.
    bool is_certain = false;
    bool is_told = false;      ///< the application has an item that says that the topic has ended
    bool is_detached = false;  ///< its topic is gone, so any offer of its name is a new topic
};

/// The initial values of a feed whose end the application has yet to be told. ValueReports changes it.
struct FeedValues {
    std::pmr::vector<ValuesDue> due;  ///< which the publisher has answered, oldest first
    bool lacks_end = false;           ///< it wants the latest of all keys, and has yet to learn where those end
    std::uint64_t token = 0;          ///< of the unanswered request for that; 0: there is none
    std::uint64_t snapshot_end = 0;   ///< of its last start; 0: none
};

/// What this node reads, or has read, of one publisher under one name. It outlasts the publisher's epochs. A
/// pattern that the publisher has refused also gets one, which stays closed and only names the event.
///
/// Whatever frames it is given, the items that it makes of them cover each number once and in order (R15). What the
/// figures show of it, apart from atomics, changes under their lock.
struct Feed {
    enum class State : std::uint8_t {
        closed,   ///< not wanted, not offered, or refused
        sharing,  ///< waits for the Neighbours
        opening,  ///< waits for the publisher's start
        open,
        away,  ///< its shared log has been read to the end and let go, because the publisher is down
    };

    using Bytes = std::pmr::vector<std::byte>;

    /// The pieces so far of a long record.
    struct Parts {
        Bytes bytes;
        std::uint64_t number = 0;
    };

    /// `called` outlives it.
    Feed(Label number, PeerIndex first_peer, std::string_view called, std::pmr::memory_resource* memory, NameId id = 0)
        : label(number),
          publisher(first_peer),
          peer(first_peer),
          log{.cursor = {}, .shared = {}, .scratch = std::pmr::vector<std::uint64_t>(memory)},
          name(called),
          parts{Bytes(memory)},
          opening(memory),
          values{std::pmr::vector<ValuesDue>(memory)} {
        offer.name = id;
    }

    /// Takes a `records` frame. False if it is malformed; what is left out then becomes a gap.
    bool take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items);
    /// take_records() for the next records, some of which may have Notices. Each becomes an event before its message.
    bool take_with_notices(std::span<const std::byte> records, std::vector<Item>& items);
    /// Copies the next records straight from its log to `buffer`. Returns their size, or 0 if it has taken none.
    std::size_t take_run_from_log(std::span<std::byte> buffer, std::vector<Item>& items);
    /// Takes a `part` frame. A record that is complete is moved to `assembled`, where its item points.
    bool take_part(Frame frame, std::vector<Item>& items, std::pmr::vector<Bytes>& assembled);
    /// Gives a run the next numbers, and adds its item.
    Item& add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items);
    /// The same for one record that lies behind its last run.
    void extend_run(Item& run, std::size_t bytes) {
        run.size += static_cast<std::uint32_t>(bytes);
        ++run.count;
        ++next;
        progress.untold_bytes += bytes;
    }
    void skip_to(std::uint64_t number, std::vector<Item>& items);
    /// skip_to() the first of those records. Returns the size of the ones that it has had: a cursor that has been
    /// opened again may begin with such.
    std::size_t move_to(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items);
    /// Call before it passes over numbers that the publisher has left out as superseded.
    void doubt_values();
    /// See EpochHistory::leave(). It leaves at the application's position.
    std::uint64_t leave_epoch_for(std::uint64_t next_epoch);
    /// Call when the start of an open has come. See EpochHistory::find_fork().
    bool find_fork();
    [[nodiscard]] bool expects(std::uint64_t number) const {
        return number == next && number < protocol::topics::kNumberLimit;
    }
    [[nodiscard]] bool has_started() const { return next != 0; }
    /// It only keeps a place in the FeedTable.
    [[nodiscard]] bool is_free() const { return name.empty(); }
    [[nodiscard]] bool keeps_hold_at_stop() const;
    /// Whether it has read so much since it told its progress that a publisher which it holds may soon lack room.
    [[nodiscard]] bool has_much_untold() const {
        constexpr std::uint64_t kPartsOfHistory = 16;
        const std::uint64_t history_bytes = channel.has_joined() ? channel.history_bytes
                                            : log.shared         ? log.shared->log.shape().history_bytes
                                                                 : dataplane::topics::kHistoryBytesMin;
        return progress.untold_bytes >= history_bytes / kPartsOfHistory;
    }
    [[nodiscard]] Item event(Item::Kind kind, std::uint64_t number, std::uint64_t second) const {
        return {.number = number, .second = second, .label = label, .peer = publisher, .kind = kind};
    }
    void check_invariants() const;

    const Label label;
    const PeerIndex publisher;  ///< as the application sees it. For a replicated topic, the node itself
    PeerIndex peer;             ///< that it reads from. Only that of a replicated topic changes
    TopicId topic = 0;
    State state = State::closed;
    bool is_replicated = false;
    std::uint64_t next = 0;  ///< the number after the last item; 0 until the publisher has stated the first
    FeedProgress progress;
    FeedLog log;
    const std::string_view name;
    std::uint64_t epoch = 0;
    std::uint64_t subscription = 0;            ///< that it follows; 0: none
    std::shared_ptr<FeedSelection> selection;  ///< if its subscription leaves messages out
    Parts parts;
    FeedCounts counts;
    FeedOffer offer;
    FeedOpening opening;
    FeedChannel channel;
    FeedEnd end;
    FeedValues values;
};

inline Item& Feed::add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items) {
    Item& item = items.emplace_back();  // in place: copying fields that were just stored would stall
    item.bytes = records;
    item.number = std::exchange(next, next + run.count);
    item.size = static_cast<std::uint32_t>(run.bytes);
    item.label = label;
    item.peer = publisher;
    item.count = static_cast<std::uint32_t>(run.count);
    progress.untold_bytes += run.bytes;
    return item;
}

inline bool Feed::take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items) {
    if (number >= protocol::topics::kNumberLimit) [[unlikely]] {
        return false;
    }
    if (number != next) [[unlikely]] {
        records = records.subspan(move_to(number, records, items));
    }
    const protocol::topics::RunSize run = protocol::topics::measure_run(records, UINT64_MAX, is_replicated);
    if (run.count != 0) [[likely]] {
        add_run(records.data(), run, items);
    }
    return run.bytes == records.size() || take_with_notices(records.subspan(run.bytes), items);
}

inline std::size_t Feed::take_run_from_log(std::span<std::byte> buffer, std::vector<Item>& items) {
    if (!log.cursor || log.cursor->told() != next) [[unlikely]] {
        return 0;
    }
    const protocol::topics::RunSize run = log.cursor->take_run(buffer, is_replicated);
    if (run.count != 0) [[likely]] {
        add_run(buffer.data(), run, items);
    }
    return run.bytes;
}

}  // namespace bowline::topics
