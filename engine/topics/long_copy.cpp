#include "engine/topics/long_copy.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>

#include <sys/mman.h>

#include "bowline/clock.hpp"

namespace bowline::engine {

LongCopy::LongCopy(Workers& workers, const Config& config)
    : workers_(workers), interval_(std::min(config.heartbeat_ns, config.failover_after_ns / 8)) {}

void LongCopy::keep_alive() {
    if (const auto now = steady_now(); due_ <= now) {
        due_ = now + interval_;
        workers_.say_busy();
    }
}

void LongCopy::move(std::span<std::byte> from, std::byte* to) {
    constexpr std::size_t kStep = std::size_t{2} << 20U;
    for (std::size_t done = 0; done != from.size();) {
        std::byte* const at = from.data() + done;
        const std::size_t length = std::min(from.size() - done, kStep - std::bit_cast<std::uintptr_t>(at) % kStep);
        std::memcpy(to + done, at, length);
        if (length == kStep) {
            ::madvise(at, length, MADV_DONTNEED);  // locked pages stay
            keep_alive();
        }
        done += length;
    }
}

}  // namespace bowline::engine
