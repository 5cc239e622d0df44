#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/network.hpp"
#include "sim/node.hpp"
#include "sim/oracle.hpp"
#include "sim/packet_pool.hpp"
#include "sim/topics/topic_end.hpp"
#include "sim/trace.hpp"

namespace bowline::sim {

/// Memory reused by successive simulations, one at a time.
struct Arena {
    std::vector<std::unique_ptr<PacketPool>> pools;
};

/// Nodes on a network, with a virtual clock and an oracle: everything that a test, exploration or script needs.
/// Deterministic: the same seed, configuration and calls give the same run.
///
/// Thread: single-threaded.
class Simulation {
public:
    /// All nodes start running, and begin their handshakes, at the first event.
    Simulation(std::uint64_t seed, std::span<const NodeConfig> nodes, Arena& arena);
    Simulation(const Simulation&) = delete;
    Simulation& operator=(const Simulation&) = delete;
    ~Simulation() = default;

    [[nodiscard]] Clock& clock() { return clock_; }
    [[nodiscard]] const Clock& clock() const { return clock_; }
    [[nodiscard]] Network& network() { return network_; }
    [[nodiscard]] Oracle& oracle() { return oracle_; }
    [[nodiscard]] const Oracle& oracle() const { return oracle_; }
    [[nodiscard]] TopicWorld& topics() { return topics_; }
    [[nodiscard]] Node& node(NodeId id) { return *nodes_[id]; }
    [[nodiscard]] const Node& node(NodeId id) const { return *nodes_[id]; }
    [[nodiscard]] std::size_t size() const { return nodes_.size(); }
    [[nodiscard]] const std::string& name(NodeId id) const { return names_[id]; }
    /// Sets the link of every ordered pair.
    void set_links(const Link& link);
    /// Links the running nodes with `host`, except where the network is cut. Call after a start, a cut or a healing.
    void link_hosts();
    /// Receives every frame and control thread log message as a line of text. Set it before the first event.
    using Trace = std::function<void(const std::string&)>;
    void set_trace(const Trace& trace);
    /// Sets time 0 for traces and violations.
    void set_origin(Time origin);
    /// Formats a time as in traces.
    [[nodiscard]] std::string when(Time time) const { return format_time(Time() + (time - origin_)); }

    /// The observer runs after each step of a node.
    void set_observer(std::function<void(NodeId)> observer) { observer_ = std::move(observer); }

    /// Schedules `action` for time `at`.
    void at(Time at, std::function<void()> action);
    /// Runs until virtual time `end`, or until the oracle finds a violation.
    void run_until(Time end);
    void run_for(Duration duration) { run_until(clock_.now() + duration); }
    /// Runs until `condition` holds, checking after each event, for at most `most`. Returns true if it holds.
    template <typename Condition>
    bool run_while_not(Duration most, Condition&& condition);
    /// Runs until nothing is unacknowledged, unread, pending or in flight and all live nodes are associated, then a
    /// while longer, during which only liveness traffic is allowed. Returns false and sets failure() if that does not
    /// happen within `most`.
    bool run_quiet(Duration most);
    /// Runs the oracle's final check on every pair of live nodes. `owed`: messages may still be pending.
    void finish(bool owed = false);
    /// True if all nodes are associated with each other and no handshake is in progress.
    [[nodiscard]] bool all_associated() const;

    /// The first failure, or empty.
    [[nodiscard]] const std::string& failure() const {
        return oracle_.violated() ? oracle_.violation() : failure_.empty() ? topics_.oracle.violation() : failure_;
    }
    [[nodiscard]] bool failed() const { return !failure().empty(); }
    [[nodiscard]] std::uint64_t events() const { return events_; }

private:
    /// The reader of a log has died, and the writer's worker has yet to hear of it.
    struct Death {
        NodeId writer;
        NodeId reader;
        Unseen unseen;
    };

    void step();
    void observe(NodeId node);
    void mourn(NodeId dead);
    void hear_of_deaths(NodeId writer);
    void note_unrest(Duration waited);
    [[nodiscard]] bool at_rest() const;

    Clock clock_;
    Time origin_;
    Network network_;
    Oracle oracle_;
    std::vector<std::string> names_;
    TopicWorld topics_{clock_, names_};
    std::vector<std::unique_ptr<Node>> nodes_;
    std::vector<std::function<void()>> actions_;
    std::vector<std::uint32_t> free_actions_;
    std::function<void(NodeId)> observer_;
    std::vector<Death> deaths_;
    std::vector<std::uint64_t> peers_versions_ = std::vector<std::uint64_t>(names_.size());  ///< as last observed
    std::string failure_;
    std::uint64_t events_ = 0;
};

template <typename Condition>
bool Simulation::run_while_not(Duration most, Condition&& condition) {
    const Time end = clock_.now() + most;
    while (!failed()) {
        if (condition()) {
            return true;
        }
        if (clock_.next() > end) {
            clock_.advance_to(end);
            break;
        }
        step();
    }
    return false;
}

}  // namespace bowline::sim
