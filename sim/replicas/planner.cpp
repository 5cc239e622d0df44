#include "sim/replicas/planner.hpp"

#include <optional>

#include <fmt/format.h>

#include "sim/journal/plan.hpp"
#include "sim/replicas/plan.hpp"

namespace bowline::sim {

ReplicaPlanner::ReplicaPlanner(std::uint64_t seed) : random(seed), seed_(seed) {
    unsigned count = any({2U, 2U, 3U, 3U, 3U, 4U, 5U});
    count -= is_small() && count > 3 ? 2U : 0U;
    for (char name = 'A', end = static_cast<char>('A' + count); name != end; ++name) {
        replicas.emplace_back(1, name);
        listed_ += ' ' + replicas.back();
    }
    is_in_memory = random.below(4) == 0;
    copies_to_lose = replicas.size() > 2 ? 1 : 0;  // with two replicas, the in-sync set may have only one
    network_ =
        any({"", "", "", "set host=log\n", "set security=sealed\n", "set multicast=on\n", "set packet_bytes=300\n"});
    const int loss = any({0, 0, 1, 5});
    const std::uint64_t jitter = random.below(50);
    network_ += fmt::format("link * delay={}us jitter={}us loss={}%\n", 5 + random.below(200), jitter, loss);
}

bool ReplicaPlanner::is_small() const { return seed_ >= kFirstOperatedGroupSeed && seed_ % 8 != 0; }

void ReplicaPlanner::begin_all(const std::vector<std::string>& spare) {
    replicas.insert(replicas.end(), spare.begin(), spare.end());
    for (const std::string& node : replicas) {
        at(0, fmt::format("disk {} takes sync={}us", node, any({20, 100, 1000})));
        begin(random.below(2000), node);
    }
    for (const char* const node : {"S", "T", "U"}) {
        begin(random.below(2000), node);
    }
}

std::string ReplicaPlanner::text(const std::string& more_nodes, const std::string& settings, const char* limit) const {
    std::string text = fmt::format(
        "nodes{} S T U{} detector\nseed {}\nset journal=on heartbeat=5ms suspect_after=30ms rto_min=500us "
        "rto_max=4ms\n{}{}",
        listed_, more_nodes, seed_, settings, network_);
    protocol::Random rounds_random(seed_ ^ 0x526F756E6473);  // "Rounds"
    if (const std::optional<PlannedDelays> delays = plan_delays(rounds_random)) {
        text += fmt::format("set journal_write_delay={} journal_sync_delay={}\n", delays->write, delays->sync);
    }
    for (const auto& [time, action] : actions_) {
        text += fmt::format("at {}us {}\n", time, action);
    }
    return text + fmt::format("after 0us replicas S orders submit 3\nrun quiet max={}\n", limit);
}

std::uint64_t ReplicaPlanner::end_after(std::uint64_t time) {
    const auto length = any<std::uint64_t>({100, 3000, 12'000, 25'000, 50'000});
    return time + length + random.below(3000);
}

void ReplicaPlanner::act(std::uint64_t time, const std::string& node, const std::string& deed) {
    at(time, fmt::format("replicas {} orders {}", node, deed));
}

void ReplicaPlanner::begin(std::uint64_t time, const std::string& node) {
    const bool is_replica = node < "S";
    const std::string keep = fmt::format("keep{}{}{}", listed_, is_in_memory ? " commit=memory" : "",
                                         order_flow && order_flow->low_priority == node ? " priority=low" : "");
    if (is_replica) {
        act(time, node,
            keep + (!order_flow            ? ""
                    : order_flow->is_group ? " retain=snapshot with=reports"
                                           : " retain=snapshot"));
    }
    if (order_flow && (node == "U" || (is_replica && !order_flow->is_group))) {
        at(time, fmt::format("replicas {} reports {}", node, is_replica ? keep : "read"));
    }
    if (order_flow && node < "C") {
        act(time, node, fmt::format("serve results=reports snapshot_every={}", any({5, 20, 50})));
    }
    if (order_flow && node != "T" && node != "U" && (node == "S" || random.below(5) == 0)) {
        act(time, node, fmt::format("submit 5 expire_after={}", any({"300us", "2ms", "10ms", "30ms"})));
    }
    if (node == "S" || node == "T" || (is_replica && random.below(5) == 0)) {
        const bool floods = random.below(4) == 0;
        const char* const keys = any({"", " keys=5"});
        act(time, node,
            fmt::format("submit {} size={} every={}us{}", floods && !is_small() ? 300 : 60, any({8, 32, 600}),
                        floods ? 100 : 1500, keys));
    }
    if (node > "S" || (is_replica && random.below(3) == 0)) {
        act(time, node, "read");
    }
}

void ReplicaPlanner::restart(std::uint64_t time, const std::string& node) {
    at(time, "restart " + node);
    begin(time, node);
}

bool ReplicaPlanner::may_lose_copy() {
    const bool may = copies_to_lose != 0;
    copies_to_lose -= may ? 1 : 0;
    return may;
}

void ReplicaPlanner::disturb(std::uint64_t time) {
    const std::uint64_t end = end_after(time);
    const std::string node = random.below(2) == 0 ? replicas.front() : any_replica();
    const std::uint64_t kind = random.below(14);
    if (kind < 3 && (!is_in_memory || may_lose_copy())) {
        const char* const when = kind == 0 ? "" : any({"", " after=3", " after=9"});
        const char* const how = kind == 0 ? "" : any({"power_cut", "power_cut", "kill"});
        at(time, kind == 0 ? "crash " + node : fmt::format("disk {} {}{}", node, has_power_cuts ? how : "kill", when));
        restart(end, node);
    } else if (kind == 3 && !is_in_memory) {
        at(time, "stop " + node + " linger=10ms");
        restart(end, node);
    } else if (kind == 4 && empties_disks && may_lose_copy()) {
        at(time, "disk " + node + " restore");
        restart(end, node);
    } else if (kind == 5 || kind == 6) {
        at(time, (kind == 6 && time % 2 == 0 ? "busy " : "pause ") + node);
        at(end, "resume " + node);
    } else if (kind >= 7 && kind <= 9) {
        cut(time, end, node);
    } else if (kind == 10 || kind == 11) {
        act(time, node, any({"store_down", "store_mute", "store_mute delay=4ms", "store_up delay=15ms"}));
        act(end, node, "store_up");
        act(kFaultsEnd, node, "store_up");  // it may not have been running
    } else if (kind == 12) {
        for (const std::string& leader : replicas) {
            act(time, leader, "hand_over");
        }
    } else {
        const std::string client = any({"S", "T", "U"});
        at(time, "crash " + client);
        restart(end, client);
    }
}

void ReplicaPlanner::cut(std::uint64_t time, std::uint64_t end, const std::string& node) {
    const char* const form = any({"{0}<->{1}", "{0}<->{1}", "{0}->{1}", "{1}->{0}"});
    const bool is_from_all = random.below(2) == 0;
    std::vector<std::string> others = replicas;
    others.insert(others.end(), {"S", "T", "U"});
    for (const std::string& other : others) {
        if (other != node && (is_from_all || random.below(2) == 0)) {
            const std::string link = fmt::format(fmt::runtime(form), node, other);
            at(time, "cut " + link);
            at(end, "heal " + link);
        }
    }
}

}  // namespace bowline::sim
