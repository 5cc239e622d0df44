#pragma once

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <optional>
#include <span>

#include "bench/limit/clock.hpp"
#include "bench/limit/message.hpp"

namespace bowline::bench {

/// The receiver's counts for a flood, as returned in a report.
struct FloodCount {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::uint64_t elapsed_ns = 0;  ///< first message to last

    void add(const FloodCount& more) {
        messages += more.messages;
        bytes += more.bytes;
        elapsed_ns += more.elapsed_ns;
    }
};

/// The sender's sum over several floods.
struct Flooded {
    std::uint64_t offered = 0;
    FloodCount seen;
};

/// Counts a flood. Message numbers only increase, so a lower one starts a new flood.
class Tally {
public:
    void on_message(std::uint64_t number, std::uint32_t bytes, std::uint64_t now) {
        if (number <= last_number_) {
            *this = Tally();
        }
        first_ = messages_ == 0 ? now : first_;
        last_ = now;
        last_number_ = number;
        ++messages_;
        bytes_ += bytes;
    }
    [[nodiscard]] FloodCount count(const Clock& clock) const {
        return {messages_, bytes_, static_cast<std::uint64_t>(clock.seconds(last_ - first_) * 1e9)};
    }
    /// Keeps the lower counts of the two, and the time that covers both.
    void combine(const Tally& other) {
        messages_ = std::min(messages_, other.messages_);
        bytes_ = std::min(bytes_, other.bytes_);
        first_ = std::min(first_, other.first_);
        last_ = std::max(last_, other.last_);
    }

private:
    std::uint64_t messages_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t last_number_ = 0;
    std::uint64_t first_ = 0;
    std::uint64_t last_ = 0;
};

inline constexpr std::uint32_t kSubscribersMax = 16;

/// Counts a flood at each subscriber of a server.
class SubscriberTallies {
public:
    explicit SubscriberTallies(std::uint32_t subscribers) : subscribers_(subscribers) {}

    Tally& operator[](std::uint32_t subscriber) { return tallies_[subscriber]; }

    /// Once every subscriber has had the `finish` with this number, returns the counts of the one that got the fewest.
    std::optional<FloodCount> on_finish(std::uint32_t subscriber, std::uint64_t number, const Clock& clock) {
        finished_[subscriber] = number;
        if (std::ranges::count(finished_, std::optional(number)) != subscribers_) {
            return std::nullopt;
        }
        finished_ = {};
        Tally all = tallies_[0];
        for (const Tally& tally : std::span(tallies_).first(subscribers_)) {
            all.combine(tally);
        }
        return all.count(clock);
    }

private:
    std::uint32_t subscribers_;
    std::array<Tally, kSubscribersMax> tallies_{};
    std::array<std::optional<std::uint64_t>, kSubscribersMax> finished_{};
};

/// Length of control messages (finish, report, leave).
inline constexpr std::uint32_t kWordBytes = 64;

inline void write_report(std::byte* message, std::uint64_t number, const FloodCount& count) {
    write_message(message, kWordBytes, MessageKind::report, number);
    std::memcpy(message + message_layout::kFill, &count, sizeof(count));
}

inline bool read_report(const std::byte* message, std::uint32_t bytes, std::uint64_t number, FloodCount& count) {
    std::uint64_t about = 0;
    if (bytes < kWordBytes || kind_of(message, bytes) != MessageKind::report) {
        return false;
    }
    std::memcpy(&about, message + message_layout::kNumber, sizeof(about));
    std::memcpy(&count, message + message_layout::kFill, sizeof(count));
    return about == number;
}

}  // namespace bowline::bench
