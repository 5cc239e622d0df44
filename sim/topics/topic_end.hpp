#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "control/log.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "protocol/random.hpp"
#include "protocol/settings.hpp"
#include "sim/clock.hpp"
#include "sim/journal/journal_end.hpp"
#include "sim/journal/machine.hpp"
#include "sim/recorder/simulated_recorder.hpp"
#include "sim/topics/deed.hpp"
#include "sim/topics/lent_log.hpp"
#include "sim/topics/list_oracle.hpp"
#include "sim/topics/sim_topics_poller.hpp"
#include "sim/topics/topic_oracle.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::sim {

class IngestEnd;
class ReplicaEnd;
class TopicEnd;
struct ReplicaWorld;

/// What the processes of a simulation that use topics have in common, and what outlasts them.
struct TopicWorld {
    TopicWorld(const Clock& time, const std::vector<std::string>& node_names)
        : clock(time),
          names(node_names),
          oracle(clock, names),
          machines(names.size()),
          ends(names.size()),
          positions(names.size()) {}

    const Clock& clock;
    const std::vector<std::string>& names;
    TopicOracle oracle;
    std::vector<bool> knows_topics;
    std::vector<std::uint32_t> keys_wait_from = {};  ///< by node
    bool has_permissions = false;                    ///< some node is going to have rules
    std::vector<std::unique_ptr<Machine>> machines;  ///< nullptr: that node has no journal
    std::vector<TopicEnd*> ends;                     ///< nullptr: that process uses no topics
    /// What each node has stored, by publisher and name.
    std::vector<std::map<std::pair<std::string, std::string>, topics::Position>> positions;
    std::shared_ptr<ReplicaWorld> replicas;  ///< once a node uses a replicated topic
    std::uint64_t accepted = 0;              ///< messages published or submitted
    std::uint64_t replicated_delivered = 0;  ///< messages of replicated topics, handed to subscribers
    std::function<bool(NodeId from, NodeId to)> is_cut;
    /// Hears each event that an application is handed: node, peer, the topic's name.
    std::function<void(NodeId, NodeId, std::string_view, const topics::Item&)> listener;
};

/// The topics of a simulated process: the shipping topic manager, scheduler and logs, and an application that publishes
/// and reads under the oracle. Only the way in which a neighbour gets hold of a log is made up.
class TopicEnd final : public topics::Neighbours {
public:
    struct Options {
        NodeId node = kNoNode;
        std::size_t packet_bytes = 0;
        std::uint32_t throw_ppm = 0;
        std::function<bool(dataplane::PeerIndex)> is_neighbour;  ///< over a link with logs
        std::function<void()> wake;                              ///< gives the process a turn
        control::LogSink log;
        std::optional<dataplane::multicast::Setup> multicast = {};
    };

    TopicEnd(TopicWorld& world, SimPoller& peers, Options options, const protocol::Settings& settings,
             protocol::Random random);
    /// The end of the process.
    ~TopicEnd() override;

    [[nodiscard]] dataplane::topics::TopicScheduler& scheduler() { return scheduler_; }
    [[nodiscard]] const dataplane::topics::TopicScheduler& scheduler() const { return scheduler_; }
    [[nodiscard]] const topics::TopicManager& manager() const { return manager_; }
    [[nodiscard]] bool release_peer(dataplane::PeerIndex peer) { return manager_.release_peer(peer); }

    [[nodiscard]] SimTopicsPoller& poller() { return poller_; }
    /// nullptr unless it uses a replicated topic.
    [[nodiscard]] const ReplicaEnd* replicas() const { return replicas_.get(); }

    /// What its list of topics still lacks of that node; nullptr if nothing.
    [[nodiscard]] const char* list_owed(NodeId publisher) const { return list_oracle_.owed(publisher); }

    /// Done in the next turn.
    void order(const TopicDeed& deed) { deeds_.push_back(deed); }

    // The application around a poll, in this order. One that is stalled calls only the first and the last.
    /// Returns whether its handler is free for the items of topics.
    [[nodiscard]] bool before_poll(Time local);
    /// Shows the oracle what a handler would see.
    void on_read(std::span<const SimItem> items);
    /// False if the handler throws.
    [[nodiscard]] bool handle(const topics::Item& item);
    /// If the handler has had an item, it publishes what is due.
    void answer();
    void after_poll();
    /// The application stores its position with each message, so a crash inside a poll does not repeat any.
    void before_crash() {
        if (handler_.items != 0) {
            manager_.confirm(turn_at_, handler_.items);
        }
    }
    /// Publishes and submits what is due.
    void send();
    /// Brings the lent logs up to date, and shows the oracle what has got into them and into the channels.
    void show_what_is_exposed();

    void begin_stop();
    [[nodiscard]] bool is_stopping() const { return is_stopping_; }
    void give_up_submissions();
    /// The last step of a stop.
    void close_journal();
    /// In a call of its disk. It then does nothing more.
    [[nodiscard]] bool has_died() const { return journal_ && journal_->has_died(); }
    /// When the next turn is due, unless something arrives.
    [[nodiscard]] Time deadline(Time local, bool polls);
    /// Whether a channel's log has grown since the last turn. deadline() then asks for another at once.
    [[nodiscard]] bool has_multicast_news() const {
        return shared_state_.ready.has_any(dataplane::topics::ReadyTopics::Reader::multicast);
    }
    /// As of the last deadline(), or since.
    [[nodiscard]] bool is_busy() const;

private:
    /// It stays while a neighbour reads it.
    struct Memory {
        dataplane::topics::ActivityRing activity_ring{};
        std::map<protocol::topics::TopicId, std::shared_ptr<dataplane::LargeBuffer>> logs;
    };
    struct Own {
        topics::Topic* topic;
        LogId id;
    };
    struct Job {
        Own own;
        TopicDeed deed;
        Time due;
        std::uint64_t done = 0;
        bool is_held = false;  ///< it goes on only when the topic manager says that there is room
    };

    /// See TopicDeed::stores_after.
    struct Storing {
        std::map<std::uint64_t, Duration> delays;  ///< by subscription
        Time at = Time::never();
    };
    struct Handler {
        Duration time;                    ///< for each item
        Time free_at;                     ///< it does not poll before this
        std::size_t items = 0;            ///< that it has had in this poll
        std::uint64_t positions = 0;      ///< their sum, which also grows when messages are filtered out
        std::uint64_t newest_serial = 0;  ///< among the feeds, at the last poll
    };

    Answer share(dataplane::PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t epoch) override;
    [[nodiscard]] NodeId node_of(dataplane::PeerIndex peer) const {
        return world_.oracle.node_of_peer(options_.node, peer);
    }
    void carry_out(Time local, const TopicDeed& deed);
    /// nullptr if the journal or the permissions refuse.
    const Own* open(Time local, const TopicDeed& deed, topics::FeedTail* tail = nullptr);
    void begin_ingest(Time local, const TopicDeed& deed);
    ReplicaEnd& use_replicas();
    void unpublish(const TopicDeed& deed);
    void release(const topics::Topic& topic);
    void change_keys(const TopicDeed& deed);
    void subscribe(Time local, const TopicDeed& deed);
    void record(Time local, const TopicDeed& deed, const topics::Interest& interest);
    [[nodiscard]] bool has_room_to_read() const { return !recorder_ || recorder_->has_room(); }
    void store_positions(std::uint64_t subscription);
    void store_delayed_positions();
    void check_positions();
    void publish(Time local, Job& job);
    void check_item(const topics::Item& item);
    void wake_neighbours() const;

    // topic_end_permissions.cpp
    void begin_with_permissions();
    void permit(Time local, const TopicDeed& deed);
    [[nodiscard]] Answer lend(NodeId reader, protocol::topics::TopicId topic, std::uint64_t epoch);
    void restrict_log(const topics::Topic& topic);

    TopicWorld& world_;
    const Options options_;
    protocol::Random random_;
    const std::shared_ptr<Memory> memory_ = std::make_shared<Memory>();
    dataplane::topics::SharedState shared_state_;
    dataplane::topics::TopicScheduler scheduler_;
    topics::TopicManager manager_;
    SimTopicsPoller poller_;
    ListOracle list_oracle_{world_, options_.node, manager_.list_asking()};
    std::optional<JournalEnd> journal_;
    std::optional<SimulatedRecorder> recorder_;
    std::unique_ptr<ReplicaEnd> replicas_;
    std::unique_ptr<IngestEnd> ingest_;
    std::map<std::string, Own, std::less<>> topics_;
    std::map<topics::Label, LogId> logs_;                      ///< also of closed topics
    std::multimap<std::string, std::uint64_t> subscriptions_;  ///< ids, by pattern
    Time turn_at_;                                             ///< of the present turn, or the last
    Storing storing_;
    Handler handler_;
    std::deque<TopicDeed> deeds_;
    std::vector<Job> jobs_;
    std::map<protocol::topics::TopicId, LentLog> lent_;                            ///< only with permissions
    std::map<protocol::topics::TopicId, protocol::multicast::PacketNumber> cast_;  ///< the next to show the oracle
    bool is_due_ = false;
    bool is_stopping_ = false;
};

}  // namespace bowline::sim
