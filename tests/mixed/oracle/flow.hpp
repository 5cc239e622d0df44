#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "tests/mixed/frame/fault.hpp"
#include "tests/mixed/oracle/failure.hpp"

namespace bowline::mixed {

class Feature;

/// The way that messages take from one program to another.
struct Path {
    std::string name = {};  ///< such as the topic's
    std::string from = {};
    std::string to = {};  ///< the same as `from` if a program waits for its own commits
    int links = 1;        ///< how many links a message crosses, one after another
    int disk_works = 0;   ///< how many writes and syncs it waits for
    Duration delay = {};  ///< a wait that the manual states, such as a setting's
    /// Whether messages pass through replicas. A one-way cut between the two ends then does not excuse a wait.
    bool is_replicated = false;
    /// Whether the sender waits for other nodes too, so that their faults may delay each message.
    bool waits_for_others = false;
    /// A fault excuses a wait if it hinders the program or the links of either end. This function names further ones.
    FaultHistory::Filter is_excused_by = {};
    /// Whether the one lasting fault cuts `to` off, and `to` has no event that says so. By default: it blocks a
    /// direction between the ends of a path that is not replicated, and the last event of either about the other is
    /// `peer_up`.
    FaultHistory::Filter is_untold = {};
};

/// Checks rules 2 and 3 for one path. The ids of messages are the caller's, and rise with time. Ids that are not
/// waiting are ignored.
class Flow {
public:
    Flow(Feature& feature, Path path);

    /// A send was refused. That counts as a wait until the next on_sent(), so the program must try again.
    void on_refused();
    void on_sent(std::uint64_t id);
    void on_delivered(std::uint64_t id);
    /// The message was reported as lost, which breaks rule 2 unless a fault excuses it.
    void on_lost(std::uint64_t id);
    /// These messages are no longer owed, for example because they were withdrawn.
    void forget(std::uint64_t first, std::uint64_t last);
    /// The program no longer tries to send what was refused.
    void forget_refusal() { refused_since_ = kNever; }
    void forget_all() {
        waiting_.clear();
        forget_refusal();
    }

    [[nodiscard]] bool is_idle() const { return waiting_.empty() && refused_since_ == kNever; }
    [[nodiscard]] bool is_excused_by(const Fault& fault) const;
    /// The run calls this every few milliseconds.
    void check();

private:
    [[nodiscard]] Time healthy_since() const;
    void check_latency(Time since);
    void check_told(const Fault& fault);
    void check_peer_down(const Fault& fault, const std::string& node, const std::string& peer);
    [[nodiscard]] bool can_be_told(const Fault& fault, const std::string& node) const;
    void fail(Rule rule, const std::string& symptom, const std::string& details);

    Feature& feature_;
    Path path_;
    std::map<std::uint64_t, Time> waiting_;
    Time refused_since_ = kNever;
    std::uint64_t& timed_;
    std::uint64_t& beside_fault_;
    std::uint64_t& told_;
};

}  // namespace bowline::mixed
