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
#include "protocol/time.hpp"
#include "protocol/topics/records.hpp"
#include "topics/common/item.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/subscribe/selection.hpp"

namespace bowline::topics {

/// A neighbour's log in this process's memory.
struct SharedLog {
    dataplane::topics::LogView log;
    const dataplane::topics::ActivityRing* activity_ring =
        nullptr;                       ///< the same for all logs of a process that are kept
    std::shared_ptr<const void> keep;  ///< both are valid while this lives
    JournalLink* journal = nullptr;    ///< if it is this node's own, and has one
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
    virtual Answer share(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t epoch) = 0;
    /// The answer that may be pending for this topic is not wanted any more.
    virtual void give_up(PeerIndex /*peer*/, protocol::topics::TopicId /*topic*/) {}
};

/// What this node reads, or has read, of one publisher under one name. It outlasts the publisher's epochs. A
/// pattern that the publisher has refused also gets one, which stays closed and only names the event.
///
/// Whatever frames it is given, the items that it makes of them cover each number once and in order (R15).
struct Feed {
    enum class State : std::uint8_t {
        closed,   ///< not wanted, not offered, or refused
        sharing,  ///< waits for the Neighbours
        opening,  ///< waits for the publisher's start
        open,
        away,  ///< its shared log has been read to the end and let go, because the publisher is down
    };

    using Bytes = std::pmr::vector<std::byte>;

    Feed(Label number, PeerIndex first_peer, std::string_view called, std::pmr::memory_resource* memory)
        : label(number),
          publisher(first_peer),
          peer(first_peer),
          name(called, memory),
          scratch(memory),
          parts(memory),
          left_at(memory),
          epochs(memory),
          lineage(memory),
          values_due(memory) {}

    /// Takes a `records` frame. False if it is malformed; what is left out then becomes a gap.
    bool take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items);
    /// Copies the next records straight from `cursor` to `buffer`. Returns their size, or 0 if it has taken none.
    std::size_t take_from_log(std::span<std::byte> buffer, std::vector<Item>& items);
    /// Takes a `part` frame. A record that is complete is moved to `assembled`, where its item points.
    bool take_part(protocol::topics::Frame frame, std::vector<Item>& items, std::pmr::vector<Bytes>& assembled);
    /// Takes an `epochs` frame. False if it is malformed.
    bool take_epochs(const protocol::topics::Frame& frame);
    void add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items);
    void skip_to(std::uint64_t number, std::vector<Item>& items);
    /// Remembers the place in the current epoch. Returns the place at which `next_epoch` was left, or 0.
    std::uint64_t leave_epoch_for(std::uint64_t next_epoch);
    /// Call when the start of an open has come. Sets `fork`, and returns true, if an open there would be rewound less.
    bool find_fork();
    /// Call when the feed has started in its epoch.
    void remember_epochs();
    [[nodiscard]] bool has_started() const { return next != 0; }
    /// The last message that the publisher no longer has to keep for this node (R17).
    [[nodiscard]] std::uint64_t progress() const {
        return reports_stored ? std::min(handled.load(), stored) : handled.load();
    }

    const Label label;
    const PeerIndex publisher;  ///< as the application sees it. For a replicated topic, the node itself
    PeerIndex peer;             ///< that it reads from. Only that of a replicated topic changes, under the lock
    const std::pmr::string name;
    std::uint64_t next = 0;  ///< the number after the last item; 0 until the publisher has stated the first
    std::atomic<std::uint64_t> handled{0};
    std::atomic<std::uint64_t> missed{0};  ///< messages in gaps, over all epochs
    std::atomic<std::uint64_t> filtered{0};
    std::atomic<std::uint64_t> conflated{0};

    // These change under the topic manager's lock.
    std::uint64_t epoch = 0;
    std::uint64_t subscription = 0;  ///< that it follows; 0: none
    State state = State::closed;
    std::optional<SharedLog> shared;
    bool is_replaying = false;  ///< it is behind `shared`, so the publisher sends

    /// The application's position until it has had the start of this epoch. `known_next` is 0 if there is none.
    std::uint64_t known_epoch = 0;
    std::uint64_t known_next = 0;
    std::int64_t since = 0;  ///< with kFromTime
    std::uint64_t serial = 0;
    std::uint64_t from = 0;      ///< as in the `open` frame
    std::uint64_t stops_at = 0;  ///< the number after the last, once the publisher has said that it is stopping
    std::uint64_t ends_at = 0;   ///< the same, once it has said that the topic is closed
    std::uint64_t told = 0;      ///< progress(), to the publisher
    std::uint64_t stored = 0;    ///< the last message that the application has stored
    protocol::Time told_at;
    protocol::topics::TopicId topic = 0;
    bool is_offered = false;  ///< on the present stream
    bool wants_latest = false;
    bool wants_replay = false;
    bool is_journaled = false;      ///< as last offered
    bool was_journaled = false;     ///< at the last start
    bool reports_stored = false;    ///< see Interest::holds_until_stored
    bool remembers_epochs = false;  ///< see Interest
    bool is_replicated = false;
    bool is_prompt = false;
    bool owes_progress = false;  ///< in Subscribing's list of those
    bool is_watched = false;     ///< likewise
    bool shuns_sharing = false;  ///< its shared log held rubbish
    bool was_refused = false;
    bool owes_end_ack = false;
    bool has_ended = false;          ///< the application has an item that says so
    bool is_detached = false;        ///< its topic is gone, so any offer of its name is a new topic
    bool has_joined = false;         ///< its groups have been joined
    bool is_cast = false;            ///< it is served by the channel
    std::uint64_t untold_bytes = 0;  ///< from the channel, since progress was last told
    std::uint64_t prompt_bytes = 0;  ///< after so many, that is urgent
    std::optional<dataplane::topics::TopicCursor> cursor;  ///< in `shared`
    std::pmr::vector<std::uint64_t> scratch;               ///< for that cursor's snapshots
    std::shared_ptr<FeedSelection> selection;              ///< if its subscription leaves messages out
    Bytes parts;                                           ///< of the record `parts_of`
    std::uint64_t parts_of = 0;
    /// The latest earlier epochs, each with its `next`. A publisher's process may return after its successor.
    std::pmr::vector<std::pair<std::uint64_t, std::uint64_t>> left_at;
    /// The publisher's epochs, oldest first, if they were asked for. The list is complete once the feed has started.
    std::pmr::vector<JournalLink::Epoch> epochs;
    /// The newest entries of that list, as of the last start.
    std::pmr::vector<JournalLink::Epoch> lineage;
    /// If the publisher lacks `known_epoch`: the latest one that it has, and the number at which this feed left that.
    std::optional<JournalLink::Epoch> fork;
    /// The last refusal that the application was told since the last start, with its subscription.
    std::pair<protocol::topics::Denial, std::uint64_t> denial = {};

    bool is_from_now = false;  ///< its subscription gave it neither a position nor a start in the past
    std::uint8_t repeats = 0;  ///< of such an open, since the last offer
    protocol::Time subscribed_at;
    protocol::Time born;  ///< the topic, on our clock, and not before the truth

    std::pmr::vector<ValuesDue> values_due;  ///< which the publisher has answered, oldest first
    bool lacks_values_end = false;           ///< it wants the latest of all keys, and has yet to learn where those end
    std::uint64_t values_token = 0;          ///< of the unanswered request for that; 0: there is none
    std::uint64_t snapshot_end = 0;          ///< of its last start; 0: none
};

inline void Feed::add_run(const std::byte* records, protocol::topics::RunSize run, std::vector<Item>& items) {
    Item& item = items.emplace_back();  // in place: copying fields that were just stored would stall
    item.bytes = records;
    item.number = std::exchange(next, next + run.count);
    item.size = static_cast<std::uint32_t>(run.bytes);
    item.label = label;
    item.peer = publisher;
    item.count = static_cast<std::uint32_t>(run.count);
}

inline std::size_t Feed::take_from_log(std::span<std::byte> buffer, std::vector<Item>& items) {
    using protocol::topics::RunSize;
    if (!cursor || cursor->told() != next) [[unlikely]] {
        return 0;
    }
    const protocol::topics::RecordWord lone = cursor->take_lone(buffer);
    const RunSize run = lone.value != 0 ? RunSize{lone.size(), 1} : cursor->take_run(buffer);
    if (run.count != 0) [[likely]] {
        add_run(buffer.data(), run, items);
    }
    return run.bytes;
}

}  // namespace bowline::topics
