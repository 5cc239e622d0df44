// One end of rare round trips through the public API, for lone_message_test.py to count what it misses in callgrind's
// cache. Each round trip follows a sweep of that cache, and is one dump. In every second one, the engine is polled in
// between. The other end is this program again, outside callgrind. Usage: lone-message DEVICE LINE_BYTES
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

#include "bowline/engine.hpp"
#include "tests/bench/slow_clock.hpp"

namespace {

using bowline::Engine;
using bowline::Message;

constexpr int kSamples = 5;
constexpr std::size_t kSweptBytes = 4U << 20U;
constexpr auto kIdle = std::chrono::microseconds(400) * bowline::tests::kSlowdown;

bowline::Result<Engine> start(const std::string& device, bool is_echo) {
    bowline::Config config;
    config.name = is_echo ? "b" : "a";
    config.device = device;
    config.address = is_echo ? "10.0.0.2/24" : "10.0.0.1/24";
    config.peers = {is_echo ? bowline::PeerConfig{"a", "10.0.0.1"} : bowline::PeerConfig{"b", "10.0.0.2"}};
    config.hugepages = bowline::Config::Hugepages::off;
    config.control_socket = "none";
    config.log_level = "error";
    return bowline::tests::start_slowed(config);
}

/// Writes a byte for each answer that has left.
int echo(const std::string& device) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    bowline::Result<Engine> engine = start(device, true);
    const auto answer = [](const Message& question) {
        if (!question.peer().send_now(question.bytes()) || write(STDOUT_FILENO, "", 1) != 1) {
            std::_Exit(1);
        }
    };
    for (; engine; usleep(100)) {
        engine->poll(answer);
    }
    return 1;
}

class Asker {
public:
    Asker(Engine& engine, int answered, std::size_t line_bytes)
        : engine_(engine), peer_(*engine.peer("b")), answered_(answered), line_bytes_(line_bytes) {}

    void meet() {
        while (!peer_.status().up) {
            poll();
            usleep(1000);  // Valgrind runs one thread at a time, and might never leave one that spins
        }
    }
    void idle(std::chrono::microseconds span) {
        for (const auto end = std::chrono::steady_clock::now() + span; std::chrono::steady_clock::now() < end;) {
            poll();
        }
    }
    [[nodiscard]] std::uint64_t packets_moved() const {
        std::uint64_t packets = 0;
        for (const bowline::Counter& counter : engine_.counters()) {
            packets += counter.name == "rx_packets" || counter.name == "tx_packets" ? counter.value : 0;
        }
        return packets;
    }
    void sweep() const {
        const volatile char* const bytes = swept_.data();
        for (std::size_t at = 0; at < swept_.size(); at += line_bytes_) {
            swept_sum_ += bytes[at];
        }
    }
    /// Leaves out the wait, whose length is the scheduler's.
    bool round_trip() {
        CALLGRIND_TOGGLE_COLLECT;
        const bool is_sent = peer_.send_now(message_).accepted();
        CALLGRIND_TOGGLE_COLLECT;
        for (pollfd told{.fd = answered_, .events = POLLIN, .revents = 0}; is_sent && ::poll(&told, 1, 200) == 0;) {
            poll();  // a connection is being opened
        }
        if (char byte = 0; !is_sent || read(answered_, &byte, 1) != 1) {
            return false;
        }
        ++asked_;
        CALLGRIND_TOGGLE_COLLECT;
        is_counting_ = true;
        while (answers_ != asked_) {
            poll();
        }
        stop_counting();
        return true;
    }

private:
    [[gnu::noinline]] void poll() {
        engine_.poll([this](const Message& answer) {
            answers_ += answer.bytes().front() == answer.bytes().back() ? 1U : 0U;
            stop_counting();
        });
    }
    void stop_counting() {
        if (is_counting_) {
            CALLGRIND_TOGGLE_COLLECT;
        }
        is_counting_ = false;
    }

    Engine& engine_;
    bowline::Peer peer_;
    int answered_;
    std::size_t line_bytes_;
    std::size_t asked_ = 0;
    std::size_t answers_ = 0;
    bool is_counting_ = false;
    std::array<std::byte, 64> message_{};
    std::vector<char> swept_ = std::vector<char>(kSweptBytes);
    mutable int swept_sum_ = 0;
};

bool ask(const std::string& device, int answered, std::size_t line_bytes) {
    bowline::Result<Engine> engine = start(device, false);
    if (!engine) {
        return false;
    }
    Asker asker(*engine, answered, line_bytes);
    asker.meet();
    std::chrono::microseconds settling = kIdle;
    for (int sample = -2; sample < 2 * kSamples;) {  // the first two open the connections
        const bool is_polled = sample % 2 != 0;
        asker.idle(settling);
        const std::uint64_t packets = asker.packets_moved();
        asker.sweep();
        if (is_polled) {
            asker.idle(kIdle);
        }
        if (!asker.round_trip()) {
            return false;
        }
        // A late ack or a heartbeat warms the driver, which no dry run does, and would flatter the count.
        if (sample >= 0 && asker.packets_moved() - packets > 2) {
            CALLGRIND_DUMP_STATS_AT("disturbed");
            settling += kIdle;
            continue;
        }
        CALLGRIND_DUMP_STATS_AT(sample < 0 ? "start" : is_polled ? "polled" : "cold");
        ++sample;
    }
    engine->stop([](const Message& /*message*/) {}, {});
    return true;
}

}  // namespace

int main(int argc, char** argv) {
    std::array<int, 2> answered{};
    if (argc != 3 || pipe(answered.data()) != 0) {
        return 2;
    }
    if (std::string_view(argv[2]) == "echo") {
        return echo(argv[1]);
    }
    const pid_t other = fork();
    if (other == 0) {
        dup2(answered[1], STDOUT_FILENO);
        execl(argv[0], argv[0], argv[1], "echo", static_cast<char*>(nullptr));
        _exit(127);
    }
    close(answered[1]);
    const bool has_asked = other > 0 && ask(argv[1], answered[0], std::strtoul(argv[2], nullptr, 10));
    if (other > 0) {
        kill(other, SIGKILL);
        waitpid(other, nullptr, 0);
    }
    return has_asked ? 0 : 1;
}
