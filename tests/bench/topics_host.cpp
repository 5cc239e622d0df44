// Topics between engines on `host`, used through the public API, for topic_instructions_test.py to count.
// Usage: topics-host FOLDER
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/rounds.hpp"
#include "tests/bench/slow_clock.hpp"

namespace bowline::tests {
namespace {

constexpr std::size_t kTrips = 512;
constexpr std::size_t kPerTurn = 64;
constexpr std::size_t kFlood = 64 * kPerTurn;
/// As in `bowline flood`. A poll looks at each neighbour, whether that subscribes or not.
constexpr std::size_t kPerPublishersTurn = 256;
constexpr auto kIgnore = [](const Message& /*message*/) {};

template <typename Value>
Value take(Result<Value> result) {
    if (!result) {
        std::fprintf(stderr, "%s\n", result.error().message.c_str());
        std::abort();
    }
    return *std::move(result);
}

/// Nobody is suspected however long a process waits for its CPU, and subscribers do not meet each other.
Config config_of(const std::string& name, const std::string& folder, const std::vector<std::string>& peers) {
    Config config;
    config.name = name;
    config.device = "host:" + folder;
    config.views = Config::Views::static_;
    config.set_heartbeat(std::chrono::seconds(10));
    config.set_suspect_after(std::chrono::seconds(50));
    for (const std::string& peer : peers) {
        config.peers.push_back({.name = peer});
    }
    return config;
}

/// Two engines in this thread, both of which count.
class Conversation {
public:
    explicit Conversation(const std::string& folder)
        : a_(take(start_slowed(config_of("a", folder, {"b"})))),
          b_(take(start_slowed(config_of("b", folder, {"a"})))),
          questions_(take(a_.publish("a.questions"))),
          answers_(take(b_.publish("b.answers"))) {
        take(a_.subscribe("b.*"));
        take(b_.subscribe("a.*"));
        await_starts(2);
    }
    Conversation(const Conversation&) = delete;
    Conversation& operator=(const Conversation&) = delete;
    ~Conversation() {
        a_.stop(kIgnore, {});
        b_.stop(kIgnore, {});
    }

    /// The same polls as instructions_host.cpp has for unicast.
    bool round_trips() {
        std::size_t answers = 0;
        const auto on_answer = [&](const Message& /*answer*/) { ++answers; };
        const Counted counted;
        for (std::size_t i = 0; i < kTrips; ++i) {
            questions_.send(message_);
            a_.poll(on_answer);
            b_.poll([this](const Message& question) { answers_.send(question.bytes()); });
            a_.poll(on_answer);
        }
        return answers == kTrips;
    }

    bool flood() {
        std::size_t received = 0;
        const auto on_message = [](const Message& message) { asm volatile("" : : "r"(message.bytes().front())); };
        const Counted counted;
        for (std::size_t sent = 0; sent < kFlood; sent += kPerTurn) {
            for (std::size_t i = 0; i < kPerTurn; ++i) {
                questions_.send(message_);
            }
            a_.poll(on_message);
            received += b_.poll(on_message);
        }
        return received + kPerTurn >= kFlood;  // the end of a segment may put some off
    }

    void add_idle_topics(std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) {
            take(a_.publish("a." + std::to_string(i), {.history_bytes = 64U << 10U, .keys_max = 0}));
        }
        await_starts(count);
    }

private:
    void await_starts(std::size_t count) {
        const auto on_event = [&](const Event& event) { count -= event.kind == Event::Kind::topic_started ? 1 : 0; };
        while (a_.poll(kIgnore, on_event) + b_.poll(kIgnore, on_event) != 0 || count != 0) {
            usleep(200);  // Valgrind runs one thread at a time, and might never leave one that spins
        }
    }

    Engine a_;
    Engine b_;
    Publisher questions_;
    Publisher answers_;
    std::vector<std::byte> message_ = make_message();
};

std::vector<std::string> subscriber_names(std::size_t count) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) {
        names.push_back("s" + std::to_string(i));
    }
    return names;
}

/// In a process that Valgrind does not follow. The subscribers join, say so on standard output, and keep still until
/// they hear how many messages there are. Each must then find all of them.
int be_subscribers(const std::string& folder, std::size_t count) {
    if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    std::vector<Engine> engines;
    for (const std::string& name : subscriber_names(count)) {
        take(engines.emplace_back(take(Engine::start(config_of(name, folder, {"p"})))).subscribe("p"));
    }
    std::size_t started = 0;
    std::size_t received = 0;
    const auto poll_until = [&](const std::size_t& figure, std::size_t wanted) {
        while (figure != wanted) {
            usleep(200);
            for (Engine& engine : engines) {
                engine.poll([&](const Message& /*message*/) { ++received; },
                            [&](const Event& event) { started += event.kind == Event::Kind::topic_started ? 1 : 0; });
            }
        }
    };
    poll_until(started, count);
    std::size_t sent = 0;
    if (write(STDOUT_FILENO, "", 1) != 1 || read(STDOUT_FILENO, &sent, sizeof sent) != sizeof sent) {
        return 1;
    }
    poll_until(received, count * sent);
    for (Engine& engine : engines) {
        engine.stop(kIgnore, {});
    }
    return 0;
}

bool count_publisher(const char* program, const std::string& folder, std::size_t subscribers) {
    std::array<int, 2> ends{};
    const std::string count = std::to_string(subscribers);
    const pid_t child = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0 ? fork() : -1;
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        _exit(execl(program, program, folder.c_str(), count.c_str(), nullptr));
    }
    close(ends[1]);
    Engine engine = take(start_slowed(config_of("p", folder, subscriber_names(subscribers))));
    Publisher topic = take(engine.publish("p"));
    for (char ready = 0; recv(ends[0], &ready, 1, MSG_DONTWAIT) < 0; usleep(200)) {
        engine.poll(kIgnore);
    }
    const std::vector<std::byte> message = make_message();
    const bool is_sound = count_rounds("publisher, " + count + " local", kFlood, [&] {
        const Counted counted;
        for (std::size_t sent = 0; sent < kFlood; sent += kPerPublishersTurn) {
            for (std::size_t i = 0; i < kPerPublishersTurn; ++i) {
                topic.send(message);
            }
            engine.poll(kIgnore);
        }
        return true;
    });
    const std::size_t sent = topic.status().sent;
    int status = 1;
    if (send(ends[0], &sent, sizeof sent, MSG_NOSIGNAL) == sizeof sent) {
        for (; waitpid(child, &status, WNOHANG) == 0; usleep(200)) {
            engine.poll(kIgnore);
        }
    }
    close(ends[0]);
    engine.stop(kIgnore, {});
    return is_sound && sent >= kFlood && status == 0;
}

/// The journal catches up before each poll, so that every one has its news to take and its thread to wake. The node
/// without a journal waits as long, since the clock decides what a poll does.
bool count_journal(const std::string& folder) {
    Config config = config_of("j", folder + "/with", {});
    config.journal = folder + "/files";
    std::array engines = {take(start_slowed(config_of("p", folder + "/without", {}))), take(start_slowed(config))};
    std::array topics = {take(engines[0].publish("p")), take(engines[1].publish("p"))};
    const std::vector<std::byte> message = make_message();
    const auto turn = [&](std::size_t which) {
        Publisher topic = topics.at(which);
        for (std::size_t i = 0; i < kPerPublishersTurn; ++i) {
            topic.send(message);
        }
        engines.at(which).poll(kIgnore);
    };
    const auto round = [&](std::size_t which) {
        const std::uint64_t before = topics.at(which).status().sent;
        for (std::size_t sent = 0; sent < kFlood; sent += kPerPublishersTurn) {
            turn(1 - which);
            {
                const Counted counted;
                turn(which);
            }
            while (topics[1].status().synced < topics[1].status().sent && topics[1].journal_error().empty()) {
                usleep(200);
            }
        }
        return topics.at(which).status().sent == before + kFlood && topics[1].journal_error().empty();
    };
    return count_rounds("publisher, no journal", kFlood, [&] { return round(0); }) &&
           count_rounds("publisher, journal", kFlood, [&] { return round(1); });
}

bool count_conversation(const std::string& folder) {
    Conversation talk(folder);
    const auto round_trips = [&] { return talk.round_trips(); };
    const bool is_sound = count_rounds("host round trip", kTrips, round_trips);
    talk.add_idle_topics(128);
    return is_sound && count_rounds("host round trip, idle topics", kTrips, round_trips) &&
           count_rounds("host flood", kFlood, [&] { return talk.flood(); });
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    if (argc < 2) {
        return 2;
    }
    const std::string folder = argv[1];
    if (argc == 3) {
        return tests::be_subscribers(folder, std::strtoul(argv[2], nullptr, 10));
    }
    const bool is_sound = tests::count_conversation(folder + "/two") &&
                          tests::count_publisher(argv[0], folder + "/one", 1) &&
                          tests::count_publisher(argv[0], folder + "/many", 64) && tests::count_journal(folder);
    return is_sound ? 0 : 1;
}
