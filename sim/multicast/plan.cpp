#include "sim/multicast/plan.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "protocol/random.hpp"
#include "protocol/wire/header.hpp"
#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

namespace {

class MulticastPlanner {
public:
    MulticastPlanner(std::uint64_t seed, NodeId nodes, Duration active, TopicPlan& plan)
        : random_(seed ^ 0x47726F757073), nodes_(nodes), active_(active), plan_(plan) {}  // "Groups"

    void add_to_plan() {
        if (plan_.actions.empty() || !one_in(2)) {
            return;
        }
        configure();
        for (std::uint64_t feeds = 1 + random_.below(2); feeds > 0; --feeds) {
            const char* const name = any_of({"md.a", "md.c"});
            feed(any_node(), name);
        }
        for (std::uint64_t faults = random_.below(5); faults > 0; --faults) {
            one_in(2) ? disturb_lines() : arm();
        }
        if (one_in(3)) {
            outage(any_node());
        }
    }

private:
    bool one_in(std::uint64_t cases) { return random_.below(cases) == 0; }
    template <typename Value, std::size_t kCount>
    Value any_of(const Value (&values)[kCount]) {
        return values[random_.below(kCount)];
    }
    Duration up_to(Duration most) {
        return Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.ns()))));
    }
    NodeId any_node() { return static_cast<NodeId>(random_.below(nodes_)); }
    LinkRef any_link() {
        const NodeId from = any_node();
        const auto to = static_cast<NodeId>((from + 1U + random_.below(nodes_ - 1U)) % nodes_);
        return one_in(2) ? LinkRef() : LinkRef{.from = from, .to = to, .both = true};
    }
    void set(NodeId node, const char* key, std::string value) {
        plan_.settings.push_back({.line = {}, .node = node, .key = key, .value = std::move(value)});
    }
    Action& act(Duration at, Action::Kind kind) {
        Action& action = plan_.actions.emplace_back();
        action.time = at;
        action.kind = kind;
        return action;
    }
    TopicDeed& act(Duration at, Action::Kind kind, NodeId node, const char* name) {
        Action& action = act(at, kind);
        action.node = node;
        action.topic.kind = *deed_of(kind);
        action.topic.name = name;
        return action.topic;
    }

    /// Such a node's application stores only what its recorder's subscription gets, so it must have no other.
    [[nodiscard]] bool records(NodeId node) const {
        return std::ranges::any_of(plan_.actions,
                                   [node](const Action& it) { return it.node == node && it.topic.records; });
    }

    void configure() {
        set(kNoNode, "multicast", "on");
        set(kNoNode, "multicast_b", any_of({"off", "off", "on", "vlan"}));
        set(kNoNode, "multicast_groups", any_of({"1", "256"}));
        if (one_in(2)) {
            set(kNoNode, "multicast_rate", any_of({"1MiB", "8MiB", "64MiB"}));
        }
        if (!one_in(4)) {  // otherwise a channel's packets are too large for some
            set(kNoNode, "packet_bytes", any_of({"300", "700", "1472"}));
        }
        if (one_in(4)) {
            const NodeId node = any_node();
            one_in(2) ? set(node, "multicast", any_of({"off", "aliased"}))
                      : set(node, "multicast_b", any_of({"off", "on"}));
        }
    }

    /// Bursts that come late enough for subscribers to be on the channel, and some after they have been put off it.
    void feed(NodeId publisher, const char* name) {
        TopicDeed& topic = act(Duration(), Action::Kind::topic, publisher, name);
        topic.history_bytes = one_in(2) ? 256U << 10U : topic.history_bytes;
        topic.hold.is_for_all = one_in(3);
        topic.hold.limit = Duration::ms(500);
        const std::uint32_t longest = topic.history_bytes / 64 - 16;
        for (NodeId node = 0; node < nodes_; ++node) {
            if (!one_in(5)) {
                act(up_to(active_ / 4), Action::Kind::subscribe, node, name).wants_latest = one_in(4);
                if (records(node)) {
                    plan_.actions.pop_back();
                }
            }
        }
        for (std::uint64_t bursts = 2 + random_.below(3); bursts > 0; --bursts) {
            TopicDeed& burst = act(up_to(active_ * (one_in(3) ? 20 : 2)), Action::Kind::publish, publisher, name);
            burst.count = 1 + random_.below(one_in(2) ? 8 : 100);
            burst.size = static_cast<std::uint32_t>(random_.below(one_in(2) ? 100 : longest));
            burst.keys = one_in(3) ? 3 : 0;
            burst.every = one_in(3) ? Duration() : up_to(Duration::us(one_in(4) ? 2000 : 200));
        }
    }

    /// What is not mended stays: a subscriber needs no multicast.
    void disturb_lines() {
        const LinkRef link = any_link();
        const char* const key = any_of({"multicast_loss", "line_a_loss", "line_b_loss", "shared_loss"});
        const Duration at = one_in(4) ? Duration() : up_to(active_ * 2);
        LinkChange& change = act(at, Action::Kind::link).change;
        change.link = link;
        *change.groups.share_named(key) = any_of({kAlways, kAlways, kAlways / 3, kAlways / 20});
        if (one_in(3)) {
            change.groups.line_b_delay = up_to(Duration::ms(1));
        }
        if (!one_in(3)) {
            LinkChange& mending = act(at + up_to(active_ * (one_in(2) ? 10 : 1)), Action::Kind::link).change;
            mending.link = link;
            *mending.groups.share_named(key) = 0;
        }
    }

    /// A steady feed outlasts an outage of multicast, in which the streams may fall behind.
    void outage(NodeId publisher) {
        const char* const name = "md.d";
        TopicDeed& topic = act(Duration(), Action::Kind::topic, publisher, name);
        topic.history_bytes = any_of({64U << 10U, 256U << 10U});
        topic.hold.is_for_all = one_in(4);
        topic.hold.limit = Duration::ms(500);
        for (NodeId node = 0; node < nodes_; ++node) {
            if (node != publisher && !records(node)) {
                act(Duration(), Action::Kind::subscribe, node, name);
            }
        }
        const Duration begins = active_ * 2 + Duration::ms(30);
        TopicDeed& feed = act(begins, Action::Kind::publish, publisher, name);
        feed.count = 200;
        feed.size = any_of({200U, 900U});
        feed.every = Duration::ms(1);
        const LinkRef link = any_link();
        const Duration at_least = Duration::ms(one_in(4) ? 10 : 100);
        const Duration ends = begins + at_least + up_to(Duration::ms(80));
        for (const auto& [at, loss] : {std::pair(begins + up_to(Duration::ms(10)), kAlways), {ends, 0}}) {
            LinkChange& change = act(at, Action::Kind::link).change;
            change.link = link;
            change.groups.multicast_loss = loss;
        }
        Action& slow = act(begins, Action::Kind::delay);
        slow.link = link;
        slow.packet = static_cast<PacketKind>(protocol::wire::Type::topic_data);
        slow.count = 400;
        slow.time_by = Duration::ms(5) + up_to(Duration::ms(20));
    }

    void arm() {
        using protocol::wire::Type;
        const Duration at = up_to(active_ * 2);
        Action& fault = act(at, any_of({Action::Kind::drop, Action::Kind::dup, Action::Kind::delay}));
        fault.link = any_link();
        fault.packet = static_cast<PacketKind>(any_of({Type::cast_data, Type::cast_repair, Type::cast_report}));
        fault.count = one_in(5) ? kEvery : 1 + random_.below(12);
        fault.time_by = fault.kind == Action::Kind::delay ? up_to(Duration::ms(one_in(2) ? 300 : 3)) : Duration();
    }

    protocol::Random random_;
    const NodeId nodes_;
    const Duration active_;
    TopicPlan& plan_;
};

}  // namespace

void plan_multicast(std::uint64_t seed, NodeId nodes, Duration active, TopicPlan& plan) {
    MulticastPlanner(seed, nodes, active, plan).add_to_plan();
}

}  // namespace bowline::sim
