#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <thread>
#include <vector>

#include <sched.h>

#include "dataplane/port.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/header_template.hpp"

/// What the tests of transports send, and how they read it.
namespace bowline::dataplane::test {

namespace wire = protocol::wire;
using Bytes = std::vector<std::byte>;

/// A DATA packet of `size` bytes, at least a header's, that differs from any with another number.
inline Bytes numbered(std::uint32_t number, std::size_t size, std::uint16_t slot = 0) {
    Bytes bytes(size);
    for (std::size_t i = 0; i < size; ++i) {
        bytes[i] = static_cast<std::byte>(number * std::size_t{7} + i + i / 251);
    }
    wire::encode(wire::Header{.type = wire::Type::data, .slot = slot, .seqno = number}, bytes.data());
    return bytes;
}

/// Lays a datagram out as the worker does: the Bowline header lies in the headroom.
template <Port P>
Packet* packet_of(P& port, const wire::Endpoints& way, const Bytes& datagram) {
    Packet* const packet = port.alloc();
    BOWLINE_CHECK(packet != nullptr);
    const std::size_t lead = std::min(datagram.size(), wire::kHeaderBytes);
    std::byte* const at = port.payload(packet) - lead;
    std::ranges::copy(datagram, at);
    const wire::HeaderTemplate headers(way);
    headers.write(at, datagram.size());
    port.seal(packet, static_cast<std::uint32_t>(headers.size() + lead),
              static_cast<std::uint32_t>(datagram.size() - lead));
    return packet;
}

struct Arrival {
    wire::Endpoints way;
    Bytes datagram;  ///< empty unless the frame is valid UDP
};

inline Arrival arrival_of(std::span<const std::byte> frame) {
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {});
    return {{parsed.src_mac, parsed.dst_mac, parsed.src_ip, parsed.dst_ip, parsed.src_port, parsed.dst_port},
            parsed.kind == wire::FrameClass::udp ? Bytes(parsed.payload.begin(), parsed.payload.end()) : Bytes()};
}

/// Adds one burst of up to `most` packets to `arrivals`, and returns its size.
template <Port P>
std::size_t take_burst(P& port, std::vector<Arrival>& arrivals, std::uint16_t most = 32) {
    std::array<Packet*, 64> packets{};
    const std::uint16_t count = port.rx_burst(packets.data(), most);
    for (Packet* const packet : std::span(packets).first(count)) {
        const RxFrame frame = port.rx_frame(packet);
        arrivals.push_back(arrival_of({frame.data, frame.length}));
        port.free(packet);
    }
    return count;
}

inline std::vector<Bytes> datagrams_of(const std::vector<Arrival>& arrivals) {
    std::vector<Bytes> datagrams;
    for (const Arrival& arrival : arrivals) {
        datagrams.push_back(arrival.datagram);
    }
    return datagrams;
}

/// False if `done` takes absurdly long to hold.
template <typename Done>
[[nodiscard]] bool eventually(Done done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!done()) {
        if (std::chrono::steady_clock::now() > deadline) {
            return false;
        }
        std::this_thread::yield();
    }
    return true;
}

/// Loopback has a queue for each core, so the datagrams of a thread that moves can overtake each other.
class StayOnCore {
public:
    StayOnCore() {
        sched_getaffinity(0, sizeof before_, &before_);
        cpu_set_t one{};
        CPU_SET(static_cast<std::size_t>(sched_getcpu()), &one);
        sched_setaffinity(0, sizeof one, &one);
    }
    ~StayOnCore() { sched_setaffinity(0, sizeof before_, &before_); }
    StayOnCore(const StayOnCore&) = delete;
    StayOnCore& operator=(const StayOnCore&) = delete;

private:
    cpu_set_t before_{};
};

}  // namespace bowline::dataplane::test
