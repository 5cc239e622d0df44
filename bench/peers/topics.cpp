// Bowline's topics, measured as `bowline ping` and `bowline flood` measure a stream to one peer. --provider is the
// device. In each turn the client takes every way, so that drift affects them alike.
#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bench/limit/clock.hpp"
#include "bench/peers/options.hpp"
#include "bench/peers/peer.hpp"
#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "dataplane/histogram.hpp"
#include "protocol/wire/bytes.hpp"
#include "tools/traffic/flood_frames.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::bench {
namespace {

enum class Way : std::uint8_t {
    topic,
    unicast,      ///< between the same two nodes
    one_stopped,  ///< a topic with a second subscriber, which does not poll
};
constexpr std::array kWayNames = {"topic", "unicast", "one_stopped"};

/// A message is this word and a pattern. The answer to `finish` has the number of sound messages in the flood.
struct Word {
    enum class Kind : std::uint8_t { flood, ping, finish };

    static std::uint64_t of(Kind kind, Way way, std::uint64_t number) {
        return number << 8U | static_cast<std::uint64_t>(way) << 4U | static_cast<std::uint64_t>(kind);
    }
    static Kind kind(std::uint64_t word) { return static_cast<Kind>(word & 15U); }
    static Way way(std::uint64_t word) { return static_cast<Way>(word >> 4U & 15U); }
    static std::uint64_t number(std::uint64_t word) { return word >> 8U; }
};

template <typename Value>
Value take(Result<Value> result) {
    if (!result) {
        throw PeerError(result.error().message);
    }
    return *std::move(result);
}

bool is_on_host(const PeerOptions& options) { return options.provider.starts_with("host"); }

/// The client is "a" and the server "b". Only `host` has room for a third.
Engine start(const PeerOptions& options, const std::string& name) {
    Config config;
    config.name = name;
    config.device = options.provider;
    if (!is_on_host(options)) {
        config.address = name == "a" ? "10.77.0.1/16" : "10.77.0.2/16";
        config.peers = {name == "a" ? PeerConfig{"b", "10.77.0.2"} : PeerConfig{"a", "10.77.0.1"}};
    }
    return take(Engine::start(config));
}

/// What both ends have.
class End {
public:
    End(const PeerOptions& options, const std::string& name, const std::string& other)
        : engine(start(options, name)), peer_(take(engine.peer(other))), message_(options.size) {
        for (std::size_t i = sizeof(std::uint64_t); i < message_.size(); ++i) {
            message_[i] = static_cast<std::byte>(i * 131 + 7);
        }
        pattern_sum_ = tools::fold(message_.data(), message_.size());
        // Without the hold a flood would outrun its reader, and the rate would be one of messages that nobody had.
        topic_ = take(engine.publish(name + ".one", {.hold_for = {other}}));
        one_stopped_ = take(engine.publish(name + ".two", {.hold_for = {other}}));
        take(engine.subscribe(other + ".*", {.from = From::first}));
    }

    bool send(Way way, std::span<const std::byte> bytes) {
        return (way == Way::unicast ? peer_.send(bytes) : (way == Way::topic ? topic_ : one_stopped_).send(bytes))
            .accepted();
    }
    bool send(Way way, std::uint64_t word) {
        protocol::wire::store_le64(message_.data(), word);
        return send(way, message_);
    }
    /// Reads every byte. Nothing if one is wrong.
    [[nodiscard]] std::optional<std::uint64_t> word_of(std::span<const std::byte> bytes) const {
        if (bytes.size() != message_.size()) [[unlikely]] {
            return std::nullopt;
        }
        const std::uint64_t word = protocol::wire::load_le64(bytes.data());
        return tools::fold(bytes.data(), bytes.size()) == word + pattern_sum_ ? std::optional(word) : std::nullopt;
    }
    [[nodiscard]] bool is_read_by(std::size_t of_two) const {
        return topic_.subscribers().size() == 1 && one_stopped_.subscribers().size() == of_two;
    }

    Engine engine;

private:
    Peer peer_;
    Publisher topic_;
    Publisher one_stopped_;
    std::vector<std::byte> message_;
    std::uint64_t pattern_sum_ = 0;
};

void serve(const PeerOptions& options) {
    End end(options, "b", "a");
    std::optional<Engine> third;
    if (is_on_host(options)) {
        take(third.emplace(start(options, "c")).subscribe("a.two"));
    }
    std::uint64_t flooded = 0;
    std::optional<std::uint64_t> unsent;
    const auto on_message = [&](const Message& message) {
        const std::uint64_t word = end.word_of(message.bytes()).value_or(0);
        if (Word::kind(word) == Word::Kind::flood) [[likely]] {
            flooded += Word::number(word) == flooded + 1 ? 1U : 0U;
        } else if (Word::kind(word) == Word::Kind::finish) {
            unsent = Word::of(Word::Kind::finish, Word::way(word), std::exchange(flooded, 0));
        } else if (!end.send(Word::way(word), message.bytes())) {
            unsent = word;
        }
    };
    for (bool third_reads = third.has_value(); peer_stopped == 0;) {
        end.engine.poll(on_message);
        if (unsent && end.send(Word::way(*unsent), *unsent)) [[unlikely]] {
            unsent.reset();
        }
        if (third_reads) [[unlikely]] {
            third->poll([&](const Message& /*first*/) { third_reads = false; });
        }
    }
    end.engine.stop(on_message, {});
    if (third) {
        third->stop([](const Message& /*message*/) {}, {});
    }
}

class Client {
public:
    explicit Client(const PeerOptions& options)
        : options_(options),
          floods_(options.role == PeerOptions::Role::flood),
          end_(options, "a", "b"),
          results_(floods_ && is_on_host(options) ? 3 : 2) {}

    void run() {
        const std::uint64_t latest = Clock::now() + clock_.ticks(kPatienceSeconds);
        while (!end_.is_read_by(is_on_host(options_) ? 2 : 1)) {
            poll(latest);
        }
        ask(Word::of(Word::Kind::ping, Way::one_stopped, 0));  // the last that the third node reads
        const auto run = [this](tools::Turn turn) {
            for (std::size_t way = 0; way < results_.size(); ++way) {
                measure(static_cast<Way>(way), turn.lead_seconds, uncounted_);
                measure(static_cast<Way>(way), turn.seconds, results_[way]);
            }
            return true;
        };
        const auto report = [this] {
            print();
            results_ = std::vector<Figures>(results_.size());
            return true;
        };
        tools::take_turns({.seconds = options_.seconds}, run, report, [this] { poll_once(); });
        end_.engine.stop([](const Message& /*message*/) {}, {});
    }

private:
    struct Figures {
        dataplane::Histogram<10> rtt;
        std::uint64_t messages = 0;
        std::uint64_t ticks = 0;
    };
    static constexpr double kPatienceSeconds = 30;
    static constexpr unsigned kSendsPerTurn = 256;

    void poll_once() {
        end_.engine.poll([this](const Message& message) { answer_ = end_.word_of(message.bytes()).value_or(0); });
    }
    void poll(std::uint64_t latest) {
        poll_once();
        if (peer_stopped != 0 || Clock::now() > latest) {
            throw PeerError("the other end does not answer: does `serve` run there, with the same --provider?");
        }
    }

    /// Sends the word on its way, and returns that of the answer.
    std::uint64_t ask(std::uint64_t word) {
        answer_.reset();
        bool is_sent = end_.send(Word::way(word), word);
        for (std::uint64_t spins = 1, latest = 0; !answer_; ++spins) {
            if (spins % 256 != 0) [[likely]] {
                poll_once();
            } else {
                latest = latest != 0 ? latest : Clock::now() + clock_.ticks(kPatienceSeconds);
                poll(latest);
            }
            is_sent = is_sent || end_.send(Word::way(word), word);
        }
        return *answer_;
    }

    void measure(Way way, double seconds, Figures& figures) {
        if (seconds > 0) {
            floods_ ? flood(way, clock_.ticks(seconds), figures) : ping(way, clock_.ticks(seconds), figures);
        }
    }

    void ping(Way way, std::uint64_t ticks, Figures& figures) {
        const std::uint64_t end = Clock::now() + ticks;
        for (std::uint64_t now = 0; now < end;) {
            const std::uint64_t word = Word::of(Word::Kind::ping, way, ++figures.messages);
            const std::uint64_t start = Clock::now();
            if (ask(word) != word) {
                throw PeerError("the answer to a ping is not what was sent");
            }
            now = Clock::now_after_reading();
            figures.rtt.record(now - start);
        }
    }

    /// The time runs until the other end has read the last message.
    void flood(Way way, std::uint64_t ticks, Figures& figures) {
        const std::uint64_t start = Clock::now();
        std::uint64_t sent = 0;
        do {
            for (unsigned i = 0; i < kSendsPerTurn && end_.send(way, Word::of(Word::Kind::flood, way, sent + 1)); ++i) {
                ++sent;
            }
            poll_once();
        } while (Clock::now() - start < ticks);
        if (const std::uint64_t seen = Word::number(ask(Word::of(Word::Kind::finish, way, 0))); seen != sent) {
            throw PeerError("of " + std::to_string(sent) + " messages the other end saw " + std::to_string(seen) +
                            " whole and in order");
        }
        figures.messages += sent;
        figures.ticks += Clock::now() - start;
    }

    void print() const {
        std::printf("{\"size\":%u", options_.size);
        for (std::size_t way = 0; way < results_.size(); ++way) {
            const Figures& figures = results_[way];
            std::printf(",\"%s\":{\"messages\":%" PRIu64, kWayNames.at(way), figures.messages);
            const auto ns = [&](double percent) { return clock_.seconds(figures.rtt.percentile(percent)) * 1e9; };
            if (floods_) {
                std::printf(",\"msgs_per_s\":%.0f}",
                            static_cast<double>(figures.messages) / clock_.seconds(figures.ticks));
            } else {
                std::printf(",\"rtt_ns\":{\"p50\":%.0f,\"p99\":%.0f}}", ns(50), ns(99));
            }
        }
        std::printf("}\n");
    }

    const PeerOptions& options_;
    const bool floods_;
    Clock clock_;
    End end_;
    std::vector<Figures> results_;
    Figures uncounted_;
    std::optional<std::uint64_t> answer_;
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    namespace bench = bowline::bench;
    const std::optional<bench::PeerOptions> options = bench::peer_options(argc, argv, "Bowline's topics");
    if (!options) {
        return 2;
    }
    try {
        options->role == bench::PeerOptions::Role::serve ? bench::serve(*options) : bench::Client(*options).run();
    } catch (const std::exception& error) {
        std::fprintf(stderr, "%s\n", error.what());
        return 1;
    }
    return 0;
}
