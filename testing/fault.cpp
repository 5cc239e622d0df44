#include "testing/fault.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include <fmt/format.h>

#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"
#include "protocol/settings_text.hpp"

namespace bowline::simulated {

namespace {

constexpr Duration kYear = Duration::s(std::int64_t{365} * 24 * 3600);

const char* name_of_kind(std::uint32_t kind) {
    constexpr std::array kNames = {"LOSS",          "DELAY",         "PARTITION",        "PAUSE",      "CRASH",
                                   "RESTART",       "POWER_CUT",     "FULL_DISK",        "CLOCK_SKEW", "ONE_WAY_CUT",
                                   "DATA_CUT",      "ETCD_CUT",      "SLOW_LINK",        "SLOW_DISK",  "SLOW_PROGRAM",
                                   "STUCK_PROGRAM", "CRASH_IN_STEP", "POWER_CUT_IN_STEP"};
    static_assert((1U << kNames.size()) - 1 == BOWLINE_FAULT_EXTENDED);
    return kNames[static_cast<std::size_t>(std::countr_zero(kind))];
}

Result<void> check_fields(const Fault& fault) {
    struct Field {
        const char* name;
        bool is_set;
        std::uint32_t needed_by;
        std::uint32_t optional_for;
    };
    constexpr std::uint32_t kOneSided = BOWLINE_FAULT_DATA_CUT | BOWLINE_FAULT_ETCD_CUT;
    for (const Field& field : {
             Field{"nodes", !fault.nodes.empty(), BOWLINE_FAULT_EXTENDED, 0},
             Field{"others", !fault.others.empty(), 0, kNetworkFaults & ~kOneSided},
             Field{"share", fault.share != 0, BOWLINE_FAULT_LOSS, BOWLINE_FAULT_DELAY | BOWLINE_FAULT_SLOW_LINK},
             Field{"time", fault.time.ns() != 0,
                   BOWLINE_FAULT_DELAY | BOWLINE_FAULT_SLOW_DISK | BOWLINE_FAULT_SLOW_PROGRAM,
                   BOWLINE_FAULT_CLOCK_SKEW | BOWLINE_FAULT_SLOW_LINK},
             Field{"bits_per_second", fault.bits_per_second != 0, BOWLINE_FAULT_SLOW_LINK, 0},
             Field{"buffer_bytes", fault.buffer_bytes != 0, 0, BOWLINE_FAULT_SLOW_LINK},
             Field{"burst_bytes", fault.burst_bytes != 0, 0, BOWLINE_FAULT_SLOW_LINK},
             Field{"point", !fault.point.empty(), 0, kInStepFaults},
             Field{"skip", fault.skip != 0, 0, kInStepFaults},
         }) {
        if (!field.is_set && fault.is(field.needed_by)) {
            return engine::usage_error(
                fmt::format("the fault {} needs '{}': set it", name_of_kind(fault.kind), field.name));
        }
        if (field.is_set && !fault.is(field.needed_by | field.optional_for)) {
            return engine::usage_error(
                fmt::format("the fault {} does not use '{}': leave it out", name_of_kind(fault.kind), field.name));
        }
    }
    return {};
}

Result<void> check_slow_link(const Fault& fault) {
    constexpr std::uint64_t kLongestPacket = 1538;  // on the wire
    constexpr std::uint64_t kBytesMax = 1'000'000'000;
    if (fault.bits_per_second < 1000 || fault.bits_per_second > 10'000'000'000'000) {
        return engine::usage_error(
            fmt::format("'bits_per_second' is {}: give a rate from 1 kbit/s to 10 Tbit/s", fault.bits_per_second));
    }
    if (std::max(fault.buffer_bytes, fault.burst_bytes) > kBytesMax ||
        fault.buffer_bytes + fault.burst_bytes < kLongestPacket) {
        return engine::usage_error(fmt::format(
            "'buffer_bytes' is {} and 'burst_bytes' is {}: give room for a packet of {} bytes, and at most 1 GB each",
            fault.buffer_bytes, fault.burst_bytes, kLongestPacket));
    }
    return {};
}

std::string text_of_side(const Names& side) {
    return side.empty() || side == Names{"*"} ? "everything" : protocol::joined(side, ", ");
}

}  // namespace

Result<void> check_time(const char* what, Duration time, Duration least) {
    if (time < least || time > kYear) {
        return engine::usage_error(fmt::format("{} is {} ns: give a time from {} to a year", what, time.ns(),
                                               least.ns() < 0 ? "minus a year" : protocol::format_duration(least)));
    }
    return {};
}

Result<void> check_share(const char* what, double share) {
    if (std::isnan(share) || share < 0 || share > 1) {
        return engine::usage_error(fmt::format("{} is {}: give a share from 0 to 1", what, share));
    }
    return {};
}

Result<void> check_fault(const Fault& fault) {
    if (!std::has_single_bit(fault.kind) || !fault.is(BOWLINE_FAULT_EXTENDED)) {
        return engine::usage_error(fmt::format("'kind' is {}: give exactly one kind of fault", fault.kind));
    }
    BOWLINE_TRY(check_fields(fault));
    if (!fault.is(kNetworkFaults) && fault.nodes.size() != 1) {
        return engine::usage_error(
            fmt::format("the fault {} has one node: begin one for each", name_of_kind(fault.kind)));
    }
    if (!fault.is(BOWLINE_FAULT_PARTITION) &&
        std::ranges::count(fault.nodes, "etcd") + std::ranges::count(fault.others, "etcd") != 0) {
        return engine::usage_error(fmt::format("the fault {} cannot name etcd: cut a node off from it with ETCD_CUT",
                                               name_of_kind(fault.kind)));
    }
    BOWLINE_TRY(check_share("'share'", fault.share));
    BOWLINE_TRY(fault.is(BOWLINE_FAULT_CLOCK_SKEW) ? check_time("the skew", fault.time, Duration() - kYear)
                                                   : check_time("'time'", fault.time));
    return fault.is(BOWLINE_FAULT_SLOW_LINK) ? check_slow_link(fault) : Result<void>();
}

std::string text_of(const Fault& fault) {
    const std::string nodes = text_of_side(fault.nodes);
    const std::string others = text_of_side(fault.others);
    const std::string packets = fault.others.empty() ? "packets" : "packets to and from " + others;
    const std::string share = fmt::format("{:g}%", fault.share * 100);
    const std::string time = protocol::format_duration(std::max(fault.time, Duration() - fault.time));
    switch (fault.kind) {
        case BOWLINE_FAULT_LOSS:
            return fmt::format("{} loses {} of its {}", nodes, share, packets);
        case BOWLINE_FAULT_DELAY:
            return fmt::format("{}{}'s {} are delayed by {}", fault.share != 0 ? share + " of " : "", nodes, packets,
                               time);
        case BOWLINE_FAULT_PARTITION:
            return nodes + " is cut off from " + others;
        case BOWLINE_FAULT_ONE_WAY_CUT:
            return fmt::format("the direction from {} to {} is cut", nodes, others);
        case BOWLINE_FAULT_DATA_CUT:
            return nodes + " is cut off from everything but etcd";
        case BOWLINE_FAULT_ETCD_CUT:
            return nodes + " is cut off from etcd";
        case BOWLINE_FAULT_SLOW_LINK:
            return fmt::format("from {} to {}: {} bit/s, buffer {} B, burst {} B, loss {}, jitter {}", nodes, others,
                               fault.bits_per_second, fault.buffer_bytes, fault.burst_bytes, share, time);
        case BOWLINE_FAULT_PAUSE:
            return nodes + " is paused";
        case BOWLINE_FAULT_FULL_DISK:
            return nodes + " has a full disk";
        case BOWLINE_FAULT_CLOCK_SKEW:
            return fmt::format("{}'s clock is {} {}", nodes, time, fault.time.ns() < 0 ? "behind" : "ahead");
        case BOWLINE_FAULT_SLOW_DISK:
            return nodes + "'s disk is slower by " + time;
        case BOWLINE_FAULT_SLOW_PROGRAM:
            return fmt::format("{}'s program takes {} for each step", nodes, time);
        case BOWLINE_FAULT_STUCK_PROGRAM:
            return nodes + "'s program is stuck";
        case BOWLINE_FAULT_CRASH:
            return nodes + " is down after a crash";
        case BOWLINE_FAULT_RESTART:
            return nodes + " is down after an orderly stop";
        case BOWLINE_FAULT_POWER_CUT:
            return nodes + " is down after a power cut";
        default:
            return fmt::format("{} is set to {} at {}{}", nodes,
                               fault.is(BOWLINE_FAULT_CRASH_IN_STEP) ? "crash" : "lose power",
                               fault.point.empty() ? "any point" : "'" + protocol::excerpt(fault.point) + "'",
                               fault.skip != 0 ? fmt::format(", skipping {}", fault.skip) : "");
    }
}

}  // namespace bowline::simulated
