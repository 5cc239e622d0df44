#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/controller.hpp"
#include "control/membership.hpp"
#include "dataplane/control_messages.hpp"
#include "dataplane/spsc_ring.hpp"
#include "protocol/inspector.hpp"
#include "protocol/random.hpp"
#include "protocol/settings.hpp"
#include "sim/application.hpp"
#include "sim/clock.hpp"
#include "sim/host_end.hpp"
#include "sim/journal/deed.hpp"
#include "sim/multicast/multicast_end.hpp"
#include "sim/network.hpp"
#include "sim/oracle.hpp"
#include "sim/poll_loop.hpp"
#include "sim/scribble.hpp"
#include "sim/sim_port.hpp"
#include "sim/topics/deed.hpp"

namespace bowline::sim {

class TopicEnd;
struct TopicWorld;

/// A simulated node's configuration.
struct NodeConfig {
    std::string name;
    protocol::Settings settings;
    ApplicationConfig application;
    SimPortConfig port;
    std::uint16_t packet_bytes_max = 1472;  ///< UDP payload; 20 less with `ipv6`, as the same MTU allows
    std::uint32_t pool_packets = 4096;
    std::uint32_t data_packets_max = 2048;
    std::uint32_t received_packets_max = UINT32_MAX;
    std::uint32_t topic_packets_max = 256;  ///< in each direction, in addition to `pool_packets`
    /// Limits the window of topics until a scenario sets `window`. Scenarios of 0.3.0 count on this size.
    std::uint32_t topic_window_max = 128;
    std::uint16_t full_windows = 64;
    Duration turn = Duration::ns(500);  ///< loop period, from one turn's start to the next
    Duration clock_offset;              ///< node clock minus simulation clock
    Duration grain = Duration::ns(1);   ///< turns start at multiples of this
    bool host = false;                  ///< shares memory with the other nodes that have this
    bool discovers = false;             ///< starts without peers and learns them from set_members()
    bool ipv6 = false;                  ///< with the peers that have it too; it keeps IPv4 if others need that
    Station station;
    bool logs = false;  ///< with `host`: its messages go through logs, to the nodes that have this too
    bool copies_records = false;
    std::uint32_t log_segments = dataplane::WorkerConfig().log_segments;
    /// With `host`. Not 0: it has no device and never sleeps, and takes up to this many glances between two turns.
    std::uint32_t glances = 0;
    /// After a pause, its first poll works off the backlog, as in inline mode. That takes no simulated time.
    bool catches_up = false;
    std::optional<bool> short_cuts = {};  ///< see WorkerConfig. By default, every second node takes them
    bool knows_topics = true;             ///< otherwise its peers take it for a release from before those
    bool inquires = false;                ///< about closed topics (R56), unless it has a journal
    std::uint32_t keys_wait_from = 0;     ///< see TopicWriter::defer_keys_from(); 0: never
    JournalConfig journal = {};
    MulticastConfig multicast = {};
};

/// Messages in a log that its reader had not admitted when it died.
struct Unseen {
    const dataplane::LogChannel* log = nullptr;
    std::uint32_t conn_id = 0;
    NumberRange messages;
};

/// The key that a simulated node of this name starts with.
[[nodiscard]] protocol::PrivateKey simulated_key(const std::string& name);

/// A process on a simulated machine: the production worker and controller, the rings between them, an application and a
/// device. The engine's two threads are interleaved: in each of its turns, the application polls, and then control
/// acts.
///
/// A node takes a turn only when there may be work (a frame, deadline, command or offer). From outside this looks the
/// same as busy polling.
class Node final : public FrameSink {
public:
    /// `names`: all nodes in the simulation, including this one, in order.
    Node(const NodeConfig& config, NodeId id, const std::vector<std::string>& names, Clock& clock, Network& network,
         Oracle& oracle, PacketPool& pool, protocol::Random random);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // — the process —

    /// Starts a new incarnation. The node must not be running.
    void start();
    /// Kills the process instantly. The node must be running.
    void crash();
    /// Freezes the process, sets it aside and starts a new incarnation. Returns false, and does nothing, if the node is
    /// not running, is stopping, has set a process aside already, or uses shared memory, topics or `collect`.
    [[nodiscard]] bool replace();
    /// Kills the running process, if any, and resumes the one that was set aside. Returns false if there is none.
    [[nodiscard]] bool bring_back();
    /// Begins a graceful stop, like the engine's: refuses new messages, drains accepted ones for up to `linger`,
    /// hands out what it has admitted, notifies the peers, and reports the rest to the application. If that is
    /// stalled, it is a stop without a handler, as in a destructor. With `then_end`, the process then exits.
    void begin_stop(Duration linger = Duration::max(), bool then_end = false);
    [[nodiscard]] bool stopped() const { return alive() && process_->stop.is_done(); }
    /// Freezes the whole process; packets queue at the device.
    /// `is_busy`: it says so once, as a node does regularly while it copies a snapshot.
    void set_paused(bool paused, bool is_busy = false);
    [[nodiscard]] bool alive() const { return process_ != nullptr; }
    [[nodiscard]] std::uint64_t incarnation() const { return alive() ? process_->incarnation : 0; }

    // — application and operator requests: run in order on the next turns; a later send waits until they have taken
    // effect —

    /// Sets the view to these nodes plus this one.
    void install_view(std::span<const NodeId> members);
    /// Removes a peer from the configuration, or adds it back.
    void set_configured(NodeId peer, bool is_configured);
    /// Has a SlotRotation made as soon as that is possible, unless a peer is added first.
    void reuse_slots();
    /// What the source of members says at present. Needs `discovers` and alive().
    void set_members(std::vector<control::MemberEntry> entries);
    void close(NodeId peer);
    void forget(NodeId peer);
    void rotate(NodeId peer);
    void rekey(NodeId peer);
    /// Replaces the node's keys, as a reload does. Needs security and alive().
    void change_keys(control::Keyring keyring);
    /// What a ClockWatch reports. Needs security and alive().
    void on_clock_jump();

    // — its application and device —

    void send(const SendJob& job);
    void withdraw(NodeId to, std::uint64_t number);
    /// The process begins to use topics with the first of these. Needs set_topic_world().
    void use_topics(const TopicDeed& deed);
    void set_stalled(bool stalled);
    /// See Application::read_one(), doom() and tear().
    void read_one();
    void doom() { application_.doom(); }
    void tear(NodeId to);
    void set_exhausted(bool exhausted);
    [[nodiscard]] NodeId id() const { return id_; }
    [[nodiscard]] bool paused() const { return paused_; }
    [[nodiscard]] const Application& application() const { return application_; }
    [[nodiscard]] const SimPort& port() const { return port_; }

    // — the simulation's side —

    /// nullptr unless the node is running, with `host`.
    [[nodiscard]] HostEnd* host() const { return host_.get(); }
    void scribble(NodeId peer, Scribble what);
    void on_frame(std::span<const std::byte> frame) override;
    /// Handles this node's wake event scheduled for `at`.
    void on_wake(Time at);
    /// Schedules a turn as soon as possible.
    void wake() { wake_at(clock_.now()); }

    // — what is known; only when alive() —

    [[nodiscard]] SimWorker& worker() const { return process_->worker; }
    [[nodiscard]] const control::Controller& controller() const { return process_->controller; }
    /// nullptr if it uses none.
    [[nodiscard]] const TopicEnd* topics() const { return topics_.get(); }
    [[nodiscard]] dataplane::PeerIndex peer_of(NodeId node) const { return application_.peer_of(node); }
    /// True if associated with `node` and no handshake is in progress.
    [[nodiscard]] bool settled_with(NodeId node) const;
    /// True if all sent data is acknowledged, all received data is read, and no ack is pending.
    [[nodiscard]] bool idle() const { return busy_with() == nullptr; }
    /// Describes the pending work; nullptr if there is none.
    [[nodiscard]] const char* busy_with() const;
    /// Like busy_with(), for scripts: stalled or paused work does not count, since scripts do not wait for it.
    [[nodiscard]] const char* owes() const;
    /// True if a handshake with `node` is in progress.
    [[nodiscard]] bool greets(NodeId node) const;
    /// The state that the oracle checks.
    [[nodiscard]] SenderView sender_view(NodeId to) const;
    [[nodiscard]] ReceiverView receiver_view(NodeId from) const;
    /// Call just before `reader` dies. Nothing unless this node writes it a log whose cursor must tell the truth.
    [[nodiscard]] std::optional<Unseen> unseen_by(const Node& reader) const;

    /// The observer runs after every step of this node that may change state the oracle checks.
    void set_observer(std::function<void(NodeId)> observer) { observer_ = std::move(observer); }
    /// This one runs just before the process ends.
    void set_mourner(std::function<void(NodeId)> mourner) { mourner_ = std::move(mourner); }
    void set_log(control::LogSink log) { log_ = std::move(log); }
    /// Before start().
    void set_key_log(control::Controller::KeyLog log) { key_log_ = std::move(log); }
    /// Before start(). It outlives this.
    void set_topic_world(TopicWorld& world) { topic_world_ = &world; }
    void set_listener(Application::Listener listener) { application_.set_listener(std::move(listener)); }

private:
    friend struct bowline::Inspector;
    struct Process {
        Process(const Node& node, std::uint64_t incarnation_of_it, NodePort& port,
                std::span<const control::PeerSpec> peers, Time now);

        std::uint64_t incarnation;
        std::vector<dataplane::PeerActivity> activity;
        dataplane::SpscRing<dataplane::Command> commands;
        dataplane::SpscRing<dataplane::Notice> notices;
        control::Controller controller;
        SimWorker worker;
        SimPoller poller;
        polling::Stop stop;
        std::unique_ptr<control::Membership> membership;  ///< with `discovers`
        bool reuses_slots = false;
    };
    /// A queued request for the controller, or an application send queued behind one.
    struct Order {
        enum class Kind : std::uint8_t {
            view,
            remove_peer,
            add_peer,
            reuse,
            close,
            forget,
            rotate,
            rekey,
            send,
            withdraw
        };
        Kind kind;
        NodeId peer = kNoNode;
        std::vector<dataplane::PeerIndex> members = {};
        SendJob job = {};
        std::uint64_t number = 0;
        [[nodiscard]] bool is_for_application() const { return kind == Kind::send || kind == Kind::withdraw; }
    };

    void start_discovery();
    void reset_for(std::uint64_t incarnation);
    void start_security();
    void step();
    /// True if the application may have more to do. Ends early if the process dies.
    [[nodiscard]] bool run_application(Time local);
    [[nodiscard]] PollLoop loop() { return {process_->poller, port_, application_, topics_.get()}; }
    [[nodiscard]] bool has_no_device() const { return config_.host && config_.glances != 0; }
    [[nodiscard]] bool has_received() const { return port_.has_received() || (host_ != nullptr && host_->has_input()); }
    [[nodiscard]] std::uint64_t transmitted() const {
        return port_.transmitted() + (host_ != nullptr ? host_->link_poller().counters.tx_packets.get() : 0) +
               (config_.logs ? process_->worker.counters().tx_packets : 0);
    }
    void order(Order order);
    void give_orders(Time local);
    void give(Time local, const Order& order);
    void run_control(Time local);
    void log_decision(const dataplane::Command& command) const;
    void send_one_by_one(std::uint64_t sent_before);
    [[nodiscard]] bool polls_topics() const { return !application_.stalled() || process_->stop.has_begun(); }
    void plan_next(bool more, bool moved);
    void wake_at(Time at);
    [[nodiscard]] Time local(Time global) const { return global + config_.clock_offset; }
    [[nodiscard]] Time global(Time local_time) const {
        return local_time.is_never() ? local_time : local_time - config_.clock_offset;
    }

    NodeConfig config_;
    NodeId id_;
    Clock& clock_;
    Network& network_;
    Oracle& oracle_;
    PacketPool& pool_;
    protocol::Random random_;
    std::unique_ptr<HostEnd> host_;  ///< with `host`, while alive()
    NodePort port_;
    Application application_;
    std::vector<control::PeerSpec> peers_;
    MulticastEnd multicast_{config_.multicast, id_, network_};
    TopicWorld* topic_world_ = nullptr;
    std::unique_ptr<TopicEnd> topics_;
    std::unique_ptr<Process> process_;
    std::unique_ptr<Process> replaced_;  ///< set aside by replace()
    std::function<void(NodeId)> observer_;
    std::function<void(NodeId)> mourner_;
    control::LogSink log_;
    control::Controller::KeyLog key_log_;

    std::deque<Order> orders_;
    bool orders_under_way_ = false;  ///< issued to the controller, not yet fully applied by the worker
    bool paused_ = false;
    bool end_when_stopped_ = false;
    Time next_turn_;                     ///< earliest time of the next turn
    Time wake_planned_ = Time::never();  ///< time of the valid wake event; others are stale
    std::uint32_t idle_turns_ = 0;       ///< consecutive turns that did nothing though work seemed due
    std::uint32_t glances_left_ = 0;
};

}  // namespace bowline::sim
