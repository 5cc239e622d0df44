// A submitter and three replicas in memory mode, on `host` in one thread, for commit_instructions_test.py to count.
// Usage: commit-host FOLDER
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>
#include <utility>
#include <vector>

#include <sys/syscall.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "os/injected_clock.hpp"
#include "tests/bench/rounds.hpp"

namespace bowline::tests {
namespace {

/// Only this thread moves the engines' clock, so no timer depends on callgrind's speed.
std::atomic<std::uint64_t> now_ns{0};
thread_local bool has_still_clock = false;
constexpr std::array kNames = {"gateway", "r1", "r2", "r3"};

class Desk {
public:
    bool start(const std::string& folder) {
        for (const std::string name : kNames) {
            Config config;
            config.name = name;
            config.device = "host:" + folder + "/group";
            config.set_heartbeat(std::chrono::minutes(1));
            config.set_suspect_after(std::chrono::minutes(2));
            config.replicas = {"orders=r1,r2,r3"};
            config.replicas_in_memory = {"orders"};
            config.journal = nodes_.empty() ? "" : folder + "/" + name;
            Result<Engine> engine = Engine::start(config);
            if (!engine) {
                std::fprintf(stderr, "%s\n", engine.error().message.c_str());
                return false;
            }
            nodes_.push_back(*std::move(engine));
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
    void poll(std::size_t node) {
        nodes_[node].poll([this](const Message& /*message*/) { ++received_; });
    }
    template <typename Done>
    void await(const Done& is_done) {
        while (!is_done()) {
            for (std::size_t node = 0; node < nodes_.size(); ++node) {
                poll(node);
            }
            usleep(1000);  // Valgrind runs one thread at a time, and might never leave one that spins
            now_ns += 100'000;
        }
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

std::uint64_t bowline::os::injected_clock_ns() { return tests::now_ns.load(std::memory_order_relaxed); }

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
    bowline::tests::Desk desk;
    const bool is_sound = argc == 2 && desk.start(argv[1]) && bowline::tests::count_commits(desk);
    _exit(is_sound ? 0 : 1);  // a stop would wait for a clock that stands still
}
