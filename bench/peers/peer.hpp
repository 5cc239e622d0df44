#pragma once

#include <algorithm>
#include <array>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/limit/clock.hpp"
#include "bench/limit/cold_start.hpp"
#include "bench/limit/flood_sizes.hpp"
#include "bench/limit/message.hpp"
#include "bench/limit/schedule.hpp"
#include "bench/limit/tally.hpp"
#include "bench/peers/options.hpp"
#include "dataplane/histogram.hpp"
#include "tools/traffic/turns.hpp"
#include "tools/traffic/working_set.hpp"

// Logic common to all peer programs. Each supplies a transport:
//
//   explicit Transport(const PeerOptions&)           connects, or listens and accepts; throws PeerError
//   bool send(const std::byte* message, uint32 size) accepts the whole message, or none of it (retry)
//   void progress()                                  flushes buffered messages; called once per turn
//   void receive(on_message)                         calls on_message(const std::byte*, uint32) for each
//   std::string setting() const                      describes the setup, for the report
//   static constexpr bool kSendsWhileReceiving       optional; true: on_message may call send()
//
// For --subscribers, the server has that many receivers, and send() at the client reaches all. receive() is the first.
//
//   void receive_as(uint32 subscriber, on_message)   optional; receive() for each of the others, from 1 on
//   static bool has_subscribers()                    optional; false: receive_as() must not be used after all
namespace bowline::bench {

extern volatile std::sig_atomic_t peer_stopped;

/// Parses the command line. On error, prints a message and returns nullopt.
std::optional<PeerOptions> peer_options(int argc, char** argv, const char* what);

template <typename Transport>
concept ReceivesAsSubscriber = requires(Transport& transport, void (*on_message)(const std::byte*, std::uint32_t)) {
    transport.receive_as(1U, on_message);
};

template <typename Transport>
class PeerRun {
public:
    PeerRun(const PeerOptions& options, Transport& transport)
        : options_(options), transport_(transport), message_(std::max(options.size, kWordBytes)) {}

    int serve() {
        message_.resize(std::max<std::size_t>(message_.size(), options_.datagram_bytes));
        std::uint64_t next = 0;
        std::uint64_t leave_at = ~std::uint64_t{0};
        if (!announce_ready(options_.cold_start)) {
            return 1;
        }
        for (std::uint64_t now = Clock::now(); peer_stopped == 0 && now < leave_at; now = Clock::now()) {
            transport_.receive([&](const std::byte* message, std::uint32_t bytes) {
                std::uint64_t number = 0;
                const MessageKind kind = kind_of(message, bytes);
                if (kind == MessageKind::none || bytes > message_.size() ||
                    !read_message(message, bytes, kind, number)) {
                    return;
                }
                if (kind == MessageKind::flood) {
                    on_flood(0, number, bytes, now);
                } else if (kind == MessageKind::ping) {
                    on_ping(number, bytes);
                } else if (kind == MessageKind::finish) {
                    on_finish(0, number);
                } else if (kind == MessageKind::leave) {
                    write_message(answer_.data(), kWordBytes, MessageKind::left, number);
                    has_answer_ = true;
                    next = number;
                    leave_at = now + clock_.ticks(kLingerSeconds);
                }
            });
            for (std::uint32_t subscriber = 1; subscriber < options_.subscribers; ++subscriber) {
                count_as(subscriber, now);
            }
            send_pongs();
            has_answer_ = has_answer_ && !transport_.send(answer_.data(), kWordBytes);
            transport_.progress();
        }
        std::printf("{\"next\":%" PRIu64 "}\n", next);
        return 0;
    }

    int ping() {
        tools::WorkingSet working_set(options_.working_set);
        if (!meet()) {
            return complain("no answer");
        }
        if (options_.rate > 0) {  // rare pings would otherwise each be the first to touch their buffers
            lead_pings(kFirstPingsSecondsMost, kFirstPings);
        }
        const auto run = [&](tools::Turn turn) {
            lead_pings(turn.lead_seconds, ~std::uint64_t{0});
            time_pings(turn.seconds, working_set);
            return true;
        };
        const auto report = [this] { return report_pings(); };
        return tools::take_turns(pings_for(options_.seconds), run, report, [this] { poll_for(0); }) ? take_leave() : 1;
    }

    int ping_from_cold_start() {
        ColdStart cold(options_.rate, options_.seconds, peer_stopped);
        const auto send = [&](std::uint64_t number) {
            write_message(message_.data(), options_.size, MessageKind::ping, number);
            return transport_.send(message_.data(), options_.size);
        };
        const auto poll = [&](const auto& on_reply) {
            transport_.progress();
            transport_.receive([&](const std::byte* message, std::uint32_t bytes) {
                if (std::uint64_t number = 0; read_message(message, bytes, MessageKind::pong, number)) {
                    on_reply(number);
                }
            });
        };
        if (!cold.run(options_.cold_start, options_.wait_seconds, send, poll)) {
            return 1;
        }
        cold.print(options_.size, ",\"setting\":\"" + transport_.setting() + "\"");
        return take_leave();
    }

    int flood() {
        if (!meet()) {
            return complain("no answer");
        }
        Flooded total;
        const auto run = [&](tools::Turn turn) {
            Flooded uncounted;
            return flood_for(turn.lead_seconds, uncounted) && flood_for(turn.seconds, total);
        };
        const auto report = [&] { return report_flood(std::exchange(total, {})); };
        return tools::take_turns({.seconds = options_.seconds}, run, report, [this] { poll_for(0); }) ? take_leave()
                                                                                                      : 1;
    }

private:
    static constexpr double kLingerSeconds = 0.05;  // in case the reply is lost and `leave` is repeated
    static constexpr double kLostAfterSeconds = 1.0;
    static constexpr double kFinishAgainSeconds = 0.02;  // a flood may leave no room for it in a socket
    static constexpr std::uint64_t kFirstPings = 4096;
    static constexpr double kFirstPingsSecondsMost = 0.1;

    static int complain(const char* what) {
        std::fprintf(stderr, "%s\n", what);
        return 1;
    }

    /// The further subscribers answer nothing.
    void count_as([[maybe_unused]] std::uint32_t subscriber, [[maybe_unused]] std::uint64_t now) {
        if constexpr (ReceivesAsSubscriber<Transport>) {
            transport_.receive_as(subscriber, [&](const std::byte* message, std::uint32_t bytes) {
                if (std::uint64_t number = 0; read_message(message, bytes, MessageKind::flood, number)) {
                    on_flood(subscriber, number, bytes, now);
                } else if (read_message(message, bytes, MessageKind::finish, number)) {
                    on_finish(subscriber, number);
                }
            });
        }
    }

    void on_flood(std::uint32_t subscriber, std::uint64_t number, std::uint32_t bytes, std::uint64_t now) {
        if (sizes_.allows(number, bytes)) {
            tallies_[subscriber].on_message(number, bytes, now);
        }
    }

    void on_finish(std::uint32_t subscriber, std::uint64_t number) {
        if (const std::optional<FloodCount> count = tallies_.on_finish(subscriber, number, clock_)) {
            write_report(answer_.data(), number, *count);
            has_answer_ = true;
        }
    }

    /// Pings that are not yet answered have consecutive numbers. After a loss or a repeat, the earlier ones are
    /// dropped.
    void on_ping(std::uint64_t number, std::uint32_t bytes) {
        next_pong_ = number == pongs_end_ ? next_pong_ : number;
        pongs_end_ = number + 1;
        pong_bytes_ = bytes;
        if constexpr (requires { requires Transport::kSendsWhileReceiving; }) {
            send_pongs();
        }
    }

    void send_pongs() {
        for (; next_pong_ != pongs_end_; ++next_pong_) {
            write_message(message_.data(), pong_bytes_, MessageKind::pong, next_pong_);
            if (!transport_.send(message_.data(), pong_bytes_)) {
                return;
            }
        }
    }

    int take_leave() {
        if (!options_.leave) {
            return 0;
        }
        write_message(message_.data(), kWordBytes, MessageKind::leave, *options_.leave);
        const auto has_left = [](const std::byte* message, std::uint32_t bytes) {
            return kind_of(message, bytes) == MessageKind::left;
        };
        return ask(kWordBytes, options_.wait_seconds, kLingerSeconds / 5, has_left)
                   ? 0
                   : complain("the other end did not answer the request to exit: is it gone?");
    }

    bool meet() {
        write_message(message_.data(), options_.size, MessageKind::ping, 0);
        // The first ping may leave before the server has bound its socket.
        return ask(options_.size, options_.wait_seconds, 0.2, [](const std::byte* message, std::uint32_t bytes) {
            return kind_of(message, bytes) == MessageKind::pong;
        });
    }

    /// Pings back to back, untimed, as `bowline ping` does.
    void lead_pings(double seconds, std::uint64_t count) {
        const std::uint64_t end = Clock::now() + clock_.ticks(seconds);
        for (bool goes_on = seconds > 0; goes_on; goes_on = --count != 0 && Clock::now() < end && peer_stopped == 0) {
            round_trip(++pings_);
        }
    }

    void time_pings(double seconds, tools::WorkingSet& working_set) {
        const std::uint64_t begin = Clock::now();
        const std::uint64_t end = begin + clock_.ticks(seconds);
        Schedule schedule(clock_, options_.rate, begin);
        for (std::uint64_t start = begin; start < end && peer_stopped == 0;) {
            start = schedule.next([&] {
                poll_for(pings_);
                return peer_stopped == 0;
            });
            const bool answered = round_trip(++pings_);
            const std::uint64_t now = Clock::now_after_reading();
            if (answered) {
                rtt_.record(now - start);
            } else {
                ++lost_;
                schedule.restart(now);
            }
            working_set.walk();
        }
    }

    bool report_pings() {
        if (rtt_.count() == 0) {
            complain("no round trip was measured");
            return false;
        }
        const auto ns = [&](double percent) { return clock_.seconds(rtt_.percentile(percent)) * 1e9; };
        std::printf("{\"count\":%" PRIu64 ",\"size\":%u,\"lost\":%" PRIu64
                    ",\"rtt_ns\":{\"p50\":%.0f,\"p90\":%.0f,\"p99\":%.0f,\"p99.9\":%.0f,\"max\":%.0f},"
                    "\"setting\":\"%s\"}\n",
                    rtt_.count(), options_.size, lost_, ns(50), ns(90), ns(99), ns(99.9),
                    clock_.seconds(rtt_.max()) * 1e9, transport_.setting().c_str());
        rtt_ = {};
        lost_ = 0;
        return true;
    }

    /// Adds a flood, as the server has counted it, to `total`. Does nothing if `seconds` is 0.
    bool flood_for(double seconds, Flooded& total) {
        const std::uint64_t end = Clock::now() + clock_.ticks(seconds);
        std::uint64_t sent = 0;
        bool written = false;  // a refused message is retried unchanged
        for (bool goes_on = seconds > 0; goes_on; goes_on = Clock::now() < end && peer_stopped == 0) {
            for (unsigned i = 0; i < options_.burst; ++i) {
                if (!written) {
                    write_message(message_.data(), options_.size, MessageKind::flood, sent + 1);
                }
                written = !transport_.send(message_.data(), sizes_.of(sent + 1));
                if (written) {
                    break;
                }
                ++sent;
            }
            transport_.progress();
            transport_.receive([](const std::byte*, std::uint32_t) {});
        }
        FloodCount seen;
        const auto is_report = [&](const std::byte* message, std::uint32_t bytes) {
            return read_report(message, bytes, sent, seen);
        };
        write_message(message_.data(), kWordBytes, MessageKind::finish, sent);
        if (sent != 0 && !ask(kWordBytes, options_.wait_seconds, kFinishAgainSeconds, is_report)) {
            complain("the other end did not report its counts");
            return false;
        }
        total.offered += sent;
        total.seen.add(seen);
        return true;
    }

    bool report_flood(const Flooded& total) {
        const FloodCount& seen = total.seen;
        if (seen.messages == 0) {
            complain("no message has arrived");
            return false;
        }
        const double seconds = std::max(static_cast<double>(seen.elapsed_ns) * 1e-9, 1e-9);
        std::printf("{\"messages\":%" PRIu64 ",\"size\":%u,\"lost\":%" PRIu64
                    ",\"seconds\":%.3f,\"msgs_per_s\":%.0f,\"payload_bits_per_s\":%.0f,\"setting\":\"%s\"}\n",
                    seen.messages, options_.size, total.offered - std::min(total.offered, seen.messages), seconds,
                    static_cast<double>(seen.messages) / seconds, static_cast<double>(seen.bytes) * 8 / seconds,
                    transport_.setting().c_str());
        return true;
    }

    /// Polls once, and returns whether the reply to ping `number` has come. Out of line, so that waiting for a ping's
    /// time runs the same code as waiting for its reply.
    [[gnu::noinline]] bool poll_for(std::uint64_t number) {
        bool answered = false;
        transport_.progress();
        transport_.receive([&](const std::byte* message, std::uint32_t bytes) {
            std::uint64_t echoed = 0;
            answered |= read_message(message, bytes, MessageKind::pong, echoed) && echoed == number;
        });
        return answered;
    }

    /// All of this is timed, so the clock is first read when the ping has left, and not again after the reply.
    [[gnu::noinline]] bool round_trip(std::uint64_t number) {
        write_message(message_.data(), options_.size, MessageKind::ping, number);
        bool sent = transport_.send(message_.data(), options_.size);
        for (std::uint64_t asked = 0; !poll_for(number);) {
            const std::uint64_t now = Clock::now();
            asked = asked == 0 ? now : asked;
            if (now - asked > lost_after_ || peer_stopped != 0) {
                return false;
            }
            sent = sent || transport_.send(message_.data(), options_.size);
        }
        return true;
    }

    /// Sends `message_` and waits for the reply. Resends after `again_seconds`, since some transports are unreliable.
    template <typename IsAnswer>
    bool ask(std::uint32_t bytes, double patience, double again_seconds, IsAnswer&& is_answer) {
        const std::uint64_t begin = Clock::now();
        const std::uint64_t end = begin + clock_.ticks(patience);
        const std::uint64_t again = clock_.ticks(again_seconds);
        bool answered = false;
        bool sent = false;
        std::uint64_t asked = begin;
        for (std::uint64_t now = begin; !answered && now < end && peer_stopped == 0; now = Clock::now()) {
            if (!sent || now - asked > again) {
                sent = transport_.send(message_.data(), bytes);
                asked = now;
            }
            transport_.progress();
            transport_.receive([&](const std::byte* message, std::uint32_t n) { answered |= is_answer(message, n); });
        }
        return answered;
    }

    const PeerOptions& options_;
    Transport& transport_;
    Clock clock_;
    std::uint64_t lost_after_ = clock_.ticks(kLostAfterSeconds);
    std::vector<std::byte> message_;
    dataplane::Histogram<10> rtt_;
    std::uint64_t pings_ = 0;
    std::uint64_t lost_ = 0;
    std::uint64_t next_pong_ = 0;  ///< the server owes replies from this number up to, but not including, `pongs_end_`
    std::uint64_t pongs_end_ = 0;
    std::uint32_t pong_bytes_ = 0;
    FloodSizes sizes_{options_.size_min, options_.size};
    bool has_answer_ = false;
    std::array<std::byte, kWordBytes> answer_{};  ///< the server's, to anything but a ping
    SubscriberTallies tallies_{options_.subscribers};
};

template <typename Transport>
bool can_have_subscribers() {
    if constexpr (requires { Transport::has_subscribers(); }) {
        return Transport::has_subscribers();
    } else {
        return ReceivesAsSubscriber<Transport>;
    }
}

/// main() for a peer program.
template <typename Transport>
int run_peer(int argc, char** argv, const char* what) {
    try {
        if (argc == 2 && std::string_view(argv[1]) == "options") {
            std::printf("{\"options\":[\"--size-min\"%s]}\n",
                        can_have_subscribers<Transport>() ? ",\"--subscribers\"" : "");
            return 0;
        }
        const std::optional<PeerOptions> options = peer_options(argc, argv, what);
        if (!options) {
            return 2;
        }
        if (options->subscribers > 1 && !can_have_subscribers<Transport>()) {
            std::fprintf(stderr, "--subscribers must be 1, because %s has only one receiver\n", what);
            return 2;
        }
        Transport transport(*options);
        PeerRun<Transport> run(*options, transport);
        switch (options->role) {
            case PeerOptions::Role::serve:
                return run.serve();
            case PeerOptions::Role::ping:
                return options->cold_start.empty() ? run.ping() : run.ping_from_cold_start();
            case PeerOptions::Role::flood:
                return run.flood();
        }
    } catch (const std::exception& error) {
        std::fprintf(stderr, "%s\n", error.what());
    }
    return 1;
}

}  // namespace bowline::bench
