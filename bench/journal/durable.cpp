#include "bench/journal/durable.hpp"

#include <algorithm>
#include <atomic>
#include <barrier>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <future>
#include <span>
#include <stdexcept>
#include <utility>
#include <vector>

#include <unistd.h>

#include "bench/journal/bare_disk.hpp"
#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "os/cpus.hpp"
#include "tools/traffic/flood_frames.hpp"

namespace bowline::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::microseconds kCommitEvery{500};
constexpr std::chrono::microseconds kTripEvery{50};
constexpr std::uint64_t kFloodInFlight = 4096;
constexpr std::chrono::seconds kPatience{30};
constexpr std::uint16_t kUdpPort = 24677;

template <typename Value>
Value value_of(Result<Value> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return *std::move(result);
}

double ns_between(SteadyClock::time_point from, SteadyClock::time_point to) {
    return std::chrono::duration<double, std::nano>(to - from).count();
}

/// Of all threads but the calling one.
double background_cpu_ns() {
    const auto used = [](clockid_t clock) {
        timespec time{};
        clock_gettime(clock, &time);
        return static_cast<double>(time.tv_sec) * 1e9 + static_cast<double>(time.tv_nsec);
    };
    return used(CLOCK_PROCESS_CPUTIME_ID) - used(CLOCK_THREAD_CPUTIME_ID);
}

double per_mille_of(std::vector<double>& values, std::size_t part) {
    std::ranges::sort(values);
    return values.at((values.size() * part + 999) / 1000 - 1);
}

/// The gateway sends a message, and gets it back when the leader and both followers have it.
class Cluster {
public:
    enum class Mode : std::uint8_t { unicast, memory, synced };

    Cluster(const DurableTask& task, Mode mode) : message_(task.size, std::byte{7}) {
        for (const char* const name : {"gateway", "r1", "r2", "r3"}) {
            nodes_.push_back(value_of(Engine::start(config_of(task, name, nodes_.size(), mode))));
        }
        if (mode != Mode::unicast) {
            topic_ = value_of(nodes_[0].publish("orders", {.submit = true}));
            value_of(nodes_[0].subscribe("orders", {.from = From::first}));
            poll_until([this] { return topic_.submitter_status().first != 0; });
        } else {
            poll_until([this] {
                return nodes_[0].peer("r1") && nodes_[1].peer("gateway") && nodes_[1].peer("r2") &&
                       nodes_[1].peer("r3");
            });
            leader_ = value_of(nodes_[0].peer("r1"));
            gateway_ = value_of(nodes_[1].peer("gateway"));
            followers_ = {value_of(nodes_[1].peer("r2")), value_of(nodes_[1].peer("r3"))};
        }
        // Until every replica is in the in-sync set.
        const SteadyClock::time_point settled =
            SteadyClock::now() + std::chrono::milliseconds(mode == Mode::unicast ? 200 : 1000);
        poll_until([&] { return SteadyClock::now() > settled; });
        poll_until([this] { return send(); });
        poll_until([this] { return returned == sent; });
    }
    ~Cluster() {
        for (Engine& node : nodes_) {
            node.stop([](const Message& /*message*/) {}, {});
        }
    }
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    bool send() {
        const bool is_accepted = (topic_ ? topic_.send(message_) : leader_.send(message_)).accepted();
        sent += is_accepted ? 1U : 0U;
        return is_accepted;
    }
    /// Polls the nodes in turn. `is_done` is asked right after the gateway's poll.
    template <typename IsDone>
    void poll_until(IsDone&& is_done) {
        const SteadyClock::time_point latest = SteadyClock::now() + kPatience;
        for (std::uint64_t polls = 1; poll_gateway(), !is_done(); ++polls) {
            poll_replicas();
            if (polls % 4096 == 0 && SteadyClock::now() > latest) {
                throw std::runtime_error("the replicas did not finish within 30 s");
            }
        }
    }

    std::uint64_t sent = 0;
    std::uint64_t returned = 0;

private:
    static void pass_on(Peer peer, std::span<const std::byte> bytes) {
        if (!peer.send(bytes).accepted()) {
            throw std::runtime_error("a unicast message was refused");
        }
    }
    /// Nobody is suspected because a disk stalls.
    static Config config_of(const DurableTask& task, const std::string& name, std::size_t index, Mode mode) {
        const bool is_replicated = mode != Mode::unicast;
        Config config;
        config.name = name;
        config.device = "host:" + task.folder + (is_replicated ? "/replicas" : "/unicast");
        if (!task.etcd.empty()) {
            // The addresses are this process's own, so that no other program has the port.
            const int pid = getpid();
            config.device = "udp";
            config.address = "127." + std::to_string(64 + pid / 256 % 128) + "." + std::to_string(pid % 256) + "." +
                             std::to_string(index + 1);
            config.port = kUdpPort;
            config.views = Config::Views::etcd;
            config.etcd = {task.etcd};
            config.cluster = (is_replicated ? "replicas-" : "unicast-") + std::to_string(pid);
        }
        config.background_cpus = std::to_string(task.cpus[1]);
        config.control_socket = "none";
        config.log_level = "error";
        config.set_suspect_after(kPatience);
        if (is_replicated) {
            config.replicas = {"orders=r1,r2,r3"};
            config.replicas_in_memory = {mode == Mode::memory ? "orders" : "others"};
            config.journal = name == "gateway" ? "" : task.folder + "/" + name;
        }
        return config;
    }

    void poll_gateway() {
        nodes_[0].poll([this](const Message& message) {
            if (tools::fold(message.bytes().data(), message.bytes().size()) != sum_) {
                throw std::runtime_error("a message came back changed");
            }
            ++returned;
        });
    }
    void poll_replicas() {
        nodes_[1].poll([this](const Message& message) { lead(message); });
        for (Engine& follower : std::span(nodes_).last(2)) {
            follower.poll([this](const Message& message) { pass_on(message.peer(), std::span(message_).first(8)); });
        }
    }
    /// What the leader does in the unicast case.
    void lead(const Message& message) {
        if (message.peer() == gateway_) {
            pass_on(followers_[0], message.bytes());
            pass_on(followers_[1], message.bytes());
        } else if (const std::size_t from = message.peer() == followers_[0] ? 0 : 1;
                   ++acks_.at(from) <= acks_.at(1 - from)) {
            pass_on(gateway_, message_);
        }
    }

    const std::vector<std::byte> message_;
    const std::uint64_t sum_ = tools::fold(message_.data(), message_.size());
    std::vector<Engine> nodes_;
    Publisher topic_;  ///< none: unicast
    Peer leader_;
    Peer gateway_;
    std::array<Peer, 2> followers_;
    std::array<std::uint64_t, 2> acks_{};
};

/// Two nodes, each with a topic that the other reads. A second thread sends every message back.
class Pair {
public:
    Pair(const DurableTask& task, bool has_journals)
        : message_(task.size, std::byte{7}), own_(start(task, "a", has_journals)) {
        echo_ = std::async(std::launch::async, [this, &task, has_journals] { echo(task, has_journals); });
    }
    ~Pair() {
        is_over_ = true;
        own_.engine.stop([](const Message& /*message*/) {}, {});
    }
    Pair(const Pair&) = delete;
    Pair& operator=(const Pair&) = delete;

    void connect() {
        poll_until([this] { return !own_.topic.subscribers().empty() && send(); });
        poll_until([this] { return returned == sent; });
    }
    bool send() {
        const bool is_accepted = own_.topic.send(message_).accepted();
        sent += is_accepted ? 1U : 0U;
        return is_accepted;
    }
    template <typename IsDone>
    void poll_until(IsDone&& is_done) {
        const SteadyClock::time_point latest = SteadyClock::now() + kPatience;
        for (std::uint64_t polls = 1; !is_done(); ++polls) {
            own_.engine.poll([this](const Message& message) {
                returned += tools::fold(message.bytes().data(), message.bytes().size()) == sum_ ? 1U : 0U;
            });
            if (polls % 4096 == 0 && SteadyClock::now() > latest) {
                is_over_ = true;
                echo_.get();
                throw std::runtime_error("the round trips did not finish within 30 s");
            }
        }
    }

    std::uint64_t sent = 0;
    std::uint64_t returned = 0;

private:
    struct End {
        Engine engine;
        Publisher topic;
    };

    static End start(const DurableTask& task, const std::string& name, bool has_journal) {
        Config config;
        config.name = name;
        config.device = "host:" + task.folder + (has_journal ? "/journaled" : "/plain");
        config.journal = has_journal ? task.folder + "/" + name : "";
        config.control_socket = "none";
        config.log_level = "error";
        Engine engine = value_of(Engine::start(config));
        const Publisher topic = value_of(engine.publish(name));
        value_of(engine.subscribe(name == "a" ? "b" : "a", {.from = From::first}));
        return {std::move(engine), topic};
    }
    void echo(const DurableTask& task, bool has_journal) const {
        End end = start(task, "b", has_journal);
        demand(os::confine_this_thread({&task.cpus[1], 1}), "the CPU");
        while (!is_over_) {
            end.engine.poll([&](const Message& message) {
                if (!end.topic.send(message.bytes()).accepted()) {
                    throw std::runtime_error("the journal did not keep up");
                }
            });
        }
        end.engine.stop([](const Message& /*message*/) {}, {});
    }

    const std::vector<std::byte> message_;
    const std::uint64_t sum_ = tools::fold(message_.data(), message_.size());
    End own_;
    alignas(64) std::atomic<bool> is_over_{false};
    std::future<void> echo_;
};

/// Prints the percentiles, and returns the number of messages.
template <typename Nodes>
std::size_t print_latency(const DurableTask& task, std::chrono::microseconds every, Nodes& nodes) {
    std::vector<double> times(std::max<std::size_t>(static_cast<std::size_t>(2 * task.time / every), 1));
    const std::uint64_t before = nodes.sent;
    const SteadyClock::time_point start = SteadyClock::now() + every;
    const auto due = [&](std::uint64_t index) { return start + every * static_cast<std::int64_t>(index); };
    std::size_t timed = 0;
    nodes.poll_until([&] {
        const SteadyClock::time_point now = SteadyClock::now();
        for (; timed < nodes.returned - before; ++timed) {
            times.at(timed) = ns_between(due(timed), now);
        }
        while (nodes.sent - before < times.size() && due(nodes.sent - before) <= now && nodes.send()) {
        }
        return timed == times.size();
    });
    std::printf(R"("p50":%.0f,"p99":%.0f,"p99.9":%.0f)", per_mille_of(times, 500), per_mille_of(times, 990),
                per_mille_of(times, 999));
    return times.size();
}

void print_rate(const DurableTask& task, Cluster& cluster) {
    const std::uint64_t before = cluster.sent;
    const SteadyClock::time_point start = SteadyClock::now();
    cluster.poll_until([&] {
        const bool sends = SteadyClock::now() - start < task.time || cluster.sent == before;
        while (sends && cluster.sent - cluster.returned < kFloodInFlight && cluster.send()) {
        }
        return !sends && cluster.returned == cluster.sent;
    });
    std::printf(R"(,"rate":%.0f)",
                static_cast<double>(cluster.sent - before) / ns_between(start, SteadyClock::now()) * 1e9);
}

/// The median time until three threads have each written and synced one message, to a file of their own.
double time_three_bare_syncs(const DurableTask& task) {
    constexpr std::size_t kTurns = 200;
    const std::vector<std::byte> message(task.size, std::byte{7});
    std::vector<SteadyClock::time_point> ends;
    ends.reserve(kTurns + 1);
    std::barrier turn(3, [&]() noexcept { ends.push_back(SteadyClock::now()); });
    std::vector<std::future<void>> threads;
    for (const char* const name : {"/bare1", "/bare2", "/bare3"}) {
        threads.push_back(std::async(std::launch::async, [&, name] {
            os::confine_this_thread({&task.cpus[1], 1});
            try {
                BareWriter writer(task.folder + name, Config().journal_segment_bytes);
                for (std::size_t i = 0; i <= kTurns; ++i) {
                    writer.write(message);
                    writer.sync();
                    turn.arrive_and_wait();
                }
            } catch (...) {
                turn.arrive_and_drop();
                throw;
            }
        }));
    }
    for (std::future<void>& thread : threads) {
        thread.get();
    }
    std::vector<double> times;
    for (std::size_t i = 1; i < ends.size(); ++i) {
        times.push_back(ns_between(ends[i - 1], ends[i]));
    }
    return per_mille_of(times, 500);
}

}  // namespace

void measure_journaled_trip(const DurableTask& task) {
    const std::vector<int> any_cpu = os::allowed_cpus();
    for (const bool has_journals : {true, false}) {
        os::confine_this_thread(any_cpu);
        Pair pair(task, has_journals);
        demand(os::confine_this_thread({task.cpus.data(), 1}), "the CPU");
        pair.connect();
        std::fputs(has_journals ? R"({"engine":{)" : R"(},"raw":{)", stdout);
        print_latency(task, kTripEvery, pair);
    }
    std::fputs("}}", stdout);
}

void measure_commit(const DurableTask& task, bool is_synced) {
    using Mode = Cluster::Mode;
    demand(os::confine_this_thread({task.cpus.data(), 1}), "the CPU");
    for (const Mode mode : {is_synced ? Mode::synced : Mode::memory, Mode::unicast}) {
        Cluster cluster(task, mode);
        std::fputs(mode != Mode::unicast ? R"({"engine":{)" : R"(},"raw":{)", stdout);
        const double cpu_before = background_cpu_ns();
        const auto count = static_cast<double>(print_latency(task, kCommitEvery, cluster));
        std::printf(R"(,"background":%.0f)", (background_cpu_ns() - cpu_before) / count);
        print_rate(task, cluster);
    }
    std::printf(R"(,"bare_syncs":%.0f}})", is_synced ? time_three_bare_syncs(task) : 0.0);
}

}  // namespace bowline::bench
