#include "sim/replicas/plan.hpp"

#include <cstddef>
#include <initializer_list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/random.hpp"
#include "sim/scenario/parse.hpp"

namespace bowline::sim {

namespace {

/// The replicas are A, B and so on. S and T submit, and T and U read. Times are in microseconds.
class ReplicaPlanner {
public:
    explicit ReplicaPlanner(std::uint64_t seed) : seed_(seed), random_(seed) {}

    std::string make() {
        std::string nodes;
        for (char name = 'A', end = static_cast<char>('A' + any({2U, 2U, 3U, 3U, 3U, 4U, 5U})); name != end; ++name) {
            replicas_.emplace_back(1, name);
            nodes += ' ' + replicas_.back();
        }
        is_in_memory_ = random_.below(4) == 0;
        keep_ = fmt::format("keep{}{}", nodes, is_in_memory_ ? " commit=memory" : "");
        std::string text = fmt::format(
            "nodes{} S T U detector\nseed {}\nset journal=on heartbeat=5ms suspect_after=30ms rto_min=500us "
            "rto_max=4ms\n",
            nodes, seed_);
        text += any(
            {"", "", "", "set host=log\n", "set security=sealed\n", "set multicast=on\n", "set packet_bytes=300\n"});
        const int loss = any({0, 0, 1, 5});
        const std::uint64_t jitter = random_.below(50);
        text += fmt::format("link * delay={}us jitter={}us loss={}%\n", 5 + random_.below(200), jitter, loss);
        for (const std::string& node : replicas_) {
            at(0, fmt::format("disk {} takes sync={}us", node, any({20, 100, 1000})));
            begin(random_.below(2000), node);
        }
        for (const char* const node : {"S", "T", "U"}) {
            begin(random_.below(2000), node);
        }
        for (std::uint64_t faults = 1 + random_.below(9); faults != 0; --faults) {
            disturb(kFaultsBegin + random_.below(kFaultsLast));
        }
        for (const auto& [time, action] : actions_) {
            text += fmt::format("at {}us {}\n", time, action);
        }
        return text + "after 0us replicas S orders submit 3\nrun quiet max=20s\n";
    }

private:
    static constexpr std::uint64_t kFaultsBegin = 15'000;
    static constexpr std::uint64_t kFaultsLast = 80'000;

    template <typename Value>
    Value any(std::initializer_list<Value> values) {
        return values.begin()[random_.below(values.size())];
    }
    const std::string& any_replica() { return replicas_[random_.below(replicas_.size())]; }
    void at(std::uint64_t time, std::string action) { actions_.emplace(time, std::move(action)); }
    void act(std::uint64_t time, const std::string& node, const std::string& deed) {
        at(time, fmt::format("replicas {} orders {}", node, deed));
    }

    /// What the node's program does at each start.
    void begin(std::uint64_t time, const std::string& node) {
        const bool is_replica = node < "S";
        if (is_replica) {
            act(time, node, keep_);
        }
        if (node == "S" || node == "T" || (is_replica && random_.below(5) == 0)) {
            const bool floods = random_.below(4) == 0;
            const char* const keys = any({"", " keys=5"});
            act(time, node,
                fmt::format("submit {} size={} every={}us{}", floods ? 300 : 60, any({8, 32, 600}), floods ? 100 : 1500,
                            keys));
        }
        if (node > "S" || (is_replica && random_.below(3) == 0)) {
            act(time, node, "read");
        }
    }
    void restart(std::uint64_t time, const std::string& node) {
        at(time, "restart " + node);
        begin(time, node);
    }

    /// With two replicas, the in-sync set may have only one. So a copy is lost only where there are more, and only one.
    bool may_lose_copy() { return replicas_.size() > 2 && !std::exchange(has_lost_copy_, true); }

    void disturb(std::uint64_t time) {
        const auto length = any<std::uint64_t>({100, 3000, 12'000, 25'000, 50'000});
        const std::uint64_t end = time + length + random_.below(3000);
        const std::string node = random_.below(2) == 0 ? replicas_.front() : any_replica();
        const std::uint64_t kind = random_.below(14);
        if (kind < 3 && (!is_in_memory_ || may_lose_copy())) {
            const char* const when = kind == 0 ? "" : any({"", " after=3", " after=9"});
            at(time, kind == 0 ? "crash " + node
                               : fmt::format("disk {} {}{}", node, any({"power_cut", "power_cut", "kill"}), when));
            restart(end, node);
        } else if (kind == 3 && !is_in_memory_) {
            at(time, "stop " + node + " linger=10ms");
            restart(end, node);
        } else if (kind == 4 && may_lose_copy()) {
            at(time, "disk " + node + " restore");
            restart(end, node);
        } else if (kind == 5 || kind == 6) {
            at(time, "pause " + node);
            at(end, "resume " + node);
        } else if (kind >= 7 && kind <= 9) {
            cut(time, end, node);
        } else if (kind == 10 || kind == 11) {
            act(time, node, any({"store_down", "store_mute", "store_mute delay=4ms", "store_up delay=15ms"}));
            act(end, node, "store_up");
            act(kFaultsBegin + kFaultsLast + 60'000, node, "store_up");  // it may not have been running
        } else if (kind == 12) {
            for (const std::string& leader : replicas_) {
                act(time, leader, "hand_over");
            }
        } else {
            const std::string client = any({"S", "T", "U"});
            at(time, "crash " + client);
            restart(end, client);
        }
    }
    void cut(std::uint64_t time, std::uint64_t end, const std::string& node) {
        const char* const form = any({"{0}<->{1}", "{0}<->{1}", "{0}->{1}", "{1}->{0}"});
        const bool is_from_all = random_.below(2) == 0;
        std::vector<std::string> others = replicas_;
        others.insert(others.end(), {"S", "T", "U"});
        for (const std::string& other : others) {
            if (other != node && (is_from_all || random_.below(2) == 0)) {
                const std::string link = fmt::format(fmt::runtime(form), node, other);
                at(time, "cut " + link);
                at(end, "heal " + link);
            }
        }
    }

    const std::uint64_t seed_;
    protocol::Random random_;
    std::vector<std::string> replicas_;
    std::string keep_;
    bool is_in_memory_ = false;
    bool has_lost_copy_ = false;
    std::multimap<std::uint64_t, std::string> actions_;
};

}  // namespace

Scenario make_replica_scenario(std::uint64_t seed) {
    ParsedScenario parsed = parse_scenario(ReplicaPlanner(seed).make());
    BOWLINE_CHECK(!parsed.error);
    return std::move(parsed.scenario);
}

}  // namespace bowline::sim
