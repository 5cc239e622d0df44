#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/listing.hpp"
#include "journal/log.hpp"
#include "journal/recorder/recorder.hpp"
#include "sim/clock.hpp"
#include "sim/journal/sim_disk.hpp"
#include "sim/ranges.hpp"
#include "sim/topics/topic_oracle.hpp"

namespace bowline::sim {

inline constexpr const char* kRecordingFolder = "/recording";

/// Checks one node's recording (R28). It reads the files, and compares them with what the publishers have published
/// and with what the node's recorders were handed. It outlasts the node's processes.
class RecordingOracle {
public:
    using Position = journal::Recorder::Position;

    /// `topics` gets the violations. It and `disk` outlive this.
    RecordingOracle(NodeId node, TopicOracle& topics, SimDisk& disk) : node_(node), topics_(topics), disk_(disk) {}

    /// A recorder has recovered the files, and will resume from `positions`. Returns false if the disk is too busy for
    /// the check.
    [[nodiscard]] bool on_open(const std::vector<Position>& positions);
    void on_started(const journal::LogName& name, std::uint64_t first);
    void on_message(const journal::LogName& name, std::uint64_t epoch, std::uint64_t number);
    /// Call before the recorder writes its queues.
    void on_write();
    void on_left_out(const journal::LogName& name, NumberRange range);
    /// The recorder reports the position to the publisher.
    void on_stored(const Position& position);
    /// A call of the recorder has failed.
    void on_fault(const journal::Fault& fault);

    /// The messages in the files of a topic, from its oldest log to its newest.
    [[nodiscard]] std::vector<NumberRange> recorded(const journal::LogName& name);

private:
    /// The number of a message, and the epoch in which it was published.
    using MessageId = std::pair<std::uint64_t, std::uint64_t>;
    struct Handed {
        bool is_queued = false;
        bool may_be_left_out = false;
        bool is_reported_left_out = false;
        bool is_stored = false;
    };
    struct History {
        std::map<MessageId, Handed> current;  ///< what the newest log must have
        std::set<MessageId> earlier;          ///< what was stored before the topic started again at 1
        std::uint64_t logs_max = 0;
    };
    struct StoredLog {
        journal::LogInfo info;
        std::set<MessageId> messages = {};
    };
    using Logs = std::vector<StoredLog>;

    History& history_of(const journal::LogName& name) { return histories_[{name.publisher, name.topic}]; }
    [[nodiscard]] bool may_leave_out() const;
    /// Whether retention or damage may have removed the message.
    [[nodiscard]] bool may_lack(const StoredLog& log, MessageId message) const;
    [[nodiscard]] const LogRecord* published(const journal::LogName& name, std::uint64_t epoch) const;
    /// The message that has this number as of `epoch`, which may be later than its own.
    [[nodiscard]] std::optional<MessageId> id_of(const journal::LogName& name, std::uint64_t epoch,
                                                 std::uint64_t number) const;
    /// Checks the content and the epoch of each message. Returns nothing if the disk is busy or damaged.
    std::optional<Logs> read(const journal::LogName& name);
    journal::Outcome<void> read_messages(StoredLog& log);
    void check_nothing_lost(const journal::LogName& name, const Logs& logs);
    void check_newest(const Position& position, const Logs& logs);
    void fail(const journal::LogName& name, const std::string& what);

    const NodeId node_;
    TopicOracle& topics_;
    SimDisk& disk_;
    std::uint64_t repeated_errors_ = 0;  ///< the disk's, at the last fault
    std::uint64_t changed_ns_ = 0;       ///< of the folder; it changes when a backup is restored
    std::map<std::pair<std::string, std::string>, History> histories_;  ///< by publisher and topic
};

}  // namespace bowline::sim
