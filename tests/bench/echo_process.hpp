#pragma once

// The other end for a program that runs one engine under callgrind: that program again, outside callgrind, which
// answers each message. Include it in one source.
#include <array>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/still_clock.hpp"

namespace bowline::tests {

/// The counted end is "a", and the echo "b".
inline Config config_of_end(const std::string& device, bool is_echo) {
    Config config;
    config.name = is_echo ? "b" : "a";
    config.device = device;
    config.address = is_echo ? "10.0.0.2/24" : "10.0.0.1/24";
    config.peers = {is_echo ? PeerConfig{"a", "10.0.0.1"} : PeerConfig{"b", "10.0.0.2"}};
    config.hugepages = Config::Hugepages::off;
    config.control_socket = "none";
    config.log_level = "error";
    return config;
}

inline Result<Engine> start_end(const std::string& device, bool is_echo) {
    return Engine::start(config_of_end(device, is_echo));
}

class EchoProcess {
public:
    /// Runs `program DEVICE echo`, whose main() has to call serve().
    EchoProcess(const char* program, const std::string& device) : EchoProcess({program, device, "echo"}) {}
    /// Runs any command. To take orders, it has to call obey().
    explicit EchoProcess(std::vector<std::string> command) {
        std::vector<char*> words;
        for (std::string& word : command) {
            words.push_back(word.data());
        }
        words.push_back(nullptr);
        std::array<int, 2> ends{};
        if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0 || (process_ = fork()) < 0) {
            std::_Exit(2);
        }
        if (process_ == 0) {
            dup2(ends[1], STDOUT_FILENO);
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            execv(words[0], words.data());
            _exit(127);
        }
        close(ends[1]);
        socket_ = ends[0];
    }
    ~EchoProcess() {
        kill(process_, SIGKILL);
        waitpid(process_, nullptr, 0);
    }
    EchoProcess(const EchoProcess&) = delete;
    EchoProcess& operator=(const EchoProcess&) = delete;

    /// From the next poll on, it also answers the topic "questions" on the topic "answers".
    void add_topics() { has_topics_ = true; }
    /// Has it poll once. Returns how many answers it has sent so far.
    [[nodiscard]] std::size_t poll() const { return order(has_topics_ ? 1U : 0U); }
    /// Tells it the time, and returns its result for `task`.
    [[nodiscard]] std::size_t order(std::uint64_t task) const {
        const Order order{now_ns, task};
        std::size_t answers = 0;
        if (send(socket_, &order, sizeof order, MSG_NOSIGNAL) != sizeof order ||
            read(socket_, &answers, sizeof answers) != sizeof answers) {
            std::_Exit(1);
        }
        return answers;
    }

    /// Answers each order with `work(task)`. Standard output is the socket.
    template <typename Work>
    static void obey(const Work& work) {
        for (Order order{}; read(STDOUT_FILENO, &order, sizeof order) == sizeof order;) {
            now_ns = order.time_ns;
            const std::size_t result = work(order.task);
            if (write(STDOUT_FILENO, &result, sizeof result) != sizeof result) {
                break;
            }
        }
    }

    static int serve(const std::string& device) {
        Result<Engine> engine = start_end(device, true);
        if (!engine) {
            return 1;
        }
        Publisher topic;
        std::size_t answers = 0;
        const auto answer = [&](const Message& question) {
            if (!(question.topic().empty() ? question.peer().send_now(question.bytes())
                                           : topic.send(question.bytes()))) {
                std::_Exit(1);
            }
            ++answers;
        };
        obey([&](std::uint64_t has_topics) {
            if (has_topics != 0 && !topic && engine->subscribe("questions", {.from = From::first})) {
                topic = *engine->publish("answers");
            }
            engine->poll(answer);
            return answers;
        });
        return 1;
    }

private:
    struct Order {
        std::uint64_t time_ns;
        std::uint64_t task;
    };

    pid_t process_ = 0;
    int socket_ = -1;
    bool has_topics_ = false;
};

}  // namespace bowline::tests
