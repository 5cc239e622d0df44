#include "testing/world.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::simulated {

Result<void> check_time(const char* what, Duration time, Duration least) {
    if (time < least || time > kYear) {
        return engine::usage_error(fmt::format("{} is {} ns: give a time from {} to a year", what, time.ns(),
                                               least.ns() < 0 ? "minus a year" : protocol::format_duration(least)));
    }
    return {};
}

Result<void> World::start(const std::string& name, const bowline_program& program) {
    const Result<NodeId> id = links.add_node(name);
    BOWLINE_TRY(id);
    const Result<Machine*> known = find(name);
    Machine& machine = known ? **known : machines_.emplace_back(scheduler, links, etcd_, name, *id);
    if (machine.is_up()) {
        return engine::usage_error("the node '" + name + "' is running already: stop it first, or choose another name");
    }
    machine.set_program(program);
    machine.start();
    return {};
}

Result<Machine*> World::find(const std::string& name) {
    std::vector<std::string> names;
    for (Machine& machine : machines_) {
        if (machine.name() == name) {
            return &machine;
        }
        names.push_back(machine.name());
    }
    return engine::usage_error(fmt::format("this world has no node '{}': start it first{}", protocol::excerpt(name),
                                           names.empty() ? "" : ", or use one of " + protocol::joined(names, ", ")));
}

Result<bool> World::run_until(const std::function<bool()>& condition, Duration timeout) {
    BOWLINE_TRY(check_time("the time to run", timeout));
    for (Machine& machine : machines_) {
        machine.step_soon();
    }
    std::uint64_t asked_at = UINT64_MAX;
    const auto is_done = [&] {
        if (!scheduler.failure().empty()) {
            return true;
        }
        if (!condition || std::exchange(asked_at, scheduler.program_calls) == scheduler.program_calls) {
            return false;
        }
        const bool is_met = condition();
        scheduler.plan_all();  // it may have used an engine
        return is_met;
    };
    return scheduler.run(scheduler.now() + timeout, is_done) || (condition && condition());
}

Result<void> World::set_link(const std::string& from, const std::string& to, double loss, Duration delay,
                             Duration jitter) {
    const Result<NodeId> source = links.find(from);
    const Result<NodeId> destination = source ? links.find(to) : source;
    BOWLINE_TRY(destination);
    if (*source == kEtcd || *destination == kEtcd) {
        return engine::usage_error("the way to etcd has no loss or delay: cut it with partition()");
    }
    if (std::isnan(loss) || loss < 0 || loss > 1) {
        return engine::usage_error(fmt::format("the loss is {}: give a share from 0 to 1", loss));
    }
    BOWLINE_TRY(check_time("the delay", delay));
    BOWLINE_TRY(check_time("the jitter", jitter));
    scheduler.note(fmt::format("from {} to {}: loss {}, delay {}, jitter {}", from, to, loss,
                               protocol::format_duration(delay), protocol::format_duration(jitter)));
    links.add({*source, *destination, false, static_cast<sim::Ppm>(std::lround(loss * sim::kAlways)), delay, jitter});
    return {};
}

Result<void> World::partition(const std::string& one, const std::string& other) {
    const Result<NodeId> first = links.find(one);
    const Result<NodeId> second = first ? links.find(other) : first;
    BOWLINE_TRY(second);
    scheduler.note(one + " is cut off from " + other);
    links.add_both_ways({.from = *first, .to = *second, .cuts = true});
    etcd_.refresh();
    return {};
}

Result<void> World::start_random_faults(RandomFaults::Plan plan) {
    if (plan.kinds > BOWLINE_FAULT_ALL) {
        return engine::usage_error(fmt::format(
            "'kinds' is {}, which has an unknown fault: combine only the bits of BOWLINE_FAULT_ALL", plan.kinds));
    }
    BOWLINE_TRY(check_time("'every'", plan.every, Duration::ms(1)));
    BOWLINE_TRY(check_time("'longest'", plan.longest, Duration::ms(1)));
    for (const std::string& name : plan.keep_running) {
        BOWLINE_TRY(find(name));
    }
    faults_.start(std::move(plan));
    return {};
}

void World::heal() {
    scheduler.note("all faults end");
    faults_.stop();
    links.remove(std::nullopt);
    for (Machine& machine : machines_) {
        machine.set_paused(false);
        machine.set_disk_full(false);
        machine.set_clock_skew({});
    }
    etcd_.refresh();
    for (Machine& machine : machines_) {
        machine.start();
    }
}

void World::end() {
    scheduler.fail("it is being destroyed");
    for (Machine& machine : machines_) {
        machine.crash(sim::SimDisk::Crash::kill);
    }
}

std::string World::report() {
    std::string text = fmt::format("seed {0} at {1}; to repeat it, set BOWLINE_SEEDS={0}\n{2}", seed_,
                                   time_text(scheduler.now()), scheduler.notes().text());
    for (Machine& machine : machines_) {
        text += machine.report();
    }
    return text;
}

}  // namespace bowline::simulated
