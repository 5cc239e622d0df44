#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "sim/clock.hpp"

namespace bowline::sim {

/// A simulated node's journal, as the configuration's keys describe it.
struct JournalConfig {
    bool is_on = false;
    std::uint64_t segment_bytes = std::uint64_t{64} << 10U;
    std::uint64_t retain_bytes = 0;
    Duration retain_age = {};
    bool skips_when_full = false;
    std::int64_t replay_rate = 256 << 20;
    /// Unlike in the configuration, there are no rounds unless a scenario asks for them.
    Duration write_delay = Duration::ms(10);
    Duration sync_delay = {};
};

/// How long each step of the journal's threads takes.
struct DiskTimes {
    Duration write = Duration::us(10);
    Duration sync = Duration::us(100);
    Duration read = Duration::us(10);
    bool operator==(const DiskTimes&) const = default;
};

/// What happens to a node's disk. Plain data.
struct DiskDeed {
    enum class Kind : std::uint8_t {
        power_cut,
        kill,
        busy,
        fail_write,
        fail_sync,
        flip,
        bad_block,
        lose,
        full,
        free,
        ready,
        takes,
        backup,
        restore,
        clock,
        restore_in_place,
        revert,
        chown
    };

    Kind kind = Kind::power_cut;
    std::optional<std::uint64_t> after = {};  ///< the first five: so many calls succeed first
    std::string topic = {};                   ///< flip, bad_block, lose: where that message lies. Empty: anywhere
    std::uint64_t number = 0;
    std::uint32_t room = 0;  ///< full: the bytes that are left
    DiskTimes times = {};    ///< takes
    /// clock: how far the system clock is ahead from now on
    Duration clock_error = {};

    bool operator==(const DiskDeed&) const = default;
};
inline constexpr std::array kDiskWords = {
    "power_cut", "kill",  "busy",  "fail_write", "fail_sync", "flip",  "bad_block",        "lose",   "full",
    "free",      "ready", "takes", "backup",     "restore",   "clock", "restore_in_place", "revert", "chown"};

/// The time of day in ns since 1970, on a simulated machine whose clock is right.
[[nodiscard]] inline std::uint64_t time_of_day(Time simulated) {
    return std::uint64_t{1'700'000'000'000'000'000} + static_cast<std::uint64_t>(simulated.ns());
}

}  // namespace bowline::sim
