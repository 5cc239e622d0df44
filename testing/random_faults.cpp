#include "testing/random_faults.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace bowline::simulated {

namespace {

/// In whole microseconds, and at least one.
Duration up_to(Duration most, protocol::Random& random) {
    return Duration::us(1 + static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(most.ns() / 1000))));
}

/// Short times are as likely as long ones.
Duration slowness(protocol::Random& random) { return up_to(Duration::ms(std::int64_t{1} << random.below(9)), random); }

template <typename Items>
auto& one_of(Items& items, protocol::Random& random) {
    return *std::next(items.begin(), static_cast<std::ptrdiff_t>(random.below(items.size())));
}

/// A crash inside a step is three times as likely as any other kind, since it has to hit the right point.
std::uint32_t draw_kind(std::uint32_t kinds, protocol::Random& random) {
    std::uint32_t kind = 0;
    while ((kind & kinds) == 0) {
        const std::uint64_t lot = random.below(32);  // users' seeds depend on this bound
        kind = lot < 28 ? 1U << lot : std::uint32_t{BOWLINE_FAULT_CRASH_IN_STEP} << lot % 2;
    }
    return kind;
}

/// By name, or else nearly all crashes would come in idle polls. It prefers the points in the program's own code.
std::string draw_point(const Machine::Points& points, protocol::Random& random) {
    const Names of_engine = {"mark_stored", "poll", "send", "transmit", "wait"};
    Names own;
    std::ranges::set_difference(points, of_engine, std::back_inserter(own));
    if (!own.empty() && random.below(2) == 0) {
        return one_of(own, random);
    }
    return points.empty() || random.below(8) == 0 ? "" : one_of(points, random);
}

}  // namespace

void RandomFaults::start(Plan plan) {
    plan_ = std::move(plan);
    ++plans_;
    plan_next();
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
            faults_.start_with_room(machine);
        }
    }
    if (machines_.empty()) {
        return;
    }
    const std::uint32_t kind = draw_kind(plan_.kinds, random);
    Machine& machine = one_of(machines_, random);
    const Duration length = up_to(random.below(4) == 0 ? plan_.longest / 20 : plan_.longest, random);
    const Fault fault = draw(kind, machine, random);
    if (!can_have(machine, fault)) {
        return;
    }
    // A run does not return while a program waits inside a step, so the test could never end that pause.
    const bool stays =
        random.below(sim::kAlways) < ppm_of(plan_.staying) && !(fault.is(BOWLINE_FAULT_PAUSE) && machine.is_busy());
    Machine* const target = fault.is(kNetworkFaults) ? nullptr : &machine;
    if (stays) {
        faults_.begin(fault, target, Faults::Origin::staying);
    } else {
        faults_.begin_for(length, fault, target);
    }
}

bool RandomFaults::can_have(const Machine& machine, const Fault& fault) const {
    if (fault.is(BOWLINE_FAULT_PAUSE)) {
        return machine.state() == Machine::State::running;
    }
    if (fault.is(kEndingFaults | kInStepFaults) && plan_.keep_running.contains(machine.name())) {
        return false;
    }
    // Calls that wait end in the reverse order of their beginnings, so a second stop would hold up the first.
    if (fault.is(BOWLINE_FAULT_RESTART) && scheduler_.current != nullptr) {
        return false;
    }
    return !fault.is(kEndingFaults) || (machine.is_up() && !machine.is_busy());
}

// Users' seeds depend on the order of the draws for each kind.
Fault RandomFaults::draw(std::uint32_t kind, const Machine& machine, protocol::Random& random) const {
    Fault fault{kind, {machine.name()}};
    if (fault.is(BOWLINE_FAULT_LOSS)) {
        fault.share = static_cast<double>(1 + random.below(50)) / 100;
    } else if (fault.is(BOWLINE_FAULT_DELAY)) {
        fault.time = up_to(Duration::ms(50), random);
    } else if (fault.is(BOWLINE_FAULT_PARTITION) && random.below(3) != 0) {
        fault.others = draw_others(machine, random);
        if (random.below(4) == 0) {
            fault.others.emplace_back("etcd");
        }
    } else if (fault.is(BOWLINE_FAULT_CLOCK_SKEW)) {
        fault.time = Duration::ms(static_cast<std::int64_t>(random.below(10'001)) - 5000);
    } else if (fault.is(BOWLINE_FAULT_ONE_WAY_CUT)) {
        fault.others = draw_others(machine, random);
    } else if (fault.is(BOWLINE_FAULT_SLOW_LINK)) {
        fault.bits_per_second = std::uint64_t{1'000'000} << random.below(8);
        fault.buffer_bytes = std::uint64_t{4096} << random.below(7);
    } else if (fault.is(BOWLINE_FAULT_SLOW_DISK | BOWLINE_FAULT_SLOW_PROGRAM)) {
        fault.time = slowness(random);
    } else if (fault.is(kInStepFaults)) {
        fault.point = draw_point(machine.points(), random);
        fault.skip = random.below(std::uint64_t{1} << random.below(5));
    }
    if (fault.is(BOWLINE_FAULT_ONE_WAY_CUT | BOWLINE_FAULT_SLOW_LINK) && random.below(2) == 0) {
        fault.nodes = fault.others.empty() ? Names{"*"} : fault.others;
        fault.others = {machine.name()};
    }
    return fault;
}

Names RandomFaults::draw_others(const Machine& machine, protocol::Random& random) const {
    Names others;
    for (const Machine& other : machines_) {
        if (&other != &machine && random.below(2) == 0) {
            others.push_back(other.name());
        }
    }
    return others;
}

}  // namespace bowline::simulated
