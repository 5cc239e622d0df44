// Times a message from send() to a sleeping receiver in another process, over memif, against a bare eventfd in epoll.
// The two take turns message by message, so both see the same machine. Uses CPUs 0 and 1, and 2 for dedicated mode.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/bowline.hpp"

namespace {

using Mode = bowline::Config::Mode;

constexpr int kSamples = 3000;
constexpr std::int64_t kPauseNs = 400'000;  // long enough for the receiver to be asleep

struct Setup {
    std::string folder;
    int bell;
    std::atomic<std::int64_t>* sent_at;  // shared; 0 while the receiver is ready for the next one
};

std::int64_t now_ns() { return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count(); }
void ignore(const bowline::Message& /*message*/) {}

bowline::Engine start(const Setup& setup, bool sends, Mode mode) {
    alarm(15);  // in case the other process fails
    bowline::Result<bowline::Engine> engine =
        bowline::Engine::start({.name = sends ? "a" : "b",
                                .device = "memif:" + setup.folder + "/m",
                                .address = sends ? "10.0.0.1/24" : "10.0.0.2/24",
                                .peers = {{sends ? "b" : "a", sends ? "10.0.0.2" : "10.0.0.1"}},
                                .mode = mode,
                                .cpu = mode == Mode::dedicated ? 2 : -1,
                                .log_level = "error",
                                .control_socket = "none"});
    if (!engine) {
        std::fprintf(stderr, "wake: %s\n", engine.error().message.c_str());
        std::exit(1);
    }
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET(sends ? 0U : 1U, &cpus);
    sched_setaffinity(0, sizeof cpus, &cpus);
    while (!engine->peers().front().status().up) {
        engine->poll(ignore);
    }
    return *std::move(engine);
}

void send(const Setup& setup) {
    bowline::Engine engine = start(setup, true, Mode::inline_);
    bowline::Peer peer = engine.peers().front();
    const std::string message(64, 'x');
    for (int i = 0; i < 2 * kSamples; ++i) {
        while (*setup.sent_at != 0) {
            engine.poll(ignore);
        }
        for (const std::int64_t due = now_ns() + kPauseNs; now_ns() < due;) {
            engine.poll(ignore);
        }
        *setup.sent_at = now_ns();
        if (i % 2 == 0) {
            eventfd_write(setup.bell, 1);
        } else {
            peer.send(message);
        }
    }
}

int epoll_of(int fd) {
    const int epoll = epoll_create1(0);
    epoll_event event{.events = EPOLLIN, .data = {}};
    epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
    return epoll;
}

double median_us(std::vector<std::int64_t> ns) {
    std::ranges::sort(ns);
    return static_cast<double>(ns[ns.size() / 2]) / 1000;
}

void receive(const Setup& setup, Mode mode, bool by_descriptor) {
    bowline::Engine engine = start(setup, false, mode);
    const int bare_epoll = epoll_of(setup.bell);
    const int engine_epoll = by_descriptor ? epoll_of(*engine.descriptor()) : -1;
    std::vector<std::int64_t> bare;
    std::vector<std::int64_t> woken;
    std::vector<std::int64_t> handled;
    epoll_event event{};
    for (int i = 0; i < kSamples; ++i) {
        for (const std::int64_t acknowledged = now_ns() + 60'000; now_ns() < acknowledged;) {
            engine.poll(ignore);
        }
        *setup.sent_at = 0;
        epoll_wait(bare_epoll, &event, 1, -1);
        const std::int64_t rung = now_ns();
        eventfd_t count = 0;
        eventfd_read(setup.bell, &count);
        bare.push_back(rung - setup.sent_at->exchange(0));
        while (handled.size() < bare.size() &&
               (by_descriptor ? epoll_wait(engine_epoll, &event, 1, -1) == 1 : engine.wait().has_value())) {
            const std::int64_t awake = now_ns();
            engine.poll([&](const bowline::Message& /*message*/) {
                handled.push_back(now_ns() - *setup.sent_at);
                woken.push_back(awake - *setup.sent_at);
            });
        }
    }
    const double base = median_us(bare);
    std::printf("%-9s %-10s medians: eventfd %.1f us, woken %.1f us (%.2f x), in the handler %.1f us (%.2f x)\n",
                mode == Mode::inline_ ? "inline" : "dedicated", by_descriptor ? "descriptor" : "wait", base,
                median_us(woken), median_us(woken) / base, median_us(handled), median_us(handled) / base);
}

bool measure(const Setup& setup, Mode mode, bool by_descriptor) {
    *setup.sent_at = 1;
    for (const bool sends : {true, false}) {
        if (fork() == 0) {
            sends ? send(setup) : receive(setup, mode, by_descriptor);
            std::exit(0);
        }
    }
    int succeeded = 0;
    for (int status = 0; wait(&status) > 0;) {
        succeeded += status == 0 ? 1 : 0;
    }
    return succeeded == 2;
}

}  // namespace

int main() {
    std::string folder = std::filesystem::temp_directory_path() / "bowline-wake.XXXXXX";
    void* const shared = mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED || mkdtemp(folder.data()) == nullptr) {
        std::perror("wake");
        return 1;
    }
    const Setup setup{folder, eventfd(0, 0), new (shared) std::atomic<std::int64_t>};
    bool done = measure(setup, Mode::inline_, false) && measure(setup, Mode::inline_, true);
    if (std::thread::hardware_concurrency() > 2) {
        done = done && measure(setup, Mode::dedicated, false) && measure(setup, Mode::dedicated, true);
    } else {
        std::puts("dedicated mode needs a third CPU");
    }
    std::filesystem::remove_all(folder);
    return done ? 0 : 1;
}
