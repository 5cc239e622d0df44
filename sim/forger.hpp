#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "protocol/random.hpp"
#include "sim/clock.hpp"

namespace bowline::sim {

/// The fault `forge`: somebody on the simulated network who sees packets and has no keys. It alters, truncates,
/// replays, redirects and splices them, and strips their envelopes, always with valid addresses and checksums.
///
/// Thread: the one that runs the simulation.
class Forger {
public:
    struct Datagram {
        NodeId from = kNoNode;
        NodeId to = kNoNode;
        std::vector<std::byte> payload;
    };

    Forger(protocol::Random random, std::size_t nodes) : random_(random), nodes_(nodes) {}

    /// Makes a forgery from a datagram that is passing, and from those it was given before.
    [[nodiscard]] Datagram forge(Datagram seen);

private:
    static constexpr std::size_t kRemembered = 64;

    void flip_bit(std::span<std::byte> bytes);

    protocol::Random random_;
    std::size_t nodes_;
    std::vector<Datagram> packets_;
    std::vector<Datagram> key_messages_;  ///< apart, or data would crowd them out
};

}  // namespace bowline::sim
