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
#include <string_view>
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

/// One fault, for World::begin_fault(). A field that its kind does not use must keep its default.
///
/// A fault of the network may have several `nodes` and `others`, including `*` and `datagrams`:
///
/// - `LOSS`: `share` of the packets between `nodes` and `others` is lost, in both directions.
/// - `DELAY`: those packets take `time`, and up to a quarter more. With a `share`, only so many are late,
///   by up to `time`.
/// - `PARTITION`: none of them arrives. Either side may have `etcd`, and `*` includes it.
/// - `ONE_WAY_CUT`: no packet from `nodes` reaches `others`.
/// - `DATA_CUT`, `ETCD_CUT`: `nodes` are cut off from everything but etcd, or from etcd alone.
/// - `SLOW_LINK`: all packets from `nodes` to `others` share one queue, which has `bits_per_second` and `buffer_bytes`.
///   From a node to `*`, that is its card, and from `*` to a node, its port of the switch. With `burst_bytes` and no
///   buffer, it is a policer. It loses `share` of the packets, and delays each by up to `time` without reordering them.
///   A packet passes its queues in the order in which they have begun, and a multicast packet passes each only once.
///
/// Any other fault has one node:
///
/// - `PAUSE`, `FULL_DISK`: as World::pause() and World::set_disk_full().
/// - `CLOCK_SKEW`: the time of day is ahead by `time`.
/// - `SLOW_DISK`: each round of the engine's work on the disk, and each sync of the store, takes `time` longer.
/// - `SLOW_PROGRAM`: at least `time` passes between two steps.
/// - `STUCK_PROGRAM`: the program takes no steps. The engine's threads go on, so the node keeps its entry in etcd.
///   With `mode = "dedicated"`, it also sends heartbeats and acknowledgements.
/// - `CRASH`, `POWER_CUT`, `RESTART`: the process ends now, and starts again when the fault ends.
/// - `CRASH_IN_STEP`, `POWER_CUT_IN_STEP`: the same, once the program reaches `point`. See World::crash_point().
///
/// Where such faults of one kind overlap, the worst applies, and of clock skews the latest. None makes a link better
/// than World::set_link() has made it.
struct FaultSpec {
    bowline_fault kind = {};               ///< one kind, such as `BOWLINE_FAULT_SLOW_DISK`
    std::vector<std::string> nodes = {};   ///< the node that has the fault, or one side of the links that have it
    std::vector<std::string> others = {};  ///< the other side of the links; by default `*`
    double share = 0;                      ///< the share of packets that is affected, from 0 to 1
    std::chrono::nanoseconds time = {};    ///< how late or slow something is
    std::uint64_t bits_per_second = 0;     ///< the rate of a slow link, including Ethernet's overhead
    std::uint64_t buffer_bytes = 0;        ///< how much can wait for a slow link
    std::uint64_t burst_bytes = 0;         ///< how much a slow link passes at once after it has been idle
    std::string point = {};                ///< the name of a crash point; empty for any
    std::uint64_t skip = 0;                ///< how often the program passes that point before it crashes there
};

/// A fault that has begun and not ended.
struct OpenFault {
    std::uint64_t id = 0;                 ///< for World::end_fault()
    FaultSpec fault = {};                 ///< what it is
    std::string text = {};                ///< the same in words, as in the report
    std::chrono::nanoseconds began = {};  ///< World::elapsed() at its beginning
    std::uint64_t dropped = 0;            ///< how many packets have found no room in a slow link's buffer
};

/// For World::start_random_faults().
struct RandomFaults {
    std::uint32_t kinds = BOWLINE_FAULT_ALL;                          ///< bits of bowline_fault
    std::chrono::nanoseconds every = std::chrono::milliseconds(500);  ///< the mean time from one fault to the next
    std::chrono::nanoseconds longest = std::chrono::seconds(2);       ///< how long a fault lasts at most
    std::vector<std::string> keep_running = {};                       ///< nodes that get no crash, restart or power cut
    double staying = 0;  ///< the share of faults that stay until the test ends them, from 0 to 1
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

/// Values by key on a node's disk, which stand in for a program's own files or database. It comes from World::store(),
/// and must not outlive the world. The test can use it too, also while the node is down.
///
/// A crash keeps all that was written before it. After a power cut, each key has any one of the values that it has had
/// since the last sync(), whatever the other keys have. A value is never torn.
class WorldStore {
public:
    /// Replaces a value. Returns false if the node's disk is full.
    [[nodiscard]] bool write(const std::string& key, std::string_view value) const {
        int is_written = 0;
        check(bowline_world_store_write(world_, node_.c_str(), key.c_str(), value.data(), value.size(), &is_written));
        return is_written != 0;
    }
    /// Makes all values safe from a power cut. On a slow disk, the node's program waits for that.
    void sync() const { check(bowline_world_store_sync(world_, node_.c_str())); }
    /// Returns a value, which is empty if there is none.
    [[nodiscard]] std::string read(const std::string& key) const {
        const void* data = nullptr;
        std::size_t size = 0;
        check(bowline_world_store_read(world_, node_.c_str(), key.c_str(), &data, &size));
        return {static_cast<const char*>(data), size};
    }

private:
    friend class World;
    WorldStore(bowline_world* world, std::string node) : world_(world), node_(std::move(node)) {}

    static void check(bowline_status status) {
        if (status != BOWLINE_OK) {
            throw WorldError(bowline_last_error());
        }
    }

    bowline_world* world_;
    std::string node_;
};

/// Nodes with a simulated clock, network, etcd and disks. All of them run on the calling thread, and only within the
/// calls of this class. The same seed and the same calls give the same run.
///
/// A call throws WorldError if it is refused. If a program throws, the world prints its report(), and passes the
/// exception on to the test. Programs and conditions may call only send_datagram() and the functions after it.
/// If the process aborts or gets a fatal signal on the world's thread, the seed and the faults go to standard error.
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
    ///
    /// A program may start further engines with Engine::start(), each with a name of its own, and poll all of them in
    /// its step. They share the node's disk, clock, links and faults, and the process ends when all have stopped.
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
    /// Takes a node out of the world, with its disk, its store and its faults. If it is running, it crashes first.
    /// Nothing starts it again but start(), and it no longer counts towards the limit on nodes.
    void remove(const std::string& node) { check(bowline_world_remove(world_, node.c_str())); }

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
        if (!these.empty() && !those.empty()) {
            begin_fault({.kind = BOWLINE_FAULT_PARTITION, .nodes = these, .others = those});
        }
    }
    /// Suspends a node's process, as SIGSTOP does. Its packets wait, as far as its device has room.
    void pause(const std::string& node) { check(bowline_world_pause(world_, node.c_str())); }
    /// Ends a pause.
    void resume(const std::string& node) { check(bowline_world_resume(world_, node.c_str())); }
    /// Stops a node in order, while the others run. Its program takes one more step, in which Engine::stop_requested()
    /// is true. Then the program and the engine are destroyed.
    void stop(const std::string& node) { check(bowline_world_stop(world_, node.c_str())); }
    /// Kills a node's process. The program's destructor runs, but finds the engine stopped and has_crashed() true.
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
    /// Begins a fault, which stays until end_fault() or heal(). Returns its id.
    std::uint64_t begin_fault(const FaultSpec& fault) {
        const std::vector<const char*> nodes = c_strings(fault.nodes);
        const std::vector<const char*> others = c_strings(fault.others);
        const bowline_fault_spec given{sizeof(bowline_fault_spec),
                                       fault.kind,
                                       nodes.data(),
                                       nodes.size(),
                                       others.data(),
                                       others.size(),
                                       fault.share,
                                       fault.time.count(),
                                       fault.bits_per_second,
                                       fault.buffer_bytes,
                                       fault.burst_bytes,
                                       fault.point.c_str(),
                                       fault.skip};
        std::uint64_t id = 0;
        check(bowline_world_begin_fault(world_, &given, &id));
        return id;
    }
    /// Ends one of faults(), and leaves all else as it is. A node that it has kept down starts again, unless another
    /// fault keeps it down too. After a random fault, it starts with room on its disk. The call does nothing if that
    /// fault has ended already.
    void end_fault(std::uint64_t id) { check(bowline_world_end_fault(world_, id)); }
    /// Has the seed choose faults from now on, until heal(). They may overlap, and each ends by itself unless it stays.
    void start_random_faults(const RandomFaults& faults = {}) {
        const std::vector<const char*> names = c_strings(faults.keep_running);
        const bowline_random_faults given{sizeof(bowline_random_faults),
                                          faults.kinds,
                                          faults.every.count(),
                                          faults.longest.count(),
                                          names.data(),
                                          names.size(),
                                          faults.staying};
        check(bowline_world_start_random_faults(world_, &given));
    }
    /// Has the seed choose no more faults. Those that are open end when they would have, or stay.
    void stop_random_faults() { check(bowline_world_stop_random_faults(world_)); }
    /// Ends all faults, whether set by hand or at random, resets all links, and starts the nodes that are down.
    void heal() { check(bowline_world_heal(world_)); }
    /// Gives the engine of that name an operator's command, as `bowline ctl` does, and runs the world until it has
    /// answered. The request and the answer, which may be a refusal, are the JSON of the control socket, such as
    /// `{"command":"force-leader","topic":"orders"}`. Throws WorldError if the node is down or paused.
    std::string ctl(const std::string& engine, const std::string& request) {
        const char* answer = nullptr;
        check(bowline_world_ctl(world_, engine.c_str(), request.c_str(), &answer));
        return answer;
    }

    /// Sends a datagram on an ingest's line, which is written as in the configuration.
    void send_datagram(const std::string& line, std::span<const std::byte> bytes) {
        check(bowline_world_send_datagram(world_, line.c_str(), bytes.data(), bytes.size()));
    }
    /// The open faults, oldest first: the random ones, and those of begin_fault(), partition(), pause(),
    /// set_disk_full() and set_clock_skew().
    [[nodiscard]] std::vector<OpenFault> faults() const {
        std::vector<OpenFault> all;
        for (;;) {
            const bowline_open_fault* open = nullptr;
            WorldStore::check(bowline_world_next_fault(world_, all.empty() ? 0 : all.back().id, &open));
            if (open == nullptr) {
                return all;
            }
            const bowline_fault_spec& it = *open->fault;
            const FaultSpec fault{static_cast<bowline_fault>(it.kind),
                                  {it.nodes, it.nodes + it.nodes_count},
                                  {it.others, it.others + it.others_count},
                                  it.share,
                                  std::chrono::nanoseconds(it.time_ns),
                                  it.bits_per_second,
                                  it.buffer_bytes,
                                  it.burst_bytes,
                                  it.point,
                                  it.skip};
            all.push_back({open->id, fault, open->text, std::chrono::nanoseconds(open->began_ns), open->dropped});
        }
    }
    /// Marks a point in a program at which `CRASH_IN_STEP` and `POWER_CUT_IN_STEP` can end it. Outside a program, it
    /// does nothing. The engine has the points `wait` and `mark_stored` in those calls, `send` in each send to a peer
    /// and in the first to a topic since a poll, `poll` at the end of a poll, and `transmit` before each packet. A
    /// store has `write` and `sync`, before those calls take effect.
    ///
    /// After such a crash, the program's code runs on to the end of its step, and its calls seem to work. But nothing
    /// reaches the network, etcd, the disk or a store, and what it throws is ignored. Its waits take none of the
    /// world's time. If it goes on waiting they fail, and in the end they and its polls throw.
    void crash_point(const std::string& name) { check(bowline_world_crash_point(world_, name.c_str())); }
    /// Whether the caller is a program whose process has crashed. Ask before you note anything in the test's own
    /// memory.
    [[nodiscard]] bool has_crashed() const { return bowline_world_has_crashed(world_) != 0; }
    /// A node's store, which can be used from the node's first start on.
    [[nodiscard]] WorldStore store(const std::string& node) { return {world_, node}; }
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

    static std::vector<const char*> c_strings(const std::vector<std::string>& names) {
        std::vector<const char*> all;
        all.reserve(names.size());
        for (const std::string& name : names) {
            all.push_back(name.c_str());
        }
        return all;
    }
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
            if (has_crashed()) {
                return;
            }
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
