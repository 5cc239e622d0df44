#include "sim/simulation.hpp"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "sim/needless_wait.hpp"

namespace bowline::sim {

namespace {

using protocol::wire::Type;

constexpr std::uint32_t bit(Type type) { return 1U << static_cast<unsigned>(type); }
/// Packet types that must not appear on a quiescent network.
constexpr std::uint32_t kUnrest = bit(Type::data) | bit(Type::hello) | bit(Type::hello_ack) | bit(Type::hello_done) |
                                  bit(Type::need_first) | bit(Type::close) | bit(Type::reset);
constexpr Duration kRestFor = Duration::ms(30);
constexpr int kRestTries = 3;

std::vector<std::string> names_of(std::span<const NodeConfig> nodes) {
    std::vector<std::string> names;
    for (const NodeConfig& node : nodes) {
        names.push_back(node.name);
    }
    return names;
}

}  // namespace

Simulation::Simulation(std::uint64_t seed, std::span<const NodeConfig> nodes, Arena& arena)
    : network_(clock_, protocol::Random(seed ^ 0x4E6574), nodes.size()),
      oracle_(clock_, nodes.size()),
      names_(names_of(nodes)) {
    protocol::Random random(seed);
    topics_.oracle.node_of_peer = [this](NodeId self, dataplane::PeerIndex peer) {
        return node(self).application().node_of(peer);
    };
    topics_.oracle.peer_of_node = [this](NodeId self, NodeId other) { return node(self).peer_of(other); };
    topics_.is_cut = [this](NodeId from, NodeId to) { return network_.link(from, to).cut; };
    while (arena.pools.size() < nodes.size()) {
        arena.pools.push_back(std::make_unique<PacketPool>());
    }
    for (NodeId id = 0; id < nodes.size(); ++id) {
        topics_.knows_topics.push_back(nodes[id].knows_topics);
        topics_.keys_wait_from.push_back(nodes[id].keys_wait_from);
        if (nodes[id].journal.is_on) {
            topics_.machines[id] = std::make_unique<Machine>(id, nodes[id].journal, topics_.oracle, seed * 64 + id);
        }
        topics_.oracle.nodes[id].inquires = nodes[id].inquires && !nodes[id].journal.is_on;
        network_.stations().set(id, nodes[id].station);
        if (nodes[id].ipv6) {
            network_.enable_ipv6(id);
        }
    }
    for (NodeId id = 0; id < nodes.size(); ++id) {
        nodes_.push_back(std::make_unique<Node>(nodes[id], id, names_, clock_, network_, oracle_, *arena.pools[id],
                                                protocol::Random(random.next())));
        nodes_.back()->set_observer([this](NodeId node) { observe(node); });
        nodes_.back()->set_topic_world(topics_);
        nodes_.back()->set_mourner([this](NodeId node) { mourn(node); });
        at(Time(), [this, id] {
            node(id).start();
            link_hosts();
        });
    }
}

void Simulation::set_links(const Link& link) {
    for (NodeId from = 0; from < size(); ++from) {
        for (NodeId to = 0; to < size(); ++to) {
            network_.link(from, to) = link;
        }
    }
}

void Simulation::link_hosts() {
    const auto has_peer = [this](NodeId id, NodeId peer) {
        return node(id).controller().address_of(node(id).peer_of(peer)).has_value();
    };
    for (NodeId a = 0; a < size(); ++a) {
        for (NodeId b = 0; b < a && node(a).host() != nullptr; ++b) {
            if (node(b).host() == nullptr || network_.link(a, b).cut || network_.link(b, a).cut) {
                node(a).host()->hang_up(node(a).peer_of(b));
            } else if (has_peer(a, b) && has_peer(b, a)) {
                node(a).host()->link(node(a).peer_of(b), *node(b).host(), node(b).peer_of(a));
            }
        }
    }
}

void Simulation::set_trace(const Trace& trace) {
    network_.set_observer([this, trace](const FrameInfo& frame, Outcome outcome) {
        trace(describe(Time() + (clock_.now() - origin_), frame, outcome, names_));
    });
    for (NodeId id = 0; id < size(); ++id) {
        node(id).set_log([this, trace, id](control::LogLevel, const std::string& text) {
            trace(fmt::format("{:>14} {}: {}", when(clock_.now()), names_[id], text));
        });
    }
}

void Simulation::set_origin(Time origin) {
    origin_ = origin;
    oracle_.set_words(names_, origin);
    topics_.oracle.set_origin(origin);
}

void Simulation::at(Time at, std::function<void()> action) {
    if (free_actions_.empty()) {
        free_actions_.push_back(static_cast<std::uint32_t>(actions_.size()));
        actions_.emplace_back();
    }
    const std::uint32_t subject = free_actions_.back();
    free_actions_.pop_back();
    actions_[subject] = std::move(action);
    clock_.plan(at, Event::Kind::action, subject);
}

void Simulation::step() {
    const Event event = clock_.pop();
    ++events_;
    switch (event.kind) {
        case Event::Kind::frame:
            network_.arrive(event.subject);
            break;
        case Event::Kind::wake:
            nodes_[event.subject]->on_wake(event.at);
            break;
        case Event::Kind::action: {
            const std::function<void()> action = std::move(actions_[event.subject]);
            free_actions_.push_back(event.subject);
            action();
            break;
        }
    }
}

void Simulation::run_until(Time end) {
    while (clock_.next() <= end && !failed()) {
        step();
    }
    if (!failed() && end > clock_.now()) {
        clock_.advance_to(end);
    }
}

void Simulation::mourn(NodeId dead) {
    std::erase_if(deaths_, [dead](const Death& death) { return death.writer == dead; });
    for (NodeId writer = 0; writer < size(); ++writer) {
        if (writer != dead && node(writer).alive()) {
            if (const std::optional<Unseen> unseen = node(writer).unseen_by(node(dead))) {
                deaths_.push_back({writer, dead, *unseen});
            }
        }
    }
}

/// Once the log has ended, its writer has no excuse for doubt: unless it had given up, or gone over to packets, before.
void Simulation::hear_of_deaths(NodeId writer) {
    std::erase_if(deaths_, [&](const Death& death) {
        if (death.writer != writer) {
            return false;
        }
        const dataplane::Peer& peer = node(writer).worker().peer(node(writer).peer_of(death.reader));
        if (peer.log == death.unseen.log) {
            return false;
        }
        if (peer.send.conn_id() == death.unseen.conn_id) {
            const std::uint64_t first = std::max(death.unseen.messages.first, peer.send.acknowledged_message() + 1);
            oracle_.on_unseen(writer, death.reader, {first, death.unseen.messages.last});
        }
        return true;
    });
}

void Simulation::observe(NodeId id) {
    hear_of_deaths(id);
    if (const std::uint64_t version = node(id).controller().peers_version();
        std::exchange(peers_versions_[id], version) != version && version > 1) {
        link_hosts();
    }
    if (observer_) {
        observer_(id);
    }
    if (const EnvelopeAudit* const audit = network_.audit();
        audit != nullptr && audit->violation() != nullptr && !failed()) {
        failure_ = fmt::format("at {}: {}", when(clock_.now()), audit->violation());
    }
    if (const char* const violation = network_.repair_oracle().violation(); violation != nullptr && !failed()) {
        failure_ = fmt::format("at {}: {}", when(clock_.now()), violation);
    }
    // This node's send and receive state can only be checked against that of its peers.
    for (NodeId other = 0; other < size(); ++other) {
        if (other == id) {
            continue;
        }
        const Node& peer = *nodes_[other];
        if (const char* const what = find_needless_wait(node(id), peer)) {
            oracle_.on_needless_wait(id, other, what);
        } else if (waits_for_finished_reader(peer, node(id))) {
            oracle_.on_needless_wait(other, id, "a message");
        }
        oracle_.on_state(id, other, nodes_[id]->sender_view(other),
                         peer.alive() ? peer.receiver_view(id) : ReceiverView(), peer.incarnation(), peer.alive());
    }
}

bool Simulation::all_associated() const {
    for (NodeId from = 0; from < size(); ++from) {
        for (NodeId to = 0; to < size(); ++to) {
            if (from != to && nodes_[from]->alive() && nodes_[to]->alive() && !nodes_[from]->settled_with(to)) {
                return false;
            }
        }
    }
    return true;
}

bool Simulation::at_rest() const {
    return network_.in_flight() == 0 &&
           std::all_of(nodes_.begin(), nodes_.end(), [](const auto& node) { return !node->alive() || node->idle(); }) &&
           all_associated();
}

bool Simulation::run_quiet(Duration most) {
    run_until(clock_.now());  // include events due now, such as a node starting
    const Time end = clock_.now() + most;
    // A peer that was cut off may be declared silent just after traffic ends, so retry a few times.
    for (int tries = 0; tries < kRestTries; ++tries) {
        if (!run_while_not(end - clock_.now(), [this] { return at_rest(); })) {
            note_unrest(most);
            return false;
        }
        const std::uint64_t before = network_.sent_in_all(kUnrest);
        run_for(kRestFor);
        if (failed() || network_.sent_in_all(kUnrest) == before) {
            return !failed();
        }
    }
    failure_ = fmt::format("at {}: traffic continues with nothing left to send", format_time(clock_.now()));
    return false;
}

void Simulation::note_unrest(Duration waited) {
    if (failed()) {
        return;
    }
    failure_ = fmt::format("at {}: not at rest after {} ms", format_time(clock_.now()), waited.ns() / 1'000'000);
    for (NodeId id = 0; id < size(); ++id) {
        const char* const busy = nodes_[id]->alive() ? nodes_[id]->busy_with() : nullptr;
        failure_ += busy != nullptr ? fmt::format("; {} is busy with {}", names_[id], busy) : "";
    }
    failure_ += all_associated() ? "" : "; not all nodes are associated";
}

void Simulation::finish(bool owed) {
    for (NodeId from = 0; from < size(); ++from) {
        for (NodeId to = 0; to < size(); ++to) {
            if (nodes_[from]->alive()) {
                oracle_.on_end(from, to, owed || !nodes_[to]->alive());
            }
            if (!topics_.knows_topics[to] && network_.sent(from, to, static_cast<std::size_t>(Type::topic_data)) != 0) {
                topics_.oracle.fail(from, fmt::format("it has sent topics to {}, which knows none", names_[to]));
            }
        }
    }
}

}  // namespace bowline::sim
