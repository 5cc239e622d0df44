#include "tests/mixed/frame/fault.hpp"

#include <algorithm>
#include <array>

#include "tests/mixed/frame/text.hpp"

namespace bowline::mixed {

bool Fault::is_any_of(std::initializer_list<Kind> kinds) const {
    return std::find(kinds.begin(), kinds.end(), kind) != kinds.end();
}

bool Fault::ends_process() const { return is_any_of({Kind::crash, Kind::power_cut, Kind::stop, Kind::absence}); }

bool Fault::hinders_program() const {
    return ends_process() ||
           is_any_of({Kind::pause, Kind::repeated_pause, Kind::slow_program, Kind::stuck_program, Kind::stuck_handler});
}

bool Fault::blocks(const std::string& from, const std::string& to) const {
    if (kind == Kind::one_way_cut) {
        return node == from && other == to;
    }
    return (node == from || node == to) &&
           (ends_process() || is_any_of({Kind::pause, Kind::isolation, Kind::data_cut}));
}

bool Fault::hinders(const std::string& one, const std::string& another) const {
    return (node == one || node == another) && (blocks(one, another) || blocks(another, one) || hinders_program() ||
                                                is_any_of({Kind::loss, Kind::narrow_link}));
}

const char* Fault::name_of(Kind value) {
    constexpr std::array kNames = {"crash",        "power_cut",     "stop",          "pause",       "repeated_pause",
                                   "slow_program", "stuck_program", "stuck_handler", "isolation",   "data_cut",
                                   "etcd_cut",     "one_way_cut",   "loss",          "narrow_link", "full_disk",
                                   "slow_disk",    "clock_skew",    "operation",     "absence"};
    static_assert(kNames.size() == static_cast<std::size_t>(Kind::absence) + 1);
    return kNames[static_cast<std::size_t>(value)];
}

std::string Fault::describe() const {
    return text(name_of(kind), " of ", node, other.empty() ? "" : " towards " + other, " from ", begin,
                end == kNever ? "" : text(" to ", end));
}

bool FaultHistory::lasts(Fault::Kind kind, const std::string& node) const {
    for (const Fault& fault : faults_) {
        if (fault.kind == kind && fault.end == kNever && fault.node == node) {
            return true;
        }
    }
    return false;
}

std::vector<Fault> FaultHistory::lasting() const {
    std::vector<Fault> found;
    for (const Fault& fault : faults_) {
        if (fault.end == kNever && fault.kind != Fault::Kind::absence) {
            found.push_back(fault);
        }
    }
    return found;
}

Time FaultHistory::last_end(const Filter& filter) const {
    Time last = {};
    for (const Fault& fault : faults_) {
        if (fault.end > last && filter(fault)) {
            last = fault.end;
        }
    }
    return last;
}

bool FaultHistory::any_during(Time first, Time last, const Filter& filter) const {
    return last_end([&](const Fault& fault) { return fault.begin <= last && filter(fault); }) >=
           std::max(first, Time(1));
}

Time FaultHistory::last_change() const {
    Time last = {};
    for (const Fault& fault : faults_) {
        if (fault.kind != Fault::Kind::absence) {
            last = std::max(last, fault.end == kNever ? fault.begin : fault.end);
        }
    }
    return last;
}

}  // namespace bowline::mixed
