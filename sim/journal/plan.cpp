#include "sim/journal/plan.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "protocol/random.hpp"
#include "protocol/settings_text.hpp"
#include "sim/recorder/plan.hpp"

namespace bowline::sim {

namespace {

class JournalPlanner {
public:
    JournalPlanner(std::uint64_t seed, NodeId nodes, Duration active)
        : random_(seed ^ 0x4A6F75726E616C),       // "Journal"
          rounds_random_(seed ^ 0x526F756E6473),  // "Rounds"
          nodes_(nodes),
          active_(active) {}

    bool is_chosen() { return one_in(6); }

    TopicPlan make(std::vector<Action> others, NodeId journals_min) {
        std::vector<NodeId> keepers;
        for (NodeId node = 0; node < nodes_; ++node) {
            if (node < journals_min || one_in(2)) {
                keepers.push_back(node);
                configure(node);
                end_processes(node, others);
                trouble_disk(node);
            }
        }
        std::ranges::copy(plan_.actions, std::back_inserter(others));
        TopicPlan topics = plan_any_topics(random_.next(), nodes_, others, active_);
        std::erase_if(topics.settings, [&](const Setting& it) { return std::ranges::count(keepers, it.node) != 0; });
        for (Action& action : topics.actions) {
            vary(action);
        }
        std::ranges::move(topics.settings, std::back_inserter(plan_.settings));
        std::ranges::move(topics.actions, std::back_inserter(plan_.actions));
        plan_.finale = std::move(topics.finale);
        for (const NodeId node : keepers) {
            read_everything(node);
        }
        for (const Action& action : others) {
            if (action.kind == Action::Kind::restart && action.time != Duration() &&
                std::ranges::count(keepers, action.node) != 0 && one_in(4)) {
                restore_before(action);
            }
        }
        for (const NodeId node : keepers) {
            set_clock(node);
        }
        for (const NodeId node : keepers) {
            obstruct_disk(node);
        }
        return std::move(plan_);
    }

private:
    using Kind = DiskDeed::Kind;

    bool one_in(std::uint64_t cases) { return random_.below(cases) == 0; }
    template <typename Value, std::size_t kCount>
    Value any_of(const std::array<Value, kCount>& values) {
        return values[random_.below(kCount)];
    }
    Duration up_to(Duration most) {
        return Duration::ns(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.ns()) + 1)));
    }
    void set(NodeId node, const char* key, std::string value) {
        plan_.settings.push_back({.line = {}, .node = node, .key = key, .value = std::move(value)});
    }
    static Action& add(std::vector<Action>& actions, Duration at, Action::Kind kind, NodeId node) {
        Action& action = actions.emplace_back();
        action.time = at;
        action.kind = kind;
        action.node = node;
        return action;
    }
    DiskDeed& disk(Duration at, NodeId node, Kind kind) {
        return add(plan_.actions, at, Action::Kind::disk, node).disk = {.kind = kind};
    }

    void configure(NodeId node) {
        set(node, "journal", "on");
        set(node, "journal_segment_bytes", any_of(std::array{"256", "4KiB", "4KiB", "16KiB", "64KiB"}));
        if (one_in(5)) {
            set(node, "journal_retain_bytes", any_of(std::array{"1KiB", "32KiB", "128KiB"}));
        } else if (one_in(5)) {
            set(node, "journal_retain_age", protocol::format_duration(Duration::us(1) + up_to(active_)));
        }
        if (one_in(3)) {
            set(node, "journal_when_full", "gap");
        }
        if (one_in(3)) {
            set(node, "journal_replay_rate", any_of(std::array{"0", "1MiB", "16MiB"}));
        }
        if (const std::optional<PlannedDelays> delays = plan_delays(rounds_random_)) {
            set(node, "journal_write_delay", delays->write);
            set(node, "journal_sync_delay", delays->sync);
        }
    }

    /// Adds restarts, and lets most ends of a process fall into a call of its disk or take the power with them.
    void end_processes(NodeId node, std::vector<Action> all) {
        for (std::uint64_t ends = random_.below(4); ends > 0; --ends) {
            const Duration at = up_to(active_ * 2);
            const Duration linger = up_to(Duration::us(500));
            const bool stops = one_in(3);
            if (stops) {
                add(plan_.actions, at, Action::Kind::stop, node).time_by = linger;
            }
            const Duration back = stops ? at + linger + up_to(Duration::ms(2)) : at;
            all.push_back(add(plan_.actions, back, Action::Kind::restart, node));
        }
        for (const Action& restart : all) {
            if (restart.kind != Action::Kind::restart || restart.node != node || one_in(4) ||
                restart.time == Duration()) {
                continue;
            }
            const Duration before = restart.time - Duration::ns(1);
            if (one_in(3)) {
                disk(before, node, Kind::power_cut);
            } else {
                const std::uint64_t calls = random_.below(one_in(2) ? 8 : 40);
                const Kind kind = one_in(4) ? Kind::kill : Kind::power_cut;
                disk(before - up_to(std::min(before, active_ / 2)), node, kind).after = calls;
            }
        }
    }

    /// Without a backup of its own, the node gets an earlier one, or an empty disk.
    void restore_before(const Action& restart) {
        const Duration before = restart.time - Duration::ns(1);
        if (!one_in(4)) {
            disk(up_to(before), restart.node, Kind::backup);
        }
        disk(before, restart.node, Kind::restore);
    }

    void trouble_disk(NodeId node) {
        for (std::uint64_t changes = random_.below(3); changes > 0; --changes) {
            DiskDeed& change = disk(one_in(2) ? Duration() : up_to(active_), node, Kind::takes);
            change.times = {.write = up_to(Duration::us(one_in(4) ? 2000 : 20)),
                            .sync = up_to(Duration::us(one_in(2) ? 8000 : 200)),
                            .read = up_to(Duration::us(one_in(4) ? 1000 : 20))};
        }
        if (one_in(3)) {
            const Duration at = up_to(active_);
            disk(at, node, Kind::full).room = static_cast<std::uint32_t>(one_in(2) ? 0 : random_.below(40'000));
            disk(at + up_to(active_ * (one_in(4) ? 10 : 1)), node, Kind::free);
        }
        if (one_in(5)) {
            const std::uint64_t calls = random_.below(6);
            const Kind kind = one_in(3) ? Kind::fail_write : Kind::fail_sync;
            disk(up_to(active_), node, kind).after = calls;
        }
        for (std::uint64_t harms = one_in(4) ? 1 + random_.below(4) : 0; harms > 0; --harms) {
            const Kind kind = one_in(4) ? Kind::lose : Kind::flip;
            disk(up_to(active_ * 2), node, kind);
        }
    }

    /// The system clock goes wrong, and is usually corrected later.
    void set_clock(NodeId node) {
        if (!one_in(3)) {
            return;
        }
        const Duration at = one_in(4) ? Duration() : up_to(active_);
        disk(at, node, Kind::clock).clock_error = Duration::s(3600) * any_of(std::array{-100'000, -1, 1, 100'000});
        if (!one_in(4)) {
            disk(at + up_to(active_), node, Kind::clock);
        }
    }

    void obstruct_disk(NodeId node) {
        for (std::uint64_t times = one_in(3) ? 1 + random_.below(3) : 0; times > 0; --times) {
            const Duration at = up_to(active_);
            disk(at, node, Kind::busy).after = random_.below(one_in(2) ? 8 : 80);
            disk(at + Duration::ns(1) + up_to(one_in(12) ? Duration::ms(1500) : active_), node, Kind::ready);
        }
        if (one_in(6)) {
            disk(up_to(active_ * 2), node, Kind::bad_block);
        }
    }

    /// Most processes go on with one topic, so that its journal has a history.
    void vary(Action& action) {
        TopicDeed& deed = action.topic;
        if (action.kind == Action::Kind::topic) {
            deed.delivers_synced = one_in(2);
        } else if (action.kind == Action::Kind::subscribe) {
            deed.wants_latest = deed.wants_latest && one_in(2);
            deed.wants_gaps = !deed.wants_latest && one_in(6);
            deed.resumes = deed.resumes || one_in(2);
            deed.wants_epochs = deed.resumes && deed.from_first;
            if (one_in(5)) {
                deed.from_first = false;
                deed.since = up_to(action.time + active_ / 4);
            }
        }
        if ((action.kind == Action::Kind::topic || action.kind == Action::Kind::publish) && deed.name == "md.b") {
            deed.name = "md.a";
        }
    }

    /// At the end, each log is recovered once more or goes on, and some node reads it whole.
    void read_everything(NodeId node) {
        const auto reader = static_cast<NodeId>(random_.below(nodes_));
        const auto finish = [&](Action::Kind kind, NodeId who, const char* name) -> TopicDeed& {
            Action& action = add(plan_.finale, Duration(), kind, who);
            action.when = Action::When::after;
            return action.topic = {.kind = *deed_of(kind), .name = name};
        };
        finish(Action::Kind::topic, node, "md.a");
        finish(Action::Kind::topic, node, "news");
        for (const char* const pattern : {">", "md.*", "md.>", "md.a", "*"}) {
            finish(Action::Kind::unsubscribe, reader, pattern);
        }
        finish(Action::Kind::subscribe, reader, ">").from_first = true;
    }

    protocol::Random random_;
    protocol::Random rounds_random_;
    const NodeId nodes_;
    const Duration active_;
    TopicPlan plan_;
};

}  // namespace

std::optional<PlannedDelays> plan_delays(protocol::Random& random) {
    constexpr std::array kChoices = {PlannedDelays{"0", "500us"}, PlannedDelays{"100us", "1ms"},
                                     PlannedDelays{"700us", "3ms"}, PlannedDelays{"5ms", "2ms"},
                                     PlannedDelays{"10ms", "100ms"}};
    const std::uint64_t choice = random.below(2 * kChoices.size());
    return choice < kChoices.size() ? std::optional(kChoices[choice]) : std::nullopt;
}

TopicPlan plan_journals(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active) {
    JournalPlanner planner(seed, nodes, active);
    return planner.is_chosen() ? planner.make(others, 1) : plan_recording(seed, nodes, others, active);
}

TopicPlan plan_any_journals(std::uint64_t seed, NodeId nodes, const std::vector<Action>& others, Duration active,
                            NodeId journals_min) {
    return JournalPlanner(seed, nodes, active).make(others, journals_min);
}

}  // namespace bowline::sim
