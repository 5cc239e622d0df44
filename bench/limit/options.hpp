#pragma once

#include <cstdint>
#include <string>

#include "bench/tick_to_trade/plan.hpp"

namespace bowline::bench {

/// Command-line options of `limit`.
struct LimitOptions {
    enum class Role : std::uint8_t { ping, pong, flood, sink, serve, tick, trade };
    Role role = Role::ping;
    std::string device;
    std::string hugepages = "auto";
    std::uint32_t memory_mb = 0;
    std::uint32_t mtu = 1500;
    std::uint32_t size = 144;          ///< frame bytes, including the Ethernet header
    std::uint32_t size_min = 0;        ///< flood and serve: see FloodSizes
    std::uint32_t burst = 32;          ///< flood: packets per TX burst
    std::uint32_t descriptors = 2048;  ///< per ring
    double seconds = 5;                ///< pong, sink, serve and trade: 0 means no limit
    double wait_seconds = 30;          ///< timeout for the link, the first packet and replies
    double rate = 0;                   ///< pings per second; 0: back to back
    std::uint64_t working_set = 0;     ///< ping: bytes walked after each answer
    bool counted = false;              ///< flood: request the receiver's counts
    bool leave = false;                ///< ping and flood: tell the remote `serve` to exit
    std::uint64_t next = 0;            ///< number that `serve` prints on exit
    int cpu = -1;                      ///< CPU for the polling thread; -1: not pinned
    std::string cold_start;            ///< the file that `serve` creates when it is ready; empty: no cold start
    TradingSetup trading = TradingSetup::plain;  ///< tick and trade
    bool verbose = false;
};

}  // namespace bowline::bench
