#include "bench/command/matrix.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "protocol/settings_text.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"
#include "tools/output/progress.hpp"

namespace bowline::tools {

namespace {

constexpr std::uint32_t kEthernetBytes = 14;
// IPv4, UDP and Bowline headers, plus one frame header.
constexpr std::uint32_t kHeaderBytes = 20 + 8 + protocol::wire::kHeaderBytes + protocol::wire::kFrameHeaderBytes;

constexpr std::array kLossPercents = {0.0, 0.1, 1.0, 5.0};
constexpr double kRareRate = 200;
// Every medium sustains it, and a sample of one second has 20 round trips beyond its p99.9.
constexpr double kColdStartRate = 20'000;
// Beyond what a core has to itself, and walked in a fraction of the time between two rare messages.
constexpr std::uint64_t kWorkingSetBytes = 8U << 20U;

using Kind = BenchCase::Kind;
using Medium = BenchCase::Medium;
using Cases = std::vector<BenchCase>;

BenchCase make(Kind kind, Medium medium, std::uint64_t size, double rate = 0) {
    BenchCase made;
    made.kind = kind;
    made.medium = medium;
    made.size = size;
    made.rate = rate;
    return made;
}

/// Every size as round trip and one way, plus small messages at three rates.
Cases sizes_and_rates(Medium medium) {
    static constexpr std::array<std::uint64_t, 7> kSizes = {32, 64, 288, 1344, 8U << 10U, 64U << 10U, 1U << 20U};
    Cases cases;
    for (const Kind kind : {Kind::round_trip, Kind::one_way}) {
        for (const std::uint64_t size : kSizes) {
            cases.push_back(make(kind, medium, size));
        }
    }
    const double unit = medium == Medium::veth ? 0.1 : 1.0;  // a tenth of the rate on a virtual wire
    for (const double rate : {10'000.0, 100'000.0, 300'000.0}) {
        cases.push_back(make(Kind::offered_rate, medium, 64, rate * unit));
    }
    return cases;
}

Cases main_points(Medium medium) {
    Cases cases = {make(Kind::round_trip, medium, 64), make(Kind::one_way, medium, 64)};
    if (medium != Medium::veth) {
        cases.push_back(make(Kind::one_way, medium, 1344));
        cases.push_back(make(Kind::one_way, medium, 64U << 10U));
        cases.push_back(make(Kind::offered_rate, medium, 64, 100'000));
    }
    return cases;
}

Cases short_and_full(Medium medium) {
    return {make(Kind::round_trip, medium, 64), make(Kind::one_way, medium, 64), make(Kind::one_way, medium, 1344)};
}

Cases rare_messages(Medium medium) {
    Cases cases(2, make(Kind::offered_rate, medium, 64, kRareRate));
    cases.back().working_set = kWorkingSetBytes;
    return cases;
}

Cases losses(bool quick) {
    Cases cases;
    for (const double percent : kLossPercents) {
        if (quick && percent != 0 && percent != 1) {
            continue;
        }
        // Full packets measure goodput; a low rate measures the latency that a loss adds.
        for (BenchCase one :
             {make(Kind::one_way, Medium::bridge, 1344), make(Kind::offered_rate, Medium::bridge, 64, 10'000)}) {
            one.loss_percent = percent;
            cases.push_back(one);
        }
    }
    return cases;
}

/// With the headers of any product, such a message is one packet.
Cases goodput_cases() {
    Cases cases;
    for (const double percent : kLossPercents) {
        BenchCase& one = cases.emplace_back(make(Kind::one_way, Medium::bridge, 1024));
        one.loss_percent = percent;
        one.on_sockets = true;
        one.suite = BenchCase::Suite::goodput;
    }
    return cases;
}

Cases tick_to_trade_cases(const BenchExtent& extent) {
    Cases cases;
    for (const auto& [medium, wanted] :
         {std::pair(Medium::memif, extent.with_memif), {Medium::virtio, extent.with_virtio}}) {
        if (wanted) {
            cases.emplace_back(make(Kind::round_trip, medium, 64)).suite = BenchCase::Suite::tick_to_trade;
        }
    }
    return cases;
}

Cases traffic_cases(const BenchExtent& extent) {
    Cases cases;
    for (const auto& [medium, wanted] : {std::pair(Medium::host, extent.with_host),
                                         {Medium::memif, extent.with_memif},
                                         {Medium::udp, extent.with_udp}}) {
        if (wanted) {
            cases.emplace_back(make(Kind::one_way, medium, 96)).size_min = 32;
        }
        if (wanted && medium != Medium::memif) {  // a memif joins two nodes
            cases.emplace_back(make(Kind::one_way, medium, 64)).subscribers = 4;
        }
    }
    if (extent.with_memif) {
        for (const BenchCase::Orders orders : {BenchCase::Orders::rare, BenchCase::Orders::after_silence}) {
            cases.emplace_back(make(Kind::round_trip, Medium::memif, 64)).orders = orders;
        }
        // On a shared core, a round trip would show only the switches between the processes.
        cases.emplace_back(make(Kind::one_way, Medium::memif, 64)).has_dedicated = true;
    }
    for (BenchCase& one : cases) {
        one.suite = BenchCase::Suite::traffic;
        one.on_sockets = one.medium == Medium::udp;
    }
    return cases;
}

/// The end of a case's name.
std::string traffic_words(const BenchCase& one) {
    if (one.orders != BenchCase::Orders::none) {
        return one.orders == BenchCase::Orders::rare ? ", rare orders" : ", after silence";
    }
    if (one.subscribers > 1) {
        return fmt::format(", {} subscribers", one.subscribers);
    }
    return one.has_dedicated ? ", dedicated mode" : "";
}

/// What `mtu = "auto"` gives over memif.
Cases long_packets() {
    Cases cases;
    for (const std::uint64_t size : {64U, 1344U, 1U << 20U}) {
        cases.emplace_back(make(Kind::one_way, Medium::memif, size)).mtu = 9000;
    }
    return cases;
}

Cases idle_peers(bool quick) {
    Cases cases;
    for (const std::uint32_t peers : {64U, 1024U, 4096U}) {
        for (const Kind kind : {Kind::round_trip, Kind::one_way}) {
            if (!quick || (peers == 1024 && kind == Kind::round_trip)) {
                cases.push_back(make(kind, Medium::memif, 64));
                cases.back().peers = peers;
            }
        }
    }
    return cases;
}

}  // namespace

bool BenchCase::is_one_packet() const { return kHeaderBytes + size <= mtu; }

bool BenchCase::is_rare() const { return (kind == Kind::offered_rate && rate <= kRareRate) || orders != Orders::none; }

bool BenchCase::takes_turns() const {
    // A user's device, and the bridge's interface for af_packet, can serve only one contestant at a time.
    return suite != Suite::cold_start && medium != Medium::device && (medium != Medium::bridge || on_sockets);
}

bool BenchCase::has_topic() const {
    return (medium == Medium::host || medium == Medium::memif || medium == Medium::virtio) &&
           (*this == make(Kind::round_trip, medium, 64) || *this == make(Kind::one_way, medium, 64));
}

std::uint32_t BenchCase::datagram_bytes() const { return mtu - protocol::wire::ip_udp_bytes(true); }

std::uint32_t BenchCase::raw_frame_bytes() const {
    if (on_sockets) {
        constexpr std::uint32_t kLengthBytes = 2;  // before each message
        return is_one_packet() ? static_cast<std::uint32_t>(size) : datagram_bytes() - kLengthBytes;
    }
    if (medium == Medium::host) {
        return static_cast<std::uint32_t>(size);
    }
    if (is_tick_to_trade()) {
        return kEthernetBytes + protocol::wire::ip_udp_bytes(false) + static_cast<std::uint32_t>(size);
    }
    return kEthernetBytes + (is_one_packet() ? kHeaderBytes + static_cast<std::uint32_t>(size) : mtu);
}

const char* name_of(Kind kind) {
    switch (kind) {
        case Kind::round_trip:
            return "round trip";
        case Kind::one_way:
            return "one way";
        case Kind::offered_rate:
            return "offered rate";
    }
    return "unknown";
}

const char* name_of(Medium medium) {
    switch (medium) {
        case Medium::memif:
            return "memif";
        case Medium::veth:
            return "veth";
        case Medium::bridge:
            return "bridge";
        case Medium::device:
            return "device";
        case Medium::host:
            return "host";
        case Medium::udp:
            return "udp";
        case Medium::af_xdp:
            return "af_xdp";
        case Medium::virtio:
            return "virtio";
    }
    return "unknown";
}

std::string BenchCase::name() const {
    const std::string at = kind == Kind::offered_rate ? fmt::format(" {}/s", human_count(rate)) : "";
    const std::string from = size_min != 0 ? fmt::format("{} to ", size_min) : "";
    const std::string bytes = size < 1024 || size % 1024 != 0 ? fmt::format("{} B", size) : protocol::format_size(size);
    const std::string loss = medium == Medium::bridge ? fmt::format(", {:g}% loss", loss_percent) : "";
    const std::string others = peers > 1 ? fmt::format(", {} peers", peers) : "";
    const std::string jumbo = medium != Medium::device && mtu != 1500 ? fmt::format(", MTU {}", mtu) : "";
    const std::string work = working_set != 0 ? ", working set " + protocol::format_size(working_set) : "";
    const char* const what = suite == Suite::cold_start ? "cold start"
                             : suite == Suite::goodput  ? "goodput"
                             : is_tick_to_trade()       ? "tick to trade"
                                                        : name_of(kind);
    return fmt::format("{} {}{} {}{}{}{}{}", name_of(medium), what, at, from + bytes, loss, others, jumbo, work) +
           traffic_words(*this);
}

std::optional<BenchCase> BenchCase::baseline() const {
    BenchCase easy = *this;
    easy.loss_percent = 0;
    easy.peers = 1;
    return easy == *this ? std::nullopt : std::optional(easy);
}

std::vector<BenchCase> bench_cases(const BenchExtent& extent) {
    Cases cases;
    const auto add = [&](const Cases& more) { cases.insert(cases.end(), more.begin(), more.end()); };
    for (const auto& [medium, wanted] : {std::pair(Medium::memif, extent.with_memif),
                                         {Medium::veth, extent.with_veth},
                                         {Medium::device, extent.with_device}}) {
        if (wanted) {
            add(extent.quick ? main_points(medium) : sizes_and_rates(medium));
        }
    }
    if (extent.with_virtio) {
        add(short_and_full(Medium::virtio));
    }
    if (extent.with_af_xdp) {
        add(short_and_full(Medium::af_xdp));
    }
    if (extent.with_bridge) {
        add(losses(extent.quick));
    }
    if (extent.with_memif) {
        add(rare_messages(Medium::memif));
        add(idle_peers(extent.quick));
        add(extent.quick ? Cases() : long_packets());
    }
    if (extent.with_host) {
        add(short_and_full(Medium::host));
        add(rare_messages(Medium::host));
    }
    if (extent.with_host && !extent.quick) {
        add({make(Kind::round_trip, Medium::host, 1344), make(Kind::offered_rate, Medium::host, 64, 100'000)});
    }
    if (extent.with_udp) {
        add(short_and_full(Medium::udp));
    }
    for (BenchCase& one : cases) {
        one.on_sockets = one.medium == Medium::udp || (one.medium == Medium::device && extent.device_is_udp);
        one.mtu = one.medium == Medium::device ? extent.mtu : one.mtu;
    }
    return cases;
}

std::vector<BenchCase> side_by_side_cases(BenchCase::Suite suite, const BenchExtent& extent) {
    if (suite == BenchCase::Suite::goodput) {
        return extent.with_goodput ? goodput_cases() : Cases();
    }
    if (suite == BenchCase::Suite::tick_to_trade) {
        return tick_to_trade_cases(extent);
    }
    if (suite == BenchCase::Suite::traffic) {
        return traffic_cases(extent);
    }
    Cases cases;
    for (const auto& [medium, wanted] : {std::pair(Medium::host, extent.with_host),
                                         {Medium::memif, extent.with_memif},
                                         {Medium::udp, extent.with_udp}}) {
        if (wanted && suite == BenchCase::Suite::cold_start) {
            cases.push_back(make(Kind::offered_rate, medium, 64, kColdStartRate));
        } else if (wanted && medium != Medium::memif) {  // other products have no memif
            for (const Kind kind : {Kind::round_trip, Kind::one_way}) {
                cases.insert(cases.end(), {make(kind, medium, 64), make(kind, medium, 1024)});
            }
        }
    }
    for (BenchCase& one : cases) {
        one.suite = suite;
        one.on_sockets = one.medium == Medium::udp;
    }
    return cases;
}

}  // namespace bowline::tools
