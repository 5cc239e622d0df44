#pragma once

#include <cstdint>

namespace bowline::bench {

/// The sizes of a flood's messages. Mixed sizes are pseudo-random, and follow from each message's number, so that the
/// receiver knows them also after a loss. bench/peers/README.md has the formula, and bench/java/Messages.java a copy.
struct FloodSizes {
    std::uint32_t least = 0;  ///< bytes; 0: every message has `most`
    std::uint32_t most = 0;

    [[nodiscard]] constexpr std::uint32_t of(std::uint64_t number) const {
        constexpr std::uint64_t kFactor = 0x9E37'79B9'7F4A'7C15;
        if (least == 0) {
            return most;
        }
        const std::uint64_t product = number * kFactor;
        const std::uint64_t fraction = ((product ^ product >> 32U) * kFactor) >> 32U;
        return least + static_cast<std::uint32_t>((fraction * (most - least + 1)) >> 32U);
    }

    /// A server that was not told of mixed sizes counts floods of any size.
    [[nodiscard]] constexpr bool allows(std::uint64_t number, std::uint32_t bytes) const {
        return least == 0 || bytes == of(number);
    }
};

}  // namespace bowline::bench
