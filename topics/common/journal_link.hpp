#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/doorbells.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/topics/layout.hpp"
#include "dataplane/topics/replay_queue.hpp"
#include "topics/common/item.hpp"

namespace bowline::topics {

class Holes;

/// A bit for each of the node's replicas. Beyond 64, several have the same.
using ReplicaMask = std::uint64_t;

/// What the journal's threads and the application's raise for each other. The flags wake nobody.
struct JournalBells {
    /// Any thread.
    void ring_replicas(ReplicaMask concerned) {
        replicas |= concerned;
        has_news = true;
    }

    std::atomic<bool> has_news{false};     ///< for the application: `replicas` or `topics` names something
    std::atomic<bool> is_awaited{false};   ///< for the Replayer: a cursor or an opening waits
    std::atomic<ReplicaMask> replicas{0};  ///< their files have changed, or a job of theirs is done
    /// By id: their links have changed.
    const std::unique_ptr<dataplane::Doorbells> topics =
        std::make_unique<dataplane::Doorbells>(protocol::topics::kTopicsMax);
    /// Has the writing thread look at its logs before its next round. Set before the first link is made. Any thread.
    std::function<void()> hurry = [] {};
    /// When the writing thread last looked at all logs, by the steady clock.
    std::atomic<std::int64_t> looked_at_ns{0};
};

/// All that a topic and its journal share. The topic's side never touches the disk.
class JournalLink : public std::enable_shared_from_this<JournalLink> {
public:
    enum class State : std::uint8_t { writing, full, failed };
    /// The messages of an epoch end where the next one begins.
    struct Epoch {
        std::uint64_t epoch = 0;
        std::uint64_t first = 1;
    };
    /// One peer's way into the files.
    struct Reader {
        /// In place of a peer: the node itself restores the newest message of each key.
        static constexpr PeerIndex kRestorer = std::numeric_limits<PeerIndex>::max();

        Reader(PeerIndex index, std::atomic<bool>& is_awaited, Reader* earlier)
            : peer(index), next(earlier), queue(is_awaited) {}

        const PeerIndex peer;
        Reader* const next;  ///< the one that was made before this
        dataplane::topics::ReplayQueue queue;
        // The application's thread sets `since`, and then raises `asked`. The Replayer sets `found`, and then
        // `answered`.
        std::atomic<std::int64_t> since{0};
        std::atomic<std::uint64_t> asked{0};
        std::atomic<std::uint64_t> found{0};
        std::atomic<std::uint64_t> answered{0};
    };

    /// What the application wants of the journal.
    struct Requests {
        /// Somebody waits for the sync of every message. Set before the journal's threads get the link.
        bool awaits_each_sync = true;
        /// The topic is closed. Each of the journal's threads finishes its part, and then counts `threads` down.
        std::atomic<bool> is_ending{false};
        std::atomic<bool> is_closed{false};     ///< the topic takes no more messages. It comes before `is_ending`
        std::atomic<bool> has_failed{false};    ///< see kEndFailed. It comes before `is_closed`
        std::atomic<std::uint64_t> sync_to{0};  ///< somebody waits until this number is synced
        std::atomic<std::uint64_t> seen_to{0};  ///< the last number that the program has seen as not synced
    };
    /// Whom ring() names.
    struct User {
        std::atomic<protocol::topics::TopicId> topic{0};
        ReplicaMask replica = 0;  ///< set before the journal's threads get the link
        bool is_replica = false;  ///< likewise
    };
    /// Thread: the writing one.
    struct alignas(dataplane::kCacheLine) WriteFigures {
        /// For a link that has no Appender.
        void copy_from(const WriteFigures& other) {
            for (const auto figure : {&WriteFigures::appended_bytes, &WriteFigures::file_bytes, &WriteFigures::segments,
                                      &WriteFigures::writes, &WriteFigures::written_bytes, &WriteFigures::syncs}) {
                (this->*figure).store(other.*figure, std::memory_order_relaxed);
            }
            last_sync_ns.store(other.last_sync_ns, std::memory_order_relaxed);
        }

        std::atomic<std::uint64_t> skipped{0};         ///< messages left out for lack of room
        std::atomic<std::uint64_t> appended_bytes{0};  ///< of records, by this process
        std::atomic<std::uint64_t> file_bytes{0};
        std::atomic<std::uint64_t> segments{0};
        std::atomic<std::uint64_t> writes{0};         ///< by this process, like the next two
        std::atomic<std::uint64_t> written_bytes{0};  ///< with headers
        std::atomic<std::uint64_t> syncs{0};

        // Whoever drives the Appender may time it.
        std::atomic<std::int64_t> sync_ns{0};  ///< in all
        std::atomic<std::int64_t> last_sync_ns{0};
        /// When the thread last found all that was written to be synced, by the steady clock. 0: `looked_at_ns`.
        std::atomic<std::int64_t> unsynced_since_ns{0};
    };
    /// Thread: the reading one.
    struct ReplayFigures {
        std::atomic<std::uint64_t> bytes{0};
        std::atomic<std::uint64_t> unreadable{0};  ///< times that a reader has met damage or an error
    };

    /// `history`: oldest first; the last is the present one. `next`: the number with which this process goes on.
    JournalLink(JournalBells& node_bells, std::vector<Epoch> history, std::uint64_t next, bool skips)
        : bells(node_bells),
          epochs(std::move(history)),
          first(next),
          may_skip(skips),
          oldest(next),
          taken(next - 1),
          written(next - 1),
          synced(next - 1) {}
    ~JournalLink() {
        for (Reader* it = newest_reader(); it != nullptr;) {
            std::pmr::polymorphic_allocator<>(readers_.memory).delete_object(std::exchange(it, it->next));
        }
    }
    JournalLink(const JournalLink&) = delete;
    JournalLink& operator=(const JournalLink&) = delete;

    // — the application's thread —

    /// Makes it if necessary. `memory` is the same in each call, and outlives this.
    Reader& reader(PeerIndex peer, std::pmr::memory_resource* memory) {
        if (Reader* const known = find_reader(peer); known != nullptr) {
            return *known;
        }
        readers_.memory = memory;
        Reader* const made =
            std::pmr::polymorphic_allocator<>(memory).new_object<Reader>(peer, bells.is_awaited, newest_reader());
        readers_.newest.store(made, std::memory_order_release);
        return *made;
    }
    /// Events for the application, without label and peer.
    [[nodiscard]] std::vector<Item> take_events() {
        if (!notices_.has_events.load(std::memory_order_relaxed) || !notices_.has_events.exchange(false)) {
            return {};
        }
        const std::lock_guard lock(notices_.mutex);
        return std::exchange(notices_.events, {});
    }
    /// Call when the topic's log has begun a segment.
    void on_segment(const dataplane::topics::LogView& log) const {
        if (is_filling(log) && state != State::failed) {
            bells.hurry();
        }
    }

    // — the journal's threads —

    /// Call after a change that the application's thread has to see.
    void ring() const {
        bells.topics->ring(user.topic);
        bells.ring_replicas(user.replica);
    }
    void tell(Item::Kind kind, std::uint64_t from, std::uint64_t last = 0) {
        const std::lock_guard lock(notices_.mutex);
        std::vector<Item>& events = notices_.events;
        if (kind == Item::Kind::journal_gap && !events.empty() && events.back().kind == kind &&
            events.back().second + 1 == from) {
            events.back().second = last;
        } else {
            events.push_back({.number = from, .second = last, .kind = kind});
        }
        notices_.has_events = true;
        ring();
    }
    void set_state(State next, std::string why) {
        const std::lock_guard lock(notices_.mutex);
        notices_.error = std::move(why);
        state = next;
    }

    // — any thread —

    /// Has all messages up to `number` synced without waiting for a round.
    void request_sync(std::uint64_t number) {
        for (std::uint64_t known = requests.sync_to; known < number && synced < number;) {
            if (requests.sync_to.compare_exchange_weak(known, number)) {
                return bells.hurry();
            }
        }
    }
    /// The program has read `synced` while `sent` was its last message. If an earlier read has found a message not
    /// synced, and that still is not, the program is waiting for it.
    void on_synced_read(std::uint64_t sent) {
        if (synced < sent && synced < requests.seen_to.exchange(sent)) {
            request_sync(sent);
        }
    }
    /// Whether an eighth of the log is not synced. The rest is room for what is published during the sync.
    [[nodiscard]] bool is_filling(const dataplane::topics::LogView& log) const {
        constexpr std::uint64_t kPart = dataplane::topics::kSegments / 8;
        const std::uint64_t segment = log.header().segment.load(std::memory_order_acquire);
        return segment >= kPart && synced + 1 < log.first_number(segment + 1 - kPart);
    }
    /// Empty while it is writing.
    [[nodiscard]] std::string error() const {
        const std::lock_guard lock(notices_.mutex);
        return notices_.error;
    }
    /// The start of the list of readers, which last as long as this.
    [[nodiscard]] Reader* newest_reader() const { return readers_.newest.load(std::memory_order_acquire); }
    [[nodiscard]] bool is_replaying(PeerIndex peer) const {
        const Reader* const found = find_reader(peer);
        return found != nullptr && found->queue.wanted().from != 0;
    }

    JournalBells& bells;
    const std::vector<Epoch> epochs;
    const std::uint64_t first;
    const bool may_skip;  ///< the topic goes on while the disk takes nothing
    /// The topic's slots have the newest of each key from before `first` too. Thread: the application's.
    bool has_restored_values = false;

    Requests requests;
    User user;
    std::atomic<unsigned> threads{2};  ///< of the journal, that still use the topic's log

    // A replica's files outlast its topics, and other replicas have the same messages.
    std::atomic<std::uint64_t> keep_from{UINT64_MAX};  ///< retention leaves this number and the later ones
    std::atomic<std::uint64_t> truncations{0};         ///< a reader that is older than the last one may be outdated
    std::shared_ptr<Holes> holes;                      ///< set like `user.replica`

    // The Appender writes these.
    std::atomic<State> state{State::writing};
    std::atomic<std::uint64_t> oldest;
    std::atomic<std::uint64_t> taken;  ///< the log may drop all up to this one
    std::atomic<std::uint64_t> written;
    std::atomic<std::uint64_t> synced;

    WriteFigures write_figures;
    ReplayFigures replay_figures;

private:
    /// The application's thread adds to them.
    struct Readers {
        std::atomic<Reader*> newest{nullptr};
        std::pmr::memory_resource* memory = nullptr;
    };
    /// From the journal's threads to the application.
    struct Notices {
        mutable std::mutex mutex;  ///< for the events and the error
        std::vector<Item> events;
        std::atomic<bool> has_events{false};
        std::string error;
    };

    [[nodiscard]] Reader* find_reader(PeerIndex peer) const {
        Reader* it = newest_reader();
        for (; it != nullptr && it->peer != peer; it = it->next) {
        }
        return it;
    }

    Readers readers_;
    Notices notices_;
};

}  // namespace bowline::topics
