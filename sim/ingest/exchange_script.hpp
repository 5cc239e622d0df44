#pragma once

#include <cstdint>
#include <string>

#include "protocol/time.hpp"

namespace bowline::sim {

class LineReader;

/// What a simulated exchange sends, whether or not a process listens. Plain data.
struct ExchangeScript {
    static constexpr std::uint64_t kDatagramsMax = 100'000;
    static constexpr std::uint64_t kBytesMin = 24;
    static constexpr std::uint64_t kBytesMax = 900;

    std::uint64_t datagrams = 1;
    std::uint64_t size = 32;
    std::uint64_t session = 0;  ///< datagrams in each; 0: there is one
    std::uint64_t lose = 0;     ///< both lines lose each datagram whose place is a multiple of this; 0: none
    std::uint64_t loss = 0;     ///< percent, which each line and the request server lose by chance
    protocol::Duration every = protocol::Duration::us(100);
    protocol::Duration lag = {};  ///< of line B
    bool answers_requests = false;

    bool operator==(const ExchangeScript&) const = default;
};

/// What follows `ingest NODE NAME` in a scenario.
[[nodiscard]] ExchangeScript parse_exchange_script(LineReader& in);
[[nodiscard]] std::string format(const ExchangeScript& script);

}  // namespace bowline::sim
