#include "sim/scenario/observe.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "dataplane/event_names.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/frame.hpp"
#include "sim/multicast/counters.hpp"
#include "sim/node_counters.hpp"
#include "sim/replicas/replica_end.hpp"

namespace bowline::sim {

namespace {

namespace wire = protocol::wire;
using dataplane::PeerEvent;

EventKind event_of(PeerEvent::Kind kind) {
    switch (kind) {
        case PeerEvent::Kind::up:
            return EventKind::peer_up;
        case PeerEvent::Kind::down:
            return EventKind::peer_down;
        case PeerEvent::Kind::undelivered:
        case PeerEvent::Kind::undelivered_ahead:
            return EventKind::undelivered;
        case PeerEvent::Kind::view_changed:
            return EventKind::view_changed;
        case PeerEvent::Kind::opened:
        case PeerEvent::Kind::restarted:
        case PeerEvent::Kind::forgotten:
            return EventKind::gap;  // the reader consumes `restarted`, and any `opened` without a gap
    }
    return EventKind::gap;
}

/// Returns the frames of a DATA packet.
std::span<const std::byte> frames_of(const FrameInfo& frame) {
    const std::size_t header = bowline_at(frame.bytes) + wire::kHeaderBytes +
                               (frame.header->has(wire::kFlagFirst) ? wire::kFirstExtensionBytes : 0);
    return frame.bytes.subspan(std::min(header, frame.bytes.size()));
}

std::uint64_t figure_of(const topics::Topic& topic, Expectation::Kind kind) {
    using Kind = Expectation::Kind;
    const topics::JournalLink* const journal = topic.journal;
    switch (kind) {
        case Kind::published:
            return topic.front().writer.next_number() - 1;
        case Kind::written:
            return journal != nullptr ? journal->written.load() : 0;
        case Kind::synced:
            return journal != nullptr ? journal->synced.load() : 0;
        case Kind::oldest:
            return std::min(topic.writer.view().oldest_number(),
                            journal != nullptr ? journal->oldest.load() : UINT64_MAX);
        default:
            return static_cast<std::uint64_t>(std::ranges::count_if(topic.subscribers, [kind](const auto& entry) {
                return kind == Kind::holders ? entry.second.holds.load() : entry.second.is_listed;
            }));
    }
}

std::uint64_t replica_figure_of(const TopicEnd* end, const Expectation& expectation) {
    const ReplicaEnd* const replicas = end != nullptr ? end->replicas() : nullptr;
    if (replicas == nullptr || expectation.kind == Expectation::Kind::committed) {
        return replicas != nullptr ? replicas->committed(expectation.name) : 0;
    }
    const bool is_so = expectation.kind == Expectation::Kind::leads ? replicas->leads(expectation.name)
                                                                    : replicas->is_in_sync(expectation.name);
    return is_so ? 1 : 0;
}

}  // namespace

NumberRange messages_of(const Node& sender, const FrameInfo& frame) {
    // Packets carry no message numbers: the sender's state gives the first, and the frames give the count.
    const protocol::SendStream& stream = sender.worker().peer(sender.peer_of(frame.to)).send;
    const protocol::SendWindow& window = stream.window();
    const protocol::Seqno seqno = protocol::Seqno::expand(frame.header->seqno, window.una());
    if (seqno.before(window.una()) || seqno.after(window.end())) {
        return {};  // acknowledged while it waited for the device
    }
    // A packet at end() is on the fast path, which records it only after sending.
    NumberRange messages;
    messages.first = seqno == window.una() ? stream.acknowledged_message() + 1
                                           : window.at(protocol::Seqno(seqno.value() - 1)).next_message;
    if (sender.controller().security() != protocol::Security::none) {
        // The frames may be unreadable. This misses only a first fragment behind other messages.
        const std::uint64_t next = seqno == window.end() ? sender.worker().peer(sender.peer_of(frame.to)).next_message
                                                         : window.at(seqno).next_message;
        messages.last = std::max(messages.first, next - 1);
        return messages;
    }
    std::uint64_t number = messages.first;
    for (wire::FrameReader frames(frames_of(frame)); !frames.done();) {
        const wire::FrameKind kind = frames.next().kind;
        messages.last = number;
        number += kind == wire::FrameKind::whole || kind == wire::FrameKind::last ? 1 : 0;
    }
    return messages;
}

std::string describe(const Scenario& scenario, NodeId peer, const PeerEvent& event) {
    const std::string text = fmt::format("{} {}", title_of(event_of(event.kind)), scenario.nodes[peer]);
    switch (event.kind) {
        case PeerEvent::Kind::down:
            return fmt::format("{} ({})", text, name_of(event.down));
        case PeerEvent::Kind::undelivered:
            return fmt::format("{} {}..{}{}", text, event.first, event.last, event.certain ? "" : " (uncertain)");
        case PeerEvent::Kind::opened:
            return fmt::format("{} {}..{}", text, event.first, event.last);
        case PeerEvent::Kind::view_changed:
            return fmt::format("{} {}", title_of(EventKind::view_changed), event.first);
        default:
            return text;
    }
}

ScenarioObserver::ScenarioObserver(const Scenario& scenario, Simulation& simulation)
    : scenario_(scenario), simulation_(simulation), packets_before_(simulation.size() * simulation.size()) {}

void ScenarioObserver::begin() {
    const std::size_t nodes = simulation_.size();
    for (NodeId from = 0; from < nodes; ++from) {
        for (NodeId to = 0; to < nodes; ++to) {
            for (std::size_t type = 0; type < Network::kTypes; ++type) {
                packets_before_[from * nodes + to][type] = simulation_.network().sent(from, to, type);
            }
        }
    }
    for (const Statement& statement : scenario_.statements) {
        const auto* expectation = std::get_if<Expectation>(&statement.what);
        if (expectation != nullptr && expectation->kind == Expectation::Kind::count &&
            simulation_.node(expectation->node).alive()) {
            baselines_.push_back({.expectation = expectation,
                                  .incarnation = simulation_.node(expectation->node).incarnation(),
                                  .value = count(*expectation)});
        }
    }
}

void ScenarioObserver::note(NodeId node, NodeId peer, const PeerEvent& event) {
    seen_.push_back({.node = node, .event = event_of(event.kind), .peer = peer});
}

// — expectations —

std::optional<std::string> ScenarioObserver::check(const Expectation& expectation) const {
    bool good = false;
    const std::string what = seen(expectation, good);
    return good ? std::nullopt
                : std::optional(fmt::format("expected {}, seen {}", format(scenario_, expectation), what));
}

/// Returns the observed value, and sets `good` if it meets the expectation.
std::string ScenarioObserver::seen(const Expectation& expectation, bool& good) const {
    using Kind = Expectation::Kind;
    const NodeId node = expectation.node;
    const NodeId peer = expectation.peer;
    const Oracle& oracle = simulation_.oracle();
    switch (expectation.kind) {
        case Kind::delivered: {
            const std::vector<NumberRange>& delivered = oracle.delivered_to(node, peer);
            good = delivered == expectation.ranges;
            return format(delivered);
        }
        case Kind::undelivered:
        case Kind::uncertain: {
            const Oracle::Told& told = oracle.told(node, peer);
            const auto ranges = union_of(expectation.kind == Kind::undelivered ? told.undelivered : told.uncertain);
            good = ranges == union_of(expectation.ranges);
            return format(ranges);
        }
        case Kind::recorded: {
            Machine* const machine = simulation_.topics().machines[node].get();
            const std::vector<NumberRange> recorded =
                machine != nullptr ? machine->recording().recorded({expectation.name, scenario_.nodes[peer]})
                                   : std::vector<NumberRange>();
            good = recorded == expectation.ranges;
            return format(recorded);
        }
        case Kind::booked: {
            const std::vector<NumberRange> booked = simulation_.topics().oracle.booked(node, peer, expectation.name);
            good = booked == expectation.ranges;
            return format(booked);
        }
        case Kind::event:
            return seen_event(expectation, good);
        case Kind::packets: {
            const std::uint64_t number = packets(expectation.link, expectation.packet);
            good = holds(number, expectation.comparison, expectation.number);
            return std::to_string(number);
        }
        case Kind::refused: {
            const std::uint64_t number = oracle.told(node, peer).refused;
            good = holds(number, expectation.comparison, expectation.number);
            return std::to_string(number);
        }
        default:
            break;
    }
    if (!simulation_.node(node).alive()) {
        good = false;
        return fmt::format("nothing, since {} does not run", scenario_.nodes[node]);
    }
    return expectation.kind >= Kind::read ? seen_in_topic(expectation, good) : seen_number(expectation, good);
}

std::string ScenarioObserver::seen_in_topic(const Expectation& expectation, bool& good) const {
    using Kind = Expectation::Kind;
    std::uint64_t number = 0;
    if (expectation.kind <= Kind::reached) {
        const TopicOracle::Reading& reading =
            simulation_.topics().oracle.reading(expectation.node, expectation.peer, expectation.name);
        if (expectation.kind != Kind::reached) {
            const std::vector<NumberRange>& ranges = expectation.kind == Kind::read      ? reading.messages
                                                     : expectation.kind == Kind::initial ? reading.initial_values
                                                                                         : reading.gaps;
            good = ranges == expectation.ranges;
            return format(ranges);
        }
        number = std::max<std::uint64_t>(reading.next, 1) - 1;
    } else if (expectation.kind >= Kind::committed) {
        number = replica_figure_of(simulation_.node(expectation.node).topics(), expectation);
    } else {
        const TopicEnd* const end = simulation_.node(expectation.node).topics();
        const topics::Topic* const topic =
            end != nullptr ? end->manager().publishing().table.find(expectation.name) : nullptr;
        if (topic == nullptr) {
            good = false;
            return "no such topic";
        }
        const auto listens = [&](const auto& entry) { return is_on_channel(end->scheduler(), entry.first, topic->id); };
        number = expectation.kind == Kind::multicast
                     ? static_cast<std::uint64_t>(std::ranges::count_if(topic->subscribers, listens))
                     : figure_of(*topic, expectation.kind);
    }
    good = holds(number, expectation.comparison, expectation.number);
    return std::to_string(number);
}

/// For values read from a live node's worker and controller.
std::string ScenarioObserver::seen_number(const Expectation& expectation, bool& good) const {
    using Kind = Expectation::Kind;
    const Node& node = simulation_.node(expectation.node);
    std::uint64_t number = 0;
    if (expectation.kind == Kind::count) {
        number = count(expectation);
        for (const Baseline& baseline : baselines_) {
            if (baseline.expectation == &expectation && baseline.incarnation == node.incarnation()) {
                number -= baseline.value;
            }
        }
    } else if (expectation.kind == Kind::handled) {
        number = node.sender_view(expectation.peer).handled_shown;
    } else {
        const dataplane::Peer& peer = node.worker().peer(node.peer_of(expectation.peer));
        if (expectation.kind == Kind::window) {
            good = peer.receive.is_open() == expectation.is;
            return peer.receive.is_open() ? "open" : "none";
        }
        number = expectation.kind == Kind::conn ? peer.send.conn_id()
                                                : peer.next_message - 1 - peer.send.acknowledged_message();
    }
    good = holds(number, expectation.comparison, expectation.number);
    return std::to_string(number);
}

std::string ScenarioObserver::seen_event(const Expectation& expectation, bool& good) const {
    std::uint64_t times = 0;
    std::string told;
    for (const Seen& seen : seen_) {
        if (seen.node == expectation.node) {
            times += seen.event == expectation.event && seen.peer == expectation.peer ? 1U : 0U;
            told += fmt::format("{}{} {}", told.empty() ? "" : ", ", title_of(seen.event), scenario_.nodes[seen.peer]);
        }
    }
    good =
        expectation.counted ? holds(times, expectation.comparison, expectation.number) : (times > 0) == expectation.is;
    return told.empty() ? "no event" : told;
}

std::uint64_t ScenarioObserver::count(const Expectation& expectation) const {
    const Node& node = simulation_.node(expectation.node);
    return counter_of(node, expectation.name,
                      expectation.peer == kNoNode ? std::nullopt : std::optional(node.peer_of(expectation.peer)));
}

std::uint64_t ScenarioObserver::packets(const LinkRef& link, PacketKind kind) const {
    const std::size_t nodes = simulation_.size();
    std::uint64_t sum = 0;
    for (NodeId from = 0; from < nodes; ++from) {
        for (NodeId to = 0; to < nodes; ++to) {
            for (std::size_t type = 1; link.covers(from, to) && type < Network::kTypes; ++type) {
                if (kind == kAnyPacket || kind == type) {
                    sum += simulation_.network().sent(from, to, type) - packets_before_[from * nodes + to][type];
                }
            }
        }
    }
    return sum;
}

// — rest —

bool ScenarioObserver::reaches(NodeId from, NodeId to) const {
    const Node& sender = simulation_.node(from);
    return sender.alive() && !sender.paused() && !simulation_.network().link(from, to).cut;
}

const char* ScenarioObserver::pair_unrest(NodeId node, NodeId peer) const {
    const bool hears = reaches(peer, node);
    const bool both_ways = hears && reaches(node, peer);
    if (both_ways && simulation_.node(node).greets(peer)) {
        return "a handshake";
    }
    if (!scenario_.detector || simulation_.node(node).paused()) {
        return nullptr;
    }
    // Views follow heartbeats, so a peer that goes silent or returns is eventually detected.
    const bool in_view = simulation_.node(node).worker().peer(simulation_.node(node).peer_of(peer)).in_view();
    if (in_view && !hears) {
        return "a silence to notice";
    }
    return !in_view && both_ways ? "a return to notice" : nullptr;
}

const char* ScenarioObserver::topic_unrest(NodeId node, NodeId publisher) const {
    const auto serves = [this](NodeId from, NodeId to) {
        const Node& it = simulation_.node(from);
        return it.alive() && !it.paused() && !it.application().stalled() &&
               (from == to || (reaches(from, to) && it.worker().peer(it.peer_of(to)).in_view()));
    };
    const TopicWorld& world = simulation_.topics();
    if ((world.ends[node] == nullptr && world.ends[publisher] == nullptr) || !serves(node, publisher) ||
        !serves(publisher, node)) {
        return nullptr;
    }
    if (const ReplicaEnd* const replicas = node == publisher ? world.ends[node]->replicas() : nullptr;
        replicas != nullptr && replicas->owed() != nullptr) {
        return replicas->owed();
    }
    const char* const owed = world.ends[publisher] != nullptr ? world.oracle.owed(node, publisher) : nullptr;
    return owed == nullptr && world.ends[node] != nullptr ? world.ends[node]->list_owed(publisher) : owed;
}

bool ScenarioObserver::unrest_anywhere() const {
    if (simulation_.network().in_flight_beside_heartbeats() != 0) {
        return true;
    }
    for (NodeId node = 0; node < simulation_.size(); ++node) {
        if (!simulation_.node(node).alive()) {
            continue;
        }
        if (simulation_.node(node).owes() != nullptr) {
            return true;
        }
        for (NodeId peer = 0; peer < simulation_.size(); ++peer) {
            if ((peer != node && pair_unrest(node, peer) != nullptr) || topic_unrest(node, peer) != nullptr) {
                return true;
            }
        }
    }
    return false;
}

std::string ScenarioObserver::unrest() const {
    std::string text;
    const auto add = [&](const std::string& what) { text += (text.empty() ? "" : "; ") + what; };
    for (NodeId node = 0; node < simulation_.size(); ++node) {
        const std::string& name = scenario_.nodes[node];
        if (!simulation_.node(node).alive()) {
            continue;
        }
        if (const char* owes = simulation_.node(node).owes()) {
            add(fmt::format("{} is busy with {}", name, owes));
        }
        for (NodeId peer = 0; peer < simulation_.size(); ++peer) {
            const char* const pair = peer == node ? nullptr : pair_unrest(node, peer);
            if (pair != nullptr) {
                add(fmt::format("{} is busy with {} of {}", name, pair, scenario_.nodes[peer]));
            }
            if (const char* const owed = topic_unrest(node, peer)) {
                add(fmt::format("{} is busy with {} of {}", name, owed, scenario_.nodes[peer]));
            }
        }
    }
    const std::size_t under_way = simulation_.network().in_flight_beside_heartbeats();
    if (text.empty() && under_way > 0) {
        add(fmt::format("{} packets are in flight", under_way));
    }
    return text.empty() ? "nothing is left to be done" : text;
}

}  // namespace bowline::sim
