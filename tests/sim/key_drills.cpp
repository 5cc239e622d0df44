#include "key_drills.hpp"

#include <cstdint>
#include <set>
#include <vector>

#include "members.hpp"
#include "protocol/wire/envelope.hpp"

namespace bowline::sim {

namespace {

constexpr Duration kDrillSuspectAfter = Duration::s(1);
/// Far less than it takes to find a peer silent.
constexpr Duration kDrillMoment = Duration::ms(10);

/// Three nodes that take each other's keys from the source. Node 0 judges the others.
class KeyDrill {
public:
    explicit KeyDrill(Arena& arena) : sim(1, sealed_nodes(), arena) {
        sim.run_for(Duration());
        for (NodeId id = 0; id < sim.size(); ++id) {
            entries.push_back(entry_of(sim, id, id + 1));
            give_key(id, sim.name(id));
        }
    }

    void give_key(NodeId id, const std::string& key) {
        sim.node(id).change_keys({.own = simulated_key(key), .trusts_source = true});
        entries[id].public_key = simulated_key(key).public_key();
    }
    void publish(const std::vector<control::MemberEntry>& told, Duration time) {
        for (NodeId id = 0; id < sim.size(); ++id) {
            sim.node(id).set_members(told);
        }
        sim.run_for(time);
    }
    /// Node 0 must have a session with `id` and see it, or neither.
    void expect(NodeId id, bool is_in, const std::string& when) {
        const control::Controller& judge = sim.node(0).controller();
        const dataplane::PeerIndex peer = sim.node(0).peer_of(id);
        if (judge.key_exchange(peer)->has_session() != is_in || judge.in_view(peer) != is_in) {
            fail(sim.name(id) + (is_in ? " is out " : " is in ") + when);
        }
    }
    void fail(const std::string& what) { failure_ = failure_.empty() ? what : failure_; }
    [[nodiscard]] std::string outcome() const { return failure_.empty() ? sim.failure() : failure_; }

    Simulation sim;
    std::vector<control::MemberEntry> entries;

private:
    static std::vector<NodeConfig> sealed_nodes() {
        std::vector<NodeConfig> nodes = discovering_nodes(3, kDrillSuspectAfter);
        for (NodeConfig& node : nodes) {
            node.settings.security = protocol::Security::sealed;
        }
        return nodes;
    }

    std::string failure_;
};

}  // namespace

std::string drill_revocation(Arena& arena) {
    KeyDrill drill(arena);
    drill.publish(drill.entries, Duration::s(1));
    drill.expect(1, true, "at first");

    std::vector<control::MemberEntry> told = drill.entries;
    told.push_back({.name = {}, .public_key = drill.entries[1].public_key, .is_revocation = true});
    drill.publish(told, kDrillMoment);
    drill.expect(1, false, "after its key was revoked");
    drill.publish({}, kDrillSuspectAfter * 5);
    drill.expect(2, true, "after the source lost its data");
    drill.publish(drill.entries, kDrillSuspectAfter * 5);
    drill.expect(1, false, "after the source forgot the revocation");

    drill.give_key(1, "a new one");
    drill.publish(drill.entries, kDrillSuspectAfter * 5);
    drill.expect(1, true, "with a new key");
    return drill.outcome();
}

std::string drill_withdrawal(Arena& arena) {
    KeyDrill drill(arena);
    const auto name_key = [&] {
        drill.sim.node(0).change_keys(
            {.own = simulated_key("n0"), .peers = {{"n1", *drill.entries[1].public_key}}, .trusts_source = true});
    };
    name_key();
    drill.publish(drill.entries, Duration::s(1));
    drill.expect(1, true, "at first");

    drill.give_key(0, "n0");
    drill.sim.run_for(kDrillMoment);
    drill.expect(1, false, "after a reload took its key away");
    drill.expect(2, true, "although its key was never named");
    drill.give_key(1, "a new one");
    drill.give_key(2, "n1");
    drill.publish(drill.entries, kDrillSuspectAfter * 5);
    drill.expect(1, false, "with a key of its own choice");
    drill.expect(2, false, "with the key that was taken away");

    name_key();
    drill.sim.run_for(kDrillSuspectAfter * 5);
    drill.expect(1, true, "although its key is named again");
    return drill.outcome();
}

std::string drill_shared_key(Arena& arena) {
    KeyDrill drill(arena);
    drill.publish({drill.entries[0], drill.entries[2]}, Duration::s(1));
    for (const char* const holder : {"n2", "n0"}) {
        drill.give_key(1, holder);
        drill.publish(drill.entries, kDrillSuspectAfter * 5);
        drill.expect(1, false, std::string("with the key of ") + holder);
        drill.expect(2, true, "although it had its key first");
    }
    drill.give_key(1, "n1");
    drill.publish(drill.entries, kDrillSuspectAfter * 5);
    drill.expect(1, true, "with a key of its own");

    drill.give_key(1, "n2");
    drill.publish(drill.entries, kDrillMoment);
    drill.expect(1, false, "after it changed to the key of n2");
    drill.expect(2, true, "after n1 changed to its key");
    return drill.outcome();
}

std::string drill_clock_jump(Arena& arena) {
    KeyDrill drill(arena);
    drill.publish(drill.entries, Duration::s(1));
    std::set<std::uint32_t> used;  // by node 0, as sessions' ids
    std::set<std::uint32_t> unsafe;
    drill.sim.network().set_observer([&](const FrameInfo& frame, Outcome outcome) {
        const protocol::ByteView payload = udp_payload_of(frame.bytes);
        if (outcome == Outcome::sent && frame.from == 0 && protocol::wire::is_envelope(payload)) {
            used.insert(protocol::wire::nonce_of(payload).session.id);
            if (unsafe.contains(protocol::wire::nonce_of(payload).session.id)) {
                drill.fail("a session from before the jump has sent a packet");
            }
        }
    });
    std::uint64_t messages = 0;
    for (std::int64_t step = 0; step < 24; ++step) {
        drill.sim.node(0).send({.to = 1, .count = 20, .size_max = 3000});
        drill.sim.node(1).send({.to = 0, .count = 20, .size_max = 3000});
        messages += 40;
        step % 2 == 0 ? drill.sim.node(0).rekey(1) : drill.sim.node(1).rekey(0);
        drill.sim.run_for(Duration::us(step * 2));
        drill.sim.node(0).on_clock_jump();
        if (step % 3 == 0) {
            drill.sim.node(1).on_clock_jump();
        }
        drill.sim.run_for(Duration::us(2));  // for the commands to reach the worker
        unsafe = used;
        drill.sim.node(0).send({.to = 1, .count = 1, .size_max = 100});
        ++messages;
        drill.sim.run_for(Duration::ms(300));
        drill.expect(1, true, "after the jump");
    }
    if (drill.sim.oracle().delivered() != messages) {
        drill.fail("messages are missing after the jumps");
    }
    return drill.outcome();
}

}  // namespace bowline::sim
