#pragma once

#include <cstdint>
#include <string>

namespace bowline::engine::etcd {

/// How a node stands with etcd. docs/reference/COUNTERS.md explains the numbers.
struct Status {
    std::string cluster;
    std::string endpoint;  ///< in use, or tried last
    std::string trouble;   ///< why it is not connected
    std::string conflict;  ///< another node has this one's name, address or key
    bool connected = false;
    std::uint64_t revision = 0;
    std::uint64_t failures = 0;
    std::uint64_t listings = 0;
    std::uint64_t stale_answers = 0;
    std::uint64_t resets = 0;
    std::uint64_t leases = 0;
};

}  // namespace bowline::engine::etcd
