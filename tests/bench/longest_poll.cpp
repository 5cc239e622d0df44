// A publisher of 1,000 topics and its subscriber, for longest_poll_test.py to count each of their polls. The program
// moves the engines' clock, so that timers come as often as they do at full speed.
// Usage: longest-poll FOLDER METRICS_PORT [PUBLISHERS_PORT SUBSCRIBERS_PORT]. Without those two, the device is `host`.
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "tests/bench/rounds.hpp"
#include "tests/test_clock.hpp"

namespace bowline::tests {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kTopics = 1000;

void require(bool is_true, const std::string& complaint) {
    if (!is_true) {
        std::fprintf(stderr, "%s\n", complaint.c_str());
        std::abort();
    }
}
template <typename Value>
Value take(Result<Value> result) {
    require(static_cast<bool>(result), result ? "" : result.error().message);
    return *std::move(result);
}

void scrape(std::uint16_t port) {
    constexpr std::string_view kRequest = "GET /metrics HTTP/1.0\r\n\r\n";
    const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_in server{
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    std::string answer(16, ' ');
    require(connect(client, static_cast<const sockaddr*>(static_cast<const void*>(&server)), sizeof server) == 0 &&
                write(client, kRequest.data(), kRequest.size()) > 0 &&
                recv(client, answer.data(), answer.size(), MSG_WAITALL) > 0 &&
                answer.find("200 OK") != std::string::npos,
            "the scrape has failed");
    close(client);
}

void dump_counts(const std::string& label) { CALLGRIND_DUMP_STATS_AT(label.c_str()); }

class Market {
public:
    explicit Market(std::span<char*> arguments)
        : arguments_(arguments), publisher_(take(Engine::start(config_of("publisher")))) {
        topics_.push_back(take(publisher_.publish("journaled")));
        while (topics_.size() != kTopics) {
            topics_.push_back(take(publisher_.publish("t" + std::to_string(topics_.size()),
                                                      {.history_bytes = 64U << 10U, .keys_max = 0})));
        }
    }

    void run() {
        subscriber_.emplace(take(Engine::start(config_of("subscriber"))));
        take(subscriber_->subscribe(">"));
        {
            const TestClock::Frozen frozen;
            CALLGRIND_START_INSTRUMENTATION;
            run_phases();
            CALLGRIND_STOP_INSTRUMENTATION;
        }
        const auto ignore = [](const Message& /*message*/) {};
        subscriber_->stop(ignore, 0ns);
        publisher_.stop(ignore, 0ns);
    }

private:
    void run_phases() {
        poll_until("a subscriber joins", [this] { return started_ == kTopics; });

        std::atomic<bool> has_scraped = false;
        const std::jthread scraper([&] {
            scrape(static_cast<std::uint16_t>(std::atoi(arguments_[1])));
            has_scraped = true;
        });
        poll_until(
            "a scrape", [&] { return has_scraped.load(); }, 5ms);

        send_and_poll("the first message after idleness", topics_[1], message_);

        const std::vector<std::byte> long_message(1000);
        for (const std::ptrdiff_t files = journal_files(); journal_files() == files;) {
            for (int i = 0; i < 255; ++i) {
                sent_ += topics_[0].send(long_message).accepted() ? 1U : 0U;
            }
            send_and_poll("a journal file rolls over", topics_[0], long_message);
            poll_until(
                "a journal file rolls over", [this] { return topics_[0].status().synced == topics_[0].status().sent; },
                1ms);
        }

        for (Publisher& topic : topics_) {
            sent_ += topic.send(message_).accepted() ? 1U : 0U;
        }
        poll_until("every topic has a message", [this] { return received_ == sent_; });
        // Progress is reported after 100 ms, and a topic counts as idle after 200 ms.
        // After a longer pause than 400 µs, a poll may do more if work was left over.
        for (int step = 0; step < 700; ++step) {
            TestClock::advance(step < 60 ? 20us : 400us);
            poll_both("every topic becomes idle");
        }
    }

    [[nodiscard]] Config config_of(const std::string& name) const {
        const bool is_publisher = name == "publisher";
        const std::string other = is_publisher ? "subscriber" : "publisher";
        const std::string folder = arguments_[0];
        Config config{.name = name, .device = "host:" + folder + "/group", .peers = {{.name = other}}};
        if (arguments_.size() > 2) {
            config.device = "udp";
            config.address = std::string("127.0.0.1:") + arguments_[is_publisher ? 2 : 3];
            config.peers[0].address = std::string("127.0.0.1:") + arguments_[is_publisher ? 3 : 2];
        }
        config.views = Config::Views::static_;
        config.control_socket = "none";
        config.set_suspect_after(50s);
        if (is_publisher) {
            config.metrics = std::string("127.0.0.1:") + arguments_[1];
            config.journal = folder + "/journal";
            config.journal_topics = {"journaled"};
            config.journal_segment_bytes = 1U << 20U;
        }
        return config;
    }

    [[nodiscard]] std::ptrdiff_t journal_files() const {
        using Files = std::filesystem::recursive_directory_iterator;
        return std::distance(Files(std::string(arguments_[0]) + "/journal"), Files());
    }

    void send_and_poll(const char* phase, Publisher topic, std::span<const std::byte> message) {
        sent_ += topic.send(message).accepted() ? 1U : 0U;
        poll_until(phase, [this] { return received_ == sent_; });
    }
    /// Valgrind runs one thread at a time, so the others run during `pause`.
    template <typename Condition>
    void poll_until(const char* phase, Condition is_done, std::chrono::microseconds pause = 50us) {
        do {
            TestClock::advance(20us);
            poll_both(phase);
            std::this_thread::sleep_for(pause);
        } while (!is_done());
    }
    /// A poll's label has the number of messages that it may have sent or has delivered.
    void poll_both(const std::string& phase) {
        count_poll(publisher_);
        const std::size_t before = received_;
        dump_counts(std::to_string(sent_ - received_) + " publisher: " + phase);
        count_poll(*subscriber_);
        dump_counts(std::to_string(received_ - before) + " subscriber: " + phase);
    }
    void count_poll(Engine& engine) {
        const Counted counted;
        engine.poll([this](const Message& /*message*/) { ++received_; },
                    [this](const Event& event) { started_ += event.kind == Event::Kind::topic_started ? 1 : 0; });
    }

    std::span<char*> arguments_;
    Engine publisher_;
    std::optional<Engine> subscriber_;
    std::vector<Publisher> topics_;
    std::vector<std::byte> message_ = make_message();
    std::size_t started_ = 0;
    std::size_t sent_ = 0;
    std::size_t received_ = 0;
};

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    if (argc < 3) {
        return 2;
    }
    bowline::tests::Market({argv + 1, argv + argc}).run();
    return 0;
}
