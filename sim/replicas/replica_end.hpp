#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "sim/replicas/copy_oracle.hpp"
#include "sim/replicas/record_store.hpp"
#include "sim/replicas/replica_oracle.hpp"
#include "sim/replicas/service.hpp"
#include "sim/topics/topic_end.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::sim {

/// What the processes that use replicated topics have in common, and what outlasts them.
struct ReplicaWorld {
    SimRecordStore store;
    std::map<std::string, ReplicaOracle> oracles;  ///< by topic
    std::map<std::string, CopyOracle> copies;      ///< likewise
    /// What each node's subscriber has stored, by topic.
    std::map<std::pair<NodeId, std::string>, topics::Position> positions;
    std::map<std::string, std::string> record_names;  ///< of the topics that are in a group
    std::uint64_t processes = 0;
};

/// The replicas, submitters and subscribers of a simulated process: the shipping code, under the oracle.
class ReplicaEnd {
public:
    struct Parts {
        NodeId node;
        TopicWorld& world;
        topics::TopicManager& manager;
        JournalEnd* journal;  ///< nullptr if the node has no disk
        control::LogSink log;
        /// Zeros for the next topic, which neighbours may map.
        std::function<std::span<std::byte>(std::size_t bytes)> allocate;
        std::function<void(const topics::Topic&)> adopt;
        std::function<void()> on_published;
    };

    /// All parts outlive this.
    ReplicaEnd(Parts parts, protocol::Random random);

    void carry_out(Time local, const std::string& topic, const ReplicaDeed& deed);
    /// Before a poll: hands over the store's answers.
    void take_answers();
    /// Between the two halves of a poll: shows the oracle what has been committed.
    void check();
    /// Returns false if the item is not about a replicated topic.
    bool handle(const topics::Item& item);
    /// After a poll. `has_room`: a submission that was held is worth another try.
    void submit(Time local, bool has_room);
    void begin_stop() { is_stopping_ = true; }
    [[nodiscard]] Time deadline(Time local) const;

    /// What is left to do, if all faults have ended; nullptr if nothing.
    [[nodiscard]] const char* owed() const;
    /// These three are for expectations. The first is the subscriber's last message, or else the replica's commit mark.
    [[nodiscard]] std::uint64_t committed(const std::string& topic) const;
    [[nodiscard]] bool leads(const std::string& topic) const;
    [[nodiscard]] bool is_in_sync(const std::string& topic) const;

private:
    struct Job {
        ReplicaDeed deed;
        Time due;
    };
    struct Submitting {
        topics::Topic* log = nullptr;
        topics::replicas::Submitter* submitter = nullptr;
        std::vector<Job> jobs;
        bool is_held = false;
        std::uint64_t checked = 0;  ///< as committed
        std::uint64_t reports_seen = 0;
        std::map<std::uint64_t, std::int64_t> droppable_ns;  ///< from when each message may be dropped
        std::optional<NodeId> leader;                        ///< its last
        std::uint64_t cut_from = UINT64_MAX;  ///< the link to that has been cut since before this message
    };
    struct Reading {
        std::uint64_t history = 0;
        std::uint64_t next = 1;
        bool has_started = false;
    };
    struct Watching {
        topics::Label label = 0;  ///< of the shown topic
        topics::replicas::RecordReader reader;
        bool is_offered = false;
    };

    [[nodiscard]] const std::string& name() const { return parts_.world.names[parts_.node]; }
    [[nodiscard]] topics::replicas::Replication& replication() const { return *parts_.manager.replication(); }
    void expect(const std::string& topic, const std::string& violation) const;
    void keep(Time local, const std::string& topic, const ReplicaDeed& deed);
    void begin_submitting(Time local, const std::string& topic, const ReplicaDeed& deed);
    [[nodiscard]] const topics::replicas::Record* record_of(const std::string& topic) const;
    ReplicaOracle& use_oracle(const std::string& topic);
    /// Of the topics that have the same record.
    std::vector<ReplicaOracle*> oracles_of_group(const std::string& topic);
    topics::Topic& add_submissions(Time local, const std::string& topic, bool has_stamps);
    void read(Time local, const std::string& topic);
    void withdraw(const std::string& topic, const ReplicaDeed& deed);
    void begin_serving(Time local, const std::string& topic, const ReplicaDeed& deed);
    void serve(Time local);
    void on_dropped(const std::string& topic, NumberRange range);
    void damage_snapshot(const std::string& topic);
    void watch_link(Submitting& it) const;
    /// An event about the results of its service.
    void on_service_item(const std::string& topic, const topics::Item& item);
    void command(const std::string& topic, const ReplicaDeed& deed);
    void damage(const std::string& topic, std::uint64_t number);
    void check_replica(const std::string& topic, Watching& watching);
    void on_feed_item(const std::string& topic, const topics::Item& item);

    const Parts parts_;
    ReplicaWorld& world_;
    protocol::Random random_;
    const std::uint64_t process_;
    std::vector<SimRecordStore::Pending> pending_;
    std::map<std::string, Submitting> submitting_;
    std::map<std::string, Reading> reading_;
    std::map<std::string, Watching> watching_;
    std::map<std::string, SimService> serving_;
    std::set<topics::Label> leaderless_;  ///< as it has been told
    bool is_stopping_ = false;
};

}  // namespace bowline::sim
