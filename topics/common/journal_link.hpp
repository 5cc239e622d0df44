#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/topics/replay_queue.hpp"
#include "topics/common/item.hpp"

namespace bowline::topics {

class Holes;

/// What the journal's threads and the application's raise for each other. They wake nobody.
struct JournalBells {
    std::atomic<bool> has_news{false};    ///< for the application: some JournalLink has changed
    std::atomic<bool> is_awaited{false};  ///< for the Replayer: a cursor or an opening waits
};

/// All that a topic and its journal share. The topic's side never touches the disk.
class JournalLink {
public:
    enum class State : std::uint8_t { writing, full, failed };
    /// The messages of an epoch end where the next one begins.
    struct Epoch {
        std::uint64_t epoch = 0;
        std::uint64_t first = 1;
    };
    /// One peer's way into the files.
    struct Reader {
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
            std::pmr::polymorphic_allocator<>(memory_).delete_object(std::exchange(it, it->next));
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
        memory_ = memory;
        Reader* const made =
            std::pmr::polymorphic_allocator<>(memory).new_object<Reader>(peer, bells.is_awaited, newest_reader());
        newest_reader_.store(made, std::memory_order_release);
        return *made;
    }
    /// Events for the application, without label and peer.
    [[nodiscard]] std::vector<Item> take_events() {
        if (!has_events_.load(std::memory_order_relaxed) || !has_events_.exchange(false)) {
            return {};
        }
        const std::lock_guard lock(mutex_);
        return std::exchange(events_, {});
    }

    // — the journal's threads —

    void tell(Item::Kind kind, std::uint64_t from, std::uint64_t last = 0) {
        const std::lock_guard lock(mutex_);
        if (kind == Item::Kind::journal_gap && !events_.empty() && events_.back().kind == kind &&
            events_.back().second + 1 == from) {
            events_.back().second = last;
        } else {
            events_.push_back({.number = from, .second = last, .kind = kind});
        }
        has_events_ = true;
        bells.has_news = true;
    }
    void set_state(State next, std::string why) {
        const std::lock_guard lock(mutex_);
        error_ = std::move(why);
        state = next;
    }

    // — any thread —

    /// Empty while it is writing.
    [[nodiscard]] std::string error() const {
        const std::lock_guard lock(mutex_);
        return error_;
    }
    /// The start of the list of readers, which last as long as this.
    [[nodiscard]] Reader* newest_reader() const { return newest_reader_.load(std::memory_order_acquire); }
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

    /// The topic is closed. Each of the journal's threads finishes its part, and then counts `threads` down.
    std::atomic<bool> is_ending{false};
    std::atomic<unsigned> threads{2};

    // A replica's files outlast its topics, and other replicas have the same messages.
    bool is_of_replica = false;                        ///< set before the journal's threads get the link
    std::atomic<std::uint64_t> keep_from{UINT64_MAX};  ///< retention leaves this number and the later ones
    std::atomic<std::uint64_t> truncations{0};         ///< a reader that is older than the last one may be outdated
    std::shared_ptr<Holes> holes;                      ///< set like `is_of_replica`

    // The Appender writes these.
    std::atomic<State> state{State::writing};
    std::atomic<std::uint64_t> oldest;
    std::atomic<std::uint64_t> taken;  ///< the log may drop all up to this one
    std::atomic<std::uint64_t> written;
    std::atomic<std::uint64_t> synced;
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
    /// When the oldest message that is not synced was seen, by the steady clock. Stale while there is none.
    std::atomic<std::int64_t> unsynced_since_ns{0};

    // The Replayer writes these.
    std::atomic<std::uint64_t> replayed_bytes{0};
    std::atomic<std::uint64_t> unreadable{0};  ///< times that a reader has met damage or an error

private:
    [[nodiscard]] Reader* find_reader(PeerIndex peer) const {
        Reader* it = newest_reader();
        for (; it != nullptr && it->peer != peer; it = it->next) {
        }
        return it;
    }

    std::atomic<Reader*> newest_reader_{nullptr};
    std::pmr::memory_resource* memory_ = nullptr;  ///< of the readers
    mutable std::mutex mutex_;                     ///< for the events and the error
    std::vector<Item> events_;
    std::atomic<bool> has_events_{false};
    std::string error_;
};

}  // namespace bowline::topics
