#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "sim/ingest/exchange_script.hpp"

namespace bowline::sim {

/// The numbers that a datagram of the Exchange has, from `first` to before `end`.
struct ExchangeNumbers {
    [[nodiscard]] static ExchangeNumbers of(std::span<const std::byte> datagram);

    std::uint64_t session = 0;  ///< counted from 0
    std::uint64_t first = 0;
    std::uint64_t end = 0;
};

/// A MoldUDP64 feed on lines A and B, and its request server, as one process hears them. Each datagram has two
/// messages, and a heartbeat follows the last. All times are the script's.
class Exchange {
public:
    struct Copy {
        std::vector<std::byte> bytes;
        std::uint16_t line = 0;  ///< 2: the request server's answer
    };

    /// The process listens from `since` on.
    Exchange(const ExchangeScript& script, protocol::Duration since, protocol::Random random);

    void on_request(protocol::Duration now, std::span<const std::byte> request);
    /// What is still to arrive, by its time.
    [[nodiscard]] std::multimap<protocol::Duration, Copy>& coming() { return coming_; }
    [[nodiscard]] bool has_ended() const { return coming_.empty(); }

private:
    /// `place` is counted from 0 over all sessions.
    [[nodiscard]] std::vector<std::byte> datagram_at(std::uint64_t place) const;

    const ExchangeScript script_;
    const std::uint64_t session_datagrams_ = script_.session != 0 ? script_.session : script_.datagrams;
    protocol::Random random_;
    std::multimap<protocol::Duration, Copy> coming_;
};

}  // namespace bowline::sim
