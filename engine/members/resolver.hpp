#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "control/resolution.hpp"

namespace bowline::engine {

/// Looks a host name up, which may take any time. Called on several threads at once.
using Resolve = std::function<control::Resolution(const std::string& host_name)>;

/// A Resolve that asks getaddrinfo().
control::Resolution resolve_by_system(const std::string& host_name);

/// Runs each lookup on a thread of its own, so that one that hangs holds up nobody. Without lookups it has no thread.
///
/// Thread: one at a time.
class Resolver {
public:
    /// Further lookups wait for one of these to end.
    static constexpr std::size_t kThreadsMax = 16;

    /// `wake` announces an answer, from any thread, until the destructor returns. A copy of `resolve` may run longer.
    Resolver(Resolve resolve, std::function<void()> wake);
    /// Does not wait: a lookup cannot be cancelled, so its thread is left to end by itself.
    ~Resolver();
    Resolver(const Resolver&) = delete;
    Resolver& operator=(const Resolver&) = delete;

    /// One answer serves all calls for that name until it is taken.
    void look_up(const std::string& host_name);
    [[nodiscard]] std::vector<control::Resolution> take_answers();

private:
    struct Shared;

    void start_waiting();

    std::shared_ptr<Shared> shared_;
    std::set<std::string> unanswered_;
    std::deque<std::string> waiting_;
    std::map<std::string, std::thread> running_;
};

}  // namespace bowline::engine
