#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <sched.h>

#include "bench/tick_to_trade/plan.hpp"

namespace bowline::bench {

/// Command-line options of a peer program.
struct PeerOptions {
    enum class Role : std::uint8_t { serve, ping, flood };
    Role role = Role::serve;
    std::string address = "127.0.0.1";  ///< server address
    std::uint16_t port = 7900;
    std::string folder;                  ///< rendezvous directory, for transports without an address
    std::string provider;                ///< libfabric provider or UCX transport
    std::string interface;               ///< kernel interface; overrides the library's choice
    std::uint32_t size = 64;             ///< bytes per message
    std::uint32_t size_min = 0;          ///< see FloodSizes
    std::uint32_t subscribers = 1;       ///< of the client's messages, all on the server's thread
    double seconds = 5;                  ///< ping and flood
    double rate = 0;                     ///< pings per second; 0: back to back
    std::uint64_t working_set = 0;       ///< ping: bytes walked after each answer
    double wait_seconds = 10;            ///< timeout for the other end
    int cpu = -1;                        ///< for the whole process; -1: any
    unsigned burst = 64;                 ///< messages of a flood between two flushes
    std::optional<std::uint64_t> leave;  ///< afterwards, have the server print this number and exit
    std::string cold_start;              ///< the file that the server creates when it is ready; empty: no cold start

    // For a transport whose two ends are alike. To its server, `address` and `port` are the client's.
    std::vector<std::string> own_addresses = {"0.0.0.0", "::"};
    std::uint16_t own_port = 7900;
    std::uint32_t datagram_bytes = 1452;

    // For Bowline.
    bool topic = false;                 ///< instead of unicast
    std::vector<std::string> settings;  ///< of the engine, each KEY=VALUE
    std::string journal;                ///< the directory in which to create the topic's journal; empty: none
    std::string multicast;              ///< the topic's multicast groups; empty: none
    std::string desk;  ///< the directory in which a desk creates its journal; empty: plain tick to trade
    TradingSetup trading = TradingSetup::plain;  ///< unless it is a desk
    bool prefault = false;
    bool shares_core = false;  ///< see SharedCore
};

/// On a network, subscribers have consecutive IPv4 addresses, from the server's on. Throws PeerError.
[[nodiscard]] std::string subscriber_address(const std::string& server, std::uint32_t subscriber);

/// While this object exists, --cpu does not apply, so threads that start meanwhile may run on any CPU.
class AnyCpu {
public:
    AnyCpu();
    AnyCpu(const AnyCpu&) = delete;
    AnyCpu& operator=(const AnyCpu&) = delete;
    ~AnyCpu();

private:
    cpu_set_t pinned_{};
};

/// Fatal error: the transport is unusable.
struct PeerError : std::runtime_error {
    using std::runtime_error::runtime_error;
};

}  // namespace bowline::bench
