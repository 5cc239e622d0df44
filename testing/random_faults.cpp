#include "testing/random_faults.hpp"

#include <iterator>

#include <fmt/format.h>

#include "protocol/joined.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::simulated {

namespace {

/// In whole microseconds, and at least one.
Duration up_to(Duration most, protocol::Random& random) {
    return Duration::us(1 + static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(most.ns() / 1000))));
}

/// As a service manager would, once somebody has made room on the disk.
void start_again(Machine& machine) {
    if (!machine.is_up() && !machine.is_busy()) {
        machine.set_disk_full(false);
        machine.start();
    }
}

}  // namespace

void RandomFaults::start(Plan plan) {
    plan_ = std::move(plan);
    ++plans_;
    plan_next();
}

void RandomFaults::stop() {
    ++plans_;
    open_.clear();
}

void RandomFaults::plan_next() {
    scheduler_.call_at(scheduler_.now() + up_to(plan_.every * 2, random_), [this, plan = plans_] {
        if (plan == plans_ && scheduler_.failure().empty()) {
            plan_next();
            begin_fault();
        }
    });
}

void RandomFaults::begin_fault() {
    protocol::Random random(random_.next());
    for (Machine& machine : machines_) {
        if (machine.state() == Machine::State::exited && !plan_.keep_running.contains(machine.name())) {
            start_again(machine);
        }
    }
    if (machines_.empty()) {
        return;
    }
    std::uint32_t kind = 0;
    while ((kind & plan_.kinds) == 0) {
        kind = 1U << random.below(32);
    }
    Machine& machine = *std::next(machines_.begin(), static_cast<std::ptrdiff_t>(random.below(machines_.size())));
    const Duration length = up_to(random.below(4) == 0 ? plan_.longest / 20 : plan_.longest, random);
    const std::uint64_t fault = ++faults_;
    if (const End end = begin(kind, machine, random)) {
        open_.insert(fault);
        scheduler_.call_at(scheduler_.now() + length, [this, fault, end] { open_.erase(fault) != 0 ? end() : void(); });
    }
}

RandomFaults::End RandomFaults::begin(std::uint32_t kind, Machine& machine, protocol::Random random) {
    switch (kind) {
        case BOWLINE_FAULT_LOSS: {
            const auto percent = static_cast<sim::Ppm>(1 + random.below(50));
            scheduler_.note(fmt::format("{} loses {}% of its packets", machine.name(), percent));
            links_.add_both_ways({.from = machine.id(), .loss = percent * (sim::kAlways / 100), .fault = faults_});
            return end_of_rules(fmt::format("{}'s loss of {}% ends", machine.name(), percent));
        }
        case BOWLINE_FAULT_DELAY: {
            const Duration delay = up_to(Duration::ms(50), random);
            scheduler_.note(machine.name() + "'s packets are delayed by " + protocol::format_duration(delay));
            links_.add_both_ways({.from = machine.id(), .delay = delay, .jitter = delay / 4, .fault = faults_});
            return end_of_rules(machine.name() + "'s delay of " + protocol::format_duration(delay) + " ends");
        }
        case BOWLINE_FAULT_PARTITION:
            return partition(machine, random);
        case BOWLINE_FAULT_PAUSE:
            if (machine.state() != Machine::State::running) {
                return {};
            }
            machine.set_paused(true);
            return [&machine] { machine.set_paused(false); };
        case BOWLINE_FAULT_FULL_DISK:
            machine.set_disk_full(true);
            return [&machine] { machine.set_disk_full(false); };
        case BOWLINE_FAULT_CLOCK_SKEW:
            machine.set_clock_skew(Duration::ms(static_cast<std::int64_t>(random.below(10'001)) - 5000));
            return [&machine] { machine.set_clock_skew({}); };
        default:
            break;
    }
    // Calls that wait end in the reverse order of their beginnings, so a second stop would hold up the first.
    if (!machine.is_up() || machine.is_busy() || plan_.keep_running.contains(machine.name()) ||
        (kind == BOWLINE_FAULT_RESTART && scheduler_.current != nullptr)) {
        return {};
    }
    using Crash = sim::SimDisk::Crash;
    kind == BOWLINE_FAULT_RESTART ? machine.stop()
                                  : machine.crash(kind == BOWLINE_FAULT_CRASH ? Crash::kill : Crash::power_cut);
    return [&machine] { start_again(machine); };
}

RandomFaults::End RandomFaults::partition(Machine& machine, protocol::Random random) {
    std::vector<std::string> others;
    const auto cut = [&](NodeId other, const std::string& name) {
        links_.add_both_ways({.from = machine.id(), .to = other, .cuts = true, .fault = faults_});
        others.push_back(name);
    };
    if (random.below(3) != 0) {
        for (const Machine& other : machines_) {
            if (&other != &machine && random.below(2) == 0) {
                cut(other.id(), other.name());
            }
        }
        if (random.below(4) == 0) {
            cut(kEtcd, "etcd");
        }
    }
    if (others.empty()) {
        cut(Links::kAny, "everything");
    }
    scheduler_.note(machine.name() + " is cut off from " + protocol::joined(others, ", "));
    etcd_.refresh();
    return end_of_rules(machine.name() + "'s partition from " + protocol::joined(others, ", ") + " ends");
}

RandomFaults::End RandomFaults::end_of_rules(const std::string& note) {
    return [this, note, fault = faults_] {
        scheduler_.note(note);
        links_.remove(fault);
        etcd_.refresh();
    };
}

}  // namespace bowline::simulated
