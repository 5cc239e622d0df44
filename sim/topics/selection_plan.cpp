#include "sim/topics/selection_plan.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "protocol/random.hpp"

namespace bowline::sim {

namespace {

class SelectionPlanner {
public:
    SelectionPlanner(std::uint64_t seed, Duration active)
        : random_(seed ^ 0x4B657973), retirements_(~seed), active_(active) {}  // "Keys"

    bool one_in(std::uint64_t cases) { return random_.below(cases) == 0; }

    void change(Action& action) {
        if (action.kind == Action::Kind::subscribe) {
            select(action);
        } else if (action.kind == Action::Kind::topic) {
            action.topic.has_timestamps = one_in(2);
            for (std::uint64_t closes = one_in(2) ? 1 + random_.below(2) : 0; closes > 0; --closes) {
                follow(action, Action::Kind::unpublish);
            }
        } else if (action.kind == Action::Kind::publish && action.topic.keys == 0 && !one_in(3)) {
            action.topic.keys = static_cast<std::uint32_t>(1 + random_.below(8));
            action.topic.latest.is_retired = retirements_.below(4) == 0;
        }
    }
    std::vector<Action> take_added() { return std::move(added_); }

private:
    Duration up_to(Duration most) {
        return Duration::ns(1 + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.ns()))));
    }
    /// Now and then there are more than one packet holds.
    std::vector<std::uint64_t> some_keys() {
        std::vector<std::uint64_t> keys;
        for (std::uint64_t key = 1, last = one_in(8) ? TopicDeed::kKeysMax : 8; key <= last; ++key) {
            if (one_in(key <= 8 ? 3 : 2)) {
                keys.push_back(key);
            }
        }
        return keys;
    }
    TopicDeed& follow(const Action& cause, Action::Kind kind) {
        Action& action = added_.emplace_back();
        action.time = cause.time + up_to(one_in(4) ? Duration::us(100) : active_);
        action.kind = kind;
        action.node = cause.node;
        action.topic = {.kind = *deed_of(kind), .name = cause.topic.name};
        return action.topic;
    }
    void select(Action& action) {
        TopicDeed& deed = action.topic;
        if (!one_in(4)) {
            deed.key_set = some_keys();
            deed.wants_initial_values = one_in(2);
            for (std::uint64_t changes = random_.below(5); changes > 0; --changes) {
                TopicDeed& change = follow(action, one_in(3) ? Action::Kind::remove_keys : Action::Kind::add_keys);
                change.key_set = some_keys();
            }
        }
        if (one_in(3) && !deed.since) {
            deed.conflate_after = up_to(Duration::us(one_in(2) ? 20 : 2000));
            deed.handler_time = up_to(Duration::us(50));
        }
    }

    protocol::Random random_;
    protocol::Random retirements_;
    const Duration active_;
    std::vector<Action> added_;
};

}  // namespace

void plan_selections(std::uint64_t seed, Duration active, TopicPlan& plan) {
    SelectionPlanner planner(seed, active);
    if (seed % 2 != 0) {
        plan.settings.push_back({.line = {}, .node = kNoNode, .key = "keys_wait_from", .value = "2"});
    }
    if (!planner.one_in(3) || std::ranges::any_of(plan.actions, [](const Action& it) { return it.topic.records; })) {
        return;
    }
    for (Action& action : plan.actions) {
        planner.change(action);
    }
    std::ranges::move(planner.take_added(), std::back_inserter(plan.actions));
}

}  // namespace bowline::sim
