#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "protocol/packet.hpp"

namespace bowline::sim {

using protocol::Packet;

/// A simulated device buffer, the counterpart of DPDK's mbuf. A SimPort's protocol::Packet* points to one.
struct SimPacket {
    std::byte* buffer = nullptr;  ///< PacketPool::kBufferBytes
    std::uint32_t refs = 0;       ///< 0: free
    std::uint32_t begin = 0;      ///< offset of the frame in the buffer
    std::uint32_t length = 0;
    std::int64_t arrived_ns = 0;
};

inline SimPacket& sim_packet(Packet* packet) { return *reinterpret_cast<SimPacket*>(packet); }
inline Packet* packet_of(SimPacket& packet) { return reinterpret_cast<Packet*>(&packet); }

/// A fixed number of reference-counted buffers. Aborts on a reference counting error. Freed buffers are overwritten
/// (and poisoned under AddressSanitizer) to expose use after free.
///
/// The memory is reused across runs; reset() reinitializes the pool.
class PacketPool {
public:
    static constexpr std::uint32_t kBufferBytes = 2048;

    PacketPool() = default;
    PacketPool(const PacketPool&) = delete;
    PacketPool& operator=(const PacketPool&) = delete;
    ~PacketPool();

    /// Resets the pool to `packets` free buffers.
    void reset(std::uint32_t packets);

    /// alloc() leaves this many packets alone.
    void withhold(std::uint32_t packets) { withheld_ = packets; }
    /// While set, the pool behaves as if empty.
    void set_exhausted(bool exhausted) { exhausted_ = exhausted; }

    /// Returns a packet with one reference, or nullptr if none is free.
    [[nodiscard, gnu::noinline]] Packet* alloc();
    void ref(Packet* packet);
    [[gnu::noinline]] void free(Packet* packet);
    /// Aborts unless `packet` belongs to this pool and is in use.
    SimPacket& checked(Packet* packet);

    [[nodiscard]] std::uint32_t in_use() const { return static_cast<std::uint32_t>(packets_.size() - free_.size()); }

private:
    void poison(SimPacket& packet);
    void unpoison(SimPacket& packet);

    std::unique_ptr<std::byte[]> bytes_;  ///< untouched until a packet is used
    std::size_t bytes_size_ = 0;
    std::vector<SimPacket> packets_;
    std::vector<std::uint32_t> free_;
    std::uint32_t withheld_ = 0;
    bool exhausted_ = false;
};

}  // namespace bowline::sim
