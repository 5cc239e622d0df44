#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/scenario.hpp"
#include "sim/simulation.hpp"

namespace bowline::sim {

/// Checks a simulation against its scenario's expectations, and detects quiescence.
///
/// Thread: the one that runs the simulation.
class ScenarioObserver {
public:
    /// Both arguments must outlive this object.
    ScenarioObserver(const Scenario& scenario, Simulation& simulation);

    /// Marks the start of the script: packets, counters and events are counted from here.
    void begin();
    /// Records an event delivered to an application.
    void note(NodeId node, NodeId peer, const dataplane::PeerEvent& event);
    void note(NodeId node, NodeId peer, EventKind event) { seen_.push_back({node, event, peer}); }

    /// Describes the mismatch, or returns nullopt if the expectation holds.
    [[nodiscard]] std::optional<std::string> check(const Expectation& expectation) const;

    /// True if anything is unacknowledged, unread, in flight, offered or being negotiated. Work that the script has
    /// halted (by a stall, pause, cut or crash) does not count, but data left unacknowledged as a result does.
    [[nodiscard]] bool unrest_anywhere() const;
    /// Describes the pending work.
    [[nodiscard]] std::string unrest() const;

private:
    struct Seen {
        NodeId node;
        EventKind event;
        NodeId peer;
    };
    struct Baseline {
        const Expectation* expectation;
        std::uint64_t incarnation;
        std::uint64_t value;
    };

    [[nodiscard]] std::string seen(const Expectation& expectation, bool& good) const;
    [[nodiscard]] std::string seen_number(const Expectation& expectation, bool& good) const;
    [[nodiscard]] std::string seen_event(const Expectation& expectation, bool& good) const;
    [[nodiscard]] std::string seen_in_topic(const Expectation& expectation, bool& good) const;
    [[nodiscard]] std::uint64_t count(const Expectation& expectation) const;
    [[nodiscard]] std::uint64_t packets(const LinkRef& link, PacketKind kind) const;
    [[nodiscard]] bool reaches(NodeId from, NodeId to) const;
    /// Why the pair is not quiescent, as seen by `node`; nullptr if it is.
    [[nodiscard]] const char* pair_unrest(NodeId node, NodeId peer) const;
    /// The same for what `node` reads of the topics of `publisher`, which may be itself.
    [[nodiscard]] const char* topic_unrest(NodeId node, NodeId publisher) const;

    const Scenario& scenario_;
    Simulation& simulation_;
    std::vector<Seen> seen_;
    std::vector<Baseline> baselines_;
    std::vector<std::array<std::uint64_t, Network::kTypes>> packets_before_;  ///< from * nodes + to
};

/// The messages that an outgoing DATA packet of `sender` carries, wholly or in part; `first` is 0 if unknown.
[[nodiscard]] NumberRange messages_of(const Node& sender, const FrameInfo& frame);

/// `PeerDown A (silent)`, `Undelivered to A 3..4 (uncertain)`.
[[nodiscard]] std::string describe(const Scenario& scenario, NodeId peer, const dataplane::PeerEvent& event);

}  // namespace bowline::sim
