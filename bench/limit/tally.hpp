#pragma once

#include <algorithm>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <cstring>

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

private:
    std::uint64_t messages_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t last_number_ = 0;
    std::uint64_t first_ = 0;
    std::uint64_t last_ = 0;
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
