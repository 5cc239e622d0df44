#include "members.hpp"

namespace bowline::sim {

using control::MemberEntry;

std::vector<NodeConfig> discovering_nodes(std::size_t count, Duration suspect_after) {
    std::vector<NodeConfig> nodes(count);
    for (std::size_t i = 0; i < count; ++i) {
        nodes[i].name = "n" + std::to_string(i);
        nodes[i].discovers = true;
        nodes[i].full_windows = 4;
        nodes[i].settings.window_pkts = nodes[i].settings.send_queue_pkts = 16;
        nodes[i].settings.message_max = 4096;
        nodes[i].settings.suspect_after = suspect_after;
        nodes[i].settings.heartbeat = suspect_after / 2;
        nodes[i].settings.retain_time = suspect_after * 3;
    }
    return nodes;
}

MemberEntry entry_of(const Simulation& sim, NodeId node, std::int64_t revision) {
    return {.name = sim.name(node),
            .incarnation = sim.node(node).incarnation(),
            .ip = Network::ip_of(node),
            .port = 7727,
            .created = revision,
            .modified = revision};
}

bool views_agree(const Simulation& sim) {
    for (NodeId id = 0; id < sim.size(); ++id) {
        const Node& node = sim.node(id);
        for (NodeId other = 0; node.alive() && other < sim.size(); ++other) {
            if (other != id && node.controller().in_view(node.peer_of(other)) != sim.node(other).alive()) {
                return false;
            }
        }
    }
    return true;
}

namespace {

constexpr NodeId kNodes = 4;
constexpr NodeId kHealthy = 2;  // nothing but the source troubles the first two
constexpr Duration kSuspectAfter = Duration::ms(100);

class LyingSource {
public:
    LyingSource(std::uint64_t seed, Arena& arena)
        : sim_(seed, discovering_nodes(kNodes, kSuspectAfter), arena), random_(seed) {}

    std::string run() {
        sim_.run_for(Duration());
        for (NodeId id = 0; id < kNodes; ++id) {
            // Each node has died at another address before, and that entry is still there.
            truth_.push_back(entry_of(sim_, id, ++revision_));
            truth_.back().ip = protocol::wire::Ipv4Address{truth_.back().ip.v4().value + 100};
            truth_.back().incarnation = random_.next();
            enrol(id);
        }
        if (!converges()) {
            return "the nodes do not meet " + sim_.failure();
        }
        for (NodeId id = 0; id < kHealthy; ++id) {
            sim_.node(id).set_listener([this](NodeId peer, const dataplane::PeerEvent& event) {
                disturbed_ = disturbed_ || (peer < kHealthy && event.kind != dataplane::PeerEvent::Kind::view_changed);
            });
        }
        set_loss(static_cast<Ppm>(random_.below(100'000)));
        for (int step = 0; step < 120 && !sim_.failed(); ++step) {
            act();
            sim_.run_for(Duration::us(static_cast<std::int64_t>(random_.below(random_.below(3) == 0 ? 100'000 : 50))));
        }
        say_that_all_have_moved();
        heal();
        sim_.run_for(kSuspectAfter);
        if (!converges()) {
            return "the views do not converge " + sim_.failure();
        }
        sim_.finish();
        return disturbed_                       ? "the source disturbed two nodes that answer each other"
               : sim_.oracle().delivered() == 0 ? "nothing was delivered"
                                                : sim_.failure();
    }

private:
    NodeId any_node() { return static_cast<NodeId>(random_.below(kNodes)); }

    void enrol(NodeId id) {
        truth_.push_back(entry_of(sim_, id, ++revision_));
        history_.push_back(truth_);
    }

    void set_loss(Ppm loss) {
        for (NodeId frail = kHealthy; frail < kNodes; ++frail) {
            for (NodeId other = 0; other < kNodes; ++other) {
                sim_.network().link(frail, other).loss = sim_.network().link(other, frail).loss = loss;
            }
        }
    }

    /// Some earlier listing, with entries missing, repeated or falsified.
    std::vector<MemberEntry> lie() {
        std::vector<MemberEntry> told;
        for (MemberEntry entry : history_[random_.below(history_.size())]) {
            switch (random_.below(10)) {
                case 0:
                    continue;
                case 1:
                    told.push_back(entry);
                    break;
                case 2:
                    entry.ip = Network::ip_of(any_node());
                    break;
                case 3:
                    entry.mac = Network::mac_of(any_node());
                    break;
                case 4:
                    entry.incarnation = random_.next();
                    break;
                case 5:
                    entry.modified = static_cast<std::int64_t>(random_.below(50));
                    break;
                case 6:
                    entry.name = random_.below(2) == 0 ? "ghost" : sim_.name(any_node());
                    break;
                default:
                    break;
            }
            told.push_back(entry);
        }
        return random_.below(5) == 0 ? std::vector<MemberEntry>() : told;
    }

    void act() {
        Node& node = sim_.node(any_node());
        const std::uint64_t choice = random_.below(20);
        if (!node.alive()) {
            node.start();
            enrol(node.id());
        } else if (choice < 10) {
            node.set_members(choice < 3 ? truth_ : lie());
        } else if (choice < 14 || node.id() < kHealthy) {
            node.send({.to = any_node(), .count = 1 + random_.below(20), .size_max = 3000});
        } else if (choice < 18) {
            node.set_paused(!node.paused());
        } else if (choice == 18) {
            node.crash();
        } else {
            node.set_paused(false);
            node.begin_stop(Duration::ms(1), true);
            sim_.run_while_not(Duration::s(1), [&] { return !node.alive(); });
        }
    }

    /// The last lie, which only the peers of a silent node can fall for.
    void say_that_all_have_moved() {
        std::vector<MemberEntry> told = truth_;
        for (MemberEntry& entry : told) {
            entry.ip = protocol::wire::Ipv4Address{entry.ip.v4().value + 50};
        }
        sim_.node(0).set_members(told);
        sim_.run_for(kSuspectAfter * 2);
    }

    void heal() {
        set_loss(0);
        for (NodeId id = kHealthy; id < kNodes; ++id) {
            sim_.node(id).set_paused(false);
            if (!sim_.node(id).alive()) {
                sim_.node(id).start();
                enrol(id);
            }
        }
    }

    bool converges() {
        for (NodeId id = 0; id < kNodes; ++id) {
            sim_.node(id).set_members(truth_);
        }
        sim_.run_for(kSuspectAfter * 2);
        return sim_.run_quiet(Duration::s(10)) && views_agree(sim_);
    }

    Simulation sim_;
    protocol::Random random_;
    std::int64_t revision_ = 0;
    std::vector<MemberEntry> truth_;
    std::vector<std::vector<MemberEntry>> history_;
    bool disturbed_ = false;
};

}  // namespace

std::string explore_lying_source(std::uint64_t seed, Arena& arena) { return LyingSource(seed, arena).run(); }

}  // namespace bowline::sim
