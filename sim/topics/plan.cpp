#include "sim/topics/plan.hpp"

#include <array>
#include <cstddef>
#include <utility>

#include "protocol/random.hpp"
#include "protocol/wire/header.hpp"
#include "sim/journal/plan.hpp"

namespace bowline::sim {

namespace {

class TopicPlanner {
public:
    TopicPlanner(std::uint64_t seed, NodeId nodes, Duration active)
        : random_(seed ^ 0x546F70696373), nodes_(nodes), active_(active) {}  // "Topics"

    bool is_chosen() { return one_in(4); }

    TopicPlan make(const std::vector<Action>& others) {
        for (NodeId node = 0; node < nodes_; ++node) {
            if (node > 1 && one_in(6)) {
                plan_.settings.push_back({.line = {}, .node = node, .key = "topics", .value = "off"});
            }
            live(node, Duration(), false);
            arm(node);
            Action& last = add(plan_.finale, Duration(), Action::Kind::publish, node, any_of(kNames));
            last.when = Action::When::after;
            last.topic.count = 1 + random_.below(3);
        }
        for (const Action& action : others) {
            if (action.kind == Action::Kind::restart) {
                live(action.node, action.time, true);
            }
        }
        for (Action& action : plan_.actions) {
            if (action.kind == Action::Kind::subscribe && one_in(4)) {
                action.topic.stores_after = up_to(Duration::ms(2));
            }
        }
        for (std::uint64_t lists = one_in(3) ? 1 + random_.below(4) : 0; lists > 0; --lists) {
            const Duration at = up_to(active_);
            const NodeId node = any_node();
            act(at, Action::Kind::list, node, any_of(kPatterns));
        }
        return std::move(plan_);
    }

private:
    static constexpr std::array kNames = {"md.a", "md.a", "md.b", "news"};
    static constexpr std::array kPatterns = {">", ">", "md.*", "md.>", "md.a", "*"};

    bool one_in(std::uint64_t cases) { return random_.below(cases) == 0; }
    template <typename Value, std::size_t kCount>
    Value any_of(const std::array<Value, kCount>& values) {
        return values[random_.below(kCount)];
    }
    Duration up_to(Duration most) {
        return Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.ns()))));
    }
    NodeId any_node() { return static_cast<NodeId>(random_.below(nodes_)); }

    static Action& add(std::vector<Action>& actions, Duration at, Action::Kind kind, NodeId node, const char* name) {
        Action& action = actions.emplace_back();
        action.time = at;
        action.kind = kind;
        action.node = node;
        action.topic.kind = *deed_of(kind);
        action.topic.name = name;
        return action;
    }
    TopicDeed& act(Duration at, Action::Kind kind, NodeId node, const char* name) {
        return add(plan_.actions, at, kind, node, name).topic;
    }

    /// What a process does that begins at `start`.
    void live(NodeId node, Duration start, bool has_restarted) {
        for (std::uint64_t topics = random_.below(has_restarted ? 2 : 3) + (node == 0 ? 1 : 0); topics > 0; --topics) {
            publish(node, start + up_to(active_ / 2));
        }
        for (std::uint64_t subscriptions = random_.below(3) + (node == 1 ? 1 : 0); subscriptions > 0; --subscriptions) {
            const char* const pattern = any_of(kPatterns);
            Duration at = one_in(2) ? start : start + up_to(active_);
            subscribe(node, at, pattern);
            while (one_in(3)) {
                at = at + up_to(active_ / 4);
                act(at, Action::Kind::unsubscribe, node, pattern);
                if (one_in(3)) {
                    break;
                }
                at = one_in(2) ? at : at + up_to(active_ / 4);
                subscribe(node, at, pattern);
            }
        }
    }

    void subscribe(NodeId node, Duration at, const char* pattern) {
        TopicDeed& deed = act(at, Action::Kind::subscribe, node, pattern);
        deed.from_first = one_in(2);
        deed.wants_latest = one_in(3);
        deed.resumes = one_in(2);
    }

    /// The smallest log takes 64 messages of a kilobyte, so most bursts overrun somebody or are held.
    void publish(NodeId node, Duration at) {
        const char* const name = any_of(kNames);
        TopicDeed& topic = act(at, Action::Kind::topic, node, name);
        topic.history_bytes = one_in(6) ? 256U << 10U : topic.history_bytes;
        topic.hold.is_for_all = one_in(4);
        if (one_in(3)) {
            topic.hold.nodes.push_back(any_node());
        }
        topic.hold.limit = one_in(2) ? up_to(active_) : Duration::ms(200);
        topic.limits.subscribers_max = one_in(6) ? 1 : topic.limits.subscribers_max;
        const std::uint32_t longest = topic.history_bytes / 64 - 16;
        for (std::uint64_t bursts = 1 + random_.below(3); bursts > 0; --bursts) {
            TopicDeed& burst = act(at + up_to(active_ / 2), Action::Kind::publish, node, name);
            burst.count = 1 + random_.below(one_in(2) ? 4 : 130);
            burst.size =
                static_cast<std::uint32_t>(one_in(3) ? random_.below(40) : longest - random_.below(longest / 2));
            burst.keys = one_in(2) ? 0 : static_cast<std::uint32_t>(1 + random_.below(one_in(4) ? 100 : 5));
            burst.every = one_in(2) ? Duration() : up_to(Duration::us(100));
        }
    }

    void arm(NodeId node) {
        const NodeId peer = any_node();
        if (peer == node) {
            return;
        }
        Action& fault = plan_.actions.emplace_back();
        fault.time = up_to(active_);
        fault.kind = any_of(std::array{Action::Kind::drop, Action::Kind::dup, Action::Kind::delay});
        fault.link = {.from = node, .to = peer, .both = false};
        using protocol::wire::Type;
        fault.packet =
            static_cast<PacketKind>(any_of(std::array{Type::topic_data, Type::topic_ack, Type::topic_probe}));
        fault.count = 1 + random_.below(12);
        fault.time_by = fault.kind == Action::Kind::delay ? up_to(Duration::ms(30)) : Duration();
    }

    protocol::Random random_;
    const NodeId nodes_;
    const Duration active_;
    TopicPlan plan_;
};

}  // namespace

TopicPlan plan_topics(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active) {
    TopicPlanner planner(seed, nodes, active);
    return planner.is_chosen() ? planner.make(others) : plan_journals(seed, nodes, others, active);
}

TopicPlan plan_any_topics(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active) {
    return TopicPlanner(seed, nodes, active).make(others);
}

void plan_inquiries(std::uint64_t seed, TopicPlan& plan) {
    if (!plan.actions.empty() && seed % 5 >= 3) {
        plan.settings.push_back({.line = {}, .node = kNoNode, .key = "inquiries", .value = "on"});
    }
}

void plan_freed_feeds(std::uint64_t seed, TopicPlan& plan) {
    for (Action& action : plan.actions) {
        action.topic.limits.keeps_idle_feeds = action.kind != Action::Kind::subscribe || seed % 3 != 0;
    }
}

}  // namespace bowline::sim
