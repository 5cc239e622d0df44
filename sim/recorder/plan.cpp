#include "sim/recorder/plan.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include "protocol/random.hpp"
#include "sim/ingest/plan.hpp"
#include "sim/journal/plan.hpp"

namespace bowline::sim {

namespace {

constexpr NodeId kRecordingNode = 1;

/// The recorder's node has no other subscription and no topic. Damage to its files would excuse every loss.
bool disturbs_recording(const Action& action) {
    using Kind = DiskDeed::Kind;
    const bool damages =
        action.disk.kind == Kind::flip || action.disk.kind == Kind::bad_block || action.disk.kind == Kind::lose;
    return action.node == kRecordingNode && (deed_of(action.kind) || damages);
}

/// The first node's topics then start again at 1 with each of its processes.
void remove_first_journal(TopicPlan& plan) {
    std::erase_if(plan.settings, [](const Setting& it) { return it.node == 0 && it.key.starts_with("journal"); });
    std::erase_if(plan.actions, [](const Action& it) { return it.node == 0 && it.kind == Action::Kind::disk; });
}

}  // namespace

TopicPlan plan_recording(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active) {
    protocol::Random random(seed ^ 0x5265636F7264);  // "Record"
    return random.below(16) == 0 ? plan_any_recording(random, nodes, others, active)
                                 : plan_ingest(seed, nodes, others, active);
}

TopicPlan plan_any_recording(protocol::Random& random, NodeId nodes, const std::vector<Action>& others,
                             Duration active) {
    TopicPlan plan = plan_any_journals(random.next(), nodes, others, active, kRecordingNode + 1);
    std::erase_if(plan.actions, disturbs_recording);
    std::erase_if(plan.finale, disturbs_recording);
    // For a recorder, both faults of a publisher are a gap. But a replay retries an unreadable block for five seconds,
    // which takes as long to simulate as a hundred other seeds. The seeds of plan_journals() cover that.
    for (Action& action : plan.actions) {
        action.disk.kind = action.disk.kind == DiskDeed::Kind::bad_block ? DiskDeed::Kind::flip : action.disk.kind;
    }
    if (random.below(3) == 0) {
        remove_first_journal(plan);
    }

    constexpr std::array kSyncDelays = {Duration::us(400), Duration::ms(2), Duration::ms(8), Duration::ms(100)};
    Action record;
    record.kind = Action::Kind::subscribe;
    record.node = kRecordingNode;
    record.topic = {.kind = TopicDeed::Kind::subscribe,
                    .name = ">",
                    .from_first = true,
                    .wants_gaps = random.below(5) == 0,
                    .stores_after = kSyncDelays[random.below(kSyncDelays.size())],
                    .records = true};
    std::vector<Action> all = others;
    std::ranges::copy(plan.actions, std::back_inserter(all));
    plan.actions.push_back(record);
    for (const Action& action : all) {
        if (action.kind == Action::Kind::restart && action.node == kRecordingNode) {
            plan.actions.emplace_back(record).time = action.time;
        }
    }
    // At the end, the recorder closes its files and recovers them once more.
    record.when = Action::When::after;
    Action& close = plan.finale.emplace_back(record);
    close.kind = Action::Kind::unsubscribe;
    close.topic = {.kind = TopicDeed::Kind::unsubscribe, .name = ">"};
    plan.finale.push_back(record);
    return plan;
}

}  // namespace bowline::sim
