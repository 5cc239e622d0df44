#include "testing/world.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::simulated {

Result<void> World::start(const std::string& name, const bowline_program& program) {
    const Result<NodeId> id = links.add_engine(name, name);
    BOWLINE_TRY(id);
    const Result<Machine*> known = find(name);
    Machine& machine = known ? **known : machines_.emplace_back(scheduler, links, etcd_, faults_, name, *id);
    if (machine.is_up()) {
        return engine::usage_error("the node '" + name + "' is running already: stop it first, or choose another name");
    }
    machine.set_program(program);
    machine.start();
    return {};
}

void World::remove(Machine& machine) {
    machine.crash(Crash::kill);
    faults_.forget(machine);
    scheduler.note(machine.name() + " is removed");
    machines_.remove_if([&](const Machine& it) { return &it == &machine; });
}

Result<Machine*> World::find(const std::string& name) {
    if (const auto found = std::ranges::find(machines_, name, &Machine::name); found != machines_.end()) {
        return &*found;
    }
    for (Machine& machine : machines_) {
        if (machine.find_engine(name) != nullptr) {
            return engine::usage_error(
                fmt::format("'{}' is an engine on the node '{}': give that node's name", name, machine.name()));
        }
    }
    const std::string names = protocol::joined(machines_, ", ", &Machine::name);
    return engine::usage_error(fmt::format("this world has no node '{}': start it first{}", protocol::excerpt(name),
                                           names.empty() ? "" : ", or use one of " + names));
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
    BOWLINE_TRY(links.check({from, to}));
    if (from == "etcd" || to == "etcd") {
        return engine::usage_error("the way to etcd has no loss or delay: cut it with partition()");
    }
    BOWLINE_TRY(check_share("the loss", loss));
    BOWLINE_TRY(check_time("the delay", delay));
    BOWLINE_TRY(check_time("the jitter", jitter));
    scheduler.note(fmt::format("from {} to {}: loss {}, delay {}, jitter {}", from, to, loss,
                               protocol::format_duration(delay), protocol::format_duration(jitter)));
    links.set({{from}, {to}, loss, delay, jitter});
    return {};
}

Result<FaultId> World::begin_fault(const Fault& fault) {
    BOWLINE_TRY(check_fault(fault));
    if (fault.is(kNetworkFaults)) {
        BOWLINE_TRY(links.check(fault.nodes));
        BOWLINE_TRY(links.check(fault.others));
        BOWLINE_TRY(links.check_effect(fault));
        return faults_.begin(fault, nullptr, Faults::Origin::test);
    }
    const Result<Machine*> machine = find(fault.nodes.front());
    BOWLINE_TRY(machine);
    return faults_.begin(fault, *machine, Faults::Origin::test);
}

Result<void> World::end_fault(FaultId id) {
    if (id == 0 || id > faults_.last_id()) {
        return engine::usage_error(
            fmt::format("this world has had no fault {}: give an id from begin_fault() or faults()", id));
    }
    faults_.end(id);
    return {};
}

Result<void> World::replace_fault(const Fault& fault, bool is_wanted) {
    const Result<Machine*> machine = find(fault.nodes.front());
    BOWLINE_TRY(machine);
    BOWLINE_TRY(check_fault(fault));
    // In this order, so that a paused node does not run in between.
    const Faults::Open* const kept =
        is_wanted ? &faults_.open().at(faults_.begin(fault, *machine, Faults::Origin::setting)) : nullptr;
    faults_.end_if(
        [&](const Faults::Open& it) { return &it != kept && it.machine == *machine && it.fault.is(fault.kind); });
    return {};
}

Result<void> World::start_random_faults(RandomFaults::Plan plan) {
    if (plan.kinds > BOWLINE_FAULT_EXTENDED) {
        return engine::usage_error(fmt::format(
            "'kinds' is {}, which has an unknown fault: combine only the bits of BOWLINE_FAULT_EXTENDED", plan.kinds));
    }
    BOWLINE_TRY(check_time("'every'", plan.every, Duration::ms(1)));
    BOWLINE_TRY(check_time("'longest'", plan.longest, Duration::ms(1)));
    BOWLINE_TRY(check_share("'staying'", plan.staying));
    for (const std::string& name : plan.keep_running) {
        BOWLINE_TRY(find(name));
    }
    random_faults_.start(std::move(plan));
    return {};
}

void World::heal() {
    scheduler.note("all faults end");
    random_faults_.stop();
    faults_.end_all(machines_);
    for (Machine& machine : machines_) {
        machine.start();
    }
}

Result<std::string> World::ctl(const std::string& name, const std::string& request) {
    for (Machine& machine : machines_) {
        if (EngineSlot* const slot = machine.find_engine(name)) {
            if (!slot->is_running() || machine.state() != Machine::State::running) {
                return engine::usage_error("'" + name +
                                           "' is down or paused, so it cannot answer: restart or resume it first");
            }
            return slot->answer(request);
        }
    }
    return find(name).error();
}

CrashedProcess* World::crashed_caller() const {
    return scheduler.current != nullptr ? scheduler.current->crashed() : nullptr;
}

void World::crash_point(std::string_view point) const {
    if (scheduler.current != nullptr) {
        scheduler.current->programs_crash_point(point);
    }
}

bool World::write(Machine& machine, const std::string& key, std::string value) const {
    crash_point("write");
    if (CrashedProcess* const crashed = crashed_caller()) {
        crashed->writes[{machine.name(), key}] = std::move(value);
        return true;
    }
    if (machine.impairments().is_disk_full) {
        return false;
    }
    machine.store().write(key, std::move(value));
    return true;
}

void World::sync(Machine& machine) const {
    if (machine.is_in_program()) {
        machine.stand_still(machine.impairments().disk_delay);
    }
    crash_point("sync");
    if (crashed_caller() == nullptr) {
        machine.store().sync();
    }
}

std::string World::read(Machine& machine, const std::string& key) const {
    if (const CrashedProcess* const crashed = crashed_caller()) {
        if (const auto own = crashed->writes.find({machine.name(), key}); own != crashed->writes.end()) {
            return own->second;
        }
    }
    return machine.store().read(key);
}

void World::note_aborts() {
    abort_note_.emplace(
        [this, title = fmt::format(
                   "the process has failed in a world with seed {0}; to repeat it, set BOWLINE_SEEDS={0}\n", seed_)] {
            const auto print = sim::AbortNote::write;
            print(title);
            std::ranges::for_each(scheduler.notes().lines(), print);
            print_open_faults(print);
            if (scheduler.current != nullptr) {
                print("the failure is on the node ");
                print(scheduler.current->name());
                print(crashed_caller() != nullptr ? ", after its crash: ask has_crashed() before such a check\n"
                                                  : "\n");
            }
        });
}

void World::print_open_faults(const std::function<void(std::string_view)>& print) const {
    for (const auto& [id, fault] : faults_.open()) {
        print("open fault: ");
        print(fault.text);
        if (fault.fault.is(kInStepFaults) && !fault.keeps_down) {
            print(", and has not got there; it has passed:");
            for (const std::string& point : fault.machine->points()) {
                print(" ");
                print(point);
            }
        }
        print("\n");
    }
}

void World::end() {
    scheduler.fail("it is being destroyed");
    for (Machine& machine : machines_) {
        machine.crash(Crash::kill);
    }
}

std::string World::report() {
    std::string text = fmt::format("seed {0} at {1}; to repeat it, set BOWLINE_SEEDS={0}\n{2}", seed_,
                                   time_text(scheduler.now()), scheduler.notes().text());
    print_open_faults([&](std::string_view piece) { text += piece; });
    for (Machine& machine : machines_) {
        text += machine.report();
    }
    return text;
}

}  // namespace bowline::simulated
