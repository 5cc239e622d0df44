#include "sim/topics/permission_plan.hpp"

#include "protocol/random.hpp"

namespace bowline::sim {

namespace {

std::vector<std::string> random_node_list(protocol::Random& random, const std::vector<std::string>& nodes) {
    if (random.below(2) == 0) {
        return {"*"};
    }
    std::vector<std::string> list;
    for (const std::string& node : nodes) {
        if (random.below(3) != 0) {
            list.push_back(random.below(4) == 0 ? node + '*' : node);
        }
    }
    return list;
}

std::vector<protocol::topics::PermissionRule> random_rules(protocol::Random& random,
                                                           const std::vector<std::string>& nodes) {
    std::vector<protocol::topics::PermissionRule> rules;
    for (const char* const pattern : {"md.a", "md.*", ">"}) {
        if (random.below(3) != 0) {
            rules.push_back({pattern, random_node_list(random, nodes), random_node_list(random, nodes)});
        }
    }
    return rules;
}

}  // namespace

void plan_permissions(std::uint64_t seed, const std::vector<std::string>& nodes, Duration active, TopicPlan& plan) {
    protocol::Random random(seed ^ 0x5065726D6974);  // "Permit"
    if (plan.actions.empty() || random.below(4) != 0) {
        return;
    }
    const auto up_to = [&](Duration most) {
        return Duration::ns(static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(most.ns()))));
    };
    Duration at = random.below(3) == 0 ? Duration() : up_to(active);
    for (std::uint64_t changes = 1 + random.below(5); changes > 0; --changes) {
        const std::vector<protocol::topics::PermissionRule> rules = random_rules(random, nodes);
        for (NodeId node = 0; node < nodes.size(); ++node) {
            if (random.below(3) != 0) {
                Action& action = plan.actions.emplace_back();
                action.time = at + (random.below(2) == 0 ? Duration() : up_to(active / 8));
                action.kind = Action::Kind::permit;
                action.node = node;
                action.topic = {.kind = TopicDeed::Kind::permit, .name = {}, .rules = rules};
            }
        }
        at = at + up_to(random.below(4) == 0 ? Duration::us(200) : active / 2);
    }
}

}  // namespace bowline::sim
