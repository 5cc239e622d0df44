#include "tools/process/stop_flag.hpp"

#include <atomic>
#include <csignal>

namespace bowline::tools {

namespace {

std::atomic<int> stop_signals{0};
std::atomic<bool> stop_flag{false};
std::atomic<bool> engine_failed{false};
static_assert(std::atomic<int>::is_always_lock_free && std::atomic<bool>::is_always_lock_free,
              "written by a signal handler");

void on_stop_signal(int signal) {
    stop_flag.store(true, std::memory_order_relaxed);
    // Two signals may be one request (timeout(1) signals the process and its group); a third forces exit.
    if (stop_signals.fetch_add(1, std::memory_order_relaxed) >= 2) {
        std::signal(signal, SIG_DFL);
        std::raise(signal);
    }
}

// A terminal that closes may send several, so they do not count as impatience.
void on_hangup(int /*signal*/) { stop_flag.store(true, std::memory_order_relaxed); }

/// Leaves SIGHUP alone if it is ignored, as under nohup(1).
void handle_hangup(void (*handler)(int)) {
    struct sigaction action {};
    if (sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler != SIG_IGN) {
        action = {};
        action.sa_handler = handler;
        sigaction(SIGHUP, &action, nullptr);
    }
}

}  // namespace

void catch_stop_signals() {
    struct sigaction stop {};
    stop.sa_handler = on_stop_signal;
    stop.sa_flags = 0;  // no SA_RESTART, so that sleeps are interrupted
    sigaction(SIGINT, &stop, nullptr);
    sigaction(SIGTERM, &stop, nullptr);
    handle_hangup(on_hangup);
    std::signal(SIGPIPE, SIG_IGN);
}

void release_stop_signals() {
    std::signal(SIGINT, SIG_DFL);
    std::signal(SIGTERM, SIG_DFL);
    handle_hangup(SIG_DFL);
}

void request_stop() { stop_flag.store(true, std::memory_order_relaxed); }

bool stop_requested() { return stop_flag.load(std::memory_order_relaxed); }

void note_engine_failure() { engine_failed = true; }

bool has_engine_failed() { return engine_failed; }

}  // namespace bowline::tools
