#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/testing.hpp"
#include "tests/mixed/frame/injector.hpp"
#include "tests/mixed/frame/plan.hpp"
#include "tests/mixed/frame/process.hpp"
#include "tests/mixed/oracle/failure.hpp"

namespace bowline::mixed {

class Feature;

struct RunOptions {
    bool traces = false;  ///< whether to print every fault, message, event and log line
};

struct Outcome {
    std::optional<Failure> failure = {};  ///< the first
    std::map<std::string, std::uint64_t> counts = {};
    std::uint64_t trace_hash = 0;
};

/// Carries out one plan in one world.
class Run {
public:
    Run(Plan plan, RunOptions options);
    ~Run();
    Outcome execute();

    [[nodiscard]] const Plan& plan() const { return plan_; }
    [[nodiscard]] testing::World& world() const { return *world_; }
    [[nodiscard]] Time now() const { return world_->elapsed(); }
    [[nodiscard]] const FaultHistory& faults() const { return injector_.history(); }
    /// Whether that fault can keep the two nodes' programs from exchanging messages.
    [[nodiscard]] bool separates(const Fault& fault, const std::string& one, const std::string& another) const;
    /// Whether the calling role's process has crashed inside this step. The role's call then runs on without effect.
    [[nodiscard]] bool has_crashed() const { return world_->has_crashed(); }
    /// Returns a feature that comes earlier in the list of features, or null if the plan does not have it.
    [[nodiscard]] Feature* feature(std::string_view name) const;

    /// Returns a node. In a feature's constructor, it adds the node if that is new. Every node has the journal
    /// directory `journal`, which stores the topics that features add to `journal_topics`.
    Node& node(const std::string& name);
    [[nodiscard]] std::map<std::string, Node>& nodes() { return nodes_; }

    /// Has `action` called outside the programs, where it may use the whole world. Programs may call this too. An
    /// action can be late, because an earlier one may let time pass.
    void at(Time time, std::function<void()> action);
    /// Only in an action: causes a fault from now until its `end`, or until end() is called. A node runs whenever no
    /// lasting fault ends its process. An `absence` stops it in order, and an `operation` is only noted.
    Fault& begin(const Fault& fault) { return injector_.begin(fault); }
    void end(Fault& fault) { injector_.end(fault); }
    /// Only in an action: ends the node's absence.
    void start(const std::string& name) { injector_.end_all(Fault::Kind::absence, name); }

    void fail(const Failure& failure);
    std::uint64_t& counter(const std::string& name) { return outcome_.counts[name]; }
    [[nodiscard]] bool traces() const { return options_.traces; }
    void trace(const std::string& line) const;

private:
    void set_up();
    void advance();
    [[nodiscard]] bool is_done() const;

    Plan plan_;
    RunOptions options_;
    Outcome outcome_;
    Injector injector_{*this};
    Time next_check_ = {};
    std::map<std::string, Node> nodes_;
    std::multimap<Time, std::function<void()>> actions_;
    std::vector<std::unique_ptr<Feature>> features_;
    testing::World* world_ = nullptr;  ///< only during execute()
};

}  // namespace bowline::mixed
