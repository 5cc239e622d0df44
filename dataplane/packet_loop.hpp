#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "protocol/packet.hpp"

namespace bowline::dataplane {

/// Takes the place of a port's device in a dry run or a simulation. No real message passes through one.
class SoftwareQueue {
public:
    /// As in Port.
    virtual std::uint16_t tx_burst(protocol::Packet** packets, std::uint16_t count) noexcept = 0;
    virtual std::uint16_t rx_burst(protocol::Packet** packets, std::uint16_t most) noexcept = 0;

protected:
    ~SoftwareQueue() = default;
};

/// The queue of a dry run: what is transmitted is received again, and reaches nobody else.
///
/// Thread: the worker's. Whoever has the port empties the loop before that goes.
class PacketLoop final : public SoftwareQueue {
public:
    virtual ~PacketLoop() = default;

    std::uint16_t tx_burst(protocol::Packet** packets, std::uint16_t count) noexcept override {
        const std::uint16_t taken = std::min(count, static_cast<std::uint16_t>(packets_.size() - count_));
        for (std::uint16_t i = 0; i < taken; ++i) {
            packets_[count_++ % packets_.size()] = packets[i];
        }
        return taken;
    }
    /// Gives all or nothing.
    std::uint16_t rx_burst(protocol::Packet** packets, std::uint16_t most) noexcept override {
        const std::uint16_t given = count_ <= most ? count_ : std::uint16_t{0};
        for (std::uint16_t i = 0; i < given; ++i) {
            packets[i] = packets_[i];
        }
        count_ = static_cast<std::uint16_t>(count_ - given);
        return given;
    }

    static constexpr std::uint16_t kCapacity = 4;

private:
    std::array<protocol::Packet*, kCapacity> packets_{};
    std::uint16_t count_ = 0;
};

}  // namespace bowline::dataplane
