#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace bowline::protocol {

/// Which counters of a session have been accepted: a ring of bits that never shifts (RFC 6479). One thread.
class ReplayWindow {
public:
    /// A packet may be overtaken by this many. After that it counts as a replay, and the stream repairs the loss.
    static constexpr std::uint64_t kReach = 1984;

    [[nodiscard]] bool is_new(std::uint64_t counter) const {
        return counter > highest_ ||
               (highest_ - counter <= kReach && (words_[counter / 64 % kWords] & bit(counter)) == 0);
    }
    /// Only for an authentic packet, or a forger could move the window.
    void accept(std::uint64_t counter) {
        if (counter > highest_) {
            for (std::uint64_t ahead = std::min(counter / 64 - highest_ / 64, kWords); ahead > 0; --ahead) {
                words_[(highest_ / 64 + ahead) % kWords] = 0;
            }
            highest_ = counter;
        }
        words_[counter / 64 % kWords] |= bit(counter);
    }

private:
    static constexpr std::uint64_t kWords = kReach / 64 + 1;
    static constexpr std::uint64_t bit(std::uint64_t counter) { return std::uint64_t{1} << (counter % 64); }

    std::uint64_t highest_ = 0;
    std::array<std::uint64_t, kWords> words_{};
};

}  // namespace bowline::protocol
