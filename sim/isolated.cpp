#include "sim/isolated.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/check.hpp"

namespace bowline::sim {

namespace {

constexpr char kReturned = 'R';

[[noreturn]] void be_child(const std::function<std::string()>& work, Duration patience, int out) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::signal(SIGPROF, SIG_DFL);
    const itimerval limit{.it_interval = {},
                          .it_value = {patience.ns() / 1'000'000'000, patience.ns() % 1'000'000'000 / 1000}};
    ::setitimer(ITIMER_PROF, &limit, nullptr);
    // Send assertion output to the same descriptor as the result.
    ::dup2(out, STDERR_FILENO);
    std::signal(SIGABRT, SIG_DFL);
    const std::string text = kReturned + work();
    for (std::size_t done = 0; done < text.size();) {
        const ssize_t written = ::write(out, text.data() + done, text.size() - done);
        if (written <= 0) {
            break;
        }
        done += static_cast<std::size_t>(written);
    }
    ::_exit(0);
}

/// Reads until EOF. Returns false if it is stopped first.
bool read_all(int in, const std::function<bool()>& stop, std::string& text) {
    constexpr int kAskEveryMs = 50;
    for (;;) {
        if (stop && stop()) {
            return false;
        }
        pollfd ready{.fd = in, .events = POLLIN, .revents = 0};
        if (::poll(&ready, 1, kAskEveryMs) <= 0) {
            continue;
        }
        std::array<char, 4096> bytes{};
        const ssize_t got = ::read(in, bytes.data(), bytes.size());
        if (got <= 0) {
            return true;
        }
        text.append(bytes.data(), static_cast<std::size_t>(got));
    }
}

}  // namespace

Isolated run_isolated(const std::function<std::string()>& work, Duration patience, const std::function<bool()>& stop) {
    std::fflush(nullptr);  // otherwise the child would repeat buffered output
    std::array<int, 2> ends{};
    BOWLINE_CHECK(::pipe(ends.data()) == 0);
    const pid_t child = ::fork();
    BOWLINE_CHECK(child >= 0);
    if (child == 0) {
        ::close(ends[0]);
        be_child(work, patience, ends[1]);
    }
    ::close(ends[1]);
    Isolated result;
    const bool ended = read_all(ends[0], stop, result.text);
    ::close(ends[0]);
    if (!ended) {
        ::kill(child, SIGKILL);
    }
    int status = 0;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (!ended) {
        result.end = Isolated::End::stopped;
    } else if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF) {
        result.end = Isolated::End::hung;
    } else if (WIFEXITED(status) && WEXITSTATUS(status) == 0 && !result.text.empty() &&
               result.text.front() == kReturned) {
        result.text.erase(0, 1);
    } else {
        result.end = Isolated::End::broken;
    }
    return result;
}

}  // namespace bowline::sim
