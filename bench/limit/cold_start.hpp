#pragma once

#include <algorithm>
#include <cinttypes>
#include <cmath>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include <unistd.h>

#include "bench/limit/clock.hpp"

namespace bowline::bench {

/// The server's part of a cold start: it creates `file`, so that the client needs no message to find out that it is
/// ready. Does nothing if `file` is empty. On failure, prints an error and returns false.
inline bool announce_ready(const std::string& file) {
    if (file.empty()) {
        return true;
    }
    std::FILE* const made = std::fopen(file.c_str(), "we");
    if (made == nullptr || std::fclose(made) != 0) {
        std::fprintf(stderr, "--cold-start: cannot create the file; its directory must exist and be writable\n");
        return false;
    }
    return true;
}

/// Times round trips at a fixed rate, from the first message that two processes exchange. Each message is sent when it
/// is due, whether or not the earlier ones have been answered, and is timed from then. No sample is discarded.
class ColdStart {
public:
    static constexpr double kMessagesMost = 50e6;

    /// Whether this many messages can be timed. If not, prints an error.
    static bool is_possible(double rate, double seconds) {
        const bool possible = rate > 0 && seconds > 0 && rate * seconds <= kMessagesMost;
        if (!possible) {
            std::fprintf(stderr, "--cold-start needs a --rate and a --time that give at most %.0f messages\n",
                         kMessagesMost);
        }
        return possible;
    }

    /// The samples' memory is touched here, so that the measurement causes no page fault of its own.
    ColdStart(double rate, double seconds, const volatile std::sig_atomic_t& stopped)
        : stopped_(stopped),
          interval_(static_cast<double>(clock_.ticks(1)) / rate),
          samples_(static_cast<std::size_t>(std::max(1.0, std::round(rate * seconds))), 1) {}

    /// Waits for announce_ready(), and then measures. `send(number)` returns whether the message was accepted.
    /// `poll(on_reply)` calls `on_reply(number)` for each reply, after it has read all of its bytes. On failure, prints
    /// an error and returns false.
    template <typename Send, typename Poll>
    bool run(const std::string& ready_file, double wait_seconds, Send&& send, Poll&& poll) {
        const auto on_reply = [this](std::uint64_t number) { record(number); };
        const std::uint64_t latest = Clock::now() + clock_.ticks(wait_seconds);
        while (access(ready_file.c_str(), F_OK) != 0) {
            if (stopped_ != 0 || Clock::now() > latest) {
                std::fprintf(stderr, "the other end is not ready: does `serve` run with the same --cold-start?\n");
                return false;
            }
            poll(on_reply);
        }
        const std::uint64_t count = samples_.size();
        begin_ = Clock::now() + clock_.ticks(kLeadSeconds);
        const std::uint64_t end = due(count) + clock_.ticks(wait_seconds);
        for (std::uint64_t now = 0; last_answered_ < count && now < end && stopped_ == 0; now = Clock::now()) {
            for (unsigned i = 0; i < kSendsPerPoll && sent_ < count && due(sent_ + 1) <= now && send(sent_ + 1); ++i) {
                ++sent_;
            }
            poll(on_reply);
        }
        if (answered_ == 0) {
            std::fprintf(stderr, "no round trip was measured\n");
        }
        return answered_ != 0;
    }

    /// After run(): prints the result as one line of JSON. `more` is further fields, each with a comma before it.
    void print(std::uint32_t size, const std::string& more) {
        const std::uint64_t lost = samples_.size() - answered_;
        samples_.resize(answered_);
        std::sort(samples_.begin(), samples_.end());
        std::printf("{\"count\":%zu,\"size\":%u,\"lost\":%" PRIu64 ",\"rtt_ns\":{\"p50\":%" PRIu64 ",\"p90\":%" PRIu64
                    ",\"p99\":%" PRIu64 ",\"p99.9\":%" PRIu64 ",\"max\":%" PRIu64 "},\"histogram_ns\":[",
                    answered_, size, lost, per_mille(500), per_mille(900), per_mille(990), per_mille(999),
                    per_mille(1000));
        for (std::size_t first = 0, next = 0; first < answered_; first = next) {
            const std::uint64_t value = three_digits(ns(samples_[first]));
            while (next < answered_ && three_digits(ns(samples_[next])) == value) {
                ++next;
            }
            std::printf("%s[%" PRIu64 ",%zu]", first == 0 ? "" : ",", value, next - first);
        }
        std::printf("]%s}\n", more.c_str());
    }

private:
    static constexpr double kLeadSeconds = 0.001;  // for the server to get from creating its file to polling
    static constexpr unsigned kSendsPerPoll = 32;

    /// Rounds up to three significant digits.
    static std::uint64_t three_digits(std::uint64_t value) {
        std::uint64_t unit = 1;
        while (value / unit >= 1000) {
            unit *= 10;
        }
        return (value + unit - 1) / unit * unit;
    }

    /// Numbers begin at 1.
    [[nodiscard]] std::uint64_t due(std::uint64_t number) const {
        return begin_ + static_cast<std::uint64_t>(static_cast<double>(number - 1) * interval_);
    }
    void record(std::uint64_t number) {
        if (number > last_answered_ && number <= sent_) {
            samples_[answered_++] = Clock::now_after_reading() - due(number);
            last_answered_ = number;
        }
    }
    [[nodiscard]] std::uint64_t ns(std::uint64_t ticks) const {
        return static_cast<std::uint64_t>(std::llround(clock_.seconds(ticks) * 1e9));
    }
    [[nodiscard]] std::uint64_t per_mille(std::size_t part) const {
        return ns(samples_[(answered_ * part + 999) / 1000 - 1]);
    }

    Clock clock_;
    const volatile std::sig_atomic_t& stopped_;
    double interval_;                     ///< ticks
    std::vector<std::uint64_t> samples_;  ///< ticks; the first `answered_` are set
    std::size_t answered_ = 0;
    std::uint64_t begin_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t last_answered_ = 0;
};

}  // namespace bowline::bench
