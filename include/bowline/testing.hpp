#pragma once

/// @file
/// Runs ordinary engines in a simulated world, for an application's own tests. Link with `bowline-testing`.
/// `docs/learn/TESTING_YOUR_PROGRAM.md` is the guide.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bowline/bowline.hpp"
#include "bowline/testing.h"

namespace bowline::testing {

/// What a World throws when it refuses a call, or when a node cannot start.
class WorldError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// The options of a World.
struct WorldOptions {
    std::uint64_t seed = 1;  ///< decides everything that is random
};

/// One direction between two nodes.
struct Link {
    double loss = 0;                                                 ///< the share of packets that is lost, from 0 to 1
    std::chrono::nanoseconds delay = std::chrono::microseconds(10);  ///< how long a packet takes
    std::chrono::nanoseconds jitter = {};                            ///< the most that is added, which reorders packets
};

/// For World::start_random_faults().
struct RandomFaults {
    std::uint32_t kinds = BOWLINE_FAULT_ALL;                          ///< bits of bowline_fault
    std::chrono::nanoseconds every = std::chrono::milliseconds(500);  ///< the mean time from one fault to the next
    std::chrono::nanoseconds longest = std::chrono::seconds(2);       ///< how long a fault lasts at most
    std::vector<std::string> keep_running = {};                       ///< nodes that get no crash, restart or power cut
};

/// Returns the seeds that a test should try: 1 to `count`, unless the environment variable `BOWLINE_SEEDS` has one
/// seed, or a range such as `1-5000`.
inline std::vector<std::uint64_t> seeds(std::uint64_t count) {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    if (bowline_world_seeds(count, &first, &last) != BOWLINE_OK) {
        throw WorldError(bowline_last_error());
    }
    std::vector<std::uint64_t> all = {first};
    while (all.back() != last) {
        all.push_back(all.back() + 1);
    }
    return all;
}

/// A test's way to the program that runs on a node at present. It follows restarts.
template <typename Program>
class Node {
public:
    /// Whether the node is running or paused.
    [[nodiscard]] bool is_up() const { return process_->program != nullptr; }
    /// The program. Throws WorldError if the node is down.
    Program& operator*() const { return *running().program; }
    /// Likewise.
    Program* operator->() const { return running().program.get(); }
    /// The node's engine. Throws WorldError if the node is down.
    [[nodiscard]] Engine& engine() const { return *running().engine; }

private:
    friend class World;
    struct Process {
        std::string name;
        std::optional<Engine> engine;
        std::unique_ptr<Program> program;
    };

    [[nodiscard]] Process& running() const {
        if (!is_up()) {
            throw WorldError("the node '" + process_->name + "' is down: restart it, or ask is_up() first");
        }
        return *process_;
    }

    std::shared_ptr<Process> process_ = std::make_shared<Process>();
};

/// Nodes with a simulated clock, network, etcd and disks. All of them run on the calling thread, and only within the
/// calls of this class. The same seed and the same calls give the same run.
///
/// A call throws WorldError if it is refused. If a program throws, the world prints its report(), and passes the
/// exception on to the test. Programs and conditions may call only send_datagram() and the functions after it.
///
/// Thread: the one that has created it. A thread has one world at a time, and no real engine beside it.
class World {
public:
    /// Creates a world without nodes.
    explicit World(const WorldOptions& options = {}) { check(bowline_world_create(options.seed, &world_)); }
    /// Crashes the nodes that are running.
    ~World() { static_cast<void>(bowline_world_destroy(world_)); }
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    /// Adds the node `config.name`. At each start of that node, the world starts an engine, and `make(engine)` returns
    /// the program. For a node that is down, the call replaces the configuration and the program, and keeps the disk.
    ///
    /// If the program has a member `step()`, that is one round of its main loop: at most one wait, and then a poll.
    /// Otherwise the program is a handler for Engine::poll(). A program ends its process by stopping its engine.
    template <typename Make, typename Program = std::invoke_result_t<Make&, Engine&>>
    Node<Program> start(const Config& config, Make make) {
        Node<Program> node;
        node.process_->name = config.name;
        auto begin = [config, make = std::move(make), process = node.process_]() mutable {
            Result<Engine> engine = Engine::start(config);
            if (!engine) {
                throw WorldError("the node '" + config.name + "' cannot start: " + engine.error().message);
            }
            // NOLINTNEXTLINE(modernize-make-unique): that would move the program, which may point to itself
            process->program.reset(new Program(make(process->engine.emplace(*std::move(engine)))));
        };
        const auto step = [process = node.process_] {
            if constexpr (requires(Program & program) { program.step(); }) {
                static_cast<void>(process->program->step());
            } else if (process->engine->wait()) {
                process->engine->poll(*process->program);
            }
        };
        const auto end = [process = node.process_] {
            process->program.reset();
            process->engine.reset();
        };
        add(config.name, {this, begin, step, end});
        return node;
    }
    /// Adds a node whose program only polls, such as a replica.
    auto start(const Config& config) {
        return start(config, [](Engine& /*engine*/) { return [](const Message& /*message*/) {}; });
    }

    /// Lets simulated time pass.
    void run_for(std::chrono::nanoseconds duration) { check(bowline_world_run_for(world_, duration.count())); }
    /// Runs until `condition` is true, which is asked after each step of a program. If `timeout` passes first, it
    /// prints report() to standard error, and returns false.
    [[nodiscard]] bool run_until(const std::function<bool()>& condition, std::chrono::nanoseconds timeout) {
        int is_met = 0;
        auto ask = [&] {
            guard([&] { is_met = condition() ? 1 : 0; });
            return is_met;
        };
        const auto call = [](void* context) { return (*static_cast<decltype(ask)*>(context))(); };
        check(bowline_world_run_until(world_, call, &ask, timeout.count(), &is_met));
        if (is_met == 0) {
            std::cerr << "the condition is still false at its deadline\n" + report();
        }
        return is_met != 0;
    }

    /// Sets the direction from one node to another. `*` stands for every node, and `datagrams` for the sender of
    /// send_datagram().
    void set_link(const std::string& from, const std::string& to, const Link& link) {
        check(bowline_world_set_link(world_, from.c_str(), to.c_str(), link.loss, link.delay.count(),
                                     link.jitter.count()));
    }
    /// Cuts all links between the two lists, which may also have `*`, `datagrams` and `etcd`. Other links stay.
    void partition(const std::vector<std::string>& these, const std::vector<std::string>& those) {
        for (const std::string& one : these) {
            for (const std::string& other : those) {
                check(bowline_world_partition(world_, one.c_str(), other.c_str()));
            }
        }
    }
    /// Suspends a node's process, as SIGSTOP does. Its packets wait, as far as its device has room.
    void pause(const std::string& node) { check(bowline_world_pause(world_, node.c_str())); }
    /// Ends a pause.
    void resume(const std::string& node) { check(bowline_world_resume(world_, node.c_str())); }
    /// Stops a node in order, while the others run. Its program takes one more step, in which Engine::stop_requested()
    /// is true. Then the program and the engine are destroyed.
    void stop(const std::string& node) { check(bowline_world_stop(world_, node.c_str())); }
    /// Kills a node's process. The program's destructor runs, but finds the engine stopped.
    void crash(const std::string& node) { check(bowline_world_crash(world_, node.c_str())); }
    /// Like crash(), and the node's disk loses some of what it has not synced.
    void cut_power(const std::string& node) { check(bowline_world_cut_power(world_, node.c_str())); }
    /// Starts a node again. If it is running, it is stopped in order first.
    void restart(const std::string& node) { check(bowline_world_restart(world_, node.c_str())); }
    /// Fills a node's disk, so that every write fails, or makes room on it again.
    void set_disk_full(const std::string& node, bool is_full = true) {
        check(bowline_world_set_disk_full(world_, node.c_str(), is_full ? 1 : 0));
    }
    /// Sets how far a node's time of day is ahead of the world's. A negative value puts it behind.
    void set_clock_skew(const std::string& node, std::chrono::nanoseconds skew) {
        check(bowline_world_set_clock_skew(world_, node.c_str(), skew.count()));
    }
    /// Has the seed choose faults from now on, until heal(). Each ends by itself, and they may overlap.
    void start_random_faults(const RandomFaults& faults = {}) {
        std::vector<const char*> names;
        names.reserve(faults.keep_running.size());
        for (const std::string& name : faults.keep_running) {
            names.push_back(name.c_str());
        }
        const bowline_random_faults given{sizeof(bowline_random_faults), faults.kinds, faults.every.count(),
                                          faults.longest.count(),        names.data(), names.size()};
        check(bowline_world_start_random_faults(world_, &given));
    }
    /// Ends all faults, whether set by hand or at random, and starts the nodes that are down.
    void heal() { check(bowline_world_heal(world_)); }

    /// Sends a datagram on an ingest's line, which is written as in the configuration.
    void send_datagram(const std::string& line, std::span<const std::byte> bytes) {
        check(bowline_world_send_datagram(world_, line.c_str(), bytes.data(), bytes.size()));
    }
    /// The simulated time since the world was created.
    [[nodiscard]] std::chrono::nanoseconds elapsed() const {
        return std::chrono::nanoseconds(bowline_world_elapsed_ns(world_));
    }
    /// The next number of a series that depends only on the seed.
    std::uint64_t random() { return bowline_world_random(world_); }
    /// A hash of all packets so far, with their times. Two runs with the same hash were the same.
    [[nodiscard]] std::uint64_t trace_hash() const { return bowline_world_trace_hash(world_); }
    /// The seed, the faults so far, and each node's state and last log lines.
    [[nodiscard]] std::string report() const { return bowline_world_report(world_); }

private:
    struct Calls {
        World* world;
        std::function<void()> start;
        std::function<void()> step;
        std::function<void()> end;
    };

    template <std::function<void()> Calls::*kWhich>
    static void call_program(void* context) {
        const Calls& calls = *static_cast<Calls*>(context);
        calls.world->guard(calls.*kWhich);
    }
    void add(const std::string& name, Calls calls) {
        calls_.push_back(std::make_unique<Calls>(std::move(calls)));
        const bowline_program program{sizeof(bowline_program), calls_.back().get(), call_program<&Calls::start>,
                                      call_program<&Calls::step>, call_program<&Calls::end>};
        check(bowline_world_start(world_, name.c_str(), &program));
    }
    template <typename Call>
    void guard(const Call& call) {
        try {
            call();
        } catch (...) {
            thrown_ = thrown_ ? thrown_ : std::current_exception();
            static_cast<void>(bowline_world_fail(world_, "a program or a condition has thrown an exception"));
        }
    }
    void check(bowline_status status) {
        if (status == BOWLINE_OK) {
            return;
        }
        const std::string why = bowline_last_error();
        if (status == BOWLINE_WRONG_STATE && world_ != nullptr) {
            std::cerr << why + '\n' + report();
        }
        if (thrown_) {
            std::rethrow_exception(std::exchange(thrown_, nullptr));
        }
        throw WorldError(why);
    }

    bowline_world* world_ = nullptr;
    std::vector<std::unique_ptr<Calls>> calls_;
    std::exception_ptr thrown_;
};

}  // namespace bowline::testing
