#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/topics/cursor.hpp"
#include "dataplane/topics/held_cursor.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "protocol/time.hpp"
#include "protocol/topics/data_frames.hpp"
#include "topics/common/item.hpp"
#include "topics/common/journal_link.hpp"
#include "topics/publish/early_times.hpp"
#include "topics/publish/send_gate.hpp"

namespace bowline::topics {

/// An epoch has 53 bits, so that it survives a reader of JSON that knows only doubles.
[[nodiscard]] constexpr std::uint64_t epoch_from(std::uint64_t entropy) { return entropy >> 11U | 1U; }

enum class Role : std::uint8_t {
    plain,
    replicated,  ///< the committed messages of a replica
    // The others are private: they have a number, so that cursors can read them, but are offered to nobody.
    replica_log,  ///< all messages of a replica
    submissions,  ///< what this node submits to a replicated topic
};

/// For a closed topic that one subscriber reads from the journal. See Serving.
struct ServedTo {
    PeerIndex peer = 0;
    bool has_ended = false;  ///< its publisher has closed it, instead of stopping or crashing
};

struct TopicSettings {
    dataplane::topics::LogShape shape{.history_bytes = 16U << 20U, .keys_max = 4096, .keyed_message_max = 1024};
    std::vector<std::string> hold_for;
    bool hold_for_all = false;
    protocol::Duration hold_limit = protocol::Duration::s(10);
    std::uint32_t subscribers_max = 1024;
    bool has_timestamps = false;  ///< the shape's `keyed_message_max` then includes one
    Role role = Role::plain;
    std::size_t message_max = SIZE_MAX;  ///< if that is less than the shape allows
    std::optional<ServedTo> served = {};
};

/// A peer that reads one of this node's topics. The atomics change without the topic manager's lock.
struct Subscriber {
    std::uint64_t serial = 0;  ///< of its opening, which it repeats on a new stream
    dataplane::topics::Reading reading;
    std::uint64_t key_set = 0;  ///< that its last open has named; 0: none
    std::atomic<std::uint64_t> handled{0};
    std::atomic<bool> holds{false};
    std::atomic<bool> blocks{false};  ///< a send has been refused for its sake
    bool is_named = false;            ///< it holds once it has caught up
    bool shares_log = false;
    std::optional<PeerIndex> listens_as;  ///< itself, if its worker knows that it may take the topic's channel
    bool is_up = true;
    bool has_died = false;   ///< it holds for the process that has taken its place
    bool is_listed = false;  ///< the application has been told that it has joined, and not that it has left
    protocol::Time hold_ends = protocol::Time::never();  ///< while it blocks or is down
    // The `values_end` for the request that is being answered.
    std::uint64_t values_end = 1;
    bool lacks_values = false;
    std::uint32_t told_silence = 0;        ///< on its present stream; see FeedWatch
    std::atomic<std::uint64_t> missed{0};  ///< messages in its gaps, as it has last told
};

/// A topic's journal, as the topic is made with it.
struct Journaling {
    JournalLink* link = nullptr;  ///< nullptr: it has none
    /// Memory for a second log of the same shape, in which messages wait until they are synced. Empty: they do not.
    std::span<std::byte> stage = {};
};

struct Stage;

/// One of this node's topics.
struct Topic {
    enum class Phase : std::uint8_t {
        open,
        draining,  ///< it takes no more messages, but its stage may still have some
        ending,    ///< its subscribers are reading the rest
        gone,      ///< they have been let go, and its journal is being closed
        closed,    ///< its log must not be used
    };

    /// The peers that it remembers besides its subscribers.
    struct Peers {
        explicit Peers(std::pmr::memory_resource* memory)
            : refused(memory),
              denied(memory),
              kept_out(memory),
              declined(memory),
              unaware(memory),
              joined_holders(memory) {}

        std::pmr::set<PeerIndex> refused;  ///< they are offered the topic again when there is room
        std::pmr::set<PeerIndex> denied;   ///< by this node's rules, and that has been reported
        /// They were refused for lack of room, or lost the permission while they were reading, and have had no start
        /// since. They still count on the topic, so each new stream tells them whether it is withdrawn or gone.
        std::pmr::set<PeerIndex> kept_out;
        std::pmr::set<PeerIndex> declined;  ///< their own rules keep them from reading, and that has been reported
        std::pmr::set<PeerIndex> unaware;   ///< they have not acknowledged its end, or that its node stops
        std::pmr::set<std::size_t> joined_holders;  ///< the places in `hold_for` of those that have ever joined
    };
    struct Closing {
        protocol::Time gone_at;                     ///< at the latest, once it is ending
        std::uint64_t last = 0;                     ///< its last number, once it is not open
        std::uint8_t flags = 0;                     ///< of its `end` frames
        bool is_abandoned = false;                  ///< it is closed, and its replica does not look at it any more
        std::shared_ptr<const void> keep_journal;   ///< until it is discarded
        protocol::topics::Unpublished unpublished;  ///< by its ingest, once the node is stopping
    };
    /// The message that the application is writing.
    struct Claim {
        std::uint64_t ticket = 0;
        std::uint64_t number = 0;
        std::optional<std::uint64_t> key;
        /// For a short record that is written in several steps; see MessageWriter::commit_draft().
        alignas(8) std::array<std::byte, 256> draft = {};
    };
    /// Replicas and submitters change these, and Restorations the two about keys.
    struct OfReplica {
        bool is_withheld = false;        ///< a replicated topic is not offered yet, or submissions are not accepted yet
        bool has_heir = false;           ///< this node is stopping, and another replica goes on serving the subscribers
        bool has_slotless_keys = false;  ///< it has had a message with a key for which there was no room
        bool is_restoring = false;       ///< its slots still lack the keys from before its first number
        std::uint64_t leader_epoch = 0;  ///< in which this node leads it; 0: it does not
        ReplicaMask own_leader = 0;      ///< this node's replica, if it waits for the next submission
    };

    Topic(protocol::topics::TopicId number, Label own_label, std::string called, TopicSettings wanted,
          std::span<std::byte> memory, std::uint64_t log_epoch, protocol::Time now, JournalLink* link = nullptr,
          std::pmr::memory_resource* records = std::pmr::new_delete_resource());

    /// The topic to which the application sends: this one, or its stage.
    [[nodiscard]] Topic& front();
    [[nodiscard]] const Topic& front() const;
    /// Tells it from the earlier topics that had its id. Counted from 1.
    [[nodiscard]] std::uint64_t serial() const { return label - kOwnLabel + 1; }
    [[nodiscard]] protocol::topics::RecordWord word_for(std::size_t size, bool is_keyed) const {
        return protocol::topics::RecordWord::of(size, is_keyed, is_stamped);
    }
    [[nodiscard]] protocol::Time born() const { return early_times.born; }
    [[nodiscard]] bool is_replicated() const { return settings.role != Role::plain; }
    [[nodiscard]] bool is_of_program() const { return !is_replicated() || settings.role == Role::submissions; }
    [[nodiscard]] bool is_private() const { return settings.role >= Role::replica_log; }
    [[nodiscard]] bool is_served() const { return settings.served.has_value(); }
    /// Whether a key that has no slot may have had a message all the same.
    [[nodiscard]] bool may_lack_values() const {
        return replica.has_slotless_keys || (journal != nullptr && journal->first > 1 && !journal->has_restored_values);
    }
    void begin_segment() {
        writer.begin_segment();
        if (journal != nullptr) {
            journal->on_segment(writer.view());
        }
    }

    dataplane::topics::TopicWriter writer;
    const std::size_t message_max;
    const std::size_t keyed_message_max;
    const bool is_stamped;
    SendGate gate;
    Phase phase = Phase::open;
    const protocol::topics::TopicId id;
    const Label label;
    const std::string name;
    const TopicSettings settings;
    const std::uint64_t epoch;

    std::pmr::map<PeerIndex, Subscriber> subscribers;
    Peers peers;
    JournalLink* const journal;
    const std::atomic<std::uint64_t>* taken = nullptr;  ///< no later message may be dropped; nullptr: any may
    std::unique_ptr<Stage> stage;
    Closing closing;
    OfReplica replica;
    EarlyTimes early_times;  ///< its marks are only of Role::plain
    Claim claim;
};

/// The private log of a topic that delivers only what is synced. The journal reads this one. The topic's own log gets
/// each message later, so nothing that reads that, or its keys, needs to know.
struct Stage {
    Stage(const Topic& shown, std::span<std::byte> memory)
        : topic(shown.id, shown.label, shown.name, shown.settings, memory, shown.epoch, shown.born(), shown.journal),
          cursor(topic.writer.view()),
          released(cursor.number() - 1) {
        topic.gate.set_active(true);  // nobody is to be told of it
        topic.taken = &released;
    }

    Topic topic;
    dataplane::topics::HeldCursor cursor;
    std::atomic<std::uint64_t> released;
};

inline Topic::Topic(protocol::topics::TopicId number, Label own_label, std::string called, TopicSettings wanted,
                    std::span<std::byte> memory, std::uint64_t log_epoch, protocol::Time now, JournalLink* link,
                    std::pmr::memory_resource* records)
    : writer(memory, wanted.shape, log_epoch, link != nullptr ? link->first : 1, wanted.has_timestamps),
      message_max(std::min(
          wanted.message_max,
          wanted.shape.message_max() - (wanted.has_timestamps ? protocol::topics::RecordWord::kStampBytes : 0))),
      keyed_message_max(wanted.shape.keyed_message_max -
                        (wanted.has_timestamps ? protocol::topics::RecordWord::kStampBytes : 0)),
      is_stamped(wanted.has_timestamps),
      gate(is_stamped ? 0 : message_max + 1),
      id(number),
      label(own_label),
      name(std::move(called)),
      settings(std::move(wanted)),
      epoch(log_epoch),
      subscribers(records),
      peers(records),
      journal(link),
      early_times(records, now) {}

inline Topic& Topic::front() { return stage != nullptr ? stage->topic : *this; }
inline const Topic& Topic::front() const { return stage != nullptr ? stage->topic : *this; }

}  // namespace bowline::topics
