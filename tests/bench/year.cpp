// The nodes of year_test.py, in the current directory.
// Usage: year nodes RETAIN_TIME METRICS_HOST   three replicas and a subscriber, which obey the lines of standard input
//        year jobs FIRST COUNT                 short-lived processes, a few at a time
#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <malloc.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "tests/bench/rounds.hpp"
#include "tests/bench/still_clock.hpp"

namespace bowline::tests {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr std::size_t kTopicsPerJob = 3;
constexpr std::uint64_t kKilledOneIn = 20;

void require(bool is_so, const std::string& otherwise) {
    if (!is_so) {
        std::cerr << "year: " << otherwise << '\n';
        _exit(1);
    }
}

template <typename T>
T take(Result<T> result) {
    require(static_cast<bool>(result), result ? "" : result.error().message);
    return *std::move(result);
}

/// The engines' clock leaves out the pauses of this process, so that a busy machine causes no failover.
void tick() {
    static Clock::time_point last = Clock::now();
    const Clock::time_point now = Clock::now();
    now_ns +=
        static_cast<std::uint64_t>(std::min<Clock::duration>(now - std::exchange(last, now), milliseconds(2)).count());
}

/// `turn` returns how many items it has had.
void await(const char* what, const auto& turn, const auto& is_done) {
    for (const Clock::time_point end = Clock::now() + std::chrono::minutes(2); !is_done(); tick()) {
        require(Clock::now() < end, std::string("waited in vain for ") + what);
        if (turn() == 0) {
            std::this_thread::sleep_for(std::chrono::microseconds(200));
        }
    }
}

Config config_of(const std::string& name) {
    Config config;
    config.name = name;
    config.device = "host:./group";
    config.control_socket = "none";
    return config;
}

/// Submits an order, reads the desk's news, and publishes topics, of which it closes one.
[[noreturn]] void run_job(std::uint64_t number) {
    const std::string name = "job-" + std::to_string(number);
    Engine engine = take(Engine::start(config_of(name)));
    bool has_news = false;
    bool has_closed = false;
    const auto turn = [&] {
        return engine.poll(
            [&](const Message& /*news*/) { has_news = true; },
            [&](const Event& event) { has_closed = has_closed || event.kind == Event::Kind::topic_closed; });
    };
    take(engine.subscribe("news", {.from = From::first}));
    Publisher orders = take(engine.publish("orders", {.submit = true}));
    std::array<Publisher, kTopicsPerJob> topics;
    for (std::size_t i = 0; i < topics.size(); ++i) {
        topics.at(i) = take(engine.publish("jobs." + name + "." + std::to_string(i),
                                           {.hold_for_all = true, .hold_limit = milliseconds(1)}));
        topics.at(i).send("result");
    }
    await("a leader", turn, [&] { return orders.send("order").accepted(); });
    const auto is_read = [](const Publisher& topic) {
        return std::ranges::count(topic.subscribers(), 1U, &SubscriberStatus::handled) == 1;
    };
    await("a job's commit and readers", turn, [&] {
        return has_news && orders.submitter_status().committed == orders.status().sent &&
               std::ranges::all_of(topics, is_read);
    });
    require(static_cast<bool>(topics[0].close()), "cannot close");
    await("a job's close", turn, [&] { return has_closed; });
    if (number % kKilledOneIn == 0) {
        kill(getpid(), SIGKILL);
    }
    std::thread([] {
        for (;; std::this_thread::sleep_for(milliseconds(1))) {
            tick();
        }
    }).detach();
    engine.stop();
    _exit(0);
}

void run_jobs(std::uint64_t first, std::uint64_t count) {
    constexpr std::uint64_t kAtOnce = 3;
    for (std::uint64_t begun = 0, ended = 0; ended != count;) {
        if (begun != count && begun - ended != kAtOnce) {
            if (fork() == 0) {
                run_job(first + begun);
            }
            ++begun;
        } else {
            int status = 0;
            require(wait(&status) > 0 && (status == 0 || status == SIGKILL), "a job has failed");
            ++ended;
        }
    }
}

/// The subscriber is the last node. It also submits, and publishes daily topics, which the first replica reads too.
class Nodes {
public:
    Nodes(const std::string& retain_time, const std::string& metrics_host) {
        for (const std::string name : {"r1", "r2", "r3", "desk"}) {
            Config config = config_of(name);
            config.replicas = {"orders=r1,r2,r3"};
            if (name != "desk") {
                config.journal = name;
                config.journal_segment_bytes = 1U << 20U;
                config.journal_retain_bytes = 4U << 20U;
            }
            // A long `failover_after` keeps a busy machine from changing the leader, which would add series.
            require(config.set("retain_time", retain_time) && config.set("failover_after", "5s") &&
                        config.set("metrics", metrics_host + ":" + std::to_string(19'464 + nodes_.size())),
                    "bad arguments");
            nodes_.push_back(take(Engine::start(config)));
        }
        for (const char* const pattern : {"orders", "jobs.>", "daily.*"}) {
            take(desk().subscribe(pattern, {.from = From::first}));
        }
        take(nodes_[0].subscribe("daily.*", {.from = From::first}));
        take(desk().publish("news")).send("open");
        prices_ = take(desk().publish("prices"));
        orders_ = take(desk().publish("orders", {.submit = true}));
        until("a leader", [this] { return orders_.send("first").accepted(); });
        await_messages(1);
    }

    void await_command() {
        pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
        until("a command", [&] { return ::poll(&input, 1, 0) != 0; });
    }

    void await_messages(std::uint64_t count) {
        expected_ += count;
        until("messages", [this] { return received_ >= expected_; });
        require(received_ == expected_, "a message has come twice");
    }

    void churn_topics(std::uint64_t count) {
        for (const std::uint64_t end = topics_ + count; topics_ != end; ++topics_) {
            Publisher topic = take(desk().publish("daily." + std::to_string(topics_)));
            require(topic.send("price") && topic.close(), "a topic refuses");
            until("closed topics", [this] { return closed_ + 16 > topics_; });
        }
        until("closed topics", [this] { return closed_ == topics_; });
        await_messages(2 * count);
    }

    void churn_keys(std::uint64_t count) {
        for (std::uint64_t alive = 0; count != 0; count -= alive, keys_ += alive) {
            alive = std::min<std::uint64_t>(count, 1000);
            for (Publisher topic : {prices_, orders_}) {
                for (std::uint64_t i = 0; i < 2 * alive; ++i) {
                    const std::uint64_t key = keys_ + i % alive;
                    require((i < alive ? topic.send_keyed(key, "bid") : topic.retire_key(key, "expired")).accepted(),
                            "a key is refused");
                }
            }
            await_messages(2 * alive);
        }
    }

    /// The clock almost stands still, and the pauses let the recorders finish, so that commits take the same polls.
    /// On a busy machine some take more, so this goes on until enough commits have ended within kLaps laps.
    void count_commits(const std::string& label) {
        constexpr int kLaps = 8;
        constexpr std::size_t kPromptCommits = 24;  // one costs more if the recorders finish in different polls
        std::size_t prompt_commits = 0;
        const auto commit = [&] {
            require(orders_.send("counted").accepted(), "an order is refused");
            int laps = 0;
            for (; laps < kLaps || (received_ == expected_ && laps < 200); ++laps, now_ns += 1000) {
                std::this_thread::sleep_for(milliseconds(5));
                const Counted counted;
                turn();
            }
            prompt_commits += laps == kLaps ? 1 : 0;
            await_messages(1);
            return true;
        };
        const Instrumented instrumented;
        const Clock::time_point end = Clock::now() + std::chrono::minutes(2);
        while (prompt_commits < kPromptCommits) {
            require(Clock::now() < end, "commits take too long to be counted");
            dump_rounds(label, 1, commit);
        }
    }

private:
    Engine& desk() { return nodes_.back(); }
    void until(const char* what, const auto& is_done) {
        await(
            what, [this] { return turn(); }, is_done);
    }

    std::size_t turn() {
        const auto on_event = [this](const Event& event) {
            closed_ += event.kind == Event::Kind::topic_closed ? 1 : 0;
            if (event.kind == Event::Kind::topic_gap || event.kind == Event::Kind::topic_refused) {
                require(false, "a gap or a refusal in " + std::string(event.topic()));
            }
        };
        std::size_t items = 0;
        for (Engine& node : nodes_) {
            items += node.poll([this](const Message& /*message*/) { ++received_; }, on_event);
        }
        return items;
    }

    std::vector<Engine> nodes_;
    Publisher prices_;
    Publisher orders_;
    std::uint64_t received_ = 0;
    std::uint64_t expected_ = 0;
    std::uint64_t topics_ = 0;
    std::uint64_t closed_ = 0;
    std::uint64_t keys_ = 0;
};

/// Answers each command with the bytes of the heap that are in use.
[[noreturn]] void obey(Nodes& nodes) {
    std::string command;
    for (std::uint64_t count = 0; nodes.await_command(), std::cin >> command >> count;) {
        if (command == "jobs") {
            nodes.await_messages(count * (1 + kTopicsPerJob));
        } else if (command == "topics") {
            nodes.churn_topics(count);
        } else if (command == "keys") {
            nodes.churn_keys(count);
        } else if (command == "count") {
            nodes.count_commits(std::to_string(count));
        }
        const struct mallinfo2 heap = mallinfo2();
        std::cout << heap.uordblks + heap.hblkhd << '\n' << std::flush;
    }
    _exit(0);  // a stop would wait for a clock that stands still
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    const std::vector<std::string> words(argv + 1, argv + argc);
    tests::require(words.size() == 3, "see the first lines of year.cpp for the usage");
    if (words[0] == "nodes") {
        tests::Nodes nodes(words[1], words[2]);
        tests::obey(nodes);
    }
    tests::run_jobs(std::stoull(words[1]), std::stoull(words[2]));
}
