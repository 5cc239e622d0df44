#include "sim/replicas/plan.hpp"

#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "sim/replicas/planner.hpp"
#include "sim/scenario/parse.hpp"

namespace bowline::sim {

namespace {

std::string plan_failures(std::uint64_t seed) {
    ReplicaPlanner plan(seed);
    plan.begin_all();
    for (std::uint64_t faults = 1 + plan.random.below(9); faults != 0; --faults) {
        plan.disturb(plan.any_time());
    }
    return plan.text("", "", "20s");
}

/// Withdrawals, and damage to a snapshot.
void disturb_order_flow(ReplicaPlanner& plan, std::uint64_t damage_one_in = 2) {
    for (std::uint64_t left = plan.random.below(12); left != 0; --left) {
        const std::uint64_t time = plan.any_time();
        const char* const node = plan.any({"S", "T"});
        const std::uint64_t count = 1 + plan.random.below(4);
        plan.act(time, node, fmt::format("withdraw {}{}", count, plan.any({"", " spare=2"})));
    }
    if (const std::uint64_t time = plan.any_time(); plan.random.below(damage_one_in) == 0) {
        plan.act(time, plan.any_replica(), "damage_snapshot");
    }
}

std::string any_of_low_priority(ReplicaPlanner& plan) { return plan.any<std::string>({"", "A", plan.replicas.back()}); }

std::string plan_order_flow(std::uint64_t seed) {
    ReplicaPlanner plan(seed);
    plan.order_flow = {.is_group = plan.random.below(3) != 0, .low_priority = any_of_low_priority(plan)};
    plan.begin_all();
    for (std::uint64_t faults = 1 + plan.random.below(7); faults != 0; --faults) {
        plan.disturb(plan.any_time());
    }
    disturb_order_flow(plan);
    return plan.text("", plan.any({"", "set journal_segment_bytes=2KiB journal_retain_bytes=8KiB\n"}), "5s");
}

/// Adds retention, damage, full disks, orderly stops, new owners and permissions to those failures. Each seed also has
/// one *theme*. Two themes together could lose every in-sync copy, and only a forced leader would then end the wait.
class OperatorPlanner {
public:
    explicit OperatorPlanner(std::uint64_t seed) : plan_(seed) {
        if (seed >= kFirstOperatedGroupSeed) {
            plan_.order_flow = {.is_group = one_in(2), .low_priority = any_of_low_priority(plan_)};
        }
    }

    std::string make() {
        choose_theme();
        plan_.begin_all(theme_ == Theme::lists ? std::vector<std::string>{"R"} : std::vector<std::string>());
        for (std::uint64_t faults = theme_ == Theme::snapshot ? 0 : plan_.random.below(5); faults != 0; --faults) {
            plan_.disturb(plan_.any_time());
        }
        for (std::uint64_t faults = 1 + plan_.random.below(4); faults != 0; --faults) {
            disturb(plan_.any_time());
        }
        play_theme();
        if (plan_.order_flow) {
            disturb_order_flow(plan_, 6);
        }
        plan_.act(ReplicaPlanner::kFaultsEnd, "V", "read");  // from the files, as far as the replicas have restarted
        const std::string retention = fmt::format(
            "set journal_segment_bytes=2KiB journal_retain_bytes={}\n",
            plan_.order_flow ? plan_.any({"4KiB", "4KiB", "16KiB"}) : plan_.any({"8KiB", "32KiB", "128KiB"}));
        return plan_.text(theme_ == Theme::lists ? " V R" : " V",
                          one_in(2) || (plan_.order_flow && one_in(2)) ? retention : "", "3s");
    }

private:
    enum class Theme : std::uint8_t { restore, snapshot, lists, record, force, outage };

    bool one_in(std::uint64_t cases) { return plan_.random.below(cases) == 0; }

    void choose_theme() {
        theme_ = plan_.any({Theme::restore, Theme::snapshot, Theme::lists, Theme::record, Theme::force, Theme::force});
        if (plan_.replicas.size() == 2 && (theme_ == Theme::restore || theme_ == Theme::snapshot)) {
            theme_ = Theme::record;
        }
        theme_ = plan_.order_flow && one_in(3) ? Theme::outage : theme_;
        damages_ = one_in(plan_.order_flow ? 6 : 2);  // after damage, a service may be unable to start
        const bool may_lose_all = theme_ >= Theme::force;
        plan_.copies_to_lose = may_lose_all ? 100 : 0;
        // A power cut makes damage to the last messages cost the copy, and so does a full disk in memory mode.
        plan_.has_power_cuts = may_lose_all || !damages_;
        // A node cannot start on a disk that is both empty and full.
        fills_disks_ = (may_lose_all || !plan_.is_in_memory) && one_in(2);
        plan_.empties_disks = !fills_disks_;
    }

    /// Whether the node has no other stop or restore in that time. One would turn a stop into a crash.
    bool reserve(const std::string& node, std::uint64_t time, std::uint64_t end) {
        for (const auto& [other, from, to] : reserved_) {
            if (other == node && from <= end && time <= to) {
                return false;
            }
        }
        reserved_.push_back({node, time, end});
        return true;
    }

    void disturb(std::uint64_t time) {
        const std::uint64_t kind = plan_.random.below(6);
        const std::string node = plan_.any_replica();
        const std::uint64_t end = plan_.end_after(time);
        if (kind < 2 && damages_) {
            damage(time);
        } else if (theme_ == Theme::snapshot) {
            return;  // every replica has to be in sync
        } else if (kind == 2 && fills_disks_) {
            plan_.at(time, fmt::format("disk {} full{}", node, plan_.any({"", " room=3KiB"})));
            plan_.at(end, "disk " + node + " free");
        } else if (kind == 3) {
            forbid(time, end, node);
        } else {
            stop(time, node);
        }
    }

    /// The same message on several replicas, or others.
    void damage(std::uint64_t time) {
        std::uint64_t number = 0;
        for (const std::string& node : plan_.replicas) {
            number = number == 0 || one_in(2) ? 1 + plan_.random.below(time / 1000) : number;
            if (!one_in(3)) {
                plan_.act(time, node, fmt::format("damage {}", number));
            }
        }
        if (theme_ != Theme::snapshot) {
            stop(time + 1000, plan_.any_replica());
        }
    }

    /// One replica, or all of them within a moment. Their files may get a new owner meanwhile.
    void stop(std::uint64_t time, const std::string& first) {
        const bool is_all = one_in(2);
        const bool chowns = one_in(3) && theme_ != Theme::restore && theme_ != Theme::lists;
        for (const std::string& node : plan_.replicas) {
            const std::uint64_t at = time + plan_.random.below(plan_.any<std::uint64_t>({1, 1000, 5000}));
            const auto linger = plan_.any<std::uint64_t>({0, 300, 10'000});
            const std::uint64_t end = at + linger + 5000 + plan_.random.below(20'000);
            // In memory mode, a pause would let the restart come before the end of the stop.
            if ((is_all || node == first) && reserve(node, at, end)) {
                plan_.at(at, "resume " + node);
                plan_.at(at, fmt::format("stop {} linger={}us", node, linger));
                plan_.at(end - 2000, "resume " + node);
                if (chowns) {
                    plan_.at(end, "disk " + node + " chown");
                }
                plan_.restart(end, node);
            }
        }
    }

    /// The nodes reload their rules one after the other, and some may miss the change.
    void forbid(std::uint64_t time, std::uint64_t end, const std::string& forbidden) {
        std::vector<std::string> nodes = plan_.replicas;
        nodes.insert(nodes.end(), {"S", "T", "U"});
        std::string others;
        for (const std::string& node : nodes) {
            others += node == forbidden ? "" : (others.empty() ? "" : ",") + node;
        }
        for (const std::string& node : nodes) {
            const std::uint64_t late = plan_.random.below(2000);
            if (!one_in(6)) {
                plan_.at(time + late, fmt::format("permit {} > publish={} subscribe=*", node, others));
                plan_.at(end + late, fmt::format("permit {} > publish=* subscribe=*", node));
                plan_.at(ReplicaPlanner::kFaultsEnd + 5000, fmt::format("permit {} > publish=* subscribe=*", node));
            }
        }
    }

    void play_theme() {
        const std::uint64_t time = plan_.any_time();
        switch (theme_) {
            case Theme::restore:
                return restore(time, plan_.any_replica());
            case Theme::snapshot:
                return revert(time, plan_.any_replica());
            case Theme::lists:
                return change_lists();
            case Theme::record:
                return lose_record(time);
            case Theme::force:
                return lose_and_force();
            case Theme::outage:
                return cut_power_and_force(time);
        }
    }

    void restore(std::uint64_t time, const std::string& node) {
        if (fills_disks_ || !one_in(3)) {
            plan_.at(5000 + plan_.random.below(time - 5000), "disk " + node + " backup");
        }
        const std::uint64_t end = plan_.end_after(time);
        if (reserve(node, time, end)) {
            plan_.at(time, "disk " + node + " restore");
            plan_.restart(end, node);
        }
    }

    /// The replica may not notice. The others run on, or are killed with it and start together.
    void revert(std::uint64_t time, const std::string& reverted) {
        plan_.at(5000 + plan_.random.below(time - 5000), "disk " + reverted + " backup");
        plan_.at(time, "disk " + reverted + plan_.any({" revert", " restore_in_place"}));
        const std::uint64_t end = plan_.end_after(time);
        plan_.restart(end, reverted);
        const std::uint64_t later = end + plan_.any<std::uint64_t>({0, 15'000});
        const bool kills_all = !plan_.is_in_memory && one_in(2);
        for (const std::string& node : plan_.replicas) {
            if (kills_all && node != reverted) {
                plan_.at(time, "crash " + node);
                plan_.restart(later, node);
            }
        }
    }

    /// Only the leader carries an order out.
    void change_lists() {
        for (std::uint64_t changes = 1 + plan_.random.below(4); changes != 0; --changes) {
            const std::uint64_t time = plan_.any_time();
            const std::string node = plan_.any_replica();
            const std::string order =
                plan_.any<std::string>({"add R", "remove " + node, node == "R" ? "add R" : "replace " + node + " R"});
            const std::uint64_t end = plan_.end_after(time);
            for (const std::string& leader : plan_.replicas) {
                plan_.act(time, leader, order);
                plan_.act(end, leader, "add " + node);
            }
        }
    }

    /// A replica that starts alone would believe an old record. That takes a majority of three or more to prevent.
    void lose_record(std::uint64_t time) {
        if (plan_.replicas.size() > 2 && one_in(2)) {
            plan_.act(5000 + plan_.random.below(time - 5000), "V", "store_saves");
            plan_.act(time, "V", "store_restores");
        } else {
            plan_.act(time, "V", "store_loses");
            // Nobody can create a group's record again if no replica is the furthest in every topic (R45).
            for (const std::string& node : plan_.replicas) {
                if (plan_.order_flow && plan_.order_flow->is_group) {
                    force(time + 1'100'000, node, "force");
                }
            }
        }
    }

    /// An operator tries each replica, now and then and at the end. A topic that has a leader refuses.
    void lose_and_force() {
        for (std::uint64_t losses = 1 + plan_.random.below(3); losses != 0; --losses) {
            const std::uint64_t time = plan_.any_time();
            const std::string kept = plan_.any_replica();
            for (const std::string& node : plan_.replicas) {
                if (node != kept || one_in(3)) {
                    restore(time, node);
                }
            }
            const std::uint64_t end = plan_.end_after(time);
            force(end, kept, one_in(3) ? "force anyway" : "force");
        }
        force_at_end();
    }

    /// All replicas lose power, and one is forced, which may have failed earlier. The others return later, or are
    /// replaced by empty ones.
    void cut_power_and_force(std::uint64_t time) {
        const std::string kept = plan_.any_replica();
        plan_.act(time - 3000, "T", "submit 30 size=8 every=80us");  // for snapshots beyond the stored commit point
        if (one_in(2)) {
            plan_.at(time - plan_.random.below(std::min<std::uint64_t>(time - 10'000, 40'000)),
                     "disk " + kept + " power_cut");
        }
        for (const std::string& node : plan_.replicas) {
            plan_.at(time, "disk " + node + " power_cut");
            if (node != kept && plan_.empties_disks && one_in(3)) {
                plan_.at(time, "disk " + node + " restore");
            }
            plan_.restart(node == kept ? time + 1000 : time + 25'000 + plan_.random.below(30'000), node);
        }
        one_in(2) ? force(time + 2000, kept, "force") : plan_.act(time + 2000, kept, "force");
        plan_.act(time + 30'000, "T", "submit 30 every=500us");
        force_at_end();
    }

    void force(std::uint64_t time, const std::string& node, const std::string& deed) {
        plan_.act(time, node, deed);
        if (plan_.order_flow && !plan_.order_flow->is_group) {
            plan_.at(time, fmt::format("replicas {} reports {}", node, deed));
        }
    }

    void force_at_end() {
        std::vector<std::uint64_t> rounds = {20'000, 60'000, 100'000};
        if (plan_.order_flow) {
            rounds = {15'000, 40'000};
        }
        if (one_in(plan_.order_flow ? 20 : 4)) {
            plan_.act(plan_.any_time(), "V", "store_loses");
            rounds.push_back(1'100'000);  // a leader notices that at its next read, within a second
        }
        force(ReplicaPlanner::kFaultsBegin - 1, "A", "force");  // which tells the oracle what may happen
        for (const std::uint64_t round : rounds) {
            for (const std::string& node : plan_.replicas) {
                force(ReplicaPlanner::kFaultsEnd + round, node, "force");
            }
        }
        if (plan_.order_flow) {  // the best copy may have no snapshot
            force(ReplicaPlanner::kFaultsEnd + rounds.back() + 20'000, "A", "force anyway");
        }
    }

    struct Reserved {
        std::string node;
        std::uint64_t from;
        std::uint64_t to;
    };

    ReplicaPlanner plan_;
    Theme theme_ = Theme::restore;
    bool damages_ = false;
    bool fills_disks_ = false;
    std::vector<Reserved> reserved_;
};

}  // namespace

Scenario make_replica_scenario(std::uint64_t seed) {
    const bool has_operator = seed < kFirstOrderFlowSeed || seed >= kFirstOperatedGroupSeed;
    ParsedScenario parsed = parse_scenario(seed < kFirstOperatorSeed ? plan_failures(seed)
                                           : has_operator            ? OperatorPlanner(seed).make()
                                                                     : plan_order_flow(seed));
    BOWLINE_CHECK(!parsed.error);
    return std::move(parsed.scenario);
}

}  // namespace bowline::sim
