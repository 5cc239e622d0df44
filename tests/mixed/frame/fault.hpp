#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "tests/mixed/frame/random.hpp"

namespace bowline::mixed {

/// Something that is wrong with one node for a while.
struct Fault {
    enum class Kind {
        crash,           ///< the process is killed, perhaps inside a step, and starts again at the end
        power_cut,       ///< likewise, and the disk loses what it has not synced
        stop,            ///< the process stops in order, and starts again at the end
        pause,           ///< the process is suspended
        repeated_pause,  ///< it is suspended again and again, each time for longer than `failover_after`
        slow_program,    ///< each step takes long, and polls for only a few items
        stuck_program,   ///< the program and its inline worker take no step, but the other threads run
        stuck_handler,   ///< the program polls with the limit 0
        isolation,       ///< the node reaches neither other nodes nor etcd
        data_cut,        ///< it reaches only etcd
        etcd_cut,        ///< it reaches only other nodes
        one_way_cut,     ///< its packets do not reach `other`
        loss,            ///< its links lose and reorder packets
        narrow_link,     ///< the links to it have a low rate and a small buffer
        full_disk,
        slow_disk,
        clock_skew,
        // Only features cause the following kinds.
        operation,  ///< an operator's action that may delay any node, such as a hand-over
        absence,    ///< the node is away as a matter of routine, which concerns only its own flows
    };

    Kind kind = Kind::crash;
    std::string node = {};
    std::string other = {};  ///< only for `one_way_cut`
    Time begin = {};
    Time end = kNever;          ///< in a FaultHistory, kNever while the fault lasts
    std::uint64_t seed = 0;     ///< decides the details, such as the share of lost packets
    Duration queue_delay = {};  ///< of a `narrow_link` that has begun: how long a packet waits in a full buffer

    [[nodiscard]] bool is_any_of(std::initializer_list<Kind> kinds) const;
    /// Whether the node has no process meanwhile.
    [[nodiscard]] bool ends_process() const;
    /// Whether the node's program gets its items late or never. That includes ends_process().
    [[nodiscard]] bool hinders_program() const;
    /// Whether no packet of `from` reaches `to`, because of a cut or because one of them is down or paused.
    [[nodiscard]] bool blocks(const std::string& from, const std::string& to) const;
    /// Whether it hinders the program of either node, or the links between them.
    [[nodiscard]] bool hinders(const std::string& one, const std::string& another) const;
    [[nodiscard]] std::string describe() const;
    static const char* name_of(Kind value);
};

/// The faults that have begun so far, with their real times.
class FaultHistory {
public:
    using Filter = std::function<bool(const Fault&)>;

    /// The reference stays valid. Set its `end` when the fault ends.
    Fault& add(const Fault& fault) { return faults_.emplace_back(fault); }

    [[nodiscard]] const std::deque<Fault>& all() const { return faults_; }
    [[nodiscard]] std::deque<Fault>& all() { return faults_; }
    [[nodiscard]] bool lasts(Fault::Kind kind, const std::string& node) const;
    /// Whether such a fault lasted at any time from `first` to `last`.
    [[nodiscard]] bool any_during(Time first, Time last, const Filter& filter) const;
    /// The faults that last at present, apart from absences.
    [[nodiscard]] std::vector<Fault> lasting() const;
    /// When the last such fault ended: kNever if one lasts, and 0 if there was none.
    [[nodiscard]] Time last_end(const Filter& filter) const;
    /// When a fault other than an absence last began or ended.
    [[nodiscard]] Time last_change() const;

private:
    std::deque<Fault> faults_;
};

}  // namespace bowline::mixed
