#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "bowline/testing.h"
#include "protocol/time.hpp"

namespace bowline::simulated {

using protocol::Duration;
using FaultId = std::uint64_t;
using Names = std::vector<std::string>;

inline constexpr std::uint32_t kNetworkFaults = BOWLINE_FAULT_LOSS | BOWLINE_FAULT_DELAY | BOWLINE_FAULT_PARTITION |
                                                BOWLINE_FAULT_ONE_WAY_CUT | BOWLINE_FAULT_DATA_CUT |
                                                BOWLINE_FAULT_ETCD_CUT | BOWLINE_FAULT_SLOW_LINK;
/// The kinds that end a process at once, and those that wait for a crash point.
inline constexpr std::uint32_t kEndingFaults = BOWLINE_FAULT_CRASH | BOWLINE_FAULT_RESTART | BOWLINE_FAULT_POWER_CUT;
inline constexpr std::uint32_t kInStepFaults = BOWLINE_FAULT_CRASH_IN_STEP | BOWLINE_FAULT_POWER_CUT_IN_STEP;

/// One fault, whether the test or the seed has chosen it. testing.hpp describes the fields.
struct Fault {
    std::uint32_t kind = 0;
    Names nodes = {};
    Names others = {};
    double share = 0;
    Duration time = {};
    std::uint64_t bits_per_second = 0;
    std::uint64_t buffer_bytes = 0;
    std::uint64_t burst_bytes = 0;
    std::string point = {};
    std::uint64_t skip = 0;

    [[nodiscard]] bool is(std::uint32_t kinds) const { return (kind & kinds) != 0; }
};

/// Checks everything but whether its nodes exist.
Result<void> check_fault(const Fault& fault);
/// A valid fault in words.
[[nodiscard]] std::string text_of(const Fault& fault);

/// Fails unless `time` is from `least` to a year.
Result<void> check_time(const char* what, Duration time, Duration least = {});
Result<void> check_share(const char* what, double share);

}  // namespace bowline::simulated
