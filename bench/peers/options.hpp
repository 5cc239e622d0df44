#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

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
    double seconds = 5;                  ///< ping and flood
    double rate = 0;                     ///< pings per second; 0: back to back
    std::uint64_t working_set = 0;       ///< ping: bytes walked after each answer
    double wait_seconds = 10;            ///< timeout for the other end
    int cpu = -1;                        ///< for the whole process; -1: any
    unsigned burst = 64;                 ///< messages of a flood between two flushes
    std::optional<std::uint64_t> leave;  ///< afterwards, have the server print this number and exit

    // For a transport whose two ends are alike. To its server, `address` and `port` are the client's.
    std::vector<std::string> own_addresses = {"0.0.0.0", "::"};
    std::uint16_t own_port = 7900;
    std::uint32_t datagram_bytes = 1452;
};

/// Fatal error: the transport is unusable.
struct PeerError : std::runtime_error {
    using std::runtime_error::runtime_error;
};

}  // namespace bowline::bench
