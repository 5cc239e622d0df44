#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/topics/notices.hpp"
#include "sim/clock.hpp"
#include "sim/content.hpp"
#include "sim/journal/deed.hpp"
#include "topics/publish/topic.hpp"

/// What the oracle of topics remembers of publishers and their disks.
namespace bowline::sim {

/// Counts the logs of a simulation from 1. Each process that publishes under a name has one of its own.
using LogId = std::uint64_t;

/// One step in which a journal has written, or tried to.
struct WriteRecord {
    Time at;
    std::string first_file;  ///< it has touched no segment outside these two
    std::string last_file;
    std::uint64_t wall_ns = 0;  ///< what the system clock showed
};

/// A message that an ingest has published.
struct DatagramRecord {
    std::vector<std::byte> bytes;
    protocol::topics::Notices notices;
};

struct MessageRecord {
    [[nodiscard]] std::vector<std::byte> content(std::uint64_t number) const {
        if (datagram != nullptr) {
            return datagram->bytes;
        }
        std::vector<std::byte> bytes(size);
        fill_content({.incarnation = log, .number = number}, bytes);
        return bytes;
    }

    LogId log = 0;  ///< in which it was published
    std::size_t size = 0;
    std::optional<std::uint64_t> key;
    Time published;
    std::shared_ptr<const WriteRecord> write = {};
    bool is_excused = false;  ///< the journal has left it out, or removed it, with a right to
    bool is_written = false;  ///< `write` has succeeded
    bool is_stamped = false;  ///< with the true time of day at `published`
    std::shared_ptr<const DatagramRecord> datagram = {};
    bool retires_key = false;
};

/// The system clock of a machine.
struct WallClockRecord {
    Duration error = {};  ///< how far it is ahead
    Duration lowest_error = {};
    bool had_small_step = false;  ///< one that a journal may not treat as a step
    bool was_read_wrong = false;
    bool misled_earlier_process = false;
};

struct DiskRecord {
    JournalConfig config;
    WallClockRecord clock;
    bool has_retention_failed = false;  ///< on a log without a writer, possibly in the sync of its newest segment
    bool is_busy = false;
    bool is_full = false;
    std::uint64_t errors_left = 0;  ///< that have been armed, and have ended no journal yet
    std::uint64_t power_cuts = 0;
    std::set<std::string> harmed_files;
    std::set<std::string> removed_files;  ///< since their log was last opened
    std::set<std::shared_ptr<const WriteRecord>> harmed_writes;
};

/// What a journal has said of itself.
struct JournalRecord {
    std::string path;
    bool delivers_synced = false;
    std::uint64_t power_cuts = 0;  ///< before it was opened
    std::uint64_t oldest = 1;
    std::uint64_t written = 0;
    std::uint64_t synced = 0;
    std::uint64_t skipped = 0;
    bool has_failed = false;
    bool has_refused = false;  ///< a message, for that reason
    // What its application is yet to hear of.
    std::uint64_t untold_skipped = 0;
    bool is_full_untold = false;
    bool is_failure_untold = false;
    bool is_full = false;
};

struct LogRecord {
    struct Hold {
        std::uint64_t serial;
        std::uint64_t from;   ///< the first number that was published under it
        std::uint64_t first;  ///< no earlier number has been held, by it or by those that it directly follows
    };

    NodeId node;
    std::string name;
    Time born;
    const topics::Topic* topic;  ///< nullptr once its process has ended
    std::uint64_t epoch;
    std::uint64_t first;
    std::uint64_t last = first - 1;
    std::uint64_t shown = last;                       ///< the last that subscribers can have
    std::optional<std::uint64_t> shown_at_stop = {};  ///< `shown` when its node began to stop
    bool is_stopping = false;
    bool is_closed = false;   ///< `topic` is then nullptr once it has been freed
    bool is_end_owed = true;  ///< its process has not ended
    /// With a journal, also those of earlier processes. A number that recovery has passed over has none.
    std::map<std::uint64_t, MessageRecord> messages = {};
    std::map<std::uint64_t, std::uint64_t> newest = {};  ///< numbers, by key
    std::set<std::uint64_t> retired = {};                ///< keys, at any time
    std::map<NodeId, Hold> holds = {};
    std::set<NodeId> openers = {};  ///< whose opens this process has had
    std::optional<JournalRecord> journal = {};
    LogId id = 0;
    LogId parent = 0;                 ///< whose files it has recovered; 0: none
    std::uint64_t parent_synced = 0;  ///< in those files
    bool is_superseded = false;       ///< a backup has been restored since its process ran
};

/// Call in the order of numbers.
inline void note_newest(LogRecord& log, std::uint64_t number, const MessageRecord& message) {
    if (message.key && message.retires_key) {
        log.newest.erase(*message.key);
        log.retired.insert(*message.key);
    } else if (message.key) {
        log.newest[*message.key] = number;
    }
}

}  // namespace bowline::sim
