#include "testing/faults.hpp"

#include <algorithm>
#include <utility>

namespace bowline::simulated {

namespace {

Crash crash_of(const Fault& fault) {
    return fault.is(BOWLINE_FAULT_POWER_CUT | BOWLINE_FAULT_POWER_CUT_IN_STEP) ? Crash::power_cut : Crash::kill;
}

}  // namespace

FaultId Faults::begin(const Fault& fault, Machine* machine, Origin origin) {
    const FaultId id = ++last_id_;
    Open& added = open_[id] = {fault, machine, text_of(fault), scheduler_.now(), origin};
    if (machine == nullptr) {
        scheduler_.note(added.text);
        links_.add_fault(id, fault, origin == Origin::timed);
        if (fault.is(BOWLINE_FAULT_PARTITION | BOWLINE_FAULT_ETCD_CUT)) {
            etcd_.refresh();
        }
    } else if (fault.is(kEndingFaults)) {
        added.keeps_down = machine->is_up() || is_kept_down(*machine);
        fault.is(BOWLINE_FAULT_RESTART) ? machine->stop() : machine->crash(crash_of(fault));
    } else {
        scheduler_.note(added.text);
        impair(*machine);
    }
    return id;
}

void Faults::begin_for(Duration length, const Fault& fault, Machine* machine) {
    const FaultId id = begin(fault, machine, Origin::timed);
    timed_[id] = machine;
    scheduler_.call_at(scheduler_.now() + length, [this, id, kind = fault.kind] { expire(id, kind); });
}

void Faults::expire(FaultId id, std::uint32_t kind) {
    const auto timed = timed_.extract(id);
    if (!timed) {
        return;
    }
    Machine* const machine = timed.mapped();
    const auto end_overridden = [&](std::uint32_t kinds) {
        end_if([&](const Open& it) { return it.machine == machine && it.fault.is(kinds) && !it.stays(); });
    };
    if ((kind & kEndingFaults) != 0) {
        // A later fault may be stopping the node at this moment, and then stays open.
        machine->is_up() ? end(id) : end_overridden(kEndingFaults);
        if (!is_kept_down(*machine)) {
            start_with_room(*machine);
        }
    } else if ((kind & (BOWLINE_FAULT_PAUSE | BOWLINE_FAULT_FULL_DISK | BOWLINE_FAULT_CLOCK_SKEW)) != 0) {
        end_overridden(kind);
    } else {
        end(id);
    }
}

void Faults::end(FaultId id) {
    if (!open_.contains(id)) {
        return;
    }
    timed_.erase(id);
    if (const Open ended = remove(id); ended.keeps_down && !is_kept_down(*ended.machine)) {
        ended.origin == Origin::test ? ended.machine->start() : start_with_room(*ended.machine);
    }
}

void Faults::end_if(const std::function<bool(const Open&)>& is_chosen) {
    for (auto next = open_.begin(); next != open_.end();) {
        if (const auto& [id, it] = *next++; is_chosen(it)) {
            remove(id);
        }
    }
}

void Faults::end_on(const Machine& machine, std::uint32_t kinds) {
    end_if([&](const Open& it) { return it.machine == &machine && it.fault.is(kinds); });
}

void Faults::end_all(std::list<Machine>& machines) {
    open_.clear();
    timed_.clear();
    links_.clear();
    for (Machine& machine : machines) {
        machine.impair({});
    }
    etcd_.refresh();
}

void Faults::forget(const Machine& machine) {
    const Names alone = {machine.name()};
    end_if([&](const Open& it) { return it.fault.nodes == alone || it.fault.others == alone; });
    std::erase_if(timed_, [&](const auto& it) { return it.second == &machine; });
}

void Faults::start_with_room(Machine& machine) {
    if (!machine.is_up() && !machine.is_busy()) {
        end_if([&](const Open& it) {
            return it.machine == &machine && it.fault.is(BOWLINE_FAULT_FULL_DISK) && !it.stays();
        });
        const Machine* const outer = std::exchange(starting_with_room_, &machine);
        impair(machine);
        machine.start();
        starting_with_room_ = outer;
        impair(machine);
    }
}

Faults::Open Faults::remove(FaultId id) {
    Open ended = std::move(open_.extract(id).mapped());
    if (!ended.keeps_down) {
        scheduler_.note("a fault ends: " + ended.text);
    }
    if (ended.machine != nullptr) {
        impair(*ended.machine);
    } else {
        links_.remove_fault(id);
        etcd_.refresh();
    }
    return ended;
}

void Faults::impair(Machine& machine) const {
    Impairments all;
    for (const auto& [id, it] : open_) {
        if (it.machine != &machine) {
            continue;
        }
        const Fault& fault = it.fault;
        if (fault.is(BOWLINE_FAULT_PAUSE)) {
            all.is_paused = true;
        } else if (fault.is(BOWLINE_FAULT_FULL_DISK)) {
            all.is_disk_full = &machine != starting_with_room_;
        } else if (fault.is(BOWLINE_FAULT_CLOCK_SKEW)) {
            all.clock_skew = fault.time;
        } else if (fault.is(BOWLINE_FAULT_SLOW_DISK)) {
            all.disk_delay = std::max(all.disk_delay, fault.time);
        } else if (fault.is(BOWLINE_FAULT_SLOW_PROGRAM)) {
            all.step_time = std::max(all.step_time, fault.time);
        } else if (fault.is(BOWLINE_FAULT_STUCK_PROGRAM)) {
            all.step_time = Duration::max();
        } else if (fault.is(kInStepFaults)) {
            all.awaits_crash_point = true;
        }
    }
    machine.impair(all);
}

bool Faults::is_kept_down(const Machine& machine) const {
    return std::ranges::any_of(open_,
                               [&](const auto& it) { return it.second.machine == &machine && it.second.keeps_down; });
}

void Faults::on_starting(Machine& machine) {
    end_if([&](const Open& it) {
        return it.machine == &machine && (it.keeps_down || it.fault.is(kEndingFaults | BOWLINE_FAULT_PAUSE));
    });
}

bool Faults::is_crash_due(const Machine& machine, std::string_view point) const {
    return std::ranges::any_of(open_, [&](const auto& it) {
        return it.second.awaits(machine, point) && it.second.skipped == it.second.fault.skip;
    });
}

std::optional<Crash> Faults::on_crash_point(Machine& machine, std::string_view point) {
    for (auto& [id, it] : open_) {
        if (it.awaits(machine, point) && it.skipped++ == it.fault.skip) {
            it.keeps_down = true;
            return crash_of(it.fault);
        }
    }
    return std::nullopt;
}

}  // namespace bowline::simulated
