#include "tests/mixed/frame/injector.hpp"

#include <utility>

#include "tests/mixed/frame/run.hpp"
#include "tests/mixed/oracle/times.hpp"

namespace bowline::mixed {

Fault& Injector::begin(Fault planned) {
    const Time planned_end = std::exchange(planned.end, kNever);
    planned.begin = run_.now();
    Fault& fault = history_.add(planned);
    run_.trace("FAULT BEGINS: " + fault.describe());
    cause(fault);
    run_.at(planned_end, [this, &fault] { end(fault); });
    return fault;
}

void Injector::end(Fault& fault) {
    if (fault.end == kNever) {
        fault.end = run_.now();
        run_.trace("FAULT ENDS: " + fault.describe());
        fault.ends_process() ? start_due_nodes() : close(fault);
    }
}

void Injector::end_all(Fault::Kind kind, const std::string& node) {
    for (Fault& fault : history_.all()) {
        if (fault.kind == kind && fault.node == node) {
            end(fault);
        }
    }
}

void Injector::start_due_nodes() {
    for (auto& entry : run_.nodes()) {
        const auto ends_it = [&](const Fault& fault) { return fault.node == entry.first && fault.ends_process(); };
        if (history_.last_end(ends_it) == kNever) {
            continue;
        }
        if (entry.second.process == nullptr) {
            end_all(Fault::Kind::full_disk, entry.first);  // a start needs room
            end_all(Fault::Kind::pause, entry.first);      // it was the old process that was suspended
        }
        for (const Fault& fault : history_.all()) {
            if (ends_it(fault)) {
                close(fault);
            }
        }
        if (entry.second.process == nullptr) {
            start(entry.second);
        }
    }
}

void Injector::cause(Fault& fault) {
    using Kind = Fault::Kind;
    Random random(fault.seed, "details");
    const std::vector<std::string> node = {fault.node};
    const auto open_for_node = [&](bowline_fault kind, Duration time = {}) {
        open(fault, {.kind = kind, .nodes = node, .time = time});
    };
    if (fault.kind == Kind::operation || run_.node(fault.node).started == kNever) {
        return;
    }
    switch (fault.kind) {
        case Kind::crash:
        case Kind::power_cut:
            return kill(fault, random);
        case Kind::stop:
        case Kind::absence:
            return run_.node(fault.node).process != nullptr ? run_.world().stop(fault.node) : void();
        case Kind::pause:
            return open_for_node(BOWLINE_FAULT_PAUSE);
        case Kind::repeated_pause:
            return pause_again(fault, random);
        case Kind::slow_program:
            return open_for_node(BOWLINE_FAULT_SLOW_PROGRAM, random.between(5ms, kFailoverAfter / 2));
        case Kind::stuck_program:
            return open_for_node(BOWLINE_FAULT_STUCK_PROGRAM);
        case Kind::stuck_handler:  // the unread items would end each wait at once
            return open_for_node(BOWLINE_FAULT_SLOW_PROGRAM, 5ms);
        case Kind::isolation:
            return open_for_node(BOWLINE_FAULT_PARTITION);
        case Kind::data_cut:
            return open_for_node(BOWLINE_FAULT_DATA_CUT);
        case Kind::etcd_cut:
            return open_for_node(BOWLINE_FAULT_ETCD_CUT);
        case Kind::one_way_cut:
            return open(fault, {.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = node, .others = {fault.other}});
        case Kind::loss:
            open(fault, {.kind = BOWLINE_FAULT_LOSS, .nodes = node, .share = random.pick({0.02, 0.1, 0.4})});
            return open(fault, {.kind = BOWLINE_FAULT_DELAY, .nodes = node, .share = 0.1, .time = 5ms});
        case Kind::narrow_link: {
            constexpr std::uint32_t kBufferBytes = 4000;
            const std::uint32_t bits_per_second = random.pick({200'000U, 2'000'000U});
            fault.queue_delay = Duration(1s) * kBufferBytes * 8 / bits_per_second;
            return open(fault, {.kind = BOWLINE_FAULT_SLOW_LINK,
                                .nodes = {"*"},
                                .others = node,
                                .bits_per_second = bits_per_second,
                                .buffer_bytes = kBufferBytes});
        }
        case Kind::full_disk:
            return open_for_node(BOWLINE_FAULT_FULL_DISK);
        case Kind::slow_disk:
            return open_for_node(BOWLINE_FAULT_SLOW_DISK, random.between(5ms, 2 * kFailoverAfter));
        case Kind::clock_skew:
            return open_for_node(BOWLINE_FAULT_CLOCK_SKEW, random.between(-5s, 5s));
        case Kind::operation:
            return;
    }
}

/// Kills the process inside one of its next steps, or between two if it does not get that far soon.
void Injector::kill(const Fault& fault, Random random) {
    const bool is_crash = fault.kind == Fault::Kind::crash;
    const auto kill_now = [this, &fault, is_crash] {
        if (fault.end == kNever && run_.node(fault.node).process != nullptr) {
            is_crash ? run_.world().crash(fault.node) : run_.world().cut_power(fault.node);
        }
    };
    if (random.percent(40)) {
        return kill_now();
    }
    open(fault, {.kind = is_crash ? BOWLINE_FAULT_CRASH_IN_STEP : BOWLINE_FAULT_POWER_CUT_IN_STEP,
                 .nodes = {fault.node},
                 .skip = random.between(0, 60)});
    run_.at(run_.now() + kHeartbeat, kill_now);
}

void Injector::pause_again(const Fault& fault, Random random) {
    if (fault.end != kNever) {
        return;
    }
    open(fault, {.kind = BOWLINE_FAULT_PAUSE, .nodes = {fault.node}});
    const Time resumes = run_.now() + random.between(kFailoverAfter + 20ms, 2 * kFailoverAfter);
    const Time pauses = resumes + random.between(20ms, 200ms);
    run_.at(resumes, [this, &fault] { close(fault); });
    run_.at(pauses, [this, &fault, random] { pause_again(fault, random); });
}

void Injector::open(const Fault& fault, const testing::FaultSpec& in_world) {
    open_.emplace(&fault, run_.world().begin_fault(in_world));
}

void Injector::close(const Fault& fault) {
    while (const auto entry = open_.extract(&fault)) {
        run_.world().end_fault(entry.mapped());
    }
}

void Injector::start(Node& node) {
    run_.world().start(node.config, [this, &node](Engine& engine) { return Process(run_, node, engine); });
}

}  // namespace bowline::mixed
