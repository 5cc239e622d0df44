// One end of a conversation, which counts what stalls its application's thread. steady_test.py runs two of them.
// Usage: steady-node FLAG_FILE KEY=VALUE...
//
// The node "a" sends, and the node "b" sends each message back the same way: by unicast, on a topic, or on a topic with
// a journal. For each line "COUNT RATE IN_FLIGHT" on standard input, "a" sends at least COUNT messages, and more while
// the first byte of FLAG_FILE is not 0. RATE is in messages a second, or 0 for no limit. At most IN_FLIGHT messages are
// without a reply. Both then print what they have counted, and poll now and then until they read an empty line, which
// they echo.
// The node "c" only reads the topics of "a" from their first messages, and then leaves.
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include "bowline/bowline.hpp"
#include "processor/processor.hpp"
#include "tests/engine/steady/stall_counter.hpp"

namespace bowline::tests {
namespace {

template <typename Value>
void require(const Result<Value>& result) {
    if (!result) {
        std::fprintf(stderr, "%s\n", result.error().message.c_str());
        std::exit(1);
    }
}
template <typename Value>
Value take(Result<Value> result) {
    require(result);
    return *std::move(result);
}

enum Way : std::uint8_t { unicast, topic, journaled, ways };

struct Header {
    std::uint64_t number = 0;  ///< on its way
    Way way = unicast;
    bool is_last = false;
};

/// The steady clock may be a system call.
double ticks_per_second() {
    const auto begin = std::chrono::steady_clock::now();
    const std::uint64_t first = processor::read_counter();
    while (std::chrono::steady_clock::now() - begin < std::chrono::milliseconds(5)) {
    }
    return static_cast<double>(processor::read_counter() - first) /
           std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

class Node {
public:
    Node(const Config& config, const volatile char& goes_on)
        : is_sender_(config.name == "a"),
          prefaults_(config.prefault == Config::Prefault::on),
          counts_system_calls_(config.device != "udp"),
          goes_on_(goes_on),
          engine_(take(Engine::start(config))),
          peer_(take(engine_.peer(is_sender_ ? "b" : "a"))),
          topic_(take(engine_.publish(config.name + ".plain"))),
          journaled_(take(engine_.publish(config.name + ".journaled"))) {
        take(engine_.subscribe(is_sender_ ? "b.*" : "a.*"));
        while (started_ != 2 || joined_ != 2) {
            poll();
            usleep(200);
        }
    }

    void converse(std::uint64_t count, double rate, std::uint64_t in_flight) {
        const std::uint64_t ticks_per_message = rate > 0 ? static_cast<std::uint64_t>(ticks_per_second_ / rate) : 0;
        const std::uint64_t sent_before = sent_;
        lasts_ = 0;
        std::size_t lasts_sent = 0;
        StallCounter::begin(prefaults_);
        for (std::uint64_t due = processor::read_counter(); lasts_ != ways;) {
            if (counts_system_calls_) {
                StallCounter::count_system_calls();
            }
            while (is_sender_ && lasts_sent != ways && sent_ - received_ < in_flight &&
                   processor::read_counter() >= due) {
                const bool is_last = lasts_sent != 0 || (sent_ - sent_before >= count && goes_on_ == 0);
                if (!send_next(is_last)) {
                    break;
                }
                lasts_sent += is_last ? 1 : 0;
                due += ticks_per_message;
            }
            poll();
        }
        const Stalls stalls = StallCounter::end();
        std::printf(
            R"({"page_faults":%ld,"allocations":%ld,"locks":%ld,"system_calls":%ld,"received":%lu,"joined":%zu})"
            "\n",
            stalls.page_faults, stalls.allocations, stalls.locks, stalls.system_calls, received_, joined_);
    }

    /// The other node may still need this one's last packets.
    void poll_until_input() {
        for (pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0}; ::poll(&input, 1, 2) != 1;) {
            poll();
        }
    }

private:
    void poll() {
        engine_.poll([this](const Message& message) { on_message(message.bytes()); },
                     [this](const Event& event) {
                         started_ += event.kind == Event::Kind::topic_started ? 1 : 0;
                         joined_ += event.kind == Event::Kind::subscriber_joined ? 1 : 0;
                     });
    }
    void on_message(std::span<const std::byte> bytes) {
        Header header;
        std::memcpy(&header, bytes.data(), sizeof header);
        if (header.number != next_received_.at(header.way)++ || (!is_sender_ && !send(header, bytes))) {
            std::fprintf(stderr, "message %lu of way %d is out of order, or its reply was refused\n", header.number,
                         header.way);
            std::exit(1);
        }
        ++received_;
        lasts_ += header.is_last ? 1 : 0;
    }
    /// With `prefault`, some messages are longer than a packet.
    bool send_next(bool is_last) {
        const Header header{.number = sent_ / ways, .way = static_cast<Way>(sent_ % ways), .is_last = is_last};
        std::memcpy(message_.data(), &header, sizeof header);
        const bool is_long = prefaults_ && header.number % 1000 == 999;
        const bool is_sent = send(header, std::span(message_).first(is_long ? message_.size() : 256));
        sent_ += is_sent ? 1 : 0;
        return is_sent;
    }
    /// Some messages of a topic have a key.
    bool send(const Header& header, std::span<const std::byte> bytes) {
        if (header.way == topic && header.number % 10 == 0) {
            return topic_.send_keyed(header.number % 30'000, bytes).accepted();
        }
        return (header.way == unicast ? peer_.send(bytes) : (header.way == topic ? topic_ : journaled_).send(bytes))
            .accepted();
    }

    const bool is_sender_;
    const bool prefaults_;
    const bool counts_system_calls_;
    const volatile char& goes_on_;
    const double ticks_per_second_ = ticks_per_second();
    Engine engine_;
    Peer peer_;
    Publisher topic_;
    Publisher journaled_;
    std::vector<std::byte> message_ = std::vector<std::byte>(100'000);
    std::array<std::uint64_t, ways> next_received_{};
    std::uint64_t sent_ = 0;
    std::uint64_t received_ = 0;
    std::size_t lasts_ = 0;
    std::size_t started_ = 0;
    std::size_t joined_ = 0;
};

/// It never waits, because waking a local peer is a system call.
void join_and_leave(const Config& config) {
    Engine engine = take(Engine::start(config));
    take(engine.subscribe("a.*", {.from = From::first}));
    std::array<std::size_t, ways> received{};
    while (received[topic] < 100 || received[journaled] < 100) {
        engine.poll([&](const Message& message) {
            Header header;
            std::memcpy(&header, message.bytes().data(), sizeof header);
            ++received.at(header.way);
        });
    }
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    constexpr int kSkipped = 77;
    if (argc < 2 || !tests::StallCounter::prepare()) {
        return kSkipped;
    }
    bowline::Config config;
    for (const std::string_view setting : std::span(argv + 2, argv + argc)) {
        const std::size_t equals = setting.find('=');
        tests::require(config.set(setting.substr(0, equals), setting.substr(equals + 1)));
    }
    if (config.name == "c") {
        tests::join_and_leave(config);
        return 0;
    }
    const void* const flag = mmap(nullptr, 1, PROT_READ, MAP_SHARED | MAP_POPULATE, open(argv[1], O_RDONLY), 0);
    tests::Node node(config, *static_cast<const volatile char*>(flag));
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    const bool is_locked = tests::StallCounter::lock_code() && mlock(flag, 1) == 0;
    std::printf("{\"are_files_locked\":%s}\n", is_locked ? "true" : "false");
    std::array<char, 64> line{};
    const auto read_line = [&] { return std::fgets(line.data(), line.size(), stdin) != nullptr; };
    for (node.poll_until_input(); read_line() && std::printf("\n") > 0 && read_line(); node.poll_until_input()) {
        char* rest = nullptr;
        const std::uint64_t count = std::strtoull(line.data(), &rest, 10);
        const double rate = std::strtod(rest, &rest);
        node.converse(count, rate, std::strtoull(rest, nullptr, 10));
    }
    return 0;
}
