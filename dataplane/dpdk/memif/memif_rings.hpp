#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace bowline::dataplane::dpdk {

/// The two rings of a connected memif, in the layout of the memif protocol. DPDK's driver does not tell where they are,
/// so they are looked up in its private state, and everything that is found there is checked. The peer may write
/// anything into them.
///
/// Valid until the driver hears that the peer has gone. Thread: any one that knows that it has not.
class MemifRings {
public:
    /// None.
    MemifRings() = default;
    /// None unless the process has exactly one memif, whose client is DPDK's. Makes system calls.
    static MemifRings find(std::uint16_t port_id);
    /// For rings of `slots` descriptors at these offsets. None unless they are there.
    MemifRings(std::span<std::byte> region, std::size_t rx_offset, std::size_t tx_offset, std::size_t slots);

    explicit operator bool() const { return rx_ != nullptr; }
    /// The shared memory, with the rings and their buffers.
    [[nodiscard]] std::span<const std::byte> region() const { return region_; }
    /// Where the receiver masks its interrupt. Needs rings.
    [[nodiscard]] std::uint16_t* rx_flags() const;

    /// The buffer of the next packet that an empty ring carries; nullptr if it lies elsewhere, as with zero-copy.
    [[nodiscard]] const std::byte* next_to_receive() const { return next_buffer(rx_); }
    [[nodiscard]] const std::byte* next_to_transmit() const { return next_buffer(tx_); }
    /// Each packet has a buffer that has not been used for a whole lap, or never. See touch().
    void touch_next() const;

private:
    struct Ring;
    [[nodiscard]] const std::byte* next_buffer(Ring* ring) const;

    std::span<std::byte> region_;
    Ring* rx_ = nullptr;
    Ring* tx_ = nullptr;
    std::size_t slots_ = 0;
};

}  // namespace bowline::dataplane::dpdk
