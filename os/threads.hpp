#pragma once

#include <functional>
#include <span>
#include <thread>
#include <utility>
#include <vector>

/// How the engine's threads are started: they leave signals to the application, and a refusal names its limit.
namespace bowline::os {

/// Starts a thread that blocks every signal but those of its own faults, and lives in an EngineScope.
///
/// Like std::thread it throws, here a std::runtime_error for the user. Engine::start makes an Error of it.
[[nodiscard]] std::thread start_thread(std::function<void()> body);

/// Throws likewise unless `count` more threads can run at once. For libraries that do not survive a refusal.
void require_threads(unsigned count);

/// Calls `create`, which starts a thread and returns an errno value, so that the thread blocks those signals from its
/// first instruction on.
int create_without_signals(const std::function<int()>& create);

/// Runs `body` under another process id, with this process's memory and descriptors, while the calling thread waits.
/// Neither a signal handler nor wait() sees that process. False if it cannot be made. Throws what `body` throws.
[[nodiscard]] bool run_under_another_pid(const std::function<void()>& body);

/// While it lives, the threads that the calling thread starts for the engine run on `cpus`, as do the threads that
/// those start. Empty: they run where the calling thread may.
class ThreadCpusScope {
public:
    /// `cpus` outlive this.
    explicit ThreadCpusScope(std::span<const int> cpus) : before_(std::exchange(current(), cpus)) {}
    ~ThreadCpusScope() { current() = before_; }
    ThreadCpusScope(const ThreadCpusScope&) = delete;
    ThreadCpusScope& operator=(const ThreadCpusScope&) = delete;

    [[nodiscard]] static std::vector<int> cpus() { return {current().begin(), current().end()}; }

private:
    static std::span<const int>& current();

    std::span<const int> before_;
};

/// Marks the calling thread as working for the engine: see dataplane/dpdk/eal/library_calls.hpp.
class EngineScope {
public:
    EngineScope() : was_inside_(std::exchange(inside(), true)) {}
    ~EngineScope() { inside() = was_inside_; }
    EngineScope(const EngineScope&) = delete;
    EngineScope& operator=(const EngineScope&) = delete;

    [[nodiscard]] static bool is_inside() { return inside(); }

private:
    static bool& inside();

    bool was_inside_;
};

}  // namespace bowline::os
