#include "sim/ingest/plan.hpp"

#include <algorithm>
#include <iterator>

#include "protocol/random.hpp"
#include "sim/journal/plan.hpp"
#include "sim/recorder/plan.hpp"

namespace bowline::sim {

namespace {

ExchangeScript plan_exchange(protocol::Random& random, Duration length) {
    ExchangeScript script{.datagrams = 20 + random.below(200)};
    script.size = random.below(2) == 0 ? ExchangeScript::kBytesMax - random.below(300) : 40 + random.below(40);
    script.session = random.below(2) == 0 ? 0 : 16 + random.below(script.datagrams);
    script.lose = random.below(2) == 0 ? 0 : 2 + random.below(30);
    script.loss = random.below(30);
    script.every = length / static_cast<std::int64_t>(script.datagrams);
    script.lag = script.every * static_cast<std::int64_t>(random.below(32)) / 4;
    script.answers_requests = random.below(3) == 0;
    return script;
}

}  // namespace

TopicPlan plan_ingest(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active) {
    protocol::Random random(seed ^ 0x496E67657374);  // "Ingest"
    if (random.below(12) != 0) {
        return {};
    }
    const bool records = random.below(4) == 0;
    TopicPlan plan = records ? plan_any_recording(random, nodes, others, active)
                             : plan_any_journals(random.next(), nodes, others, active, 1);
    std::erase_if(plan.actions,
                  [](const Action& it) { return it.kind == Action::Kind::publish && it.topic.count > 4; });
    for (Action& action : plan.actions) {
        action.topic.since.reset();  // the oracle of times needs timestamps that rise
        // As in plan_recording(): an unreadable block takes too long to simulate.
        action.disk.kind = action.disk.kind == DiskDeed::Kind::bad_block ? DiskDeed::Kind::flip : action.disk.kind;
    }
    const ExchangeScript exchange = plan_exchange(random, active * 2);
    const auto on_start = [&](NodeId node, Duration at) {
        Action action;
        action.time = at;
        action.node = node;
        if (node == 0) {
            action.time =
                at + (random.below(2) == 0 ? Duration() : active * static_cast<std::int64_t>(random.below(8)) / 32);
            action.kind = Action::Kind::ingest;
            action.topic = {.kind = TopicDeed::Kind::ingest, .name = "md.feed", .exchange = exchange};
            plan.actions.push_back(action);
        } else if (node == 1 && !records) {
            action.kind = Action::Kind::subscribe;
            action.topic = {.kind = TopicDeed::Kind::subscribe, .name = "md.>", .from_first = true, .resumes = true};
            plan.actions.push_back(action);
        }
    };
    std::vector<Action> all = others;
    std::ranges::copy(plan.actions, std::back_inserter(all));
    on_start(0, Duration());
    on_start(1, Duration());
    for (const Action& action : all) {
        if (action.kind == Action::Kind::restart) {
            on_start(action.node, action.time);
        }
    }
    return plan;
}

}  // namespace bowline::sim
