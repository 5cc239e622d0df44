#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "journal/fault.hpp"
#include "journal/reader.hpp"
#include "sim/clock.hpp"
#include "sim/ranges.hpp"
#include "sim/topics/permission_oracle.hpp"
#include "sim/topics/records.hpp"
#include "topics/common/item.hpp"
#include "topics/publish/topic.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::sim {

/// Checks the contract of topics against what applications do and are handed (R15 to R18, R20 to R23, R29 to R32). It
/// keeps its own record of every log, and only records violations. Thread: the one that runs the simulation.
class TopicOracle {
public:
    /// The node that `self` has in this slot, and the reverse. The simulation sets both.
    std::function<NodeId(NodeId self, dataplane::PeerIndex peer)> node_of_peer;
    std::function<dataplane::PeerIndex(NodeId self, NodeId node)> peer_of_node;

    struct NodeRecord {
        bool inquires = false;  ///< it asks about closed topics, and answers for its own (R56)
        std::set<std::pair<std::string, std::string>> freed_feeds;  ///< by publisher and topic, in this process
    };
    /// The simulation keeps these up to date.
    std::map<NodeId, NodeRecord> nodes;

    /// What a process has had of one publisher under one name, over all epochs.
    struct Reading {
        std::vector<NumberRange> messages;
        std::vector<NumberRange> gaps;
        std::vector<NumberRange> initial_values;
        std::vector<NumberRange> rewound;   ///< as told since the last start
        protocol::topics::Notices notices;  ///< as told since the last message
        std::uint64_t epoch = 0;
        LogId started_in = 0;
        std::uint64_t next = 0;
        bool is_open = false;
        bool is_refused = false;
        bool is_denied = false;  ///< it has been told so, and has had nothing since
        bool wants_latest = false;
        bool wants_replay = false;
        bool remembers_epochs = false;
        bool has_snapshot = false;            ///< at its start
        std::optional<std::uint64_t> stored;  ///< the last message, if it holds until it has stored
        std::uint64_t joined_by = 0;          ///< the last number that a snapshot at its start may have left out
        std::map<std::uint64_t, std::uint64_t> newest;    ///< the number that it has had last, by key
        std::map<std::uint64_t, std::uint64_t> added_at;  ///< by version of its key set
        std::uint64_t version_owed = 0;
        std::uint64_t conflates_to = 0;  ///< the last number that an overrun or a lag has let it conflate
        bool is_deferred = false;
        bool has_ended = false;
        bool is_incomplete = false;      ///< it has been told so since its start
        bool has_wanted_values = false;  ///< at its start
        bool has_resumed = false;        ///< its start has gone on from a position in that epoch
        Time earliest;                   ///< of a replicated topic: earliest_from_now() at its start
    };

    /// `names`: of all nodes. Both outlive this.
    TopicOracle(const Clock& clock, const std::vector<std::string>& names)
        : clock_(clock), names_(names), disks_(names.size()), subscriptions_(names.size()) {}
    void set_origin(Time origin) { origin_ = origin; }
    [[nodiscard]] Time origin() const { return origin_; }

    // — publishers —

    [[nodiscard]] std::uint64_t next_epoch() const { return logs_.size() + 1; }
    /// `topic` lives until on_end(). Without a journal, it has next_epoch().
    LogId on_open(NodeId node, const topics::Topic& topic);
    void on_publish(LogId id, std::uint64_t number, std::size_t size, std::optional<std::uint64_t> key,
                    bool retires_key = false);
    /// Call whenever the topic may have got messages from its stage.
    void on_shown(LogId id);
    /// Call whenever the topic's holders may have changed.
    void on_holders(LogId id);

    /// The application has closed the topic.
    void on_unpublish(LogId id);
    /// Its memory is about to be freed.
    void on_release(LogId id);

    // — journals: sim/journal/journal_oracle.cpp —

    [[nodiscard]] DiskRecord& disk(NodeId node) { return disks_[node]; }
    void on_backup(NodeId node);
    /// The node's files have been replaced by those of its last backup, if any.
    void on_restore(NodeId node);
    /// The journal has refused to open a log.
    void on_refusal(NodeId node, const std::string& name, const journal::Fault& fault);
    /// The topic has refused a message because its journal has failed.
    void on_final_refusal(LogId id) { logs_[id - 1].journal->has_refused = true; }
    /// on_open() for a topic whose log lies at `path`.
    LogId on_recovery(NodeId node, const topics::Topic& topic, const std::string& path);
    /// It has restored the newest message of each key.
    void on_latest_restored(LogId id);
    /// Each item of the files in turn, right after that.
    void on_read_back(LogId id, const journal::Item& item);
    /// After each step that may have written, also if the process has died of it. See WriteRecord.
    void on_write(LogId id, std::string first_file, std::string last_file, bool is_closing);
    /// After each step that the process has survived.
    /// `is_pausing`: the journal has messages that are not synced, and leaves its disk idle.
    void on_marks(LogId id, bool is_pausing = false);
    void on_close(LogId id);
    /// Each event that the publisher is handed.
    void on_journal_event(LogId id, const topics::Item& item);
    /// Of the topic that the node's present process has under that name.
    [[nodiscard]] LogId id_of(NodeId node, std::string_view name) const {
        return static_cast<LogId>(latest_log(node, name) - logs_.data()) + 1;
    }

    // — permissions —

    [[nodiscard]] PermissionOracle& permissions() { return permissions_; }
    [[nodiscard]] const PermissionOracle& permissions() const { return permissions_; }
    /// The message has been put into memory that the reader has, or sent to a group if that is kNoNode.
    void on_exposed(LogId id, std::uint64_t number, NodeId reader);
    /// on_item() for `subscription_denied` and `publisher_denied`. `name` may be a pattern.
    void on_denied(NodeId node, NodeId publisher, const std::string& name, const topics::Item& item);
    void on_incomplete(NodeId node, NodeId publisher, const std::string& name, const topics::Item& item);

    // — subscribers —

    void on_subscribe(NodeId node, std::uint64_t id, const topics::Interest& interest);
    void on_cancel(NodeId node, std::uint64_t id);
    void on_keys_added(NodeId node, std::uint64_t id, std::span<const std::uint64_t> keys, std::uint64_t version);
    void on_keys_removed(NodeId node, std::uint64_t id, std::span<const std::uint64_t> keys);
    void on_item(NodeId node, NodeId publisher, const topics::Feed& feed, const topics::Item& item);
    /// Whether a subscription of the node matches the name.
    [[nodiscard]] bool wants(NodeId node, std::string_view name) const { return earliest_for(node, name) != nullptr; }
    /// A replicated topic has that name. The present process of `knower`, unless that is kNoNode, knows it.
    void on_replicated(const std::string& name, NodeId knower) { replicated_[name].insert(knower); }
    /// on_item() for a replicated topic that the node wants().
    void on_replicated_item(NodeId node, const topics::Feed& feed, const topics::Item& item);

    /// What a subscription has returned as its positions, at any moment.
    void on_positions(NodeId node, const std::string& pattern, const std::vector<topics::Position>& positions);
    /// The application has marked the position as stored.
    void on_stored(NodeId node, const topics::Position& position);

    void on_stop(NodeId node);
    /// The node's process has ended.
    void on_end(NodeId node);
    void fail(NodeId node, const std::string& what);

    // — what is known —

    [[nodiscard]] const Reading& reading(NodeId node, NodeId publisher, const std::string& name) const;
    /// The messages that all of the node's processes have had.
    [[nodiscard]] std::vector<NumberRange> booked(NodeId node, NodeId publisher, const std::string& name) const;
    /// Of the node's latest log of that name; nullptr if it has none.
    [[nodiscard]] const MessageRecord* message(NodeId node, std::string_view name, std::uint64_t number) const;
    /// What the node has yet to get from a running publisher, or that has yet to hear of it; nullptr if nothing.
    [[nodiscard]] const char* owed(NodeId node, NodeId publisher) const;
    [[nodiscard]] std::uint64_t delivered() const { return delivered_; }
    [[nodiscard]] std::uint64_t gaps() const { return gaps_; }
    /// The messages that a process has had from before its publisher's memory begins.
    [[nodiscard]] std::uint64_t replayed() const { return replayed_; }
    [[nodiscard]] std::uint64_t rewinds() const { return rewinds_; }
    [[nodiscard]] const std::string& violation() const { return violation_; }

private:
    friend class IngestOracle;     // adds the datagrams to those records
    friend class RecordingOracle;  // compares a recording with the records of what was published

    struct Subscription {
        std::uint64_t id;
        topics::Interest interest;
        Time made;
        bool may_inherit = false;  ///< a topic that a cancelled one has begun to read
        /// With `since`: the last message of each publisher's topic that was synced and shown when it was made.
        std::map<std::pair<NodeId, std::string>, std::uint64_t> settled = {};
        std::map<std::uint64_t, std::uint64_t> keys = {};  ///< each with the version that has added it
        std::set<std::uint64_t> keys_ever = {};
    };
    using Item = topics::Item;

    [[nodiscard]] const Subscription* earliest_for(NodeId node, std::string_view name) const;
    [[nodiscard]] const LogRecord* latest_log(NodeId node, std::string_view name) const;
    /// The record of the files that the node would recover now; nullptr if it has none.
    [[nodiscard]] LogRecord* log_on_disk(NodeId node, const std::string& name);
    [[nodiscard]] NodeId node_named(const std::string& name) const;
    /// The latest that has this epoch, which a journal keeps across an orderly stop. nullptr if none has.
    [[nodiscard]] const LogRecord* log_of(NodeId node, std::string_view name, std::uint64_t epoch) const;
    /// The record of the files that the log has recovered; nullptr if there were none.
    [[nodiscard]] const LogRecord* parent_of(const LogRecord& log) const {
        return log.parent != 0 ? &logs_[log.parent - 1] : nullptr;
    }
    [[nodiscard]] const char* owed_by_journal(const LogRecord& log) const;
    [[nodiscard]] const char* owed_by_selection(NodeId node, const LogRecord& log, const Reading& reading) const;
    [[nodiscard]] const char* owed_by_closed(NodeId node, const LogRecord& log) const;
    void note_lag(NodeId node, const LogRecord& log, Reading& reading, const Item& item) const;
    /// A subscription from now that starts at this moment must not get a message from before the result.
    [[nodiscard]] Time earliest_from_now(const Subscription& subscription) const;
    [[nodiscard]] bool has_waited(const MessageRecord& message, Duration lag) const;
    [[nodiscard]] static bool is_wanted(const Subscription& subscription, const Reading& reading,
                                        std::optional<std::uint64_t> key, std::uint64_t number);

    // Each of these returns what is wrong, or nothing.
    /// Moves the reading over the numbers before `end`, if its subscription may leave messages out.
    [[nodiscard]] std::string pass_over(NodeId node, const LogRecord& log, Reading& reading, std::uint64_t end) const;
    [[nodiscard]] static std::string take_keyed(const Subscription& subscription, const LogRecord& log,
                                                Reading& reading, const Item& message, bool is_initial);
    [[nodiscard]] static std::string check_values(const Subscription& subscription, const LogRecord& log,
                                                  const Reading& reading, const Item& complete);
    /// `initial_value`, `keys_added`, `values_complete` and `ended`.
    [[nodiscard]] std::string take_selection_item(NodeId node, const LogRecord& log, Reading& reading,
                                                  const Item& item);
    [[nodiscard]] std::string take_item(NodeId node, const LogRecord& log, Reading& reading, const topics::Feed& feed,
                                        const Item& item);
    [[nodiscard]] std::string check_permission(NodeId node, const LogRecord& log, const Item& item) const;
    [[nodiscard]] std::string check_start(NodeId node, const LogRecord& log, const Reading& reading,
                                          const Item& item) const;
    [[nodiscard]] std::string check_next(NodeId node, const LogRecord& log, const Reading& reading,
                                         const Item& item) const;
    [[nodiscard]] std::string check_gap(NodeId node, const LogRecord& log, const Reading& reading,
                                        NumberRange gap) const;
    /// `bytes` are in their record.
    [[nodiscard]] static std::string check_message(const LogRecord& log, std::uint64_t number,
                                                   std::optional<std::uint64_t> key, std::span<const std::byte> bytes);
    [[nodiscard]] std::string check_recovery(const LogRecord& before, const LogRecord& log) const;
    /// Whether the files may lack these.
    [[nodiscard]] std::string check_missing(const LogRecord& log, NumberRange gap) const;
    /// The start of one who stood before `next` in `epoch`, which the journal may not have.
    [[nodiscard]] std::string check_continuation(const LogRecord& log, std::uint64_t epoch, std::uint64_t next,
                                                 const Reading& reading, std::uint64_t start) const;
    [[nodiscard]] std::string check_time(const LogRecord& log, const Subscription& subscription,
                                         std::uint64_t start) const;

    const Clock& clock_;
    const std::vector<std::string>& names_;
    Time origin_;
    PermissionOracle permissions_{clock_, names_};
    std::vector<LogRecord> logs_;
    std::vector<DiskRecord> disks_;
    std::map<NodeId, std::map<std::string, LogRecord>> backups_;   ///< the records at the last backup, by name
    std::map<NodeId, std::map<std::string, LogRecord>> restored_;  ///< those of the backup that was restored last
    std::vector<std::vector<Subscription>> subscriptions_;         ///< by node, the earliest first
    std::map<std::tuple<NodeId, NodeId, std::string>, Reading> readings_;
    std::map<std::tuple<NodeId, NodeId, std::string>, std::vector<NumberRange>> booked_;
    std::map<std::string, std::set<NodeId>> replicated_;  ///< see on_replicated()
    std::uint64_t delivered_ = 0;
    std::uint64_t gaps_ = 0;
    std::uint64_t replayed_ = 0;
    std::uint64_t rewinds_ = 0;
    std::string violation_;
};

}  // namespace bowline::sim
