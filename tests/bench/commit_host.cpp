// A submitter and three replicas in memory mode, on `host` in one thread, for commit_instructions_test.py to count.
// With cases, it counts those for costs_test.py. Those with `udp` need an etcd at $COSTS_ETCD.
// Usage: commit-host FOLDER [CASE...]
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <string>
#include <vector>

#include <sys/syscall.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/cost_case.hpp"
#include "tests/bench/rounds.hpp"

namespace bowline::tests {
namespace {

thread_local bool has_still_clock = false;

constexpr std::array kNodes = {"gateway", "r1", "r2", "r3"};

/// A loopback address of this process's own, so that no other program has its port.
std::string address_of(std::size_t node) {
    return "127." + std::to_string(64 + getpid() / 256 % 128) + "." + std::to_string(getpid() % 256) + "." +
           std::to_string(node + 1);
}

Config config_of(const Case& wanted, const std::string& name, std::size_t node) {
    Config config;
    config.name = name;
    config.device = wanted.has("udp") ? "udp" : "host:" + wanted.path("group");
    wanted.configure(config);
    if (wanted.has("udp")) {
        const char* const etcd = std::getenv("COSTS_ETCD");  // NOLINT(concurrency-mt-unsafe): nobody changes it
        config.address = address_of(node);
        config.port = 24'727;
        config.views = Config::Views::etcd;
        config.etcd = {etcd != nullptr ? etcd : ""};
        config.cluster = "costs" + std::to_string(getpid());
    }
    return config;
}

/// Counts single commits, with the nodes polled in the order in which the message reaches them. `poll(node)` adds to
/// `received` when it is back.
template <typename Send, typename Poll>
bool count_single(const Case& wanted, std::size_t nodes, std::size_t leader, const std::size_t& received,
                  const Send& send, const Poll& poll) {
    constexpr std::size_t kCommits = 32;
    const std::array<std::size_t, 6> way = {0, leader, leader % 3 + 1, (leader + 1) % 3 + 1, leader, 0};
    const auto round = [&] {
        const std::size_t before = received;
        const Counted counted;
        for (std::size_t i = 0; i < kCommits && send(); ++i) {
            for (int laps = 0; received <= before + i && laps < 64; ++laps) {
                for (const std::size_t node : way) {
                    poll(node);
                    now_ns += 500;
                }
            }
        }
        return received == before + kCommits;
    };
    has_still_clock = true;
    for (int i = 0; i < 72; ++i) {  // a node stops polling an idle neighbour after about 2,000 polls
        round();
        for (std::size_t node = 0; node < nodes; ++node) {
            poll(node);
        }
    }
    return count_rounds(wanted.name(), kCommits, round);
}

/// The six packets of a commit as unicast messages, which store nothing.
[[noreturn]] void count_hops(const Case& wanted) {
    std::vector<Engine> nodes;
    nodes.reserve(kNodes.size());
    for (const char* const name : kNodes) {
        nodes.push_back(take(Engine::start(config_of(wanted, name, nodes.size()))));
    }
    std::size_t ups = 0;
    const auto poll_all = [&] {
        for (Engine& node : nodes) {
            node.poll(kIgnore, [&](const Event& event) { ups += event.kind == Event::Kind::peer_up ? 1 : 0; });
        }
    };
    await("the peers", 100'000, [&] { return poll_all(), ups == nodes.size() * (nodes.size() - 1); });
    settle(poll_all);
    Peer leader = take(nodes[0].peer("r1"));
    Peer gateway = take(nodes[1].peer("gateway"));
    std::array followers = {take(nodes[1].peer("r2")), take(nodes[1].peer("r3"))};
    const std::vector<std::byte> order = make_message();
    std::size_t acks = 0;
    std::size_t received = 0;
    const auto poll = [&](std::size_t node) {
        nodes[node].poll([&](const Message& message) {
            if (node == 0) {
                ++received;
            } else if (node != 1) {
                message.peer().send("ack");
            } else if (message.peer() == gateway) {
                std::ranges::for_each(followers, [&](Peer& follower) { follower.send(message.bytes()); });
            } else if (++acks % followers.size() == 0) {
                gateway.send(order);
            }
        });
    };
    finish(wanted, count_single(
                       wanted, nodes.size(), 1, received, [&] { return leader.send(order).accepted(); }, poll));
}

class Desk {
public:
    bool start(const Case& wanted) {
        std::vector<std::string> names(kNodes.begin(), kNodes.end());
        for (std::size_t i = 1; i < wanted.number("submitters"); ++i) {
            names.push_back("gateway" + std::to_string(i));
        }
        for (const std::string& name : names) {
            Config config = config_of(wanted, name, nodes_.size());
            for (std::size_t i = 0; i < wanted.number("idle"); ++i) {
                config.replicas.push_back("idle" + std::to_string(i) + "=r1,r2,r3");
            }
            config.replicas.emplace_back("orders=r1,r2,r3");
            config.replicas_in_memory = {">"};
            config.journal = name.starts_with("gateway") ? "" : wanted.path(name);
            if (wanted.has("commit")) {
                config.journal_segment_bytes = 1U << 20U;
                config.set_failover_after(std::chrono::seconds(5));  // settle() makes the clock jump
            }
            nodes_.push_back(take(Engine::start(config)));
        }
        orders_ = *nodes_[0].publish("orders", {.submit = true});
        const bool has_subscribed = static_cast<bool>(nodes_[0].subscribe("orders", {.from = From::first}));
        await([this] { return orders_.send(message_).accepted(); });
        await([this] { return received_ == 1; });
        return has_subscribed;
    }

    /// Submits so many at once, and polls until the submitter's own subscription has them. Counts those nodes' work.
    bool commit(std::size_t messages, std::size_t first_counted, std::size_t last_counted) {
        const std::size_t goal = received_ + messages;
        const auto run = [&](std::size_t node, const auto& work) {
            if (node < first_counted || node > last_counted) {
                return work();
            }
            has_still_clock = true;
            const Counted counted;
            work();
            has_still_clock = false;
        };
        run(0, [&] {
            for (std::size_t sent = 0; sent < messages && orders_.send(message_).accepted(); ++sent) {
            }
        });
        for (int round = 0; round < 64 && received_ != goal; ++round) {
            for (std::size_t node = 0; node < nodes_.size(); ++node) {
                run(node, [&] { poll(node); });
            }
            now_ns += 1000;
        }
        return received_ == goal;
    }

    bool count_case(const Case& wanted) {
        open_idle_submitters(wanted);
        settle([this] { poll_all(); });
        const Peer leading = orders_.submitter_status().leader;
        require(static_cast<bool>(leading), "the topic has no leader");
        const auto leader = static_cast<std::size_t>(leading.name().back() - '0');
        return count_single(
            wanted, nodes_.size(), leader, received_, [this] { return orders_.send(message_).accepted(); },
            [this](std::size_t node) { poll(node); });
    }

    /// For comparison: the leader's node publishes an ordinary topic with a journal, which the gateway reads.
    bool open_plain_topic() {
        plain_ = *nodes_[1].publish("plain");
        const std::size_t goal = received_ + 1;
        const bool is_sound = nodes_[0].subscribe("plain", {.from = From::first}) && plain_.send(message_).accepted();
        await([&] { return !is_sound || received_ == goal; });
        return is_sound;
    }
    bool publish(std::size_t messages) {
        const std::size_t goal = received_ + messages;
        has_still_clock = true;
        {
            const Counted counted;
            for (std::size_t sent = 0; sent < messages && plain_.send(message_).accepted(); ++sent) {
            }
            poll(1);
        }
        has_still_clock = false;
        for (int round = 0; round < 64 && received_ != goal; ++round) {
            poll(0);
        }
        return received_ == goal;
    }

private:
    void open_idle_submitters(const Case& wanted) {
        const PublishOptions options{.history_bytes = 1U << 16U, .submit = true};
        std::vector<Publisher> all;
        for (std::size_t node = 4; node < nodes_.size(); ++node) {
            all.push_back(take(nodes_[node].publish("orders", options)));
        }
        for (std::size_t i = 0; i < wanted.number("idle"); ++i) {
            all.push_back(take(nodes_[0].publish("idle" + std::to_string(i), options)));
        }
        await([&] { return std::ranges::all_of(all, [](Publisher it) { return it.submitter_status().first != 0; }); });
    }
    void poll(std::size_t node) {
        nodes_[node].poll([this](const Message& /*message*/) { ++received_; });
    }
    void poll_all() {
        for (std::size_t node = 0; node < nodes_.size(); ++node) {
            poll(node);
        }
    }
    template <typename Done>
    void await(const Done& is_done) {
        tests::await("the replicas", 100'000, [&] { return poll_all(), is_done(); });
    }

    std::vector<Engine> nodes_;
    Publisher orders_;
    Publisher plain_;
    const std::vector<std::byte> message_ = make_message();
    std::size_t received_ = 0;
};

bool count_commits(Desk& desk) {
    constexpr std::size_t kCommits = 128;
    constexpr std::size_t kPerTurn = 64;
    const auto repeat = [&desk](std::size_t messages, std::size_t first, std::size_t last) {
        return [=, &desk] {
            bool is_sound = true;
            for (std::size_t i = 0; i < kCommits; ++i) {
                is_sound = desk.commit(messages, first, last) && is_sound;
            }
            return is_sound;
        };
    };
    const auto publish = [&desk] {
        bool is_sound = true;
        for (std::size_t i = 0; i < kCommits; ++i) {
            is_sound = desk.publish(kPerTurn) && is_sound;
        }
        return is_sound;
    };
    return count_rounds("commit, all nodes", kCommits, repeat(1, 0, 3)) &&
           count_rounds("commit, leader", kCommits, repeat(1, 1, 1)) &&
           count_rounds("flood, leader", kCommits * kPerTurn, repeat(kPerTurn, 1, 1)) && desk.open_plain_topic() &&
           count_rounds("flood, publisher with a journal", kCommits * kPerTurn, publish);
}

}  // namespace
}  // namespace bowline::tests

/// Under Valgrind, reading the time of day is a system call, which it otherwise is not.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the C library's
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    static thread_local timespec time_of_day{};
    if (clock != CLOCK_REALTIME) {
        return static_cast<int>(syscall(SYS_clock_gettime, clock, time));
    }
    if (!bowline::tests::has_still_clock || time_of_day.tv_sec == 0) {
        syscall(SYS_clock_gettime, clock, &time_of_day);
    }
    *time = time_of_day;
    return 0;
}

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    tests::Desk desk;
    if (argc > 2) {
        return tests::fork_cases(argv[1], {argv + 2, argv + argc}, [&](const tests::Case& wanted) {
            if (wanted.has("hops")) {
                tests::count_hops(wanted);
            }
            tests::finish(wanted, desk.start(wanted) && desk.count_case(wanted));
        });
    }
    const bool is_sound = argc == 2 && desk.start(tests::Case("", argv[1])) && tests::count_commits(desk);
    _exit(is_sound ? 0 : 1);  // a stop would wait for a clock that stands still
}
