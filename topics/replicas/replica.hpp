#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "topics/replicas/figures.hpp"
#include "topics/replicas/repair.hpp"
#include "topics/replicas/replica_log.hpp"
#include "topics/replicas/submitter.hpp"

namespace bowline::topics::replicas {

/// This node's replica of one topic. Frames only change its state, and serve() acts on that. Time decides when it tries
/// something; the record and the epochs decide what is safe.
class Replica {
public:
    /// The node's own submitter to this topic, or nullptr.
    using FindSubmitter = std::function<Submitter*()>;

    Replica(Context& node, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened, FindSubmitter own,
            Time now);

    [[nodiscard]] const std::string& topic() const { return settings_.topic; }
    [[nodiscard]] std::uint64_t key() const { return key_; }
    [[nodiscard]] const ReplicaLog& log() const { return log_; }
    [[nodiscard]] bool leads() const { return leading_.has_value(); }
    [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
    [[nodiscard]] std::uint64_t commit() const { return commit_; }
    [[nodiscard]] ReplicaFigures figures() const;

    void serve(Time now);
    void on_hello(PeerIndex peer);
    void on_new_stream(PeerIndex peer);
    /// The node has new rules. By its return, a replica that they exclude gets no later message (R29).
    void on_rules();
    /// False for a frame that no replica or submitter sends.
    bool on_frame(Time now, PeerIndex peer, const Frame& frame);
    /// `records` and `part`. Nothing if they are not for this replica, and otherwise whether they are well-formed. It
    /// changes nothing that figures() reads.
    std::optional<bool> on_data(PeerIndex peer, const Frame& frame);
    void on_answer(Time now, StoreAnswer answer);
    void on_order(Time now, std::shared_ptr<Order> order);

    void begin_stop();
    /// Whether it has handed over or cannot, and offers all that it knows to be committed.
    [[nodiscard]] bool is_drained() const;
    void end();

private:
    /// A replica that answers may need this many times `failover_after` for its disk, or for the record store.
    static constexpr std::int64_t kPatienceFactor = 4;

    /// Another replica.
    struct Other {
        std::string name;
        std::optional<PeerIndex> peer = {};  ///< once it has said hello
        std::optional<Status> status = {};   ///< the last, on the present stream
        CommitPoint committed = {};          ///< likewise
        Time heard_at = {};
        bool is_permitted = true;  ///< by this node's rules
        Status sent = {};
        Time blocked_since = Time::never();
        bool owes_status = true;
        // While this one leads.
        Time advanced_at = {};              ///< when it last had everything, or acknowledged more
        std::uint64_t join_mark = 0;        ///< the commit mark of the last heartbeat
        bool is_joining = false;            ///< commits wait for it, so that it can reach the commit mark
        bool is_served = false;             ///< it has a cursor
        protocol::topics::TopicId log = 0;  ///< in this topic
        std::uint64_t serial = 0;           ///< for this request
    };
    /// A submitter that has joined.
    struct Client {
        enum class Phase : std::uint8_t { joined, waiting, resumed, reading, denied };

        std::uint64_t run = 0;
        Phase phase = Phase::joined;
        std::uint64_t round = 0;  ///< it is told where to go on once this round is confirmed,
        std::uint64_t mark = 0;   ///< and this number is committed
        std::uint64_t serial = 0;
        std::uint64_t told = 0;  ///< as committed
        Time blocked_since = Time::never();
        protocol::topics::TopicId log = 0;
        RecordReader reader;
    };
    struct Leading {
        Time since;
        std::uint64_t first = 0;  ///< of its epoch; 0 until the log has been told to begin that
        std::uint64_t confirmed_round = 0;
        bool has_committed = false;  ///< all that it has inherited
        bool is_announced = false;
        std::vector<Member> asked = {};  ///< to be added, by swaps whose outcome is not known
        std::string successor = {};
        Time hand_over_until = {};
        Time reached_at;   ///< when it last had a submitter, or no follower had
        Time advanced_at;  ///< when its own disk last had everything, or synced more
        std::uint64_t stored = 0;
        std::uint64_t damages = 0;  ///< that had been found when it took over
    };
    struct Following {
        enum class Phase : std::uint8_t { new_leader, asking, matching, idle, opening, reading };

        PeerIndex leader = 0;
        Phase phase = Phase::new_leader;
        std::uint64_t serial = 0;
        Time answer_by = {};     ///< or it asks again
        Duration patience = {};  ///< for that
        Pieces state = {};
        std::uint64_t gap_end = 0;  ///< not 0: the leader lacks the messages from the log's end up to there
        Epochs epochs = {};
        std::optional<Summary> summary = {};
        std::uint64_t goal = 0;  ///< not 0: the log has to go on there
        std::uint64_t epoch_end = 0;
        protocol::topics::TopicId log = 0;
        bool has_cursor = false;
        bool is_refused = false;  ///< the leader lacks committed messages
    };

    // replica.cpp
    [[nodiscard]] Member self() const { return {name_, log_.copy()}; }
    [[nodiscard]] const std::vector<std::string>& replicas() const {
        return record_ ? record_->replicas : settings_.replicas;
    }
    [[nodiscard]] bool is_listed() const;
    [[nodiscard]] std::size_t in_sync_min(std::size_t replicas) const;
    [[nodiscard]] std::size_t in_sync_min() const { return in_sync_min(replicas().size()); }
    [[nodiscard]] Duration interval() const { return settings_.failover_after / 4; }
    /// Whether a frame that supersedes earlier ones has to wait. If so, it sees to a later attempt.
    bool is_blocked(PeerIndex peer, Time& since) const;
    [[nodiscard]] bool is_heard(const Other& other) const {
        return other.status && now_ < other.heard_at + settings_.failover_after;
    }
    /// Whether it is there, and both nodes' rules let the two work together.
    [[nodiscard]] bool is_partner(const Other& other) const {
        return is_heard(other) && is_permitted_ && other.is_permitted && !other.status->has(Status::kExcludes);
    }
    [[nodiscard]] bool hears_leader() const { return following_ && now_ < leader_heard_at_ + settings_.failover_after; }
    [[nodiscard]] std::uint64_t submitters_up() const;
    [[nodiscard]] const Other* other_named(const std::string& name) const;
    [[nodiscard]] Other* other_at(PeerIndex peer);
    void list_others();
    [[nodiscard]] bool is_permitted(const std::string& name) const;
    void stop_following();
    void tend_repair();
    void excuse_pause(Time now);
    void on_status(Time now, Other& other, const Status& status);
    void enter_epoch(Time now, std::uint64_t epoch);
    [[nodiscard]] Status status() const;
    void send_statuses();
    /// Whether another replica knows that this one is stopping, and goes on.
    [[nodiscard]] bool has_heir() const;
    void log(protocol::LogLevel level, const std::string& text) const;

    // replica_record.cpp
    void ask_store(std::optional<Record> wanted);
    [[nodiscard]] bool may_ask_store() const { return !is_asking_ && retry_at_ <= now_; }
    void tend_record();
    void take_record(Time now, Record record);
    /// Another replica that knows a message to be committed which this one lacks, or nullptr (R41).
    [[nodiscard]] const Other* ahead_in_commits() const;
    /// An in-sync member that a copy with changed attributes has to hear before it takes over, or nullptr.
    [[nodiscard]] const Member* missing_witness() const;
    /// The replica with the best copy, if that is better than this one's; otherwise nullptr.
    [[nodiscard]] const Other* better_copy() const;
    [[nodiscard]] bool is_outdated(const Record& record) const;
    void try_claim();
    void try_create();
    [[nodiscard]] Record successor_record(std::uint64_t epoch) const;

    // replica_orders.cpp
    void tend_order();
    /// Returns the refusal, or an empty string once the order is carried out. Nothing while it is under way.
    std::optional<std::string> hand_over_on_order(const Order& order);
    std::optional<std::string> change_replicas(const Order& order);
    std::optional<std::string> force(bool discards_better_copy);
    [[nodiscard]] std::string trouble() const;
    [[nodiscard]] std::string trouble_without_record() const;
    [[nodiscard]] std::string trouble_with_others() const;
    [[nodiscard]] std::string trouble_with_leading() const;
    [[nodiscard]] std::string advice_to_force() const;
    void report_trouble();

    // replica_leading.cpp
    void lead();
    void step_down();
    [[nodiscard]] bool is_leading_log() const { return leading_ && log_.is_ready() && log_.epoch() == epoch_; }
    /// The status of a follower that acknowledges this epoch with that copy, or nullptr.
    [[nodiscard]] const Status* ack_of(const Member& member) const;
    void advance_commit();
    [[nodiscard]] bool is_failing(const Member& member) const;
    void tend_in_sync(bool is_heartbeat);
    [[nodiscard]] const Other* best_successor(bool needs_submitters = false) const;
    void hand_over(const Other& successor, const char* why);
    void tend_office();
    bool on_follow(Other& other, const Frame& frame);
    void stop_serving(Other& other);

    // replica_submissions.cpp
    bool on_client_frame(PeerIndex peer, const Frame& frame);
    void serve_clients();
    void serve_client(PeerIndex peer, Client& client);
    /// Returns false if a record is not what a submitter sends.
    bool take_submissions(PeerIndex peer, Client& client, RecordReader& reader, std::size_t bytes_max);

    // replica_following.cpp
    void follow();
    bool match_leader();
    bool on_leader_frame(const Frame& frame);
    bool take_leaders_records(const Frame& frame);
    void ask_leader(std::uint64_t first);
    [[nodiscard]] bool is_following_log() const;

    Context& node_;
    const ReplicaSettings settings_;
    const FindSubmitter own_submitter_;
    const std::string name_;
    const std::uint64_t key_;
    const std::uint64_t process_;
    ReplicaLog log_;
    Repair repair_;
    RepairServer repair_server_;
    const Time started_at_;
    Time now_;  ///< of the last serve()
    Time heartbeat_at_;
    std::uint64_t epoch_;  ///< the latest that it knows. It acknowledges no other
    std::uint64_t commit_;
    std::uint64_t round_ = 0;
    std::uint64_t last_serial_ = 0;
    std::uint64_t leader_changes_ = 0;
    std::vector<Other> others_;
    std::uint64_t replicas_hash_ = 0;
    std::map<PeerIndex, Client> clients_;
    std::optional<Leading> leading_;
    std::optional<Following> following_;
    RecordReader from_leader_;
    Time leader_heard_at_;
    Time outranked_since_ = Time::never();  ///< by an in-sync replica, while it would otherwise take over
    bool is_permitted_ = true;              ///< by its own rules
    bool has_caught_up_ = false;            ///< in this process. Until then, its disk may have gone back in time
    bool is_asked_to_lead_ = false;
    bool is_stopping_ = false;
    bool has_told_of_stop_ = false;

    std::optional<Record> record_;  ///< the latest that it has ever read
    std::uint64_t revision_ = 0;    ///< of what the store had at its last answer
    std::uint64_t epoch_when_asked_ = 0;
    bool is_asking_ = false;
    bool lacks_record_ = false;  ///< the store has none, or an outdated one
    std::string store_error_;
    Time read_at_;
    Time retry_at_;

    std::shared_ptr<Order> order_;
    Time order_until_;
    std::uint64_t ordered_epoch_ = 0;  ///< not 0: the order is under way, and began in this epoch
    std::string trouble_;
    Time trouble_since_;
    std::string reported_trouble_;
};

}  // namespace bowline::topics::replicas
