#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "bowline/bowline.hpp"
#include "tests/mixed/frame/plan.hpp"

namespace bowline::mixed {

class Process;
class Run;

/// What one feature does in one process. It ends with the process, so what the oracle knows belongs to the feature.
/// Every role gets all messages and events of its engine, also during a stop, and picks its own.
class Role {
public:
    virtual ~Role() = default;
    virtual void on_message(const Message& /*message*/) {}
    virtual void on_event(const Event& /*event*/) {}
    /// Called after each poll. It must not wait.
    virtual void step() {}
    /// Called after an orderly stop of the engine, but not after a crash.
    virtual void on_stopped() {}
};

/// A name in the world. It outlives its processes.
struct Node {
    Config config = {};  ///< for the next start
    std::vector<std::function<std::unique_ptr<Role>(Process&)>> roles = {};
    std::set<std::string> publishers = {};  ///< of the topics that it reads, apart from replicated ones
    bool starts_with_world = true;          ///< otherwise it is absent until Run::start()
    int spare_slots = 2;                    ///< `peers_max` minus the number of other names
    Process* process = nullptr;             ///< null while the node is down
    Time started = kNever;                  ///< when its latest process began

    /// Each process of the node gets the role `R(process, arguments...)`. The arguments are kept by reference.
    template <typename R, typename... Arguments>
    void add_role(Arguments&... arguments) {
        roles.emplace_back([&arguments...](Process& owner) { return std::make_unique<R>(owner, arguments...); });
    }
};

/// The program of every node: one main loop, whose engine the roles share.
class Process {
public:
    Process(Run& run, Node& node, Engine& engine);
    ~Process();
    Process(const Process&) = delete;
    Process& operator=(const Process&) = delete;

    [[nodiscard]] Run& run() const { return run_; }
    [[nodiscard]] Engine& engine() const { return engine_; }
    [[nodiscard]] const std::string& name() const { return node_.config.name; }
    /// Whether the last event about that peer was `peer_up`.
    [[nodiscard]] bool sees_up(const std::string& peer) const { return peers_up_.contains(peer); }
    /// Asks for a step at that time. A role asks again in each step.
    void wake_at(Time time) { next_step_ = std::min(next_step_, time); }

    // For the world and the engine.
    void step();
    void on_message(const Message& message);
    void on_event(const Event& event);

private:
    /// Stops at a crash inside the step.
    template <typename Call>
    void for_each_role(const Call& call);
    [[nodiscard]] std::size_t poll_limit() const;

    Run& run_;
    Node& node_;
    Engine& engine_;
    std::set<std::string> peers_up_;
    Time next_step_ = kNever;
    std::vector<std::unique_ptr<Role>> roles_;
};

/// Tells a role when to act: at random intervals and at the plan's busy moments, until the traffic ends.
class Pace {
public:
    /// With `burst_max`, up to that many actions follow each other, in one step or a few microseconds apart.
    Pace(Random random, Duration mean, std::uint64_t burst_max = 1);
    /// Call it in each step until it returns false.
    bool is_due(Process& process);
    /// Instead of is_due(): calls `action` as often as it is due. If that returns false, the next step tries again.
    void attempt(Process& process, const std::function<bool()>& action);

private:
    Time next_burst(const Plan& plan, Time now);

    Random random_;
    Duration mean_;
    std::uint64_t burst_max_;
    std::uint64_t burst_left_ = 0;
    std::uint64_t backlog_ = 0;
    Time next_;
};

}  // namespace bowline::mixed
